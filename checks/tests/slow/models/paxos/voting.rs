//! Searches of the voting model, which follows Lamport's TLA+ module `Voting`.

use super::{orbits, pinned, stateright_agrees};
use quorate::engine::{Induction, inductive};
use quorate_model::paxos::voting::Voting;
use quorate_model::paxos::voting::planted;
use quorate_model::paxos::voting::property::{agreement, inductive_invariant, type_ok};
use quorate_model::paxos::voting::state::State;
use quorate_spec::StateFn;
use stateright::Model;

#[test]
fn state_counts_match_the_tla_module_and_stateright() {
    let found = pinned("paxos/voting", "3-ballots");
    assert_eq!(found.states, 6_752);
    assert_eq!(orbits(&Voting, Voting::canonical, Voting::images), 686);
    stateright_agrees(Voting, &found);
}

#[test]
fn every_type_correct_state_is_enumerated_once() {
    assert_eq!(State::COUNT, 1_259_712);
    assert!((0..State::COUNT).all(|number| State::unpack(number).pack() == number));
}

fn induction(invariant: StateFn<Voting>) -> Induction<Voting> {
    inductive(&Voting, invariant, type_ok, State::all(), 2)
}

#[test]
fn lamports_safe_at_invariant_is_inductive_and_implies_agreement() {
    let Induction::Inductive { states, satisfying, steps } = induction(inductive_invariant) else {
        panic!("{:?}", induction(inductive_invariant));
    };
    assert_eq!((states, satisfying, steps), (1_259_712, 46_852, 231_192));
    let mut satisfying = State::all().filter(|state| inductive_invariant(&Voting, state));
    assert!(satisfying.all(|state| agreement(&Voting, &state)));
}

#[test]
fn weaker_invariants_are_not_inductive() {
    for weaker in planted::all() {
        let Induction::NotPreserved { before, action, after } = induction(weaker.holds) else {
            panic!("{}: {:?}", weaker.name, induction(weaker.holds));
        };
        assert!((weaker.holds)(&Voting, &before), "{}", weaker.name);
        assert!(
            !inductive_invariant(&Voting, &before),
            "{}: the inductive invariant must exclude this state",
            weaker.name
        );
        assert_eq!(Voting.next_state(&before, action), Some(after));
        assert!(!(weaker.holds)(&Voting, &after), "{}", weaker.name);
    }
}
