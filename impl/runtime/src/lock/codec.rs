//! The client's side of ZooKeeper's frames, for the requests that the lock client makes.

use super::login::{AUTH_REQUIRED, Denial};
use anyhow::{Context, Result, bail, ensure};
use quorate_core::lock::{self, Change, Error, Lifetime, Outcome, Permissions, SessionId, Stat, Zxid};
use quorate_core::node::{Body, ClientRequest, Message, Read};
use quorate_machine::Connection;
use quorate_wire::zookeeper::{self as wire, Access, Event, Header, Operation, Reply, Response, opcode};
use std::collections::BTreeMap;

const EVENT_XID: i32 = -1;

/// The errors that these requests can have.
const ERRORS: [Error; 10] = [
    Error::MarshallingError,
    Error::BadArguments,
    Error::NoNode,
    Error::NoAuth,
    Error::NoChildrenForEphemerals,
    Error::NodeExists,
    Error::NotEmpty,
    Error::SessionExpired,
    Error::SessionMoved,
    Error::QuotaExceeded,
];

/// The opcode of each unanswered request, by xid. A reply cannot be decoded without it.
#[derive(Default)]
pub(super) struct Codec(BTreeMap<i32, i32>);

impl Codec {
    pub(super) fn encode(&mut self, xid: i32, request: &ClientRequest) -> Result<Vec<u8>> {
        let operation = operation(request).with_context(|| format!("cannot encode {request:?}"))?;
        let code = operation.opcode();

        self.0.insert(xid, code);
        Ok(wire::frame(&(Header { xid, code }, operation)))
    }

    pub(super) fn decode(&mut self, on: Connection, frame: &[u8]) -> Result<Message> {
        let (Reply { xid, zxid, error }, mut rest) = wire::open(frame)?;
        ensure!(error != AUTH_REQUIRED, Denial::Required);
        if xid == EVENT_XID {
            return Ok(Message::Event(on, change(wire::Decode::decode(&mut rest)?)?));
        }

        let code = self
            .0
            .remove(&xid)
            .with_context(|| format!("got a reply to request {xid}, which was not sent"))?;
        let body = if error == 0 {
            body(code, Response::decode(code, rest)?)
        } else {
            let known = ERRORS.into_iter().find(|known| known.code() == error);
            known.with_context(|| format!("got the unexpected error code {error}"))?.into()
        };
        Ok(Message::reply(on, xid, Zxid(zxid.try_into().unwrap_or(0)), body))
    }
}

fn operation(request: &ClientRequest) -> Option<Operation<'_>> {
    Some(match request {
        ClientRequest::Write(operation) => write(operation.as_ref())?,
        ClientRequest::Read { read: Read::Exists, path, watch } => Operation::Exists { path, watch: *watch },
        ClientRequest::Read { read: Read::Data, path, watch } => Operation::GetData { path, watch: *watch },
        ClientRequest::Read { read: Read::Children, path, watch } => {
            Operation::GetChildren { path, watch: *watch, with_stat: true }
        }
        // The client watches only the data of its predecessor.
        ClientRequest::SetWatches(seen, watches) => Operation::SetWatches {
            seen: seen.0 as i64,
            data: watches.iter().map(|(path, _)| path.as_str()).collect(),
            exist: Vec::new(),
            children: Vec::new(),
            persistent: None,
        },
        ClientRequest::Sync => Operation::Sync("/"),
        ClientRequest::Ping => Operation::Ping,
        ClientRequest::Close => Operation::CloseSession,
        _ => return None,
    })
}

fn write(operation: &lock::Operation) -> Option<Operation<'_>> {
    match operation {
        lock::Operation::Create(lock::Create { path, data, lifetime, sequential, .. }) => {
            let mode = match (lifetime, sequential) {
                (Lifetime::Persistent, false) => 0,
                (Lifetime::Ephemeral, true) => 3,
                _ => return None,
            };
            let permissions = Permissions::ALL.0.into();
            let acl = vec![Access { permissions, scheme: "world".to_owned(), id: "anyone".to_owned() }];
            Some(Operation::Create { opcode: opcode::CREATE2, path, data: Some(data), acl, mode, ttl_ms: 0 })
        }
        lock::Operation::Delete { path, expected } => {
            Some(Operation::Delete { path, version: expected.unwrap_or(-1) })
        }
        _ => None,
    }
}

fn body(code: i32, response: Response<'_>) -> Body {
    match response {
        Response::Created(path, node) => {
            Body::Written(Outcome::Created { path: path.to_owned(), stat: stat(node) })
        }
        Response::Stat(node) => Body::Stat(stat(node)),
        Response::Data(data, node) => Body::Data(data.map(|bytes| bytes.to_vec().into()), stat(node)),
        Response::Children(names, node) => {
            Body::Children(names.into_iter().map(str::to_owned).collect(), stat(node))
        }
        _ if code == opcode::DELETE => Body::Written(Outcome::Deleted),
        _ => Body::Done,
    }
}

fn change(Event { kind, path, .. }: Event) -> Result<Change> {
    Ok(match kind {
        1 => Change::Created(path),
        2 => Change::Deleted(path),
        3 => Change::Data(path),
        4 => Change::Children(path),
        _ => bail!("expected a watch event of a kind from 1 to 4, got {kind}"),
    })
}

fn stat(stat: wire::Stat) -> Stat {
    Stat {
        created: Zxid(stat.czxid as u64),
        changed: Zxid(stat.mzxid as u64),
        created_ms: stat.ctime as u64,
        changed_ms: stat.mtime as u64,
        version: stat.version,
        children_version: stat.cversion,
        acl_version: stat.aversion,
        owner: (stat.ephemeral_owner != 0).then_some(SessionId(stat.ephemeral_owner as u64)),
        data_length: stat.data_length as u32,
        children: stat.num_children as u32,
        children_changed: Zxid(stat.pzxid as u64),
    }
}
