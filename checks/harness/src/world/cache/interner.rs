//! Interns the parts of worlds, and caches the operations on them.
//!
//! A search meets few distinct nodes, histories and networks, in many combinations. Equal parts share one allocation,
//! and an operation on a part is computed once. Values are interned by `Eq`, and operations are keyed by the serial
//! numbers of allocations, so neither trusts a user's `Hash`. No serial number enters a fingerprint.
//!
//! Fingerprints, the step cache and the reductions do trust that `Hash`. So two different values with one digest, a
//! *collision*, make a search unsound. The step cache keeps each node state and message, so all their collisions are
//! found. Those of a history are found while it is in use.

use super::memo::{Eviction, Table};
use crate::engine::signals::expansion::Expansion;
use crate::world::{Shared, mix};
use std::any::Any;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::{Mutex, PoisonError};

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
    /// The two values of the first collision.
    collision: Mutex<Option<[String; 2]>>,
    /// Whether digests are computed eagerly. If not, nothing is interned or cached.
    pub(crate) is_digested: bool,
}

impl Interner {
    pub(crate) fn new() -> Self {
        Interner {
            values: Table::new(Eviction::Unused),
            results: Table::new(Eviction::WhenFull),
            collision: Mutex::default(),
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
        *self.collision.lock().unwrap_or_else(PoisonError::into_inner) = None;
    }

    pub(crate) fn collision(&self) -> Option<[String; 2]> {
        self.collision.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    #[cold]
    pub(crate) fn note_collision(&self, values: [&dyn Debug; 2]) {
        let mut collision = self.collision.lock().unwrap_or_else(PoisonError::into_inner);
        collision.get_or_insert_with(|| values.map(|value| format!("{value:?}")));
    }

    /// Wraps `value`, or returns the allocation of an equal value.
    ///
    /// A random run interns only its messages. A monotone network offers them all at each step, and their numbers let a
    /// node remember which ones it ignores.
    pub(crate) fn share<T: Eq + Hash + Debug + Any + Send + Sync>(&self, part: Part, value: T) -> Shared<T> {
        let mut new = Shared::wrap(value, self.is_digested);
        let is_interned = if part == Part::Message { self.is_digested } else { self.is_active() };
        if !is_interned {
            return new;
        }

        let key = new.digest() ^ part as u128;
        if let Some(known) = self.values.get(key).map(Shared::from_any) {
            if known == new {
                return known;
            }
            // Outputs are no part of a state, and only their serial numbers are keys.
            if part != Part::Outputs {
                self.note_collision([&known, &new]);
            }
            return new;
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
    pub(crate) fn computed<T: Eq + Hash + Debug + Any + Send + Sync>(&self, key: Key, value: T) -> Shared<T> {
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
