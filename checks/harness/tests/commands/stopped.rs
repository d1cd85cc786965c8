//! `check --time` stops every kind of check, and nothing that it has stopped is green.

use super::toys::{run_checks, sound};
use quorate::check::{Check, Inductive};
use quorate::prelude::*;

include!("../../snippets/tickets.rs");
include!("../../snippets/mapping.rs");

/// Counts for ever, so it never triggers its claim about ends.
struct Endless;

#[derive(Clone, Debug, serde::Serialize)]
enum Action {
    Count,
}

impl Model for Endless {
    type State = u64;
    type Action = Action;

    fn init_states(&self) -> Vec<u64> {
        vec![0]
    }

    fn actions(&self, _: &u64, actions: &mut Vec<Action>) {
        actions.push(Action::Count);
    }

    fn next_state(&self, count: &u64, _: Action) -> Option<u64> {
        Some(count + 1)
    }
}

impl Spec for Endless {
    kinds!(Count);

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("true", "it holds", |_, _| true);
        claims.sometimes("false", "it is not reached", |_, _| false);
        claims.at_end("end", "it is not triggered", |_, _| true);
    }
}

#[test]
fn a_check_that_runs_out_of_time_is_undecided_in_any_tier() {
    let search = || Search::new("p", "m", Endless, Form::debug());
    let tickets = World::of::<Tickets>(1).config(Config::Hasty).ghost::<Issued>().requests([Take, Take]);
    let checks: [Check; 7] = [
        search().into(),
        search().may_be_cut("it is endless").deep().into(),
        search().violated("true", None).deep().into(),
        Sampling::new("p", "m", Endless, Form::debug()).seeds(0..u64::MAX).into(),
        ProptestCheck::new("p", "m", Endless, Form::debug()).cases(u32::MAX).into(),
        LockstepTest::new("p", "m", Refinement::new(tickets, OnWorld(Mapped))).seeds(0..u64::MAX).into(),
        Inductive::new("p", "m", Endless, |_, _| true, || Box::new(0..)).into(),
    ];

    for check in checks {
        let json = tempfile::NamedTempFile::new().unwrap();
        let arguments = ["check", "--deep", "--time", "0.1", "--json", json.path().to_str().unwrap()];
        let (code, text) = run_checks(vec![check], &arguments);
        assert!(code == 3 && text.contains("Interrupted: "), "{code}: {text}");

        let results = std::fs::read_to_string(json.path()).unwrap();
        let mut claims = results.lines().filter(|line| !line.contains(r#""property":"coverage""#));
        assert!(claims.all(|line| line.contains(r#""met":false"#)), "{results}");
    }

    let (code, text) = run_checks(vec![sound().into(), search().into()], &["check", "--time", "0.1"]);
    assert!(code == 3 && !text.contains("FAILED"), "{code}: {text}");

    let (code, text) = run_checks(vec![sound().into()], &["check", "--time", "1h"]);
    assert_eq!(code, 0, "a later run with enough time must not be stopped: {text}");
}
