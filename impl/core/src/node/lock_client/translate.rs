//! Translates requests and replies between the lock client and a node. Also defines constructors with which a
//! client program builds a `Message` from a reply that it has read from the network.

use crate::lock::{self, Answer, Operations, Output, Query, ServiceOutput, SessionId, Zxid, protocol};
use crate::node::client::{Body, ClientRequest, ConnectResponse, Error, Read};
use crate::node::identity::{AclEntry, stored_acl};
use crate::node::message::Message;
use crate::node::operation::Operation;
use quorate_machine::Connection;

pub(super) fn request(request: protocol::ClientRequest) -> ClientRequest {
    match request {
        protocol::ClientRequest::Write(Operations::One(one)) => ClientRequest::Write(operation(one)),
        protocol::ClientRequest::Write(Operations::Many(many)) => {
            ClientRequest::Multi(many.into_iter().map(operation).collect())
        }
        protocol::ClientRequest::Read { query, watch } => {
            let (read, path) = match query {
                Query::Exists(path) => (Read::Exists, path),
                Query::Data(path) => (Read::Data, path),
                Query::Children(path) => (Read::Children, path),
                Query::Acl(path) => (Read::Acl, path),
                // Drop the session id, because a node lists only the ephemeral znodes of the caller's own
                // session.
                Query::Ephemerals(_, prefix) => (Read::Ephemerals, prefix),
            };
            ClientRequest::Read { read, path, watch }
        }
        protocol::ClientRequest::Rearm { seen, watches } => ClientRequest::SetWatches(seen, watches),
        protocol::ClientRequest::Sync => ClientRequest::Sync,
        protocol::ClientRequest::Ping => ClientRequest::Ping,
        protocol::ClientRequest::Close => ClientRequest::Close,
        // The client's other requests are for locks that the server itself manages (native locks), which a
        // node does not support.
        _ => ClientRequest::Refuse(lock::Error::BadArguments.into()),
    }
}

/// Converts a tree operation into the node's `Operation`, with the same validation as for any other client.
fn operation(operation: lock::Operation) -> Operation {
    let entries = |acl: &lock::Acl| acl.iter().map(|grant| AclEntry::of(grant, false)).collect::<Vec<_>>();

    match operation {
        lock::Operation::Create(lock::Create { path, data, acl, lifetime, sequential }) => {
            Operation::create(path, Some(data), &entries(&acl), lifetime, sequential)
        }
        lock::Operation::Delete { path, expected } => Operation::delete(path, expected),
        lock::Operation::Set { path, data, expected } => Operation::set(path, Some(data), expected),
        lock::Operation::SetAcl { path, acl, expected } => Operation::set_acl(path, &entries(&acl), expected),
        lock::Operation::Check { path, expected } => Operation::check(path, expected),
    }
}

/// Converts a node's reply into the lock client's form; `None` for a reply to a request that the lock client
/// never makes.
pub(super) fn body(body: Body, is_write: bool) -> Option<protocol::Body> {
    let output = |output| protocol::Body::Said(ServiceOutput::Tree(output));
    let answer = protocol::Body::Answer;

    Some(match body {
        Body::Done => protocol::Body::Done,
        Body::Written(outcome) => output(Output::One(outcome)),
        Body::Multi(outcomes) => output(Output::Many(outcomes)),
        Body::MultiFailed(at, Error::Tree(error)) => output(Output::RefusedAt { at, error }),
        Body::Refused(Error::Tree(error)) if is_write => output(Output::Refused(error)),
        Body::Refused(Error::Tree(error)) => answer(Answer::Refused(error)),
        Body::Stat(stat) => answer(Answer::Exists(stat)),
        Body::Data(data, stat) => answer(Answer::Data(data.unwrap_or_else(|| Vec::new().into()), stat)),
        Body::Children(names, stat) => answer(Answer::Children(names, stat)),
        Body::Listing(names, stat) => answer(Answer::Children(names.into(), stat)),
        Body::Acl(entries, stat) => answer(Answer::Acl(stored_acl(&entries), stat)),
        Body::Paths(paths) => answer(Answer::Paths(paths)),
        _ => return None,
    })
}

impl Message {
    /// Builds a [`Message::Connected`], which tells the client that its handshake succeeded with `session`.
    pub fn opened(connection: Connection, session: SessionId, timeout_ms: u32) -> Message {
        Message::Connected(connection, ConnectResponse::Open { session, timeout_ms })
    }

    /// A [`Message::Reply`].
    pub fn reply(on: Connection, xid: i32, zxid: Zxid, body: Body) -> Message {
        Message::Reply { on, xid, zxid, body }
    }
}

/// Gives the underlying tree operation, in which null data appears as empty data.
impl AsRef<lock::Operation> for Operation {
    fn as_ref(&self) -> &lock::Operation {
        self.on_tree()
    }
}
