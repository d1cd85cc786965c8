//! A search that skips covered states reaches the same cores as an unreduced one, and has the same verdicts.

use super::case::{Case, Flag, Net, Pace, cases, written};
use super::draw;
use super::subject::{Tabled, scope_with_ghost};
use proptest::prelude::*;
use proptest::sample::select;
use quorate::engine::{Limits, Options, Report, Stop, fingerprint, search, search_within_deviations};
use quorate::prelude::*;
use quorate::refine::{Mapping, Refinement};
use quorate::world::{Clock, DiskFaults, Event, Persistence};
use serde::Serialize;
use std::collections::BTreeSet;
use std::hash::Hash;
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// Larger cases are drawn again.
const MAX_STATES: u64 = 1_500;

/// What the scope has besides its claims on states.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Extra {
    Nothing,
    StepClaim,
    Filter,
    Panic,
    FollowsSends,
    RefinesByDisks,
    // The others can tell a state from one that covers it.
    NetworkClaim,
    NetworkBound,
    NetworkFilter,
    HashesWorld,
    PrintsWorld,
    ComparesWorlds,
    LooksAhead,
    EndClaim,
    Liveness,
    DepthLimit,
    Deviations,
    MapsEvents,
}

#[derive(Clone, Debug)]
struct Drawn {
    case: Case,
    extra: Extra,
    has_default_disk: bool,
    /// Whether the ghost records sends.
    sees_sends: bool,
    stop: Stop,
    /// Selects the states that break the claims.
    salt: u8,
}

