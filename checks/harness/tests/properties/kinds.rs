//! The kinds of check agree about a claim, and each names the gap that keeps it from passing.

use super::graph::{panic_of, run};
use quorate::judge::{ClaimKind, Gap, Method, Outcome};
use quorate::prelude::*;
use quorate::registry::TimedRuns;
use quorate::spec::Fairness;
use quorate::world::timed::{Incident, Plan, Route, Timed};
use std::time::Duration;

const NODE: NodeId = NodeId(0);

/// Counts from 0 to 2, and ends there.
#[derive(Clone, Copy)]
struct Count {
    claims: fn(&mut Claims<Count>),
    kind: Kind,
}

fn count(claims: fn(&mut Claims<Count>)) -> Count {
    Count { claims, kind: Kind("issue") }
}

impl Model for Count {
    type State = u8;
    type Action = u8;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, count: &u8, next: &mut Vec<u8>) {
        next.extend((*count < 2).then_some(count + 1));
    }

    fn next_state(&self, _: &u8, next: u8) -> Option<u8> {
        Some(next)
    }
}

impl Spec for Count {
    fn kinds(&self) -> Vec<Kind> {
        vec![self.kind]
    }

    fn kind(&self, _: &u8) -> Kind {
        self.kind
    }

    fn fairness(&self) -> Vec<Fairness> {
        vec![Fairness::weak(self.kind.0)]
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        (self.claims)(claims);
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, serde::Serialize, serde::Deserialize)]
enum Timer {
    Idle,
    Unused,
}

/// Replies 1 and then 2, and tells node 1 of each reply if there is one. It may also arm a timer.
#[derive(Clone, PartialEq, Eq, Hash, Debug, serde::Serialize)]
struct Server {
    count: u8,
    config: Config,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, serde::Serialize)]
enum Config {
    #[default]
    Alone,
    Tells,
    Arms,
}

impl Machine for Server {
    type Config = Config;
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = u8;
    type Notice = ();
    type TimerKind = Timer;

    fn recover(config: &Config, _: NodeId, (): &()) -> Self {
        Server { count: 0, config: *config }
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let Input::Request { id, .. } = input else { return };
        self.count += 1;
        effects.reply(id, self.count);
        match self.config {
            Config::Alone => {}
            Config::Tells => effects.send(NodeId(1), ()),
            Config::Arms => effects.set_timer(Timer::Idle),
        }
    }
}

impl Describes<Server> for Count {
    fn action(&self, _: NodeId, seen: &Observation<Server>) -> Option<u8> {
        let Observation::Replied { response, .. } = seen else { return None };
        Some(*response)
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, serde::Serialize)]
struct Replied(u8);

impl Ghost<Server> for Replied {
    fn observe(&mut self, _: NodeId, seen: &Observation<Server>) {
        self.0 += u8::from(matches!(seen, Observation::Replied { .. }));
    }
}

impl Refines for Count {
    type Machine = Server;
    type Ghost = Replied;
    type Abstract = Count;

    fn specification(&self) -> &Count {
        self
    }

    fn abstraction(&self, _: &[&()], replied: &Replied) -> u8 {
        replied.0
    }

    fn witness(&self, at: NodeId, seen: &Observation<Server>, _: &Replied, walk: &mut Walk<'_, Count>) {
        if let Some(action) = self.action(at, seen) {
            walk.take(action);
        }
    }
}

fn scope() -> Scope<Server, Replied> {
    World::of::<Server>(1).ghost::<Replied>().requests([(), ()])
}

