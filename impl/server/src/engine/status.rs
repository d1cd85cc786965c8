//! What the engine shows to the rest of the process.

use crate::cluster::peers::{DiskStatus, Links};
use crate::storage::{DiskClock, Shortage};
use quorate_core::node::{DiskSpace, Fault, Node, Vitals};
use quorate_core::paxos::ReplicaRole;
use std::time::{Duration, Instant};

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Role {
    Leader,
    Candidate,
    #[default]
    Follower,
    Observer,
}

impl Role {
    pub(crate) const ALL: [Role; 4] = [Role::Leader, Role::Candidate, Role::Follower, Role::Observer];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Role::Leader => "leader",
            Role::Candidate => "candidate",
            Role::Follower => "follower",
            Role::Observer => "observer",
        }
    }
}

/// The state of the server after the last batch of inputs. Servers are named by their ids in the configuration.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Status {
    pub(crate) id: u64,
    /// Whether the cluster has no other member.
    pub(crate) is_standalone: bool,
    pub(crate) role: Role,
    /// The number of the node's configuration.
    pub(crate) configuration: u64,
    /// The voters of the newest known membership, and this server's place in it.
    pub(super) voters: u64,
    pub(crate) is_voter: bool,
    pub(super) is_removed: bool,
    /// Whether the cluster no longer needs this removed server.
    pub(super) is_released: bool,
    /// Whether this voter has a data directory that a change of the membership must name before it votes.
    pub(super) awaits_replacement: bool,
    /// The reason why the server is quarantined.
    pub(crate) fault: Option<Fault>,
    /// The format that every member is known to read.
    pub(super) format: u32,
    /// Whether the server opens read-only connections.
    pub(crate) is_read_only: bool,
    /// The leader, while this server is in contact with it.
    pub(crate) leader: Option<u64>,
    /// Whether the server opens sessions.
    pub(crate) is_ready: bool,
    /// Since when it does not.
    pub(super) unready_since: Option<Instant>,
    pub(crate) zxid: u64,
    pub(crate) nodes: u64,
    pub(crate) ephemerals: u64,
    /// The approximate size of the tree and the catalog.
    pub(crate) data_bytes: u64,
    pub(crate) quota: Option<u64>,
    pub(crate) stored_bytes: u64,
    pub(super) disk: DiskStatus,
    pub(super) shortage: Option<Shortage>,
    /// The stored bytes for which a majority of the voters has room.
    pub(super) disk_limit: Option<u64>,
    pub(super) began_with_snapshot: bool,
    /// The sessions of the whole cluster.
    pub(crate) sessions: u64,
    /// The client connections of this server.
    pub(crate) connections: u64,
    /// The watches of those connections.
    pub(crate) watches: u64,
    /// The requests of those connections that are not yet answered.
    pub(crate) outstanding: u64,
    /// The unanswered requests for the catalog, including blocking queries.
    pub(crate) catalog_requests: u64,
    /// The latencies of answered requests. Pings are not counted.
    pub(crate) reads: Histogram,
    pub(crate) writes: Histogram,
    /// The durations of group commits.
    pub(crate) commits: Histogram,
    /// The recent duration of one sync, and the age of an unfinished one.
    pub(super) sync_time: Duration,
    pub(super) pending_sync: Duration,
    /// Whether a write waits for space on the disk.
    pub(super) waits_for_space: bool,
    pub(crate) fsyncs: u64,
    pub(crate) written_bytes: u64,
    /// The newest snapshot covers the log up to this slot.
    pub(crate) snapshot_slot: u64,
    /// How often this server has come into contact with another leader.
    pub(crate) leader_changes: u64,
    /// The times without a leader before those changes.
    pub(crate) elections: Histogram,
    pub(crate) leading_since: Option<Instant>,
    /// The durations of snapshots.
    pub(crate) snapshots: Histogram,
    /// The syncs and consistent reads that wait for the leader.
    pub(crate) pending_syncs: u64,
    /// The sessions that this server has expired as leader.
    pub(crate) expired_sessions: u64,
    /// Whether the other voters count this server's votes.
    pub(crate) is_admitted: bool,
    /// A peer that refuses this server as a voter, because it has recorded an earlier data directory for this server's id.
    pub(super) refused_by: Option<u64>,
    pub(super) is_stopping: bool,
    /// The received and the total chunks of a snapshot that is on its way from a peer.
    pub(super) receiving: Option<(usize, u32)>,
}

