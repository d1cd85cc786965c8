//! An allocator with a client on each node, whose requests `asking` directs.

use Phase::{Holding, Idle, Waiting};
use Request::{Ask, Release};
use quorate::check::{Check, Context};
use quorate::engine::{Options, search};
use quorate::judge::{Judgement, Outcome};
use quorate::prelude::*;
use quorate::refine::Shadow;
use quorate::steps::offers;
use quorate::world::{Event, Scope};
use serde::{Deserialize, Serialize};

const ALLOCATOR: NodeId = NodeId(0);
const SCRIPT: [Request; 6] = [Ask, Ask, Release, Ask, Release, Release];

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Request {
    Ask,
    Release,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Phase {
    Idle,
    Waiting,
    Holding,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Habit {
    Plain,
    /// It has a timer that does nothing, so no run stops.
    Ticks,
    /// The defect: it forgets a request that would have to wait.
    Forgets,
    /// The defect: it drops a request of the holder, although that may have overtaken the holder's release.
    DropsTheHolder,
}

/// A message is the phase that its sender has entered, or `Holding` for a grant.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Node {
    habit: Habit,
    phase: Phase,
    /// On the allocator: the holder, and those that wait.
    queue: Vec<NodeId>,
    tick: bool,
}

impl Node {
    fn enter(&mut self, phase: Phase, effects: &mut Effects<Self>) {
        self.phase = phase;
        effects.publish(phase);
        if phase != Holding {
            effects.send(ALLOCATOR, phase);
        }
    }
}

impl Machine for Node {
    type Config = Habit;
    type Message = Phase;
    type Write = ();
    type Durable = ();
    type Request = Request;
    type Response = ();
    type Notice = Phase;
    type TimerKind = ();

    fn recover(habit: &Habit, _: NodeId, (): &()) -> Self {
        Node { habit: *habit, phase: Idle, queue: Vec::new(), tick: false }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start | Input::Timer(()) if self.habit == Habit::Ticks => {
                self.tick = !self.tick;
                effects.set_timer(());
            }
            Input::Request { request: Ask, .. } if self.phase == Idle => self.enter(Waiting, effects),
            Input::Request { request: Release, .. } if self.phase == Holding => self.enter(Idle, effects),
            Input::Message { message: Holding, .. } => self.enter(Holding, effects),
            Input::Message { from, message: Waiting }
                if self.habit == Habit::DropsTheHolder && self.queue.first() == Some(&from) => {}
            Input::Message { from, message: Waiting } if self.queue.is_empty() => {
                self.queue.push(from);
                effects.send(from, Holding);
            }
            Input::Message { from, message: Waiting } if self.habit != Habit::Forgets => {
                self.queue.push(from)
            }
            Input::Message { message: Idle, .. } => {
                self.queue.remove(0);
                if let Some(next) = self.queue.first() {
                    effects.send(*next, Holding);
                }
            }
            _ => {}
        }
    }

    fn persist((): &mut (), (): &()) {}
}

struct Allocation;

#[derive(Clone, PartialEq, Debug)]
enum Action {
    Enter(usize, Phase),
}

impl Model for Allocation {
    type State = [Phase; 3];
    type Action = Action;

    fn init_states(&self) -> Vec<Self::State> {
        vec![[Idle; 3]]
    }

    fn actions(&self, phases: &Self::State, actions: &mut Vec<Action>) {
        for (client, phase) in phases.iter().enumerate() {
            match phase {
                Idle => actions.push(Action::Enter(client, Waiting)),
                Waiting if phases.contains(&Holding) => {}
                Waiting => actions.push(Action::Enter(client, Holding)),
                Holding => actions.push(Action::Enter(client, Idle)),
            }
        }
    }

    fn next_state(&self, phases: &Self::State, Action::Enter(client, phase): Action) -> Option<Self::State> {
        let mut next = *phases;
        next[client] = phase;
        Some(next)
    }
}

impl Spec for Allocation {
    kinds!(Enter);

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.leads_to(
            "served",
            "client 1 is served",
            |_, phases| phases[1] == Waiting,
            |_, phases| phases[1] == Holding,
        );
    }

    fn fairness(&self) -> Vec<Fairness> {
        vec![Fairness::weak("Enter"), Fairness::strong("Enter")]
    }
}

