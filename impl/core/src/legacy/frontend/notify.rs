//! Events for a server's clients: watch events, lock grants and the end of sessions.

use super::{ClientConnection, Event, Frontend, FrontendMessage};
use crate::lock::{
    Node, Permissions, Service, ServiceEvent as Change, Zxid, permit,
    watches::{Interest, missed},
};
use quorate_machine::{Agreed, Connection, Effects, LogEvent};

impl<L: Agreed<State = Service>> Frontend<L> {
    /// Notifies this server's clients of the changes that concern them.
    pub(super) fn notify(&mut self, event: LogEvent<'_, Change>, effects: &mut Effects<Self>) {
        match event {
            LogEvent::Applied { index, changes } => {
                self.told = index + 1;
                changes.iter().for_each(|change| self.notify_change(change, effects));
            }
            LogEvent::Installed { index } => {
                let since = Zxid(std::mem::replace(&mut self.told, index));
                self.catch_up(since, effects);
            }
        }
    }

    fn notify_change(&mut self, change: &Change, effects: &mut Effects<Self>) {
        match change {
            Change::Node(change, acl) => {
                for on in self.watches.fire(change) {
                    let may_read = |client: &ClientConnection| {
                        permit(acl, &client.identities, Permissions::READ).is_ok()
                    };
                    if self.guests.get(&on).is_some_and(may_read) {
                        effects.send(on.client, FrontendMessage::Event(on, Event::Changed(change.clone())));
                    }
                }
            }
            Change::Settled(settled) => {
                let Some(on) = self.owners.get(&settled.session) else { return };
                // If the client's acquire request is still unanswered, delay this event until after the reply.
                let is_asking =
                    |client: &&mut ClientConnection| client.acquires.as_ref() == Some(&settled.name);
                match self.guests.get_mut(on).filter(is_asking) {
                    Some(client) => client.is_owed = true,
                    None => {
                        effects.send(on.client, FrontendMessage::Event(*on, Event::Settled(settled.clone())))
                    }
                }
            }
            Change::Owned { session, connection } => {
                let Some(on) = self.owners.get(session).copied() else { return };
                let is_owner = |client: &ClientConnection| {
                    client.is_leaving || client.session.map(|own| own.1) == *connection
                };
                if !self.guests.get(&on).is_some_and(is_owner) {
                    self.close(on, effects);
                }
            }
        }
    }

    /// Sends each client the watch events that it missed because a snapshot was installed. A client whose
    /// missed events cannot be reconstructed is disconnected.
    fn catch_up(&mut self, since: Zxid, effects: &mut Effects<Self>) {
        for on in self.guests.keys().copied().collect::<Vec<_>>() {
            // A client that is closing its session needs no events, only the reply to its close request.
            let Some(client) = self.guests.get(&on).filter(|client| !client.is_leaving) else { continue };
            let service = self.log.state();
            let is_mine = client.session.is_none_or(|own| service.has(own));
            let own: Vec<(String, Interest)> =
                self.watches.of(on).map(|(path, interest)| (path.to_owned(), interest)).collect();
            let is_blind = own.iter().any(|(_, interest)| *interest == Interest::Below);
            if !is_mine || is_blind || client.waits_for_lock {
                self.close(on, effects);
                continue;
            }
            for (path, interest) in own {
                let changes = self.missed_by(on, &path, interest, since);
                if !changes.is_empty() && !interest.is_lasting() {
                    self.watches.disarm(on, &path, interest);
                }
                for change in changes {
                    effects.send(on.client, FrontendMessage::Event(on, change));
                }
            }
        }
    }

    /// The events that a watch has missed after the zxid `since`. Empty if the client may not read the node.
    pub(super) fn missed_by(
        &self,
        on: Connection,
        path: &str,
        interest: Interest,
        since: Zxid,
    ) -> Vec<Event> {
        let tree = &self.log.state().tree;
        let may_read = |client: &ClientConnection| {
            let may_read = |node: &Node| permit(&node.acl, &client.identities, Permissions::READ).is_ok();
            tree.node(path).is_none_or(may_read)
        };
        let is_allowed = self.guests.get(&on).is_some_and(may_read);
        let changes = if is_allowed { missed(tree, path, interest, since) } else { Vec::new() };
        changes.into_iter().map(Event::Changed).collect()
    }
}
