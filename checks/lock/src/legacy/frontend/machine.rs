//! A server with its session front end, on an agreed log, and the applications that use it.

use super::{
    clients::{Application, Task},
    history::History,
    planted::{Core, Planted, Setup},
};
use quorate::{
    world::{
        Checkable, Ghost, Member, Members, Observation, Role,
        sequencer::{self, MessageOf},
    },
    wrapper::Wrapper,
};
use quorate_core::lock::{
    Service,
    frontend::{self, FrontendMessage, Write},
};
use quorate_machine::{Connected, NodeId, Plain};

/// The production server, wrapped in a layer that can inject a planted defect.
pub type Server = Wrapper<Core, Planted>;
/// A node of the world: a server of type `S`, or an application that uses it.
pub type Of<S> = Member<S, Application<<S as Serving>::Word>>;
/// A node of the world: a [`Server`], or an application that uses it.
pub type Party = Of<Server>;
/// The configuration of all servers and clients.
pub type Everybody = Members<Setup, Task>;

/// A server that clients can connect to.
pub trait Serving: Connected<Message = FrontendMessage<Self::Word>> + Checkable {
    /// A message between servers.
    type Word: Plain + Ord;

    /// Updates the history with any log entries that an observation reveals.
    fn learn(seen: &Observation<Of<Self>>, past: &mut History);

    /// How many entries the server has applied, and the state after them.
    fn state(&self) -> (u64, &Service);
}

impl Serving for Server {
    type Word = MessageOf<Service>;

    /// Records the entries that become durable at server 0, which orders the log and stores its only copy.
    #[inline]
    fn learn(seen: &Observation<Party>, past: &mut History) {
        if let Observation::Durable(Member::Server(Write::Log(entry))) = seen {
            past.apply(entry);
        }
    }

    #[inline]
    fn state(&self) -> (u64, &Service) {
        let log = self.inner().log();
        (log.applied(), log.state())
    }
}

/// The settings of a front end in a cluster of `servers` servers.
#[inline]
pub fn setup(servers: u16) -> Setup {
    // Deliver entries in batches, as a real log does.
    let log = sequencer::Config { batch: 2, ..sequencer::Config::new(servers) };
    Setup { door: frontend::Config { log, queue: 8, greetings: 100_000, timeouts_ms: (1, 1) }, defect: None }
}

/// The role of node `id`. Only server 0 gets requests from its host process: session expiries and scripted
/// writes.
#[inline]
pub fn role(setup: &Everybody, id: NodeId) -> Role {
    Role { is_asked: id == NodeId(0), ..setup.role(id) }
}

impl<S: Serving> Ghost<Of<S>> for History {
    fn observe(&mut self, _: NodeId, seen: &Observation<Of<S>>) {
        if let Observation::Sent { to, message } = seen {
            self.note(*to, message);
        }
        S::learn(seen, self);
    }
}
