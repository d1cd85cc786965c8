//! Watches: which clients are notified of which changes.
//!
//! A read can set a *watch*, which fires once when the result changes. Persistent watches stay until they are
//! removed, and cover one node or a whole subtree.
//!
//! | the client read | kind of watch | fires when |
//! |---|---|---|
//! | a node's data or metadata | [`Interest::Data`] | the data is replaced, or the node is deleted |
//! | that a node does not exist | [`Interest::Birth`] | the node is created |
//! | a node's children | [`Interest::Children`] | a child is created or deleted, or the node is deleted |
//! | nothing | [`Interest::Lasting`], [`Interest::Below`] | any of these happens, until the watch is removed |
//!
//! Watches are kept in the memory of the server that the client is connected to. When a client reconnects to
//! another server, or the server installs a snapshot, the changes in between fire no watches. [`missed`]
//! reconstructs them from the zxids of each node's last writes.
//!
//! Sources: `WatchManager`, `WatcherMode` and `DataTree.setWatches` of ZooKeeper 3.8; Hunt et al.,
//! *ZooKeeper* (ATC'10) §2.1.

use super::{
    message::{Change, Zxid},
    state::{Tree, parent},
};
use crate::work;
use quorate_machine::{Connection, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The changes that a watch waits for.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Interest {
    /// The next change to a node's data, or its deletion.
    Data,
    /// The creation of a node.
    Birth,
    /// The next creation or deletion of a child, or the deletion of the node.
    Children,
    /// Every change to a node and to its list of children: a persistent watch.
    Lasting,
    /// Every change to a node and to all its descendants: a persistent recursive watch.
    Below,
}

impl Interest {
    const ALL: [Interest; 5] =
        [Interest::Data, Interest::Birth, Interest::Children, Interest::Lasting, Interest::Below];

    /// Whether the watch stays after it has fired.
    pub fn is_lasting(self) -> bool {
        matches!(self, Interest::Lasting | Interest::Below)
    }

    /// Whether a watch of this kind on the changed node fires.
    fn fires_on(self, change: &Change) -> bool {
        match self {
            Interest::Data => matches!(change, Change::Data(_) | Change::Deleted(_)),
            Interest::Birth => matches!(change, Change::Created(_)),
            Interest::Children => matches!(change, Change::Children(_) | Change::Deleted(_)),
            Interest::Lasting => true,
            Interest::Below => !matches!(change, Change::Children(_)),
        }
    }
}

/// The watches of all connections of one server.
///
/// ```
/// use quorate_core::lock::{Change, watches::{Interest, Watches}};
/// use quorate_machine::{Connection, NodeId};
///
/// let client = Connection { client: NodeId(3), number: 0 };
/// let mut watches = Watches::default();
/// watches.arm(client, "/lock/a", Interest::Data);
/// let deleted = Change::Deleted("/lock/a".to_owned());
/// assert_eq!(watches.fire(&deleted), [client]);
/// assert_eq!(watches.fire(&deleted), [], "a one-shot watch fires once");
/// ```
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Watches {
    /// The watches on each path.
    paths: BTreeMap<String, BTreeSet<(Interest, Connection)>>,
    /// The watches of each connection.
    #[serde(rename = "own")]
    by_watcher: BTreeMap<Connection, BTreeSet<(String, Interest)>>,
    /// The number of [`Interest::Below`] watches. If it is 0, `fire` skips the ancestors of a changed node.
    #[serde(rename = "below")]
    recursive: u32,
}

impl Watches {
    /// The total number of watches.
    pub fn len(&self) -> usize {
        self.by_watcher.values().map(BTreeSet::len).sum()
    }

    /// Whether there are no watches.
    pub fn is_empty(&self) -> bool {
        self.by_watcher.is_empty()
    }

    /// The number of watches of one connection.
    pub fn count(&self, watcher: Connection) -> usize {
        self.by_watcher.get(&watcher).map_or(0, BTreeSet::len)
    }

    /// The watches of one connection, by path.
    pub fn of(&self, watcher: Connection) -> impl Iterator<Item = (&str, Interest)> {
        let watches = self.by_watcher.get(&watcher).into_iter().flatten();
        watches.map(|(path, interest)| (path.as_str(), *interest))
    }

    /// Every connection that watches something.
    pub fn watchers(&self) -> impl Iterator<Item = Connection> {
        self.by_watcher.keys().copied()
    }

    /// Sets a watch. Setting the same watch twice has no further effect.
    pub fn arm(&mut self, watcher: Connection, path: &str, interest: Interest) {
        let is_new = self.by_watcher.entry(watcher).or_default().insert((path.to_owned(), interest));
        if !is_new {
            return;
        }

        self.paths.entry(path.to_owned()).or_default().insert((interest, watcher));
        if interest == Interest::Below {
            self.recursive += 1;
        }
    }

    /// Removes a watch, and returns whether it existed.
    pub fn disarm(&mut self, watcher: Connection, path: &str, interest: Interest) -> bool {
        let Some(watches) = self.by_watcher.get_mut(&watcher) else { return false };
        let existed = watches.remove(&(path.to_owned(), interest));
        if watches.is_empty() {
            self.by_watcher.remove(&watcher);
        }

        if let Some(on_path) = self.paths.get_mut(path) {
            on_path.remove(&(interest, watcher));
            if on_path.is_empty() {
                self.paths.remove(path);
            }
        }

        if existed && interest == Interest::Below {
            self.recursive -= 1;
        }
        existed
    }

    /// Removes every watch of a connection that is gone.
    pub fn forget(&mut self, watcher: Connection) {
        let watches: Vec<(String, Interest)> =
            self.by_watcher.get(&watcher).into_iter().flatten().cloned().collect();
        for (path, interest) in watches {
            self.disarm(watcher, &path, interest);
        }
    }

    /// Returns the connections to notify of a change, each once, and removes the one-shot watches that fired.
    pub fn fire(&mut self, change: &Change) -> Vec<Connection> {
        let path = change.path();
        let interests = Interest::ALL.into_iter().filter(|interest| interest.fires_on(change));
        let fired: Vec<(Interest, Connection)> = match self.paths.get(path) {
            Some(on_path) => interests.flat_map(|interest| with_interest(on_path, interest)).collect(),
            None => Vec::new(),
        };

        let mut notified = BTreeSet::new();
        for (interest, watcher) in fired {
            notified.insert(watcher);
            if !interest.is_lasting() {
                self.disarm(watcher, path, interest);
            }
        }

        if self.recursive > 0 && Interest::Below.fires_on(change) {
            self.add_recursive_watchers(path, &mut notified);
        }
        notified.into_iter().collect()
    }

    /// Adds the connections that have a recursive watch on an ancestor of `path`.
    fn add_recursive_watchers(&self, path: &str, watchers: &mut BTreeSet<Connection>) {
        let mut ancestor = path;
        while ancestor != "/" {
            ancestor = parent(ancestor);
            if let Some(on_path) = self.paths.get(ancestor) {
                watchers.extend(with_interest(on_path, Interest::Below).map(|(_, watcher)| watcher));
            }
        }
    }

    /// Whether the connection has this watch.
    pub(crate) fn has(&self, watcher: Connection, path: &str, interest: Interest) -> bool {
        self.paths.get(path).is_some_and(|on_path| on_path.contains(&(interest, watcher)))
    }

    /// Panics if the index of watches by path disagrees with the index by connection.
    ///
    /// # Panics
    /// If the two indexes differ in their number of watches. The message gives both numbers.
    pub fn check_invariants(&self) {
        let by_path = self.paths.values().map(BTreeSet::len).sum::<usize>();
        let by_watcher = self.len();
        assert_eq!(by_path, by_watcher, "the indexes by path and by connection must hold the same watches");
    }
}

/// The watches of one kind among those of a path. Watches of other kinds cost nothing.
fn with_interest(
    on_path: &BTreeSet<(Interest, Connection)>,
    interest: Interest,
) -> impl Iterator<Item = (Interest, Connection)> {
    // The lowest connection, so that the range begins at the first watch of this kind.
    let first = Connection { client: NodeId(0), number: 0 };
    let from_first = on_path.range((interest, first)..).inspect(|_| work::step());
    from_first.copied().take_while(move |(other, _)| *other == interest)
}

/// The changes after the zxid `since` that would have fired this watch, had it been set.
///
/// A node that was deleted and created again counts as changed. Changes in a subtree cannot be reconstructed,
/// so a client with an [`Interest::Below`] watch must read the subtree again.
pub fn missed(tree: &Tree, path: &str, interest: Interest, since: Zxid) -> Vec<Change> {
    let Some(node) = tree.node(path) else {
        let was_deleted = match interest {
            // These watches are set only on a node that exists.
            Interest::Data | Interest::Children => true,
            Interest::Lasting => !was_absent(tree, path, since),
            Interest::Birth | Interest::Below => false,
        };
        return if was_deleted { vec![Change::Deleted(path.to_owned())] } else { Vec::new() };
    };

    match interest {
        Interest::Below => Vec::new(),
        Interest::Birth => vec![Change::Created(path.to_owned())],
        Interest::Lasting if node.created > since => vec![Change::Created(path.to_owned())],
        Interest::Data | Interest::Children | Interest::Lasting => {
            let mut changes = Vec::new();
            if node.changed > since {
                changes.push(Change::Data(path.to_owned()));
            }
            if node.children_changed > since {
                changes.push(Change::Children(path.to_owned()));
            }

            changes.retain(|change| interest.fires_on(change));
            changes
        }
    }
}

/// Whether the node certainly did not exist at the zxid `since`. That is the case if the children of its
/// nearest existing ancestor have not changed after `since`.
fn was_absent(tree: &Tree, path: &str, since: Zxid) -> bool {
    let mut ancestor = parent(path);
    while ancestor != "/" && tree.node(ancestor).is_none() {
        ancestor = parent(ancestor);
    }
    tree.node(ancestor).is_some_and(|node| node.children_changed <= since)
}
