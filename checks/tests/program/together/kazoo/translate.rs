//! Translates ZooKeeper requests into our front end's requests, and the front end's replies and events into
//! ZooKeeper's.

use quorate_core::lock::{
    Acl, Answer, Change, Create, Grant, Holder, Lifetime, Operation, Operations, Outcome, Output,
    Permissions, Query, ServiceOutput, Stat, Zxid,
    frontend::{self, ClientRequest, Event as FrontendEvent},
    watches::Interest,
};
use quorate_wire::zookeeper::{Access, Body, Creation, Event, Part, Reply, Request, frame};

/// The front end's form of `request`; `None` if these tests do not support it.
pub(super) fn client_request(request: &Request) -> Option<ClientRequest> {
    let read = |query, watch: &bool| ClientRequest::Read { query, watch: *watch };
    Some(match request {
        Request::Exists { path, watch } => read(Query::Exists(path.clone()), watch),
        Request::GetData { path, watch } => read(Query::Data(path.clone()), watch),
        Request::GetChildren { path, watch, .. } => read(Query::Children(path.clone()), watch),
        Request::GetAcl { path } => read(Query::Acl(path.clone()), &false),
        Request::Sync { .. } => ClientRequest::Sync,
        Request::Ping => ClientRequest::Ping,
        Request::Multi(all) => {
            ClientRequest::Write(Operations::Many(all.iter().map(operation).collect::<Option<_>>()?))
        }
        Request::SetWatches(watches) => {
            let kinds = [
                (&watches.data, Interest::Data),
                (&watches.exist, Interest::Birth),
                (&watches.children, Interest::Children),
                (&watches.lasting, Interest::Lasting),
                (&watches.below, Interest::Below),
            ];
            let all = kinds
                .into_iter()
                .flat_map(|(paths, kind)| paths.iter().map(move |path| (path.clone(), kind)));
            ClientRequest::Rearm { seen: Zxid(watches.seen as u64), watches: all.collect() }
        }
        Request::AddWatch { path, below } => {
            let interest = if *below { Interest::Below } else { Interest::Lasting };
            ClientRequest::Arm { path: path.clone(), interest }
        }
        Request::Close => ClientRequest::Close,
        Request::Auth { .. } => return None,
        write => ClientRequest::Write(Operations::One(operation(write)?)),
    })
}

fn operation(request: &Request) -> Option<Operation> {
    let expected = |version: &i32| (*version != -1).then_some(*version);
    Some(match request {
        Request::Create(Creation { path, data, acl: access, mode, ttl_ms, .. }) => {
            Operation::Create(Create {
                path: path.clone(),
                data: data.clone().into(),
                acl: acl(access),
                lifetime: match mode {
                    1 | 3 => Lifetime::Ephemeral,
                    4 => Lifetime::Container,
                    5 | 6 => Lifetime::Ttl(*ttl_ms as u64),
                    _ => Lifetime::Persistent,
                },
                sequential: matches!(mode, 2 | 3 | 6),
            })
        }
        Request::Delete { path, version } => {
            Operation::Delete { path: path.clone(), expected: expected(version) }
        }
        Request::SetData { path, data, version } => {
            Operation::Set { path: path.clone(), data: data.clone().into(), expected: expected(version) }
        }
        Request::SetAcl { path, acl: access, version } => {
            Operation::SetAcl { path: path.clone(), acl: acl(access), expected: expected(version) }
        }
        Request::Check { path, version } => {
            Operation::Check { path: path.clone(), expected: expected(version) }
        }
        _ => return None,
    })
}

/// Translates an ACL. An unknown scheme yields an empty ACL, which the tree refuses.
fn acl(access: &[Access]) -> Acl {
    let grant = |line: &Access| {
        let to = match line.scheme.as_str() {
            "world" => Holder::Anyone,
            "digest" => Holder::Digest(line.id.clone()),
            "auth" => Holder::Caller,
            _ => return None,
        };
        Some(Grant { to, permissions: Permissions(line.permissions as u8) })
    };
    access.iter().map(grant).collect::<Option<Vec<_>>>().unwrap_or_default().into()
}

