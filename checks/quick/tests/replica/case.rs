//! What a case of the property test draws: the size of its cluster, its limits and its faults.

use super::incidents::Incident;
use quorate::proptest::bool::weighted;
use quorate::proptest::option;
use quorate::proptest::prelude::{Just, Strategy, prop_oneof};
use quorate::proptest::sample::{select, subsequence};
use quorate_core::paxos;
use quorate_core::paxos::member::Settings;
use quorate_core::paxos::server::{self, clients::Limits};
use quorate_core::paxos::service::defaults;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Fault {
    Losses,
    Crashes,
    SlowDisks,
    Partitions,
    OneWayLinks,
    Drains,
    /// The last member keeps no hash until it restarts.
    Upgrade,
}

#[derive(Clone, Debug)]
pub(super) struct Case {
    pub(super) voters: u16,
    has_observer: bool,
    faults: Vec<Fault>,
    pub(super) incident: Option<Incident>,
    /// `None` for the runtime's defaults.
    pub(super) sizes: Option<Sizes>,
}

/// Settings so small that a case crosses them.
#[derive(Clone, Copy, Debug)]
pub(super) struct Sizes {
    /// The sessions beside one for each replica. Without any, a restart evicts a session.
    spare_sessions: u32,
    pipeline: u32,
    compact_every: u32,
    /// Whether messages and windows are so small that large data is paced. Such a case also encodes its messages.
    pub(super) is_cramped: bool,
}

const ROOMY: Sizes = Sizes { spare_sessions: 64, pipeline: 1_024, compact_every: 0, is_cramped: false };

pub(super) fn cases() -> impl Strategy<Value = Case> {
    use Fault::{Crashes, Drains, Losses, OneWayLinks, Partitions, SlowDisks, Upgrade};
    let faults =
        subsequence(vec![Losses, Crashes, SlowDisks, Partitions, OneWayLinks, Drains, Upgrade], 1..=3);
    let incidents = prop_oneof![
        1 => Just(Incident::LostDisk),
        2 => Just(Incident::LateLostDisk),
        3 => Just(Incident::LostMajority),
        1 => Just(Incident::HeardSurvivor),
        1 => Just(Incident::Twin),
        1 => Just(Incident::MovedAddress),
        1 => Just(Incident::LateWitnesses),
    ];
    let incident = option::weighted(0.89, incidents);

    let parts = (select(vec![3, 3, 1]), weighted(0.3), faults, incident, option::weighted(0.8, sizes()));
    parts.prop_map(|(voters, has_observer, faults, incident, sizes)| {
        Case { voters, has_observer, faults, incident, sizes }.with_premises()
    })
}

fn sizes() -> impl Strategy<Value = Sizes> {
    (select(vec![64, 0]), select(vec![1_024, 1, 2]), select(vec![0, 3, 8]), weighted(0.4)).prop_map(
        |(spare_sessions, pipeline, compact_every, is_cramped)| Sizes {
            spare_sessions,
            pipeline,
            compact_every,
            is_cramped,
        },
    )
}

impl Case {
    pub(super) fn has(&self, fault: Fault) -> bool {
        self.faults.contains(&fault)
    }

    /// Adjusts the case to what its incident needs.
    fn with_premises(mut self) -> Case {
        match self.incident {
            None => {}
            Some(Incident::LostMajority) => self.has_observer = true,
            Some(Incident::HeardSurvivor) => {
                self.voters = 3;
                self.has_observer = true;
            }
            Some(Incident::LostDisk) => self.voters = 3,
            // With an observer, the quorums of configuration 0 need every voter.
            Some(Incident::LateWitnesses) => {
                self.voters = 3;
                self.has_observer = false;
            }
            Some(Incident::LateLostDisk) => {
                self.voters = 3;
                self.sizes.get_or_insert(ROOMY).compact_every = 3;
            }
            Some(Incident::Twin | Incident::MovedAddress) => {
                self.voters = 3;
                self.faults.retain(|fault| !matches!(fault, Fault::Partitions | Fault::OneWayLinks));
            }
        }

        // With the defaults, empty disks would wait for the observer until the run ends.
        if self.loses_majority() {
            self.sizes.get_or_insert(ROOMY);
        }
        self
    }

    pub(super) fn loses_majority(&self) -> bool {
        self.incident.is_some_and(Incident::loses_majority)
    }

    pub(super) fn members(&self) -> u16 {
        self.voters + u16::from(self.has_observer)
    }

    pub(super) fn has_twin(&self) -> bool {
        matches!(self.incident, Some(Incident::Twin | Incident::MovedAddress))
    }

    pub(super) fn processes(&self) -> u16 {
        self.members() + u16::from(self.has_twin())
    }

    pub(super) fn settings(&self) -> Settings {
        let mut server = defaults::server(self.members());
        server.log.replicas = self.voters;
        server.log.observers = self.has_observer.into();
        let Some(sizes) = self.sizes else { return defaults::settings(server, self.members()) };

        let mut log = paxos::Config { retain: 0, ..server.log };
        if sizes.is_cramped {
            log = paxos::Config { window: 3, batch: 2, chunks: 1, peer_window: 4, message_bytes: 8, ..log };
        }

        let sessions = u32::from(self.processes()) + sizes.spare_sessions;
        let clients = Limits { residents: 0, sessions, pipeline: sizes.pipeline };
        let server = server::Config { log, clients, compact_every: sizes.compact_every };

        let mut settings = defaults::settings(server, self.members());
        settings.founding_ticks = 3;
        settings.replace_ticks = Some(2);
        settings.snapshot_percent = if sizes.is_cramped { 0 } else { 100 };
        settings
    }
}
