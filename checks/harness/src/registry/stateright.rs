//! Shows any registered model in stateright's Explorer.

use super::untyped::{Action, State, Untyped};
use crate::{escape::visible, sorting::SharedSort, stated, trace::Form};
use quorate_spec::{Claim, Claims, Shape, Spec, Truth};
use serde_json::Value;
use stateright::{Model, Property};
use std::{
    fmt::{self, Debug},
    hash::{Hash, Hasher},
    net::SocketAddr,
};

/// Serves stateright's Explorer for `model` until the process ends.
pub(super) fn serve(model: Untyped, form: Form<Untyped>, address: SocketAddr) {
    let all = stated::claims(&model);
    let model = Explorable::new(model, form);
    let ids = all.as_slice().iter().map(Claim::id);
    let others: Vec<&str> = ids.filter(|id| model.claims.iter().all(|claim| claim.id() != *id)).collect();
    if let Some(line) = stated::not_evaluated(&others, "this view has only claims about single states") {
        eprintln!("{}", visible(&line));
    }
    for claim in model.rest().iter().filter(|claim| is_sometimes(claim)) {
        eprintln!(
            "{} is not shown: at most {} `sometimes` claims are supported",
            visible(claim.id()),
            CONDITIONS.len()
        );
    }
    drop(model.checker().serve(address));
}

/// An adapter for stateright: it makes states printable, and turns claims into stateright properties.
struct Explorable {
    model: Untyped,
    form: Form<Untyped>,
    /// The claims about single states. stateright has no step properties, and its `eventually` differs from `at_end`.
    /// The `sometimes` claims come first, because only `always` claims can be merged into [`REST`].
    claims: Vec<Claim<Untyped>>,
}

#[derive(Clone)]
struct Shown {
    state: State,
    text: Value,
}

#[derive(Clone)]
struct Step(Action);

impl Debug for Shown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:#}", self.text)
    }
}

impl Hash for Shown {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.state.hash(hasher);
    }
}

impl PartialEq for Shown {
    fn eq(&self, other: &Shown) -> bool {
        self.text == other.text
    }
}

impl Debug for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl PartialEq for Step {
    fn eq(&self, other: &Step) -> bool {
        format!("{self:?}") == format!("{other:?}")
    }
}

impl Explorable {
    fn new(model: Untyped, form: Form<Untyped>) -> Explorable {
        let mut claims = Claims::default();
        model.claims(&mut claims);
        let mut claims = claims.as_slice().to_vec();
        claims.retain(|claim| matches!(claim.shape(), Shape::Always(_) | Shape::Sometimes(_)));
        claims.retain(|claim| claim.liveness().is_none());
        claims.shared_sort_by_key(|claim| !is_sometimes(claim));
        Explorable { model, form, claims }
    }

    /// The claims that do not fit into [`CONDITIONS`].
    fn rest(&self) -> &[Claim<Untyped>] {
        self.claims.get(CONDITIONS.len()..).unwrap_or_default()
    }

    fn rest_holds(&self, shown: &Shown) -> bool {
        self.rest().iter().all(|claim| claim.at_state(&self.model, &shown.state) != Truth::Broken)
    }

    fn show(&self, state: State) -> Shown {
        Shown { text: Value::Object(self.form.vars(&self.model, &state)), state }
    }

    fn holds(&self, at: usize, state: &State) -> bool {
        let claim = &self.claims[at];
        let truth = claim.at_state(&self.model, state);
        // A claim that does not apply in a state is not broken there, and not reached either.
        if is_sometimes(claim) { truth == Truth::Holds } else { truth != Truth::Broken }
    }
}

fn is_sometimes(claim: &Claim<Untyped>) -> bool {
    matches!(claim.shape(), Shape::Sometimes(_))
}

/// The name of the one property that combines all `always` claims that do not fit into [`CONDITIONS`].
const REST: &str = "all other claims";

/// Generates one function per index, because a stateright property is a function pointer and cannot capture one.
macro_rules! conditions {
    ($($at:literal)*) => { [$(|model, shown| model.holds($at, &shown.state)),*] };
}

/// The predicates for the first 40 claims of a model.
const CONDITIONS: [fn(&Explorable, &Shown) -> bool; 40] = conditions!(
    0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27 28 29 30 31 32 33 34 35 36 37 38 39
);

impl Model for Explorable {
    type State = Shown;
    type Action = Step;

    fn init_states(&self) -> Vec<Shown> {
        self.model.init_states().into_iter().map(|state| self.show(state)).collect()
    }

    fn actions(&self, shown: &Shown, actions: &mut Vec<Step>) {
        let mut own = Vec::new();
        self.model.actions(&shown.state, &mut own);
        actions.extend(own.into_iter().map(Step));
    }

    fn next_state(&self, shown: &Shown, Step(action): Step) -> Option<Shown> {
        self.model.next_state(&shown.state, action).map(|state| self.show(state))
    }

    fn within_boundary(&self, shown: &Shown) -> bool {
        self.model.within_boundary(&shown.state)
    }

    fn format_action(&self, Step(action): &Step) -> String {
        self.model.format_action(action)
    }

    fn properties(&self) -> Vec<Property<Explorable>> {
        let property = |(claim, condition)| match is_sometimes(claim) {
            true => Property::sometimes(claim.id(), condition),
            false => Property::always(claim.id(), condition),
        };
        let rest = (!self.rest().is_empty()).then(|| Property::always(REST, Explorable::rest_holds));
        self.claims.iter().zip(CONDITIONS).map(property).chain(rest).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_harness_tests::Toy;
    use stateright::Checker;
    use std::{collections::BTreeSet, sync::Arc};

    #[test]
    fn stateright_checks_the_state_claims() {
        let (model, form) = Untyped::new(Arc::new(Toy { durable: false }), Form::serde());
        let checked = Explorable::new(model, form).checker().spawn_bfs().join();
        let found: BTreeSet<&str> = checked.discoveries().into_keys().collect();
        assert_eq!(found, BTreeSet::from(["T-R1", "T-S1"]));
    }

    #[test]
    fn claims_beyond_the_first_forty_are_still_checked() {
        for durable in [false, true] {
            let (model, form) = Untyped::new(Arc::new(Toy { durable }), Form::serde());
            let mut model = Explorable::new(model, form);
            model.claims.splice(..0, [model.claims[0]; CONDITIONS.len()]);
            assert_eq!(model.checker().spawn_bfs().join().discovery(REST).is_some(), !durable);
        }
    }
}
