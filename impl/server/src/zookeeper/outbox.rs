//! What a connection owes its client: the unanswered requests, and the replies and events that the socket has not taken.
//!
//! A reply stays a message of the node until the socket has room for it. Until then, the data of a node is shared with the tree.

use super::reply;
use super::request::{Call, Echo};
use super::table::{Activity, LastReply, Load};
use crate::engine::replies::{Account, Charge};
use quorate_core::lock::{Change, Password, Zxid};
use quorate_core::node::{Body, ClientRequest, ConnectResponse, Message, Read};
use quorate_machine::Weigh;
use quorate_wire::zookeeper::{Header, opcode};
use std::collections::VecDeque;
use std::time::Instant;

/// The xids that requests have towards the node. Three suffice, since it answers pings at once and all others in order. The client's
/// own xids may be any numbers. The third is that of a [keep-alive](crate::engine::keep_alive), whose reply is dropped.
pub(super) mod xid {
    pub(in crate::zookeeper) const ORDERED: i32 = 0;
    /// Also the xid of the reply to the client.
    pub(in crate::zookeeper) const PING: i32 = -2;
}

/// Replies are encoded until this many bytes wait for the socket.
const WRITE_BYTES: usize = 64 << 10;

/// The bytes that a request for a list is charged until its reply is encoded. The node walks or copies each list, so only
/// few may be unanswered.
const LIST_BYTES: u64 = 256 << 10;

/// The entries for which a queue keeps room when it is empty.
const IDLE_CAPACITY: usize = 256;

struct Unanswered {
    header: Header,
    echo: Echo,
    bytes: u64,
    since: Instant,
}

enum Unsent {
    Reply(Zxid, Body, Option<Charge>),
    Ping(Zxid),
    Event(Option<Zxid>, Change),
}

impl Unsent {
    fn bytes(&self) -> u64 {
        let owned = match self {
            Unsent::Reply(_, body, _) => body.weight(),
            Unsent::Ping(_) => 0,
            Unsent::Event(_, change) => change.path().len() as u64,
        };
        size_of::<Unsent>() as u64 + owned
    }
}

pub(super) struct Outbox {
    /// The password for the reply to the handshake.
    password: Password,
    /// Whether that reply has the read-only flag, which old clients do not know.
    has_read_only_flag: bool,
    unanswered: VecDeque<Unanswered>,
    unsent: VecDeque<Unsent>,
    /// The requests and pings whose replies are not encoded, and the bytes of `unanswered` and `unsent`.
    load: Load,
    event_bytes: u64,
    /// The entry that has caused the next event.
    event_zxid: Option<Zxid>,
    account: Account,
    /// The charges for the large replies in `encoded`.
    charges: Vec<Charge>,
    encoded: Vec<u8>,
    /// The bytes of `encoded` that the socket has taken.
    written: usize,
    activity: Activity,
}

impl Outbox {
    pub(super) fn new(password: Password, has_read_only_flag: bool, account: Account) -> Outbox {
        let mut outbox = Outbox {
            password,
            has_read_only_flag,
            unanswered: VecDeque::new(),
            unsent: VecDeque::new(),
            load: Load::default(),
            event_bytes: 0,
            event_zxid: None,
            account,
            charges: Vec::new(),
            encoded: Vec::new(),
            written: 0,
            activity: Activity::default(),
        };
        // The handshake was the first frame.
        outbox.activity.traffic.received = 1;
        outbox
    }

    /// Charges a request, whose frame has `length` bytes, to the connection's load, and keeps what
    /// its reply will need. Returns it with its xid for the node.
    pub(super) fn track_request(&mut self, call: Call, length: usize, now: Instant) -> (i32, ClientRequest) {
        self.activity.traffic.received += 1;
        self.activity.traffic.received_bytes += length as u64;
        self.load.requests += 1;

        let reserved = match call.request {
            ClientRequest::Ping => return (xid::PING, call.request),
            ClientRequest::Read {
                read: Read::Children | Read::Acl | Read::Ephemerals | Read::Descendants,
                ..
            }
            | ClientRequest::MultiRead(_)
            | ClientRequest::WhoAmI => LIST_BYTES,
            _ => 0,
        };

        let bytes = length as u64 + reserved;
        self.load.bytes += bytes;
        self.unanswered.push_back(Unanswered { header: call.header, echo: call.echo, bytes, since: now });
        (xid::ORDERED, call.request)
    }

