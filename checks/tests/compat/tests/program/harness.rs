//! Worlds, refinement, the registry and traces.

use crate::tickets::{Code, IssuesTickets, Replies, Tickets};
use quorate::engine::{Crew, Limits};
use quorate::lockstep::Reach;
use quorate::prelude::{Choosing, Following};
use quorate::refine::{OnWorld, Refinement};
use quorate::registry::{Conclusion, Registry, Search};
use quorate::spec::{Picture, Said};
use quorate::trace::{Fate, Form, Trace, Unfit};
use quorate::world::{Comeback, Role, Scope, Takes, WorldModel, sequencer};
use std::sync::Arc;

fn world(forgets: bool) -> WorldModel<Code, Replies> {
    let mut scope = Scope::new("one-crash", 1, forgets).requests([(), ()]).crashes(1);
    (scope.comeback, scope.crash_takes) = (Comeback::AtOnce, Takes::Memory);
    scope.role = |_, _| Role {
        name: "dispenser",
        is_asked: true,
        crashes: true,
        comes_back: true,
        is_symmetric: false,
    };
    scope.world()
}

fn is_exact(conclusion: &Conclusion) -> bool {
    match conclusion {
        Conclusion::Complete | Conclusion::Reached | Conclusion::Violated => true,
        Conclusion::Bounded { limit: _, frontier: _ }
        | Conclusion::Sampled { seeds: _, steps: _, faults: _ }
        | Conclusion::Unreached
        | Conclusion::Unsound { why: _ }
        | Conclusion::Vacuous => false,
    }
}

#[test]
fn the_code_refines_its_model() {
    let limits = Limits { states: Some(1_000), depth: None, bytes: None, process: None, seconds: None };
    let outcome = quorate::test::check(
        Search::refinement("tickets", "code", world(false), IssuesTickets).limits(limits),
    );
    assert!(!outcome.results.is_empty() && outcome.results.iter().all(|result| is_exact(&result.conclusion)));
}

#[test]
fn a_program_of_checks_finds_a_planted_defect_and_writes_its_trace() {
    let mut registry = Registry::new("tickets", "Checks a ticket dispenser");
    registry.add(
        Search::refinement("tickets", "code", world(true), IssuesTickets)
            .planted("forgets")
            .violated("refines", 3),
    );
    let refinement = Refinement::new(world(false), OnWorld(IssuesTickets));
    registry.add(
        Following::new("tickets", "lockstep", refinement)
            .seeds(0..3)
            .steps(2)
            .reach(Reach { events: 8, states: 1_000 }),
    );
    registry.add(Choosing::new("tickets", "chosen", Tickets, Form::serde()).cases(4).steps(2));

    let traces = tempfile::tempdir().unwrap();
    let mut output = Vec::new();
    let code = quorate::cli::run(
        &registry,
        ["tickets", "check", "--traces", traces.path().to_str().unwrap()],
        &mut output,
        false,
    );
    assert_eq!(code, 0, "{}", String::from_utf8_lossy(&output));
    let file = std::fs::read_dir(&traces).unwrap().next().unwrap().unwrap().path();
    let harness = Trace::load(&file).unwrap().harness.unwrap();
    assert_eq!(harness.check.planted.as_deref(), Some("forgets"));
    assert!(harness.steps.iter().any(|step| step.fault.is_some()));
}

#[test]
fn values_of_the_harness_are_built_and_taken_apart() {
    let Picture { label, sends, receives, actor: _, drops: _, fault: _, kind: _, reads: _, refines: _ } =
        Picture::default();
    let (sends, receives): (Vec<Said>, Option<Said>) = (sends, receives);
    assert!(label.is_empty() && sends.is_empty() && receives.is_none());

    let arrived = |fate: &Fate| match fate {
        Fate::Delivered | Fate::Duplicated => true,
        Fate::Dropped | Fate::InFlight => false,
    };
    assert!(arrived(&serde_json::from_str("\"delivered\"").unwrap()));

    let stamp = sequencer::Stamp { client: 1, sequence: 2 };
    let tree: Result<_, Unfit> = quorate::trace::to_itf(&stamp);
    assert!(tree.unwrap().get("sequence").is_some());
    let crew: Option<Arc<Crew>> = quorate::engine::Options::single().crew;
    assert!(crew.is_none());
}
