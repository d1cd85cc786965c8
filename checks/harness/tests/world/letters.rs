//! Test machines: clients send numbered letters to one server, and fail over to the next when their
//! connection closes.

use quorate::world::{Ghost, Member, Members, Observation, Scope, Streams};
use quorate_machine::{Connected, Connection, Effects, Input, Machine, NodeId};
use serde::{Deserialize, Serialize};

/// The messages between servers and clients.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Line {
    Letter {
        on: Connection,
        number: u8,
    },
    Receipt {
        on: Connection,
        number: u8,
    },
    Closed(Connection),
    /// A datagram between servers, which needs no connection.
    News(u8),
}

/// A server that records the messages it receives, and sends a receipt for each letter.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct Office {
    pub(crate) heard: Vec<Line>,
    closes_after: u8,
}

impl Machine for Office {
    /// The letter after which the server closes the connection; 0 for none.
    type Config = u8;
    type Message = Line;
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = Line;
    type TimerKind = ();

    fn recover(closes_after: &u8, _: NodeId, (): &()) -> Self {
        Office { heard: Vec::new(), closes_after: *closes_after }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let Input::Message { from, message } = input else { return };
        self.heard.push(message);
        effects.publish(message);
        if let Line::Letter { on, number } = message {
            effects.send(from, Line::Receipt { on, number });
            if number == self.closes_after {
                effects.send(from, Line::Closed(on));
            }
        }
    }

    fn persist((): &mut (), (): &()) {}
}

impl Connected for Office {
    fn connection(line: &Line) -> Option<Connection> {
        match line {
            Line::Letter { on, .. } | Line::Receipt { on, .. } | Line::Closed(on) => Some(*on),
            Line::News(_) => None,
        }
    }

    fn closed(connection: Connection) -> Line {
        Line::Closed(connection)
    }
}

/// A client that records the messages it receives. It connects to server 0 first, and to the next server each
/// time that it reconnects.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct Writer {
    pub(crate) on: Connection,
    pub(crate) heard: Vec<Line>,
    letters: u8,
}

impl Writer {
    fn write(&self, effects: &mut Effects<Self>) {
        let server = u16::try_from(self.on.number % 2).expect("expected two servers");
        for number in 1..=self.letters {
            effects.send(NodeId(server), Line::Letter { on: self.on, number });
        }
    }
}

impl Machine for Writer {
    /// The number of letters that the client sends on each connection.
    type Config = u8;
    type Message = Line;
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    /// A timeout, after which the client reconnects although nothing failed.
    type TimerKind = ();

    fn recover(letters: &u8, client: NodeId, (): &()) -> Self {
        Writer { on: Connection { client, number: 0 }, heard: Vec::new(), letters: *letters }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => {
                self.write(effects);
                effects.set_timer(());
            }
            Input::Message { message, .. } => {
                self.heard.push(message);
                if message == Line::Closed(self.on) && self.on.number == 0 {
                    self.on = self.on.next();
                    self.write(effects);
                }
            }
            Input::Timer(()) => {
                self.on = self.on.next();
                self.write(effects);
            }
            Input::Request { .. } => {}
        }
    }

    fn persist((): &mut (), (): &()) {}
}

pub(crate) type Post = Member<Office, Writer>;

/// Records whether server 1 has received a letter, and the last letter that server 0 received after server 1
/// did.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(crate) struct Order {
    pub(crate) has_moved: bool,
    pub(crate) late: Option<u8>,
}

impl Ghost<Post> for Order {
    fn observe(&mut self, at: NodeId, seen: &Observation<Post>) {
        if let Observation::Published(Member::Server(Line::Letter { number, .. })) = seen {
            self.has_moved |= at == NodeId(1);
            if self.has_moved && at == NodeId(0) {
                self.late = Some(*number);
            }
        }
    }
}

/// Two servers and one client that writes the given number of letters.
pub(crate) fn scope(letters: u8, cuts: u8) -> Scope<Post, Order> {
    let mut scope = Scope::new("post", 3, Members { servers: 2, server: 0, client: letters });
    scope = scope.roles(Members::role);
    (scope.streams, scope.cuts) = (Some(Streams::of()), cuts);
    scope
}
