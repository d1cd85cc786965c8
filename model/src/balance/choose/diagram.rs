//! Sequence diagrams of the steps.

use super::action::Action;
use super::state::{Host, Request, State};
use super::{Choose, kinds};
use quorate_spec::{Actor, Diagram};

/// The id of the publisher's lane.
const PUBLISHER: &str = "p";

/// The diagram's lanes: the publisher and the requests.
pub(super) fn actors(model: &Choose) -> Vec<Actor> {
    let publisher =
        Actor { id: PUBLISHER.to_owned(), name: "publisher".to_owned(), role: "publisher".to_owned() };
    let requests = (0..model.requests).map(|number| Actor::new(format!("r{number}"), "request", number));
    [publisher].into_iter().chain(requests).collect()
}

/// The diagram of one step.
pub(super) fn picture(action: &Action, after: &State) -> Diagram {
    let progress = |request: u8| &after.requests[usize::from(request)];
    let (actor, label) = match action {
        Action::Look { request, is_behind, hosts } => (lane(*request), look_label(hosts, *is_behind, after)),
        Action::Read { request } => (lane(*request), read_label(progress(*request))),
        Action::Decide { request } => match progress(*request) {
            Request::Chosen(host) => (lane(*request), format!("chooses {}", name(host))),
            _ => (lane(*request), "chooses nothing".to_owned()),
        },
        Action::Count { request } => (lane(*request), count_label(progress(*request), after)),
        Action::Finish { request } => (lane(*request), "is answered".to_owned()),
        Action::Fail { request } => (lane(*request), "fails".to_owned()),
        Action::Abandon { request } => (lane(*request), "is abandoned by its client".to_owned()),
        Action::Cancel { request } => (lane(*request), "is cancelled".to_owned()),
        Action::Health { host } => {
            let is_healthy = after.newest[host.index()].is_healthy;
            let now = if is_healthy { "healthy" } else { "unhealthy" };
            (PUBLISHER.to_owned(), format!("marks {} as {now} in a new snapshot", name(host)))
        }
        Action::Drain { host } => {
            (PUBLISHER.to_owned(), format!("marks {} as draining in a new snapshot", name(host)))
        }
        Action::Tick => (PUBLISHER.to_owned(), "the clock ticks".to_owned()),
        Action::Announce => (PUBLISHER.to_owned(), "announces the snapshot".to_owned()),
    };
    Diagram { actor: Some(actor), kind: kinds::of(action).to_string(), label, ..Diagram::default() }
}

/// The label of a `Look` step. It names the candidates that the snapshot marks as unavailable.
fn look_label(hosts: &[Host], is_behind: bool, state: &State) -> String {
    let (which, snapshot) = if is_behind { ("previous", &state.previous) } else { ("newest", &state.newest) };
    if hosts.is_empty() {
        return format!("finds no host in the {which} snapshot");
    }

    let candidates = Vec::from_iter(hosts.iter().map(name)).join(", ");
    let label = format!("will pick among {candidates} in the {which} snapshot");

    let mut marks = Vec::new();
    for host in hosts {
        let mark = match snapshot.get(host.index()) {
            Some(status) if status.is_draining => "draining",
            Some(status) if !status.is_healthy => "unhealthy",
            Some(status) if status.ejected > 0 => "ejected",
            _ => continue,
        };
        marks.push(format!("{} as {mark}", name(host)));
    }
    if marks.is_empty() { label } else { format!("{label}, although that marks {}", marks.join(" and ")) }
}

/// The label of a `Count` step.
fn count_label(request: &Request, after: &State) -> String {
    let Request::Running(host) = request else { return "starts".to_owned() };
    format!("starts on {}, whose in-flight counter is then {}", name(host), after.in_flight[host.index()])
}

/// The label of a `Read` step: the load that was read last.
fn read_label(request: &Request) -> String {
    let Request::Comparing(candidates) = request else { return "reads a load".to_owned() };
    // A lone candidate's load is never read, so this step must have dropped the others by a random draw.
    if let [first] = &candidates[..] {
        return format!("keeps {} by chance, because the loads are close", name(&first.host));
    }

    let last = candidates.iter().rev().find_map(|candidate| Some((candidate.host, candidate.load?)));
    let Some((host, load)) = last else { return String::new() };
    format!("reads that {} has {load} in flight", name(&host))
}

fn name(host: &Host) -> String {
    format!("h{}", host.0)
}

fn lane(request: u8) -> String {
    format!("r{request}")
}
