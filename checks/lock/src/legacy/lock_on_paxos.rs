//! Random runs of the lock service on Paxos, with its clients. Each run mixes leader changes, server crashes,
//! network partitions, cut connections and session expiries.

use super::frontend::{
    clients::{Behaviour, Task, Timer},
    history::History,
    machine::{Of, Serving},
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
    lock::{
        Command, Entry, Service, client,
        frontend::{self, Frontend, FrontendRequest, Notice},
    },
    paxos::forwarder::Forwarder,
};
use quorate_machine::{Agreed, Machine, NodeId};
use quorate_spec::Claims;

/// A server of the lock service on Paxos.
pub type Server = Frontend<Forwarder<Service>>;
type Party = Of<Server>;
type Here = World<Party, History>;
type Model = WorldModel<Party, History>;

impl Serving for Server {
    type Word = <Forwarder<Service> as Machine>::Message;

    /// Adds each chosen slot to the history when the first server announces it.
    #[inline]
    fn learn(seen: &Observation<Party>, past: &mut History) {
        let Observation::Published(Member::Server(Notice::Log(notice))) = seen else { return };
        for (slot, command) in faults::chosen(notice) {
            match command {
                _ if slot != past.index => {}
                Some((name, command)) => past.execute(name, command),
                None => past.index += 1,
            }
        }
    }

    #[inline]
    fn state(&self) -> (u64, &Service) {
        (self.log().applied(), self.log().state())
    }
}

const SERVERS: u16 = 3;
const CLIENTS: u16 = 4;

/// Two clients use the lock recipe, and the others the native lock.
#[inline]
fn does(client: NodeId) -> Behaviour {
    if client.0 < SERVERS + 2 { Behaviour::Recipe } else { Behaviour::Lock }
}

/// Three servers and four clients, and every fault at once.
#[inline]
pub fn wild() -> Scope<Party, History> {
    let server =
        frontend::Config { log: faults::log(SERVERS), queue: 8, greetings: 1_000, timeouts_ms: (1, 1) };
    let client = Task { servers: (0..SERVERS).map(NodeId).collect(), does, folder: "/" };
    let mut scope =
        Scope::new("wild", SERVERS + CLIENTS, Members { servers: SERVERS, server, client }).no_other_timers();
    (scope.role, scope.past) = (role, || History::new("/"));
    let own = [client::Timer::Connect, client::Timer::Welcome].map(Timer::Client);
    faults::add(&mut scope, own.into_iter().chain([Timer::Release]));
    scope.clients = Some((40, expire));
    scope
}

/// The role of node `id`. Only servers crash: a crashed client would merely fall silent, and session expiry
/// already covers that case.
#[inline]
fn role(setup: &<Party as Machine>::Config, id: NodeId) -> Role {
    Role { crashes: id.0 < SERVERS, ..setup.role(id) }
}

/// Lists requests to expire sessions, as a leader would send them after a timeout.
#[inline]
fn expire(world: &Here, asks: &mut Vec<Member<FrontendRequest, ()>>) {
    for (session, open) in world.ghost().service.tree.sessions() {
        let expire = Command::Expire { session, reign: 0, touches: open.touches, at_ms: 0 };
        asks.push(Member::Server(FrontendRequest::Propose(Entry::Tree(expire))));
    }
}

/// The number and length of the random runs.
pub const RANDOM: Plan = Plan { seeds: 0..120, steps: 3_000 };

/// Random runs of the whole service.
#[inline]
pub fn random(plan: Plan) -> Check {
    let sampling = Sampling::new(
        PROTOCOL,
        "frontend",
        WorldModel::new(wild()).claim(claims).forgetting(),
        Form::serde(),
    )
    .plan(plan)
    .property("LK-S1")
    .unfinished("faults may delay the clients beyond the step limit; the searches check every end")
    .faults(&["crash", "drop", "duplicate", "partition", "cut"])
    .exercised(&["deliver", "timer", "request", "crash", "restart", "partition", "heal", "link-down", "cut"])
    .triggered(&["LK-S1", "LK-S4", "LK-S7", "LK-S17", "LK-S4-share", "LK-S13-share", "LK-S16"]);
    let says = "four clients take two locks at Paxos servers, with every fault at once";
    sampling.pick(faults::pick).scope("wild", says).into()
}

/// Adds the claims of the whole service on Paxos.
#[inline]
fn claims(claims: &mut Claims<Model>) {
    property::exclusion(claims);
    property::of_users(claims);
    property::sharers(claims);
    property::waiting(claims);
}