fn seconds(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

/// Ten seconds, with a request in each of the first `requests`.
fn plan(requests: u64) -> Plan<Server> {
    let mut plan = Plan::new(0, seconds(10));
    for second in 1..=requests {
        plan.request(seconds(second), NODE, ());
    }
    plan
}

fn with(mut plan: Plan<Server>, from: u64, lasting: u64, incident: Incident<Server>) -> Plan<Server> {
    plan.add(seconds(from), seconds(lasting), incident);
    plan
}

fn ending_at<const COUNT: u8>(scope: Scope<Server, Replied>) -> Timed<Server, Replied> {
    let scope = scope.claim(|claims| {
        claims.at_end("count", "the count is the expected one", |_, world| world.ghost().0 == COUNT);
    });
    Timed::new(scope).timers(|_, _, _| seconds(60))
}

fn is_left_to_a_search(outcome: &Outcome) -> bool {
    outcome.is_pass() && outcome.caveats().iter().any(|caveat| caveat.starts_with("not evaluated: count"))
}

#[test]
fn a_timed_run_at_rest_violates_an_at_end_claim() {
    let message = panic_of(|| quorate::test::timed_runs(&ending_at::<9>(scope()), [plan(2)]));
    assert!(message.contains("violates count") && message.contains("nothing is left to happen"), "{message}");

    let registered = run(TimedRuns::new("p", "m", ending_at::<9>(scope()), |_| plan(2)));
    assert!(registered.failures()[0].starts_with("count is violated"), "{registered:?}");

    let twin = quorate::test::timed_runs(&ending_at::<2>(scope()), [plan(2)]).outcome();
    assert!(twin.is_pass() && !is_left_to_a_search(&twin), "{twin:?}");
}

#[test]
fn a_timed_run_that_is_at_no_end_of_its_scope_leaves_the_claim_to_a_search() {
    let crash = |plan, at| with(plan, at, 1, Incident::Crash(NODE));
    let pair = || Scope { replicas: 2, ..scope().config(Config::Tells) };
    let loss = || with(plan(2), 0, 3, Incident::Loss(Route::one_way([NODE], [NodeId(1)])));
    let cases = [
        ("too few requests", scope(), plan(1)),
        ("too many requests", scope(), plan(3)),
        ("an armed timer", scope().config(Config::Arms), plan(2)),
        ("an incident in force", scope(), with(plan(2), 5, 60, Incident::Pause(NODE))),
        ("a crash beyond the budget", scope().crashes(1), crash(crash(plan(2), 4), 6)),
        ("a loss beyond the budget", pair().lossy(1, 0), loss()),
    ];
    for (name, scope, plan) in cases {
        let outcome = ending_at::<9>(scope).run(&plan).outcome();
        assert!(is_left_to_a_search(&outcome), "{name}: {outcome:?}");
    }

    for (scope, plan) in [(scope().crashes(1), crash(plan(2), 4)), (pair().lossy(2, 0), loss())] {
        assert_eq!(ending_at::<9>(scope).run(&plan).failures.len(), 1, "the faults are within the budget");
    }
}

fn counted(model: Count, last: u8) {
    let oracle = Oracle::new(model);
    let run = oracle.start();
    (1..=last).for_each(|count| run.take(count));
    run.finish();
}

#[test]
fn an_oracle_that_is_finished_at_an_end_violates_a_liveness_claim() {
    let nine = count(|claims| _ = claims.eventually("nine", "the count is 9", |_, count| *count == 9));
    let message = panic_of(|| counted(nine, 2));
    assert!(message.contains("finished at an end of the model, and breaks nine"), "{message}");

    // The model can go on from 1, and the goal need not hold at the end.
    counted(nine, 1);
    counted(count(|claims| _ = claims.eventually("one", "the count is 1", |_, count| *count == 1)), 2);
}

#[test]
fn a_lockstep_test_must_trigger_and_reach_its_claims() {
    let lockstep = |claims| LockstepTest::new("p", "m", Refinement::new(scope(), OnWorld(count(claims))));

    let unreached = run(lockstep(|claims| _ = claims.sometimes("nine", "", |_, count| *count == 9)));
    assert!(unreached.gaps().eq([&Gap::Unreached("nine".to_owned())]), "{unreached:?}");

    let untriggered =
        || lockstep(|claims| _ = claims.always("late", "", |_, _| true).when(|_, count| *count == 9));
    assert!(run(untriggered()).gaps().eq([&Gap::Untriggered("late".to_owned())]));
    assert!(run(untriggered().waive("late", "a search triggers it")).is_pass());

    assert!(run(lockstep(|claims| _ = claims.sometimes("two", "", |_, count| *count == 2))).is_pass());
}

/// A lock that may refuse at any time. It is granted after this many calls, or with a fault.
struct Lock(u8);

#[derive(Clone, PartialEq, Debug)]
enum Call {
    Refuse,
    Approach,
    Glitch,
}

impl Model for Lock {
    type State = u8;
    type Action = Call;

    fn init_states(&self) -> Vec<u8> {
        vec![self.0]
    }

    fn actions(&self, _: &u8, calls: &mut Vec<Call>) {
        calls.extend([Call::Refuse, Call::Approach, Call::Glitch]);
    }

    fn next_state(&self, distance: &u8, call: Call) -> Option<u8> {
        match call {
            Call::Refuse => Some(*distance),
            Call::Approach => distance.checked_sub(1),
            Call::Glitch => Some(0),
        }
    }
}

impl Spec for Lock {
    kinds!(Refuse, Approach, Glitch);

    fn is_fault(&self, call: &Call) -> bool {
        *call == Call::Glitch
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.sometimes("held", "somebody holds the lock", |_, distance| *distance == 0);
    }
}

fn called(oracle: Oracle<Lock>, calls: &[Call]) {
    for _ in 0..1_000 {
        let run = oracle.start();
        calls.iter().for_each(|call| run.take(call.clone()));
    }
}

#[test]
fn an_oracle_whose_runs_reach_no_goal_within_reach_is_undecided() {
    let refusals = [Call::Refuse, Call::Refuse];
    let message = panic_of(|| called(Oracle::new(Lock(2)), &refusals));
    assert!(
        message.contains("no run reaches a goal of the model, which reaches held in 2 steps"),
        "{message}"
    );
    called(Oracle::new(Lock(2)).waive("goals", "it tests refusals"), &refusals);

    called(Oracle::new(Lock(2)), &[Call::Approach, Call::Approach]);
    // The runs are too short for the goal, unless a fault helps.
    called(Oracle::new(Lock(3)), &refusals);
}

#[test]
fn the_name_of_a_kind_may_have_a_comma() {
    let model = Count { kind: Kind("issue, again"), ..count(|_| {}) };
    let build = move |requests| World::of::<Server>(1).requests(vec![(); requests]).following(model);
    quorate::test::check(ProptestCheck::drawn("p", "m", 1..3_usize, build, Form::debug()));
}

#[test]
fn each_timer_with_a_budget_must_fire() {
    let armed = || {
        let scope = scope().config(Config::Arms).timer(Timer::Idle, 1);
        scope.claim(|claims| _ = claims.always("few", "", |_, world| world.ghost().0 <= 2))
    };
    let both = || armed().timer(Timer::Unused, 1);

    let search = |scope| Search::new("p", "m", scope, Form::debug());
    let sampling = |scope| Sampling::new("p", "m", scope, Form::debug());
    for outcome in [run(search(both())), run(sampling(both()))] {
        assert!(outcome.gaps().eq([&Gap::Unfired("Unused".to_owned())]), "{outcome:?}");
    }

    assert!(run(search(both()).waive("Unused", "only a follower sets it")).is_pass());
    assert!(run(search(armed())).is_pass() && run(sampling(armed())).is_pass());

    // One waiver is enough, even if no timer fires at all.
    let idle = || scope().timer(Timer::Unused, 1);
    assert_eq!(run(search(idle())).gaps().count(), 1);
    assert!(run(search(idle()).waive("Unused", "only a follower sets it")).is_pass());
}

#[test]
fn the_manual_has_the_table_of_the_code() {
    let row = |first: &str, cells: [&str; 4]| format!("| {first} | {} |\n", cells.join(" | "));
    let mut table = row("kind of check", ClaimKind::ALL.map(|(_, name)| name)) + "|---|---|---|---|---|\n";
    for (method, name) in Method::ALL {
        table += &row(name, ClaimKind::ALL.map(|(claim, _)| method.ability(claim).word()));
    }

    let manual = include_str!("../../../../docs/check/concepts.md");
    assert!(
        manual.contains(&format!("\n{table}\n")),
        "docs/check/concepts.md must have this table:\n{table}"
    );
}
