//! How the timers adapt to slow disks and links.
//!
//! A node measures three latencies in ticks. A timeout is three times the recent peak of the latencies that it waits for, at least its
//! setting, and at most the sync limit. The tick never adapts, so sessions and leases keep their durations.
//!
//! | timeout | round trip of a heartbeat | own sync | commit by a quorum |
//! |---|---|---|---|
//! | readiness, retries, a follower's wait for its leader | yes | | |
//! | an election in progress | yes | yes | |
//! | a leader's quorum check | yes | | yes |
//!
//! A leader's own disk does not count, so a leader whose disk hangs yields as quickly as the other disks allow.

use super::message::Peer;
use super::{Config, Node, Timing};
use crate::paxos::ReplicaRole;
use serde::{Deserialize, Serialize};

/// A timeout is this multiple of a latency.
const MARGIN: u64 = 3;

impl Config {
    fn sync_limit_ms(&self) -> u32 {
        self.timing.sync_limit_ms.max(self.timing.election_ms.saturating_mul(2))
    }

    pub(super) fn sync_limit_ticks(&self) -> u64 {
        u64::from(self.sync_limit_ms() / self.tick_ms.max(1))
    }

    /// Whether a latency of this many ticks is too long for the configured election timeout. A single tick is no evidence, since the
    /// shortest wait may span one.
    pub(super) fn is_slow(&self, ticks: u64) -> bool {
        ticks > 1 && MARGIN * ticks * u64::from(self.tick_ms) > u64::from(self.timing.election_ms)
    }

    /// The timeout that a latency calls for, in ticks; 0 unless it is slow.
    fn timeout_for(&self, ticks: u64) -> u64 {
        if self.is_slow(ticks) { self.sync_limit_ticks().min(MARGIN * ticks) } else { 0 }
    }
}

/// The timeout that the slowest recent sample calls for. A sample stays recent for as long as that timeout.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Peak {
    timeout: u64,
    ticks_left: u64,
    /// The timeout of the newest sample after it, which applies next.
    successor: u64,
}

impl Peak {
    fn of(timeout: u64) -> Peak {
        Peak { timeout, ticks_left: timeout, successor: 0 }
    }

    pub(super) fn record(&mut self, ticks: u64, config: &Config) {
        let timeout = config.timeout_for(ticks);
        if timeout >= self.timeout {
            *self = Peak::of(timeout);
        } else {
            self.successor = timeout;
        }
    }

    fn tick(&mut self) {
        match self.ticks_left {
            0 => *self = Peak::of(self.successor),
            _ => self.ticks_left -= 1,
        }
    }
}

/// What a node has measured. The peaks stay empty while nothing is slow.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Latencies {
    pub(super) round_trip: Peak,
    pub(super) commit: Peak,
    sync: Peak,
    /// The tick at which the node sent itself a `Synced` that still waits for the disk.
    syncing_since: Option<u64>,
}

impl Latencies {
    pub(super) fn has_slow_disk(&self) -> bool {
        self.sync.timeout > 0
    }

    pub(super) fn finish_sync(&mut self) {
        self.syncing_since = None;
    }

    /// A setting in ticks, or the timeout that the round trips call for if that is longer.
    pub(super) fn adapt(&self, ticks: u32) -> u32 {
        ticks.max(self.round_trip.timeout as u32)
    }
}

impl Node {
    /// [`Config::timing`], adapted to the measured latencies. A change applies to the timers that are already running.
    pub fn timing(&self) -> Timing {
        let Latencies { round_trip, commit, sync, .. } = &self.latencies;
        let disk_ticks = if self.replica.standing() == ReplicaRole::Leader {
            commit.timeout
        } else if self.replica.promised() > self.state.ballot() {
            sync.timeout
        } else {
            0
        };

        let settings = self.config.timing;
        let sync_limit_ms = self.config.sync_limit_ms();
        let network_ms = round_trip.timeout as u32 * self.config.tick_ms;
        let slowest_ms = network_ms.max(disk_ticks as u32 * self.config.tick_ms);

        Timing {
            heartbeat_ms: settings.heartbeat_ms,
            resend_ms: settings.resend_ms.max(network_ms),
            // The program may double it.
            election_ms: slowest_ms.clamp(settings.election_ms, settings.election_ms.max(sync_limit_ms / 2)),
            sync_limit_ms,
        }
    }

    /// Ages the samples. An unfinished sync counts with its age, so that the first slow one already prolongs an election.
    pub(super) fn tick_latencies(&mut self) {
        let Latencies { round_trip, commit, sync, syncing_since } = &mut self.latencies;
        round_trip.tick();
        commit.tick();
        sync.tick();

        if let Some(since) = *syncing_since {
            sync.record(self.now - since, &self.config);
        }
    }

    /// Begins to time the writes so far, unless earlier ones are being timed. Runs last in a tick, so that its barrier delays nothing.
    pub(super) fn measure_sync(&mut self) {
        if self.latencies.syncing_since.is_none() {
            self.latencies.syncing_since = Some(self.now);
            self.deferred.barrier();
            self.deferred.send(self.id(), Peer::Synced.into());
        }
    }
}
