//! The traffic of every connection, judged against the log.

use super::log::Log;
use super::verdicts::{Mechanism, Rule, Verdicts};
use crate::client::{PING, REGISTER, WriteId};
use quorate_core::lock::{Error, Operation, Outcome, SessionId, Zxid};
use quorate_core::node::{Body, ClientRequest, ConnectResponse, Message};
use quorate_flat::Map;
use quorate_machine::{Connection, NodeId};
use serde::Serialize;
use std::collections::VecDeque;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(crate) struct Connections {
    all: Map<Connection, Traffic>,
    /// The newest write that was acknowledged to any client.
    pub(crate) acknowledged: Zxid,
    /// Whether some server has been told that its disk is short of space.
    #[serde(skip)]
    pub(super) may_lack_room: bool,
}

/// The traffic of one connection.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
struct Traffic {
    /// Its server, until the connection ends there.
    server: Option<NodeId>,
    /// Its session, once the handshake has succeeded.
    session: Option<SessionId>,
    /// Until then: the connections that had the session before the handshake arrived.
    predecessors: Vec<Connection>,
    /// Whether the handshake of a later connection of its session has succeeded.
    is_superseded: bool,
    /// The requests without a reply, by xid, oldest first.
    unanswered: VecDeque<(i32, Request)>,
    /// The xids of the writes that have not taken effect, oldest first.
    unexecuted: VecDeque<i32>,
    /// The newest write that its session has seen.
    seen: Zxid,
    /// The newest write that was acknowledged before its last answered sync.
    synced: Zxid,
    /// The zxid of the read whose watch has not fired.
    watch: Option<Zxid>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
enum Request {
    Write,
    Read {
        watch: bool,
    },
    Sync {
        acknowledged: Zxid,
    },
    Close,
    /// A request about another node than the register.
    Other,
}

impl Connections {
    pub(super) fn has_client(&self, server: NodeId) -> bool {
        self.all.values().any(|traffic| traffic.server == Some(server))
    }

    /// The connections that have a session and have not ended at their server.
    pub(crate) fn open(&self) -> impl Iterator<Item = (Connection, SessionId)> {
        self.all.iter().filter_map(|(on, traffic)| traffic.server.and(traffic.session).map(|id| (*on, id)))
    }

    /// The server of a connection that has not ended there.
    pub(crate) fn server(&self, on: Connection) -> Option<NodeId> {
        self.all.get(&on)?.server
    }

    pub(crate) fn is_all_answered(&self) -> bool {
        self.all.values().all(|traffic| traffic.unanswered.is_empty())
    }

    /// A request without a reply: its connection and its xid.
    pub(crate) fn unanswered(&self) -> Option<(Connection, i32)> {
        self.all.iter().find_map(|(on, traffic)| Some((*on, traffic.unanswered.front()?.0)))
    }

    pub(super) fn crash(&mut self, server: NodeId) {
        self.all.values_mut().for_each(|traffic| _ = traffic.server.take_if(|own| *own == server));
    }

    /// A message from a client has arrived at `server`.
    pub(super) fn receive(&mut self, server: NodeId, message: &Message) {
        if let Message::Connect(on, request) = message {
            let mut new = Traffic { server: Some(server), ..Traffic::default() };
            for (earlier, traffic) in self.all.iter().filter(|(_, traffic)| traffic.session.is_some()) {
                if traffic.session == request.session {
                    new.predecessors.push(*earlier);
                    new.seen = new.seen.max(traffic.seen);
                }
            }
            self.all.insert(*on, new);
        }
        let traffic = message.connection().and_then(|on| self.all.get_mut(&on));
        let Some(traffic) = traffic.filter(|traffic| traffic.server.is_some()) else { return };
        match message {
            Message::Call { xid, request, .. } => traffic.call(*xid, request, self.acknowledged),
            Message::Closed(_) => traffic.server = None,
            _ => {}
        }
    }

