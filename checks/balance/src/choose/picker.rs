//! Checks that the production `Picker` and its `Publisher` refine the model `choose`, as a user calls them.
//!
//! `system.rs` interleaves the steps within a pick, and so cannot call the picker. Here each call is one step, which
//! stands for several actions of the model. The handles cannot be cloned, so each step replays the calls before it.

use super::decision::{CHANCE, considered, randoms};
use super::mapping::{self, abstraction, end, host};
use super::system::{self, OUTCOMES, Request, System};
use quorate::engine::fingerprint;
use quorate::refine::{Mapping, Refinement, Walk};
use quorate_core::balance::{Change, Host, HostId, Outcome, Pick, Picker, Publisher, Snapshot, open};
use quorate_model::balance::choose::{Choose, action::Action, state};
use quorate_spec::{Claims, Kind, Spec};
use serde::Serialize;
use stateright::Model;
use std::hash::{Hash, Hasher};

/// A publisher and a picker, with the settings and bounds of this system.
#[derive(Clone, Debug)]
pub(super) struct Calls(System);

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
pub(super) enum Call {
    /// The next request picks a host, with this random number.
    Pick(u64),
    /// This request ends.
    End(u8, Outcome),
    /// The health checks of a host have a new result.
    Health(HostId),
    Drain(HostId),
}

/// Two runs that agree in the other fields are one state, whatever their `calls`.
#[derive(Clone, Debug, Serialize)]
pub(super) struct State {
    #[serde(skip)]
    calls: Vec<Call>,
    /// What the handles show after the calls.
    balancer: system::State,
    /// Whether a snapshot was published since the last pick, so that the picker holds an older one.
    is_stale: bool,
}

impl PartialEq for State {
    fn eq(&self, other: &State) -> bool {
        self.balancer == other.balancer && self.is_stale == other.is_stale
    }
}

impl Eq for State {}

impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (&self.balancer, self.is_stale).hash(hasher);
    }
}

/// The handles during a replay.
struct Replay {
    publisher: Publisher,
    picker: Picker,
    /// The pick of each request that has begun, while that is in flight.
    picks: Vec<Option<Pick>>,
    state: system::State,
}

impl Replay {
    fn perform(&mut self, call: Call) {
        match call {
            Call::Pick(random) => {
                let pick = self.picker.pick(random).ok();
                self.state.requests[self.picks.len()] =
                    pick.as_ref().map_or(Request::Refused, |pick| Request::Running(pick.host()));
                self.picks.push(pick);
            }
            Call::End(request, outcome) => {
                let request = usize::from(request);
                self.picks[request].take().expect("only a request in flight ends").end(outcome);
                self.state.requests[request] =
                    if outcome == Outcome::Cancelled { Request::Cancelled } else { Request::Over };
            }
            Call::Health(host) => {
                let is_healthy = self.state.newest.get(host).is_some_and(|member| !member.is_healthy);
                self.publish(Change::Health { host, is_healthy });
            }
            Call::Drain(host) => self.publish(Change::Drain { host, is_draining: true }),
        }
    }

    fn publish(&mut self, change: Change) {
        self.publisher.publish(&[change]);
        self.state.previous = std::mem::replace(&mut self.state.newest, self.publisher.members().clone());
        self.state.changes -= 1;
    }
}

impl Calls {
    fn after(&self, calls: Vec<Call>) -> State {
        let Calls(system) = self;
        let (mut publisher, picker) = open(system.config).expect("expected a valid configuration");
        let hosts = system.ids().zip(&system.weights).map(|(id, weight)| Host::new(id.0, *weight));
        publisher.publish(&[Change::Hosts(hosts.collect())]);

        let mut replay =
            Replay { publisher, picker, picks: Vec::new(), state: system.init_states().remove(0) };
        for call in &calls {
            replay.perform(*call);
        }

        for (id, counters) in system.ids().zip(&mut replay.state.counters) {
            let load = replay.publisher.load(id).expect("no host leaves");
            *counters = (load.in_flight(), load.failures());
        }

        let mut since_pick = calls.iter().rev().take_while(|call| !matches!(call, Call::Pick(_)));
        let is_stale = since_pick.any(|call| matches!(call, Call::Health(_) | Call::Drain(_)));
        State { calls, balancer: replay.state, is_stale }
    }
}

