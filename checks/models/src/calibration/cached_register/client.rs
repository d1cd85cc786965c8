//! A client. It performs its planned operations in order, and retries at another server when its connection
//! closes.

use super::{
    message::{ClientRequest, Message},
    model::Write,
};
use quorate_machine::{Connection, Effects, Input, Machine, NodeId};
use serde::{Deserialize, Serialize};

/// An operation that a client performs on the register.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Operation {
    /// Reads the value, from the cache if there is one.
    Read,
    /// Writes a value.
    Write,
}

/// The configuration of every client.
#[derive(Clone, Debug)]
pub struct Config {
    /// How many servers there are.
    pub servers: u16,
    /// The operations of each client, by client.
    pub plans: Vec<&'static [Operation]>,
    /// A planted defect: a client keeps its cached value after losing its connection.
    pub keeps_for_ever: bool,
}

/// A result that a client reports to its user.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Notice {
    /// This write has taken effect.
    Written(Write),
    /// A read returned this value.
    Value(Option<Write>),
}

/// The timer that starts the client's next operation. It may fire at any time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Next;

/// One client.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Client {
    index: u16,
    servers: u16,
    keeps_for_ever: bool,
    /// The remaining operations. The first one is in flight while `is_waiting`.
    plan: Vec<Operation>,
    is_waiting: bool,
    done: u32,
    writes: u32,
    on: Connection,
    /// The cached value, until it changes or the connection closes.
    kept: Option<Option<Write>>,
}

impl Machine for Client {
    type Config = Config;
    type Message = Message;
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = Notice;
    type TimerKind = Next;

    fn recover(config: &Config, client: NodeId, (): &()) -> Self {
        let index = client.0 - config.servers;
        Client {
            index,
            servers: config.servers,
            keeps_for_ever: config.keeps_for_ever,
            plan: config.plans[usize::from(index)].to_vec(),
            is_waiting: false,
            done: 0,
            writes: 0,
            on: Connection { client, number: 0 },
            kept: None,
        }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start | Input::Timer(Next) => self.begin(effects),
            Input::Message { message, .. } if message.connection() == Some(self.on) => {
                self.receive(message, effects);
            }
            Input::Message { .. } | Input::Request { .. } => {}
        }
    }

    fn persist((): &mut (), (): &()) {}
}

impl Client {
    /// The value that a read would return without a request.
    pub(super) fn cached(&self) -> Option<Option<Write>> {
        self.kept
    }

    fn begin(&mut self, effects: &mut Effects<Self>) {
        match (self.plan.first(), self.kept) {
            (Some(Operation::Read), Some(value)) => self.finish(Notice::Value(value), effects),
            (Some(_), _) => self.ask(effects),
            (None, _) => {}
        }
    }

    /// Sends the current operation to a server. A client's first connection goes to the highest-numbered
    /// server, and its second to the next lower one.
    fn ask(&mut self, effects: &mut Effects<Self>) {
        self.is_waiting = true;
        let write = (self.plan.first() == Some(&Operation::Write))
            .then_some(Write { client: self.index, number: self.writes + 1 });
        let servers = u32::from(self.servers);
        let server = servers - 1 - self.on.number % servers;
        let server = NodeId(u16::try_from(server).expect("a server number must fit in a node id"));
        effects.send(server, Message::Ask(ClientRequest { on: self.on, write, done: self.done }));
    }

    fn receive(&mut self, message: Message, effects: &mut Effects<Self>) {
        match message {
            Message::Value(_, value) => {
                self.kept = Some(value);
                self.finish(Notice::Value(value), effects);
            }
            Message::Written(_, write) => {
                self.writes = write.number;
                self.finish(Notice::Written(write), effects);
            }
            Message::Changed(_) => self.kept = None,
            Message::Closed(_) => {
                self.on = self.on.next();
                if !self.keeps_for_ever {
                    self.kept = None;
                }
                if self.is_waiting {
                    self.ask(effects);
                }
            }
            Message::Log(_) | Message::Ask(_) => {}
        }
    }

    fn finish(&mut self, notice: Notice, effects: &mut Effects<Self>) {
        self.is_waiting = false;
        self.done += 1;
        self.plan.remove(0);
        effects.publish(notice);
        if !self.plan.is_empty() {
            effects.set_timer(Next);
        }
    }
}
