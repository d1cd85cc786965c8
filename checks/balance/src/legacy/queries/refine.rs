//! Servers of the registry and their clients refine the model `queries`.
//!
//! The log is read from the history. A waiting query is on no disk and sends no message, so this mapping also
//! reads the memory of servers and clients, and the messages in flight on their connections.

use super::{
    history::History,
    machine::{Party, Serving},
    planted::Core,
    scopes::{self, InScope},
};
use crate::legacy::recent::Recent;
use quorate::{
    engine::fingerprint,
    refine::{Mapping, Refinement, Waiver, Walk},
    world::{Event, Member, World, WorldModel, sequencer},
};
use quorate_core::balance::{
    queries::{QueryMessage, Reply, ServerRequest},
    store::Query,
};
use quorate_machine::{Connection, NodeId};
use quorate_model::balance::queries::{
    Queries,
    action::Action,
    state::{Call, Index, LISTS, Replica, State, Watcher},
};
use quorate_spec::Kind;

type Model = WorldModel<Party, History>;
type Here = World<Party, History>;

/// Servers and clients, with the claim that they refine the model.
pub type Refining = Refinement<RefinesQueries>;

/// The mapping from servers and their clients to the model.
#[derive(Clone, Debug)]
pub struct RefinesQueries {
    model: Queries,
    /// For each list of the model, the production query that it stands for.
    lists: Vec<Query>,
    /// The fingerprint of `lists`, which tells the entries of different mappings in one cache apart.
    id: u128,
    waived: Vec<Waiver>,
}

/// All that the mapping reads of an event, besides its node.
#[derive(Clone, Copy, PartialEq, Hash)]
enum Cause {
    Snapshot,
    Message,
    Time,
    Closed { client: NodeId },
    Other,
}

impl Cause {
    #[inline]
    fn of(event: &Event<Party>) -> Cause {
        match event {
            Event::Deliver(sent) => match sent.message {
                QueryMessage::Log(sequencer::Message::Snapshot { .. }) => Cause::Snapshot,
                _ => Cause::Message,
            },
            Event::Request { request: Member::Server(ServerRequest::Time(_)), .. } => Cause::Time,
            Event::Cut { connection } | Event::Close { connection, .. } => {
                Cause::Closed { client: connection.client }
            }
            _ => Cause::Other,
        }
    }
}

/// The claim that the servers and clients of `scope` refine the model.
///
/// # Panics
///
/// Unless all clients have the same query, or their queries follow a repeating cycle in which neighbouring
/// clients differ.
#[inline]
pub fn refining(scope: InScope) -> Refining {
    let (servers, mut waived) = (scope.config.servers, Vec::new());
    let asked: Vec<Query> = (servers..scope.replicas).map(NodeId).map(scope.config.client.asks).collect();
    let (watchers, mut lists) = (asked.len() as u8, asked.clone());
    lists.dedup();
    let in_turn = lists.iter().cycle().take(asked.len());
    assert!(in_turn.eq(&asked), "expected the clients' queries to cycle through the model's lists");
    if !scope.timers.contains_key(&Member::Server(sequencer::Timer::Snapshot)) {
        waived.push(Waiver { kind: Kind("Install"), reason: "the scope has no snapshot" });
    }
    let has_time =
        scope.requests.iter().any(|request| matches!(request, Member::Server(ServerRequest::Time(_))));
    if scope.cuts == 0 && !has_time {
        waived.push(Waiver { kind: Kind("Leave"), reason: "the scope has no cut and no clock" });
    }
    let model =
        Queries { replicas: servers as u8, lists: lists.len() as u8, ..Queries::new(watchers, u8::MAX) };
    Refinement::new(scopes::model(scope), RefinesQueries { model, id: fingerprint(&lists), lists, waived })
}

impl Mapping for RefinesQueries {
    type Concrete = Model;
    type Abstract = Queries;

    #[inline]
    fn specification(&self) -> &Queries {
        &self.model
    }

    #[inline]
    fn abstraction(&self, _: &Model, world: &Here) -> State {
        State {
            log: self.log(world),
            replicas: (0..self.model.replicas).map(|replica| self.replica(world, replica)).collect(),
            watchers: (0..self.model.watchers).map(|watcher| self.watcher(world, watcher)).collect(),
        }
    }

    #[inline]
    fn view(&self, _: &Model, world: &Here) -> u128 {
        thread_local!(static PARTS: Recent<u128> = Recent::new());
        let stored = PARTS.with(|recent| {
            let log = recent.get((self.id, world.ghost()), || fingerprint(&self.log(world)));
            (0..self.model.replicas).fold(log, |view, replica| {
                let node = world.node(NodeId(replica.into()));
                fingerprint(&(
                    view,
                    recent.get((self.id, node), || fingerprint(&self.replica(world, replica))),
                ))
            })
        });
        (0..self.model.watchers)
            .fold(stored, |view, watcher| fingerprint(&(view, self.watcher(world, watcher))))
    }

    #[inline]
    fn witness_key(&self, _: &Model, _: &Here, event: &Event<Party>) -> Option<u128> {
        Some(fingerprint(&(event.node(), Cause::of(event))))
    }

