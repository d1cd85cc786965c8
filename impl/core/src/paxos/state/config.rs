//! The configuration of the replicated log.

use crate::paxos::error::ConfigError;
use crate::paxos::quorum::{Members, Quorums};
use serde::{Deserialize, Serialize};

/// The settings of the replicated log. Use the same for every replica, for the cluster's lifetime.
///
/// Changing the members or `quorums` is unsafe. `retain` and `log_bytes` decide only how much log a replica keeps, so they may be
/// lowered at a restart, but no check covers that.
///
/// Each optional mechanism is a setting, so that a search can switch it off and still run the same code.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Config {
    /// The number of voting replicas. Their ids are `0..replicas`.
    pub replicas: u16,
    /// The quorum sizes of the two phases.
    pub quorums: Quorums,
    /// The maximum number of slots in flight: proposed by the leader, and not yet known to be chosen.
    pub window: u32,
    /// The maximum number of commands in one `Accept`. If above 1, a command that arrives while others are in flight
    /// is queued until a batch is full, another slot is chosen, or the leader's own disk has caught up.
    pub batch: u32,
    /// The maximum number of commands queued at the leader. Further commands get `Response::Full`.
    pub queue: u32,
    /// The maximum number of entries in one `Learn`. A candidate that lags by more entries than this must
    /// catch up before it gets a promise.
    pub chunk: u32,
    /// An acceptor stores an out-of-order proposal only if it is within this many slots past the end of its log.
    pub reach: u32,
    /// Whether a leader sends heartbeats.
    pub heartbeats: bool,
    /// Whether a leader sends a `Commit` as soon as slots are chosen, unless a new proposal can carry that information.
    pub commit_messages: bool,
    /// Whether a leader repeats proposals when its resend timer fires.
    pub resend: bool,
    /// Whether a replica replies with `Reject` to a message whose ballot is below its promise.
    pub rejects: bool,
    /// The end of the chosen prefix is written to disk after this many newly chosen slots; 0 for never.
    /// Nothing waits for this write. It only speeds up restarts, because a restarted replica can also learn
    /// the prefix from its peers.
    pub chosen_every: u32,
    /// The number of observers, which learn the log but never vote. Their ids follow those of the replicas.
    pub observers: u16,
    /// The number of slots kept below the newest snapshot, so that a slightly lagging member needs no snapshot.
    pub retain: u32,
    /// The number of snapshot chunks that are sent in reply to one request.
    pub chunks: u32,
    /// The maximum number of unacknowledged slots that a leader sends to one member; 0 for no limit. A
    /// non-zero value also enables three other mechanisms. The leader tracks each member's progress. The
    /// leader stops proposing when its own disk lags by `window` slots. A lagging member requests more
    /// entries only once the previous ones are on its disk.
    pub peer_window: u32,
    /// The maximum [weight](quorate_machine::Weigh) of the commands in one message; 0 for no limit. A single heavier
    /// command is sent alone. Larger promises and catch-ups are split into several messages.
    pub message_bytes: u32,
    /// The maximum total weight of the commands queued at the leader; 0 for no limit. A single command may exceed it.
    pub queue_bytes: u32,
    /// The maximum number of reads that wait at the leader. Further reads get `Response::Full`.
    pub reads: u32,
    /// Whether a replica holds a pre-vote before it campaigns, to check that a quorum has lost the leader too.
    pub pre_vote: bool,
    /// Whether a leader steps down if no quorum responds within one period of its election timer. The leader
    /// probes silent peers with its heartbeats. Enable this whenever `pre_vote` is on. Otherwise a leader that can
    /// send but not receive leads forever, and its heartbeats keep the other replicas from electing a new one.
    pub quorum_check: bool,
    /// The maximum weight of the log that is kept, beyond `retain`, for members that are still receiving an
    /// older snapshot; 0 to keep nothing for them. Each slot adds [`Config::SLOT`] to the weight.
    pub pin_bytes: u32,
    /// A snapshot is taken once the log since the last snapshot exceeds this weight. The value also limits
    /// the weight of the log that is retained before a snapshot. With 0, only the number of slots limits the
    /// log, although each slot may hold a megabyte.
    pub log_bytes: u32,
}

