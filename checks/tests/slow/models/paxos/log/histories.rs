//! The check of client histories: linearizable ones pass, and others fail.

use quorate_model::paxos::log::Log;
use quorate_model::paxos::log::property::linearizable;
use quorate_model::paxos::log::state::Operation::{self, Command, Read};
use quorate_model::paxos::log::state::{Call, Slot, State};

/// Whether a history is linearizable. Each element is a call, the calls that completed before it began, and
/// its replies.
fn fits(history: &[(Operation, &[Operation], &[u64])]) -> bool {
    let mut state = State::new(3, 0);
    for (operation, after, answers) in history {
        let after = after.iter().copied().collect();
        let answers = (0..).map(Slot).zip(answers.iter().copied()).collect();
        state.calls.insert(*operation, Call { after, answers });
    }
    linearizable(&Log::reads(), &state).is_ok()
}

#[test]
fn concurrent_calls_may_be_linearized_in_either_order() {
    assert!(fits(&[(Command(1), &[], &[0]), (Read(1), &[], &[0])]));
    assert!(fits(&[(Command(1), &[], &[0]), (Read(1), &[], &[1])]));
    assert!(fits(&[(Command(1), &[], &[1]), (Command(2), &[], &[0])]));
    assert!(!fits(&[(Command(1), &[], &[0]), (Command(2), &[], &[0])]), "two commands cannot both be first");
}

#[test]
fn a_call_sees_every_command_answered_before_it() {
    assert!(fits(&[(Command(1), &[], &[0]), (Read(1), &[Command(1)], &[1])]));
    assert!(!fits(&[(Command(1), &[], &[0]), (Read(1), &[Command(1)], &[0])]), "a stale read");
    assert!(
        !fits(&[(Read(1), &[], &[1]), (Command(1), &[Read(1)], &[0])]),
        "a read cannot see a command that began after it returned"
    );
    let two_reads = |first, second| {
        fits(&[(Command(1), &[], &[]), (Read(1), &[], &[first]), (Read(2), &[Read(1)], &[second])])
    };
    assert!(two_reads(0, 1));
    assert!(!two_reads(1, 0), "the second read cannot see less than the first");
}

#[test]
fn a_pending_command_may_have_taken_effect_and_a_pending_read_does_nothing() {
    assert!(fits(&[(Command(1), &[], &[]), (Read(1), &[], &[1])]));
    assert!(fits(&[(Command(1), &[], &[]), (Read(1), &[], &[0])]));
    assert!(
        !fits(&[(Command(1), &[], &[]), (Read(1), &[], &[2])]),
        "a read cannot count two commands when there is only one"
    );
    assert!(!fits(&[(Read(2), &[], &[]), (Read(1), &[], &[1])]));
    assert!(fits(&[]));
}

#[test]
fn both_replies_to_a_retried_command_must_be_equal() {
    assert!(fits(&[(Command(1), &[], &[0, 0]), (Command(2), &[], &[1])]));
    assert!(!fits(&[(Command(1), &[], &[0, 1])]));
    assert!(!fits(&[(Command(1), &[], &[1, 1])]), "a lone command must return 0");
}
