//! Claims about the history that clients observe.

use crate::paxos::log::Log;
use crate::paxos::log::state::{Call, Operation, State};
use quorate_flat::Set;
use quorate_spec::words::plural;
use quorate_spec::{Claims, Reason};

/// Adds the claim about client histories, if clients are answered.
pub(super) fn claims(model: &Log, claims: &mut Claims<Log>) {
    if model.executes() && model.commands > 0 && model.slots + u64::from(model.reads) > 1 {
        claims
            .always("PX-S17", "client histories are linearizable", linearizable)
            .when(two_answers_are_given);
    }
}

/// PX-S17: the client calls are linearizable as operations on a counter (Herlihy and Wing, *Linearizability*
/// §2).
///
/// There must be an order of the calls in which every answered call precedes all calls that began after its
/// answer. The order contains every answered call, and may contain pending commands. All answers to one call
/// must be equal.
pub fn linearizable(_: &Log, state: &State) -> Result<(), Reason> {
    let calls: Vec<_> = state.calls.iter().map(|(operation, call)| (*operation, call)).collect();
    if can_follow(&calls, &Set::new(), 0) { Ok(()) } else { Err(contradiction(&calls)) }
}

/// Explains a violation. It reports the first call whose replies differ from each other, or are impossible
/// for the number of commands.
fn contradiction(calls: &[(Operation, &Call)]) -> Reason {
    let is_command = |operation: &&Operation| matches!(operation, Operation::Command(_));
    for (operation, call) in calls {
        // A reply counts the commands that ran before the call. That is at least those answered before it
        // began, and at most all other commands.
        let answered_before = call.after.iter().filter(is_command).count() as u64;
        let others = calls.iter().map(|(other, _)| other).filter(|other| *other != operation);
        let other_commands = others.filter(is_command).count() as u64;
        let mut answers = call.answers.values();
        let Some(first) = answers.next() else { continue };

        let reason = match answers.find(|other| *other != first) {
            Some(other) => format!("{operation} returned {first} and then {other}"),
            None if *first < answered_before => {
                format!(
                    "{operation} sees {}, but {} had been answered before it began",
                    plural(first, "executed command"),
                    plural(answered_before, "command")
                )
            }
            None if *first > other_commands => {
                format!(
                    "a reply to {operation} says that {} ran before it, but clients have submitted {}",
                    plural(first, "command"),
                    plural(other_commands, "other command")
                )
            }
            None => continue,
        };
        return Reason::new(reason).refuses(operation.to_string());
    }
    Reason::new("no order of the calls explains their replies")
}

/// Whether the remaining calls can extend a partial linearization. `done` holds the calls that are already
/// ordered, and `count` is the counter's value after them.
fn can_follow(calls: &[(Operation, &Call)], done: &Set<Operation>, count: u64) -> bool {
    let mut remaining = calls.iter().filter(|(operation, _)| !done.contains(operation));
    // Pending calls need not take effect, so the order is complete without them.
    if remaining.clone().all(|(_, call)| call.answers.is_empty()) {
        return true;
    }

    remaining.any(|(operation, call)| {
        let respects_real_time = call.after.is_subset(done);
        let explains_replies = call.answers.values().all(|answer| *answer == count);
        if !respects_real_time || !explains_replies {
            return false;
        }

        let next_done = done.iter().chain([operation]).copied().collect();
        let next_count = match operation {
            Operation::Command(_) => count + 1,
            Operation::Read(_) => count,
        };
        can_follow(calls, &next_done, next_count)
    })
}

/// Whether at least two replies have been given, to the same call or to different calls.
fn two_answers_are_given(_: &Log, state: &State) -> bool {
    state.calls.values().map(|call| call.answers.len()).sum::<usize>() > 1
}
