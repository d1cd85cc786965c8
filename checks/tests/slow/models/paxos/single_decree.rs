//! Searches of the single-decree model, which follows Lamport's TLA+ module `Paxos`.

use super::{all_agree, orbits, pinned, tier};
use quorate_model::paxos::single_decree::action::Action;
use quorate_model::paxos::single_decree::planted::Defect;
use quorate_model::paxos::single_decree::property::{agreement, integrity, quorums_intersect};
use quorate_model::paxos::single_decree::state::{Acceptor, Ballot, Proposer, Value, Vote};
use quorate_model::paxos::single_decree::{Paxos, scopes};
use stateright::Model;

#[test]
fn state_counts_match_the_tla_module() {
    let counts: Vec<_> = scopes::all()
        .iter()
        .map(|scope| (scope.name, pinned("paxos/single-decree", scope.name).states))
        .collect();
    assert_eq!(counts, [("two-ballots", 3_921), ("restart", 26_634), ("three-ballots", 185_369)]);
}

#[test]
fn two_and_three_ballots_have_443_and_17153_states_up_to_symmetry() {
    assert_eq!(orbits(&Paxos::new(), Paxos::canonical, Paxos::images), 443);
    assert_eq!(orbits(&Paxos { ballots: 3, ..Paxos::new() }, Paxos::canonical, Paxos::images), 17_153);
}

#[test]
fn stateright_agrees_in_every_scope() {
    all_agree("paxos/single-decree", tier().select(scopes::tiered()));
}

#[test]
fn counting_votes_across_ballots_breaks_agreement_with_four_ballots_in_20_steps() {
    let model = Paxos { ballots: 4, planted: Some(Defect::P15b), ..Paxos::new() };
    let vote = |ballot, value| Vote { ballot: Ballot(ballot), value: Value(value) };
    let prepare = |ballot| Action::Prepare { ballot: Ballot(ballot), proposer: Proposer(ballot % 2) };
    let promise = |acceptor, ballot| Action::Promise {
        acceptor: Acceptor(acceptor),
        ballot: Ballot(ballot),
        proposer: Proposer(ballot % 2),
    };
    let propose =
        |ballot, value| Action::Propose { proposer: Proposer(ballot % 2), vote: vote(ballot, value) };
    let accept = |acceptor, ballot, value| Action::Accept {
        acceptor: Acceptor(acceptor),
        proposer: Proposer(ballot % 2),
        vote: vote(ballot, value),
    };
    let run = [
        // Acceptors 1 and 2 promise ballots 0, 1 and 2 before any vote, so each of these ballots may propose any value.
        [prepare(0), promise(1, 0), promise(2, 0), propose(0, 1)],
        [prepare(1), promise(1, 1), promise(2, 1), propose(1, 2)],
        [prepare(2), promise(1, 2), promise(2, 2), propose(2, 1)],
        // Acceptor 0 has promised nothing and votes at ballots 0 and 1; acceptor 2 votes at ballot 2.
        [prepare(3), promise(1, 3), accept(0, 0, 1), accept(2, 2, 1)],
        // Of the promises for ballot 3, one reports no vote and the other the vote at ballot 1. In the end,
        // values 1 and 2 each have votes from two acceptors.
        [accept(0, 1, 2), promise(0, 3), propose(3, 2), accept(1, 3, 2)],
    ];
    let mut state = model.init_states().remove(0);
    for (number, action) in (1..).zip(run.into_iter().flatten()) {
        assert!(agreement(&model, &state).is_ok(), "agreement is already violated before step {number}");
        state = model
            .next_state(&state, action)
            .unwrap_or_else(|| panic!("step {number}: {action:?} is not enabled"));
    }
    assert_eq!(
        agreement(&model, &state),
        Err("the learner learns values 1 and 2 without 2 votes for the same value at one ballot".to_owned())
    );
    assert!(!integrity(&model, &state));
}

#[test]
fn quorums_of_more_than_half_intersect_and_no_smaller_ones_do() {
    for acceptors in 1..=9 {
        for quorum in 1..=acceptors {
            let model = Paxos { acceptors, quorum, ..Paxos::new() };
            assert_eq!(
                quorums_intersect(&model),
                quorum > acceptors / 2,
                "with quorums of {quorum} among {acceptors} acceptors"
            );
        }
    }
}