fn drawn() -> impl Strategy<Value = Drawn> {
    use Extra::*;
    let blind = select(&[Nothing, StepClaim, Filter, Panic, FollowsSends, RefinesByDisks][..]);
    let readers = [NetworkClaim, NetworkBound, NetworkFilter, HashesWorld, PrintsWorld, ComparesWorlds];
    let others = [LooksAhead, EndClaim, Liveness, DepthLimit, Deviations, MapsEvents];
    let extras = prop_oneof![3 => blind, 1 => select([&readers[..], &others].concat())];
    let stops = select(&[Stop::Exhausted, Stop::Exhausted, Stop::FirstViolation][..]);

    let cases = cases().prop_filter("one node", |case| case.tables.len() > 1);
    (cases, extras, any::<[bool; 2]>(), stops, any::<[u8; 2]>()).prop_map(
        |(mut case, extra, [has_default_disk, sees_sends], stop, [salt, rare])| {
            // The scopes that the argument excludes are drawn too, but less often.
            if rare >= 40 {
                case.net = Net::Monotone;
                case.paces = case.paces.map(|pace| if pace == Pace::Idle { Pace::Budget } else { pace });
                case.flags.retain(|flag| !matches!(flag, Flag::Connections | Flag::Outlasts));
            }
            case.flags.retain(|flag| !matches!(flag, Flag::Unreduced | Flag::Dead(_)));
            case.budgets.requests = case.budgets.requests.max(1);
            Drawn { case, extra, has_default_disk, sees_sends, stop, salt }
        },
    )
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
struct Watch<const SEES_SENDS: bool> {
    notice: Option<u8>,
    sent: Option<u8>,
}

impl<const SEES_SENDS: bool> Ghost<Tabled> for Watch<SEES_SENDS> {
    fn observe(&mut self, _: NodeId, seen: &Observation<Tabled>) {
        match seen {
            Observation::Published(notice) => self.notice = Some(*notice),
            Observation::Sent { message, .. } if SEES_SENDS => self.sent = Some(*message),
            _ => {}
        }
    }
}

/// The fingerprints of the cores and of the model's states in which a claim was evaluated.
type Visited = Arc<Mutex<BTreeSet<u128>>>;

fn core_of<G: Hash>(world: &World<Tabled, G>) -> u128 {
    fingerprint(&(world.nodes(), world.ghost(), world.split(), world.down()))
}

fn bounds<G: Ghost<Tabled>>(drawn: &Drawn, reduced: bool) -> Scope<Tabled, G> {
    let case = &drawn.case;
    let mut scope = Scope { reduced, ..scope_with_ghost(case) };
    if drawn.has_default_disk {
        scope.persistence = Persistence::Bounded;
    }
    if case.has(Flag::Choices) {
        scope = scope.choices();
    }
    if case.has(Flag::Clock) {
        scope = scope.clock(Clock::new(1, Duration::from_secs(1)).drift(case.has(Flag::Drift).into()));
    }
    if case.budgets.truncations + case.budgets.reverts > 0 {
        let faults = DiskFaults::new().truncations(case.budgets.truncations, 1).reverts(case.budgets.reverts);
        scope = scope.disk_faults(faults);
    }
    scope.repeats(0).without_local_graph().covering_after(0)
}

fn scope<G: Ghost<Tabled>>(drawn: &Drawn, reduced: bool, visited: &Visited) -> Scope<Tabled, G> {
    let Drawn { extra, salt, .. } = *drawn;
    let is_rare = move |number: u128, odds: u128| fingerprint(&(number, salt)).is_multiple_of(odds);

    let scope = bounds::<G>(drawn, reduced);
    let scope = match extra {
        Extra::Filter => scope.asking(move |world, id, ()| !is_rare(core_of(world) ^ u128::from(id.0), 3)),
        Extra::NetworkBound => scope.bound("few messages", |world| world.network().len() < 3),
        Extra::NetworkFilter => scope.asking(|world, _, ()| world.network().len() < 2),
        _ => scope,
    };

    let visited = Arc::clone(visited);
    scope.claim(move |claims| {
        let visited = Arc::clone(&visited);
        claims.named("visited", "records the core").always(move |_, world| {
            visited.lock().unwrap().insert(core_of(world));
            true
        });
        claims.named("state", "some cores are wrong").always(move |_, world| !is_rare(core_of(world), 150));
        claims.named("goal", "some cores are wanted").sometimes(move |_, world| is_rare(!core_of(world), 20));

        let claim = claims.named("extra", "depends on the case");
        let is_single = |world: &World<Tabled, G>| world.network().len() == 1;
        match extra {
            Extra::StepClaim => claim.every_step(move |step| {
                let is_delivery = matches!(step.event, Event::Deliver(_));
                !is_rare(fingerprint(&(core_of(step.before), step.seen(), is_delivery)), 150)
            }),
            Extra::Panic => claim.always(move |_, world| {
                assert!(!is_rare(core_of(world) + 1, 100), "the planted panic");
                true
            }),
            Extra::NetworkClaim => {
                claim.always(move |_, world| !is_single(world) || !is_rare(core_of(world), 3))
            }
            Extra::HashesWorld => claim.always(move |_, world| !is_rare(fingerprint(world), 100)),
            Extra::PrintsWorld => {
                claim.always(move |_, world| !is_rare(format!("{world:?}").len() as u128, 40))
            }
            Extra::ComparesWorlds => claim.every_step(|step| step.before != step.after),
            Extra::LooksAhead => claim.always(move |model, world| {
                let mut events = Vec::new();
                model.actions(world, &mut events);
                !is_rare(core_of(world) ^ events.len() as u128, 60)
            }),
            Extra::EndClaim => claim.at_end(move |_, world| !is_rare(core_of(world), 3)),
            Extra::Liveness => claim.eventually(move |_, world| is_rare(core_of(world), 5)),
            _ => return,
        };
    })
}

/// A model of the disks and the last message. It refuses some writes, depending on the other disks and that message.
struct Disks {
    salt: u8,
    visited: Visited,
}

#[derive(Clone, PartialEq, Debug)]
enum Action {
    Write(usize, u8),
    Wipe(usize),
    Send(u8),
}

type State = ([u8; 3], Option<u8>);

impl Model for Disks {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, _: &State, actions: &mut Vec<Action>) {
        actions.push(Action::Send(0));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let (mut disks, mut sent) = *state;
        match action {
            Action::Write(node, _) if fingerprint(&(state, node, self.salt)).is_multiple_of(12) => {
                return None;
            }
            Action::Write(node, write) => disks[node] = written(disks[node], write),
            Action::Wipe(node) => disks[node] = 0,
            Action::Send(message) => sent = Some(message),
        }
        Some((disks, sent))
    }
}

