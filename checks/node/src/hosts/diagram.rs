//! Sequence diagrams of the events.

use super::network::SERVERS;
use super::site::{Event, Site};
use quorate_spec::words::plural;
use quorate_spec::{Actor, Diagram, Kind};

const APPLICATION: &str = "application";
const AGENT: &str = "agent";

pub(super) fn actors() -> Vec<Actor> {
    let host =
        [APPLICATION, AGENT].map(|lane| Actor { id: lane.into(), name: lane.into(), role: lane.into() });
    host.into_iter()
        .chain((0..SERVERS).map(|server| Actor::new(format!("s{server}"), "server", server)))
        .collect()
}

pub(super) fn picture(before: &Site, event: Event, after: &Site, kind: Kind) -> Diagram {
    let on = |lane: &str, label: &str| (Some(lane.to_owned()), label.to_owned());
    let at = |server: u16, label: &str| (Some(format!("s{server}")), format!("server {server} {label}"));
    let (actor, mut label) = match event {
        Event::Wait(ticks) => (None, format!("time passes: {}", plural(ticks, "tick"))),
        Event::Pause(server) => at(server, "stops answering"),
        Event::Isolate(server) => at(server, "is cut off from the other servers"),
        Event::Remove(server) => at(server, "is removed from the cluster"),
        Event::Heal => (None, "the faulty server returns".to_owned()),
        Event::Report(true) => on(APPLICATION, "reports that it is healthy"),
        Event::Report(false) => on(APPLICATION, "reports that it is failing"),
        Event::Die => on(APPLICATION, "stops reporting"),
        Event::Grow => on(APPLICATION, "registers an instance that exceeds the first leader's quota"),
        Event::Kill => on(AGENT, "dies with its host"),
        Event::Restart => on(AGENT, "starts from its disk"),
        Event::File(true) => on(AGENT, "its definition file is written"),
        Event::File(false) => on(AGENT, "its definition file is deleted"),
        Event::Replay => (None, "a late copy of an inventory with a passing result arrives".to_owned()),
        Event::Tamper => (None, "a client removes the instance from the catalog".to_owned()),
    };

    if before.ghost.is_visible != after.ghost.is_visible {
        label += if after.ghost.is_visible { "; the instance passes" } else { "; the instance is hidden" };
    }
    if before.ghost.has_session && !after.ghost.has_session {
        label += "; the session ends";
    }
    Diagram { actor, kind: kind.to_string(), label, ..Diagram::default() }
}
