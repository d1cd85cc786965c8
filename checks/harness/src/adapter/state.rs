//! The state of an adapted model.

use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::ops::Deref;

/// A state of an [`Adapter`](super::Adapter). It dereferences to the model's own state, prints like it, and implements
/// `Eq` even if that state has only `PartialEq`.
#[derive(Clone)]
pub struct State<S> {
    inner: S,
    /// The fingerprint of `inner`. The adapter computes it, because it depends on the adapter's settings.
    key: u128,
}

impl<S> State<S> {
    pub(super) fn new(inner: S, key: u128) -> Self {
        State { inner, key }
    }

    /// Whether `other` is the same state. Unlike `==`, this compares the states only if their fingerprints are equal.
    pub(super) fn is_same(&self, other: &Self) -> bool
    where
        S: PartialEq,
    {
        self.key == other.key && self == other
    }
}

impl<S> Deref for State<S> {
    type Target = S;

    fn deref(&self) -> &S {
        &self.inner
    }
}

impl<S: Debug> Debug for State<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.inner.fmt(f)
    }
}

impl<S> Hash for State<S> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u128(self.key);
    }
}

impl<S: PartialEq> PartialEq for State<S> {
    /// A state that differs from itself, such as one with a NaN, is compared by its fingerprint.
    fn eq(&self, other: &Self) -> bool {
        let is_irreflexive = |state: &S| state.ne(state);
        self.inner == other.inner || (self.key == other.key && is_irreflexive(&self.inner))
    }
}

impl<S: PartialEq> Eq for State<S> {}