    /// Queues a message of the node.
    pub(super) fn push(&mut self, message: Message) {
        let unsent = match message {
            Message::Connected(_, response) => {
                self.connect(response);
                return;
            }
            Message::Reply { on, xid: xid::ORDERED, zxid, body, .. } => {
                let charge = self.account.charge_reply(on, body.weight());
                Unsent::Reply(zxid, body, charge)
            }
            Message::Reply { xid: xid::PING, zxid, .. } => Unsent::Ping(zxid),
            Message::EventZxid(_, zxid) => {
                self.event_zxid = Some(zxid);
                return;
            }
            Message::Event(_, change) => Unsent::Event(self.event_zxid.take(), change),
            // This includes the reply to a keep-alive ping, which the client has not sent.
            _ => return,
        };

        let bytes = unsent.bytes();
        self.load.bytes += bytes;
        if matches!(unsent, Unsent::Event(..)) {
            self.event_bytes += bytes;
        }
        self.unsent.push_back(unsent);
    }

    /// Encodes the reply to the handshake at once. It is the node's first message, so it overtakes nothing.
    fn connect(&mut self, response: ConnectResponse) {
        if let ConnectResponse::Open { session, timeout_ms, .. }
        | ConnectResponse::ReadOnly { session, timeout_ms, .. } = response
        {
            self.activity.session = Some((session.0, timeout_ms));
        }
        self.activity.traffic.sent += 1;
        reply::connected(response, self.password, self.has_read_only_flag, &mut self.encoded);
    }

    /// Encodes the next messages, if the socket has taken the earlier ones.
    pub(super) fn encode(&mut self, now: Instant) {
        while self.encoded.len() < WRITE_BYTES
            && let Some(unsent) = self.unsent.pop_front()
        {
            let bytes = unsent.bytes();
            self.load.bytes -= bytes;
            self.activity.traffic.sent += 1;

            match unsent {
                Unsent::Reply(zxid, body, charge) => {
                    self.answer(zxid, &body, now);
                    self.charges.extend(charge);
                }
                Unsent::Ping(zxid) => {
                    self.load.requests -= 1;
                    let header = Header { xid: xid::PING, code: opcode::PING };
                    reply::reply(header, &Echo::Nothing, zxid, &Body::Done, &mut self.encoded);
                }
                Unsent::Event(zxid, change) => {
                    self.event_bytes -= bytes;
                    reply::event(zxid, change, &mut self.encoded);
                }
            }
        }
    }

    /// Encodes the reply to the oldest unanswered request, and records its latency.
    fn answer(&mut self, zxid: Zxid, body: &Body, now: Instant) {
        let Unanswered { header, echo, bytes, since } =
            self.unanswered.pop_front().expect("the node answers each request once");
        self.load.requests -= 1;
        self.load.bytes -= bytes;
        reply::reply(header, &echo, zxid, body, &mut self.encoded);

        let latency = now.duration_since(since);
        self.activity.traffic.record(latency);
        self.activity.last =
            Some(LastReply { opcode: header.code, xid: header.xid, zxid: zxid.0, sent_at: now, latency });
    }

    /// The bytes for the socket.
    pub(super) fn bytes(&self) -> &[u8] {
        &self.encoded[self.written..]
    }

    /// Marks `count` bytes as written. Once the connection is idle, its buffers give back the
    /// memory of a burst.
    pub(super) fn advance(&mut self, count: usize) {
        self.account.note_written(count);
        self.activity.traffic.sent_bytes += count as u64;
        self.written += count;
        if self.written < self.encoded.len() {
            return;
        }

        self.written = 0;
        self.encoded.clear();
        if !self.charges.is_empty() {
            self.charges.clear();
            self.encoded = Vec::new();
        }

        if self.unsent.is_empty() && self.unanswered.is_empty() {
            self.encoded.shrink_to(WRITE_BYTES);
            self.unsent.shrink_to(IDLE_CAPACITY);
            self.unanswered.shrink_to(IDLE_CAPACITY);
        }
    }

    pub(super) fn load(&self) -> Load {
        Load { bytes: self.load.bytes + self.encoded.len() as u64, ..self.load }
    }

    /// The bytes of the unsent watch events.
    pub(super) fn event_bytes(&self) -> u64 {
        self.event_bytes
    }

    pub(super) fn has_session(&self) -> bool {
        self.activity.session.is_some()
    }

    pub(super) fn activity(&self) -> Activity {
        Activity { load: self.load(), ..self.activity }
    }
}
