//! Operations on finite sets.

use super::kinds::{List, Set, Value, Values};
use smallvec::SmallVec;

/// Up to this size, comparing for equality is quicker than bisecting.
const MAX_SCANNED: usize = 8;

impl Set {
    pub(crate) fn new(elements: impl IntoIterator<Item = Value>) -> Set {
        Set::of_unsorted(&mut Values::from_iter(elements))
    }

    /// Takes the elements out of their buffer.
    pub(crate) fn of_unsorted(elements: &mut Values) -> Set {
        if elements.len() > 1 {
            // A stable sort merges the sorted runs of which a union consists.
            elements.sort();
            elements.dedup();
        }
        Set::of_sorted(elements.drain(..))
    }

    /// The elements must be in ascending order, and distinct.
    pub(crate) fn of_sorted(elements: impl IntoIterator<Item = Value, IntoIter: ExactSizeIterator>) -> Set {
        Set(List::new((), elements.into_iter()))
    }

    #[inline]
    pub(crate) fn position(&self, value: &Value) -> Option<usize> {
        let mut elements = self.iter();
        // Fields and model values are the usual keys, and get loops without a call.
        match value {
            _ if self.len() > MAX_SCANNED => self.bisect(value),
            Value::String(name) => {
                elements.position(|element| matches!(element, Value::String(own) if own == name))
            }
            Value::Model(name) => {
                elements.position(|element| matches!(element, Value::Model(own) if own == name))
            }
            _ => self.scan(value),
        }
    }

    #[inline(never)]
    fn scan(&self, value: &Value) -> Option<usize> {
        self.iter().position(|element| element == value)
    }

    #[inline(never)]
    fn bisect(&self, value: &Value) -> Option<usize> {
        self.binary_search(value).ok()
    }

    #[inline]
    pub(crate) fn has(&self, value: &Value) -> bool {
        self.position(value).is_some()
    }

    /// Whether this is `1..n` for some `n`.
    #[inline]
    pub(crate) fn is_from_one(&self) -> bool {
        match (self.first(), self.last()) {
            (Some(Value::Int(1)), Some(last)) => *last == Value::count(self.len()),
            (first, _) => first.is_none(),
        }
    }

    pub(crate) fn union(&self, other: &Set) -> Set {
        let (larger, smaller) = if self.len() >= other.len() { (self, other) } else { (other, self) };

        // Most steps add one element to a large set, so the smaller side is inserted by bisection.
        let mut insertions = SmallVec::<(usize, &Value), 8>::new();
        for element in smaller.iter() {
            if let Err(position) = larger.binary_search(element) {
                insertions.push((position + insertions.len(), element));
            }
        }
        if insertions.is_empty() {
            return larger.clone();
        }

        let mut inserted = 0;
        Set::of_sorted((0..larger.len() + insertions.len()).map(|index| match insertions.get(inserted) {
            Some((position, element)) if *position == index => {
                inserted += 1;
                Value::clone(element)
            }
            _ => larger[index - inserted].clone(),
        }))
    }

    /// The elements that pass a test.
    pub(crate) fn filter<E>(&self, mut test: impl FnMut(&Value) -> Result<bool, E>) -> Result<Set, E> {
        let mut kept = SmallVec::<&Value, 16>::new();
        for element in self.iter() {
            if test(element)? {
                kept.push(element);
            }
        }
        Ok(if kept.len() == self.len() {
            self.clone()
        } else {
            Set::of_sorted(kept.iter().copied().cloned())
        })
    }
}
