//! The node refines the model of the agreed log.
//!
//! A client of the model is one run of a node, and the first command of a later run evicts it. A read is a sync: it begins when the
//! request arrives, and its index is the zxid in the reply. The mapping takes a server's state for the prefix of the log at its zxid;
//! ND-S1 checks that it is.

use super::newly_chosen;
use crate::disk::Disk;
use crate::history::{History, Observer, Party};
use crate::refine::Layer;
use crate::server::Notice;
use crate::server::sessions::Event;
use quorate::world::{Member, Observation};
use quorate_core::lock::Zxid;
use quorate_core::node::{Body, ClientRequest, Message, inspect};
use quorate_flat::Set;
use quorate_machine::{Connection, NodeId};
use quorate_model::paxos::agreed::Agreed;
use quorate_model::paxos::agreed::action::Action;
use quorate_model::paxos::agreed::state::{
    Applied, Client, CommandId, Entry, Index, Read, ReadId, Server, State,
};

/// The most servers of a world.
const SERVERS: u8 = 5;

/// The ids of clients and reads have three parts, with five decimal digits each.
const RADIX: u64 = 100_000;

fn stamp(command: inspect::CommandId) -> CommandId {
    let disk = u64::from(command.node.0) * RADIX + command.disk % RADIX;
    CommandId { client: Client(disk * RADIX + u64::from(command.start)), sequence: command.sequence }
}