impl Describes<Node> for Allocation {
    fn action(&self, at: NodeId, seen: &Observation<Node>) -> Option<Action> {
        let Observation::Published(phase) = seen else { return None };
        Some(Action::Enter(at.0.into(), *phase))
    }
}

type State = World<Node, Shadow<Allocation>>;

fn scope(habit: Habit, script: &[Request]) -> Scope<Node, Shadow<Allocation>> {
    let scope = Scope::<Node>::new("allocator", 3, habit).ghost().requests(script.to_vec()).lossy(0, 0);
    if habit == Habit::Ticks { scope.retry_timer(()) } else { scope }
}

include!("../../snippets/clients.rs");

fn run(check: impl Into<Check>) -> Outcome {
    let traces = tempfile::tempdir().unwrap();
    check
        .into()
        .run(&Context { traces: Some(traces.path().into()), threads: 1, ..Context::default() }, "asking")
}

fn why_unserved(habit: Habit, script: &[Request]) -> String {
    let world = scope(habit, script).asking(is_sensible).following(Allocation);
    let outcome = run(Search::new("p", "m", world, Form::debug()));
    let served = outcome.results.into_iter().find(|result| result.property == "served").unwrap();
    assert_eq!(served.conclusion.word(), "violated");
    served.sentence.unwrap()
}

#[test]
fn correct_code_meets_the_liveness_claim_only_with_the_filter() {
    let unfiltered = search(&scope(Habit::Plain, &SCRIPT).following(Allocation), &Options::single());
    assert!(unfiltered.finding("served").unwrap().verdict.run().is_some());

    let filtered =
        quorate::test::complete(scope(Habit::Plain, &SCRIPT).asking(is_sensible).following(Allocation));
    assert!(filtered.unique_states < unfiltered.unique_states);
}

#[test]
fn a_forgotten_request_breaks_the_claim() {
    let why = why_unserved(Habit::Forgets, &SCRIPT);
    assert!(why.contains("lets no running node get Release") && !why.contains("has ended"), "{why}");
}

#[test]
fn the_recipe_of_the_manual_finds_a_request_that_overtakes_a_release() {
    let recipe = |habit| scope(habit, &[]).clients(6, clients).asking(is_sensible).following(Allocation);
    quorate::test::complete(recipe(Habit::Plain));
    quorate::test::check(
        Search::new("p", "m", recipe(Habit::DropsTheHolder), Form::debug()).violated("served", None),
    );

    // Nobody asks after a release in this script, so it misses the defect.
    let script = scope(Habit::DropsTheHolder, &[Ask, Ask, Release, Release]);
    quorate::test::complete(script.asking(is_sensible).following(Allocation));
}

#[test]
fn a_script_that_ends_before_a_release_is_named_with_its_remedies() {
    for (habit, ending) in [(Habit::Plain, "stops for good"), (Habit::Ticks, "repeat forever")] {
        let why = why_unserved(habit, &[Ask, Ask]);
        for words in [ending, "the script has ended", "`.requests`", "`.asking`"] {
            assert!(why.contains(words), "{why}");
        }
    }
}

/// A search, random runs and property tests of a world that claims that every request has been sensible.
fn outcomes(script: &'static [Request]) -> [Outcome; 4] {
    let world = move || {
        let world = scope(Habit::Plain, script).asking(is_sensible).claim(|claims| {
            claims.always_step("sensible", "", |_, before: &State, event, _| match event {
                Event::Request { node, request, .. } => is_sensible(before, *node, request),
                _ => true,
            });
        });
        world.following(Allocation)
    };
    [
        run(Search::new("p", "m", world(), Form::debug())),
        run(Sampling::new("p", "m", world(), Form::debug()).seeds(0..20)),
        run(ProptestCheck::new("p", "m", world(), Form::debug()).cases(20)),
        run(ProptestCheck::drawn("p", "m", 0..1, move |_| world(), Form::debug()).cases(60).steps(40)),
    ]
}

