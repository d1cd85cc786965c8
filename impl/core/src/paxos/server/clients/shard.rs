//! A copy-on-write shard of the client table.

use super::replies::{Client, ClientId};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::{hash, mem, ops::Deref, sync::Arc};

/// Part of the client table: some clients, sorted by id. A snapshot view of the table shares this list. The
/// first write after a view is taken copies the list, and later writes are made in place.
#[derive(Clone, Debug)]
pub(super) enum Shard<O> {
    Own(Vec<Client<O>>),
    Shared(Arc<Vec<Client<O>>>),
}

impl<O> Default for Shard<O> {
    fn default() -> Self {
        Shard::Own(Vec::new())
    }
}

impl<O: Clone> Shard<O> {
    #[inline]
    pub(super) fn get(&self, id: ClientId) -> Option<&Client<O>> {
        let index = search(self, id).ok()?;
        self.deref().get(index)
    }

    #[inline]
    pub(super) fn get_mut(&mut self, id: ClientId) -> Option<&mut Client<O>> {
        let clients = self.make_mut();
        let index = search(clients, id).ok()?;
        clients.get_mut(index)
    }

    /// The client at `index`, if it has this id.
    #[inline(always)]
    pub(super) fn get_at(&self, index: usize, id: ClientId) -> Option<&Client<O>> {
        self.deref().get(index).filter(|client| client.id == id)
    }

    /// The client at `index`, if it has this id.
    #[inline(always)]
    pub(super) fn get_at_mut(&mut self, index: usize, id: ClientId) -> Option<&mut Client<O>> {
        self.make_mut().get_mut(index).filter(|client| client.id == id)
    }

    /// Adds a client unless it is already present. Returns whether it was added.
    pub(super) fn insert(&mut self, client: Client<O>) -> bool {
        let found = search(self, client.id);
        if let Err(index) = found {
            self.make_mut().insert(index, client);
        }
        found.is_err()
    }

    /// Removes a client. Returns whether it was present.
    pub(super) fn remove(&mut self, id: ClientId) -> bool {
        let found = search(self, id);
        if let Ok(index) = found {
            self.make_mut().remove(index);
        }
        found.is_ok()
    }

    /// A copy that shares the clients with this shard.
    pub(super) fn share(&mut self) -> Self {
        if let Shard::Own(clients) = self {
            *self = Shard::Shared(Arc::new(mem::take(clients)));
        }
        self.clone()
    }

    #[inline]
    fn make_mut(&mut self) -> &mut Vec<Client<O>> {
        if let Shard::Shared(_) = self {
            self.copy();
        }
        let Shard::Own(clients) = self else { unreachable!("`copy` makes a shard owned") };
        clients
    }

    /// Copies the clients that are shared with a snapshot view, so that this shard can be changed.
    #[cold]
    fn copy(&mut self) {
        if let Shard::Shared(clients) = self {
            *self = Shard::Own(Arc::unwrap_or_clone(mem::take(clients)));
        }
    }
}

/// The index of a client, or the index at which to insert it.
#[inline]
fn search<O>(clients: &[Client<O>], id: ClientId) -> Result<usize, usize> {
    clients.binary_search_by_key(&id, |client| client.id)
}

impl<O> Deref for Shard<O> {
    type Target = [Client<O>];
    fn deref(&self) -> &[Client<O>] {
        match self {
            Shard::Own(clients) => clients,
            Shard::Shared(clients) => clients,
        }
    }
}

impl<O: PartialEq> PartialEq for Shard<O> {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl<O: Eq> Eq for Shard<O> {}

impl<O: hash::Hash> hash::Hash for Shard<O> {
    fn hash<H: hash::Hasher>(&self, state: &mut H) {
        (**self).hash(state);
    }
}

impl<O: Serialize> Serialize for Shard<O> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (**self).serialize(serializer)
    }
}

impl<'de, O: Deserialize<'de>> Deserialize<'de> for Shard<O> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Vec::deserialize(deserializer).map(Shard::Own)
    }
}
