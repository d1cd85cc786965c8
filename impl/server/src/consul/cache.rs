//! Encoded results. Equal requests share one encoding for as long as the index of their query stays the same. The node still decides
//! for each request which index is current, so the cache weakens no consistency.

use super::reply::Reply;
use quorate_core::balance::catalog::Pairs;
use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::OnceCell;

/// The cache is emptied after this much was put into it.
const MAX_BYTES: usize = 16 << 20;
const ENTRY_BYTES: usize = 512;

/// See [`Call::identity`](super::call::Call::identity).
pub(super) type Identity = (String, Pairs);

#[derive(Default)]
pub(super) struct Cache(Mutex<Entries>);

#[derive(Default)]
struct Entries {
    results: HashMap<Identity, (u64, Arc<OnceCell<Reply>>)>,
    bytes: usize,
}

impl Cache {
    fn entries(&self) -> MutexGuard<'_, Entries> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn get(&self, identity: &Identity) -> Option<(u64, Reply)> {
        self.entries().results.get(identity).and_then(|(index, reply)| Some((*index, reply.get()?.clone())))
    }

    /// The result at this index. Of concurrent callers, only one runs `encode`.
    pub(super) async fn get_or_encode(
        &self,
        identity: &Identity,
        index: u64,
        encode: impl Future<Output = Reply>,
    ) -> Reply {
        let encode = || async {
            let reply = encode.await;
            self.entries().bytes += reply.body.len();
            reply
        };
        self.cell(identity, index).get_or_init(encode).await.clone()
    }

    fn cell(&self, identity: &Identity, index: u64) -> Arc<OnceCell<Reply>> {
        let mut entries = self.entries();
        if let Some((_, cell)) = entries.results.get(identity).filter(|(cached, _)| *cached == index) {
            return Arc::clone(cell);
        }

        if entries.bytes > MAX_BYTES {
            *entries = Entries::default();
        }
        let (path, parameters) = identity;
        let cell = Arc::default();
        let texts: usize = parameters.iter().map(|(name, value)| name.len() + value.len()).sum();
        entries.bytes += ENTRY_BYTES + path.len() + size_of_val(&parameters[..]) + texts;
        entries.results.insert(identity.clone(), (index, Arc::clone(&cell)));
        cell
    }
}