#[test]
fn every_kind_of_check_follows_the_filter_and_says_so() {
    for outcome in outcomes(&SCRIPT) {
        assert!(outcome.results.iter().all(|result| result.judgement == Judgement::Met), "{outcome:?}");
        assert!(
            outcome.caveats().into_iter().any(|line| line.contains("the filter `asking` refuses")),
            "{outcome:?}"
        );
    }
}

#[test]
fn all_fairness_conditions_of_the_model_share_one_caveat() {
    for outcome in outcomes(&SCRIPT) {
        let lines = Vec::from_iter(outcome.caveats().into_iter().filter(|line| line.contains("fairness")));
        assert!(
            matches!(&lines[..], [line] if line.contains("weak") && line.contains("strong")),
            "{lines:?}"
        );
    }
}

#[test]
fn a_request_that_the_filter_refuses_everywhere_fails_every_kind_of_check() {
    for outcome in outcomes(&[Ask, Release, Release]) {
        let failed =
            Vec::from_iter(outcome.results.iter().filter(|result| result.judgement != Judgement::Met));
        let expected = "request 2 of the script, Release, is never sent under the filter `asking`";
        let failed = format!("{failed:?}");
        assert!(failed.contains(expected) && !failed.contains("request 1 of"), "{outcome:?}");
    }
}

/// Node 0 greets node 1, and has a timer. Node 1 heeds a greeting only after a request.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Greeter {
    id: NodeId,
    has_fired: bool,
    is_listening: bool,
    is_greeted: bool,
}

impl Machine for Greeter {
    type Config = ();
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), id: NodeId, (): &()) -> Self {
        Greeter { id, has_fired: false, is_listening: false, is_greeted: false }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start if self.id == NodeId(0) => effects.set_timer(()),
            Input::Start => {}
            Input::Timer(()) => {
                self.has_fired = true;
                effects.send(NodeId(1), ());
            }
            Input::Request { .. } => self.is_listening = true,
            Input::Message { .. } => self.is_greeted |= self.is_listening,
        }
    }

    fn persist((): &mut (), (): &()) {}
}

#[test]
fn a_message_is_not_dead_if_a_filter_on_another_node_admits_the_request_that_revives_it() {
    let scope = World::of::<Greeter>(2).requests([()]).timer((), 1);
    let world = scope.asking(|world, id, ()| id == NodeId(1) && world.machine(NodeId(0)).unwrap().has_fired);

    let report = quorate::test::complete(world.claim(|claims| {
        claims.sometimes("greeted", "node 1 is greeted", |_, world| {
            world.machine(NodeId(1)).unwrap().is_greeted
        });
    }));
    assert!(report.outcome().lines().concat().contains("dead messages dropped"), "{report:?}");
}

#[test]
fn a_refused_request_is_neither_offered_nor_replayed() {
    let scope = || Scope::<Node>::new("allocator", 3, Habit::Plain).requests([Ask]).lossy(0, 0);
    let world = scope().asking(|_, node, _| node == NodeId(2));
    let initial = world.init_states().remove(0);
    let ask = |node| Event::Request { node: NodeId(node), id: RequestId(0), request: Ask };

    assert_eq!(offers(&world, &initial), [ask(2)]);
    assert!(world.next_state(&initial, ask(2)).is_some() && world.next_state(&initial, ask(1)).is_none());

    let extended = scope().choices().asking(|_, node, _| node == NodeId(2));
    assert_eq!(offers(&extended, &extended.init_states()[0]).len(), 1);
}

#[test]
fn the_machines_of_a_world_are_those_of_the_nodes_that_are_up() {
    let scope = scope(Habit::Plain, &[]).crashes(1).restarts_later();
    let world = scope.init_states().remove(0);
    let ids = |world: &State| Vec::from_iter(world.machines().map(|(id, _)| id.0));
    assert_eq!(ids(&world), [0, 1, 2]);

    let mut after_a_step = Vec::from_iter(scope.next_states(&world).iter().map(ids));
    after_a_step.sort_unstable();
    after_a_step.dedup();
    after_a_step.retain(|ids| ids.len() < 3);
    assert_eq!(after_a_step, [[0, 1], [0, 2], [1, 2]]);
}
