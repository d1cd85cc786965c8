//! News for the clients of a server: what they watch, what they wait for, and the end of their sessions.

use super::{Event, Frontend, FrontendMessage, Guest};
use crate::lock::{
    access::permit,
    message::{Permissions, Zxid},
    service::{Service, ServiceEvent as Change},
    state::Node,
    watches::{Interest, missed},
};
use quorate_machine::{Agreed, Connection, Effects, LogEvent};

impl<L: Agreed<State = Service>> Frontend<L> {
    /// Tells the clients of this server what concerns them.
    pub(super) fn tell(&mut self, news: LogEvent<'_, Change>, effects: &mut Effects<Self>) {
        match news {
            LogEvent::Applied { index, changes } => {
                self.told = index + 1;
                changes.iter().for_each(|change| self.tell_change(change, effects));
            }
            LogEvent::Installed { index } => {
                let since = Zxid(std::mem::replace(&mut self.told, index));
                self.catch_up(since, effects);
            }
        }
    }

    fn tell_change(&mut self, change: &Change, effects: &mut Effects<Self>) {
        match change {
            Change::Node(change, acl) => {
                for on in self.watches.fire(change) {
                    let may_read = |guest: &Guest| permit(acl, &guest.identities, Permissions::READ).is_ok();
                    if self.guests.get(&on).is_some_and(may_read) {
                        effects.send(on.client, FrontendMessage::Event(on, Event::Changed(change.clone())));
                    }
                }
            }
            Change::Settled(settled) => {
                let Some(on) = self.owners.get(&settled.session) else { return };
                // A client that has not heard yet that it waits is told afterwards.
                let is_asking = |guest: &&mut Guest| guest.acquires.as_ref() == Some(&settled.name);
                match self.guests.get_mut(on).filter(is_asking) {
                    Some(guest) => guest.is_owed = true,
                    None => {
                        effects.send(on.client, FrontendMessage::Event(*on, Event::Settled(settled.clone())))
                    }
                }
            }
            Change::Owned { session, connection } => {
                let Some(on) = self.owners.get(session).copied() else { return };
                let is_owner =
                    |guest: &Guest| guest.is_leaving || guest.session.map(|own| own.1) == *connection;
                if !self.guests.get(&on).is_some_and(is_owner) {
                    self.close(on, effects);
                }
            }
        }
    }

    /// The state has jumped. Nobody here has seen the changes since, so each client is told what its watches have missed. A
    /// client of which that cannot be known has to come again.
    fn catch_up(&mut self, since: Zxid, effects: &mut Effects<Self>) {
        for on in self.guests.keys().copied().collect::<Vec<_>>() {
            // A client that leaves waits for nothing but the answer to that.
            let Some(guest) = self.guests.get(&on).filter(|guest| !guest.is_leaving) else { continue };
            let service = self.log.state();
            let is_mine = guest.session.is_none_or(|own| service.has(own));
            let own: Vec<(String, Interest)> =
                self.watches.of(on).map(|(path, interest)| (path.to_owned(), interest)).collect();
            let is_blind = own.iter().any(|(_, interest)| *interest == Interest::Below);
            if !is_mine || is_blind || guest.waits_for_lock {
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

    /// The changes that a client has missed of what it watches. Nothing of a node that it may not read.
    pub(super) fn missed_by(
        &self,
        on: Connection,
        path: &str,
        interest: Interest,
        since: Zxid,
    ) -> Vec<Event> {
        let tree = &self.log.state().tree;
        let may_read = |guest: &Guest| {
            let may_read = |node: &Node| permit(&node.acl, &guest.identities, Permissions::READ).is_ok();
            tree.node(path).is_none_or(may_read)
        };
        let is_told = self.guests.get(&on).is_some_and(may_read);
        let changes = if is_told { missed(tree, path, interest, since) } else { Vec::new() };
        changes.into_iter().map(Event::Changed).collect()
    }
}