    #[inline]
    fn witness(
        &self,
        _: &Model,
        before: &Here,
        event: &Event<Party>,
        after: &Here,
        walk: &mut Walk<'_, Queries>,
    ) {
        let (node, cause) = (event.node(), Cause::of(event));
        for position in before.ghost().index..after.ghost().index {
            walk.take(Action::Append { changes: self.changes(after, position) });
        }
        if let Some(replica) = node.map(|node| node.0 as u8).filter(|node| *node < self.model.replicas) {
            let [from, length] = [before, after].map(|world| server(world, replica).log().applied() as u8);
            if cause == Cause::Snapshot && from != length {
                walk.take(Action::Install { replica, length });
            } else {
                (from..length).for_each(|_| walk.take(Action::Apply { replica }));
            }
        }
        (0..self.model.watchers).for_each(|watcher| self.follow(watcher, (node, cause), after, walk));
    }

    #[inline]
    fn same(&self, wanted: &Action, named: &Action) -> bool {
        wanted == named
    }

    #[inline]
    fn waived(&self) -> Vec<Waiver> {
        self.waived.clone()
    }

    #[inline]
    fn unevaluated(&self) -> Vec<(&'static str, &'static str)> {
        vec![("RB-L3", "the world claims it of the code"), ("RB-L5", "the world claims it of the code")]
    }
}

impl RefinesQueries {
    #[inline]
    fn client(&self, watcher: u8) -> NodeId {
        NodeId((self.model.replicas + watcher).into())
    }

    #[inline]
    fn log(&self, world: &Here) -> Vec<[bool; LISTS]> {
        (0..world.ghost().index).map(|position| self.changes(world, position)).collect()
    }

    #[inline]
    fn changes(&self, world: &Here, position: u64) -> [bool; LISTS] {
        std::array::from_fn(|list| {
            self.lists.get(list).is_some_and(|list| world.ghost().changes(position, list))
        })
    }

    #[inline]
    fn replica(&self, world: &Here, replica: u8) -> Replica {
        let log = server(world, replica).log();
        let index = |list| Index(log.state().index(list) as u8);
        let indices = std::array::from_fn(|list| self.lists.get(list).map_or(Index::FIRST, index));
        Replica { applied: log.applied() as u8, indices }
    }

    #[inline]
    fn watcher(&self, world: &Here, watcher: u8) -> Watcher {
        let Some(Member::Client(client)) = world.machine(self.client(watcher)) else {
            panic!("expected watcher {watcher} to be a running client")
        };
        let client = client.inner();
        let call = if client.is_paused() { Call::Idle } else { call(world, client.connection()) };
        Watcher { known: Index(client.known() as u8), call }
    }

    /// Takes the model actions that an event at `node` implies for one watcher. A query may end without an answer only
    /// if its connection is cut or it times out at its server.
    #[inline]
    fn follow(
        &self,
        watcher: u8,
        (node, cause): (Option<NodeId>, Cause),
        after: &Here,
        walk: &mut Walk<'_, Queries>,
    ) {
        let was = walk.state().watchers[usize::from(watcher)].call;
        let (now, is_own) = (self.watcher(after, watcher).call, node == Some(self.client(watcher)));
        let is_over = cause == Cause::Time
            && node.is_some_and(
                |node| matches!(was, Call::Asking(at) | Call::Waiting(at) if node.0 == u16::from(at)),
            );
        match (was, cause) {
            _ if was == now => return,
            (Call::Idle, _) => {}
            (Call::Answered(_), Cause::Message | Cause::Snapshot) if is_own => {
                walk.take(Action::Hear { watcher })
            }
            (_, Cause::Closed { client }) if client == self.client(watcher) => {
                walk.take(Action::Leave { watcher })
            }
            _ if is_over => walk.take(Action::Leave { watcher }),
            _ => walk.take(Action::Look { watcher }),
        }
        if let (Call::Asking(replica), true) = (now, is_own) {
            walk.take(Action::Ask { watcher, replica });
        }
    }
}

#[inline]
fn server(world: &Here, replica: u8) -> &Core {
    match world.machine(NodeId(replica.into())) {
        Some(Member::Server(server)) => server.queries(),
        _ => panic!("expected replica {replica} to be a running server"),
    }
}

/// The model's state of the query on connection `on`. It is `Idle` as soon as no answer can arrive any more.
#[inline]
fn call(world: &Here, on: Connection) -> Call {
    let Some(stream) = world.connections().and_then(|all| all.stream(on)) else { return Call::Idle };
    let replica = stream.server().0 as u8;
    match stream.under_way_to(on.client).and_then(|queue| queue.front()).map(|sent| &sent.message) {
        Some(QueryMessage::Reply(_, Reply::Changed { answer, .. })) => {
            Call::Answered(Index(answer.index() as u8))
        }
        Some(_) => Call::Idle,
        None if stream.is_cut() => Call::Idle,
        None if server(world, replica).waiting().any(|(other, ..)| other == on) => Call::Waiting(replica),
        None => Call::Asking(replica),
    }
}
