//! The reasons why a step of the code does not refine the model.

use super::Log;
use super::action::Action;
use super::state::{Acceptor, Ballot, Operation, Slot, State, Value};
use quorate_spec::words::{only, plural};

/// Why the model does not allow `action`, if the cause is a known one.
pub(super) fn refusal(model: &Log, state: &State, action: &Action) -> Option<String> {
    Some(match *action {
        Action::Prepare { ballot, .. } if state.owner.contains_key(&ballot) => {
            format!("ballot {} is started a second time", ballot.0)
        }
        Action::Promise { acceptor, ballot } => {
            return acceptor_objection(state, acceptor, "promises", ballot);
        }
        Action::Accept { acceptor, ballot, .. } => {
            return acceptor_objection(state, acceptor, "votes at", ballot);
        }
        Action::Propose { ballot, slot, value } => format!(
            "ballot {} proposes {value} in slot {}, but {}",
            ballot.0,
            slot.0,
            proposal_objection(model, state, ballot, slot, value)?
        ),
        Action::Learn { learner, slot, value } => format!(
            "learner {} learns {value} in slot {}, {}",
            learner.0,
            slot.0,
            decision_objection(model, state, slot, value)?
        ),
        Action::Decide { ballot, slot } => {
            let value = *state.proposed.get(&(ballot, slot))?;
            format!(
                "ballot {} decides {value} in slot {}, {}",
                ballot.0,
                slot.0,
                decision_objection(model, state, slot, value)?
            )
        }
        Action::Execute { replica, slot } if !state.decided.contains_key(&slot) => {
            format!("replica {} executes slot {}, which is not decided", replica.0, slot.0)
        }
        Action::Execute { replica, slot } => format!(
            "replica {} executes slot {}, but its next slot is {}",
            replica.0,
            slot.0,
            state.replicas.get(&replica)?.executed.0
        ),
        _ => return None,
    })
}

/// Why `acceptor` may not promise or vote at `ballot`; `None` if no known rule forbids it. `verb` names what
/// it does.
fn acceptor_objection(state: &State, acceptor: Acceptor, verb: &str, ballot: Ballot) -> Option<String> {
    if !state.has_acceptor(acceptor) {
        return Some(format!(
            "replica {} {verb} a ballot, but it is an observer, which must neither campaign nor vote",
            acceptor.0
        ));
    }

    let promised = state.believed(acceptor);
    let objection = if promised > ballot {
        format!("it has already promised the higher ballot {}", promised.0)
    } else if !state.owner.contains_key(&ballot) {
        "only the owner of this ballot may start it, and has not".to_owned()
    } else {
        return None;
    };
    Some(format!("acceptor {} {verb} ballot {}, but {objection}", acceptor.0, ballot.0))
}

/// The first rule of phase 2a that the proposal breaks, as a clause; `None` if it breaks no known one.
fn proposal_objection(
    model: &Log,
    state: &State,
    ballot: Ballot,
    slot: Slot,
    value: Value,
) -> Option<String> {
    let promisers = || state.promisers(ballot);
    if let Some(first) = state.proposed.get(&(ballot, slot)) {
        return Some(format!("it has already proposed {first} there"));
    }

    if promisers().count() < model.phase1.into() {
        return Some(format!(
            "that takes {} promises, and it was promised by {}",
            model.phase1,
            only("acceptor", promisers().map(|acceptor| acceptor.0))
        ));
    }

    if let Some(compacted) = promisers().find(|acceptor| slot < state.reports_from(*acceptor, ballot)) {
        return Some(format!(
            "acceptor {} has compacted that slot into a snapshot, so its promise cannot report the votes \
             there, and no value may be proposed",
            compacted.0
        ));
    }

    let ((highest, voted), voter) =
        promisers().filter_map(|acceptor| Some((state.report(acceptor, slot, ballot)?, acceptor))).max()?;
    (voted != value).then(|| {
        format!(
            "must adopt {voted}, the highest vote in its quorum (by acceptor {} at ballot {})",
            voter.0, highest.0
        )
    })
}

/// A clause that says that `value` lacks a quorum of votes at any one ballot; `None` if it has one.
fn decision_objection(model: &Log, state: &State, slot: Slot, value: Value) -> Option<String> {
    let voters = |ballot: &Ballot| -> Vec<u8> {
        let has_voted = |acceptor: &Acceptor| state.vote(*acceptor, slot, *ballot) == Some(value);
        state.acceptors().filter(has_voted).map(|acceptor| acceptor.0).collect()
    };

    let most_voters = state.owner.keys().map(voters).max_by_key(Vec::len).unwrap_or_default();
    (most_voters.len() < model.phase2.into()).then(|| {
        format!(
            "which takes {} votes at one ballot, but it has the vote of {}",
            model.phase2,
            only("acceptor", most_voters)
        )
    })
}

/// How the code's state `found` differs from the model's state `expected`.
pub(super) fn difference(expected: &State, found: &State) -> Option<String> {
    missing_write(expected, found).or_else(|| early_answer(expected, found))
}

/// A read that the code has answered, and that the model has only begun.
fn early_answer(expected: &State, found: &State) -> Option<String> {
    let is_answered = |state: &State, read: u8| state.answered().any(|call| call == Operation::Read(read));
    let (read, begun) = expected
        .reads
        .iter()
        .find(|(read, _)| is_answered(found, **read) && !is_answered(expected, **read))?;

    Some(format!(
        "read {read} is answered too early: {} confirmed that ballot {} still leads, and the read must see {}",
        only("acceptor", begun.confirmed.iter().map(|acceptor| acceptor.0)),
        begun.ballot.0,
        plural(begun.index.0, "executed slot")
    ))
}

/// A vote or a promise that is not on the code's disk.
fn missing_write(expected: &State, found: &State) -> Option<String> {
    expected.acceptors().find_map(|acceptor| {
        let mut votes = expected.votes[usize::from(acceptor.0)].iter();
        let missing =
            votes.find(|((slot, ballot), value)| found.vote(acceptor, *slot, *ballot) != Some(**value));
        if let Some(((slot, ballot), value)) = missing {
            return Some(format!(
                "acceptor {} has voted for {value} in slot {} at ballot {}, but even after this step its \
                 disk lacks that vote, so a crash would lose it",
                acceptor.0, slot.0, ballot.0
            ));
        }

        let promised = expected.promised(acceptor).0;
        let stored = found.promised(acceptor).0;
        (promised != stored).then(|| {
            format!(
                "acceptor {} has promised ballot {promised}, but its disk has ballot {stored}",
                acceptor.0
            )
        })
    })
}
