//! The reasons why a step of the code does not refine the model.

use super::Log;
use super::action::Action;
use super::state::{Acceptor, Ballot, Slot, State, Value};
use quorate_spec::words::only;

pub(super) fn refusal(model: &Log, state: &State, action: &Action) -> Option<String> {
    Some(match *action {
        Action::Prepare { ballot, .. } if state.owner.contains_key(&ballot) => {
            format!("ballot {} is started a second time", ballot.0)
        }
        Action::Promise { acceptor, ballot } => return of_acceptor(state, acceptor, "promises", ballot),
        Action::Accept { acceptor, ballot, .. } => return of_acceptor(state, acceptor, "votes at", ballot),
        Action::Propose { ballot, slot, value } => format!(
            "ballot {} proposes {value} in slot {}, but {}",
            ballot.0,
            slot.0,
            of_proposal(model, state, ballot, slot, value)?
        ),
        Action::Learn { learner, slot, value } => format!(
            "learner {} learns {value} in slot {}, {}",
            learner.0,
            slot.0,
            of_decision(model, state, slot, value)?
        ),
        Action::Decide { ballot, slot } => {
            let value = *state.proposed.get(&(ballot, slot))?;
            format!(
                "ballot {} decides {value} in slot {}, {}",
                ballot.0,
                slot.0,
                of_decision(model, state, slot, value)?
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

fn of_acceptor(state: &State, acceptor: Acceptor, does: &str, ballot: Ballot) -> Option<String> {
    if usize::from(acceptor.0) >= state.promised.len() {
        return Some(format!(
            "replica {} {does} a ballot, but it is an observer, which must neither campaign nor vote",
            acceptor.0
        ));
    }

    let objection = match state.believed(acceptor) {
        promised if promised > ballot => format!("it has already promised the higher ballot {}", promised.0),
        _ if !state.owner.contains_key(&ballot) => {
            "only the owner of this ballot may start it, and has not".to_owned()
        }
        _ => return None,
    };
    Some(format!("acceptor {} {does} ballot {}, but {objection}", acceptor.0, ballot.0))
}

fn of_proposal(model: &Log, state: &State, ballot: Ballot, slot: Slot, value: Value) -> Option<String> {
    let promisers = || state.promisers(ballot);
    if let Some(first) = state.proposed.get(&(ballot, slot)) {
        return Some(format!("it has already proposed {first} there"));
    }

    if promisers().count() < model.phase1.into() {
        return Some(format!(
            "that takes {} promises, and it was promised by {}",
            model.phase1,
            only("acceptor", promisers().map(|it| it.0))
        ));
    }

    if let Some(silent) = promisers().find(|it| slot < state.reports_from(*it, ballot)) {
        return Some(format!(
            "acceptor {} has compacted that slot into a snapshot, so its promise cannot report the votes \
             there, and no value may be proposed",
            silent.0
        ));
    }

    let ((highest, voted), by) =
        promisers().filter_map(|it| Some((state.report(it, slot, ballot)?, it))).max()?;
    (voted != value).then(|| {
        format!(
            "must adopt {voted}, the highest vote in its quorum (by acceptor {} at ballot {})",
            by.0, highest.0
        )
    })
}

fn of_decision(model: &Log, state: &State, slot: Slot, value: Value) -> Option<String> {
    let voters = |ballot: &Ballot| {
        Vec::from_iter(
            state.acceptors().filter(|it| state.vote(*it, slot, *ballot) == Some(value)).map(|it| it.0),
        )
    };

    let most = state.owner.keys().map(voters).max_by_key(Vec::len).unwrap_or_default();
    (most.len() < model.phase2.into()).then(|| {
        format!(
            "which takes {} votes at one ballot, but it has the vote of {}",
            model.phase2,
            only("acceptor", most)
        )
    })
}

pub(super) fn difference(expected: &State, found: &State) -> Option<String> {
    expected.acceptors().find_map(|acceptor| {
        let mut votes = expected.votes[usize::from(acceptor.0)].iter();
        if let Some(((slot, ballot), value)) =
            votes.find(|(at, value)| found.vote(acceptor, at.0, at.1) != Some(**value))
        {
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
