//! The settings of a node.

use super::disk_space::DiskSpace;
use super::identity::Schemes;
use crate::{lock, paxos};
use serde::{Deserialize, Serialize};

/// The settings of a node. Start from [`Config::new`], and assign to the fields that differ.
///
/// If a setting affects how entries execute, the leader replicates its own value in a log entry, so that all
/// nodes apply the same value. Every node of a cluster must have the same `log` and `tick_ms`.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Config {
    /// The Paxos settings, including the members of the initial configuration. `log.reads`, the limit on
    /// reads that wait at the leader, must be above 0. Nodes send the leader heartbeats to keep their
    /// sessions alive, and the leader handles each of those as a linearizable read.
    pub log: paxos::Config,
    /// The limits that this node sets for the whole cluster when it becomes leader.
    pub limits: Limits,
    /// The [quota](super::State::quota) that this node sets for the cluster when it becomes leader; 0 for no
    /// limit. `None` keeps the cluster's current quota.
    #[serde(default)]
    pub quota_bytes: Option<u64>,
    /// The quota on stored data that applies until a leader sets `quota_bytes`. Only a cluster with
    /// `is_new_cluster` gets this default. If successive leaders have different defaults, the largest one
    /// applies.
    #[serde(default)]
    pub default_quota_bytes: Option<u64>,
    /// Whether the cluster is known to have been created by a release that supports version 2 of the data
    /// format. Only such a cluster gets `default_quota_bytes`. It also switches to format 2 without waiting
    /// for every member to connect and report the formats that it supports.
    #[serde(default)]
    pub is_new_cluster: bool,
    /// Whether this node, as leader, writes the initial members (configuration 0) to `/zookeeper/config`.
    #[serde(default)]
    pub lists_members: bool,
    /// Whether this node, as leader, turns access list checks off for the whole cluster. If false, it turns
    /// them on.
    #[serde(default)]
    pub skip_acl: bool,
    /// A client of this node must authenticate in one of these schemes before it makes any other request. If
    /// the set is empty, no authentication is required.
    #[serde(default)]
    pub required_schemes: Schemes,
    /// The period of [`Timer::Tick`](super::Timer::Tick), in milliseconds.
    pub tick_ms: u32,
    /// The base durations of the Paxos timers. The program that runs the node sets its timers from
    /// [`Node::timing`](super::Node::timing), which lengthens these durations while disks or links are slow.
    #[serde(default)]
    pub timing: Timing,
    /// The minimum session timeout, in milliseconds. A shorter requested timeout is raised to this value.
    pub min_session_ms: u32,
    /// The maximum session timeout, in milliseconds. A longer requested timeout is lowered to this value.
    pub max_session_ms: u32,
    /// How long the node counts as ready (in contact with a quorum), in ticks. The node sends heartbeats to
    /// the leader, and the period starts when the last acknowledged one was sent. The period is extended
    /// while round trips to the leader are slow.
    pub ready_ticks: u32,
    /// The number of ticks that a new connection may wait for its session before it is closed. While a quorum
    /// is reachable, the wait is extended up to `Timing::sync_limit_ms`.
    pub connect_ticks: u32,
    /// If none of this node's pending commands is executed for this many ticks, the node forwards them to the
    /// leader again.
    pub retry_ticks: u32,
    /// The maximum number of commands that are forwarded to the leader and not yet executed.
    pub window: u32,
    /// The maximum bytes of forwarded, unexecuted commands. A single larger command is still forwarded.
    pub(super) window_bytes: u32,
    /// The maximum number of watches on one connection.
    pub max_watches: u32,
    /// The maximum bytes of data and names in the reply to a
    /// [`ClientRequest::MultiRead`](super::ClientRequest::MultiRead). Without a limit, one small request
    /// could read a large znode thousands of times.
    pub(super) multi_read_bytes: u64,
    /// The delay before a container znode that has lost its last child is removed, in milliseconds.
    pub container_ms: u32,
    /// The maximum number of session expiries that a leader proposes in one tick. The same limit applies,
    /// separately, to removals of containers and TTL znodes.
    pub reaps_per_tick: u32,
    /// A snapshot is taken once the log has grown by this many bytes since the last snapshot, and also by at
    /// least `snapshot_percent` of the state's size.
    pub snapshot_bytes: u64,
    /// How much the log must grow before the next snapshot is taken, in percent of the state's size; see
    /// `snapshot_bytes`. At 100, snapshots write about as many bytes as the log does.
    pub snapshot_percent: u32,
    /// The number of snapshot chunks that the node writes before it waits for a disk sync. While the log
    /// grows fast, the node writes up to 16 times as many chunks per sync.
    pub capture_chunks: u32,
    /// Between snapshots, the in-memory log is compacted once it has grown by this many bytes, and also by at
    /// least a sixteenth of the state's size. 0 disables compaction.
    #[serde(default)]
    pub compaction_bytes: u64,
    /// Whether the names of a znode's children are returned in one buffer, as
    /// [`Body::Listing`](super::Body::Listing). That is faster than the separate strings of `Body::Children`.
    /// Multi-reads are not affected.
    #[serde(default)]
    pub packs_listings: bool,
    /// Whether this node was set up to join a running cluster when its disk was initialized. Such a node
    /// never votes in the initial configuration. The value must stay the same for as long as the node uses
    /// that disk.
    #[serde(default)]
    pub has_joined: bool,
    /// Whether the node, while it has no quorum, serves reads to clients that accept a read-only connection.
    #[serde(default)]
    pub read_only: bool,
    /// A random number, drawn anew at each start. Setting it enables the audit, which detects disks that have
    /// lost synced writes.
    ///
    /// In the audit, each node checks its disk against what its peers remember of that disk. Nodes also
    /// compare hashes of their executed entries, and persist their commit index at each tick. The node
    /// ignores a peer until the program that runs the node has reported that peer's format version with
    /// [`Request::PeerFormat`](super::Request::PeerFormat).
    #[serde(default)]
    pub audit_nonce: Option<u64>,
    /// Whether a watch event is preceded by [`Message::EventZxid`](super::Message::EventZxid), which gives
    /// the zxid of the change.
    #[serde(default)]
    pub event_zxids: bool,
    /// After a start, a voter takes part in no election until it has heard from the other voters. This is the
    /// maximum length of that wait, in ticks. Applies only if `audit_nonce` is set.
    #[serde(default)]
    pub peer_wait_ticks: u32,
    /// Whether a voter that has lost its disk gets its vote back automatically, once it has caught up on a
    /// new disk. Both that voter and the leader must enable this. Applies only if `audit_nonce` is set.
    #[serde(default)]
    pub auto_replace: bool,
    /// The used and free space on this node's disk at startup. If it is set, nodes report their disk space to
    /// each other. They then refuse a write unless a majority of the voters has room for it.
    /// Requires `audit_nonce`.
    ///
    /// Send [`Request::DiskSpace`](super::Request::DiskSpace) whenever the space changes. Between
    /// measurements, the node estimates the effect of its own writes.
    #[serde(default)]
    pub disk_space: Option<DiskSpace>,
    /// The part of each disk's free space that only deletes, sessions, health results and elections may use. Every
    /// node of a cluster should have the same value.
    #[serde(default)]
    pub disk_reserve_bytes: u64,
}

