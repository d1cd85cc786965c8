//! Random runs of the registry and the keys on Paxos, with clients that watch them. Each run mixes leader
//! changes, server crashes, network partitions and cut connections.

use super::queries::{
    history::{History, list},
    machine::{Of, Serving, Task},
    property,
};
use crate::PROTOCOL;
use quorate::{
    registry::{Check, Sampling},
    simulate::Plan,
    trace::Form,
    world::{Member, Members, Observation, Role, Scope, World, WorldModel},
};
use quorate_checks_faults as faults;
use quorate_core::{
    balance::{
        keys,
        queries::{Queries, ServerRequest},
        registry::{self, Instance, Name},
        store::{Command, Query, Store},
        watch,
    },
    paxos::forwarder::Forwarder,
};
use quorate_machine::{Machine, NodeId};
use std::sync::Arc;

/// A server of the registry on Paxos.
pub type Server = Queries<Forwarder<Store>>;
type Party = Of<Server>;
type Here = World<Party, History>;

impl Serving for Server {
    type Log = Forwarder<Store>;

    #[inline]
    fn queries(&self) -> &Server {
        self
    }

    /// Adds each chosen slot to the history when the first server announces it.
    #[inline]
    fn learn(seen: &Observation<Party>, past: &mut History) {
        let Observation::Published(Member::Server(notice)) = seen else { return };
        for (slot, command) in faults::chosen(notice) {
            match command {
                _ if slot != past.index => {}
                Some((name, command)) => past.execute(name, command),
                None => past.index += 1,
            }
        }
    }
}

const SERVERS: u16 = 3;
const CLIENTS: u16 = 4;

/// The key that sessions acquire.
const LEADER: &str = "leader";

/// Two clients watch a service, one a key, and one a folder of keys.
#[inline]
fn asks(client: NodeId) -> Query {
    match client.0.saturating_sub(SERVERS) {
        0 | 1 => list(),
        2 => keys::Query::Key(LEADER.to_owned()).into(),
        _ => keys::Query::Below("jobs/".to_owned()).into(),
    }
}

/// One client of the service makes consistent queries, and one accepts answers up to 5 ms old.
#[inline]
fn max_age_ms(client: NodeId) -> Option<u32> {
    match client.0.saturating_sub(SERVERS) {
        0 => Some(0),
        1 => Some(5),
        _ => None,
    }
}

/// Three servers and four clients, and every fault at once.
#[inline]
pub fn wild() -> Scope<Party, History> {
    let burst = |client: NodeId| (client.0 == SERVERS + CLIENTS - 1).then_some(1);
    let client = Task { servers: (0..SERVERS).map(NodeId).collect(), asks, max_age_ms, burst };
    let members = Members { servers: SERVERS, server: faults::log(SERVERS), client };
    let mut scope = Scope::new("wild", SERVERS + CLIENTS, members).no_other_timers();
    (scope.role, scope.past) = (role, || History::of((SERVERS + 1..SERVERS + CLIENTS).map(NodeId).map(asks)));
    faults::add(&mut scope, [watch::Timer::Connect, watch::Timer::Silence, watch::Timer::Refill]);
    scope.clients = Some((200, offer));
    scope
}

/// Only servers crash. A crashed client would just send nothing more.
#[inline]
fn role(setup: &<Party as Machine>::Config, id: NodeId) -> Role {
    Role { crashes: id.0 < SERVERS, ..setup.role(id) }
}

/// Lists the requests that may be sent next: register or remove an instance, open or end a session, acquire
/// the leader key, write other keys, or advance the time.
#[inline]
fn offer(world: &Here, asks: &mut Vec<Member<ServerRequest, ()>>) {
    let History { store, index, .. } = &**world.ghost();
    let mut offer = |command: Command| asks.push(Member::Server(ServerRequest::Execute(command)));
    for service in ["web", "other"] {
        let name = Name::new(service, "1");
        let instance = Arc::new(Instance::new(name.clone(), "host", 80));
        offer(registry::Command::Register { instance, seen: store.registry.known(&name) }.into());
        offer(registry::Command::Deregister { name, incarnation: None }.into());
    }
    let value = || Arc::from(index.to_le_bytes());
    for key in ["jobs/1", "jobs"].map(str::to_owned) {
        offer(keys::Command::Set { key: key.clone(), value: value(), seen: None }.into());
        offer(keys::Command::Delete { key, seen: None }.into());
    }
    let sessions: Vec<_> = store.keys.sessions().map(|(session, _)| session).collect();
    if sessions.len() < 2 {
        offer(keys::Command::Open { delay_ms: 0, deletes: index % 2 == 0 }.into());
    }
    for session in sessions {
        offer(keys::Command::Acquire { key: LEADER.to_owned(), value: value(), session, at_ms: 0 }.into());
        offer(keys::Command::End { session, at_ms: 0 }.into());
    }
    asks.push(Member::Server(ServerRequest::Time(*index)));
}

/// The number and length of the random runs.
pub const RANDOM: Plan = Plan { seeds: 0..60, steps: 3_000 };

/// Random runs of the whole registry.
#[inline]
pub fn random(plan: Plan) -> Check {
    let sampling = Sampling::new(
        PROTOCOL,
        "queries",
        WorldModel::new(wild())
            .claim(property::always)
            .claim(property::bounds)
            .claim(property::ages)
            .forgetting(),
        Form::serde(),
    )
    .plan(plan)
    .property("RB-S18-watch")
    .faults(&["crash", "drop", "duplicate", "partition", "cut"])
    .exercised(&["deliver", "timer", "request", "crash", "restart", "partition", "heal", "link-down", "cut"])
    .triggered(&["RB-S17-watch", "RB-S18-watch", "RB-fresh", "RB-age", "RB-L3-state", "RB-L5-wait"]);
    let says = "four clients watch services and keys at Paxos servers, with every fault at once";
    sampling.pick(faults::pick).scope("wild", says).into()
}
