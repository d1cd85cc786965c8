//! Claims about the replicas that execute, and about their snapshots.

use super::chosen;
use crate::paxos::log::Log;
use crate::paxos::log::state::{Object, Operation, Slot, Snapshot, State, Value};
use quorate_flat::{Map, Set};
use quorate_spec::words::{list, named, or_none, plural};
use quorate_spec::{Claims, Violation, property};

/// Adds the claims about executed commands, if any replica executes.
pub(super) fn claims(model: &Log, claims: &mut Claims<Log>) {
    if !model.executes() {
        return;
    }

    claims
        .always(
            "PX-S13",
            "executed prefix: every replica has executed the chosen log in order, without a gap",
            executed_prefix,
        )
        .because(why_no_prefix)
        .when(something_is_executed);
    if model.commands > 0 && model.slots > 1 {
        claims
            .always(
                "PX-S14",
                "exactly once: a command takes effect at most once, and every reply to it is the same",
                exactly_once,
            )
            .because(why_not_once)
            .when(a_command_is_executed_again)
            .sometimes(
                "PX-R8",
                "a retried command is answered: it had already taken effect in an earlier slot",
                a_retry_is_answered,
            );
    }

    if model.snapshots {
        claims
            .always(
                "PX-S15",
                "exact snapshots: a snapshot at slot i is the state after i slots, client table included",
                snapshot_exact,
            )
            .because(why_not_exact)
            .when(a_snapshot_holds_a_command)
            .sometimes("PX-R6", "a snapshot is installed", a_snapshot_is_installed);
    }
}

/// PX-S13: replicas execute the chosen commands in slot order without a gap, so they agree (*Paxos Made
/// Moderately Complex* §2.1, invariants R1 to R3). The chosen commands are derived from the votes, not from
/// the leaders' messages.
pub fn executed_prefix(model: &Log, state: &State) -> bool {
    let chosen = chosen_log(model, state);
    state.replicas.values().all(|execution| {
        let contiguous = (0..execution.executed.0).all(|slot| chosen.contains_key(&Slot(slot)));
        contiguous
            && distinct(execution.object.applied.iter().copied()) == commands(&chosen, execution.executed)
    })
}

/// PX-S14. *Paxos Made Moderately Complex* §2.1: a command that is decided in several slots takes effect only in the
/// first of them. Every reply to it is the result of that execution.
pub fn exactly_once(model: &Log, state: &State) -> bool {
    let once = state.replicas.values().all(|execution| {
        let applied = &execution.object.applied;
        distinct(applied.iter().copied()).len() == applied.len()
    });

    // The reply to a command is its position among the distinct commands of the whole log.
    let order = commands(&chosen_log(model, state), Slot(u64::MAX));
    let replied_as_executed = state.calls.iter().all(|(operation, call)| match operation {
        Operation::Command(command) => {
            let first = order.iter().position(|executed| executed == command).map(|index| index as u64);
            call.answers.values().all(|reply| Some(*reply) == first)
        }
        Operation::Read(_) => true,
    });

    once && replied_as_executed
}

/// PX-S15. Chandra et al., *Paxos Made Live* §5.5: a snapshot has a fixed position in the log. The client table is part
/// of the state; without it, a command from before the snapshot would take effect again after it.
pub fn snapshot_exact(model: &Log, state: &State) -> bool {
    let chosen = chosen_log(model, state);
    snapshots(state).all(|snapshot| {
        let applied = commands(&chosen, snapshot.upto);
        let table = (0..).zip(&applied).map(|(reply, command)| (*command, reply)).collect();
        snapshot.object == Object { applied, table }
    })
}

/// PX-R6: some replica has installed another replica's snapshot.
pub fn a_snapshot_is_installed(_: &Log, state: &State) -> bool {
    state.replicas.values().any(|execution| execution.installed > Slot(0))
}

/// PX-R8: a retried command is answered from its second slot, after it took effect in an earlier slot.
pub fn a_retry_is_answered(model: &Log, state: &State) -> bool {
    let chosen = chosen_log(model, state);
    let first = |value| chosen.iter().find(|(_, other)| **other == value).map(|(slot, _)| *slot);
    state.calls.iter().any(|(operation, call)| {
        let Operation::Command(command) = operation else { return false };
        call.answers.keys().any(|slot| first(Value::Command(*command)).is_some_and(|first| first < *slot))
    })
}

/// The chosen values, by slot.
fn chosen_log(model: &Log, state: &State) -> Map<Slot, Value> {
    chosen(model, state).collect()
}

/// The distinct chosen commands in slot order, up to slot `upto` or the first gap in the log.
fn commands(chosen: &Map<Slot, Value>, upto: Slot) -> Vec<u8> {
    let contiguous = (0..upto.0).map_while(|slot| chosen.get(&Slot(slot)));
    distinct(contiguous.filter_map(|value| match value {
        Value::Noop => None,
        Value::Command(command) => Some(*command),
    }))
}

