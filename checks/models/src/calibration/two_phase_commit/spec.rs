//! The model as a specification: its kinds of actions, claims and diagrams.

use super::diagram;
use super::model::RmState;
use super::model::{Action, State, TwoPhaseCommit, all_aborted, all_committed, consistent, kind, kinds};
use quorate_spec::{Actor, Claims, Diagram, Kind, Spec, Violation};

impl Spec for TwoPhaseCommit {
    fn kinds(&self) -> Vec<Kind> {
        kinds()
    }

    fn kind(&self, action: &Action) -> Kind {
        kind(action)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims
            .always("2PC-1", "no manager has aborted while another has committed", |_, s| consistent(s))
            .because(why_inconsistent);
        claims.sometimes("2PC-2", "all managers abort", |_, s| all_aborted(s));
        claims.sometimes("2PC-3", "all managers commit", |_, s| all_committed(s));
    }

    fn actors(&self, _init: &State) -> Vec<Actor> {
        diagram::actors(self)
    }

    fn picture(&self, before: &State, action: &Action, after: &State) -> Diagram {
        diagram::picture(before, action, after)
    }
}

fn why_inconsistent(run: &Violation<TwoPhaseCommit>) -> Option<String> {
    let state = run.last;
    let [aborted, committed] =
        [(RmState::Aborted, "aborted"), (RmState::Committed, "committed")].map(|(end, verb)| {
            let rm = state.rms.iter().position(|rm| *rm == end)?;
            Some(format!("manager {rm} {verb} {}", run.when(|it| it.rms[rm] == end)))
        });
    Some(format!("{}, but {}", aborted?, committed?))
}
