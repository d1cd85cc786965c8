//! The properties of the model.

mod reason;

use super::Agreed;
use super::action::Action;
use super::state::{Applied, Call, Client, CommandId, Entry, Index, Read, State};
use quorate_spec::{Claims, Reason};

/// Adds the claims that apply to the configured model.
pub(super) fn claims(model: &Agreed, claims: &mut Claims<Agreed>) {
    claims
        .always_step(
            "PX-S4",
            "stability: an ordered entry keeps its index, and a server goes back only after a crash",
            stability,
        )
        .because(reason::stability)
        .when_step(log_is_not_empty)
        .always(
            "PX-S13",
            "executed prefix: every server has applied a prefix of the agreed log",
            executed_prefix,
        )
        .because(reason::executed_prefix)
        .when(something_is_applied)
        .always(
            "PX-S14",
            "exactly once: a command takes effect at most once, and every reply to it is the same",
            exactly_once,
        )
        .because(reason::exactly_once)
        .when(a_command_is_ordered)
        .sometimes("PX-R8", "a retried command is answered: the first reply was lost", a_retry_is_answered);
    if model.snapshots {
        claims
            .always(
                "PX-S15",
                "exact snapshots: a snapshot at index i is the state after exactly i entries",
                snapshot_exact,
            )
            .because(reason::snapshot_exact)
            .when(a_snapshot_is_installed)
            .sometimes("PX-R6", "a snapshot is installed", a_snapshot_is_installed);
    }

    if model.evictions > 0 {
        claims
            .always(
                "PX-S25",
                "no command of a client takes effect after the client is evicted",
                evicted_for_good,
            )
            .because(reason::evicted_for_good)
            .when(a_client_is_evicted)
            .sometimes(
                "PX-R9",
                "an evicted client is refused although its command is in the log",
                refused_unknowing,
            );
    }

    if model.reads > 0 {
        claims
            .always(
                "PX-S17",
                "client histories are linearizable: a read reflects every reply sent before the read began",
                reads_see_answers,
            )
            .because(reason::reads_see_answers)
            .when(a_read_has_to_see_something);
    }
}

/// PX-S4. *Paxos Made Simple* §2.1: what was chosen stays chosen.
pub fn stability(_: &Agreed, before: &State, action: &Action, after: &State) -> bool {
    let never_decreases = |(before, after): (&Applied, &Applied)| before.upto <= after.upto;
    let is_crash = matches!(action, Action::Restart { .. });
    after.order.starts_with(&before.order)
        && (is_crash || before.servers.iter().zip(&after.servers).all(never_decreases))
}

/// PX-S13. *Paxos Made Moderately Complex* §2.1: all replicas perform the same commands in the same order.
pub fn executed_prefix(_: &Agreed, state: &State) -> bool {
    state.servers.iter().all(|applied| state.order.starts_with(&applied.entries))
}

/// PX-S14. *Paxos Made Moderately Complex* §2.1; *Viewstamped Replication Revisited* §4.1: the client table.
pub fn exactly_once(_: &Agreed, state: &State) -> bool {
    let occurs_once = |(index, entry)| !state.order[..index].contains(entry);
    let replies_match_first_execution =
        |(id, call): (&CommandId, &Call)| call.answers.iter().all(|answer| state.place(*id) == Some(*answer));
    state.order.iter().enumerate().all(occurs_once) && state.calls.iter().all(replies_match_first_execution)
}

/// PX-S15. *Paxos Made Live* §5.5: a snapshot is consistent with its position in the log.
pub fn snapshot_exact(_: &Agreed, state: &State) -> bool {
    state.servers.iter().all(|applied| applied.entries.len() as u64 == applied.upto.0)
}

/// PX-S17: a read reflects every reply that was sent before the read began (Ongaro, *Consensus: Bridging
/// Theory and Practice* §6.4). Commands are totally ordered, so this suffices for linearizability (Herlihy
/// and Wing, *Linearizability* §2).
pub fn reads_see_answers(_: &Agreed, state: &State) -> Result<(), Reason> {
    // `answer` is the length of the log that the read saw, and `covers` the length that it had to see.
    let misses = |read: &Read| read.answer.is_some_and(|answer| answer < read.covers);
    let Some((id, read)) = state.reads.iter().find(|(_, read)| misses(read)) else { return Ok(()) };

    let shown = read.answer.unwrap_or_default().0;
    let covers = read.covers.0;
    let why =
        format!("read {} sees {shown} entries, but replies had revealed {covers} before it began", id.0);
    Err(Reason::new(why).refuses(format!("read {}", id.0)))
}

/// PX-S25. Ongaro, *Consensus: Bridging Theory and Practice* §6.3: a command of an expired session is not executed.
pub fn evicted_for_good(_: &Agreed, state: &State) -> bool {
    let eviction_index = |client: Client| state.order.iter().position(|entry| *entry == Entry::Evict(client));
    (0..).zip(&state.order).all(|(index, entry)| match entry {
        Entry::Command(id) => eviction_index(id.client).is_none_or(|eviction| index < eviction),
        Entry::Evict(_) => true,
    })
}

/// PX-R6: some server's state is based on a snapshot.
pub fn a_snapshot_is_installed(_: &Agreed, state: &State) -> bool {
    state.servers.iter().any(|applied| applied.installed > Index(0))
}

/// PX-R8: a command gets a reply although one of its attempts was lost.
pub fn a_retry_is_answered(_: &Agreed, state: &State) -> bool {
    state.calls.values().any(|call| call.lost && !call.answers.is_empty())
}

/// PX-R9: an evicted client is refused, and so cannot find out that its command took effect.
pub fn refused_unknowing(_: &Agreed, state: &State) -> bool {
    let unknown = |(id, call): (&CommandId, &Call)| {
        call.refused && call.answers.is_empty() && state.place(*id).is_some()
    };
    state.calls.iter().any(unknown)
}

fn log_is_not_empty(_: &Agreed, before: &State, _: &Action, _: &State) -> bool {
    !before.order.is_empty()
}

fn something_is_applied(_: &Agreed, state: &State) -> bool {
    state.servers.iter().any(|applied| applied.upto > Index(0))
}

fn a_command_is_ordered(_: &Agreed, state: &State) -> bool {
    state.order.iter().any(|entry| matches!(entry, Entry::Command(_)))
}

fn a_client_is_evicted(_: &Agreed, state: &State) -> bool {
    state.order.iter().any(|entry| matches!(entry, Entry::Evict(_)))
}

fn a_read_has_to_see_something(_: &Agreed, state: &State) -> bool {
    state.reads.values().any(|read| read.answer.is_some() && read.covers > Index(0))
}
