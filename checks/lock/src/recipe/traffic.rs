//! The replies and watch events of every connection, on any path, judged against the versions of the tree.

use super::results::Situation;
use super::rules::{Findings, Rule};
use super::versions::Versions;
use super::watches::Watches;
use super::{admission, reconfig};
use quorate_checks_node::client::principal::Principal;
use quorate_checks_node::history::is_out_of_room;
use quorate_core::lock::watches::Interest;
use quorate_core::lock::{Change, Error, SessionId, Zxid};
use quorate_core::node::{
    self, Body, ClientRequest, ConnectResponse, Identity, MembershipReply, Message, Read,
};
use quorate_flat::Map;
use quorate_machine::{Connection, NodeId};
use std::collections::VecDeque;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Traffic {
    /// The connections that have not ended at their servers.
    open: Map<Connection, Stream>,
    /// The last entry that each server has executed.
    pub(super) executed: Map<NodeId, Zxid>,
    /// The limit on the watches of a connection, if a client can reach it.
    pub(super) max_watches: Option<usize>,
}

/// One connection.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Stream {
    on: Connection,
    server: NodeId,
    session: Option<SessionId>,
    /// Whether its handshake named a session that had ended.
    is_too_late: bool,
    /// The requests without a reply, oldest first, except pings.
    unanswered: VecDeque<(i32, ClientRequest)>,
    watches: Watches,
    identities: Vec<Identity>,
    /// The zxid that the client had seen before its handshake.
    seen: Zxid,
    accepts_read_only: bool,
    is_read_only: bool,
    /// The events that a `SetWatches` has caused. They are judged with its reply, which has the zxid.
    restored: Vec<Change>,
    /// The zxid that the server has announced for the next event.
    event_zxid: Option<Zxid>,
    /// For the xid of each unanswered `reconfig`: the last entry that the server had executed at its arrival.
    reconfigs: Map<i32, Zxid>,
}

impl Traffic {
    pub(super) fn crash(&mut self, server: NodeId) {
        self.open.retain(|_, stream| stream.server != server);
    }

    pub(super) fn has_read_only(&self) -> bool {
        self.open.values().any(|stream| stream.is_read_only)
    }

    /// A message from a client has arrived at `server`.
    pub(super) fn receive(&mut self, server: NodeId, message: &Message, versions: &Versions) {
        match message {
            Message::Connect(on, request) => {
                let ipv6 = request.ipv6.as_deref().copied().map(Identity::Ipv6);
                let stream = Stream {
                    on: *on,
                    server,
                    session: None,
                    is_too_late: request
                        .session
                        .is_some_and(|id| !versions.newest().open_sessions.contains(&id)),
                    unanswered: VecDeque::new(),
                    watches: Watches::new(self.max_watches),
                    identities: request.ip.map(Identity::Ip).into_iter().chain(ipv6).collect(),
                    seen: request.seen,
                    accepts_read_only: request.read_only,
                    is_read_only: false,
                    restored: Vec::new(),
                    event_zxid: None,
                    reconfigs: Map::new(),
                };
                self.open.insert(*on, stream);
            }
            Message::Call { on, xid, request } if *request != ClientRequest::Ping => {
                if let Some(stream) = self.open.get_mut(on) {
                    stream.unanswered.push_back((*xid, request.clone()));
                    if let ClientRequest::Reconfig(_) = request {
                        stream.reconfigs.insert(*xid, self.executed[&server]);
                    }
                }
            }
            Message::Closed(on) => _ = self.open.remove(on),
            _ => {}
        }
    }

    /// A server sends a message to a client.
    pub(super) fn answer(
        &mut self,
        server: NodeId,
        message: &Message,
        versions: &Versions,
        findings: &mut Findings,
    ) {
        if let Message::MembershipReply(_, reply) = message
            && let MembershipReply::Listed(members, progress) = &**reply
        {
            let own = versions.at(self.executed[&server]);
            let is_true = reconfig::is_listing(members, progress, own, versions.end());
            findings.judge(Rule::Reconfig, is_true, || format!("server {server} replies {reply:?}"));
        }

        let Some(stream) = message.connection().and_then(|on| self.open.get_mut(&on)) else { return };

        match message {
            Message::Connected(on, ConnectResponse::Open { session, .. }) => {
                stream.session = Some(*session);
                let why = || format!("{on} resumes session {}, which has ended", session.0);
                findings.judge(Rule::EndedSession, !stream.is_too_late, why);
            }
            Message::Connected(on, ConnectResponse::ReadOnly { session, .. }) => {
                stream.session = Some(*session);
                stream.is_read_only = true;
                let why = || format!("{on} is read-only, which its client does not accept");
                findings.judge(Rule::ReadOnly, stream.accepts_read_only, why);
            }
            Message::EventZxid(_, zxid) => stream.event_zxid = Some(*zxid),
            Message::Event(_, event) if stream.is_restoring() => stream.restored.push(event.clone()),
            Message::Event(on, event) => {
                let is_due = stream.watches.take(event, versions, self.executed[&stream.server]);
                let why =
                    || format!("{on} gets the event {event:?}, which is not the next one of its watches");
                findings.judge(Rule::Watches, is_due, why);
                stream.judge_event_zxid(findings);
            }
            Message::Reply { xid, zxid, body, .. } => stream.reply(*xid, *zxid, body, versions, findings),
            Message::Closed(on) => _ = self.open.remove(on),
            _ => {}
        }
    }

