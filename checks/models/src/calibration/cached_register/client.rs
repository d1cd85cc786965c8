//! A client: it does what it has planned, one thing after the other, and asks again elsewhere when its connection is gone.

use super::{
    message::{ClientRequest, Message},
    model::Write,
};
use quorate_machine::{Connection, Effects, Input, Machine, NodeId};
use serde::{Deserialize, Serialize};

/// One thing that a client does.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Operation {
    /// It reads the value: the one that it keeps, if it keeps one.
    Read,
    /// It writes a value.
    Write,
}

/// The configuration of every client.
#[derive(Clone, Debug)]
pub struct Config {
    /// How many servers there are.
    pub servers: u16,
    /// The operations of each client, by client.
    pub plans: Vec<&'static [Operation]>,
    /// Planted: a client keeps the value when it has lost its connection.
    pub keeps_for_ever: bool,
}

/// The answer of a client to its user.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Notice {
    /// This is written.
    Written(Write),
    /// This is the value.
    Value(Option<Write>),
}

/// The user wants the next thing. That may take any time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Next;

/// One client.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Client {
    index: u16,
    servers: u16,
    keeps_for_ever: bool,
    /// The operations that are yet to be done. The first one is under way while `is_waiting`.
    plan: Vec<Operation>,
    is_waiting: bool,
    done: u32,
    writes: u32,
    on: Connection,
    /// The value, until it changes or the connection is gone.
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
                self.hear(message, effects);
            }
            Input::Message { .. } | Input::Request { .. } => {}
        }
    }

    fn persist((): &mut (), (): &()) {}
}

impl Client {
    fn begin(&mut self, effects: &mut Effects<Self>) {
        match (self.plan.first(), self.kept) {
            (Some(Operation::Read), Some(value)) => self.finish(Notice::Value(value), effects),
            (Some(_), _) => self.ask(effects),
            (None, _) => {}
        }
    }

    /// The first connection leads to the last server, the second one to the server before it.
    fn ask(&mut self, effects: &mut Effects<Self>) {
        self.is_waiting = true;
        let write = (self.plan.first() == Some(&Operation::Write))
            .then_some(Write { client: self.index, number: self.writes + 1 });
        let servers = u32::from(self.servers);
        let server = servers - 1 - self.on.number % servers;
        let server = NodeId(u16::try_from(server).expect("there are at most as many as ids"));
        effects.send(server, Message::Ask(ClientRequest { on: self.on, write, done: self.done }));
    }

    fn hear(&mut self, line: Message, effects: &mut Effects<Self>) {
        match line {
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