impl Model for Calls {
    type State = State;
    type Action = Call;

    fn init_states(&self) -> Vec<State> {
        vec![self.after(Vec::new())]
    }

    fn actions(&self, State { balancer, .. }: &State, calls: &mut Vec<Call>) {
        if balancer.requests.contains(&Request::Waiting) {
            let randoms = randoms(&Snapshot::of(&balancer.newest, |_| ()));
            calls.extend(randoms.into_iter().flat_map(|random| [random, random | CHANCE]).map(Call::Pick));
        }

        let running =
            (0..).zip(&balancer.requests).filter(|(_, request)| matches!(request, Request::Running(_)));
        calls.extend(running.flat_map(|(request, _)| OUTCOMES.map(|outcome| Call::End(request, outcome))));

        if balancer.changes > 0 {
            for (id, member) in balancer.newest.iter() {
                calls.push(Call::Health(id));
                calls.extend((!member.is_draining).then_some(Call::Drain(id)));
            }
        }
    }

    fn next_state(&self, state: &State, call: Call) -> Option<State> {
        Some(self.after([&state.calls[..], &[call]].concat()))
    }
}

impl Spec for Calls {
    fn runs_code(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        ["Pick", "End", "Health", "Drain"].map(Kind).into()
    }

    fn kind(&self, call: &Call) -> Kind {
        Kind(match call {
            Call::Pick(_) => "Pick",
            Call::End(..) => "End",
            Call::Health(_) => "Health",
            Call::Drain(_) => "Drain",
        })
    }

    /// The refinement brings the claims of the model.
    fn claims(&self, _: &mut Claims<Self>) {}

    fn step_files(&self) -> Vec<[&'static str; 2]> {
        vec![["the code's steps", file!()]]
    }
}

/// The mapping from the calls to the model `choose`.
#[derive(Clone, Debug)]
pub(super) struct CallsRefineChoose(Choose);

impl Mapping for CallsRefineChoose {
    type Concrete = Calls;
    type Abstract = Choose;

    fn specification(&self) -> &Choose {
        &self.0
    }

    fn abstraction(&self, _: &Calls, state: &State) -> state::State {
        abstraction(&self.0, &state.balancer)
    }

    fn view(&self, _: &Calls, state: &State) -> u128 {
        fingerprint(state)
    }

    fn witness(&self, _: &Calls, before: &State, call: &Call, _: &State, walk: &mut Walk<'_, Choose>) {
        match *call {
            Call::Pick(random) => pick(&before.balancer, random, walk),
            Call::End(request, outcome) => walk.take(end(request, outcome)),
            Call::Health(id) => publish(Action::Health { host: host(id) }, walk),
            Call::Drain(id) => publish(Action::Drain { host: host(id) }, walk),
        }
    }

    fn same(&self, wanted: &Action, named: &Action) -> bool {
        wanted == named
    }
}

/// A pick draws its candidates, reads their loads, chooses one, and counts its request.
fn pick(before: &system::State, random: u64, walk: &mut Walk<'_, Choose>) {
    let request = before.requests.iter().filter(|request| **request != Request::Waiting).count() as u8;
    let hosts = considered(&Snapshot::of(&before.newest, |_| ()), random, host);
    let candidates = hosts.len();
    walk.take(Action::Look { request, is_behind: false, hosts });
    if candidates == 0 {
        return;
    }

    // The load of a single candidate is not read.
    if candidates > 1 {
        for _ in 0..candidates {
            walk.take(Action::Read { request });
        }
    }

    // In a near tie, one more `Read` stands for the random draw that lets the first candidate win.
    let draw = Action::Read { request };
    if random & CHANCE == CHANCE && walk.model().next_state(walk.state(), draw.clone()).is_some() {
        walk.take(draw);
    }

    walk.take(Action::Decide { request });
    walk.take(Action::Count { request });
}

fn publish(change: Action, walk: &mut Walk<'_, Choose>) {
    walk.take(change);
    walk.take(Action::Announce);
}

/// The claim that a picker with the settings of `model` refines it.
pub(super) fn refining(model: Choose) -> Refinement<CallsRefineChoose> {
    let system = mapping::refining(model.clone(), None).concrete().clone();
    Refinement::new(Calls(system), CallsRefineChoose(model))
}
