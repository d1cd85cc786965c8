//! The cases of the property tests of the replica and of the server.
//!
//! Mechanisms and faults mask each other: a resend repairs a lost catch-up, and a crash ends a transfer. So a case leaves
//! about half of them out (Groce and others, *Swarm Testing*, ISSTA 2012).

use quorate::proptest::bool::weighted;
use quorate::proptest::prelude::{Strategy, any};
use quorate::proptest::sample::select;
use quorate::world::{Checkable, Ghost, NetworkKind, Persistence, Scope};
use quorate_core::paxos::Config;

/// One case. It shrinks towards the bare protocol.
#[derive(Clone, Debug)]
pub(crate) struct Case {
    pub(crate) has_reads: bool,
    pub(crate) has_snapshots: bool,
    pub(crate) has_transfers: bool,
    pub(crate) has_stop: bool,
    pub(crate) has_long_outages: bool,
    has_observer: bool,
    has_pre_vote: bool,
    thresholds: Thresholds,
    faults: Faults,
}

/// The fields of [`Config`] with these names. They are small enough to be crossed, or 0 where that turns a limit off.
#[derive(Clone, Debug)]
struct Thresholds {
    window: u32,
    batch: u32,
    queue: u32,
    retain: u32,
    chunks: u32,
    chosen_every: u32,
    peer_window: u32,
    message_bytes: u32,
    pinned_slots: u32,
}

#[derive(Clone, Debug)]
struct Faults {
    has_crashes: bool,
    has_crashes_within_steps: bool,
    has_slow_disks: bool,
    has_losses: bool,
    has_duplicates: bool,
    has_partitions: bool,
    has_one_way_links: bool,
}

pub(crate) fn cases() -> impl Strategy<Value = Case> {
    (any::<[bool; 5]>(), weighted(0.7), weighted(0.25), thresholds(), faults()).prop_map(
        |(switches, has_snapshots, has_stop, thresholds, faults)| {
            let [has_reads, has_transfers, has_long_outages, has_observer, has_pre_vote] = switches;
            Case {
                has_reads,
                has_snapshots,
                has_transfers,
                has_stop,
                has_long_outages,
                has_observer,
                has_pre_vote,
                thresholds,
                faults,
            }
        },
    )
}

fn thresholds() -> impl Strategy<Value = Thresholds> {
    let of_log = (1..=4_u32, 1..=3_u32, 0..=4_u32, 0..=2_u32, 1..=2_u32, 0..=3_u32);
    let of_peers = (select(vec![0, 0, 2, 6]), select(vec![0, 0, 1, 2]), select(vec![0, 4, 16]));

    (of_log, of_peers).prop_map(|(of_log, (peer_window, message_bytes, pinned_slots))| {
        let (window, batch, queue, retain, chunks, chosen_every) = of_log;
        Thresholds {
            window,
            batch,
            queue,
            retain,
            chunks,
            chosen_every,
            peer_window,
            message_bytes,
            pinned_slots,
        }
    })
}

fn faults() -> impl Strategy<Value = Faults> {
    (any::<[bool; 5]>(), weighted(0.3), weighted(0.3)).prop_map(|(common, is_within, has_one_way_links)| {
        let [has_crashes, has_slow_disks, has_losses, has_duplicates, has_partitions] = common;
        Faults {
            has_crashes,
            has_crashes_within_steps: has_crashes && is_within,
            has_slow_disks,
            has_losses,
            has_duplicates,
            has_partitions,
            has_one_way_links,
        }
    })
}

impl Case {
    /// `base` with the mechanisms and thresholds of this case.
    pub(crate) fn config(&self, base: Config) -> Config {
        let own = &self.thresholds;
        let config = Config {
            window: own.window,
            batch: own.batch,
            queue: own.queue,
            retain: own.retain,
            chunks: own.chunks,
            chosen_every: own.chosen_every,
            peer_window: own.peer_window,
            message_bytes: own.message_bytes,
            pin_bytes: own.pinned_slots * Config::SLOT as u32,
            observers: self.has_observer.into(),
            pre_vote: self.has_pre_vote,
            quorum_check: self.has_pre_vote,
            ..base
        };
        config.validate().expect("expected a case to have valid settings");
        config
    }

    /// Removes the faults that this case leaves out.
    pub(crate) fn limit_faults<M: Checkable, G: Ghost<M>>(&self, scope: &mut Scope<M, G>) {
        let faults = &self.faults;
        let budget = |is_on: bool, budget: u8| if is_on { budget } else { 0 };

        scope.crashes = budget(faults.has_crashes, scope.crashes);
        scope.crash_within = faults.has_crashes_within_steps;
        scope.partitions = budget(faults.has_partitions, scope.partitions);
        scope.links = budget(faults.has_one_way_links, scope.links);
        if let NetworkKind::Lossy { drops, duplicates } = &mut scope.network {
            *drops = budget(faults.has_losses, *drops);
            *duplicates = budget(faults.has_duplicates, *duplicates);
        }
        if !faults.has_slow_disks {
            scope.persistence = Persistence::Atomic;
        }
    }
}
