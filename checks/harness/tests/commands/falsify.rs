//! Tests that `LiveModel::falsify` names exactly the claims that a run within the bounds violates.

use quorate::check::Check;
use quorate::prelude::*;

/// Counts up by one within the boundary 5. From 1 it may also stop at 0, or panic.
struct Count;

impl Model for Count {
    type State = u8;
    type Action = &'static str;

    fn init_states(&self) -> Vec<u8> {
        vec![1]
    }

    fn actions(&self, count: &u8, actions: &mut Vec<&'static str>) {
        actions.extend((*count > 0).then_some("add"));
        actions.extend(["stop", "panic"].into_iter().filter(|_| *count == 1));
    }

    fn next_state(&self, count: &u8, action: &'static str) -> Option<u8> {
        assert_ne!(action, "panic");
        Some(if action == "add" { count + 1 } else { 0 })
    }

    fn within_boundary(&self, count: &u8) -> bool {
        *count <= 5
    }
}

impl Spec for Count {
    fn kinds(&self) -> Vec<Kind> {
        ["add", "stop", "panic"].map(Kind).into()
    }

    fn kind(&self, action: &&'static str) -> Kind {
        Kind(action)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims
            .always("early", "stays below 2", |_, count| *count < 2)
            .always("late", "stays below 5", |_, count| *count < 5)
            .always_step("step", "grows", |_, before, _, after| before < after)
            .at_end("end", "does not end at 0", |_, count| *count != 0)
            .always("outside", "stays below 6", |_, count| *count < 6)
            .at_end("cut", "ends only at 0", |_, count| *count == 0)
            .always("panics", "divides", |_, count| 10 / *count > 0)
            .always("untriggered", "never applies", |_, _| false)
            .when(|_, _| false);
    }
}

#[test]
fn runs_continue_after_violations_and_panics_and_stay_within_the_boundary() {
    let check = Check::from(Search::new("toy", "count", Count, Form::serde()));
    let (model, ids) = (check.live().unwrap(), Vec::from_iter(check.properties().iter().map(|own| &*own.id)));
    let mut violated = model.falsify(&ids, 100);
    violated.sort();
    assert_eq!(violated, ["early", "end", "late", "step"]);
    assert_eq!(model.falsify(&["late"], 100), ["late"]);
}
