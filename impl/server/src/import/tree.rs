//! ZooKeeper's nodes, and the effect of each transaction.
//!
//! A snapshot is *fuzzy*: it may already reflect some transactions after its zxid. A transaction holds results instead of
//! increments, so replaying all of them converges. A node that is missing meanwhile is deleted or created again later.

use super::jute::Input;
use quorate_core::lock::{self, Acl, Data, Grant, Holder, Kind, Path, Permissions, SessionId, Zxid};
use quorate_core::node::AclEntry;
use quorate_wire::zookeeper::opcode;
use std::collections::{BTreeMap, BTreeSet, btree_map::Entry};
use std::rc::Rc;

const ERROR: i32 = -1;
const CREATE_SESSION: i32 = -10;

pub(super) struct Node {
    pub(super) data: Option<Data>,
    /// `None` if the list is newer than the snapshot's table of lists. The log then has it.
    pub(super) acl: Option<Rc<[AclEntry]>>,
    pub(super) kind: Kind,
    pub(super) czxid: u64,
    pub(super) mzxid: u64,
    pub(super) pzxid: u64,
    pub(super) ctime: u64,
    pub(super) mtime: u64,
    pub(super) version: i32,
    pub(super) aversion: i32,
    /// The stored `cversion`, which counts only the creations of children.
    pub(super) creations: i32,
}

#[derive(Clone, Copy)]
pub(super) struct Header {
    pub(super) session: u64,
    pub(super) time: u64,
}

#[derive(Default)]
pub(super) struct Tree {
    /// The transaction that was applied last, or is being applied.
    pub(super) zxid: u64,
    nodes: BTreeMap<String, Node>,
    ephemerals: BTreeMap<SessionId, BTreeSet<String>>,
}

impl Tree {
    pub(super) fn at(zxid: u64) -> Tree {
        Tree { zxid, ..Tree::default() }
    }

    pub(super) fn ephemeral_count(&self) -> usize {
        self.ephemerals.values().map(BTreeSet::len).sum()
    }

    pub(super) fn insert(&mut self, path: &str, node: Node) {
        self.remove(path);
        if let Kind::Ephemeral(session) = node.kind {
            self.ephemerals.entry(session).or_default().insert(path.to_owned());
        }
        self.nodes.insert(path.to_owned(), node);
    }

    fn remove(&mut self, path: &str) {
        if let Some(Node { kind: Kind::Ephemeral(session), .. }) = self.nodes.remove(path) {
            self.ephemerals.get_mut(&session).map(|paths| paths.remove(path));
        }
    }

    fn parent(&mut self, path: &str) -> Option<&mut Node> {
        self.nodes.get_mut(&path[..path.rfind('/')?.max(1)])
    }

    pub(super) fn apply(&mut self, header: Header, code: i32, mut body: Input<'_>) -> Result<(), String> {
        if code != opcode::MULTI {
            return self.apply_one(header, code, body);
        }
        let parts: Vec<_> = body.list(|it| Ok((it.int()?, Input(it.buffer()?.unwrap_or_default()))))?;
        if parts.iter().any(|(code, _)| *code == ERROR) {
            return Ok(());
        }
        parts.into_iter().try_for_each(|(code, body)| self.apply_one(header, code, body))
    }

    fn apply_one(&mut self, header: Header, code: i32, mut body: Input<'_>) -> Result<(), String> {
        match code {
            opcode::CREATE | opcode::CREATE2 | opcode::CREATE_CONTAINER | opcode::CREATE_TTL => {
                self.create(header, code, body)?;
            }
            opcode::DELETE | opcode::DELETE_CONTAINER => self.delete(body.text()?),
            opcode::SET_DATA | opcode::RECONFIG => {
                if let Some(node) = self.nodes.get_mut(body.text()?) {
                    node.data = body.buffer()?.map(|data| data.to_vec().into());
                    (node.version, node.mzxid, node.mtime) = (body.int()?, self.zxid, header.time);
                }
            }
            opcode::SET_ACL => {
                if let Some(node) = self.nodes.get_mut(body.text()?) {
                    (node.acl, node.aversion) = (Some(body.acl()?), body.int()?);
                }
            }
            opcode::CLOSE_SESSION => {
                // The list is absent before ZooKeeper 3.6, and with `closeSessionTxn.enabled=false`.
                let listed: Vec<&str> = body.list(Input::text).unwrap_or_default();
                let owned = self.ephemerals.remove(&SessionId(header.session)).unwrap_or_default();
                for path in listed.into_iter().chain(owned.iter().map(String::as_str)) {
                    self.delete(path);
                }
            }
            opcode::CHECK | CREATE_SESSION | ERROR => {}
            _ => return Err(format!("a transaction has the unknown type {code}")),
        }
        Ok(())
    }

