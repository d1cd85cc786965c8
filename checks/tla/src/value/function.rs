//! Operations on functions, which include sequences and records.

use super::kinds::{Function, List, Set, Value};

impl Value {
    /// The function that has these values, in the order of its domain.
    #[inline]
    pub(crate) fn function(
        domain: &Set,
        values: impl IntoIterator<Item = Value, IntoIter: ExactSizeIterator>,
    ) -> Value {
        if domain.is_from_one() {
            return Value::sequence(values);
        }
        Value::Function(Function(List::new(domain.clone(), values.into_iter())))
    }

    /// Of several pairs with one key, the first counts.
    pub(crate) fn function_of_pairs(mut pairs: Vec<(Value, Value)>) -> Value {
        pairs.sort_by(|(one, _), (other, _)| one.cmp(other));
        pairs.dedup_by(|(later, _), (earlier, _)| later == earlier);

        let domain = Set::of_sorted(pairs.iter().map(|(key, _)| key.clone()));
        Value::function(&domain, pairs.into_iter().map(|(_, value)| value))
    }

    /// The values of a function, in the order of its domain.
    #[inline]
    pub(crate) fn values(&self) -> Option<&[Value]> {
        match self {
            Value::Sequence(items) => Some(items),
            Value::Function(function) => Some(function.values()),
            _ => None,
        }
    }

    pub(crate) fn domain(&self) -> Option<Set> {
        match self {
            Value::Sequence(items) => Some(Set::of_sorted((1..items.len() + 1).map(Value::count))),
            Value::Function(function) => Some(function.domain().clone()),
            _ => None,
        }
    }

    pub(crate) fn pairs(&self) -> Option<Vec<(Value, Value)>> {
        Some(self.domain()?.iter().cloned().zip(self.values()?.iter().cloned()).collect())
    }

    #[inline]
    pub(crate) fn has_domain(&self, domain: &Set) -> bool {
        match self {
            Value::Sequence(items) => items.len() == domain.len() && domain.is_from_one(),
            Value::Function(function) => function.domain() == domain,
            _ => false,
        }
    }

    /// The position of a key among the [values](Value::values), and its value.
    #[inline(always)]
    pub(crate) fn entry(&self, key: &Value) -> Option<(usize, &Value)> {
        match (self, key) {
            (Value::Sequence(items), Value::Int(number)) => {
                let position = usize::try_from(*number).ok()?.checked_sub(1)?;
                Some((position, items.get(position)?))
            }
            (Value::Function(function), _) => {
                let position = function.domain().position(key)?;
                Some((position, &function.values()[position]))
            }
            _ => None,
        }
    }

    #[inline(always)]
    pub(crate) fn get(&self, key: &Value) -> Option<&Value> {
        self.entry(key).map(|(_, value)| value)
    }

    /// A copy of a function, with another value at a position that [`Value::entry`] has returned.
    pub(crate) fn with_entry(&self, position: usize, value: Value) -> Value {
        let mut replacement = Some(value);
        let values = self.values().unwrap_or_default().iter().enumerate();
        let values = values
            .map(|(index, old)| replacement.take_if(|_| index == position).unwrap_or_else(|| old.clone()));

        match self {
            Value::Function(function) => {
                Value::Function(Function(List::new(function.domain().clone(), values)))
            }
            _ => Value::sequence(values),
        }
    }
}
