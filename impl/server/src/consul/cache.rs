//! Encoded results. Equal requests share one encoding for as long as the index of their query stays the same. The node still decides
//! for each request which index is current, so the cache weakens no consistency.

use super::reply::Reply;
use quorate_core::catalog::Pairs;
use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::OnceCell;

/// The cache is emptied after this much was put into it.
const MAX_BYTES: usize = 16 << 20;
const ENTRY_BYTES: usize = 512;

/// The parts of a request on which the body of a read's response can depend.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct CacheKey {
    pub(super) path: String,
    pub(super) parameters: Pairs,
    /// The digest of the caller's scope.
    pub(super) scope: u64,
}

impl CacheKey {
    fn heap_bytes(&self) -> usize {
        let text_bytes: usize = self.parameters.iter().map(|(name, value)| name.len() + value.len()).sum();
        self.path.len() + size_of_val(&self.parameters[..]) + text_bytes
    }
}

/// An encoded result, with the index of its query.
pub(super) struct Fetched {
    pub(super) index: u64,
    pub(super) reply: Reply,
}

#[derive(Default)]
pub(super) struct Cache(Mutex<Entries>);

#[derive(Default)]
struct Entries {
    results: HashMap<CacheKey, Entry>,
    bytes: usize,
}

struct Entry {
    index: u64,
    /// Empty while the result is being encoded.
    reply: Arc<OnceCell<Reply>>,
}

impl Cache {
    fn entries(&self) -> MutexGuard<'_, Entries> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn get(&self, key: &CacheKey) -> Option<Fetched> {
        let entries = self.entries();
        let entry = entries.results.get(key)?;
        Some(Fetched { index: entry.index, reply: entry.reply.get()?.clone() })
    }

    /// The result at this index. Of concurrent callers, only one runs `encode`.
    pub(super) async fn get_or_encode(
        &self,
        key: &CacheKey,
        index: u64,
        encode: impl Future<Output = Reply>,
    ) -> Reply {
        let encode_and_count = || async {
            let reply = encode.await;
            self.entries().bytes += reply.body.len();
            reply
        };
        self.cell(key, index).get_or_init(encode_and_count).await.clone()
    }

    /// The cell for the result at this index. It replaces that of any other index.
    fn cell(&self, key: &CacheKey, index: u64) -> Arc<OnceCell<Reply>> {
        let mut entries = self.entries();
        if let Some(entry) = entries.results.get(key)
            && entry.index == index
        {
            return Arc::clone(&entry.reply);
        }

        if entries.bytes > MAX_BYTES {
            *entries = Entries::default();
        }

        let cell = Arc::default();
        entries.bytes += ENTRY_BYTES + key.heap_bytes();
        entries.results.insert(key.clone(), Entry { index, reply: Arc::clone(&cell) });
        cell
    }
}
