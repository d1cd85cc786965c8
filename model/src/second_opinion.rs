//! Converts a model's state claims to stateright properties, so that stateright's own checker can confirm the
//! results.

use quorate_spec::{Claim, Claims, Shape, Spec, StateFn, Truth};
use stateright::Property;

/// The name of the catch-all property. It combines the `always` claims that exceed the limit [`LOOKUPS`].
const REST: &str = "all other claims";

/// The maximum number of `Result`-returning claims that each get their own stateright property.
const LOOKUPS: usize = 24;

/// The claims of `model` that stateright can check: those about single states, not those about steps, final
/// states or whole runs.
///
/// # Panics
/// If more than [`LOOKUPS`] `sometimes` claims return a `Result`, because `sometimes` claims cannot be
/// combined into one property.
pub(crate) fn properties<M: Spec>(model: &M) -> Vec<Property<M>> {
    let (mut properties, result_claims) = state_claims(model);
    for (claim, holds) in result_claims.iter().zip(lookups()) {
        properties.push(property(claim, holds));
    }

    // The remaining claims share one property. `sometimes` claims come first, so checking the first of the
    // rest suffices.
    if let Some(next) = result_claims.get(LOOKUPS) {
        assert!(
            !is_sometimes(next),
            "{}: at most {LOOKUPS} `sometimes` claims may return a Result",
            next.id()
        );
        properties.push(Property::always(REST, |model, state| holds(model, state, LOOKUPS, usize::MAX)));
    }
    properties
}

/// Splits the state claims in two. Claims that return a `bool` become properties directly. Claims that return
/// a `Result` are returned as they are, with `sometimes` claims first.
fn state_claims<M: Spec>(model: &M) -> (Vec<Property<M>>, Vec<Claim<M>>) {
    let mut claims = Claims::default();
    model.claims(&mut claims);
    let mut plain = Vec::new();
    let mut result_claims = Vec::new();

    for claim in claims.as_slice().iter().filter(|claim| claim.liveness().is_none()) {
        let (Shape::Always(holds) | Shape::Sometimes(holds)) = claim.shape() else { continue };
        match holds.as_fn() {
            Some(holds) => plain.push(property(claim, holds)),
            None if is_sometimes(claim) => result_claims.insert(0, *claim),
            None => result_claims.push(*claim),
        }
    }
    (plain, result_claims)
}

fn is_sometimes<M: Spec>(claim: &Claim<M>) -> bool {
    matches!(claim.shape(), Shape::Sometimes(_))
}

fn property<M: Spec>(claim: &Claim<M>, holds: StateFn<M>) -> Property<M> {
    if is_sometimes(claim) {
        Property::sometimes(claim.id(), holds)
    } else {
        Property::always(claim.id(), holds)
    }
}

/// A table of function pointers, because stateright accepts no closures. Function `i` evaluates the `i`th
/// claim that returns a `Result`.
fn lookups<M: Spec>() -> [StateFn<M>; LOOKUPS] {
    macro_rules! all {
        ($($index:literal)*) => { [$(|model, state| holds(model, state, $index, 1)),*] };
    }
    all!(0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23)
}

/// Whether the `Result`-returning claims with indices `first..first + count` all hold in `state`.
#[inline(never)]
fn holds<M: Spec>(model: &M, state: &M::State, first: usize, count: usize) -> bool {
    let (_, result_claims) = state_claims(model);
    result_claims.iter().skip(first).take(count).all(|claim| match claim.at_state(model, state) {
        Truth::Holds => true,
        // The claim says nothing about this state: that is no violation, but no witness either.
        Truth::Silent => !is_sometimes(claim),
        Truth::Broken => false,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_spec::Kind;
    use stateright::Model;

    /// A model with 32 claims that return a `Result`. Only the last two depend on the state.
    struct Many;

    impl Model for Many {
        type State = bool;
        type Action = ();

        fn init_states(&self) -> Vec<bool> {
            vec![false, true]
        }

        fn actions(&self, _: &bool, _: &mut Vec<()>) {}

        fn next_state(&self, _: &bool, (): ()) -> Option<bool> {
            None
        }
    }

    impl Spec for Many {
        fn kinds(&self) -> Vec<Kind> {
            Vec::new()
        }

        fn kind(&self, (): &()) -> Kind {
            Kind("none")
        }

        fn claims(&self, claims: &mut Claims<Self>) {
            for number in 0..30 {
                claims.always(number.to_string().leak(), "it holds", |_, _| Ok::<(), String>(()));
            }
            let is_on = |_: &Many, is_on: &bool| if *is_on { Ok(()) } else { Err("it is off".to_owned()) };
            claims.always("on", "it is on", is_on).sometimes("lit", "it is on", is_on);
        }
    }

    fn values(name: &str) -> [bool; 2] {
        let property = properties(&Many).into_iter().find(|property| property.name == name).expect(name);
        [false, true].map(|state| (property.condition)(&Many, &state))
    }

    #[test]
    fn claims_beyond_the_limit_are_checked_by_the_catch_all_property() {
        assert_eq!((values("0"), values(REST)), ([true, true], [false, true]));
    }

    #[test]
    fn a_sometimes_claim_with_a_reason_is_reached_only_where_it_holds() {
        assert_eq!(values("lit"), [false, true]);
    }
}
