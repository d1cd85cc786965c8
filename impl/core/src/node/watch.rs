//! Sets, removes and fires the watches of connections.

use super::Node;
use super::client::{Body, Error, Read, WatchKind};
use super::frontend::Client;
use super::message::Message;
use crate::lock::watches::{Interest, missed};
use crate::lock::{self, Acl, Authority, Change, Permissions, Zxid};
use quorate_machine::{Connection, Effects};

impl Node {
    /// Sets the watch that belongs to a read, in the same step, so that no change falls between the two. Returns the reply.
    pub(super) fn watch_read(
        &mut self,
        on: Connection,
        read: Read,
        path: &str,
        result: Result<Body, lock::Error>,
    ) -> Body {
        let interest = match (read, &result) {
            (Read::Exists, Err(lock::Error::NoNode)) => Some(Interest::Birth),
            (Read::Exists | Read::Data, Ok(_)) => Some(Interest::Data),
            (Read::Children, Ok(_)) => Some(Interest::Children),
            _ => None,
        };
        let added = interest.map_or(Ok(()), |interest| self.add_watch(on, path, interest));
        added.and(result).unwrap_or_else(Body::from)
    }

    /// Adds a watch. Setting an existing watch again succeeds even at the limit `max_watches`.
    pub(super) fn add_watch(
        &mut self,
        on: Connection,
        path: &str,
        interest: Interest,
    ) -> Result<(), lock::Error> {
        let watches = &mut self.frontend.watches;
        if watches.count(on) >= self.config.max_watches as usize && !watches.has(on, path, interest) {
            return Err(lock::Error::QuotaExceeded);
        }
        watches.arm(on, path, interest);
        Ok(())
    }

    /// As in ZooKeeper, a persistent watch reports nothing that happened while its client was disconnected.
    pub(super) fn set_watches(
        &mut self,
        on: Connection,
        seen: Zxid,
        watches: &[(String, Interest)],
        effects: &mut Effects<Node>,
    ) -> Body {
        for (path, interest) in watches {
            let tree = self.state.tree();
            let changes =
                if interest.is_lasting() { Vec::new() } else { missed(tree, path, *interest, seen) };
            if changes.is_empty() {
                if let Err(error) = self.add_watch(on, path, *interest) {
                    return error.into();
                }
            } else if tree.node(path).is_none_or(|node| self.may_read(on, &node.acl)) {
                for change in changes {
                    effects.send(on.client, Message::Event(on, change));
                }
            }
        }
        Body::Done
    }

    /// Looks for watches of a kind on one path, and removes them if `remove` is true.
    pub(super) fn find_watches(&mut self, on: Connection, path: &str, kind: WatchKind, remove: bool) -> Body {
        use Interest::{Below, Birth, Children, Data, Lasting};
        let interests: &[Interest] = match kind {
            WatchKind::Children => &[Children],
            WatchKind::Data => &[Data, Birth],
            WatchKind::Any => &[Data, Birth, Children, Lasting, Below],
            WatchKind::Persistent => &[Lasting],
            WatchKind::Recursive => &[Below],
        };

        let watches = &mut self.frontend.watches;
        let mut is_found = false;
        for interest in interests {
            is_found |=
                if remove { watches.disarm(on, path, *interest) } else { watches.has(on, path, *interest) };
        }
        if is_found { Body::Done } else { Body::Refused(Error::NoWatcher) }
    }

    /// Notifies the watchers of a change that may read its node, which has this access list.
    pub(super) fn fire_watches(&mut self, change: &Change, acl: &Acl, effects: &mut Effects<Node>) {
        for on in self.frontend.watches.fire(change) {
            if self.may_read(on, acl) {
                effects.send(on.client, Message::Event(on, change.clone()));
            }
        }
    }

    fn may_read(&self, on: Connection, acl: &Acl) -> bool {
        let caller = self.frontend.clients.get(&on).and_then(Client::reader);
        caller.is_some_and(|caller| caller.permit(acl, Permissions::READ).is_ok())
    }
}