fn read_id(on: Connection, xid: i32) -> ReadId {
    let connection = u64::from(on.client.0) * RADIX + u64::from(on.number);
    ReadId(connection * RADIX + u64::from(xid.cast_unsigned()) % RADIX)
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Commands {
    state: State,
    /// The zxid of each entry of the model's log.
    zxids: Vec<Zxid>,
}

impl Default for Commands {
    fn default() -> Commands {
        Commands { state: State::new(SERVERS), zxids: Vec::new() }
    }
}

impl Observer for Commands {
    type Model = Agreed;

    const NAME: &'static str = "agreed";

    fn concerns(seen: &Observation<Party>) -> bool {
        let Observation::Published(Member::Server(notice)) = seen else { return false };
        match notice {
            Notice::Session(event) => !matches!(
                event,
                Event::Ticked { .. } | Event::Heard { .. } | Event::Used(_) | Event::Reported { .. }
            ),
            Notice::Chosen(..)
            | Notice::Received(Message::Call { request: ClientRequest::Sync, .. })
            | Notice::Answered(Message::Reply { body: Body::Done, .. }) => true,
            _ => false,
        }
    }

    fn observe(&mut self, at: NodeId, seen: &Observation<Party>, history: &History) -> Vec<Action> {
        let Observation::Published(Member::Server(notice)) = seen else { return Vec::new() };
        let server = Server(at.0 as u8);

        let actions = match notice {
            Notice::Session(event) => self.of_event(server, event),
            Notice::Received(Message::Call { on, xid, request: ClientRequest::Sync }) => {
                vec![Action::AskRead { read: read_id(*on, *xid) }]
            }
            Notice::Answered(Message::Reply { on, xid, zxid, .. }) => {
                self.of_reply(server, read_id(*on, *xid), *zxid)
            }
            _ => newly_chosen(notice, history).map(|preview| self.of_entry(&preview)).unwrap_or_default(),
        };

        for action in &actions {
            record(&mut self.state, *action);
        }
        actions
    }

    fn abstraction(&self, _: &[&(Disk, ())], _: &History) -> State {
        self.state.clone()
    }
}

impl Commands {
    fn index(&self, zxid: Zxid) -> Index {
        Index(self.zxids.partition_point(|ordered| *ordered <= zxid) as u64)
    }

    fn of_entry(&mut self, preview: &inspect::Preview) -> Vec<Action> {
        // The leader's own entries for the catalog's timers name no server. The clock model judges them.
        let command = preview.command.filter(|command| command.node != NodeId(u16::MAX));
        let Some(stamp) = command.map(stamp) else { return Vec::new() };

        let clients = self.state.calls.keys().map(|other| other.client);
        let mut earlier_runs: Set<Client> = clients
            .filter(|client| client.0 / RADIX == stamp.client.0 / RADIX && *client < stamp.client)
            .collect();
        earlier_runs.retain(|client| !self.state.order.contains(&Entry::Evict(*client)));

        let mut actions: Vec<_> = earlier_runs.into_iter().map(|client| Action::Evict { client }).collect();
        actions.push(Action::Order { stamp });
        self.zxids.resize(self.zxids.len() + actions.len(), preview.state.zxid());
        actions
    }

    fn of_event(&self, server: Server, event: &Event) -> Vec<Action> {
        let applied = self.state.servers[usize::from(server.0)].upto;

        match *event {
            Event::Started(zxid, _) => self.of_start(server, applied, self.index(zxid)),
            Event::Applied(zxid) if self.index(zxid) >= applied => {
                (applied.0..self.index(zxid).0).map(|_| Action::Apply { server }).collect()
            }
            // The model refuses a state that goes back.
            Event::Applied(zxid) | Event::Installed(zxid) if self.index(zxid) != applied => {
                vec![Action::Install { server, upto: self.index(zxid) }]
            }
            Event::Asked(command) => vec![Action::Ask { stamp: stamp(command) }],
            Event::Settled(command) => vec![Action::Answer { stamp: stamp(command), server }],
            Event::Skipped(command) => vec![Action::Lose { stamp: stamp(command) }],
            _ => Vec::new(),
        }
    }

    /// The commands of the server's previous run get no reply.
    fn of_start(&self, server: Server, applied: Index, upto: Index) -> Vec<Action> {
        let mut actions = Vec::new();
        for (stamp, call) in &self.state.calls {
            if call.open > 0 && stamp.client.0 / RADIX / RADIX == u64::from(server.0) {
                actions.push(Action::Lose { stamp: *stamp });
            }
        }

        if upto < applied {
            actions.push(Action::Restart { server, upto });
        }
        actions.extend((applied.0..upto.0).map(|_| Action::Apply { server }));
        actions
    }

    fn of_reply(&self, server: Server, read: ReadId, zxid: Zxid) -> Vec<Action> {
        if !self.state.reads.contains_key(&read) {
            return Vec::new();
        }
        vec![Action::ReadIndex { read, index: self.index(zxid) }, Action::Read { read, server }]
    }
}

/// Records what the node did, whether the model allows it or not.
fn record(state: &mut State, action: Action) {
    match action {
        Action::Ask { stamp } => state.calls.entry(stamp).or_default().open += 1,
        Action::Order { stamp } => state.order.push(Entry::Command(stamp)),
        Action::Evict { client } => state.order.push(Entry::Evict(client)),
        Action::Apply { server } => {
            let applied = &mut state.servers[usize::from(server.0)];
            applied.entries.push(state.order[applied.entries.len()]);
            applied.upto.0 += 1;
        }
        Action::Install { server, upto } | Action::Restart { server, upto } => {
            let entries = state.order[..upto.0 as usize].to_vec();
            state.servers[usize::from(server.0)] = Applied { upto, entries, installed: upto };
        }
        Action::Answer { stamp, server } => {
            // A node that has not executed the command answers with the result of another.
            let applied = &state.servers[usize::from(server.0)];
            let reply = applied.knows(stamp).unwrap_or(Index(applied.upto.0.saturating_sub(1)));

            let call = state.calls.entry(stamp).or_default();
            call.open = 0;
            call.answers.insert(reply);
        }
        Action::Lose { stamp } => {
            let call = state.calls.entry(stamp).or_default();
            call.open = 0;
            call.lost = true;
        }
        Action::AskRead { read } => {
            let covers = state.shown();
            state.reads.insert(read, Read { covers, ..Read::default() });
        }
        Action::ReadIndex { read, index } => state.reads.entry(read).or_default().index = Some(index),
        Action::Read { read, server } => {
            state.reads.entry(read).or_default().answer = Some(state.servers[usize::from(server.0)].upto);
        }
        Action::Refuse { .. } => unreachable!("no event maps to a refusal"),
    }
}

/// The model, with these of its state claims.
pub(crate) fn layer(claims: &[&'static str]) -> Layer {
    Layer::of::<Commands>(|_| Agreed {
        servers: SERVERS,
        evictions: 1,
        restarts: SERVERS,
        ..Agreed::reading()
    })
    .waive(&["Refuse"], "an evicted run has crashed, and asks nothing more")
    .only(claims)
}
