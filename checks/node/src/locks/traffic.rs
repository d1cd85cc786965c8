//! The replies and watch events of every connection, on any path, judged against the versions of the tree.

use super::rules::{Findings, Rule};
use super::versions::{Version, Versions, is_readable, parent};
use super::watches::Watches;
use crate::history::is_out_of_room;
use quorate_core::lock::watches::Interest;
use quorate_core::lock::{Change, Error, Operation, Outcome, SessionId, Tree, Zxid};
use quorate_core::node::{Body, ClientRequest, ConnectResponse, Message, Read};
use quorate_flat::Map;
use quorate_machine::{Connection, NodeId};
use std::collections::VecDeque;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Traffic {
    /// The connections that have not ended at their servers.
    open: Map<Connection, Stream>,
    /// The last entry that each server has executed.
    pub(super) executed: Map<NodeId, Zxid>,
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
    /// The events that a `SetWatches` has caused. They are judged with its reply, which has the zxid.
    restored: Vec<Change>,
    /// The zxid that the server has announced for the next event.
    event_zxid: Option<Zxid>,
}

impl Traffic {
    pub(super) fn crash(&mut self, server: NodeId) {
        self.open.retain(|_, stream| stream.server != server);
    }

    /// A message from a client has arrived at `server`.
    pub(super) fn receive(&mut self, server: NodeId, message: &Message, versions: &Versions) {
        match message {
            Message::Connect(on, request) => {
                let stream = Stream {
                    on: *on,
                    server,
                    session: None,
                    is_too_late: request
                        .session
                        .is_some_and(|id| !versions.newest().open_sessions.contains(&id)),
                    unanswered: VecDeque::new(),
                    watches: Watches::default(),
                    restored: Vec::new(),
                    event_zxid: None,
                };
                self.open.insert(*on, stream);
            }
            Message::Call { on, xid, request } if *request != ClientRequest::Ping => {
                if let Some(stream) = self.open.get_mut(on) {
                    stream.unanswered.push_back((*xid, request.clone()));
                }
            }
            Message::Closed(on) => _ = self.open.remove(on),
            _ => {}
        }
    }

    /// A server sends a message to a client.
    pub(super) fn answer(&mut self, message: &Message, versions: &Versions, findings: &mut Findings) {
        let Some(stream) = message.connection().and_then(|on| self.open.get_mut(&on)) else { return };

        match message {
            Message::Connected(on, ConnectResponse::Open { session, .. }) => {
                stream.session = Some(*session);
                let why = || format!("{on} resumes session {}, which has ended", session.0);
                findings.judge(Rule::EndedSession, !stream.is_too_late, why);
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
            && request != ClientRequest::Close
            && !matches!(body, Body::Refused(_))
        {
            let why = || format!("{} succeeds although session {} has ended", subject(), session.0);
            findings.judge(Rule::EndedSession, version.open_sessions.contains(&session), why);
        }

        let is_true = zxid <= versions.end() && is_result(&request, body, version);
        findings.judge(Rule::Results, is_true, || format!("{} does not match the tree: {body:?}", subject()));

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
        match request {
            ClientRequest::Read { read, path, watch: true } => {
                let interest = match body {
                    Body::Stat(_) | Body::Data(..) => Interest::Data,
                    Body::Children(..) => Interest::Children,
                    _ if *read == Read::Exists && *body == Error::NoNode.into() => Interest::Birth,
                    _ => return Ok(()),
                };
                self.watches.arm(path, interest, zxid);
            }
            ClientRequest::AddWatch(path, interest) => self.watches.arm(path, *interest, zxid),
            ClientRequest::RemoveWatches(path, kind) => {
                let was_set = self.watches.remove(path, *kind);
                if was_set != (*body == Body::Done) {
                    return Err(format!(
                        "is {body:?}, which does not match the connection's watches on {path}"
                    ));
                }
            }
            ClientRequest::SetWatches(seen, watches) => {
                let sent = std::mem::take(&mut self.restored);
                let missed: Vec<Change> = watches
                    .iter()
                    .filter_map(|watch| self.watches.rearm(watch, *seen, zxid, versions))
                    .collect();
                if sent != missed {
                    return Err(format!("follows the events {sent:?}, but the client has missed {missed:?}"));
                }
            }
            _ => {}
        }
        Ok(())
    }
}

/// Whether `body` answers the request in this version of the tree.
fn is_result(request: &ClientRequest, body: &Body, version: &Version) -> bool {
    match (request, body) {
        (ClientRequest::Read { read: read @ (Read::Exists | Read::Data | Read::Children), path, .. }, _) => {
            is_read_result(*read, path, body, &version.tree)
        }
        (ClientRequest::Write(operation), Body::Written(outcome)) => {
            is_outcome(operation.as_ref(), outcome, version)
        }
        (ClientRequest::Multi(operations), Body::Multi(outcomes)) => {
            operations.len() == outcomes.len()
                && operations
                    .iter()
                    .zip(outcomes)
                    .all(|(it, outcome)| is_outcome(it.as_ref(), outcome, version))
        }
        // Such a multi has no entry. ND-S3 judges whether it may be refused.
        (ClientRequest::Multi(_), Body::MultiFailed(..)) if is_out_of_room(body) => true,
        (ClientRequest::Multi(_), Body::MultiFailed(..)) => version.changes.is_empty(),
        (ClientRequest::Write(_) | ClientRequest::Multi(_), _) => matches!(body, Body::Refused(_)),
        _ => true,
    }
}

fn is_read_result(read: Read, path: &str, body: &Body, tree: &Tree) -> bool {
    let Some(node) = tree.node(path) else { return *body == Error::NoNode.into() };
    if !is_readable(node) {
        return *body == Error::NoAuth.into();
    }

    match (read, body) {
        (Read::Exists, Body::Stat(stat)) => *stat == node.stat(),
        (Read::Data, Body::Data(data, stat)) => {
            *stat == node.stat() && data.as_deref().unwrap_or_default() == &node.data[..]
        }
        (Read::Children, Body::Children(names, stat)) => {
            let paths = tree.nodes().map(|(other, _)| other);
            let children = paths.filter(|other| other.as_str() != "/" && parent(other.as_str()) == path);
            *stat == node.stat() && children.map(|child| child.name()).eq(names)
        }
        _ => false,
    }
}

fn is_outcome(operation: &Operation, outcome: &Outcome, version: &Version) -> bool {
    let change = match (operation, outcome) {
        (Operation::Create(create), Outcome::Created { path, .. }) if path.starts_with(&create.path) => {
            Change::Created(path.clone())
        }
        (Operation::Delete { path, .. }, Outcome::Deleted) => Change::Deleted(path.clone()),
        (Operation::Set { path, .. }, Outcome::Set(_)) => Change::Data(path.clone()),
        (Operation::SetAcl { .. }, Outcome::Set(_)) => return true,
        (Operation::Check { path, .. }, Outcome::Checked) => return version.tree.node(path).is_some(),
        _ => return false,
    };
    version.changes.iter().any(|changed| changed.change == change)
}