    /// A server sends a message to a client.
    pub(super) fn answer(&mut self, message: &Message, log: &Log, verdicts: &mut Verdicts) {
        let Some(traffic) = message.connection().and_then(|on| self.all.get_mut(&on)) else { return };
        match message {
            Message::Connected(_, ConnectResponse::Open { session, .. }) => {
                traffic.session = Some(*session);
                for earlier in std::mem::take(&mut traffic.predecessors) {
                    verdicts.note(Mechanism::Resume);
                    self.all.entry(earlier).or_default().is_superseded = true;
                }
            }
            Message::Reply { on, xid, zxid, body, .. } => {
                let reply = Reply { id: WriteId { on: *on, xid: *xid }, zxid: *zxid, body, log };
                if is_out_of_room(body) && !self.may_lack_room {
                    reply.judge(verdicts, Rule::Replies, false, "is a refusal, although every disk has room");
                }
                self.acknowledged =
                    self.acknowledged.max(traffic.reply(&reply, verdicts).unwrap_or_default());
            }
            Message::Event(on, change) if change.path() == REGISTER => {
                let newest = log.writes.last().map(|(zxid, _)| *zxid);
                let is_due = traffic.watch.take().is_some_and(|set| Some(set) < newest);
                verdicts.judge(Rule::Watch, is_due, || format!("{on} gets an event for no watched change"));
            }
            Message::Closed(_) => traffic.server = None,
            _ => {}
        }
    }

    /// The log has executed a write.
    pub(super) fn take_effect(&mut self, WriteId { on, xid }: WriteId, verdicts: &mut Verdicts) {
        let traffic = self.all.entry(on).or_default();
        let next = traffic.unexecuted.pop_front();
        let why = || {
            format!(
                "write {xid} of {on} takes effect, but its next write is {}",
                quorate_spec::words::or_none(next)
            )
        };
        verdicts.judge(Rule::WriteOrder, next == Some(xid), why);
        let why = || format!("write {xid} of {on} takes effect after its session has moved");
        verdicts.judge(Rule::WriteOrder, !traffic.is_superseded, why);
        if !traffic.unexecuted.is_empty() {
            verdicts.note(Mechanism::Pipeline);
        }
    }
}

/// Whether the reply refuses a write for lack of space.
pub fn is_out_of_room(body: &Body) -> bool {
    matches!(body, Body::Refused(error) | Body::MultiFailed(_, error) if *error == Error::QuotaExceeded.into())
}

fn sets_register(operation: &impl AsRef<Operation>) -> bool {
    matches!(operation.as_ref(), Operation::Set { path, .. } if path == REGISTER)
}

/// A reply, with the log that must explain it.
struct Reply<'r> {
    /// The connection and the xid of its request.
    id: WriteId,
    zxid: Zxid,
    body: &'r Body,
    log: &'r Log,
}

impl Reply<'_> {
    fn judge(&self, verdicts: &mut Verdicts, rule: Rule, holds: bool, fault: &str) {
        let Reply { id: WriteId { on, xid }, zxid: Zxid(zxid), .. } = self;
        verdicts
            .judge(rule, holds, || format!("the reply to request {xid} of {on}, at zxid {zxid}, {fault}"));
    }
}

impl Traffic {
    fn call(&mut self, xid: i32, request: &ClientRequest, acknowledged: Zxid) {
        let request = match request {
            ClientRequest::Write(operation) if sets_register(operation) => Request::Write,
            ClientRequest::Multi(operations) if operations.iter().any(sets_register) => Request::Write,
            ClientRequest::Read { path, watch, .. } if path == REGISTER => Request::Read { watch: *watch },
            ClientRequest::Sync => Request::Sync { acknowledged },
            ClientRequest::Close => Request::Close,
            ClientRequest::Ping => return,
            _ => Request::Other,
        };
        self.unanswered.push_back((xid, request));
        self.unexecuted.extend((request == Request::Write).then_some(xid));
    }

