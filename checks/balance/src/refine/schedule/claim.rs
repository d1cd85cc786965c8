//! The smooth round-robin schedule as a searchable system, and its mapping to the model.

use quorate::{
    engine::fingerprint,
    refine::{Mapping, Refinement, Walk},
};
use quorate_core::balance::{Change, Config, Draw, HostId, Members, Policy, Snapshot, decide};
use quorate_model::balance::schedule::{
    Schedule,
    action::Action,
    state::{Host, State},
};
use quorate_spec::{Claims, Kind, Spec};
use serde::Serialize;
use stateright::{Model, Property};

/// The production schedule, started from every combination of hosts that the model allows.
#[derive(Clone, Debug)]
pub struct System(Schedule);

/// The state of the system: the hosts, and the current position in their round-robin schedule.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct Taken {
    /// The weight of each host, and whether it is up.
    hosts: Vec<(u32, bool)>,
    /// The position of the last pick in the schedule, if there was one.
    turn: Option<u64>,
    /// The number of picks in this cycle. The model's cycle is longer than the schedule's if the weights have
    /// a common divisor.
    count: u64,
}

/// The mapping from the production schedule to the model.
#[derive(Clone, Debug)]
pub struct RefinesSchedule(Schedule);

/// The claim that the schedule refines this model.
pub fn refining(model: Schedule) -> Refinement<RefinesSchedule> {
    Refinement::new(System(model.clone()), RefinesSchedule(model))
}

impl Taken {
    fn snapshot(&self) -> Snapshot {
        let config = Config { policy: Policy::SmoothRoundRobin, panic_threshold: 0, ..Config::default() };
        let mut members = Members::new(config);
        let host = |(id, (weight, _)): (u64, &(u32, bool))| quorate_core::balance::Host::new(id, *weight);
        members.apply(&Change::Hosts((0..).zip(&self.hosts).map(host).collect()));
        for (id, (_, is_healthy)) in (0..).zip(&self.hosts) {
            members.apply(&Change::Health { host: HostId(id), is_healthy: *is_healthy });
        }
        Snapshot::of(&members, |_| ())
    }

    fn total(&self) -> u64 {
        self.hosts.iter().filter(|(_, is_up)| *is_up).map(|(weight, _)| u64::from(*weight)).sum()
    }
}

/// The host at position `turn` of the schedule.
fn host(snapshot: &Snapshot, turn: u64) -> Option<u8> {
    let decision = decide(snapshot, &Draw { turn, ..Draw::default() }, |_| 1)?;
    Some(snapshot.hosts[decision.index].id.0 as u8)
}

impl Model for System {
    type State = Taken;
    type Action = Action;

    fn init_states(&self) -> Vec<Taken> {
        let hosts = |state: State| state.hosts.iter().map(|host| (host.weight as u32, host.is_up)).collect();
        let begin = |state| Taken { hosts: hosts(state), turn: None, count: 0 };
        self.0.init_states().into_iter().map(begin).collect()
    }

    fn actions(&self, _: &Taken, turns: &mut Vec<Action>) {
        turns.push(Action::Turn);
    }

    fn next_state(&self, taken: &Taken, Action::Turn: Action) -> Option<Taken> {
        let snapshot = taken.snapshot();
        if snapshot.hosts.is_empty() {
            return Some(taken.clone());
        }
        let turn = taken.turn.map_or(0, |turn| snapshot.after(turn));
        let count = taken.count % taken.total().max(1) + 1;
        Some(Taken { hosts: taken.hosts.clone(), turn: Some(turn), count })
    }

    /// Empty: the claims are stated through `Spec`, for Quorate's own engine.
    fn properties(&self) -> Vec<Property<Self>> {
        Vec::new()
    }
}

impl Spec for System {
    fn runs_code(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        self.0.kinds()
    }

    fn kind(&self, turn: &Action) -> Kind {
        self.0.kind(turn)
    }

    /// Adds no claims: the refinement check uses those of the model.
    fn claims(&self, _: &mut Claims<Self>) {}
}

impl Mapping for RefinesSchedule {
    type Concrete = System;
    type Abstract = Schedule;

    fn specification(&self) -> &Schedule {
        &self.0
    }

    /// The production schedule stores no credits, so they are derived: each pick credits every host its
    /// weight, and debits the picked host the total weight.
    fn abstraction(&self, _: &System, taken: &Taken) -> State {
        let (snapshot, total) = (taken.snapshot(), taken.total() as i8);
        let mut turns = vec![0; taken.hosts.len()];
        let mut turn = 0;
        for _ in 0..taken.count {
            host(&snapshot, turn).into_iter().for_each(|host| turns[usize::from(host)] += 1);
            turn = snapshot.after(turn);
        }
        let credit = |((weight, is_up), turns): (&(u32, bool), &i8)| {
            let given = if *is_up { *weight as i8 * taken.count as i8 } else { 0 };
            given - total * turns
        };
        State {
            hosts: taken
                .hosts
                .iter()
                .map(|(weight, is_up)| Host { weight: *weight as i8, is_up: *is_up })
                .collect(),
            credits: taken.hosts.iter().zip(&turns).map(credit).collect(),
            turns,
            last: taken.turn.and_then(|turn| host(&snapshot, turn)),
        }
    }

    fn view(&self, _: &System, taken: &Taken) -> u128 {
        fingerprint(taken)
    }

    fn witness(&self, _: &System, _: &Taken, turn: &Action, _: &Taken, walk: &mut Walk<'_, Schedule>) {
        walk.take(*turn);
    }

    fn same(&self, wanted: &Action, named: &Action) -> bool {
        wanted == named
    }
}
