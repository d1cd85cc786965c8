//! [`Name`]: a string or a model value that occurs in the files of a specification.

use crate::intern::{intern, lock};
use std::collections::BTreeMap;
use std::sync::Mutex;

/// It is a plain pointer, so threads copy it without writing to shared memory.
#[derive(Clone, Copy)]
pub(crate) struct Name(&'static Entry);

struct Entry {
    rank: u32,
    text: &'static str,
}

impl Name {
    /// The rank comes from the specification. The table only keeps equal entries from being leaked twice.
    pub(super) fn new(text: &str, rank: u32) -> Name {
        static ENTRIES: Mutex<BTreeMap<(u32, &str), Name>> = Mutex::new(BTreeMap::new());

        let text = intern(text);
        *lock(&ENTRIES).entry((rank, text)).or_insert_with(|| Name(Box::leak(Box::new(Entry { rank, text }))))
    }

    pub(crate) fn text(self) -> &'static str {
        self.0.text
    }

    /// Names of one specification differ in this number, and are ordered by it.
    #[inline]
    pub(super) fn rank(self) -> u32 {
        self.0.rank
    }
}

impl PartialEq for Name {
    #[inline]
    fn eq(&self, other: &Name) -> bool {
        std::ptr::eq(self.0, other.0)
    }
}
