//! The claims.

use super::Replication;
use super::state::{Client, Slot, State};
use quorate_spec::{Claims, Violation};

/// Adds the claims, each with its id and its statement.
pub(super) fn claims(claims: &mut Claims<Replication>) {
    claims
        .leads_to("PX-L1-fair", "with a stable leader, a submitted command is chosen", is_waiting, is_chosen)
        .because(why_waiting)
        .leads_to("PX-L2-fair", "every hole below a chosen slot is filled", has_hole, |model, state| {
            !has_hole(model, state)
        })
        .because(why_hole)
        .leads_to("PX-L7-fair", "every request is answered", is_waiting, is_answered)
        .because(why_waiting);
}

fn is_waiting(_: &Replication, state: &State) -> bool {
    state.client == Client::Waiting
}

/// The goal of PX-L1-fair. *Paxos Made Simple* §2.4.
fn is_chosen(_: &Replication, state: &State) -> bool {
    state.command.is_some_and(|slot| state.log[usize::from(slot)] == Slot::Chosen)
}

/// The premise of PX-L2-fair: a chosen slot cannot be executed. *Paxos Made Simple* §3.
fn has_hole(_: &Replication, state: &State) -> bool {
    state.log[state.executed()..].contains(&Slot::Chosen)
}

/// The goal of PX-L7-fair.
fn is_answered(_: &Replication, state: &State) -> bool {
    state.client == Client::Answered
}

/// Why the leader has not got `slot` chosen.
fn unchosen(state: &State, slot: usize) -> &'static str {
    if state.log[slot] == Slot::Proposed {
        "the leader never receives a quorum of votes for it"
    } else {
        "the leader never proposes a value for it"
    }
}

/// Explains a violation of PX-L2-fair (every hole below a chosen slot is filled).
fn why_hole(run: &Violation<Replication>) -> Option<String> {
    let state = run.last;
    let hole = state.executed();
    let chosen = state.log.iter().rposition(|slot| *slot == Slot::Chosen)?;
    Some(format!("slot {chosen} is chosen, but slot {hole} stays a hole: {}", unchosen(state, hole)))
}

/// Explains a violation of PX-L1-fair (with a stable leader, a submitted command is chosen) or PX-L7-fair
/// (every request is answered).
fn why_waiting(run: &Violation<Replication>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    Some(match state.command.map(usize::from) {
        None => "the client's command never gets a slot".to_owned(),
        Some(slot) if !is_chosen(model, state) => {
            format!("the client's command has slot {slot}, but {}", unchosen(state, slot))
        }
        Some(slot) if state.is_command_executed() => format!(
            "the client's command in slot {slot} was executed {}, but no reply ever reaches the client",
            run.when(State::is_command_executed)
        ),
        Some(slot) => format!(
            "the client's command is chosen in slot {slot}, but waits for slot {}: {}",
            state.executed(),
            unchosen(state, state.executed())
        ),
    })
}
