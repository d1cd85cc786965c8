//! Everything that a model states: its [`Spec::claims`], and its stateright `properties()`.
//!
//! Every kind of check gets its claims from [`claims`], so that no check overlooks a property.

use quorate_spec::{Bound, Claim, Claims, Liveness, Shape, Spec};
use stateright::{Expectation, Model, Property};

/// The claims of `model`, followed by those of its stateright properties that do not restate a claim.
pub(crate) fn claims<M: Spec>(model: &M) -> Claims<M> {
    let mut claims = Claims::default();
    model.claims(&mut claims);
    let own = claims.as_slice().len();
    for property in model.properties() {
        if restated(&claims.as_slice()[..own], &property).is_none() {
            add(&mut claims, &property);
        }
    }
    claims
}

/// The stateright properties of `model`, as claims.
pub(crate) fn properties<M: Model>(model: &M) -> Claims<M> {
    let mut claims = Claims::default();
    for property in model.properties() {
        add(&mut claims, &property);
    }
    claims
}

/// A bound of the result, if a claim replaces a stateright property that may have another predicate.
pub(crate) fn replaced<M: Spec>(model: &M) -> Option<Bound> {
    let mut claims = Claims::default();
    model.claims(&mut claims);
    let mut names = Vec::new();
    for property in model.properties() {
        let Some(claim) = restated(claims.as_slice(), &property) else { continue };
        let (Shape::Always(holds) | Shape::Sometimes(holds)) = claim.shape() else { continue };
        if !holds.as_fn().is_some_and(|holds| std::ptr::fn_addr_eq(holds, property.condition)) {
            names.push(property.name);
        }
    }
    (!names.is_empty()).then_some(Bound::Replaced(names))
}

/// Whether `model` has a liveness claim.
pub(crate) fn has_liveness<M: Spec>(model: &M) -> bool {
    claims(model).as_slice().iter().any(|claim| claim.liveness().is_some())
}

/// An id that no claim in `claims` has: `wanted`, with a number if necessary.
pub(crate) fn free_id<M: Model>(claims: &Claims<M>, wanted: &'static str) -> &'static str {
    first_free_id(wanted, &|id| {
        for claim in claims.as_slice() {
            if claim.id() == id {
                return true;
            }
        }
        false
    })
}

fn first_free_id(wanted: &'static str, is_taken: &dyn Fn(&str) -> bool) -> &'static str {
    let is_free = |id: &str| !id.trim().is_empty() && !is_taken(id);
    if is_free(wanted) {
        return wanted;
    }
    let mut numbered = (2_usize..).map(|number| format!("{wanted}#{number}"));
    // Ids are `'static`. Only a model that repeats a name leaks these few bytes.
    numbered.find(|id| is_free(id)).expect("expected a free number").leak()
}

/// The claim that has the name and the form of `property`. Models repeat their claims as properties, so that
/// stateright can check them too.
fn restated<'c, M: Model>(claims: &'c [Claim<M>], property: &Property<M>) -> Option<&'c Claim<M>> {
    let claim = claims.iter().find(|claim| claim.id() == property.name)?;
    let is_alike = matches!(
        (claim.shape(), claim.liveness(), &property.expectation),
        (Shape::Always(_), None, Expectation::Always)
            | (Shape::Sometimes(_), None, Expectation::Sometimes)
            | (_, Some(Liveness::Eventually), Expectation::Eventually)
    );
    is_alike.then_some(claim)
}

fn add<M: Model>(claims: &mut Claims<M>, property: &Property<M>) {
    let id = free_id(claims, property.name);
    match property.expectation {
        Expectation::Always => claims.always(id, property.name, property.condition),
        Expectation::Sometimes => claims.sometimes(id, property.name, property.condition),
        Expectation::Eventually => claims.eventually(id, property.name, property.condition),
    };
}

/// A property's id with its sentence. A stateright property has only a name, which serves as both.
pub(crate) fn titled(id: &str, text: &str) -> String {
    if id == text { id.to_owned() } else { format!("{id} ({text})") }
}

/// The reason why a complete search leaves a claim of this form vacuous, if it is not simply a trigger that never held.
pub(crate) fn why_vacuous(form: Option<Liveness>) -> Option<&'static str> {
    match form? {
        Liveness::Eventually => Some(
            "its goal already holds at the start, so nothing can violate it: use `always_eventually` or `leads_to`",
        ),
        Liveness::LeadsTo => Some("its premise never holds without its goal, so no run waits for the goal"),
        _ => Some("its goal holds wherever the claim applies, so no run waits for the goal"),
    }
}
