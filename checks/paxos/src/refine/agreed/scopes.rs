//! The scopes in which servers are searched for whether they refine the agreed log.

use super::server::{Notes, RESIDENTS, SESSIONS};
use crate::server::{core::Asked, machine::Wrapped, planted::Setup, scopes::dead};
use quorate::{
    refine::Waiver,
    world::{Node, Scope},
};
use quorate_core::{
    paxos::quorum::Quorums,
    paxos::server::clients::{self, ClientId, Limits, Sequence},
    paxos::{
        self, Ballot, TimerKind,
        server::{Config, Request},
    },
};
use quorate_flat::Map;
use quorate_machine::NodeId;
use quorate_model_checks::paxos::agreed::{Named, history::History};
use quorate_spec::{
    Kind,
    Tier::{self, Full, Quick},
};

type Log = Wrapped;
type Bounds = Scope<Log, History<Notes>>;
type World = quorate::world::World<Log, History<Notes>>;

/// The Paxos server's scopes.
pub fn servers() -> Vec<Named<Notes>> {
    Full.select(tiered())
}

/// As [`servers`], each with its tier.
pub fn tiered() -> Vec<(Tier, Named<Notes>)> {
    vec![(Full, retry()), (Quick, snapshot()), (Full, retry_after_snapshot()), (Quick, evictions())]
}

fn waive(kinds: &[&'static str], reason: &'static str) -> Vec<Waiver> {
    kinds.iter().map(|kind| Waiver { kind: Kind(kind), reason }).collect()
}

fn server(name: &'static str, window: u32, campaigns: u8) -> Bounds {
    let log = paxos::Config { reads: 1, ..paxos::Config::bare(3, window) };
    let clients = Limits { residents: RESIDENTS, sessions: SESSIONS, pipeline: 2 };
    let mut scope =
        Scope::new(name, 3, Setup { server: Config { log, clients, compact_every: 0 }, defect: None })
            .no_other_timers();
    scope.timers = Map::from([(TimerKind::Election, campaigns)]);
    scope.dead = Some(dead);
    scope
}

/// A command and a read that are asked again, while the leader changes.
fn retry() -> Named<Notes> {
    Named {
        scope: Scope { clients: Some((3, ask_again_and_read)), ..server("agreed-retry", 2, 2) },
        says: "a leader change loses an answer, and the retry is answered from the client table",
        waived: [
            waive(&["Install"], "see agreed-snapshot"),
            waive(&["Evict", "Refuse"], "see agreed-evictions"),
            waive(&["Restart"], "nobody crashes"),
        ]
        .concat(),
        properties: &["refines", "PX-S13", "PX-S14", "PX-S17", "PX-R8"],
    }
}

/// A leader that compacts at once, and a server that missed the command.
fn snapshot() -> Named<Notes> {
    let mut scope = Scope { clients: Some((1, ask_again_and_read)), ..server("agreed-snapshot", 1, 1) };
    scope.timers.insert(TimerKind::Capture, 2);
    scope.config.server.compact_every = 1;
    (scope.config.server.log.commit_messages, scope.config.server.log.chunks) = (true, 2);
    scope.crashes = 1;
    Named {
        scope,
        says: "a server is brought forward by a snapshot, and one that crashes comes back with its own",
        waived: [
            waive(&["Evict", "Refuse"], "see agreed-evictions"),
            waive(&["AskRead", "ReadIndex", "Read"], "see agreed-retry"),
        ]
        .concat(),
        properties: &["refines", "PX-S13", "PX-S14", "PX-S15", "PX-R6"],
    }
}

/// A command that is asked again after its slot was compacted, or after its server has crashed.
fn retry_after_snapshot() -> Named<Notes> {
    let mut named = snapshot();
    named.scope.name = "agreed-late-retry";
    named.scope.clients = Some((2, |_, asks| asks.push(execute(0))));
    named.says = "a retry is answered from a client table that has come back from a snapshot";
    named
}

/// One session too many, and a command of the one that had to go.
fn evictions() -> Named<Notes> {
    let mut scope = Scope { clients: Some((4, ask_in_sessions)), ..server("agreed-evictions", 1, 1) };
    scope.bound = Some(("replica 0 alone leads", led_by_the_first));
    Named {
        scope,
        says: "a client that was evicted is refused, also if its command stands",
        waived: [
            waive(&["Install", "Restart"], "see agreed-snapshot"),
            waive(&["AskRead", "ReadIndex", "Read"], "see agreed-retry"),
        ]
        .concat(),
        properties: &["refines", "PX-S13", "PX-S14", "PX-S25"],
    }
}

fn led_by_the_first(world: &World) -> bool {
    let promised = |node: &Node<Log>| node.durable().promised;
    world.nodes().iter().all(|node| promised(node) == Ballot::ZERO || promised(node).node == NodeId(0))
}

/// The only command of a client.
fn execute(client: u64) -> Asked {
    let stamp =
        clients::CommandId { client: ClientId(client), sequence: Sequence(0), acknowledged: Sequence(0) };
    Request::Execute { stamp, command: 1 << client }
}

fn ask_again_and_read(world: &World, asks: &mut Vec<Asked>) {
    let past = &world.ghost().past;
    asks.push(execute(0));
    if past.reads.is_empty() && past.calls.values().any(|call| !call.answers.is_empty()) {
        asks.push(Request::Read { query: () });
    }
}

/// A session is opened and used; another is opened, for which it has to go; it is used again.
fn ask_in_sessions(world: &World, asks: &mut Vec<Asked>) {
    asks.push(Request::Open);
    asks.extend(world.ghost().reader.first_session().map(|session| execute(session.0)));
}

/// Quorums of one, which need not meet: what one server agrees on with itself is not known to the others.
pub fn split_brain() -> Bounds {
    let mut scope = retry().scope;
    scope.name = "agreed-p09";
    scope.config.server.log.quorums = Quorums { prepare: 1, accept: 1 };
    scope
}