/// The limits that affect how entries execute. They are stored in the log, so adding a field would break the
/// format: a new limit needs a new kind of entry.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Limits {
    /// The limits of the tree.
    pub tree: lock::Limits,
    /// The maximum number of ephemeral znodes that one entry removes. A session with more ephemeral znodes is
    /// cleaned up over several entries, so that no single entry takes long to execute.
    pub sweep: u32,
}

impl Default for Limits {
    /// Returns the default limits. Those on the size of paths and data are deliberately too high to matter,
    /// because the wire protocol's frame size already limits requests.
    fn default() -> Limits {
        let bytes = 1 << 30;
        let count = u32::MAX;
        let tree = lock::Limits {
            path_bytes: bytes,
            data_bytes: bytes,
            nodes: count,
            sessions: 1_000_000,
            ephemerals: count,
            answer_bytes: count,
        };
        Limits { tree, sweep: 4096 }
    }
}

/// The durations of a node's timers, in milliseconds. The nodes of a cluster need not agree on them.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Timing {
    /// The period of a leader's heartbeats.
    pub heartbeat_ms: u32,
    /// The time after which a leader repeats an unacknowledged proposal.
    pub resend_ms: u32,
    /// The minimum election timeout. The program that runs the node draws each timeout at random between this
    /// value and twice this value.
    pub election_ms: u32,
    /// The upper bound on the timeouts that adapt to slow disks and links. After this time, a node without a
    /// quorum disconnects its clients, and a leader that cannot commit steps down. The effective value is at
    /// least twice `election_ms`.
    pub sync_limit_ms: u32,
}

impl Default for Timing {
    fn default() -> Timing {
        Timing { heartbeat_ms: 100, resend_ms: 250, election_ms: 1_000, sync_limit_ms: 10_000 }
    }
}

