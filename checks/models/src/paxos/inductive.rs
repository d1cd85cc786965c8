//! Inductive invariants: the invariant of `Voting` is inductive, and weaker ones are not. This shows agreement for runs of
//! any length, with the listed numbers of acceptors, ballots and values (Lamport's TLA+ module `Voting`).

use super::PROTOCOL;
use quorate::check::Inductive;
use quorate::registry::Registry;
use quorate_model::paxos::voting::{Voting, planted, property, state::State};
use quorate_spec::{StateFn, Tier};

/// Adds the inductive checks.
#[inline]
pub(super) fn register(registry: &mut Registry) {
    let says =
        "every step from every type-correct state preserves the invariant, so agreement holds at any depth";
    registry.add(inductive(property::inductive_invariant).scope("invariant", says));
    for planted::Weaker { name, says, holds } in planted::all() {
        registry.add(inductive(holds).scope(name, says).planted(name).in_tier(Tier::Full));
    }
}

#[inline]
fn inductive(invariant: StateFn<Voting>) -> Inductive<Voting> {
    let text = "induction for SafeAt: every step from any state that satisfies the invariant preserves it";
    Inductive::new(PROTOCOL, "voting", Voting, invariant, || Box::new(State::all()))
        .property("PX-S10", text)
        .typed(property::type_ok)
        .bound("acceptors", 3)
        .bound("ballots", 3)
        .bound("values", 2)
}
