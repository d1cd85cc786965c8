//! The states of a fleet, and the production balancer in one of them.

use quorate_core::balance::{
    Change, Config, Host, HostId, InFlight, Outcome, PickReason, PickRequest, Picker, Policy, Refused, open,
};
use quorate_spec::{Claims, Kind, Spec};
use serde::Serialize;
use stateright::Model;

/// The time of all picks. The clock wrapped this long ago.
const NOW_MS: u32 = 1_777;

/// The state of one host.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct Profile {
    pub(super) weight: u32,
    pub(super) zone: u32,
    pub(super) is_healthy: bool,
    pub(super) is_maintained: bool,
    /// Whether the host has just joined.
    pub(super) is_new: bool,
    pub(super) requests: u32,
    /// The latency of the host's only answer, which it gave `age_ms` ago.
    pub(super) latency_us: u32,
    pub(super) age_ms: u32,
}

impl Profile {
    pub(super) const IDLE: Profile = Profile {
        weight: 1,
        zone: 0,
        is_healthy: true,
        is_maintained: false,
        is_new: false,
        requests: 0,
        latency_us: 1_000,
        age_ms: 0,
    };
}

/// All fleets of some hosts with some profiles, under some configurations.
#[derive(Clone, Debug)]
pub struct Fleets {
    pub(super) hosts: usize,
    pub(super) profiles: Vec<Profile>,
    pub(super) configs: Vec<Config>,
    pub(super) claims: fn(&mut Claims<Fleets>),
}

impl Model for Fleets {
    type State = Vec<Profile>;
    /// A host, and its new profile.
    type Action = (usize, Profile);

    fn init_states(&self) -> Vec<Vec<Profile>> {
        vec![vec![self.profiles[0]; self.hosts]]
    }

    fn actions(&self, fleet: &Vec<Profile>, actions: &mut Vec<Self::Action>) {
        for host in (0..self.hosts).filter(|host| fleet[*host] == self.profiles[0]) {
            actions.extend(self.profiles[1..].iter().map(|profile| (host, *profile)));
        }
    }

    fn next_state(&self, fleet: &Vec<Profile>, (host, profile): Self::Action) -> Option<Vec<Profile>> {
        let mut next = fleet.clone();
        next[host] = profile;
        Some(next)
    }
}

impl Spec for Fleets {
    fn runs_code(&self) -> bool {
        true
    }

    fn bounds(&self) -> String {
        format!(
            "{} hosts, {} profiles, {} of 7 policies",
            self.hosts,
            self.profiles.len(),
            self.configs.len()
        )
    }

    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("Change")]
    }

    fn kind(&self, _: &Self::Action) -> Kind {
        Kind("Change")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        (self.claims)(claims);
    }
}

/// A picker for this fleet, with the requests in flight. A host's id is its index.
pub(super) fn balancer(config: Config, fleet: &[Profile]) -> (Picker, Vec<InFlight>) {
    let (mut publisher, mut picker) = open(config).expect("expected a valid configuration");
    publisher.sample_above(Policy::SAMPLE);
    let numbered = || (0..).map(HostId).zip(fleet);
    let host = |(id, profile): (HostId, &Profile)| Host { id, weight: profile.weight, zone: profile.zone };
    if config.slow_start > 0 {
        publisher.publish(&[Change::Hosts(numbered().filter(|(_, it)| !it.is_new).map(host).collect())]);
        (0..config.slow_start).for_each(|_| _ = publisher.tick());
    }
    publisher.publish(&[Change::Hosts(numbered().map(host).collect())]);
    let mut running = Vec::new();
    for (host, profile) in numbered() {
        let others: Vec<_> = numbered().map(|(id, _)| id).filter(|id| *id != host).collect();
        if let Ok(pick) = picker.redirect(0, &others) {
            pick.took(profile.latency_us, NOW_MS.wrapping_sub(profile.age_ms));
            pick.end(Outcome::Answered);
        }
        running.extend((0..profile.requests).filter_map(|_| publisher.load(host)?.begin()));
        publisher.publish(&[Change::Health { host, is_healthy: profile.is_healthy }]);
    }
    (picker, running)
}

/// The results of `count` picks that end at once. Their random numbers are spread evenly.
pub(super) fn picks(
    picker: &mut Picker,
    count: u64,
) -> impl Iterator<Item = Result<(usize, PickReason), Refused>> {
    (0..count).map(move |key| {
        let random = (key * 0x9E37_79B9) << 32 | ((key << 32) / count);
        let pick = picker.pick(PickRequest { random, key, now_ms: NOW_MS })?;
        let picked = (pick.host().0 as usize, pick.why());
        pick.end(Outcome::Cancelled);
        Ok(picked)
    })
}