/// The reason why a [`Config`] is invalid.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ConfigError {
    /// The settings of Paxos are invalid.
    #[error(transparent)]
    Log(#[from] paxos::ConfigError),
    /// The named setting is 0, but must be at least 1.
    #[error("{0} must be at least 1")]
    Zero(&'static str),
    /// The minimum session timeout exceeds the maximum, or is so short that a node could not renew a session
    /// with the leader in time.
    #[error("session timeouts must satisfy {least} ms <= minimum <= maximum, got {min} ms and {max} ms")]
    #[non_exhaustive]
    SessionTimeouts {
        /// The lowest allowed minimum: four ticks.
        least: u32,
        /// The configured minimum.
        min: u32,
        /// The configured maximum.
        max: u32,
    },
}

impl Config {
    /// The production settings for a cluster with this many voters.
    pub fn new(voters: u16) -> Config {
        let log =
            paxos::Config { queue: 1 << 17, retain: 8192, log_bytes: 16 << 20, ..paxos::Config::new(voters) };
        Config {
            log,
            limits: Limits::default(),
            quota_bytes: None,
            default_quota_bytes: None,
            is_new_cluster: false,
            lists_members: false,
            skip_acl: false,
            required_schemes: Schemes::default(),
            tick_ms: 100,
            timing: Timing::default(),
            min_session_ms: 4_000,
            max_session_ms: 40_000,
            ready_ticks: 20,
            connect_ticks: 20,
            retry_ticks: 5,
            window: 16_384,
            window_bytes: 8 << 20,
            max_watches: 1_000_000,
            multi_read_bytes: 16 << 20,
            container_ms: 60_000,
            reaps_per_tick: 1024,
            snapshot_bytes: 8 << 20,
            snapshot_percent: 100,
            capture_chunks: 8,
            compaction_bytes: 8 << 20,
            packs_listings: false,
            has_joined: false,
            read_only: false,
            audit_nonce: None,
            event_zxids: false,
            peer_wait_ticks: 20,
            auto_replace: true,
            disk_space: None,
            disk_reserve_bytes: 0,
        }
    }

    /// Checks that a cluster may run with these settings.
    ///
    /// # Errors
    /// The first invalid setting.
    pub fn validate(&self) -> Result<(), ConfigError> {
        self.log.validate()?;

        let counts = [
            ("log.reads", self.log.reads),
            ("limits.sweep", self.limits.sweep),
            ("tick_ms", self.tick_ms),
            ("timing.heartbeat_ms", self.timing.heartbeat_ms),
            ("timing.resend_ms", self.timing.resend_ms),
            ("timing.election_ms", self.timing.election_ms),
            ("ready_ticks", self.ready_ticks),
            ("connect_ticks", self.connect_ticks),
            ("retry_ticks", self.retry_ticks),
            ("window", self.window),
            ("reaps_per_tick", self.reaps_per_tick),
            ("capture_chunks", self.capture_chunks),
        ];
        if let Some((name, _)) = counts.into_iter().find(|(_, count)| *count == 0) {
            return Err(ConfigError::Zero(name));
        }

        let least = self.tick_ms.saturating_mul(4);
        let min = self.min_session_ms;
        let max = self.max_session_ms;
        if min < least || max < min {
            return Err(ConfigError::SessionTimeouts { least, min, max });
        }
        Ok(())
    }

    /// The part of the reserve that even deletes leave free, for promises and for the program's own files.
    pub(super) fn disk_floor_bytes(&self) -> u64 {
        self.disk_reserve_bytes / 128
    }

    /// The number of ticks from a session's last heartbeat until the leader expires the session. This is the
    /// timeout plus one tick, because the heartbeat may arrive just before a tick.
    pub(super) fn expiry_ticks(&self, timeout_ms: u32) -> u64 {
        u64::from(timeout_ms.div_ceil(self.tick_ms.max(1))) + 1
    }

    /// The length of a connection's lease, in ticks. The lease is the time for which the session is certain
    /// not to expire, and the node closes the connection when it ends. It is measured from when the node sent
    /// the session's last heartbeat that the leader has acknowledged.
    ///
    /// The lease is three quarters of the session timeout, and the last quarter is a margin for clock drift.
    /// An idle client pings after a third of the timeout. That leaves about 40 % of the timeout for renewing
    /// the lease, so the connection can survive a leader election.
    pub(super) fn lease_ticks(&self, timeout_ms: u32) -> u64 {
        u64::from(timeout_ms / self.tick_ms.max(1)) * 3 / 4
    }
}
