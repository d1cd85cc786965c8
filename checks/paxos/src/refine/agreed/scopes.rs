//! The scopes in which servers are checked to refine the agreed log.

use super::server::{Notes, SESSIONS, STATIC_CLIENTS};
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

/// The scopes of [`servers`], each with its tier.
pub fn tiered() -> Vec<(Tier, Named<Notes>)> {
    vec![(Full, retry()), (Quick, snapshot()), (Full, retry_after_snapshot()), (Quick, evictions())]
}

fn waive(kinds: &[&'static str], reason: &'static str) -> Vec<Waiver> {
    kinds.iter().map(|kind| Waiver { kind: Kind(kind), reason }).collect()
}

fn server(name: &'static str, window: u32, campaigns: u8) -> Bounds {
    let log = paxos::Config { reads: 1, ..paxos::Config::bare(3, window) };
    let clients = Limits { residents: STATIC_CLIENTS, sessions: SESSIONS, pipeline: 2 };
    let mut scope =
        Scope::new(name, 3, Setup { server: Config { log, clients, compact_every: 0 }, defect: None })
            .no_other_timers();
    scope.timers = Map::from([(TimerKind::Election, campaigns)]);
    scope.dead = Some(dead);
    scope.call = Some(crate::log::scopes::call);
    scope.ask = Some(crate::server::core::ask);
    scope
}

/// A retried command and a read, while the leader changes.
fn retry() -> Named<Notes> {
    Named {
        scope: server("agreed-retry", 2, 2).clients(3, ask_again_and_read),
        says: "a leader change loses an answer, and the retry is answered from the client table",
        waived: [
            waive(&["Install"], "covered by the scope `agreed-snapshot`"),
            waive(&["Evict", "Refuse"], "covered by the scope `agreed-evictions`"),
            waive(&["Restart"], "no server crashes in this scope"),
        ]
        .concat(),
        properties: &["refines", "PX-S13", "PX-S14", "PX-S17", "PX-R8"],
    }
}

/// A leader compacts its log right after a command, and a server that missed the command catches up by
/// snapshot.
fn snapshot() -> Named<Notes> {
    let mut scope = server("agreed-snapshot", 1, 1).clients(1, ask_again_and_read);
    scope.timers.insert(TimerKind::Capture, 2);
    scope.config.server.compact_every = 1;
    (scope.config.server.log.commit_messages, scope.config.server.log.chunks) = (true, 2);
    Named {
        scope: scope.crashes(1).atomic_writes(),
        says: "a server catches up by snapshot, and a crashed server recovers from its own snapshot",
        waived: [
            waive(&["Evict", "Refuse"], "covered by the scope `agreed-evictions`"),
            waive(&["AskRead", "ReadIndex", "Read"], "covered by the scope `agreed-retry`"),
        ]
        .concat(),
        properties: &["refines", "PX-S13", "PX-S14", "PX-S15", "PX-R6"],
    }
}

/// A command that is retried after its slot was compacted, or after its server has crashed.
fn retry_after_snapshot() -> Named<Notes> {
    let mut named = snapshot();
    named.scope.name = "agreed-late-retry";
    named.scope = named.scope.clients(2, |_, asks| asks.push(execute(0)));
    named.says = "a retry is answered from a client table that was restored from a snapshot";
    named
}

/// A new session evicts an older one, whose client then sends a command.
fn evictions() -> Named<Notes> {
    let mut scope = server("agreed-evictions", 1, 1).clients(4, ask_in_sessions);
    scope = scope.bound("only replica 0 leads", led_by_the_first);
    Named {
        scope,
        says: "an evicted client is refused, even if its command is already in the log",
        waived: [
            waive(&["Install", "Restart"], "covered by the scope `agreed-snapshot`"),
            waive(&["AskRead", "ReadIndex", "Read"], "covered by the scope `agreed-retry`"),
        ]
        .concat(),
        properties: &["refines", "PX-S13", "PX-S14", "PX-S25"],
    }
}

fn led_by_the_first(world: &World) -> bool {
    let promised = |node: &Node<Log>| node.durable().promised;
    world.nodes().iter().all(|node| promised(node) == Ballot::ZERO || promised(node).node == NodeId(0))
}

/// The request with which `client` submits its only command.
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

/// Lists the possible requests: open a session, which evicts the current one, or send a command in the first
/// session.
fn ask_in_sessions(world: &World, asks: &mut Vec<Asked>) {
    asks.push(Request::Open);
    asks.extend(world.ghost().reader.first_session().map(|session| execute(session.0)));
}

/// The file that the traces of a defect link to.
pub(super) const FILE: &str = file!();

/// Quorums of one replica, which need not intersect: one server can choose a value that the others never see.
pub fn split_brain() -> Bounds {
    let mut scope = retry().scope;
    scope.name = "agreed-p09";
    scope.config.server.log.quorums = Quorums { prepare: 1, accept: 1 };
    scope
}