impl Status {
    /// The metrics without labels: name, value and meaning. A name that ends in `_total` is a counter, and any other a gauge.
    #[rustfmt::skip]
    pub(crate) fn scalars(&self) -> [(&'static str, u64, &'static str); 30] {
        let has_diverged = self.fault == Some(Fault::Diverged);
        let has_forgotten = self.fault.is_some() && !has_diverged;
        [
            ("server_id", self.id, "This server's id."),
            ("ready", self.is_ready.into(), "Whether the server opens sessions."),
            ("voting", self.is_admitted.into(), "Whether the server votes: 0 for an observer, and for a new or refused data directory."),
            ("forgotten", has_forgotten.into(), "Whether the server is quarantined because its data directory has lost synced data."),
            ("diverged", has_diverged.into(), "Whether the server is quarantined because a majority has another history."),
            ("format", self.format.into(), "The format that every member is known to read. From 1 on, servers compare their histories."),
            ("read_only", self.is_read_only.into(), "Whether the server has no quorum, and opens read-only connections."),
            ("configuration", self.configuration, "The changes of the membership that the server has executed."),
            ("voters", self.voters, "The voters of the cluster."),
            ("has_leader", self.leader.is_some().into(), "Whether the server is in contact with a leader."),
            ("leader_id", self.leader.unwrap_or(0), "The id of that leader; 0 without one."),
            ("leader_changes_total", self.leader_changes, "The times that the server came into contact with another leader."),
            ("zxid", self.zxid, "The zxid of the last executed entry."),
            ("snapshot_slot", self.snapshot_slot, "The log entries that the newest snapshot covers."),
            ("nodes", self.nodes, "The nodes in the tree."),
            ("ephemeral_nodes", self.ephemerals, "The ephemeral nodes in the tree."),
            ("data_bytes", self.data_bytes, "The approximate size of the tree and the catalog."),
            ("quota_bytes", self.quota.unwrap_or(0), "The cluster's quota; 0 without one."),
            ("quota_used_bytes", self.stored_bytes, "The size that counts towards the quota."),
            ("disk_quota_bytes", self.disk_limit.unwrap_or(0), "The size for which a majority of the disks has room; 0 if unknown."),
            ("disk_room_bytes", self.disk.space.map_or(0, DiskSpace::limit), "The size for which this server's disk has room; 0 if unknown."),
            ("disk_free_bytes", self.disk.space.map_or(0, |space| space.free), "The space beside the log and the snapshot; 0 if unknown."),
            ("sessions", self.sessions, "The sessions of the whole cluster."),
            ("expired_sessions_total", self.expired_sessions, "The sessions that this server expired as leader."),
            ("connections", self.connections, "The client connections of this server."),
            ("watches", self.watches, "The watches of this server's clients."),
            ("outstanding_requests", self.outstanding, "The requests of this server's clients that are not yet answered."),
            ("catalog_requests", self.catalog_requests, "The unanswered requests of Consul's clients, including blocking queries."),
            ("fsyncs_total", self.fsyncs, "The syncs of files and directories."),
            ("written_bytes_total", self.written_bytes, "The bytes written to the log and to snapshots."),
        ]
    }

    /// Whether this is a voter on which no quorum can count. It passes no probe, or a rolling restart would go on to the next server.
    pub(crate) fn lacks_vote(&self) -> bool {
        self.is_voter && (!self.is_admitted || self.disk.is_full)
    }

    /// Whether `ruok` succeeds. The servers of a restored cluster get their votes only together, and may be started one by one.
    pub(crate) fn is_ok(&self) -> bool {
        let is_refused = self.refused_by.is_some() || self.awaits_replacement || self.fault.is_some();
        let is_first_start =
            (self.began_with_snapshot || self.is_standalone) && !self.is_admitted && !is_refused;
        !self.lacks_vote() || is_first_start
    }