impl Config {
    /// The overhead of each slot, which is added to its command's weight for `pin_bytes` and `log_bytes`.
    pub const SLOT: u64 = 64;

    /// How many peers must record the epoch (unique id) of a replica's disk before the replica may vote. Any
    /// two groups of this many peers have a common member that has not lost its own disk, as long as no more
    /// disks are lost at once than the quorums tolerate.
    pub(in crate::paxos) fn witnesses(&self) -> u16 {
        let others = self.replicas.saturating_sub(1);
        if others == 0 {
            return 0;
        }

        // Two groups of size `n` have at least `2n - others` peers in common. This replica's disk is one of those lost, so
        // at most `tolerated_losses - 1` of them have lost theirs. Hence `2n - others >= tolerated_losses` suffices.
        let tolerated_losses = self.replicas.saturating_sub(self.quorums.prepare.min(self.quorums.accept));
        let overlapping = (others + tolerated_losses).div_ceil(2);

        // The groups must intersect even if the quorums tolerate no loss.
        let majority = others / 2 + 1;
        majority.max(overlapping).min(others)
    }

    /// The production defaults for a cluster of this size.
    pub fn new(replicas: u16) -> Self {
        Config {
            replicas,
            quorums: Quorums::majority(replicas),
            window: 4096,
            batch: 256,
            queue: 4096,
            chunk: 4096,
            reach: 16_384,
            heartbeats: true,
            commit_messages: true,
            resend: true,
            rejects: true,
            chosen_every: 1024,
            observers: 0,
            retain: 16_384,
            chunks: 4,
            peer_window: 8192,
            message_bytes: 1 << 20,
            queue_bytes: 64 << 20,
            reads: 4096,
            pre_vote: true,
            quorum_check: true,
            pin_bytes: 256 << 20,
            log_bytes: 256 << 20,
        }
    }

    /// The bare protocol, for small state spaces: one command per `Accept`, at most `window` in flight, no queue, and
    /// no optional mechanism.
    pub fn bare(replicas: u16, window: u32) -> Self {
        Config {
            window,
            batch: 1,
            queue: 0,
            heartbeats: false,
            commit_messages: false,
            resend: false,
            rejects: false,
            chosen_every: 0,
            retain: 0,
            chunks: 1,
            peer_window: 0,
            message_bytes: 0,
            queue_bytes: 0,
            reads: 0,
            pre_vote: false,
            quorum_check: false,
            pin_bytes: 0,
            log_bytes: 0,
            ..Config::new(replicas)
        }
    }

    /// The members of the cluster.
    pub fn members(&self) -> Members {
        Members { replicas: self.replicas, observers: self.observers }
    }

    /// Checks that a cluster can run with this configuration. A replica does not call this, so that checks can run
    /// invalid configurations.
    ///
    /// # Errors
    /// The first problem found.
    pub fn validate(&self) -> Result<(), ConfigError> {
        if self.replicas == 0 {
            return Err(ConfigError::NoReplicas);
        }
        if self.replicas.checked_add(self.observers).is_none() {
            return Err(ConfigError::TooMany { replicas: self.replicas, observers: self.observers });
        }
        if !self.quorums.intersect(self.replicas) {
            let Quorums { prepare, accept } = self.quorums;
            return Err(ConfigError::DisjointQuorums { replicas: self.replicas, prepare, accept });
        }

        let limits =
            [("window", self.window), ("batch", self.batch), ("chunk", self.chunk), ("chunks", self.chunks)];
        for (limit, value) in limits {
            if value == 0 {
                return Err(ConfigError::Zero { limit });
            }
        }

        if self.reach < self.batch {
            return Err(ConfigError::ShortReach { reach: self.reach, batch: self.batch });
        }
        if self.quorum_check && !self.heartbeats {
            return Err(ConfigError::SilentLeader);
        }
        Ok(())
    }
}
