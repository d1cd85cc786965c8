//! The configuration of the replicated log.

use crate::paxos::error::ConfigError;
use crate::paxos::quorum::{Members, Quorums};
use serde::{Deserialize, Serialize};

/// The settings that are fixed for a cluster's lifetime. The same for every replica.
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
    /// The maximum number of entries in one `Learn`. A candidate that lags by more must catch up to get a promise.
    pub chunk: u32,
    /// How many slots past the end of its log an acceptor stores proposals that arrive out of order.
    pub reach: u32,
    /// Whether a leader sends heartbeats.
    pub heartbeats: bool,
    /// Whether a leader sends a `Commit` as soon as slots are chosen, if it has no proposal to piggyback that on.
    pub commit_messages: bool,
    /// Whether a leader repeats proposals when its resend timer fires.
    pub resend: bool,
    /// Whether a message of a lower ballot is answered by `Reject`.
    pub rejects: bool,
    /// The end of the chosen prefix is written to disk after this many newly chosen slots; 0 for never. The write has
    /// no barrier and only speeds up restarts, because a restarted replica can learn the prefix again.
    pub chosen_every: u32,
    /// The number of observers, which learn the log but never vote. Their ids follow those of the replicas.
    pub observers: u16,
    /// The number of slots kept below the newest snapshot, so that a slightly lagging member needs no snapshot.
    pub retain: u32,
    /// The number of snapshot chunks that are sent in reply to one request.
    pub chunks: u32,
    /// The maximum number of unacknowledged slots that a leader sends to one member; 0 for no limit. If not 0, the
    /// leader tracks each member's progress, and stops proposing when its own disk lags by `window` slots. A member
    /// then requests more entries only once the previous ones are on its disk.
    pub peer_window: u32,
    /// The maximum [weight](quorate_machine::Weigh) of the commands in one message; 0 for no limit. A single heavier
    /// command is sent alone. Larger promises and catch-ups are split into several messages.
    pub message_bytes: u32,
    /// The maximum weight of the commands queued at the leader, unless a single one weighs more; 0 for no limit.
    pub queue_bytes: u32,
    /// The maximum number of reads that wait at the leader. Further reads get `Response::Full`.
    pub reads: u32,
    /// Whether a replica holds a pre-vote before it campaigns, to check that a quorum has lost the leader too.
    pub pre_vote: bool,
    /// Whether a leader steps down if no quorum responds within one period of its election timer. The leader probes
    /// silent peers with its heartbeats. Use this together with `pre_vote`: otherwise a leader that can send but not
    /// receive leads for ever, and keeps the replicas that it reaches from electing another.
    pub quorum_check: bool,
    /// The maximum weight of the extra log, beyond `retain`, that is kept for members that are receiving an older
    /// snapshot; 0 to keep nothing for them. Each slot adds [`Config::SLOT`] to the weight.
    pub pin_bytes: u32,
    /// A snapshot is taken once the log since the last one exceeds this weight, and at most this weight is retained
    /// below it. 0 limits the log only by its number of slots, each of which may hold a megabyte.
    pub log_bytes: u32,
}

impl Config {
    /// The overhead of each slot, which is added to its command's weight for `pin_bytes` and `log_bytes`.
    pub const SLOT: u64 = 64;

    /// How many other replicas must know a disk as a replica's first before that replica votes. Two groups of this
    /// size share more members than the number of other disks that may be lost at once.
    pub(in crate::paxos) fn witnesses(&self) -> u16 {
        let others = self.replicas.saturating_sub(1);
        let lost = self.replicas.saturating_sub(self.quorums.prepare.min(self.quorums.accept));
        if others == 0 {
            0
        } else {
            (others / 2 + 1).max((others + lost).saturating_sub(1) / 2 + 1).min(others)
        }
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
