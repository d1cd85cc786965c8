//! A server. It answers its clients from the register, and invalidates their cached values when the register
//! changes.

use super::{
    message::{ClientRequest, Message},
    register::Register,
};
use quorate::world::sequencer::{self, CommandId, Request, Response, Sequencer};
use quorate_flat::{Map, Set};
use quorate_machine::{Connected, Connection, Effect, Effects, Input, Machine, NodeId, RequestId};
use serde::{Deserialize, Serialize};

/// The configuration of every server.
#[derive(Clone, Debug)]
pub struct Config {
    /// The configuration of the log.
    pub log: sequencer::Config,
    /// A planted defect: a write's id includes the connection that it arrived on, not only its client. A
    /// write that is resent on another connection then counts as a new write.
    pub names_by_connection: bool,
}

/// One server.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Server {
    names_by_connection: bool,
    log: Sequencer<Register>,
    /// The client requests that are pending in the log, by request id.
    asked: Map<RequestId, ClientRequest>,
    /// The connections whose clients have cached the value.
    keeping: Set<Connection>,
}

impl Machine for Server {
    type Config = Config;
    type Message = Message;
    type Write = <Sequencer<Register> as Machine>::Write;
    type Durable = <Sequencer<Register> as Machine>::Durable;
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = sequencer::Timer;

    fn recover(config: &Config, id: NodeId, durable: &Self::Durable) -> Self {
        Server {
            names_by_connection: config.names_by_connection,
            log: Sequencer::recover(&config.log, id, durable),
            asked: Map::new(),
            keeping: Set::new(),
        }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let Some(input) = self.for_log(input) else { return };
        let mut own = Effects::default();
        self.log.handle(input, &mut own);
        self.perform(own, effects);
    }

    fn persist(durable: &mut Self::Durable, write: &Self::Write) {
        Sequencer::<Register>::persist(durable, write);
    }

    fn check_invariants(&self) {
        self.log.check_invariants();
    }
}

impl Connected for Server {
    fn connection(message: &Message) -> Option<Connection> {
        message.connection()
    }

    fn closed(connection: Connection) -> Message {
        Message::Closed(connection)
    }
}

impl Server {
    /// Translates an input of the server into an input of its log; `None` if the log is not involved.
    fn for_log(&mut self, input: Input<Self>) -> Option<Input<Sequencer<Register>>> {
        match input {
            Input::Start => Some(Input::Start),
            Input::Timer(kind) => Some(Input::Timer(kind)),
            Input::Message { from, message: Message::Log(message) } => Some(Input::Message { from, message }),
            Input::Message { message: Message::Ask(ask), .. } => Some(self.ask(ask)),
            Input::Message { message: Message::Closed(on), .. } => {
                self.keeping.remove(&on);
                None
            }
            Input::Message { .. } | Input::Request { .. } => None,
        }
    }

    fn ask(&mut self, ask: ClientRequest) -> Input<Sequencer<Register>> {
        let Connection { client, number } = ask.on;
        let id = RequestId(u64::from(client.0) << 48 | u64::from(number) << 24 | u64::from(ask.done));
        self.asked.insert(id, ask);
        let Some(write) = ask.write else { return Input::Request { id, request: Request::Read } };
        let over = if self.names_by_connection { u64::from(number) } else { 0 };
        let client = u64::from(client.0) | over << 16;
        let stamp = CommandId { client, sequence: write.number.into() };
        Input::Request { id, request: Request::Propose { stamp, command: write } }
    }

    /// Performs the log's effects.
    fn perform(&mut self, mut wanted: Effects<Sequencer<Register>>, effects: &mut Effects<Self>) {
        for effect in wanted.drain() {
            match effect {
                Effect::Send { to, message } => {
                    effects.push(Effect::Send { to, message: Message::Log(message) })
                }
                Effect::Persist(write) => effects.push(Effect::Persist(write)),
                Effect::Barrier => effects.push(Effect::Barrier),
                Effect::Reply { id, response } => self.answer(id, response, effects),
                // Any notice of the log may mean that the register has changed.
                Effect::Publish(_) => self.has_changed(effects),
                Effect::SetTimer(kind) => effects.push(Effect::SetTimer(kind)),
                Effect::CancelTimer(kind) => effects.push(Effect::CancelTimer(kind)),
            }
        }
    }

    fn has_changed(&mut self, effects: &mut Effects<Self>) {
        for on in std::mem::take(&mut self.keeping) {
            effects.send(on.client, Message::Changed(on));
        }
    }

    fn answer(&mut self, id: RequestId, response: Response<()>, effects: &mut Effects<Self>) {
        let Some(ClientRequest { on, write, .. }) = self.asked.remove(&id) else { return };
        let message = match (response, write) {
            (Response::Done { .. }, Some(write)) => Message::Written(on, write),
            (Response::Read { .. }, None) => {
                self.keeping.insert(on);
                Message::Value(on, self.log.state().0)
            }
            // The outcome is unknown. Close the connection, so that the client retries at another server.
            _ => {
                self.keeping.remove(&on);
                Message::Closed(on)
            }
        };
        effects.send(on.client, message);
    }
}