/// The elements without repetitions, in order of their first occurrence.
fn distinct(commands: impl Iterator<Item = u8>) -> Vec<u8> {
    let mut seen = Set::new();
    commands.filter(|command| seen.insert(*command)).collect()
}

fn snapshots(state: &State) -> impl Iterator<Item = &Snapshot> {
    let stored = state.replicas.values().filter_map(|execution| execution.snapshot.as_ref());
    state.snapshots.iter().chain(stored)
}

fn something_is_executed(_: &Log, state: &State) -> bool {
    state
        .replicas
        .values()
        .any(|execution| execution.executed > Slot(0) || !execution.object.applied.is_empty())
}

/// Whether some replica has executed two slots that hold the same command.
fn a_command_is_executed_again(model: &Log, state: &State) -> bool {
    let chosen = chosen_log(model, state);
    state.replicas.values().any(|execution| {
        let executed = chosen.range(..execution.executed);
        let commands = executed.filter(|(_, value)| **value != Value::Noop).map(|(_, value)| value);
        commands.clone().count() > commands.collect::<Set<_>>().len()
    })
}

fn a_snapshot_holds_a_command(_: &Log, state: &State) -> bool {
    snapshots(state).any(|snapshot| !snapshot.object.applied.is_empty())
}

/// Explains a violation of PX-S13 (every replica has executed the chosen log in order, without a gap).
fn why_no_prefix(run: &Violation<Log>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    let chosen = chosen_log(model, state);
    state.replicas.iter().find_map(|(replica, execution)| {
        if let Some(gap) = (0..execution.executed.0).find(|slot| !chosen.contains_key(&Slot(*slot))) {
            return Some(format!(
                "replica {} has executed the log through slot {}, but no value in slot {gap} has the votes \
                 of {} acceptors",
                replica.0,
                execution.executed.0 - 1,
                model.phase2
            ));
        }

        let applied = distinct(execution.object.applied.iter().copied());
        let expected = commands(&chosen, execution.executed);
        if applied == expected {
            return None;
        }

        let replica = replica.0;
        // The cause may be a violation of agreement, which is the more useful report.
        for slot in 0..execution.executed.0 {
            let in_slot = super::chosen(model, state).filter(|(chosen_in, _)| *chosen_in == Slot(slot));
            let values: Vec<Value> = in_slot.map(|(_, value)| value).collect();
            if values.len() > 1 {
                let values = list(values);
                return Some(format!(
                    "replica {replica} has executed slot {slot}, but now both {values} are chosen there"
                ));
            }
        }

        Some(format!(
            "replica {replica} counts {} as executed, and its state contains {}, but the chosen log up to \
             there has {}",
            plural(execution.executed.0, "slot"),
            named("command", applied),
            named("command", expected)
        ))
    })
}

/// Explains a violation of PX-S14 (a command takes effect at most once, and every reply to it is the same).
fn why_not_once(run: &Violation<Log>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    for (replica, execution) in &state.replicas {
        if let Err(twice) = property::uniqueness("command", &execution.object.applied) {
            return Some(format!("{twice} among the commands that took effect at replica {}", replica.0));
        }
    }

    let order = commands(&chosen_log(model, state), Slot(u64::MAX));
    state.calls.iter().find_map(|(operation, call)| {
        let Operation::Command(command) = operation else { return None };
        let first = order.iter().position(|other| other == command).map(|index| index as u64);
        let reply = call.answers.values().find(|reply| Some(**reply) != first)?;
        Some(format!(
            "{operation} is answered with {reply}, but the result of its first execution is {}",
            or_none(first)
        ))
    })
}

/// Explains a violation of PX-S15 (a snapshot at slot i is the state after i slots, client table included).
fn why_not_exact(run: &Violation<Log>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    snapshots(state).find_map(|Snapshot { upto, object }| {
        let expected = commands(&chosen_log(model, state), *upto);
        let name = format!("the snapshot of the state after {}", plural(upto.0, "slot"));
        if object.applied != expected {
            return Some(format!(
                "{name} contains {}, but the log up to there has {}",
                named("command", &object.applied),
                named("command", expected)
            ));
        }

        // The reply to a command is the number of commands before it.
        let expected_table: Map<u8, u64> = expected.iter().copied().zip(0..).collect();
        if object.table == expected_table {
            return None;
        }

        let replies = list(
            object.table.iter().map(|(command, reply)| format!("the reply {reply} to command {command}")),
        );
        Some(format!(
            "{name} contains {}, but its client table, which detects retries, has {replies}",
            named("command", expected)
        ))
    })
}
