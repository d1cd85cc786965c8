//! The settings of a node.

use super::disk_space::DiskSpace;
use super::identity::Schemes;
use crate::{lock, paxos};
use serde::{Deserialize, Serialize};

/// The settings of a node. Start from [`Config::new`], and assign to the fields that differ.
///
/// A setting that affects how entries execute does so through the log. Every node of a cluster needs the same `log` and
/// `tick_ms`.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Config {
    /// The settings of Paxos, with the members of configuration 0. `reads` must be above 0, since heartbeats are confirmed like reads.
    pub log: paxos::Config,
    /// The limits that this node puts in force when it becomes leader.
    pub limits: Limits,
    /// The [quota](super::State::quota) that this node puts in force when it leads; 0 for no limit. `None` leaves it as it is.
    #[serde(default)]
    pub quota_bytes: Option<u64>,
    /// The quota of a new cluster, for as long as no leader has had `quota_bytes`. A leader never lowers it.
    #[serde(default)]
    pub default_quota_bytes: Option<u64>,
    /// Whether the cluster is known to have been founded by a release with format 2. No other takes the default quota.
    /// Such a cluster begins to use that format without waiting for absent members.
    #[serde(default)]
    pub is_new_cluster: bool,
    /// Whether this node, when it leads, shows the members of configuration 0 in `/zookeeper/config`.
    #[serde(default)]
    pub lists_members: bool,
    /// Whether this node, when it leads, turns the checks of access lists off for the whole cluster. Otherwise it turns them on.
    #[serde(default)]
    pub skip_acl: bool,
    /// Unless this is empty, a client of this node needs an identity in one of these schemes before any other request.
    #[serde(default)]
    pub required_schemes: Schemes,
    /// The period of [`Timer::Tick`](super::Timer::Tick), in milliseconds.
    pub tick_ms: u32,
    /// The other timers. The program runs them for the durations of [`Node::timing`](super::Node::timing).
    #[serde(default)]
    pub timing: Timing,
    /// The shortest session timeout, in milliseconds. A client that asks for less gets this.
    pub min_session_ms: u32,
    /// The longest session timeout, in milliseconds. A client that asks for more gets this.
    pub max_session_ms: u32,
    /// A node stops being ready this many ticks after it sent its last confirmed heartbeat, or later if round trips are slow.
    pub ready_ticks: u32,
    /// The ticks for which a new connection waits for its session before it is closed. While a quorum answers, it waits up to the sync limit.
    pub connect_ticks: u32,
    /// The ticks without progress after which unexecuted commands are forwarded again.
    pub retry_ticks: u32,
    /// The most commands that are forwarded and not yet executed.
    pub window: u32,
    /// The most bytes of forwarded, unexecuted commands. A single larger command is still forwarded.
    pub(super) window_bytes: u32,
    /// The most watches of one connection.
    pub max_watches: u32,
    /// The most bytes of data and names in the reply to a [`ClientRequest::MultiRead`](super::ClientRequest::MultiRead). One request
    /// can name a large node thousands of times.
    pub(super) multi_read_bytes: u64,
    /// The time for which an emptied container stays, in milliseconds.
    pub container_ms: u32,
    /// The most entries that a leader proposes in one tick to expire sessions, and likewise to remove nodes.
    pub reaps_per_tick: u32,
    /// A snapshot is taken once the entries since the last one weigh this much, and at least `snapshot_percent` of the state.
    pub snapshot_bytes: u64,
    /// See `snapshot_bytes`. At 100, snapshots write about as much as the log does.
    pub snapshot_percent: u32,
    /// The chunks of a snapshot that are written before the node waits for the disk. While the log grows fast, it
    /// writes up to 16 times as many.
    pub capture_chunks: u32,
    /// Between snapshots, the log in memory is compacted once its new entries weigh this much, and at least a sixteenth of the
    /// state; 0 for never.
    #[serde(default)]
    pub compaction_bytes: u64,
    /// Whether a single read of children is answered by [`Body::Listing`](super::Body::Listing), which is faster.
    #[serde(default)]
    pub packs_listings: bool,
    /// Whether this node's disk was created for a running cluster. It then never votes in configuration 0. Fixed for the life of a disk.
    #[serde(default)]
    pub has_joined: bool,
    /// Whether the node, while it has no quorum, serves reads to the clients that ask for that.
    #[serde(default)]
    pub read_only: bool,
    /// A random number that is drawn anew for each start. It turns on the defence against disks that forget: nodes compare their disks
    /// and histories, and record the chosen prefix at each tick. The node then ignores each peer until the program has reported it with
    /// [`Request::PeerFormat`](super::Request::PeerFormat).
    #[serde(default)]
    pub audit_nonce: Option<u64>,
    /// Whether clients get [`Message::EventZxid`](super::Message::EventZxid).
    #[serde(default)]
    pub event_zxids: bool,
    /// With `audit_nonce`: the most ticks after its start for which a voter waits for the other voters before it takes part in an election.
    #[serde(default)]
    pub peer_wait_ticks: u32,
    /// With `audit_nonce`: whether a voter with a new disk is replaced without a request. Both that voter and the leader must allow it.
    #[serde(default)]
    pub auto_replace: bool,
    /// With `audit_nonce`: the space on this node's disk at its start. Nodes then tell each other about their space, and refuse growth
    /// before their disks fill.
    #[serde(default)]
    pub disk_space: Option<DiskSpace>,
}

/// The settings that affect how entries execute. Stored in the log: a new limit needs a new kind of entry.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Limits {
    /// The limits of the tree.
    pub tree: lock::Limits,
    /// The most ephemeral nodes that one entry removes. A session with more ends over several entries, so that no step takes long.
    pub sweep: u32,
}

impl Default for Limits {
    /// The size of a request is limited by its frame, so the limits on bytes lie far above any frame.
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
    /// The shortest election timeout. The program draws each one between this and twice as much.
    pub election_ms: u32,
    /// The upper bound of the adapted timeouts. A node without a quorum releases its clients after this time, and a leader that commits
    /// nothing steps down. Twice `election_ms` applies if that is longer.
    pub sync_limit_ms: u32,
}

impl Default for Timing {
    fn default() -> Timing {
        Timing { heartbeat_ms: 100, resend_ms: 250, election_ms: 1_000, sync_limit_ms: 10_000 }
    }
}

/// A configuration that no cluster may run with.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ConfigError {
    /// The settings of Paxos are invalid.
    #[error(transparent)]
    Log(#[from] paxos::ConfigError),
    /// This setting is 0.
    #[error("{0} must be at least 1")]
    Zero(&'static str),
    /// The range of session timeouts is empty, or begins too low for a lease to be renewed in time.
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

    /// The number of ticks from a session's last heartbeat until the leader expires the session. A heartbeat arrives between two
    /// ticks, so this is the timeout plus one tick.
    pub(super) fn expiry_ticks(&self, timeout_ms: u32) -> u64 {
        u64::from(timeout_ms.div_ceil(self.tick_ms.max(1))) + 1
    }

    /// The ticks after a confirmed heartbeat was sent at which a node closes the connection: three quarters of the timeout. The last
    /// quarter is the margin for clock drift. Clients ping after a third of the timeout, which leaves time for an election.
    pub(super) fn lease_ticks(&self, timeout_ms: u32) -> u64 {
        u64::from(timeout_ms / self.tick_ms.max(1)) * 3 / 4
    }
}
