//! Searches of the `log` model: Multi-Paxos over a sequence of slots.

mod histories;
mod unbounded;

use super::{all_agree, orbits, tier};
use quorate_model::paxos::log::property::quorums_intersect;
use quorate_model::paxos::log::{Log, scopes};
use quorate_spec::{Claims, Spec};
use std::collections::BTreeSet;

#[test]
fn stateright_agrees_in_every_scope() {
    all_agree("paxos/log", tier().select(scopes::tiered()));
}

#[test]
fn the_log_model_with_one_slot_has_756_states_up_to_symmetry() {
    assert_eq!(orbits(&Log::one_slot(), Log::canonical, Log::images), 756);
}

#[test]
fn acceptors_are_not_interchangeable_if_replicas_execute_or_restart() {
    assert_eq!(orbits(&Log::exactly_once(), Log::canonical, Log::images), 16_640);
}

#[test]
fn every_paxos_property_except_the_exempt_ones_is_checked_in_some_scope() {
    let mut tested = BTreeSet::new();
    for scope in scopes::all() {
        let mut claims = Claims::default();
        scope.model.claims(&mut claims);
        tested.extend(claims.as_slice().iter().map(|claim| claim.id()));
    }
    // PX-S11 (quorum intersection) has its own test below. PX-S18 is about leases, which we do not use.
    let safety = (1..=19).filter(|number| ![11, 18].contains(number)).map(|number| format!("PX-S{number}"));
    let witnesses = (1..=8).map(|number| format!("PX-R{number}"));
    for id in safety.chain(witnesses) {
        assert!(tested.contains(id.as_str()), "{id} is claimed in no scope");
    }
}

#[test]
fn quorums_intersect_iff_their_sizes_sum_to_more_than_the_acceptors() {
    for acceptors in 1..=9_u8 {
        for phase1 in 1..=acceptors {
            for phase2 in 1..=acceptors {
                let model = Log { acceptors, phase1, phase2, ..Log::two_slots() };
                // The smallest overlap is between the first `phase1` acceptors and the last `phase2`
                // acceptors.
                let first_of_last = acceptors - phase2;
                assert_eq!(
                    quorums_intersect(&model),
                    first_of_last < phase1,
                    "with quorums of {phase1} and {phase2} among {acceptors} acceptors"
                );
            }
        }
    }
}
