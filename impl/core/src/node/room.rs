//! Keeps the nodes' disks from filling up. Setting [`Config::disk_space`](super::Config::disk_space) enables
//! this.
//!
//! Free space differs between nodes, so it must never affect how an entry executes. The rules are:
//!
//! * A node [refuses a write](super::admission), before proposing it, unless a majority of the voters has room
//!   for it.
//! * A node whose disk cannot hold the data becomes *full*, provided that a majority of the voters has room.
//!   A full node ignores Paxos messages as if it were partitioned, so it writes no more entries and keeps the
//!   free space that it will need to catch up later.
//! * A burst of entries is written only [as far as it fits](super::disk_budget). The others [wait in memory](super::overflow).
//! * On a small disk, snapshots are taken earlier than usual. A snapshot that would not fit on the disk is
//!   postponed.

use super::Node;
use super::disk_space::{DiskSpace, SpaceReport};
use super::message::Peer;
use super::overflow::HeldAccept;
use crate::paxos::{self, ReplicaRole};
use quorate_machine::{Effects, NodeId, Weigh};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The weight of a delete with a short path.
const DELETE_BYTES: u64 = 256;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Room {
    /// The latest disk space report of each connected peer, with the tick at which it arrived.
    reports: BTreeMap<NodeId, (u64, SpaceReport)>,
    /// See [`SpaceReport::peak`].
    pub(super) peak: u64,
    /// The value of `peak` when the snapshot in progress began. Until that snapshot is complete, peers still
    /// catch up from the previous one. So the peak in this node's disk space reports must not yet fall below
    /// this value.
    pub(super) previous_peak: u64,
    is_full: bool,
    /// The tick at which this node began to transfer its leadership because its disk is too small. The node
    /// stops accepting entries (becomes full) after the transfer.
    yielding_since: Option<u64>,
    /// What a majority of the voters has room for; `None` if that is unknown.
    #[serde(default)]
    pub(super) capacity: Option<Capacity>,
    /// Whether no majority has room for a delete from this node, or for the command that it would wait behind.
    #[serde(default)]
    is_blocked: bool,
    /// The number of ticks for which commands have waited because this node takes no entries.
    #[serde(default)]
    waited: u64,
    #[serde(default)]
    pub(super) held_accept: Option<Box<HeldAccept>>,
}

/// The weights of the largest commands that a majority of the voters can store.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Capacity {
    pub(super) write: u64,
    /// For the commands that may use the reserve.
    pub(super) delete: u64,
}

impl Node {
    /// The maximum [stored bytes](super::State::stored_bytes) for which a majority of the voters has disk space.
    /// This node refuses writes that add data beyond this limit.
    pub fn disk_limit(&self) -> Option<u64> {
        self.proposer.disk_limit
    }

    /// The disk space of `node`, which is this node or a connected peer.
    pub fn disk_space(&self, node: NodeId) -> Option<DiskSpace> {
        self.space_report(node).map(|report| report.space)
    }

    /// Whether `node`, which is this node or a connected peer, cannot even commit a delete, for lack of space on
    /// its own disk or on those of a majority.
    pub fn is_disk_full(&self, node: NodeId) -> bool {
        self.space_report(node).is_some_and(|report| report.is_full)
    }

    pub(super) fn is_full(&self) -> bool {
        self.room.is_full
    }

    /// Whether this node expects to store the next entries of the log.
    pub(super) fn takes_entries(&self) -> bool {
        !self.room.is_full && self.room.yielding_since.is_none() && !self.is_starved()
    }

    pub(super) fn space_report(&self, node: NodeId) -> Option<SpaceReport> {
        if node != self.id() {
            return self.room.reports.get(&node).map(|(_, report)| *report);
        }

        let previous_peak = if self.capture.is_some() { self.room.previous_peak } else { 0 };
        let peak = self.room.peak.max(previous_peak).max(self.state.stored_bytes());
        Some(SpaceReport {
            space: self.config.disk_space?,
            zxid: self.zxid().0,
            peak,
            is_full: self.room.is_full || self.room.is_blocked || self.is_starved(),
        })
    }

    pub(super) fn receive_space_report(&mut self, from: NodeId, report: SpaceReport) {
        self.room.reports.insert(from, (self.now, report));
        self.review_room();
    }

