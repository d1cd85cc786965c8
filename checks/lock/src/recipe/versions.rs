//! The tree after each entry of the log.
//!
//! An entry's changes come from comparing two trees, and not from the node's own list, which fires the watches.

use super::rules::{Findings, Rule};
use quorate::world::Shared;
use quorate_core::lock::{Change, Holder, Node, Permissions, SessionId, Tree, Zxid};
use quorate_core::node::State;
use quorate_flat::Set;

/// The result of one entry.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Version {
    pub(super) tree: Tree,
    pub(super) open_sessions: Set<SessionId>,
    /// Deletions come first.
    pub(super) changes: Vec<Changed>,
    pub(super) skips_acl: bool,
    pub(super) quota: Option<u64>,
    pub(super) stored_bytes: u64,
}

impl Version {
    fn new(state: &State, mut changes: Vec<Changed>) -> Version {
        if state.skips_acl() {
            for changed in &mut changes {
                changed.is_visible = true;
            }
        }

        let sessions = state.tree().sessions().map(|(id, _)| id);
        Version {
            tree: state.tree().clone(),
            open_sessions: sessions.filter(|id| state.session(*id).is_some()).collect(),
            changes,
            skips_acl: state.skips_acl(),
            quota: state.quota(),
            stored_bytes: state.stored_bytes(),
        }
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Changed {
    pub(super) change: Change,
    /// Whether clients may read the changed node. If not, a watch fires without an event.
    pub(super) is_visible: bool,
}

/// Every version, by zxid.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Versions(Shared<Vec<Shared<Version>>>);

impl Default for Versions {
    fn default() -> Versions {
        let first = Version::new(&State::default(), Vec::new());
        Versions(Shared::new(vec![Shared::new(first)]))
    }
}

impl Versions {
    pub(super) fn end(&self) -> Zxid {
        Zxid(self.0.len() as u64 - 1)
    }

    /// A zxid beyond the log gives the newest version.
    pub(super) fn at(&self, zxid: Zxid) -> &Version {
        &self.0[zxid.min(self.end()).0 as usize]
    }

    pub(super) fn newest(&self) -> &Version {
        self.at(self.end())
    }

    /// Records the state after the next entry.
    pub(super) fn push(&mut self, state: &State, findings: &mut Findings) {
        let next = Version::new(state, changes(&self.newest().tree, state.tree()));
        judge_ephemerals(self.newest(), &next, findings);

        let mut all = Vec::clone(&self.0);
        all.push(Shared::new(next));
        self.0 = Shared::new(all);
    }
}

/// No access list of a watched node names a user.
pub(super) fn is_readable(node: &Node) -> bool {
    node.acl.iter().any(|grant| grant.to == Holder::Anyone && grant.permissions.contain(Permissions::READ))
}

pub(super) fn parent(path: &str) -> &str {
    match path.rsplit_once('/') {
        Some(("", _)) | None => "/",
        Some((parent, _)) => parent,
    }
}

fn changes(before: &Tree, after: &Tree) -> Vec<Changed> {
    let mut changes = Vec::new();
    let mut note = |change: fn(String) -> Change, path: &str, tree: &Tree| {
        let is_visible = tree.node(path).is_some_and(is_readable);
        changes.push(Changed { change: change(path.to_owned()), is_visible });
    };

    for (path, old) in before.nodes() {
        let path = path.as_str();
        if after.node(path).is_none_or(|new| new.created != old.created) {
            note(Change::Deleted, path, before);
            note(Change::Children, parent(path), before);
        }
    }

    for (path, new) in after.nodes() {
        let path = path.as_str();
        match before.node(path).filter(|old| old.created == new.created) {
            Some(old) if old.version == new.version && old.data == new.data => {}
            Some(_) => note(Change::Data, path, after),
            None => {
                note(Change::Created, path, after);
                note(Change::Children, parent(path), after);
            }
        }
    }
    changes
}

/// A session with many nodes ends over several entries. The first of them removes a node, and the last one leaves none.
fn judge_ephemerals(before: &Version, after: &Version, findings: &mut Findings) {
    let owned = |version: &Version, session| {
        version.tree.nodes().filter(|(_, node)| node.stat().owner == Some(session)).count()
    };

    for (session, _) in before.tree.sessions().filter(|(id, _)| !after.open_sessions.contains(id)) {
        let had = owned(before, session);
        let most = if after.tree.session(session).is_none() {
            0
        } else if before.open_sessions.contains(&session) {
            had.saturating_sub(1)
        } else {
            had
        };

        let has = owned(after, session);
        let why = || format!("session {} has ended with {had} ephemeral nodes, and has {has}", session.0);
        findings.judge(Rule::Ephemerals, has <= most, why);
    }
}
