//! Interns the parts of worlds, and caches the operations on them.
//!
//! A search meets few distinct nodes, histories and networks, in many combinations. Equal parts share one allocation,
//! and an operation on a part is computed once. Values are interned by `Eq`, and operations are keyed by the serial
//! numbers of allocations, so neither trusts a user's `Hash`. No serial number enters a fingerprint.

use super::memo::{Eviction, Table};
use crate::engine::signals::expansion::Expansion;
use crate::world::{Shared, mix};
use std::any::Any;
use std::hash::Hash;

/// The kinds of interned values.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Part {
    Node,
    Disk,
    Message,
    Outputs,
    Ghost,
    Network,
    Connections,
    Outage,
}

/// The cached operations.
#[derive(Clone, Copy)]
pub(crate) enum Operation {
    Observe,
    Change,
    Read,
    SendOnConnections,
}

/// An operation with all its arguments.
#[derive(Clone, Copy)]
pub(crate) struct Key {
    operation: Operation,
    digest: u128,
}

impl Operation {
    /// This operation on `value`.
    #[inline]
    pub(crate) fn on<T>(self, value: &Shared<T>) -> Key {
        let operation_and_value = ((self as u128) << 64) | u128::from(value.serial());
        Key { operation: self, digest: mix(0, operation_and_value) }
    }

    /// The kind of value that this operation returns.
    fn result(self) -> Part {
        match self {
            Operation::Observe => Part::Ghost,
            Operation::Change => Part::Network,
            Operation::Read | Operation::SendOnConnections => Part::Connections,
        }
    }
}

impl Key {
    /// Adds an argument.
    #[inline]
    pub(crate) fn and(self, argument: impl Into<u128>) -> Key {
        Key { digest: mix(self.digest, argument.into()), ..self }
    }
}

/// The interned values and the recent operations of one world.
pub(crate) struct Interner {
    values: Table,
    results: Table,
    /// Whether digests are computed eagerly. If not, nothing is interned or cached.
    pub(crate) is_digested: bool,
}

impl Interner {
    pub(crate) fn new() -> Self {
        Interner {
            values: Table::new(Eviction::Unused),
            results: Table::new(Eviction::WhenFull),
            is_digested: true,
        }
    }

    /// Whether values are interned now.
    pub(crate) fn is_active(&self) -> bool {
        self.is_digested && Expansion::is_active()
    }

    pub(crate) fn clear(&self) {
        self.results.clear();
        self.values.clear();
    }

    /// Wraps `value`, or returns the allocation of an equal value.
    ///
    /// A random run interns only its messages. A monotone network offers them all at each step, and their numbers let a
    /// node remember which ones it ignores.
    pub(crate) fn share<T: Eq + Hash + Any + Send + Sync>(&self, part: Part, value: T) -> Shared<T> {
        let mut new = Shared::wrap(value, self.is_digested);
        let is_interned = if part == Part::Message { self.is_digested } else { self.is_active() };
        if !is_interned {
            return new;
        }

        let key = new.digest() ^ part as u128;
        if let Some(known) = self.values.get(key).map(Shared::from_any) {
            // A faulty `Hash` can give different values the same digest.
            return if known == new { known } else { new };
        }

        // Nodes index bit sets by the serial numbers of messages (`cache/ignored_messages.rs`).
        if part == Part::Message {
            new.number_densely();
        }
        self.values.keep(key, new.to_any());
        new
    }

    /// The cached result of an operation.
    #[inline]
    pub(crate) fn result<T: Any + Send + Sync>(&self, key: Key) -> Option<Shared<T>> {
        if self.is_active() { self.results.get(key.digest).map(Shared::from_any) } else { None }
    }

    /// Interns and caches the result of an operation.
    pub(crate) fn computed<T: Eq + Hash + Any + Send + Sync>(&self, key: Key, value: T) -> Shared<T> {
        self.remember(key, self.share(key.operation.result(), value))
    }

    /// Caches the result of an operation.
    pub(crate) fn remember<T: Any + Send + Sync>(&self, key: Key, value: Shared<T>) -> Shared<T> {
        if self.is_active() {
            self.results.keep(key.digest, value.to_any());
        }
        value
    }
}
