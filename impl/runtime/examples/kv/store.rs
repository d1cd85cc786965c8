use quorate_runtime::machine::{Replicated, Weigh};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

const KEYS_PER_CHUNK: usize = 32;

/// The replicated state: a map whose values have versions. Snapshots share the values, so taking one copies only keys.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Store(BTreeMap<String, Shared>);

pub(crate) type Shared = Arc<Versioned>;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Versioned {
    pub(crate) value: String,
    /// The number of writes to the key.
    pub(crate) version: u64,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct Put {
    pub(crate) key: String,
    pub(crate) value: String,
}

// The runtime measures commands itself.
impl Weigh for Put {}

impl Replicated for Store {
    type Command = Put;
    type Output = u64;
    type Query = String;
    type Answer = Option<Versioned>;
    type View = Vec<(String, Shared)>;
    type Chunk = Vec<(String, Shared)>;
    type Change = ();

    fn apply(&mut self, _index: u64, Put { key, value }: &Put) -> u64 {
        let entry = self.0.entry(key.clone()).or_default();
        *entry = Shared::new(Versioned { value: value.clone(), version: entry.version + 1 });
        entry.version
    }

    fn query(&self, key: &String) -> Option<Versioned> {
        self.0.get(key).map(|shared| Versioned::clone(shared))
    }

    // A store of millions of keys would share whole pages with the view.
    fn view(&self) -> Self::View {
        self.0.clone().into_iter().collect()
    }

    fn chunks(view: &Self::View) -> u32 {
        view.len().div_ceil(KEYS_PER_CHUNK).max(1) as u32
    }

    fn chunk(view: &Self::View, at: u32) -> Self::Chunk {
        view.chunks(KEYS_PER_CHUNK).nth(at as usize).unwrap_or_default().to_vec()
    }

    fn restore(chunks: &[Self::Chunk]) -> Option<Store> {
        Some(Store(chunks.iter().flatten().cloned().collect()))
    }
}
