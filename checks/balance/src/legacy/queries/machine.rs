//! The nodes of the world: servers on a replicated log, and clients that watch a service list or a key.

use super::{
    history::History,
    planted::{Core, Planted},
};
use quorate::{
    world::{Checkable, Ghost, Member, Observation, Sequencer},
    wrapper::{Layer, Wrapper},
};
use quorate_core::balance::{
    queries::{Queries, QueryMessage, ServerRequest, Write},
    store::{Query, Store},
    watch::{Config, Watch},
};
use quorate_machine::{Agreed, Connected, Effects, Input, Machine, NodeId, Plain};
use serde::Serialize;
use std::sync::Arc;

/// The production server, wrapped in a layer that can inject a planted defect.
pub type Server = Wrapper<Core, Planted>;
/// The production client, configured with its own query.
pub type Client<M> = Wrapper<Watch<M>, Own>;
/// A node of the world: a server of type `S`, or a client.
pub type Of<S> = Member<S, Client<PeerMessage<S>>>;
/// A node of the world: a [`Server`], or a client.
pub type Party = Of<Server>;
/// A message that servers of type `S` send to each other.
type PeerMessage<S> = <<S as Serving>::Log as Machine>::Message;

/// A server that runs the service registry and the key-value store on some replicated log.
pub trait Serving:
    Connected<Message = QueryMessage<PeerMessage<Self>>, Request = ServerRequest> + Checkable
{
    /// The replicated log that the server runs on.
    type Log: Agreed<State = Store>;

    /// The production server.
    fn queries(&self) -> &Queries<Self::Log>;

    /// Updates the history with any log entries that an observation reveals.
    fn learn(seen: &Observation<Of<Self>>, past: &mut History);
}

impl Serving for Server {
    type Log = Sequencer<Store>;

    #[inline]
    fn queries(&self) -> &Core {
        self.inner()
    }

    /// Records the entries that become durable at server 0, which orders the log and stores its only copy.
    #[inline]
    fn learn(seen: &Observation<Party>, past: &mut History) {
        if let Observation::Durable(Member::Server(Write::Log(entry))) = seen {
            past.apply(entry);
        }
    }
}

impl<S: Serving> Ghost<Of<S>> for History {
    fn observe(&mut self, at: NodeId, seen: &Observation<Of<S>>) {
        match seen {
            Observation::Sent { to, message: QueryMessage::Ask(on, ask) } => self.ask(*to, *on, ask),
            Observation::Sent { message: QueryMessage::Reply(on, reply), .. } => self.reply(at, *on, reply),
            Observation::Requested { request: Member::Server(ServerRequest::Time(ms)), .. } => {
                self.ages.time(at, *ms, self.index)
            }
            Observation::Crashed => self.ages.restart(at),
            Observation::Published(Member::Client(answer)) => {
                if let Some(heard) = &mut self.heard {
                    heard.entry(at).or_default().push(Arc::clone(answer));
                }
            }
            _ => {}
        }
        S::learn(seen, self);
    }
}

/// The settings of the clients.
#[derive(Clone, Debug)]
pub struct Task {
    /// The servers, in the order in which a client tries them.
    pub servers: Vec<NodeId>,
    /// The query of each client.
    pub asks: fn(NodeId) -> Query,
    /// The maximum age of the answers that each client accepts.
    pub max_age_ms: fn(NodeId) -> Option<u32>,
    /// The burst size of each client's rate limit.
    pub burst: fn(NodeId) -> Option<u32>,
}

/// The layer that configures each client with its own query.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct Own;

impl<M: Plain + Ord> Layer<Watch<M>> for Own {
    type Config = Task;

    fn recover(task: &Task, id: NodeId, (): &()) -> (Watch<M>, Own) {
        let (question, max_age_ms) = ((task.asks)(id), (task.max_age_ms)(id));
        let config = Config {
            servers: task.servers.clone(),
            question,
            wait_ms: 1,
            max_age_ms,
            burst: (task.burst)(id),
        };
        (Watch::recover(&config, id, &()), Own)
    }

    fn handle(&mut self, client: &mut Watch<M>, input: Input<Watch<M>>, effects: &mut Effects<Watch<M>>) {
        client.handle(input, effects);
    }

    fn is_bare(&self) -> bool {
        true
    }
}
