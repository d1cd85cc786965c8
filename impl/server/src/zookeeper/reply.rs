//! From the node's messages to the frames for a client.

use super::request::Echo;
use quorate_core::lock::{self, Change, Outcome, Password, Zxid};
use quorate_core::node::{AclEntry, Body, ConnectResponse, Error, Identity, Names};
use quorate_wire::zookeeper::{
    Access, Connected, Encode, Event, Handshake, Header, Reply, Response, Stat, append_frame, opcode,
};
use std::cmp::Ordering;
use std::net::{Ipv4Addr, Ipv6Addr};

/// The xid of a watch event.
const EVENT_XID: i32 = -1;

/// The state in a watch event: ZooKeeper's `SyncConnected`.
const CONNECTED: i32 = 3;

/// The error of the operations before the one at which a multi failed: ZooKeeper's `Ok`.
const ROLLED_BACK: i32 = 0;

/// The error of the operations behind the one at which a multi failed: ZooKeeper's `RuntimeInconsistency`.
const NOT_ATTEMPTED: i32 = -2;

/// Appends the reply to a handshake. A reply of zeros tells the client that its session has expired.
pub(super) fn connected(
    response: ConnectResponse,
    password: Password,
    has_read_only_flag: bool,
    out: &mut Vec<u8>,
) {
    let (session, timeout_ms, password) = match response {
        ConnectResponse::Open { session, timeout_ms, .. }
        | ConnectResponse::ReadOnly { session, timeout_ms, .. } => {
            (session.0 as i64, timeout_ms as i32, password)
        }
        _ => (0, 0, Password::default()),
    };

    let read_only = matches!(response, ConnectResponse::ReadOnly { .. });
    let connected = Connected { timeout_ms, session, password: password.to_vec(), read_only };
    append_frame(&Handshake::new(connected, has_read_only_flag), out);
}

/// Appends a watch event. The kinds are the numbers of ZooKeeper's `EventType`.
pub(super) fn event(zxid: Option<Zxid>, change: Change, out: &mut Vec<u8>) {
    let (kind, path) = match change {
        Change::Created(path) => (1, path),
        Change::Deleted(path) => (2, path),
        Change::Data(path) => (3, path),
        Change::Children(path) => (4, path),
    };

    let header = Reply { xid: EVENT_XID, zxid: zxid.map_or(-1, |zxid| zxid.0 as i64), error: 0 };
    append_frame(&(header, Event { kind, state: CONNECTED, path }), out);
}

/// Appends the reply to a request. `echo` is what the reply repeats of the request, and `body` is
/// the node's result.
pub(super) fn reply(request: Header, echo: &Echo, zxid: Zxid, body: &Body, out: &mut Vec<u8>) {
    let error = if let Body::Refused(error) = body { Some(*error) } else { None };
    // ZooKeeper sends fixed zxids with the replies that bypass its request pipeline.
    let zxid = match (request.code, error) {
        (opcode::AUTH | opcode::SASL, _) | (_, Some(Error::AuthenticationRequired)) => 0,
        (_, Some(Error::Unimplemented)) => -1,
        _ => zxid.0 as i64,
    };
    let header = Reply { xid: request.xid, zxid, error: error.map_or(0, Error::code) };

    if let Body::Listing(names, stat) = body {
        let has_stat = request.code == opcode::GET_CHILDREN2;
        let ending = if has_stat { Response::Stat(wire_stat(stat)) } else { Response::Empty };
        append_frame(&(header, (EncodedNames(names), ending)), out);
        return;
    }

    // This is declared here because the response borrows from it.
    let names: Vec<(&str, String)>;
    let response = match (request.code, body, echo) {
        (opcode::SASL, Body::Done, Echo::Token(token)) => Response::Token(Some(token.as_bytes())),
        // The Java client reads a token whatever the error is.
        (opcode::SASL, ..) => Response::Token(None),
        (opcode::AUTH, ..) | (_, Body::Refused(_), _) => Response::Empty,
        (opcode::ADD_WATCH, ..) => Response::Number(0),
        (_, _, Echo::Path(path)) => Response::Path(path),
        (_, _, Echo::Opcodes(opcodes)) => Response::Multi(write_results(opcodes, body)),
        (_, Body::Identities(identities), _) => {
            names = identities.iter().flat_map(names_of).collect();
            Response::Identities(names.iter().map(|(scheme, user)| (*scheme, user.as_str())).collect())
        }
        (code, ..) => response(code, body),
    };
    append_frame(&(header, response), out);
}

