//! Sequence diagrams. A message and its reply are one step, so only the message has an arrow.

use super::action::Action;
use super::state::{REPLICAS, Role, State, peers};
use crate::paxos::arrow::arrow;
use quorate_spec::{Actor, Diagram};

pub(super) fn actors() -> Vec<Actor> {
    REPLICAS.map(|id| Actor::new(lane(id), "replica", id)).to_vec()
}

fn lane(id: u8) -> String {
    format!("r{id}")
}

/// The diagram of one step.
pub(super) fn picture(before: &State, action: Action, after: &State) -> Diagram {
    let kind = action.kind().0;
    let message = |kind: &str, from, to| arrow(kind, kind.to_owned(), &lane(from), &lane(to));
    let mut diagram = Diagram { kind: kind.to_owned(), ..Diagram::default() };

    let (actor, what) = match action {
        Action::Campaign { replica, .. } => {
            diagram.sends = peers(replica).map(|to| message("Prepare", replica, to)).collect();
            (replica, "campaigns with a new ballot".to_owned())
        }
        Action::Prepare { from, to } => {
            diagram.receives = Some(message(kind, from, to));
            (to, exchange_label(before, from, to, "promises", ", which now leads"))
        }
        Action::Heartbeat { from, to } => {
            diagram.sends = vec![message(kind, from, to)];
            let reply = exchange_label(before, from, to, "confirms", "");
            (from, format!("sends a heartbeat; replica {to} {reply}"))
        }
        Action::Timer { replica } => (replica, timer_label(before, replica, after).to_owned()),
        Action::EarlyTimeout { replica } => {
            diagram.fault = Some("timeout".to_owned());
            (replica, "times out early".to_owned())
        }
        Action::LinkDown { from, to } => {
            diagram.fault = Some("link-failure".to_owned());
            (from, format!("can no longer reach replica {to}"))
        }
    };
    Diagram { actor: Some(lane(actor)), label: format!("replica {actor} {what}"), ..diagram }
}

/// How the peer `to` answers the ballot of `from`. If it accepts, `agrees` is the verb and `success` the
/// outcome.
fn exchange_label(before: &State, from: u8, to: u8, agrees: &str, success: &str) -> String {
    let is_rejected = before.replica(from).promised < before.replica(to).promised;
    let (verb, outcome) = if is_rejected { ("rejects", ", which steps down") } else { (agrees, success) };
    let outcome = if before.is_up(to, from) { outcome } else { ", but the reply is lost" };
    format!("{verb} the ballot of replica {from}{outcome}")
}

/// The label of a `Timer` step, from the replica's roles before and after it.
fn timer_label(before: &State, replica: u8, after: &State) -> &'static str {
    match (before.replica(replica).role, after.replica(replica).role) {
        (Role::Leader, Role::PreCandidate) => "had no answer for a period, and steps down",
        (Role::Candidate, _) => "had no promise for a period, and gives up its campaign",
        (_, Role::PreCandidate) => "heard from no leader for a period",
        _ => "starts a new period of its election timer",
    }
}
