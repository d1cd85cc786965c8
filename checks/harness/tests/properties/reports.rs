//! A check reports its finding soon, under the right name, and in a readable form.

use crate::properties::graph::{
    Graph, LINE, Stated, failures, is_green, panic_of, refinement, run, untraced,
};
use quorate::check::{Check, Context, ProptestCheck};
use quorate::judge::Conclusion;
use quorate::prelude::*;
use quorate::trace::{CheckInfo, Recorder, Trace, replay};
use serde::{Deserialize, Serialize};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

/// A clock that runs forever, and counts the steps that are computed.
#[derive(Default)]
struct Clock<'a>(Option<&'a AtomicU64>);

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Time {
    ticks: u64,
    elapsed: Duration,
}

impl Model for Clock<'_> {
    type State = Time;
    type Action = ();

    fn init_states(&self) -> Vec<Time> {
        vec![Time { ticks: 0, elapsed: Duration::ZERO }]
    }

    fn actions(&self, _: &Time, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, time: &Time, (): ()) -> Option<Time> {
        if let Some(steps) = self.0 {
            steps.fetch_add(1, Relaxed);
        }
        Some(Time { ticks: time.ticks + 1, elapsed: time.elapsed + Duration::from_millis(500) })
    }
}

impl Spec for Clock<'_> {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("tick")]
    }

    fn kind(&self, (): &()) -> Kind {
        Kind("tick")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("early", "it is before 11", |_, time| time.ticks != 11);
        claims.always("late", "it never runs backwards", |_, _| true).when(|_, time| time.ticks > 1_000_000);
    }
}

#[test]
fn a_test_stops_soon_after_a_violation_in_an_endless_model() {
    let steps = AtomicU64::new(0);
    let message = panic_of(|| quorate::test::complete(Clock(Some(&steps))));
    assert!(message.contains("is violated in 11 steps") && !message.contains("undecided"), "{message}");
    assert!(steps.load(Relaxed) < 100_000, "{steps:?}");
}

#[test]
fn a_state_with_a_duration_is_shown_by_its_fields() {
    let message = panic_of(|| quorate::test::complete(Clock::default()));
    assert!(message.contains("elapsed: 1s → 1.5s") && message.contains("ticks: 2 → 3"), "{message}");
}

#[test]
fn a_trace_that_stores_each_state_as_one_text_still_replays() {
    let (model, init) = (Clock::default(), Time { ticks: 0, elapsed: Duration::ZERO });
    let trace = Recorder::new(&model, Form::debug()).trace(&init, &[], CheckInfo::default());
    let stored = |state: &Time| {
        let mut file: serde_json::Value = serde_json::from_str(&trace.to_json()).unwrap();
        let vars = file["vars"].as_array_mut().unwrap();
        vars.retain(|name| name.as_str().unwrap().starts_with("mbt::"));
        vars.push("state".into());
        let vars = file["states"][0].as_object_mut().unwrap();
        vars.retain(|name, _| name != "ticks" && name != "elapsed");
        vars.insert("state".to_owned(), format!("{state:#?}").into());
        Trace::from_json(&file.to_string()).unwrap()
    };
    assert!(replay(&model, &Form::debug(), &stored(&init)).is_ok());
    assert!(replay(&model, &Form::debug(), &stored(&Time { ticks: 1, ..init })).is_err());
}

#[test]
fn random_runs_count_the_triggers_of_their_claim_and_not_their_steps() {
    let runs =
        |id| Sampling::new("p", "m", Clock::default(), Form::debug()).seeds(0..2).steps(5).property(id);
    let never = run(runs("late"));
    assert!(failures(&never)[0].contains("late is vacuous"));
    assert_eq!((never.results[0].triggers, run(runs("early")).results[0].triggers), (0, 12));
    let graph = Graph { probe: Some(Stated::Reachable), number: 0, ..LINE };
    let chosen = run(ProptestCheck::new("p", "m", graph, Form::debug()).cases(7).property("probe"));
    assert_eq!(chosen.results[0].triggers, 7);
}

