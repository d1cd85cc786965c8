//! Equality, and TLC's order of values.
//!
//! Sets and functions are compared by their sizes first. Where TLC refuses to compare two types, they are unequal here.

use super::kinds::{Function, List, Sequence, Set, Value};
use std::cmp::Ordering;

impl PartialEq for Value {
    #[inline]
    fn eq(&self, other: &Value) -> bool {
        match (self, other) {
            (Value::Int(one), Value::Int(other)) => one == other,
            (Value::Model(one), Value::Model(other)) | (Value::String(one), Value::String(other)) => {
                one == other
            }
            _ => are_equal(self, other),
        }
    }
}

impl Value {
    /// Whether one is a copy of the other. Equal collections need not be.
    #[inline]
    pub(crate) fn is_copy_of(&self, other: &Value) -> bool {
        match (self, other) {
            (Value::Set(Set(one)), Value::Set(Set(other)))
            | (Value::Sequence(Sequence(one)), Value::Sequence(Sequence(other))) => one.is(other),
            (Value::Function(one), Value::Function(other)) => one.0.is(&other.0),
            _ => self == other,
        }
    }
}

fn are_equal(one: &Value, other: &Value) -> bool {
    match (one, other) {
        (Value::Bool(one), Value::Bool(other)) => one == other,
        (Value::Computed(one), Value::Computed(other)) => one == other,
        (Value::Infinite(one), Value::Infinite(other)) => one == other,
        (Value::Set(one), Value::Set(other)) => one == other,
        (Value::Sequence(one), Value::Sequence(other)) => one == other,
        (Value::Function(one), Value::Function(other)) => {
            one.domain() == other.domain() && have_equal_items(&one.0, &other.0)
        }
        _ => false,
    }
}

#[inline]
fn have_equal_items<P>(one: &List<P>, other: &List<P>) -> bool {
    one.is(other) || one.items() == other.items()
}

impl PartialEq for Set {
    #[inline]
    fn eq(&self, other: &Set) -> bool {
        have_equal_items(&self.0, &other.0)
    }
}

impl PartialEq for Sequence {
    #[inline]
    fn eq(&self, other: &Sequence) -> bool {
        have_equal_items(&self.0, &other.0)
    }
}

impl Eq for Value {}

impl Eq for Sequence {}

impl Ord for Value {
    #[inline]
    fn cmp(&self, other: &Value) -> Ordering {
        match (self, other) {
            (Value::Int(one), Value::Int(other)) => one.cmp(other),
            (Value::Model(one), Value::Model(other)) | (Value::String(one), Value::String(other)) => {
                one.rank().cmp(&other.rank())
            }
            _ => compare(self, other),
        }
    }
}

impl PartialOrd for Value {
    #[inline]
    fn partial_cmp(&self, other: &Value) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

fn compare(one: &Value, other: &Value) -> Ordering {
    match (one, other) {
        (Value::Function(one), Value::Function(other)) => {
            compare_items(&one.domain().0, &other.domain().0).then_with(|| compare_items(&one.0, &other.0))
        }
        (Value::Set(Set(one)), Value::Set(Set(other)))
        | (Value::Sequence(Sequence(one)), Value::Sequence(Sequence(other))) => compare_items(one, other),
        (Value::Sequence(sequence), Value::Function(function)) => compare_domains(sequence, function),
        (Value::Function(function), Value::Sequence(sequence)) => {
            compare_domains(sequence, function).reverse()
        }
        (Value::Bool(one), Value::Bool(other)) => one.cmp(other),
        (Value::Computed(one), Value::Computed(other)) => one.cmp(other),
        (Value::Infinite(one), Value::Infinite(other)) => one.cmp(other),
        _ => type_rank(one).cmp(&type_rank(other)),
    }
}

#[inline]
fn compare_items<P>(one: &List<P>, other: &List<P>) -> Ordering {
    if one.is(other) {
        return Ordering::Equal;
    }
    one.items().len().cmp(&other.items().len()).then_with(|| one.items().cmp(other.items()))
}

/// The domains always differ, so the values do not matter.
fn compare_domains(sequence: &Sequence, function: &Function) -> Ordering {
    let keys = function.domain();
    sequence.len().cmp(&keys.len()).then_with(|| (1..=keys.len()).map(Value::count).cmp(keys.iter().cloned()))
}

fn type_rank(value: &Value) -> u8 {
    match value {
        Value::Model(_) => 0,
        Value::Bool(_) => 1,
        Value::Int(_) => 2,
        Value::String(_) => 3,
        Value::Computed(_) => 4,
        Value::Set(_) => 5,
        Value::Infinite(_) => 6,
        Value::Sequence(_) | Value::Function(_) => 7,
    }
}