    /// Fails if a server has executed a watched change, and has neither sent its event nor closed the connection.
    pub(super) fn owes_no_event(&self, versions: &Versions) -> Result<(), String> {
        for Stream { on, server, watches, .. } in self.open.values() {
            let executed = self.executed.get(server).copied().unwrap_or_default();
            if let Some(event) = watches.clone().next_due(versions, executed) {
                return Err(format!(
                    "server {server} has executed {event:?}, which {on} watches, and sent no event"
                ));
            }
        }
        Ok(())
    }
}

impl Stream {
    fn is_restoring(&self) -> bool {
        matches!(self.unanswered.front(), Some((_, ClientRequest::SetWatches(..))))
    }

    /// All servers have the same settings, so once one event has had a zxid, all must.
    fn judge_event_zxid(&mut self, findings: &mut Findings) {
        let found = self.event_zxid.take();
        if found.is_some() || findings.was_applied(Rule::EventZxid) {
            let expected = self.watches.fired_upto;
            let why = || format!("{} gets an event of zxid {} with {found:?}", self.on, expected.0);
            findings.judge(Rule::EventZxid, found == Some(expected), why);
        }
    }

    fn reply(&mut self, xid: i32, zxid: Zxid, body: &Body, versions: &Versions, findings: &mut Findings) {
        let on = self.on;
        let subject = || format!("the reply to request {xid} of {on}, at zxid {},", zxid.0);
        if let Some(event) = self.watches.next_due(versions, zxid) {
            findings.judge(Rule::Watches, false, || format!("{} precedes the event {event:?}", subject()));
        }

        // ND-S3 judges the order of replies.
        let index = self.unanswered.iter().position(|(other, _)| *other == xid);
        let Some((_, request)) = index.and_then(|index| self.unanswered.remove(index)) else { return };
        let version = versions.at(zxid);

        if let Some(session) = self.session
            && !self.is_read_only
            && request != ClientRequest::Close
            && !matches!(body, Body::Refused(_))
        {
            let why = || format!("{} succeeds although session {} has ended", subject(), session.0);
            findings.judge(Rule::EndedSession, version.open_sessions.contains(&session), why);
        }

        let previous = versions.at(Zxid(zxid.0.saturating_sub(1)));
        let situation = Situation { session: self.session, identities: &self.identities, version, previous };
        let is_true = (self.seen..=versions.end()).contains(&zxid) && situation.is_result(&request, body);
        findings.judge(Rule::Results, is_true, || format!("{} does not match the tree: {body:?}", subject()));

        if let (ClientRequest::Reconfig(edits), Some(asked)) = (&request, self.reconfigs.remove(&xid)) {
            let is_true = reconfig::is_result(edits, body, versions, asked, zxid);
            findings.judge(Rule::Reconfig, is_true, || format!("{} is {body:?} for {edits:?}", subject()));
        }

        // Only clients with an address meet a node that may refuse them.
        if !self.identities.is_empty() {
            let is_read_only = self.is_read_only;
            admission::Reply { request: &request, body, is_read_only, situation: &situation }
                .judge(findings, &subject);
        }
        if *body == Body::Refused(node::Error::AuthenticationRequired) {
            return;
        }

        if let ClientRequest::Authenticate(identity) = &request
            && !self.identities.contains(identity)
        {
            self.identities.push(identity.clone());
            self.watches.sees_all |= Principal::user(identity).is_some_and(Principal::is_super);
        }
        if let Err(fault) = self.update_watches(&request, zxid, body, versions) {
            findings.judge(Rule::Watches, false, || format!("{} {fault}", subject()));
        }
    }

    fn update_watches(
        &mut self,
        request: &ClientRequest,
        zxid: Zxid,
        body: &Body,
        versions: &Versions,
    ) -> Result<(), String> {
        let armed = match request {
            ClientRequest::Read { read, path, watch: true } => {
                let exists = versions.at(zxid).tree.node(path).is_some();
                let interest = match (read, exists) {
                    _ if *body == Error::NoAuth.into() => None,
                    (Read::Exists | Read::Data, true) => Some(Interest::Data),
                    (Read::Children, true) => Some(Interest::Children),
                    (Read::Exists, false) => Some(Interest::Birth),
                    _ => None,
                };
                match interest {
                    Some(interest) => self.watches.arm(path, interest, zxid),
                    None => Ok(()),
                }
            }
            ClientRequest::AddWatch(path, interest) => self.watches.arm(path, *interest, zxid),
            ClientRequest::RemoveWatches(path, kind) | ClientRequest::CheckWatches(path, kind) => {
                let mut rest = self.watches.clone();
                let was_set = rest.remove(path, *kind);
                if let ClientRequest::RemoveWatches(..) = request {
                    self.watches = rest;
                }
                if was_set != (*body == Body::Done) {
                    return Err(format!(
                        "is {body:?}, which does not match the connection's watches on {path}"
                    ));
                }
                Ok(())
            }
            ClientRequest::SetWatches(seen, watches) => {
                let mut missed = Vec::new();
                let armed = watches.iter().try_for_each(|watch| {
                    missed.extend(self.watches.rearm(watch, *seen, zxid, versions)?);
                    Ok(())
                });

                let sent = std::mem::take(&mut self.restored);
                if sent != missed {
                    return Err(format!("follows the events {sent:?}, but the client has missed {missed:?}"));
                }
                armed
            }
            _ => return Ok(()),
        };

        match (armed.is_ok(), is_out_of_room(body)) {
            (true, true) => Err("refuses a watch that the limit allows".to_owned()),
            (false, false) => Err("accepts a watch beyond the limit".to_owned()),
            _ => Ok(()),
        }
    }
}