#[test]
fn any_claim_of_a_random_check_selects_it() {
    let graph = Graph { probe: Some(Stated::State), number: 7, ..LINE };
    let sampling = Check::from(Sampling::new("p", "m", graph, Form::debug()).seeds(0..2));
    for check in [sampling, ProptestCheck::new("p", "m", graph, Form::debug()).cases(2).into()] {
        let mut registry = Registry::new("graphs", "");
        registry.add(check);
        let (folder, mut text) = (tempfile::tempdir().unwrap(), Vec::new());
        let arguments =
            ["graphs", "check", "-v", "--property", "PROBE", "--traces", folder.path().to_str().unwrap()];
        let code = quorate::cli::run(&registry, arguments, &mut text, false);
        let text = String::from_utf8(text).unwrap();
        assert!(
            code == 0 && text.lines().any(|line| line.starts_with('✓') && line.contains("probe")),
            "{text}"
        );
    }
}

#[test]
fn a_selected_claim_that_is_exempt_does_not_pass_without_a_trigger() {
    let runs = Sampling::new("p", "m", Clock::default(), Form::debug()).seeds(0..2).steps(5);
    let check = Check::from(runs.untested(&[("late", "the runs are short")]));
    assert!(is_green(&check.run(&untraced(), "clock")));
    let selected = check.run(&Context { property: Some("late".to_owned()), ..untraced() }, "clock");
    assert!(failures(&selected)[0].contains("late is vacuous"));
}

#[test]
fn a_lockstep_failure_writes_a_trace_that_replays() {
    let disagrees = refinement(Graph { edges: &[(0, 1), (1, 3)], ..LINE }, LINE);
    let violates = refinement(LINE, Graph { probe: Some(Stated::State), number: 2, ..LINE });
    let tests = [
        (LockstepTest::new("p", "m", disagrees), "follows", "refines"),
        (LockstepTest::new("p", "m", violates).form(Form::serde()), "probe", "probe"),
    ];
    for (test, listed, violated) in tests {
        let (check, folder) = (Check::from(test), tempfile::tempdir().unwrap());
        let outcome = check.run(&Context { traces: Some(folder.path().to_owned()), ..untraced() }, "graph");
        let result = &outcome.results[0];
        assert_eq!((&*result.property, &result.conclusion), (listed, &Conclusion::Violated));
        let trace = Trace::load(result.trace.as_ref().expect("expected a trace")).unwrap();
        assert_eq!(check.live().unwrap().verify(&trace).unwrap().steps, 2);
        let about = trace.harness.unwrap().check;
        assert_eq!((&*about.property, &*about.verdict, about.at), (violated, "violated", Some(2)));
    }
}

/// A server. Node 0 ignores requests. The others send 1, 2 and 3 to node 0 and reply, or fail an assertion.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
struct Server {
    id: NodeId,
    has_heard: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Request {
    Serve,
    Fail,
}

impl Machine for Server {
    type Config = ();
    type Message = u8;
    type Write = ();
    type Durable = ();
    type Request = Request;
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), id: NodeId, (): &()) -> Self {
        Server { id, has_heard: false }
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Request { id, request } if self.id != NodeId(0) => {
                assert_eq!(request, Request::Serve, "a broken invariant");
                (1..=3).for_each(|number| effects.send(NodeId(0), number));
                effects.reply(id, ());
            }
            Input::Message { .. } => self.has_heard = true,
            _ => {}
        }
    }
}

fn servers(request: Request) -> Scope<Server> {
    World::of::<Server>(2).requests([request]).lossy(0, 0)
}

/// Maps a request and its reply to the steps `0→1→2`. A further step needs a served request.
impl Describes<Server> for Graph {
    fn map_observation(&self, _: NodeId, seen: &Observation<Server>, walk: &mut Walk<'_, Graph>) {
        if matches!(seen, Observation::Requested { .. } | Observation::Replied { .. }) {
            walk.take(walk.state() + 1);
        }
    }
}

