//! Sets, removes and fires the watches of connections.
//!
//! An `Interest` is the kind of a stored watch. `Birth` (a znode's creation), `Data` and `Children` fire
//! once. `Lasting` is ZooKeeper's persistent watch, and `Below` its recursive one.

use super::Node;
use super::client::{Body, Error, Read, WatchKind};
use super::frontend::Client;
use super::message::Message;
use crate::lock::watches::{Interest, missed};
use crate::lock::{self, Acl, Authority, Change, Permissions, Zxid};
use quorate_machine::{Connection, Effects};

impl WatchKind {
    /// The kinds of stored watch that this `WatchKind` matches.
    fn interests(self) -> &'static [Interest] {
        use Interest::{Below, Birth, Children, Data, Lasting};

        match self {
            WatchKind::Children => &[Children],
            WatchKind::Data => &[Data, Birth],
            WatchKind::Any => &[Data, Birth, Children, Lasting, Below],
            WatchKind::Persistent => &[Lasting],
            WatchKind::Recursive => &[Below],
        }
    }
}

impl Node {
    /// Sets the watch that a read asked for, and returns the read's reply. This runs in the same step as the
    /// read, so no change can occur between the two.
    pub(super) fn watch_read(
        &mut self,
        connection: Connection,
        read: Read,
        path: &str,
        result: Result<Body, lock::Error>,
    ) -> Body {
        let interest = match (read, &result) {
            // `exists` on a missing znode watches for its creation. Any other failed read sets no watch.
            (Read::Exists, Err(lock::Error::NoNode)) => Some(Interest::Birth),
            (Read::Exists | Read::Data, Ok(_)) => Some(Interest::Data),
            (Read::Children, Ok(_)) => Some(Interest::Children),
            _ => None,
        };

        if let Some(interest) = interest
            && let Err(error) = self.add_watch(connection, path, interest)
        {
            return error.into();
        }
        result.unwrap_or_else(Body::from)
    }

    /// Adds a watch. Setting an existing watch again succeeds even at the limit `max_watches`.
    pub(super) fn add_watch(
        &mut self,
        connection: Connection,
        path: &str,
        interest: Interest,
    ) -> Result<(), lock::Error> {
        let watches = &mut self.frontend.watches;
        let is_at_limit = watches.count(connection) >= self.config.max_watches as usize;
        if is_at_limit && !watches.has(connection, path, interest) {
            return Err(lock::Error::QuotaExceeded);
        }

        watches.arm(connection, path, interest);
        Ok(())
    }

    /// Restores the watches of a client that has reconnected. A one-time watch whose znode has changed since
    /// `seen`, the last zxid that the client saw, fires at once.
    ///
    /// As in ZooKeeper, a persistent watch reports nothing that happened while its client was disconnected.
    pub(super) fn set_watches(
        &mut self,
        connection: Connection,
        seen: Zxid,
        watches: &[(String, Interest)],
        effects: &mut Effects<Node>,
    ) -> Body {
        for (path, interest) in watches {
            let tree = self.state.tree();
            let changes =
                if interest.is_lasting() { Vec::new() } else { missed(tree, path, *interest, seen) };

            if changes.is_empty() {
                if let Err(error) = self.add_watch(connection, path, *interest) {
                    return error.into();
                }
            } else if tree.node(path).is_none_or(|node| self.may_read(connection, &node.acl)) {
                for change in changes {
                    effects.send(connection.client, Message::Event(connection, change));
                }
            }
        }

        Body::Done
    }

    pub(super) fn check_watches(&self, connection: Connection, path: &str, kind: WatchKind) -> Body {
        let watches = &self.frontend.watches;
        let is_found = kind.interests().iter().any(|interest| watches.has(connection, path, *interest));
        if is_found { Body::Done } else { Body::Refused(Error::NoWatcher) }
    }

    /// Removes the connection's watches of this kind on `path`. Refused if it has none.
    pub(super) fn remove_watches(&mut self, connection: Connection, path: &str, kind: WatchKind) -> Body {
        let mut is_found = false;
        for interest in kind.interests() {
            if self.frontend.watches.disarm(connection, path, *interest) {
                is_found = true;
            }
        }

        if is_found { Body::Done } else { Body::Refused(Error::NoWatcher) }
    }

    /// Fires the watches for a change. A watcher gets the event only if `acl`, the changed znode's access
    /// list, gives it read permission.
    pub(super) fn fire_watches(&mut self, change: &Change, acl: &Acl, effects: &mut Effects<Node>) {
        for connection in self.frontend.watches.fire(change) {
            if self.may_read(connection, acl) {
                if self.config.event_zxids {
                    effects.send(connection.client, Message::EventZxid(connection, self.state.zxid()));
                }
                effects.send(connection.client, Message::Event(connection, change.clone()));
            }
        }
    }

    fn may_read(&self, connection: Connection, acl: &Acl) -> bool {
        let caller = self.frontend.clients.get(&connection).and_then(Client::reader);
        caller.is_some_and(|caller| self.state.rights(caller).permit(acl, Permissions::READ).is_ok())
    }
}
