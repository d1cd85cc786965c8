//! The claims.

use super::Agreed;
use super::action::Action;
use super::state::{Applied, Call, Client, CommandId, Entry, Index, Read, State};
use quorate_spec::{Claims, Reason};

/// Makes the claims that the model as configured can be put to.
pub(super) fn claims(model: &Agreed, claims: &mut Claims<Agreed>) {
    claims
        .always_step(
            "PX-S4",
            "stability: what has a place keeps it, and no server goes back but by a crash",
            stability,
        )
        .when_step(something_has_a_place)
        .always(
            "PX-S13",
            "executed prefix: what a server has applied is the beginning of the order",
            executed_prefix,
        )
        .when(something_is_applied)
        .always(
            "PX-S14",
            "exactly once: a command takes effect at most once, and every answer to it is the same",
            exactly_once,
        )
        .when(a_command_has_a_place)
        .sometimes("PX-R8", "a retry is answered: the first answer was lost", a_retry_is_answered);
    if model.snapshots {
        claims
            .always("PX-S15", "a snapshot is exact: it is the state after its entries", snapshot_exact)
            .when(a_snapshot_is_installed)
            .sometimes("PX-R6", "a snapshot is installed", a_snapshot_is_installed);
    }
    if model.evictions > 0 {
        claims
            .always("PX-S25", "nothing that a client asked takes effect after its eviction", evicted_for_good)
            .when(a_client_is_evicted)
            .sometimes("PX-R9", "a client is refused, although its command stands", refused_unknowing);
    }
    if model.reads > 0 {
        claims
            .always(
                "PX-S17",
                "client histories are linearizable: a read sees all that was answered before it was asked",
                reads_see_answers,
            )
            .when(a_read_has_to_see_something);
    }
}

/// PX-S4. *Paxos Made Simple* §2.1: what was chosen stays chosen.
pub fn stability(_: &Agreed, before: &State, action: &Action, after: &State) -> bool {
    let goes_on = |(before, after): (&Applied, &Applied)| before.upto <= after.upto;
    let is_crash = matches!(action, Action::Restart { .. });
    after.order.starts_with(&before.order)
        && (is_crash || before.servers.iter().zip(&after.servers).all(goes_on))
}

/// PX-S13. *Paxos Made Moderately Complex* §2.1: all replicas perform the same commands in the same order.
pub fn executed_prefix(_: &Agreed, state: &State) -> bool {
    state.servers.iter().all(|applied| state.order.starts_with(&applied.entries))
}

/// PX-S14. *Paxos Made Moderately Complex* §2.1; *Viewstamped Replication Revisited* §4.1: the client table.
pub fn exactly_once(_: &Agreed, state: &State) -> bool {
    let stand_once = |(at, entry)| !state.order[..at].contains(entry);
    let are_first = |(stamp, call): (&CommandId, &Call)| {
        call.answers.iter().all(|answer| state.place(*stamp) == Some(*answer))
    };
    state.order.iter().enumerate().all(stand_once) && state.calls.iter().all(are_first)
}

/// PX-S15. *Paxos Made Live* §5.5: a snapshot is consistent with its place in the log.
pub fn snapshot_exact(_: &Agreed, state: &State) -> bool {
    state.servers.iter().all(|applied| applied.entries.len() as u64 == applied.upto.0)
}

/// PX-S17. Ongaro, *Consensus: Bridging Theory and Practice* §6.4. With one order for all, this is what linearizability
/// asks of a read (Herlihy and Wing, *Linearizability* §2).
pub fn reads_see_answers(_: &Agreed, state: &State) -> Result<(), Reason> {
    let misses = |read: &Read| read.answer.is_some_and(|answer| answer < read.covers);
    let Some((id, read)) = state.reads.iter().find(|(_, read)| misses(read)) else { return Ok(()) };
    let (shown, covers) = (read.answer.unwrap_or_default().0, read.covers.0);
    let why = format!("read {} shows {shown} entries, and {covers} were shown before it was asked", id.0);
    Err(Reason::new(why).refuses(format!("read {}", id.0)))
}

/// PX-S25. Ongaro, *Consensus: Bridging Theory and Practice* §6.3: a command of an expired session is not executed.
pub fn evicted_for_good(_: &Agreed, state: &State) -> bool {
    let ended = |client: Client| state.order.iter().position(|entry| *entry == Entry::Evict(client));
    (0..).zip(&state.order).all(|(at, entry)| match entry {
        Entry::Command(stamp) => ended(stamp.client).is_none_or(|end| at < end),
        Entry::Evict(_) => true,
    })
}

/// PX-R6.
pub fn a_snapshot_is_installed(_: &Agreed, state: &State) -> bool {
    state.servers.iter().any(|applied| applied.installed > Index(0))
}

/// PX-R8.
pub fn a_retry_is_answered(_: &Agreed, state: &State) -> bool {
    state.calls.values().any(|call| call.lost && !call.answers.is_empty())
}

/// PX-R9. The client cannot find out what became of its command.
pub fn refused_unknowing(_: &Agreed, state: &State) -> bool {
    let unknown = |(stamp, call): (&CommandId, &Call)| {
        call.refused && call.answers.is_empty() && state.place(*stamp).is_some()
    };
    state.calls.iter().any(unknown)
}

fn something_has_a_place(_: &Agreed, before: &State, _: &Action, _: &State) -> bool {
    !before.order.is_empty()
}

fn something_is_applied(_: &Agreed, state: &State) -> bool {
    state.servers.iter().any(|applied| applied.upto > Index(0))
}

fn a_command_has_a_place(_: &Agreed, state: &State) -> bool {
    state.order.iter().any(|entry| matches!(entry, Entry::Command(_)))
}

fn a_client_is_evicted(_: &Agreed, state: &State) -> bool {
    state.order.iter().any(|entry| matches!(entry, Entry::Evict(_)))
}

fn a_read_has_to_see_something(_: &Agreed, state: &State) -> bool {
    state.reads.values().any(|read| read.answer.is_some() && read.covers > Index(0))
}
