//! The diagnostics that a new protocol's first checks rely on: scopes, planted defects, and unbounded searches.

use quorate::check::{Check, Context};
use quorate::engine::Limits;
use quorate::judge::Judgement;
use quorate::prelude::*;

/// Node 1 greets node 0, which counts the greetings up to a limit.
#[derive(Clone, PartialEq, Eq, Hash, Debug, serde::Serialize)]
struct Host {
    id: NodeId,
    greetings: u32,
    most: u32,
}

impl Machine for Host {
    type Config = u32;
    type Message = String;
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover(most: &u32, id: NodeId, (): &()) -> Self {
        Host { id, greetings: 0, most: *most }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start if self.id == NodeId(1) => effects.send(NodeId(0), "hello".to_owned()),
            Input::Message { .. } => self.greetings = self.most.min(self.greetings + 1),
            _ => {}
        }
    }

    fn persist((): &mut (), (): &()) {}
}

fn world(most: u32) -> Scope<Host> {
    Scope { reduced: false, ..World::of::<Host>(2).config(most) }.claim(|claims| {
        claims.always("quiet", "the guest is never greeted", |_, world| {
            world.machine(NodeId(1)).is_some_and(|guest| guest.greetings == 0)
        });
        claims.sometimes("greeted", "the host is greeted", |_, world| {
            world.machine(NodeId(0)).is_some_and(|host| host.greetings > 0)
        });
    })
}

fn search(most: u32) -> Search<Scope<Host>> {
    Search::new("greetings", "host", world(most), Form::serde())
}

fn untraced() -> Context {
    Context { traces: None, ..Context::default() }
}

#[test]
fn every_kind_of_check_reports_the_bounds_of_its_world() {
    let sampling = Sampling::new("greetings", "host", world(1), Form::serde());
    let proptest_check = ProptestCheck::new("greetings", "host", world(1), Form::serde());
    for check in [Check::from(search(1)), sampling.into(), proptest_check.into()] {
        let bounds = check.identity().bounds["scope"].to_string();
        assert!(bounds.contains("2 replicas") && bounds.contains("no crashes"), "{bounds}");
    }
}

#[test]
fn a_planted_defect_can_make_a_sometimes_claim_unreachable() {
    let judgement = |most, steps: Option<u32>| {
        let check = Check::from(search(most).planted("deaf").only(&["greeted"]).violated("greeted", steps));
        check.run(&untraced(), "deaf").results[0].judgement.clone()
    };
    assert_eq!(judgement(0, None), Judgement::Met);
    assert!(matches!(judgement(0, Some(1)), Judgement::Unmet(_)), "an unreachable claim has no run");
    assert!(matches!(judgement(1, None), Judgement::Unmet(_)), "without the defect the state is reached");
}

#[test]
fn planted_checks_of_one_model_are_named_after_their_defects() {
    let mut registry = Registry::new("greetings", "hosts and guests");
    registry.add(search(0).planted("deaf")).add(search(2).planted("twice"));
    let scopes: Vec<&str> = registry.checks().iter().map(|check| &*check.identity().scope).collect();
    assert_eq!(scopes, ["deaf", "twice"]);
}

const FEW: Limits = Limits { states: Some(5), ..quorate::test::LIMITS };

#[test]
fn a_search_that_hits_a_limit_names_the_non_idempotent_message() {
    let sentence = |most| {
        let outcome = Check::from(search(most).limits(FEW)).run(&untraced(), "cut");
        assert!(matches!(outcome.results[0].judgement, Judgement::Undecided(_)));
        outcome.advice.into_iter().find(|hint| hint.contains("has a new effect"))
    };
    assert!(
        sentence(u32::MAX)
            .is_some_and(|why| why.contains("\"hello\" has a new effect each time replica 0 receives it"))
    );
    assert_eq!(sentence(10), None, "duplicates stop having an effect at the limit");
}

#[test]
#[should_panic(expected = "has a new effect each time")]
fn a_test_that_hits_a_limit_names_the_non_idempotent_message() {
    quorate::test::complete_within(world(u32::MAX), FEW);
}

/// A world that violates the claim that the host is greeted only once.
fn crowded() -> Scope<Host> {
    world(3).claim(|claims| {
        claims.always("few", "the host is greeted once", |_, world| {
            world.machine(NodeId(0)).is_none_or(|host| host.greetings < 2)
        });
    })
}

#[test]
#[should_panic(expected = "nodes.0.memory.greetings: 1")]
fn a_failed_search_shows_the_memory_of_the_machine() {
    quorate::test::complete(crowded());
}

#[test]
#[should_panic(expected = "nodes.0.memory.greetings: 1")]
fn failed_random_runs_show_the_memory_of_the_machine() {
    quorate::test::check(Sampling::new("greetings", "host", crowded(), Form::serde()));
}

#[test]
fn random_runs_warn_if_all_scripted_requests_are_sent_early_in_the_run() {
    let is_advised = |greetings, faults| {
        let world = world(greetings).clone().requests([(), ()]);
        let world = world.claim(|claims| _ = claims.always("any", "anything", |_, _| true));
        let check = Check::from(Sampling::new("greetings", "host", world, Form::serde()).faults(faults));
        check.run(&untraced(), "early").lines().iter().any(|line| line.contains("add \"request\" to `.rare`"))
    };
    assert!(is_advised(30, &[]));
    assert!(is_advised(3, &[]), "the last request comes shortly after the middle");
    assert!(!is_advised(30, &["request"]), "the advice was followed");
    assert!(!is_advised(1, &[]), "the requests are most of the run");
}

#[test]
fn default_random_runs_do_not_advise_a_setting_that_ends_their_draw_of_rare_kinds() {
    let world = world(30).clone().requests([(), ()]);
    let world = world.claim(|claims| _ = claims.always("any", "anything", |_, _| true));
    let check = Check::from(Sampling::new("greetings", "host", world, Form::serde()));

    let lines = check.run(&untraced(), "drawn").lines();
    assert!(!lines.iter().any(|line| line.contains("to `.faults`")), "{lines:?}");
}

#[test]
fn failed_random_runs_are_listed_under_the_violated_claim() {
    let world = world(3).claim(|claims| {
        claims.always("any", "anything", |_, _| true);
        claims.always("few", "the host is greeted once", |_, world| {
            world.machine(NodeId(0)).is_none_or(|host| host.greetings < 2)
        });
    });
    let outcome =
        Check::from(Sampling::new("greetings", "host", world, Form::serde())).run(&untraced(), "named");
    assert_eq!(
        (&*outcome.results[0].property, &*outcome.results[0].text),
        ("few", "the host is greeted once")
    );
}
