//! The refinement check of the harness's sequencer: how its observations translate to facts, and its scope.

use super::{
    Named,
    history::{CommandId, Entry, Fact, History, LogReader, Past, Snapshot},
};
use quorate::{
    linear::Ledger,
    world::{
        Observation, Scope, Sequencer, World,
        sequencer::{self, Message, Notice, Request, Response, Timer},
    },
};
use quorate_flat::Map;
use quorate_machine::{NodeId, Replicated};
use serde::Serialize;

type Log = Sequencer<Ledger>;
type In = World<Log, History<Snapshots>>;

/// The ledger in each snapshot, keyed by the number of log entries that the snapshot covers.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(super) struct Snapshots(Map<u64, Vec<u32>>);

impl LogReader for Snapshots {
    type Log = Log;

    fn facts(&mut self, at: NodeId, seen: &Observation<Log>, past: &Past) -> Vec<Fact> {
        match seen {
            Observation::Requested { id, request: Request::Propose { stamp, .. } } => {
                vec![Fact::Asked(*id, name(*stamp))]
            }
            Observation::Requested { id, request: Request::Read } => vec![Fact::AskedRead(*id)],
            Observation::Durable(entry) => vec![Fact::Ordered(history_entry(entry))],
            Observation::Published(Notice::Applied { stamp, command, .. }) => {
                vec![Fact::Applied(Entry::Command(name(*stamp), *command))]
            }
            Observation::Published(Notice::Evicted { client, .. }) => {
                vec![Fact::Applied(Entry::Evict(*client))]
            }
            Observation::Published(Notice::Installed { index }) => {
                let amounts = self.0.get(index).cloned().unwrap_or_default();
                vec![Fact::Installed(Snapshot { upto: *index, amounts })]
            }
            Observation::Replied { id, response } => vec![match response {
                Response::Done { output, .. } => Fact::Answered(*id, *output),
                Response::Read { index } => Fact::Read(*id, *index, None),
                Response::Refused => Fact::Refused(*id),
                Response::Lost => Fact::Lost(*id),
            }],
            Observation::Sent { message: Message::Snapshot { index, state, .. }, .. } => {
                let entries = Ledger::restore(state).map(|ledger| ledger.entries);
                self.0.insert(*index, entries.unwrap_or_default());
                Vec::new()
            }
            Observation::Sent { .. } | Observation::DiskLost(_) => Vec::new(),
            Observation::Crashed => past.waiting_at(at).map(Fact::Lost).collect(),
            Observation::Restarted => vec![Fact::Restarted(on_disk(at, past))],
        }
    }
}

/// The state on a server's disk: server 0 has the whole log, the others nothing.
fn on_disk(at: NodeId, past: &Past) -> Snapshot {
    let order = if at == NodeId(0) { past.order.as_slice() } else { &[] };
    let amounts = order.iter().filter_map(|entry| match entry {
        Entry::Command(_, amount) => Some(*amount),
        Entry::Evict(_) => None,
    });
    Snapshot { upto: order.len() as u64, amounts: amounts.collect() }
}

fn name(stamp: sequencer::CommandId) -> CommandId {
    CommandId { client: stamp.client, sequence: stamp.sequence }
}

fn history_entry(entry: &sequencer::Entry<u32>) -> Entry {
    match entry {
        sequencer::Entry::Command { stamp, command } => Entry::Command(name(*stamp), *command),
        sequencer::Entry::Evict { client } => Entry::Evict(*client),
    }
}

/// The sequencer's scope, with lost replies, snapshots, crashes and evictions all enabled.
pub(super) fn scope() -> Named<Snapshots> {
    let mut scope = Scope::new("sequencer", 2, sequencer::Config { batch: 2, ..sequencer::Config::new(2) })
        .no_other_timers()
        .atomic_writes();
    scope.timers = Map::from([(Timer::Lose, 1), (Timer::Snapshot, 1), (Timer::Evict(0), 1)]);
    scope = scope.clients(3, client_requests);
    scope.crashes = 1;
    scope.ask = Some(|request| match request {
        Request::Propose { stamp, .. } => format!("execute the command of client {}", stamp.client),
        Request::Read => "read".to_owned(),
    });
    Named {
        scope,
        says: "replies are lost, a server installs a snapshot, a server crashes, and a client is evicted",
        waived: Vec::new(),
        properties: &["refines", "PX-S13", "PX-S14", "PX-S15", "PX-S17", "PX-S25", "PX-R6", "PX-R8", "PX-R9"],
    }
}

/// The requests that clients may send: one command each from two clients, with retries, and one read.
fn client_requests(world: &In, requests: &mut Vec<Request<u32>>) {
    let past = &world.ghost().past;
    let waits = |client| {
        let call = past.calls.get(&CommandId { client, sequence: 0 });
        call.is_some_and(|call| call.open > 0)
    };
    for client in (0..2).filter(|client| !waits(*client)) {
        let stamp = sequencer::CommandId { client, sequence: 0 };
        requests.push(Request::Propose { stamp, command: 1 << client });
    }
    if past.reads.is_empty() {
        requests.push(Request::Read);
    }
}

/// The file that the traces of a defect link to.
pub(super) const FILE: &str = file!();

/// The sequencer's scope with a planted defect: servers answer reads from stale state.
pub(super) fn stale_reads() -> Scope<Log, History<Snapshots>> {
    let mut scope = scope().scope;
    scope.name = "sequencer-p23";
    scope.config.stale_reads = true;
    scope
}
