//! How a node's timeouts adapt to slow disks and links.
//!
//! A node measures three latencies, in ticks. Each timeout is three times the recent peak of the latencies
//! that it depends on (see the table), but at least its configured value and at most `Timing::sync_limit_ms`.
//! The tick length never adapts, so sessions and leases keep their durations.
//!
//! | timeout | round trip of a heartbeat | own sync | commit by a quorum |
//! |---|---|---|---|
//! | readiness, a follower's wait for its leader | yes | | |
//! | an election in progress | yes | yes | |
//! | a leader's quorum check | yes | | yes |
//!
//! A leader's timeouts ignore the latency of its own disk. Otherwise a hanging disk would lengthen the very
//! timeout after which the leader steps down.
//!
//! Retransmission timeouts follow the latest round trip instead of the peak. A stalled connection raises the
//! peak, and then loses messages when it is reset. Those must be resent as soon as the link is fast again.

use super::message::Peer;
use super::{Config, Node, Timing};
use crate::paxos::ReplicaRole;
use serde::{Deserialize, Serialize};

/// An adapted timeout is this many times the measured latency.
const MARGIN: u64 = 3;

impl Config {
    fn sync_limit_ms(&self) -> u32 {
        self.timing.sync_limit_ms.max(self.timing.election_ms.saturating_mul(2))
    }

    pub(super) fn sync_limit_ticks(&self) -> u64 {
        u64::from(self.sync_limit_ms() / self.tick_ms.max(1))
    }

    /// Whether a latency of `ticks` exceeds a third of the configured election timeout. A latency of one tick
    /// never counts as slow, because even a very short wait can cross a tick boundary.
    pub(super) fn is_slow(&self, ticks: u64) -> bool {
        ticks > 1 && MARGIN * ticks * u64::from(self.tick_ms) > u64::from(self.timing.election_ms)
    }

    /// Derives a timeout from a measured latency, both in ticks. The timeout is `MARGIN` times the latency,
    /// but at most `sync_limit_ticks`. Returns 0 if `is_slow` is false, so that the configured timeout
    /// applies.
    fn timeout_for(&self, ticks: u64) -> u64 {
        if self.is_slow(ticks) { self.sync_limit_ticks().min(MARGIN * ticks) } else { 0 }
    }
}

/// Tracks the highest recent value of one latency. It stores the timeout derived from that value (see
/// `Config::timeout_for`), and forgets the peak once that timeout has elapsed.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Peak {
    timeout: u64,
    ticks_left: u64,
    /// The timeout derived from the latest measurement. If it is lower than `timeout`, it becomes the next
    /// peak when this peak expires.
    #[serde(alias = "successor")]
    latest: u64,
}

impl Peak {
    fn of(timeout: u64) -> Peak {
        Peak { timeout, ticks_left: timeout, latest: timeout }
    }

    pub(super) fn record(&mut self, ticks: u64, config: &Config) {
        let timeout = config.timeout_for(ticks);
        if timeout >= self.timeout {
            *self = Peak::of(timeout);
        } else {
            self.latest = timeout;
        }
    }

    fn tick(&mut self) {
        match self.ticks_left {
            0 if self.latest < self.timeout => *self = Peak::of(self.latest),
            0 => *self = Peak::default(),
            _ => self.ticks_left -= 1,
        }
    }
}

/// The latencies that a node has measured. Each `Peak` stays 0 until a measurement is high enough to count as
/// slow (see `Config::is_slow`).
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Latencies {
    pub(super) round_trip: Peak,
    pub(super) commit: Peak,
    sync: Peak,
    /// The tick at which the node began to time a disk sync. It is reset to `None` when the sync completes,
    /// which the node learns from a `Synced` message that it sends to itself.
    syncing_since: Option<u64>,
}

impl Latencies {
    pub(super) fn has_slow_disk(&self) -> bool {
        self.sync.timeout > 0
    }

    /// The ticks for which the sync that is being timed has lasted.
    pub(super) fn sync_wait(&self, now: u64) -> u64 {
        self.syncing_since.map_or(0, |since| now - since)
    }

    /// Whether the links have lately been slow enough to cause a wait of this many ticks.
    pub(super) fn is_due_to_links(&self, ticks: u64) -> bool {
        ticks <= self.round_trip.latest
    }

    pub(super) fn finish_sync(&mut self) {
        self.syncing_since = None;
    }

    /// Lengthens the configured timeout `ticks` if the network is slow. Returns the greater of `ticks` and
    /// the timeout derived from the longest recent round-trip time of a heartbeat.
    pub(super) fn adapt(&self, ticks: u32) -> u32 {
        ticks.max(self.round_trip.timeout as u32)
    }

    /// Like `adapt`, for a retransmission timeout, which depends only on the latest round-trip time.
    pub(super) fn adapt_retry(&self, ticks: u32) -> u32 {
        ticks.max(self.round_trip.latest as u32)
    }
}

impl Node {
    /// The timer durations of [`Config::timing`], extended to suit the measured latencies of links and disks.
    /// When the returned election or resend timeout changes, the calling program must also reschedule the
    /// timer that is already running.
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
            resend_ms: settings.resend_ms.max(round_trip.latest as u32 * self.config.tick_ms),
            // Cap the election timeout at half `sync_limit_ms`, because the calling program multiplies it by
            // a random factor of up to 2.
            election_ms: slowest_ms.clamp(settings.election_ms, settings.election_ms.max(sync_limit_ms / 2)),
            sync_limit_ms,
        }
    }

    /// Ages the latency peaks by one tick. A disk sync that is still in progress is recorded with its
    /// duration so far, so that even the first slow sync extends the election timeout.
    pub(super) fn tick_latencies(&mut self) {
        let Latencies { round_trip, commit, sync, syncing_since } = &mut self.latencies;
        round_trip.tick();
        commit.tick();
        sync.tick();

        if let Some(since) = *syncing_since {
            sync.record(self.now - since, &self.config);
        }
    }

    /// Starts to measure how long the disk takes to sync the writes issued so far, unless a measurement is in
    /// progress. The measurement issues a barrier, which holds back later effects until the disk has synced.
    /// So this function runs last in a tick.
    pub(super) fn measure_sync(&mut self) {
        if self.latencies.syncing_since.is_none() {
            self.latencies.syncing_since = Some(self.now);
            self.deferred.barrier();
            self.deferred.send(self.id(), Peer::Synced.into());
        }
    }
}