/// Encodes the front end's reply to `request` as a ZooKeeper frame.
pub(super) fn answer(request: &Request, frontend::Reply { xid, zxid, body }: frontend::Reply) -> Vec<u8> {
    let header = Reply { xid, zxid: zxid.0 as i64, error: 0 };
    match self::body(request, body) {
        Ok(body) => frame(&(header, body)),
        Err(error) => frame(&Reply { error, ..header }),
    }
}

fn body(request: &Request, body: frontend::Body) -> Result<Body, i32> {
    Ok(match body {
        frontend::Body::Answer(Answer::Refused(error)) => return Err(error.code()),
        frontend::Body::Answer(Answer::Exists(stat)) => Body::Stat(wire_stat(&stat)),
        frontend::Body::Answer(Answer::Data(data, stat)) => Body::Data(data.to_vec(), wire_stat(&stat)),
        frontend::Body::Answer(Answer::Children(names, stat)) => match request {
            Request::GetChildren { with_stat: false, .. } => Body::Names(names),
            _ => Body::Children(names, wire_stat(&stat)),
        },
        frontend::Body::Answer(Answer::Acl(acl, stat)) => {
            let line = |grant: &Grant| {
                let (scheme, id) = match &grant.to {
                    Holder::Digest(id) => ("digest", id.clone()),
                    Holder::Anyone | Holder::Caller => ("world", "anyone".to_owned()),
                };
                Access { permissions: grant.permissions.0.into(), scheme: scheme.to_owned(), id }
            };
            Body::Acl(acl.iter().map(line).collect(), wire_stat(&stat))
        }
        frontend::Body::Said(ServiceOutput::Tree(output)) => match (request, output) {
            (_, Output::Refused(error)) => return Err(error.code()),
            (Request::Sync { path }, _) => Body::Path(path.clone()),
            (Request::Multi(all), Output::Many(outcomes)) => {
                let done = |(request, outcome): (&Request, Outcome)| {
                    Part::Done(request.result_code(), self::outcome(request, outcome))
                };
                Body::Parts(all.iter().zip(outcomes).map(done).collect())
            }
            // In a failed multi, ZooKeeper reports code 0 for the operations before the refused one, and -2
            // for those after it.
            (Request::Multi(all), Output::RefusedAt { at, error }) => {
                let part = |index: usize| match index.cmp(&(at as usize)) {
                    std::cmp::Ordering::Less => 0,
                    std::cmp::Ordering::Equal => error.code(),
                    std::cmp::Ordering::Greater => -2,
                };
                Body::Parts((0..all.len()).map(|index| Part::Refused(part(index))).collect())
            }
            (request, Output::One(outcome)) => self::outcome(request, outcome),
            _ => Body::Empty,
        },
        _ if matches!(request, Request::AddWatch { .. }) => Body::Code(0),
        _ => Body::Empty,
    })
}

fn outcome(request: &Request, outcome: Outcome) -> Body {
    match (request, outcome) {
        (Request::Create(creation), Outcome::Created { path, stat }) => {
            Body::created(creation, path, wire_stat(&stat))
        }
        (_, Outcome::Set(stat)) => Body::Stat(wire_stat(&stat)),
        _ => Body::Empty,
    }
}

fn wire_stat(stat: &Stat) -> quorate_wire::zookeeper::Stat {
    quorate_wire::zookeeper::Stat {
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

/// Encodes a watch event as a ZooKeeper frame; `None` if ZooKeeper has no such event.
pub(super) fn event(event: &FrontendEvent) -> Option<Vec<u8>> {
    let FrontendEvent::Changed(change) = event else { return None };
    let kind = match change {
        Change::Created(_) => 1,
        Change::Deleted(_) => 2,
        Change::Data(_) => 3,
        Change::Children(_) => 4,
    };
    let event = Event { kind, state: 3, path: change.path().to_owned() };
    Some(frame(&(Reply { xid: -1, zxid: -1, error: 0 }, event)))
}
