//! From the node's messages to the frames for a client.

use super::request::Echo;
use quorate_core::lock::{self, Change, Outcome, Password, Zxid};
use quorate_core::node::{AclEntry, Body, ConnectResponse, Error, Identity};
use quorate_wire::zookeeper::{
    Access, Connected, Event, Handshake, Header, Reply, Response, Stat, append_frame, opcode,
};
use std::net::Ipv4Addr;

/// The xid of a watch event.
const EVENT_XID: i32 = -1;

/// The state in a watch event: ZooKeeper's `SyncConnected`.
const CONNECTED: i32 = 3;

/// The error of the operations behind the one at which a multi failed: ZooKeeper's `RuntimeInconsistency`.
const NOT_ATTEMPTED: i32 = -2;

pub(super) fn connected(response: ConnectResponse, password: Password, has_flag: bool, out: &mut Vec<u8>) {
    let (session, timeout_ms, password) = match response {
        ConnectResponse::Open { session, timeout_ms, .. }
        | ConnectResponse::ReadOnly { session, timeout_ms, .. } => {
            (session.0 as i64, timeout_ms as i32, password)
        }
        _ => (0, 0, Password::default()),
    };
    let read_only = matches!(response, ConnectResponse::ReadOnly { .. });
    let connected = Connected { timeout_ms, session, password: password.to_vec(), read_only };
    append_frame(&Handshake::new(connected, has_flag), out);
}

pub(super) fn event(change: Change, out: &mut Vec<u8>) {
    let (kind, path) = match change {
        Change::Created(path) => (1, path),
        Change::Deleted(path) => (2, path),
        Change::Data(path) => (3, path),
        Change::Children(path) => (4, path),
    };

    append_frame(
        &(Reply { xid: EVENT_XID, zxid: -1, error: 0 }, Event { kind, state: CONNECTED, path }),
        out,
    );
}

pub(super) fn reply(request: Header, echo: &Echo, zxid: Zxid, body: &Body, out: &mut Vec<u8>) {
    let error = if let Body::Refused(error) = body { Some(*error) } else { None };
    let zxid = match (request.code, error) {
        (opcode::AUTH | opcode::SASL, _) => 0,
        (_, Some(Error::Unimplemented)) => -1,
        _ => zxid.0 as i64,
    };

    let header = Reply { xid: request.xid, zxid, error: error.map_or(0, Error::code) };
    let names: Vec<(&str, String)>;
    let response = match (request.code, body, echo) {
        // The Java client reads a token whatever the error is.
        (opcode::SASL, ..) => Response::Token(None),
        (opcode::AUTH, ..) | (_, Body::Refused(_), _) => Response::Empty,
        (opcode::ADD_WATCH, ..) => Response::Number(0),
        (_, _, Echo::Path(path)) => Response::Path(path),
        (_, _, Echo::Opcodes(opcodes)) => Response::Multi(results(opcodes, body)),
        (_, Body::Identities(identities), _) => {
            names = identities.iter().flat_map(names_of).collect();
            Response::Identities(names.iter().map(|(scheme, user)| (*scheme, user.as_str())).collect())
        }
        (code, ..) => response(code, body),
    };
    append_frame(&(header, response), out);
}

fn response(code: i32, body: &Body) -> Response<'_> {
    fn texts(names: &[String]) -> Vec<&str> {
        names.iter().map(String::as_str).collect()
    }
    match body {
        Body::Written(outcome) => written(code, outcome),
        Body::Stat(of) => Response::Stat(stat(of)),
        Body::Data(data, of) => Response::Data(data.as_deref(), stat(of)),
        Body::Children(names, of) if code == opcode::GET_CHILDREN2 => {
            Response::Children(texts(names), stat(of))
        }
        Body::Children(names, _) | Body::Paths(names) => Response::Names(texts(names)),
        Body::Acl(acl, of) => Response::Acl(acl.iter().map(access).collect(), stat(of)),
        Body::Count(count) => Response::Number(i32::try_from(*count).unwrap_or(i32::MAX)),
        Body::MultiRead(bodies) => Response::Multi(bodies.iter().map(read_result).collect()),
        _ => Response::Empty,
    }
}

fn read_result(body: &Body) -> Result<(i32, Response<'_>), i32> {
    let code = match body {
        Body::Refused(error) => return Err(error.code()),
        Body::Children(..) => opcode::GET_CHILDREN,
        _ => opcode::GET_DATA,
    };
    Ok((code, response(code, body)))
}

fn results<'a>(opcodes: &[i32], body: &'a Body) -> Vec<Result<(i32, Response<'a>), i32>> {
    match body {
        Body::Multi(outcomes) => {
            opcodes.iter().zip(outcomes).map(|(code, outcome)| Ok((*code, written(*code, outcome)))).collect()
        }
        Body::MultiFailed(at, error) => {
            let errors = std::iter::repeat_n(0, *at as usize).chain([error.code()]);
            errors.chain(std::iter::repeat(NOT_ATTEMPTED)).take(opcodes.len()).map(Err).collect()
        }
        _ => Vec::new(),
    }
}

fn written(code: i32, outcome: &Outcome) -> Response<'_> {
    match outcome {
        Outcome::Created { path, .. } if code == opcode::CREATE => Response::Path(path),
        Outcome::Created { path, stat: of } => Response::Created(path, stat(of)),
        Outcome::Set(of) => Response::Stat(stat(of)),
        Outcome::Deleted | Outcome::Checked => Response::Empty,
    }
}

/// The schemes and users under which `whoAmI` lists an identity.
fn names_of(identity: &Identity) -> Vec<(&'static str, String)> {
    let digest = |id: &str| ("digest", id.split(':').next().unwrap_or_default().to_owned());
    match identity {
        Identity::Ip(octets) => vec![("ip", Ipv4Addr::from(*octets).to_string())],
        Identity::Digest(id) => vec![digest(id)],
        Identity::Super(id) => vec![("super", String::new()), digest(id)],
        _ => Vec::new(),
    }
}

fn access(entry: &AclEntry) -> Access {
    Access { permissions: entry.permissions.0.into(), scheme: entry.scheme.clone(), id: entry.id.clone() }
}

fn stat(stat: &lock::Stat) -> Stat {
    Stat {
        czxid: stat.created.0 as i64,
        mzxid: stat.changed.0 as i64,
        ctime: stat.created_ms as i64,
        mtime: stat.changed_ms as i64,
        version: stat.version,
        cversion: stat.children_version,
        aversion: stat.acl_version,
        ephemeral_owner: stat.owner.map_or(0, |session| session.0 as i64),
        data_length: stat.data_length as i32,
        num_children: stat.children as i32,
        pzxid: stat.children_changed.0 as i64,
    }
}
