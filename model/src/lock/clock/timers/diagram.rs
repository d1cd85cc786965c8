//! Sequence diagrams of the steps.

use super::{Action, Entry, Key, SERVERS, Server, State};
use quorate_spec::words::plural;
use quorate_spec::{Actor, Diagram, Kind};

const LOG: &str = "log";

/// The diagram's lanes: the log and the servers.
pub(super) fn actors() -> Vec<Actor> {
    let log = Actor { id: LOG.to_owned(), name: LOG.to_owned(), role: LOG.to_owned() };
    let servers = (0..SERVERS).map(|server| Actor::new(lane(server), "server", server));
    [log].into_iter().chain(servers).collect()
}

/// The diagram of one step.
pub(super) fn picture(before: &State, action: Action, kind: Kind) -> Diagram {
    let (server, label) = match action {
        Action::Order(position, entry) => (None, format!("entry {position}: {}", ordered(before, entry))),
        Action::TakeOver(server, upto) => {
            (Some(server), format!("takes over at entry {upto}, and restarts every timer"))
        }
        Action::Apply(server, upto) => (Some(server), format!("applies the log up to entry {upto}")),
        Action::StepDown(server) => (Some(server), "steps down".to_owned()),
        Action::Tick(server) => (Some(server), "counts a tick".to_owned()),
        Action::Hear(server, key) => (Some(server), format!("receives a heartbeat for timer {key}")),
        Action::Propose(server, key) => (Some(server), format!("proposes the expiry of timer {key}")),
        Action::Defer(server) => (Some(server), "has no room for an expiry".to_owned()),
        Action::Query(server, key, left) => {
            (Some(server), format!("answers that timer {key} has {} left", plural(left, "tick")))
        }
    };

    let (actor, label) = match server {
        Some(server) => (lane(server), format!("server {server} {label}")),
        None => (LOG.to_owned(), label),
    };
    Diagram { actor: Some(actor), kind: kind.to_string(), label, ..Diagram::default() }
}

fn ordered(before: &State, entry: Entry) -> String {
    match entry {
        Entry::Start(key, timeout) => {
            format!("timer {key} starts, with a timeout of {}", plural(timeout, "tick"))
        }
        Entry::Cancel(key) => format!("timer {key} is cancelled"),
        Entry::Expire(key) => format!("timer {key} expires{}", staleness(before, key)),
        Entry::Lead(server) => format!("server {server} begins a term"),
        Entry::Seal => "a change of the membership ends the term".to_owned(),
    }
}

/// What has happened since the expiry of a timer was last proposed.
fn staleness(state: &State, key: Key) -> String {
    match (state.proposed.iter().rfind(|proposal| proposal.key == key), state.running.get(&key)) {
        (Some(proposal), _) if proposal.term != state.term => {
            format!(", by a proposal of a term that ended by entry {}", state.term)
        }
        (Some(proposal), Some(timer)) if proposal.since != timer.since => {
            format!(", by a proposal that ignores its restart at entry {}", timer.since)
        }
        _ => String::new(),
    }
}

fn lane(server: Server) -> String {
    format!("s{server}")
}
