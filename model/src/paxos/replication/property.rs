//! The claims.

use super::Replication;
use super::state::{Client, Slot, State};
use quorate_spec::Claims;

pub(super) fn claims(claims: &mut Claims<Replication>) {
    claims
        .leads_to("PX-L1-fair", "with a stable leader, a submitted command is chosen", is_waiting, is_chosen)
        .leads_to("PX-L2-fair", "every hole below a chosen slot is filled", has_hole, |model, state| {
            !has_hole(model, state)
        })
        .leads_to("PX-L7-fair", "every request is answered", is_waiting, is_answered);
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