    /// Judges a reply. Returns the zxid of the write that it acknowledges.
    fn reply(&mut self, reply: &Reply, verdicts: &mut Verdicts) -> Option<Zxid> {
        let shown = reply.log.register_at(reply.zxid).map(|(zxid, _)| zxid);
        if self.watch.is_some_and(|set| Some(set) < shown) {
            reply.judge(verdicts, Rule::Watch, false, "shows a change before its watch event");
        }
        if reply.zxid.0 > reply.log.end().0 {
            reply.judge(verdicts, Rule::Replies, false, "is ahead of the log");
        }
        if reply.id.xid == PING {
            return None;
        }
        let at = self.unanswered.iter().position(|(xid, _)| *xid == reply.id.xid);
        reply.judge(verdicts, Rule::Replies, at == Some(0), "is not for the oldest unanswered request");
        match (self.unanswered.remove(at?)?.1, reply.body) {
            (Request::Write, body) if is_out_of_room(body) => self.refused(reply, verdicts),
            (Request::Write, _) => return self.written(reply, verdicts),
            (Request::Read { watch }, Body::Data(Some(data), stat)) => {
                self.read(reply, WriteId::decode(data).map(|write| (stat.changed, write)), verdicts);
                self.watch = self.watch.or(watch.then_some(reply.zxid));
            }
            (Request::Sync { acknowledged }, Body::Done) => self.synced = acknowledged,
            (Request::Close, Body::Done) => {
                let is_gone =
                    |(since, id): &(Zxid, SessionId)| Some(*id) == self.session && *since <= reply.zxid;
                let fault = "comes before the session is gone";
                reply.judge(verdicts, Rule::Close, reply.log.gone.iter().any(is_gone), fault);
            }
            (Request::Close, Body::Refused(_)) | (Request::Other, _) => {}
            _ => reply.judge(verdicts, Rule::Replies, false, "is of the wrong kind"),
        }
        None
    }

    /// A refused write has not taken effect, and [`Connections::take_effect`] fails if it does so later.
    fn refused(&mut self, reply: &Reply, verdicts: &mut Verdicts) {
        let is_unexecuted = self.unexecuted.pop_front() == Some(reply.id.xid);
        reply.judge(verdicts, Rule::Replies, is_unexecuted, "refuses a write that has taken effect");
        verdicts.note(Mechanism::Refusal);
    }

    /// No write of these clients can fail for another reason: a server closes a connection whose session has moved or ended.
    fn written(&mut self, reply: &Reply, verdicts: &mut Verdicts) -> Option<Zxid> {
        let outcome = match reply.body {
            Body::Written(outcome) => Some(outcome),
            Body::Multi(outcomes) => outcomes.first(),
            _ => None,
        };
        let is_true = matches!(outcome, Some(Outcome::Set(stat)) if stat.changed == reply.zxid)
            && reply.log.writes.contains(&(reply.zxid, reply.id));
        reply.judge(verdicts, Rule::Replies, is_true, "is not the result of that write in the log");
        self.seen = self.seen.max(reply.zxid);
        is_true.then_some(reply.zxid)
    }

    /// Judges a read that returned the value of this write, or the initial one.
    fn read(&mut self, reply: &Reply, value: Option<(Zxid, WriteId)>, verdicts: &mut Verdicts) {
        let Reply { id: WriteId { on, xid }, zxid, log, .. } = *reply;
        let is_true = zxid.0 <= log.end().0 && value == log.register_at(zxid);
        reply.judge(verdicts, Rule::Replies, is_true, "is not the value in the log");
        let shown = value.map_or(Zxid(0), |(written, _)| written);
        let executed = log.writes.iter().filter(|(_, write)| write.on == on);
        let executed = executed.map(|(written, write)| (write.xid, *written <= shown));
        for (write, is_seen) in executed.chain(self.unexecuted.iter().map(|write| (*write, false))) {
            let fault = if is_seen { "shows a later write" } else { "misses an earlier write" };
            reply.judge(verdicts, Rule::OwnWrites, is_seen == (write < xid), fault);
        }
        if self.seen > Zxid(0) {
            reply.judge(
                verdicts,
                Rule::Monotonic,
                shown >= self.seen,
                "is older than what the session has seen",
            );
        }
        if self.synced > Zxid(0) {
            let fault = "misses a write that was acknowledged before its sync";
            reply.judge(verdicts, Rule::Sync, shown >= self.synced, fault);
        }
        self.seen = self.seen.max(shown);
    }
}
