//! Takes the node's outputs to the queues of clients, peers and the disk.

use super::disk::Disk;
use super::recorder::Recorder;
use super::status::Status;
use crate::cluster::peers::Links;
use quorate_core::node::timed::Timers;
use quorate_core::node::{ClientRequest, ConnectResponse, Message, Node, Notice, Probe, Timer, Write};
use quorate_core::paxos;
use quorate_machine::{Connection, NodeId, RequestId, Shell};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;
use tokio::sync::mpsc::UnboundedSender;
use tokio::sync::oneshot;
use tokio::time::Instant;

/// The most pings that the engine sends for a waiting client within its session timeout.
const KEEP_ALIVES_PER_TIMEOUT: u32 = 10;

pub(super) struct Outputs {
    /// The time at which the current batch of inputs began.
    pub(super) now: Instant,
    /// The same time on the clock of the timers, which counts from `started`.
    pub(super) now_ms: u64,
    pub(super) started: Instant,
    pub(super) timers: Timers,
    pub(super) disk: Disk,
    pub(super) links: Links,
    pub(super) clients: BTreeMap<Connection, Client>,
    /// The unanswered requests for the catalog, and about the membership.
    pub(super) calls: BTreeMap<Connection, oneshot::Sender<Message>>,
    pub(super) probes: UnboundedSender<Probe>,
    /// The notices of the current batch, without those of chosen entries.
    pub(super) notices: Vec<Notice>,
    pub(super) status: Status,
    pub(super) recorder: Option<Recorder>,
}

pub(super) struct Client {
    messages: UnboundedSender<Message>,
    /// The requests other than pings that wait for their replies, oldest first.
    unanswered: VecDeque<Unanswered>,
    /// `None` until the handshake is answered.
    session_timeout: Option<Duration>,
    kept_alive_at: Instant,
}

struct Unanswered {
    xid: i32,
    is_write: bool,
    since: Instant,
}

impl Outputs {
    pub(super) fn read_clock(&mut self) {
        self.now = Instant::now();
        self.now_ms = (self.now - self.started).as_millis() as u64;
    }

    /// Records an event, if the server has `--trace-events`.
    pub(super) fn record(&mut self, event: impl FnOnce(&mut Recorder)) {
        if let Some(recorder) = &mut self.recorder {
            event(recorder);
        }
    }

    pub(super) fn open(&mut self, connection: Connection, messages: UnboundedSender<Message>) {
        let client =
            Client { messages, unanswered: VecDeque::new(), session_timeout: None, kept_alive_at: self.now };
        self.clients.insert(connection, client);
    }

    /// Returns whether a waiting client is due for a keep-alive ping, and if so starts the next interval.
    pub(super) fn take_keep_alive(&mut self, connection: Connection) -> bool {
        let Some(client) = self.clients.get_mut(&connection) else { return false };
        let Some(timeout) = client.session_timeout else { return false };

        let is_due = self.now >= client.kept_alive_at + timeout / KEEP_ALIVES_PER_TIMEOUT;
        if is_due {
            client.kept_alive_at = self.now;
        }
        is_due
    }

    /// Starts timing a client's request, or unregisters its connection if that has ended. Returns
    /// the client's node id, or `None` if the connection was closed before.
    pub(super) fn track_client_message(&mut self, message: &Message, since: Instant) -> Option<NodeId> {
        let connection = message.connection()?;
        let client = self.clients.get_mut(&connection)?;
        match message {
            Message::Call { xid, request, .. } if !matches!(request, ClientRequest::Ping) => {
                let is_write = matches!(
                    request,
                    ClientRequest::Write(_) | ClientRequest::Multi(_) | ClientRequest::Close
                );
                client.unanswered.push_back(Unanswered { xid: *xid, is_write, since });
                self.status.outstanding += 1;
            }
            Message::Closed(_) => self.remove_client(connection),
            _ => {}
        }

        self.record(|recorder| recorder.request(message));
        Some(connection.client)
    }

    fn remove_client(&mut self, connection: Connection) {
        if let Some(client) = self.clients.remove(&connection) {
            self.status.outstanding -= client.unanswered.len() as u64;
        }
    }

    /// Passes a message to its connection's task, and records the latency of a reply. A message for
    /// a closed connection is dropped.
    fn send_to_client(&mut self, connection: Connection, message: Message) {
        let Some(client) = self.clients.get_mut(&connection) else { return };
        if let Message::Connected(_, response) = message
            && let ConnectResponse::Open { timeout_ms, .. } | ConnectResponse::ReadOnly { timeout_ms, .. } =
                response
        {
            client.session_timeout = Some(Duration::from_millis(timeout_ms.into()));
        }

        if let Message::Reply { xid, .. } = &message
            && let Some(request) = client.unanswered.pop_front_if(|request| request.xid == *xid)
        {
            let latencies = if request.is_write { &mut self.status.writes } else { &mut self.status.reads };
            latencies.record(request.since.elapsed());
            self.status.outstanding -= 1;
        }

        if let Some(recorder) = &mut self.recorder {
            recorder.reply(connection, &message);
        }

        let is_last = matches!(message, Message::Closed(_));
        // If the receiver is gone, its `Closed` is on the way.
        let _ = client.messages.send(message);
        if is_last {
            self.remove_client(connection);
        }
    }
}

impl Shell<Node> for Outputs {
    /// Routes a message to a waiting caller, to a ZooKeeper client or, if it names no connection,
    /// to a peer.
    fn send(&mut self, to: NodeId, message: Message) {
        match (message.connection(), message) {
            (Some(connection), reply @ (Message::CatalogReply(..) | Message::MembershipReply(..))) => {
                if let Some(caller) = self.calls.remove(&connection) {
                    self.record(|recorder| recorder.reply(connection, &reply));
                    let _ = caller.send(reply);
                }
            }
            (Some(connection), message) => self.send_to_client(connection, message),
            (None, message) => {
                self.record(|recorder| recorder.send(to, &message));
                self.links.send(to, message);
            }
        }
    }

    fn write(&mut self, write: Write) {
        if let Write::Checkpoint(checkpoint) = &write {
            self.status.snapshot_slot = checkpoint.upto().0;
        }
        self.disk.push(write);
    }

    fn reply(&mut self, _: RequestId, (): ()) {}

    /// Forwards a probe at once, and keeps other notices for the end of the batch. The engine has
    /// no use for chosen entries.
    fn publish(&mut self, notice: Notice) {
        self.record(|recorder| recorder.notice(&notice));
        match notice {
            Notice::Log(paxos::Notice::Chosen { .. }) => {}
            Notice::Probe(probe) => {
                let _ = self.probes.send(probe);
            }
            notice => {
                // The next messages may be for new members.
                if let Notice::Reconfigured(membership) = &notice {
                    self.links.enter(membership);
                }
                self.notices.push(notice);
            }
        }
    }

    fn set_timer(&mut self, timer: Timer) {
        self.timers.set(timer, self.now_ms);
    }

    fn cancel_timer(&mut self, timer: Timer) {
        self.timers.cancel(timer);
    }
}
