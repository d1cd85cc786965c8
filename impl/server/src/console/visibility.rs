//! How much of each topic a caller may see, so that the page can tell "none" from "hidden".
//!
//! The answer follows from the token's rules, and from the access lists of the nodes that anybody can find. It never
//! depends on hidden data.

use super::scan::MAX_EXAMINED;
use crate::access::is_public;
use quorate_core::lock::Tree;
use serde::Serialize;
use std::collections::VecDeque;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Visibility {
    Hidden,
    Partial,
    Full,
}

impl Visibility {
    pub(super) fn full_if(is_readable: bool) -> Visibility {
        if is_readable { Visibility::Full } else { Visibility::Hidden }
    }

    /// That of a list which has the rows of both topics.
    pub(super) fn joined(self, other: Visibility) -> Visibility {
        if self == other { self } else { Visibility::Partial }
    }
}

/// Whether anybody may read a node's data and list its children. The HTTP port knows no ZooKeeper identities.
pub(super) fn is_readable(tree: &Tree, path: &str) -> bool {
    tree.node(path).is_some_and(is_public)
}

/// The ancestors of a path, from the root down.
fn ancestors(path: &str) -> impl DoubleEndedIterator<Item = &str> {
    let slashes = path.match_indices('/').filter(move |_| path != "/");
    slashes.map(|(slash, _)| &path[..slash.max(1)])
}

/// Whether anybody can find a node and list its children.
pub(super) fn is_listable(tree: &Tree, path: &str) -> bool {
    is_readable(tree, path) && ancestors(path).all(|ancestor| is_readable(tree, ancestor))
}

/// Whether anybody can tell if a node exists: it is readable, or the nearest readable ancestor lists it or lacks it.
pub(super) fn is_existence_known(tree: &Tree, path: &str) -> bool {
    if path == "/" || is_readable(tree, path) {
        return true;
    }

    let mut child = path;
    for ancestor in ancestors(path).rev() {
        if is_readable(tree, ancestor) {
            return child == path || tree.node(child).is_none();
        }
        child = ancestor;
    }
    false
}

/// What a client without credentials finds by listing ZooKeeper's tree from its root, within a bound on the work.
pub(super) struct Survey<'t> {
    pub(super) nodes: usize,
    /// The nodes that it may not read. Anything may be below them.
    pub(super) restricted: Vec<&'t str>,
    /// Whether the bound has ended the walk, so that there may be more of both.
    pub(super) is_cut: bool,
}

impl<'t> Survey<'t> {
    pub(super) fn of(tree: &'t Tree) -> Survey<'t> {
        let mut survey = Survey { nodes: 1, restricted: Vec::new(), is_cut: false };
        let mut queue = VecDeque::from_iter(tree.node("/").map(|root| ("/", root)));
        let mut budget = MAX_EXAMINED;

        while let Some((path, node)) = queue.pop_front() {
            if !is_public(node) {
                survey.restricted.push(path);
                continue;
            }

            let children = node.children as usize;
            let examined = children.min(budget);
            if examined > 0 {
                queue.extend(tree.children(path).take(examined).map(|(path, node)| (path.as_str(), node)));
            }
            budget -= examined;
            survey.nodes += children;
            survey.is_cut |= examined < children;
        }
        survey
    }

    /// Only a whole walk shows that nothing is hidden.
    pub(super) fn visibility(&self) -> Visibility {
        if self.restricted.is_empty() && !self.is_cut { Visibility::Full } else { Visibility::Partial }
    }
}