    fn create(
        &mut self,
        Header { session, time }: Header,
        code: i32,
        mut body: Input<'_>,
    ) -> Result<(), String> {
        let path = body.text()?;
        let data = body.buffer()?;
        let acl = Some(body.acl()?);
        let zxid = self.zxid;
        let (creations, kind) = match code {
            opcode::CREATE_CONTAINER => (body.int()?, Kind::Container),
            opcode::CREATE_TTL => (body.int()?, Kind::Ttl(body.long()?)),
            _ => {
                let is_ephemeral = body.bytes(1)? != [0];
                (
                    body.int()?,
                    if is_ephemeral { Kind::Ephemeral(SessionId(session)) } else { Kind::Persistent },
                )
            }
        };

        if let Some(parent) = self.parent(path).filter(|parent| parent.creations < creations) {
            (parent.creations, parent.pzxid) = (creations, parent.pzxid.max(zxid));
        }
        let data = data.map(|it| it.to_vec().into());
        let [czxid, mzxid, pzxid] = [zxid; 3];
        let [ctime, mtime] = [time; 2];

        self.insert(
            path,
            Node {
                data,
                acl,
                kind,
                czxid,
                mzxid,
                pzxid,
                ctime,
                mtime,
                version: 0,
                aversion: 0,
                creations: 0,
            },
        );
        Ok(())
    }

    fn delete(&mut self, path: &str) {
        let zxid = self.zxid;
        self.remove(path);
        if let Some(parent) = self.parent(path) {
            parent.pzxid = parent.pzxid.max(zxid);
        }
    }

    /// The nodes in the core's form, each with whether its data is null.
    pub(super) fn into_nodes(self, may_drop: bool) -> Result<Vec<(Path, lock::Node, bool)>, String> {
        let mut acls = BTreeMap::<_, Acl>::new();
        let convert = |(path, node): (String, Node)| {
            let entries = node.acl.ok_or_else(|| format!("the access list of {path:?} is missing"))?;
            let acl = match acls.entry(Rc::clone(&entries)) {
                // The node is about to be deleted.
                _ if matches!(node.kind, Kind::Ephemeral(_)) => Grant::open(),
                Entry::Occupied(known) => known.get().clone(),
                Entry::Vacant(new) => new.insert(grants(&path, &entries, may_drop)?).clone(),
            };

            let is_null = node.data.is_none();
            let node = lock::Node {
                data: node.data.unwrap_or_else(|| Vec::new().into()),
                acl,
                kind: node.kind,
                created: Zxid(node.czxid),
                changed: Zxid(node.mzxid),
                children_changed: Zxid(node.pzxid),
                created_ms: node.ctime,
                changed_ms: node.mtime,
                births: node.creations.cast_unsigned().into(),
                children: 0,
                version: node.version,
                acl_version: node.aversion,
            };
            Ok((path.clone().try_into().map_err(|_| format!("{path:?} is not a valid path"))?, node, is_null))
        };
        self.nodes.into_iter().map(convert).collect()
    }
}

/// Dropping an entry never grants more: a list that loses all its entries grants nothing.
fn grants(path: &str, entries: &[AclEntry], may_drop: bool) -> Result<Acl, String> {
    for AclEntry { scheme, id, .. } in entries.iter().filter(|entry| entry.to_grant().is_none()) {
        let problem =
            format!("the access list of {path:?} has the unsupported entry {:?}", format!("{scheme}:{id}"));
        if !may_drop {
            return Err(format!("{problem}. Change it in ZooKeeper, or pass --drop-unsupported-acls"));
        }
        tracing::warn!("{problem}; dropping it from every node with this list");
    }

    let mut grants: Vec<Grant> = entries.iter().filter_map(AclEntry::to_grant).collect();
    if grants.is_empty() {
        grants.push(Grant { to: Holder::Anyone, permissions: Permissions(0) });
    }
    Ok(grants.into())
}