    /// Periodically reports this node's disk space to its peers, and begins a postponed snapshot if the disk
    /// now has room for it.
    pub(super) fn tick_room(&mut self, effects: &mut Effects<Node>) {
        if self.config.disk_space.is_none() {
            return;
        }

        // Drop the reports of disconnected peers. A peer may reconnect with an older release that sends no
        // reports, and its last report would then never be replaced. A recent report is kept, because it
        // can arrive before this node's own connection to the peer is up.
        let peers = self.connected_peers();
        let period = u64::from(self.config.retry_ticks);
        self.room.reports.retain(|peer, (at, _)| peers.contains(peer) || self.now - *at <= period);

        if self.now.is_multiple_of(period) {
            self.report_space(peers, effects);
        }

        self.review_room();
        self.capture_if_due();
        self.retry_overflow(effects);

        // In an idle cluster a full node does not fall behind, so nothing else would make its clients try another node.
        let holds_commands = !self.takes_entries() && self.proposer.next_waiting().is_some();
        self.room.waited = if holds_commands { self.room.waited + 1 } else { 0 };
        if self.room.waited >= self.config.sync_limit_ticks() {
            self.room.waited = 0;
            self.release_clients(effects);
        }
    }

    pub(super) fn report_space(&self, peers: impl IntoIterator<Item = NodeId>, effects: &mut Effects<Node>) {
        let Some(report) = self.space_report(self.id()) else { return };
        for peer in peers {
            effects.send(peer, Peer::Space(Box::new(report)).into());
        }
    }

    /// The available voters, sorted by how much data their disks can hold, largest first. `bound` computes
    /// that capacity from a voter's report, and the capacity is returned with each voter. A voter that
    /// has not sent a space report is treated as having unlimited space.
    fn voters_by(&self, bound: impl Fn(SpaceReport) -> u64) -> Vec<(u64, NodeId)> {
        let is_available = |voter: &NodeId| {
            if *voter == self.id() {
                return self.has_vote();
            }
            let silence = self.room.reports.get(voter).map_or(0, |(at, _)| self.now - at);
            let timeout = self.latencies.adapt(self.config.ready_ticks) + self.config.retry_ticks;
            silence <= timeout.into()
                && self.peer_health(*voter).is_some_and(|peer| peer.votes && !peer.differs)
        };

        let available = self.voters().filter(is_available);
        let mut voters: Vec<_> =
            available.map(|voter| (self.space_report(voter).map_or(u64::MAX, &bound), voter)).collect();
        voters.sort_by(|one, other| other.cmp(one));
        voters
    }

    /// The highest `bound` that a majority of the voters reaches; `None` if no majority is available.
    fn majority_bound(&self, bound: impl Fn(SpaceReport) -> u64) -> Option<u64> {
        self.voters_by(bound).get(self.voters().count() / 2).map(|(bound, _)| *bound)
    }

    /// The size of the data that this node's disk must hold in order to catch up.
    pub(super) fn needed_bytes(&self) -> u64 {
        let reports = self.room.reports.values().map(|(_, report)| report);
        let sources = reports.filter(|report| report.zxid > self.zxid().0 && !report.is_full);
        sources.map(|report| report.peak).max().unwrap_or(self.state.stored_bytes())
    }

    /// Recomputes what a majority of the voters has room for.
    fn review_capacity(&mut self) {
        let state = self.state.weight();

        // If fewer than a majority of the voters are available, keep the previous limits. The voters that seem
        // unavailable may just be slow to report, and may still commit writes. Without a limit, those writes
        // could fill the disks.
        if let Some(limit) = self.majority_bound(|report| report.space.limit())
            && let Some(write) =
                self.majority_bound(|report| report.room_for_write(state, self.config.disk_reserve_bytes))
            && let Some(delete) =
                self.majority_bound(|report| report.space.room_for_delete(self.config.disk_floor_bytes()))
        {
            let is_known = limit < u64::MAX;
            self.proposer.disk_limit = is_known.then_some(limit);
            self.room.capacity = is_known.then_some(Capacity { write, delete });
        }

        // A delete waits behind this node's numbered commands, and behind the entries in the log. Each of those may take
        // all of the space, which is twice the capacity.
        let logged =
            self.replica.durable().log.get(self.state.applied().0).map_or(0, |(_, value)| value.weight());
        let next = DELETE_BYTES.max(self.proposer.oldest_weight().max(logged) / 2);
        self.room.is_blocked = self.room.capacity.is_some_and(|capacity| capacity.delete < next);
    }

