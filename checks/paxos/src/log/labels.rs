//! The words for the core's requests, messages and responses in a trace.

use super::core::Part;
use quorate_core::paxos::{Message, Request, Response, Value};

/// A short label for a request.
pub fn ask<C: std::fmt::Display>(request: &Request<C>) -> String {
    match request {
        Request::Submit(command) => format!("submit {command}"),
        Request::Confirm => "read".to_owned(),
        Request::Transfer { to } => format!("let replica {to} lead"),
        Request::Stop => "stop".to_owned(),
    }
}

/// A short label for a message: its kind, with its ballot or slot. The label of a promise also lists the
/// ballots of the votes that it reports.
pub fn call<C, S>(message: &Message<C, S>) -> String {
    match message {
        Message::Prepare { ballot, .. } => format!("Prepare {ballot}"),
        Message::Promise { ballot, first, accepted, .. } => {
            let votes = (0..).zip(accepted).filter_map(|(at, vote)| Some((first.after(at), vote.as_ref()?)));
            let votes = votes.map(|(slot, vote)| format!("slot {slot} at {}", vote.ballot));
            let votes: Vec<String> = votes.collect();
            let report = if votes.is_empty() { "no vote".to_owned() } else { votes.join(", ") };
            format!("Promise {ballot} ({report})")
        }
        Message::Reject { promised } => format!("Reject, promised {promised}"),
        Message::Accept { ballot, first, .. } => format!("Accept {ballot} slot {first}"),
        Message::Accepted { ballot, upto } => format!("Accepted {ballot} up to {upto}"),
        Message::Commit { chosen, .. } => format!("Commit up to {chosen}"),
        Message::CatchUp { from } => format!("CatchUp from {from}"),
        Message::Learn { first, .. } => format!("Learn from {first}"),
        Message::Snapshot { upto, at, of, .. } => format!("Snapshot up to {upto}, chunk {at} of {of}"),
        Message::Fetch { upto, at, .. } => format!("Fetch snapshot up to {upto} from chunk {at}"),
        Message::Probe { ballot, round } => format!("Probe {round} of {ballot}"),
        Message::Alive { ballot, round } => format!("Alive {round} of {ballot}"),
        Message::PreVote { ballot, .. } => format!("PreVote {ballot}"),
        Message::PreGrant { ballot } => format!("PreGrant {ballot}"),
        Message::Introduce { epoch } => format!("Introduce {epoch}"),
        Message::Known { epoch } => format!("Known {epoch}"),
        Message::TimeoutNow { ballot } => format!("TimeoutNow {ballot}"),
    }
}

/// Like [`ask`], and calls a command a command.
pub(super) fn request_label(request: &Request<u8>) -> String {
    match request {
        Request::Submit(command) => format!("submit command {command}"),
        other => ask(other),
    }
}

/// Like [`call`], with the commands that the message carries.
pub(super) fn message_label(message: &Message<u8, Part>) -> String {
    match message {
        Message::Promise { ballot, first, accepted, .. } if accepted.iter().any(Option::is_some) => {
            let mut votes = Vec::new();
            for (offset, vote) in (0..).zip(accepted) {
                if let Some(vote) = vote {
                    let slot = first.after(offset);
                    let same = if vote.ballot == *ballot { "the same ballot " } else { "" };
                    votes.push(format!(
                        "{} in slot {slot} at {same}{}",
                        value_label(&vote.value),
                        vote.ballot
                    ));
                }
            }
            format!("Promise {ballot} (voted for {})", votes.join(", "))
        }
        Message::Accept { values, .. } => with_values(message, values.iter()),
        Message::Learn { entries, .. } => with_values(message, entries.iter().map(|entry| &entry.value)),
        other => call(other),
    }
}

pub(super) fn response_label(response: &Response) -> String {
    match response {
        Response::Queued { slot } => format!("gives it slot {slot}"),
        Response::Confirmed { index } => format!("confirms the read at index {index}"),
        Response::NotLeader { leader: Some(leader) } => format!("replies that replica {leader} leads"),
        Response::NotLeader { leader: None } => "replies that it does not lead".to_owned(),
        Response::Full => "replies that it is full".to_owned(),
        Response::Transferred { leader: Some(leader) } => format!("has handed over to replica {leader}"),
        Response::Transferred { leader: None } => "has handed over".to_owned(),
        Response::NotTransferred => "has not handed over".to_owned(),
        Response::Stopping => "replies that it is stopping".to_owned(),
    }
}

fn with_values<'a>(message: &Message<u8, Part>, values: impl Iterator<Item = &'a Value<u8>>) -> String {
    let values = Vec::from_iter(values.map(value_label));
    if values.is_empty() { call(message) } else { format!("{} ({})", call(message), values.join(", ")) }
}

fn value_label(value: &Value<u8>) -> String {
    match value {
        Value::Command(command) => format!("command {command}"),
        Value::Noop => "no-op".to_owned(),
    }
}
