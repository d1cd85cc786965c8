//! Pairs one server's replies with their requests, and compares them with the model's tree at their zxids.

use crate::event::{Reply, Request, Stat, Step, impossible};
use crate::tree::LockService;
use quorate::validate::Objection;
use quorate_model::lock::tree::state::{self as model, Refusal, Session};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

#[derive(Default)]
struct Connection {
    session: Option<Session>,
    unanswered: VecDeque<Request>,
    /// The zxid of the latest reply.
    seen: u64,
}

#[derive(Default)]
pub(crate) struct Clients(BTreeMap<String, Connection>);

impl Clients {
    pub(crate) fn connect(&mut self, connection: String, session: Session) {
        self.0.entry(connection).or_default().session = Some(session);
    }

    pub(crate) fn request(&mut self, request: Request) {
        self.0.entry(request.connection.clone()).or_default().unanswered.push_back(request);
    }

    /// `executed` is the server's own zxid.
    pub(crate) fn reply(
        &mut self,
        reply: &Reply,
        executed: u64,
        tree: &mut LockService,
    ) -> Result<(), Objection> {
        let connection = self.0.entry(reply.connection.clone()).or_default();
        let Some(request) = connection.take_request(reply.xid) else {
            return Err(impossible(format!("request {} is not the next one of this connection", reply.xid)));
        };

        let seen = std::mem::replace(&mut connection.seen, reply.zxid);
        if !(seen..=executed).contains(&reply.zxid) {
            return Err(impossible(format!(
                "the reply has zxid {}, but the client has seen {seen} and the server has executed {executed}",
                reply.zxid
            )));
        }

        match (request.write, request.read) {
            (Some(digest), _) => check_write(reply, connection.session, &digest, tree),
            (_, Some(path)) => check_read(reply, path, tree),
            _ => Ok(()),
        }
    }
}

impl Connection {
    /// Requests are answered in order, except for pings.
    fn take_request(&mut self, xid: i32) -> Option<Request> {
        let index = self.unanswered.iter().position(|request| request.xid == xid)?;
        let is_next =
            self.unanswered[index].is_ping || self.unanswered.range(..index).all(|earlier| earlier.is_ping);
        self.unanswered.remove(index).filter(|_| is_next)
    }
}

fn check_write(
    reply: &Reply,
    session: Option<Session>,
    digest: &str,
    tree: &LockService,
) -> Result<(), Objection> {
    // A refusal that the model does not have need not come from the log.
    let Some(result) = &reply.result else { return Ok(()) };

    let reason = match tree.step(reply.zxid) {
        Some(Step::Changes { .. }) => return Ok(()),
        Some(Step::Write(write)) if Some(write.session) == session && write.request == digest => {
            if write.result == *result {
                return Ok(());
            }
            format!("the reply is {result:?}, but the model's is {:?}", write.result)
        }
        _ => format!("the entry with zxid {} is not this client's write", reply.zxid),
    };
    Err(objection(tree, reply.zxid, reason))
}

fn check_read(reply: &Reply, path: String, tree: &mut LockService) -> Result<(), Objection> {
    let zxid = reply.zxid;
    let is_absent = reply.result == Some(model::Reply::Refused(0, Refusal::NoNode));
    if reply.node.is_none() && !is_absent {
        return Ok(());
    }

    let expected = tree.versions.stat(&path, zxid);
    let describe =
        |stat: &Option<Stat>| stat.as_ref().map_or("no node".to_owned(), |stat| format!("{stat:?}"));
    let reason = if reply.node != expected {
        format!(
            "the reply shows {}, but at zxid {zxid} the model has {}",
            describe(&reply.node),
            describe(&expected)
        )
    } else if !lists_children(reply, &path, tree) {
        format!("the reply lists other children than the model has at zxid {zxid}")
    } else {
        return Ok(());
    };

    let last_change =
        tree.versions.node(&path, zxid).map_or(zxid, |node| node.changed.max(node.children_changed).0);
    tree.focus_on(&[path], zxid);
    Err(objection(tree, last_change, reason))
}

/// Whether a listing names each child once. The number of children in its stat is known to be right.
fn lists_children(reply: &Reply, path: &str, tree: &LockService) -> bool {
    let (Some(names), Some(stat)) = (&reply.names, &reply.node) else { return true };
    let folder = path.trim_end_matches('/');
    let exists = |name: &&String| tree.versions.node(&format!("{folder}/{name}"), reply.zxid).is_some();

    let existing: BTreeSet<&String> = names.iter().filter(exists).collect();
    names.len() == stat.children && existing.len() == stat.children
}

/// An objection whose nearest action is that of the entry with this zxid.
fn objection(tree: &LockService, zxid: u64, reason: String) -> Objection {
    match tree.step(zxid).and_then(|step| tree.action(step)) {
        Some(action) => Objection::new(&action, reason),
        None => impossible(reason),
    }
}