    /// Recomputes the cluster's limits, and whether this node must stop accepting entries for lack of disk
    /// space.
    pub(super) fn review_room(&mut self) {
        let Some(own) = self.space_report(self.id()) else { return };
        self.review_capacity();

        let needed = self.needed_bytes();
        let has_majority_room = self.majority_bound(|report| report.space.ceiling()) >= Some(needed);

        // If no majority of the voters has room for the data, this node keeps accepting entries even when it
        // is short of space, because the quorum may depend on this node. The node stops only if its disk has
        // no room for the entries that it lacks plus a snapshot, since it could then not catch up anyway.
        let missing = needed.saturating_sub(own.peak);
        let would_overflow = missing > own.space.free / 8 && needed + missing > own.space.free / 4 * 3;

        let is_too_small = needed > own.space.ceiling() && (has_majority_room || would_overflow);

        // Even a disk that holds the data may have no room for an entry.
        let room_for_delete =
            |report: SpaceReport| report.space.room_for_delete(self.config.disk_floor_bytes());
        let is_used_up =
            room_for_delete(own) < DELETE_BYTES && self.majority_bound(room_for_delete) >= Some(DELETE_BYTES);

        if is_too_small || is_used_up {
            self.withdraw();
        } else {
            self.room.is_full = false;
            self.room.yielding_since = None;
        }
    }

    /// Marks this node as full, so that it stops accepting entries. A leader first gives another voter up to
    /// `retry_ticks` to take over.
    fn withdraw(&mut self) {
        let leads = self.replica.standing() == ReplicaRole::Leader;
        match self.room.yielding_since {
            None if leads => {
                self.room.yielding_since = Some(self.now);
                self.hand_over_for_room();
            }
            Some(since) if leads && self.now - since <= self.config.retry_ticks.into() => {}
            _ => {
                self.replica.step_down(None, &mut self.from_log);
                self.room.is_full = true;
            }
        }
    }

    /// If this node leads, transfers its leadership to the voter whose disk can hold the most data.
    pub(super) fn hand_over_for_room(&mut self) {
        if self.replica.standing() == ReplicaRole::Leader
            && let Some(&(_, successor)) = self.voters_by(|report| report.space.ceiling()).first()
        {
            let to = self.cluster.replica_of(&self.config, successor);
            self.request_from_replica(paxos::Request::Transfer { to });
        }
    }

    pub(super) fn receive_measurement(&mut self, space: DiskSpace, effects: &mut Effects<Node>) {
        let earlier = self.config.disk_space.replace(space);
        self.budget.note_measurement(space);

        // If the returned space is not enough, the next entry starves the node again.
        if earlier.is_some_and(|earlier| earlier.total() < space.total() / 8 * 7) {
            self.budget.end_starvation();
        }
        self.review_room();

        // Until the peers know that another program has taken the space, their writes use up the reserve.
        if earlier.is_some_and(|earlier| space.total() < earlier.total() / 8 * 7) {
            self.report_space(self.connected_peers(), effects);
        }
    }

    pub(super) fn note_peak(&mut self) {
        if self.config.disk_space.is_some() {
            self.room.peak = self.room.peak.max(self.state.stored_bytes());
        }
    }

    /// The log size at which the next snapshot is due: the `usual` threshold, or less if disk space is short.
    pub(super) fn capture_threshold(&mut self, usual: u64) -> u64 {
        let Some(space) = self.config.disk_space else { return usual };
        let stored = self.state.stored_bytes();
        self.note_peak();

        // Take a snapshot at once if deletions have shrunk the data so that it now fits on a disk that was
        // too small before. That disk may be this node's or a peer's. Deleted data occupies space until the
        // next snapshot, both here and on a peer that catches up from this node.
        let mut disks = self.room.reports.values().map(|(_, report)| report.space).chain([space]);
        let has_shrunk = disks.any(|disk| stored <= disk.limit() && self.room.peak > disk.ceiling());
        if has_shrunk {
            return 1;
        }

        // The other half is for the entries that arrive while the snapshot is written.
        let half_of_room = self.lasting_room().map_or(u64::MAX, |room| room / 2);
        usual.min(space.log_bytes()).min(half_of_room).max(1)
    }

    /// Whether this node is catching up, its state is too large for its disk, and a peer's report shows that later
    /// entries will delete data. A snapshot is then postponed.
    ///
    /// A report shows a deletion if the peer is ahead in the log, and its state has been smaller than this node's
    /// current state ever since its last snapshot. This node's state can exceed the peer's reported peak because the
    /// peer also sends entries from before that snapshot.
    pub(super) fn expects_deletes(&self) -> bool {
        let stored = self.state.stored_bytes();
        let has_deleted = |peer: &SpaceReport| peer.zxid > self.zxid().0 && peer.peak < stored;

        !self.room.is_full
            && self.config.disk_space.is_some_and(|space| stored > space.ceiling())
            && self.room.reports.values().any(|(_, peer)| has_deleted(peer))
    }
}