impl Spec for Disks {
    kinds!(Write, Wipe, Send);

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("abstract", "records the state", |model, state| {
            model.visited.lock().unwrap().insert(fingerprint(state));
            true
        });
    }

    fn is_guarded(&self) -> bool {
        true
    }
}

impl Describes<Tabled> for Disks {
    fn action(&self, at: NodeId, seen: &Observation<Tabled>) -> Option<Action> {
        match seen {
            Observation::Durable(write) => Some(Action::Write(at.0.into(), *write)),
            Observation::DiskLost(_) => Some(Action::Wipe(at.0.into())),
            Observation::Sent { message, .. } => Some(Action::Send(*message)),
            _ => None,
        }
    }
}

/// Computes the model's state from the disks, and has no ghost that could stand in for them.
struct ByDisks(Disks);

impl Refines for ByDisks {
    type Machine = Tabled;
    type Ghost = ();
    type Abstract = Disks;

    fn specification(&self) -> &Disks {
        &self.0
    }

    fn abstraction(&self, disks: &[&u8], (): &()) -> State {
        (std::array::from_fn(|node| disks.get(node).map_or(0, |disk| **disk)), None)
    }

    fn witness(&self, at: NodeId, seen: &Observation<Tabled>, (): &(), walk: &mut Walk<'_, Disks>) {
        if let Some(action) = self.0.action(at, seen).filter(|action| !matches!(action, Action::Send(_))) {
            walk.take(action);
        }
    }
}

/// A general mapping, which is wrong at some steps, whatever their outputs are.
struct ByEvents(Disks);

impl Mapping for ByEvents {
    type Concrete = Scope<Tabled>;
    type Abstract = Disks;

    fn specification(&self) -> &Disks {
        &self.0
    }

    fn abstraction(&self, _: &Scope<Tabled>, _: &World<Tabled>) -> State {
        State::default()
    }

    fn view(&self, _: &Scope<Tabled>, _: &World<Tabled>) -> u128 {
        0
    }

    fn witness(
        &self,
        _: &Scope<Tabled>,
        before: &World<Tabled>,
        _: &Event<Tabled>,
        _: &World<Tabled>,
        walk: &mut Walk<'_, Disks>,
    ) {
        if fingerprint(&(core_of(before), self.0.salt)).is_multiple_of(20) {
            walk.take(Action::Send(0));
        }
    }
}

/// All that the two searches must agree on.
#[derive(PartialEq, Debug)]
struct Outcome {
    /// Why the check fails, with the length of each counterexample.
    failures: Vec<String>,
    visited: BTreeSet<u128>,
}

struct Searched {
    outcome: Outcome,
    states: u64,
    is_cut: bool,
    has_covered: bool,
}

fn summed_up<M: Spec>(report: &Report<M>, visited: &Visited) -> Searched {
    let mut failures = report.failures();
    let mut visited = visited.lock().unwrap().clone();

    // Which other claims are decided by then depends on the order of the search.
    let lengths = report.findings.iter().filter(|finding| !finding.verdict.is_green());
    let shortest = lengths.filter_map(|finding| Some(finding.verdict.run()?.len())).min();
    if let Some(panic) = failures.iter().find(|failure| failure.contains("panicked")) {
        failures = vec![panic.clone()];
        visited.clear();
    } else if shortest.is_some() && !report.ended.is_complete() {
        failures = vec![format!("a violation in {shortest:?} steps")];
        visited.clear();
    }

    Searched {
        outcome: Outcome { failures, visited },
        states: report.unique_states,
        is_cut: report.unique_states >= MAX_STATES,
        has_covered: report.remarks.reductions.contains(&quorate::judge::Reduction::CoveredStates),
    }
}