    pub(super) fn observe_members(&mut self, links: &Links) {
        let membership = links.membership();
        self.voters = membership.voters().count() as u64;
        self.is_voter = membership.voters().any(|member| member.node == links.node());
        self.is_removed = membership.has_removed(links.node());
        self.is_standalone = self.is_voter && membership.members().len() == 1;
    }

    pub(super) fn observe_disk(&mut self, clock: &DiskClock) {
        let now = Instant::now();
        self.sync_time = clock.sync_time(now);
        self.pending_sync = clock.pending(now);
        self.waits_for_space = clock.waits_for_space();
    }

    /// Copies the node's role, progress and sizes. It runs after every batch, and takes constant
    /// time.
    pub(super) fn observe(&mut self, node: &Node, links: &Links) {
        let replica = node.replica();
        let state = node.state();

        self.fault = node.fault();
        self.format = state.format();
        self.is_admitted = node.progress().votes;
        self.role = match replica.standing() {
            _ if !self.is_admitted => Role::Observer,
            ReplicaRole::Leader => Role::Leader,
            ReplicaRole::Candidate => Role::Candidate,
            ReplicaRole::Follower => Role::Follower,
        };
        self.is_ready = node.is_ready();
        self.configuration = state.configuration();
        self.is_released = node.is_released();
        self.is_read_only = node.is_read_only();
        // A voter whose data directory was lost runs as an observer.
        self.awaits_replacement = self.is_voter && replica.is_observer();

        if self.is_ready {
            self.unready_since = None;
            self.leader = state.leader().and_then(|leader| links.id_of(leader));
        } else {
            self.unready_since.get_or_insert_with(Instant::now);
            self.leader = None;
        }

        self.zxid = node.zxid().0;
        self.nodes = state.tree().node_count() as u64;
        self.ephemerals = state.tree().ephemeral_count() as u64;
        self.data_bytes = state.weight();
        self.quota = state.quota();
        self.disk = DiskStatus::of(node.id(), node);
        self.disk.is_full |= self.waits_for_space;
        self.disk_limit = node.disk_limit();
        self.stored_bytes = state.stored_bytes();
        self.sessions = state.tree().session_count() as u64;
        self.pending_syncs = node.pending_syncs() as u64;
        self.watches = node.watches() as u64;

        self.is_stopping = replica.is_stopped();
        // An unfinished snapshot that is ahead of the local log must come from a peer.
        let partial = replica.durable().partial.as_ref().filter(|partial| partial.upto > replica.chosen());
        self.receiving = partial.map(|partial| (partial.chunks.len(), partial.of));
    }

    /// The time since the last contact with a leader, if that is lost. A server notices the loss after 2 s.
    pub(crate) fn silence(&self) -> Option<Duration> {
        self.unready_since.map(|since| since.elapsed() + Duration::from_secs(2))
    }

    /// The facts by which this server and its peers judge its health.
    pub(super) fn vitals(&self) -> Vitals {
        let mut vitals = Vitals::default();
        vitals.configuration = self.configuration;
        vitals.zxid = self.zxid;
        vitals.votes = self.is_admitted;
        vitals.is_ready = self.is_ready;
        vitals.is_stopping = self.is_stopping;
        vitals.is_receiving = self.receiving.is_some();
        vitals.fault = self.fault;
        vitals.sync_ms = self.sync_time.as_millis() as u64;
        vitals.pending_sync_ms = self.pending_sync.as_millis() as u64;
        vitals
    }
}

/// Counts durations in fixed buckets.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Histogram {
    /// For each bound, the durations up to it and above the bound before.
    pub(crate) buckets: [u64; Histogram::BOUNDS_US.len()],
    pub(crate) count: u64,
    pub(crate) sum_us: u64,
}

impl Histogram {
    pub(crate) const BOUNDS_US: [u64; 15] = [
        100, 250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 1_000_000,
        2_500_000, 10_000_000,
    ];

    /// Counts a duration. One above the last bound enters only the count and the sum.
    pub(super) fn record(&mut self, duration: Duration) {
        let us = duration.as_micros() as u64;
        if let Some(index) = Histogram::BOUNDS_US.iter().position(|bound| us <= *bound) {
            self.buckets[index] += 1;
        }
        self.count += 1;
        self.sum_us += us;
    }
}
