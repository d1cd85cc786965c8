//! The types of values.

use super::name::Name;
use smallvec::SmallVec;
use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64};
use triomphe::ThinArc;

#[derive(Clone)]
pub(crate) enum Value {
    Model(Name),
    Bool(bool),
    Int(i64),
    String(Name),
    /// A string that does not occur in the specification's files.
    Computed(Arc<String>),
    Infinite(Infinite),
    Set(Set),
    Sequence(Sequence),
    Function(Function),
}

/// The items of a collection while it is built. Most collections are small.
pub(crate) type Values = SmallVec<Value, 8>;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Infinite {
    Nat,
    Int,
    Strings,
    /// `Any` of the module TLC, which contains everything.
    Any,
}

/// Its elements are sorted and distinct.
#[derive(Clone)]
pub(crate) struct Set(pub(super) List<()>);

#[derive(Clone)]
pub(crate) struct Sequence(pub(super) List<()>);

/// A value for each element of a domain other than `1..n`. An `EXCEPT` shares the domain with its result.
#[derive(Clone)]
pub(crate) struct Function(pub(super) List<Set>);

/// The items of a collection, in one allocation with their hash and a further `part`.
#[derive(Clone)]
pub(super) struct List<P>(ThinArc<Header<P>, Value>);

pub(super) struct Header<P> {
    pub(super) digest: KeptDigest,
    pub(super) part: P,
}

/// It is computed at its first use, because most intermediate results are never hashed.
#[derive(Default)]
pub(super) struct KeptDigest {
    pub(super) lanes: [AtomicU64; 2],
    pub(super) weight: AtomicU32,
    /// 0 until the lanes are written.
    pub(super) height: AtomicU32,
}

impl<P> List<P> {
    #[inline]
    pub(super) fn new(part: P, items: impl ExactSizeIterator<Item = Value>) -> List<P> {
        List(ThinArc::from_header_and_iter(Header { digest: KeptDigest::default(), part }, items))
    }

    #[inline]
    pub(super) fn header(&self) -> &Header<P> {
        &self.0.header.header
    }

    #[inline]
    pub(super) fn items(&self) -> &[Value] {
        &self.0.slice
    }

    #[inline]
    pub(super) fn is(&self, other: &List<P>) -> bool {
        self.0.heap_ptr() == other.0.heap_ptr()
    }
}

impl Deref for Set {
    type Target = [Value];

    #[inline]
    fn deref(&self) -> &[Value] {
        self.0.items()
    }
}

impl Deref for Sequence {
    type Target = [Value];

    #[inline]
    fn deref(&self) -> &[Value] {
        self.0.items()
    }
}

impl Sequence {
    pub(crate) fn new(items: impl IntoIterator<Item = Value, IntoIter: ExactSizeIterator>) -> Sequence {
        Sequence(List::new((), items.into_iter()))
    }
}

impl Function {
    #[inline]
    pub(crate) fn domain(&self) -> &Set {
        &self.0.header().part
    }

    #[inline]
    pub(crate) fn values(&self) -> &[Value] {
        self.0.items()
    }
}

impl Infinite {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Infinite::Nat => "Nat",
            Infinite::Int => "Int",
            Infinite::Strings => "STRING",
            Infinite::Any => "Any",
        }
    }

    pub(crate) fn contains(self, value: &Value) -> bool {
        match self {
            Infinite::Nat => matches!(value, Value::Int(0..)),
            Infinite::Int => matches!(value, Value::Int(_)),
            Infinite::Strings => value.as_str().is_some(),
            Infinite::Any => true,
        }
    }
}

impl Value {
    pub(crate) fn sequence(items: impl IntoIterator<Item = Value, IntoIter: ExactSizeIterator>) -> Value {
        Value::Sequence(Sequence::new(items))
    }

    /// A length or a position.
    pub(crate) fn count(count: usize) -> Value {
        Value::Int(count as i64)
    }

    pub(crate) fn as_str(&self) -> Option<&str> {
        match self {
            Value::String(name) => Some(name.text()),
            Value::Computed(text) => Some(text),
            _ => None,
        }
    }

    /// Whether `=` may compare the two. A model value can be compared with anything.
    #[inline]
    pub(crate) fn is_comparable(&self, other: &Value) -> bool {
        use Value::{Bool, Computed, Function, Infinite, Int, Model, Sequence, Set, String};

        matches!(
            (self, other),
            (Model(_), _)
                | (_, Model(_))
                | (Bool(_), Bool(_))
                | (Int(_), Int(_))
                | (String(_) | Computed(_), String(_) | Computed(_))
                | (Set(_) | Infinite(_), Set(_) | Infinite(_))
                | (Sequence(_) | Function(_), Sequence(_) | Function(_))
        )
    }
}
