//! ZooKeeper's nodes, and the effect of each transaction.
//!
//! A snapshot is *fuzzy*: it may already reflect some transactions after its zxid. A transaction holds results instead of
//! increments, so replaying all of them converges. A node that is missing meanwhile is deleted or created again later. The exception
//! is the close of a session that does not list the session's nodes; `recover.rs` makes up for it.

use super::jute::Input;
use anyhow::{Result, bail};
use quorate_core::lock::{Data, Kind, SessionId};
use quorate_core::node::AclEntry;
use quorate_wire::zookeeper::opcode;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

const ERROR: i32 = -1;
const CREATE_SESSION: i32 = -10;

#[derive(Clone)]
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
    /// Whether a transaction has closed a session without listing its nodes.
    pub(super) has_unlisted_close: bool,
    nodes: BTreeMap<String, Node>,
    ephemerals: BTreeMap<SessionId, BTreeSet<String>>,
}

impl Tree {
    /// A tree without nodes, whose next transaction follows `zxid`.
    pub(super) fn at(zxid: u64) -> Tree {
        Tree { zxid, ..Tree::default() }
    }

    pub(super) fn ephemeral_count(&self) -> usize {
        self.ephemerals.values().map(BTreeSet::len).sum()
    }

    pub(super) fn into_nodes(self) -> BTreeMap<String, Node> {
        self.nodes
    }

    /// Adds or replaces a node, and leaves its parent unchanged.
    pub(super) fn insert(&mut self, path: &str, node: Node) {
        self.remove(path);
        if let Kind::Ephemeral(session) = node.kind {
            self.ephemerals.entry(session).or_default().insert(path.to_owned());
        }
        self.nodes.insert(path.to_owned(), node);
    }

    pub(super) fn copy_root_from(&mut self, other: &Tree) {
        if let Some(root) = other.nodes.get("/") {
            self.insert("/", root.clone());
        }
    }

    /// Gives each node the greater of its `pzxid`s in the two trees.
    pub(super) fn raise_pzxids_to(&mut self, other: &Tree) {
        for (path, node) in &mut self.nodes {
            if let Some(other_node) = other.nodes.get(path) {
                node.pzxid = node.pzxid.max(other_node.pzxid);
            }
        }
    }

    /// Removes a node, also from its session's ephemeral nodes, and leaves its parent unchanged.
    fn remove(&mut self, path: &str) {
        let Some(node) = self.nodes.remove(path) else { return };
        if let Kind::Ephemeral(session) = node.kind
            && let Some(paths) = self.ephemerals.get_mut(&session)
        {
            paths.remove(path);
        }
    }

    fn parent(&mut self, path: &str) -> Option<&mut Node> {
        let (parent, _name) = path.rsplit_once('/')?;
        self.nodes.get_mut(if parent.is_empty() { "/" } else { parent })
    }

    /// Applies a transaction with the opcode `code`.
    pub(super) fn apply(&mut self, header: Header, code: i32, mut body: Input<'_>) -> Result<()> {
        if code != opcode::MULTI {
            return self.apply_operation(header, code, body);
        }

        let operations: Vec<_> = body.list(|operation| {
            let code = operation.int()?;
            let body = operation.buffer()?.unwrap_or_default();
            Ok((code, Input::new(body)))
        })?;

        // A multi that failed is logged too, and has no effect.
        if operations.iter().any(|(code, _)| *code == ERROR) {
            return Ok(());
        }
        for (code, body) in operations {
            self.apply_operation(header, code, body)?;
        }
        Ok(())
    }

    /// Applies a transaction other than a multi, or one operation of a multi.
    fn apply_operation(&mut self, header: Header, code: i32, mut body: Input<'_>) -> Result<()> {
        match code {
            opcode::CREATE | opcode::CREATE2 | opcode::CREATE_CONTAINER | opcode::CREATE_TTL => {
                self.create(header, code, body)?;
            }
            opcode::DELETE | opcode::DELETE_CONTAINER => self.delete(body.text()?),
            opcode::SET_DATA | opcode::RECONFIG => self.set_data(header, body)?,
            opcode::SET_ACL => self.set_acl(body)?,
            opcode::CLOSE_SESSION => self.close_session(SessionId(header.session), body),
            opcode::CHECK | CREATE_SESSION | ERROR => {}
            _ => bail!("a transaction has the unknown type {code}"),
        }
        Ok(())
    }

    /// Applies one of the four kinds of creation, whose bodies differ by `code`.
    fn create(&mut self, header: Header, code: i32, mut body: Input<'_>) -> Result<()> {
        let path = body.text()?;
        let data = body.data()?;
        let acl = body.acl()?;
        let has_ephemeral_flag = matches!(code, opcode::CREATE | opcode::CREATE2);
        let is_ephemeral = has_ephemeral_flag && body.boolean()?;
        let parent_creations = body.int()?;
        let kind = match code {
            opcode::CREATE_CONTAINER => Kind::Container,
            opcode::CREATE_TTL => Kind::Ttl(body.long()?),
            _ if is_ephemeral => Kind::Ephemeral(SessionId(header.session)),
            _ => Kind::Persistent,
        };

        // A parent from a fuzzy snapshot may already count this child, and later ones.
        let zxid = self.zxid;
        if let Some(parent) = self.parent(path)
            && parent.creations < parent_creations
        {
            parent.creations = parent_creations;
            parent.pzxid = parent.pzxid.max(zxid);
        }

        let node = Node {
            data,
            acl: Some(acl),
            kind,
            czxid: zxid,
            mzxid: zxid,
            pzxid: zxid,
            ctime: header.time,
            mtime: header.time,
            version: 0,
            aversion: 0,
            creations: 0,
        };
        self.insert(path, node);
        Ok(())
    }

    fn delete(&mut self, path: &str) {
        self.remove(path);

        let zxid = self.zxid;
        if let Some(parent) = self.parent(path) {
            parent.pzxid = parent.pzxid.max(zxid);
        }
    }

    /// Applies new data. A node that the fuzzy snapshot lacks is skipped, since a later transaction
    /// deletes it.
    fn set_data(&mut self, header: Header, mut body: Input<'_>) -> Result<()> {
        if let Some(node) = self.nodes.get_mut(body.text()?) {
            node.data = body.data()?;
            node.version = body.int()?;
            node.mzxid = self.zxid;
            node.mtime = header.time;
        }
        Ok(())
    }

    fn set_acl(&mut self, mut body: Input<'_>) -> Result<()> {
        if let Some(node) = self.nodes.get_mut(body.text()?) {
            node.acl = Some(body.acl()?);
            node.aversion = body.int()?;
        }
        Ok(())
    }

    /// Deletes the ephemeral nodes that the transaction lists, and any others that the tree has for
    /// the session.
    fn close_session(&mut self, session: SessionId, body: Input<'_>) {
        if let Some(paths) = listed_paths(body) {
            for path in paths {
                self.delete(path);
            }
        } else {
            self.has_unlisted_close = true;
        }

        for path in self.ephemerals.remove(&session).unwrap_or_default() {
            self.delete(&path);
        }
    }
}

/// The nodes that the close of a session deletes. The list is absent before ZooKeeper 3.6, and with `closeSessionTxn.enabled=false`.
fn listed_paths(mut body: Input<'_>) -> Option<Vec<&str>> {
    let paths: Vec<&str> = body.list(Input::text).ok()?;

    // Without a list, the transaction's digest comes next, which can decode as a list of empty strings.
    paths.iter().all(|path| path.starts_with('/')).then_some(paths)
}
