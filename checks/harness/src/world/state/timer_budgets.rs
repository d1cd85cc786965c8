//! The firings that remain of each timer budget.

use serde::{Serialize, Serializer};
use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::Deref;
use std::sync::Arc;

/// Up to this many budgets need no allocation.
const FEW: usize = 8;

/// A count for each timer budget of a scope. It reads as a slice, which has at least eight entries.
#[derive(Clone, PartialEq, Eq)]
pub struct TimerBudgets(Counts);

/// Every step copies and hashes the counts, so a scope with few of them must not pay for those with many.
#[derive(Clone, PartialEq, Eq)]
enum Counts {
    Few([u8; FEW]),
    Many(Arc<[u8]>),
}

impl TimerBudgets {
    pub(crate) fn new(counts: &[u8]) -> Self {
        if counts.len() > FEW {
            return TimerBudgets(Counts::Many(counts.into()));
        }

        let mut few = [0; FEW];
        few[..counts.len()].copy_from_slice(counts);
        TimerBudgets(Counts::Few(few))
    }

    #[inline]
    pub(crate) fn make_mut(&mut self) -> &mut [u8] {
        match &mut self.0 {
            Counts::Few(counts) => counts,
            Counts::Many(counts) => Arc::make_mut(counts),
        }
    }
}

impl Deref for TimerBudgets {
    type Target = [u8];

    #[inline]
    fn deref(&self) -> &[u8] {
        match &self.0 {
            Counts::Few(counts) => counts,
            Counts::Many(counts) => counts,
        }
    }
}

impl Hash for TimerBudgets {
    #[inline]
    fn hash<H: Hasher>(&self, state: &mut H) {
        match &self.0 {
            Counts::Few(counts) => state.write_u64(u64::from_le_bytes(*counts)),
            Counts::Many(counts) => counts.hash(state),
        }
    }
}

impl fmt::Debug for TimerBudgets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}

impl Serialize for TimerBudgets {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // Stored traces have a tuple of eight.
        match &self.0 {
            Counts::Few(counts) => counts.serialize(serializer),
            Counts::Many(counts) => counts[..].serialize(serializer),
        }
    }
}