fn searched<G: Ghost<Tabled>>(drawn: &Drawn, reduced: bool, stop: Stop) -> Searched {
    let depth = (drawn.extra == Extra::DepthLimit).then_some(4);
    let states = Some(if reduced { 3 * MAX_STATES } else { MAX_STATES });
    let options =
        Options { limits: Limits { states, depth, ..Limits::default() }, stop, ..Options::single() };

    let visited = Visited::default();
    let model = Disks { salt: drawn.salt, visited: Arc::clone(&visited) };
    match drawn.extra {
        Extra::FollowsSends => {
            let scope = scope::<G>(drawn, reduced, &visited).following(model);
            summed_up(&search(&scope, &options), &visited)
        }
        Extra::RefinesByDisks => {
            let scope = scope::<()>(drawn, reduced, &visited).refining(ByDisks(model));
            summed_up(&search(&scope, &options), &visited)
        }
        Extra::MapsEvents => {
            let refinement = Refinement::new(scope::<()>(drawn, reduced, &visited), ByEvents(model));
            summed_up(&search(&refinement, &options), &visited)
        }
        Extra::Deviations => {
            summed_up(&search_within_deviations(&scope::<G>(drawn, reduced, &visited), 1, &options), &visited)
        }
        _ => summed_up(&search(&scope::<G>(drawn, reduced, &visited), &options), &visited),
    }
}

/// Returns the kind of case, if covering has saved states in it.
fn agrees<G: Ghost<Tabled>>(drawn: &Drawn) -> Result<Option<Extra>, TestCaseError> {
    // A mapping must allow what the first starts do, and a prepared start is no step.
    let is_mapped = matches!(drawn.extra, Extra::FollowsSends | Extra::RefinesByDisks);
    prop_assume!(!is_mapped || !drawn.case.has(Flag::AfterStart));

    let whole = searched::<G>(drawn, false, Stop::Exhausted);
    prop_assume!(!whole.is_cut && whole.states > 5);
    let reduced = searched::<G>(drawn, true, Stop::Exhausted);

    // The other networks have reductions of their own, which other tests compare.
    if drawn.case.net != Net::Monotone {
        prop_assert!(!reduced.has_covered);
        return Ok(None);
    }
    prop_assert_eq!(&reduced.outcome.failures, &whole.outcome.failures);
    if reduced.has_covered {
        prop_assert!(reduced.outcome == whole.outcome, "the searches reach different cores");
    } else {
        // An attempt that was given up has visited cores too.
        prop_assert!(reduced.outcome.visited.is_superset(&whole.outcome.visited), "a core was missed");
    }

    if drawn.stop == Stop::FirstViolation && drawn.extra != Extra::Panic {
        let shortest = |reduced| {
            let failures = searched::<G>(drawn, reduced, drawn.stop).outcome.failures;
            let lengths = failures.iter().filter(|failure| failure.contains("violat"));
            lengths
                .filter_map(|failure| {
                    failure.split(|c: char| !c.is_ascii_digit()).find_map(|word| word.parse::<u32>().ok())
                })
                .min()
        };
        prop_assert_eq!(shortest(true), shortest(false), "the length of the first counterexample");
    }
    Ok((reduced.has_covered && reduced.states < whole.states).then_some(drawn.extra))
}

#[test]
fn skipping_covered_states_changes_no_core_and_no_verdict() {
    let saved = draw(400, drawn, |drawn| {
        if drawn.sees_sends { agrees::<Watch<true>>(&drawn) } else { agrees::<Watch<false>>(&drawn) }
    });

    let count = saved.iter().flatten().count();
    println!("covering has saved states in {count} of {} worlds", saved.len());
    assert!(count * 10 >= saved.len(), "covering seldom saves states");
}