#[test]
fn lockstep_chooses_among_matching_events_by_the_seed() {
    let specification = Graph { edges: &[(0, 1), (1, 2), (2, 3), (3, 4)], ..LINE };
    let world = servers(Request::Serve).requests([Request::Serve, Request::Serve]);
    let test = LockstepTest::new("p", "m", world.following(specification));
    // Only a walk that first asks node 1 can follow the step to 3 by its second request.
    let lines = run(test).lines();
    let never =
        lines.iter().find(|line| line.starts_with("never followed: ")).expect("expected the step to 4");
    assert!(never.starts_with("never followed: 4 0 of ") && !never.contains(','), "{lines:?}");
}

#[test]
fn a_failed_test_of_a_world_lists_messages_as_added_and_removed() {
    let world = || {
        servers(Request::Serve).claim(|claims| {
            claims.always("quiet", "node 0 gets no message", |_, world| {
                world.machine(NodeId(0)).is_some_and(|server| !server.has_heard)
            });
        })
    };
    let searched = panic_of(|| quorate::test::complete(world()));
    let checked = panic_of(|| quorate::test::check(Search::new("p", "m", world(), Form::serde())));
    for message in [searched, checked] {
        let count = |start| message.lines().filter(|line| line.trim().starts_with(start)).count();
        assert_eq!((count("network: + "), count("network: − "), count("network")), (3, 1, 4), "{message}");
    }
}

#[test]
fn a_failed_assertion_of_production_code_names_the_code() {
    let world = || {
        servers(Request::Fail).claim(|claims| {
            claims.always("any", "anything goes", |_, _| true);
        })
    };
    let lockstep = LockstepTest::new("p", "m", servers(Request::Fail).following(LINE));
    let messages = [
        panic_of(|| quorate::test::complete(world())),
        panic_of(|| quorate::test::check(Search::new("p", "m", world(), Form::serde()))),
        panic_of(|| quorate::test::check(Sampling::new("p", "m", world(), Form::serde()))),
        panic_of(|| quorate::test::check(ProptestCheck::new("p", "m", world(), Form::serde()))),
        panic_of(|| quorate::test::check(lockstep)),
    ];
    for message in messages {
        let names_the_code =
            message.contains("the code panic") || message.contains("the checked code panics");
        assert!(names_the_code && !message.contains("the model"), "{message}");
    }
}

/// The failures of a lockstep test and of a proptest check, for servers whose model is `specification`.
fn failures_of_walks(request: Request, specification: Graph) -> [String; 2] {
    let refinement = || servers(request.clone()).following(specification);
    [
        panic_of(|| quorate::test::check(LockstepTest::new("p", "m", refinement()))),
        panic_of(|| {
            quorate::test::check(ProptestCheck::new("p", "m", refinement(), Form::serde()).cases(50).steps(3))
        }),
    ]
}

#[test]
fn a_failed_walk_lists_each_step_once_with_the_lines_of_its_effects() {
    for message in failures_of_walks(Request::Serve, Graph { edges: &[(0, 1)], ..LINE }) {
        let count = |start: &str| message.lines().filter(|line| line.trim().starts_with(start)).count();
        assert_eq!(count("1  "), 1, "{message}");
        assert_eq!(count(&format!("send {}:", file!())), 3, "{message}");
    }
}

#[test]
fn a_panic_in_a_walk_has_its_step_and_its_line() {
    for message in failures_of_walks(Request::Fail, LINE) {
        assert!(
            message.lines().any(|line| line.trim().starts_with("1  ") && line.contains("Fail")),
            "{message}"
        );
        assert!(message.contains(&format!("panics at {}:", file!())), "{message}");
    }
}

#[test]
fn refinement_and_induction_draw_the_initial_messages_of_their_model() {
    let checks: [Check; 2] = [
        Search::new("p", "m", refinement(LINE, LINE), Form::debug()).into(),
        Inductive::new("p", "m", LINE, |_, x| *x < 3, || Box::new(0..9)).into(),
    ];
    for check in checks {
        let trace = check.live().expect("expected a model").walk(&[]).trace;
        let labels: Vec<String> =
            trace.harness.unwrap().messages.into_iter().map(|sent| sent.label).collect();
        assert_eq!(labels, ["Hello"], "{}", check.identity().kind);
    }
}