/// The names of a listing, which the node has already put into their wire form.
struct EncodedNames<'a>(&'a Names);

impl Encode for EncodedNames<'_> {
    fn encode(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(self.0.as_bytes());
    }
}

/// The wire form of a successful result. The opcode `code` selects between the forms with and
/// without a stat.
fn response(code: i32, body: &Body) -> Response<'_> {
    fn texts(names: &[String]) -> Vec<&str> {
        names.iter().map(String::as_str).collect()
    }
    match body {
        Body::Written(outcome) => write_response(code, outcome),
        Body::Stat(stat) => Response::Stat(wire_stat(stat)),
        Body::Data(data, stat) => Response::Data(data.as_deref(), wire_stat(stat)),
        Body::Children(names, stat) if code == opcode::GET_CHILDREN2 => {
            Response::Children(texts(names), wire_stat(stat))
        }
        Body::Children(names, _) | Body::Paths(names) => Response::Names(texts(names)),
        Body::Acl(acl, stat) => Response::Acl(acl.iter().map(access).collect(), wire_stat(stat)),
        Body::Count(count) => Response::Number(i32::try_from(*count).unwrap_or(i32::MAX)),
        Body::MultiRead(bodies) => Response::Multi(bodies.iter().map(read_result).collect()),
        _ => Response::Empty,
    }
}

/// The result of one read of a multi: its opcode and response, or an error code.
fn read_result(body: &Body) -> Result<(i32, Response<'_>), i32> {
    let code = match body {
        Body::Refused(error) => return Err(error.code()),
        Body::Children(..) => opcode::GET_CHILDREN,
        _ => opcode::GET_DATA,
    };
    Ok((code, response(code, body)))
}

/// The result of each write of a multi: its opcode and response, or an error code.
fn write_results<'a>(opcodes: &[i32], body: &'a Body) -> Vec<Result<(i32, Response<'a>), i32>> {
    match body {
        Body::Multi(outcomes) => opcodes
            .iter()
            .zip(outcomes)
            .map(|(code, outcome)| Ok((*code, write_response(*code, outcome))))
            .collect(),
        Body::MultiFailed(failed, error) => {
            let error_code = |index: usize| match index.cmp(&(*failed as usize)) {
                Ordering::Less => ROLLED_BACK,
                Ordering::Equal => error.code(),
                Ordering::Greater => NOT_ATTEMPTED,
            };
            (0..opcodes.len()).map(|index| Err(error_code(index))).collect()
        }
        _ => Vec::new(),
    }
}

/// The wire form of a write's result. Of the creations, only the original opcode is answered
/// without a stat.
fn write_response(code: i32, outcome: &Outcome) -> Response<'_> {
    match outcome {
        Outcome::Created { path, .. } if code == opcode::CREATE => Response::Path(path),
        Outcome::Created { path, stat } => Response::Created(path, wire_stat(stat)),
        Outcome::Set(stat) => Response::Stat(wire_stat(stat)),
        Outcome::Deleted | Outcome::Checked => Response::Empty,
    }
}

/// The schemes and users under which `whoAmI` lists an identity.
fn names_of(identity: &Identity) -> Vec<(&'static str, String)> {
    let digest = |id: &str| ("digest", id.split(':').next().unwrap_or_default().to_owned());
    match identity {
        Identity::Ip(octets) => vec![("ip", Ipv4Addr::from(*octets).to_string())],
        // Java writes all eight groups.
        Identity::Ipv6(octets) => {
            vec![("ip", Ipv6Addr::from(*octets).segments().map(|group| format!("{group:x}")).join(":"))]
        }
        Identity::Digest(id) => vec![digest(id)],
        Identity::Super(id) => vec![("super", String::new()), digest(id)],
        Identity::Sasl { user, is_super: false } => vec![("sasl", user.clone())],
        Identity::Sasl { user, is_super: true } => vec![("super", String::new()), ("sasl", user.clone())],
        Identity::X509 { subject, is_super: false } => vec![("x509", subject.clone())],
        Identity::X509 { subject, is_super: true } => {
            vec![("super", subject.clone()), ("x509", subject.clone())]
        }
        _ => Vec::new(),
    }
}

fn access(entry: &AclEntry) -> Access {
    Access { permissions: entry.permissions.0.into(), scheme: entry.scheme.clone(), id: entry.id.clone() }
}

fn wire_stat(stat: &lock::Stat) -> Stat {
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
