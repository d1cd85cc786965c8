//! Membership in a set, decided by the set's form. So the set may be huge or infinite, as those of a `TypeOK` are.

use super::call::stands_for_another;
use super::context::Context;
use super::fault::{Cause, Fault, Outcome};
use super::frame::Frame;
use crate::expr::{Expr, Kind, Primitive, Ref};
use crate::value::{Set, Value};
use std::borrow::Cow;
use std::slice;

impl<'a> Context<'a> {
    #[inline]
    pub(super) fn contains(&self, set: &Expr, frame: &Frame<'_>, value: &Value) -> Outcome<bool> {
        match self.peek(set, frame) {
            Some(Value::Set(set)) => Ok(set.has(value)),
            _ => self.contains_all(set, frame, slice::from_ref(value)),
        }
    }

    /// It takes many values at once, so that a set without a rule is evaluated only once.
    pub(super) fn contains_all(&self, set: &Expr, frame: &Frame<'_>, values: &[Value]) -> Outcome<bool> {
        self.add_work(1 + values.len() as u64);
        self.by_form(set, frame, values).map_err(|fault| fault.at(set))
    }

    #[inline(always)]
    fn by_form(&self, set: &Expr, frame: &Frame<'_>, values: &[Value]) -> Outcome<bool> {
        match &set.kind {
            _ if values.is_empty() => Ok(true),
            Kind::Literal(set) => has_all(set, values),
            Kind::Primitive(Primitive::Range, bounds) => {
                let range = self.integer(&bounds[0], frame)?..=self.integer(&bounds[1], frame)?;
                Ok(values.iter().all(|value| matches!(value, Value::Int(number) if range.contains(number))))
            }
            Kind::Primitive(Primitive::Powerset, base) => all(values, |value| match value {
                Value::Set(elements) => self.contains_all(&base[0], frame, elements),
                Value::Infinite(_) => Err(Fault::expected("a finite set", value)),
                _ => Ok(false),
            }),
            Kind::Primitive(Primitive::Seq, base) => all(values, |value| match value {
                Value::Sequence(items) => self.contains_all(&base[0], frame, items),
                _ => Ok(false),
            }),
            Kind::FunctionSet(domain, range) => {
                let domain = self.set(domain, frame)?;
                all(values, |value| {
                    Ok(value.has_domain(&domain)
                        && self.contains_all(range, frame, value.values().unwrap_or_default())?)
                })
            }
            Kind::RecordSet(fields, sets) => {
                all(values, |value| self.is_record_of(fields, sets, frame, value))
            }
            _ => match self.kept_value(set, frame) {
                Some(set) => has_all(&set, values),
                None => self.by_parts(set, frame, values),
            },
        }
    }

    #[inline(never)]
    fn by_parts(&self, set: &Expr, frame: &Frame<'_>, values: &[Value]) -> Outcome<bool> {
        match &set.kind {
            Kind::Primitive(Primitive::Cup, sides) => {
                let rest = self.select(values, &sides[0], frame, false)?;
                self.contains_all(&sides[1], frame, &rest)
            }
            Kind::Primitive(Primitive::Cap, sides) => Ok(self.contains_all(&sides[0], frame, values)?
                && self.contains_all(&sides[1], frame, values)?),
            Kind::Primitive(Primitive::Minus, sides) => Ok(self.contains_all(&sides[0], frame, values)?
                && self.select(values, &sides[1], frame, true)?.is_empty()),
            Kind::Primitive(Primitive::Union, sets) => {
                all(values, |value| self.is_in_some(&sets[0], frame, value))
            }
            Kind::Primitive(Primitive::Domain, function) => {
                let function = self.value(&function[0], frame)?;
                function.values().ok_or_else(|| Fault::expected("a function", &function))?;
                Ok(values.iter().all(|key| function.get(key).is_some()))
            }
            Kind::Filter(binder) => Ok(self.contains_all(&binder.sets[0], frame, values)?
                && all(values, |value| self.holds_of(value, set, binder, frame))?),
            Kind::If(test, then, otherwise) => {
                self.contains_all(if self.truth(test, frame)? { then } else { otherwise }, frame, values)
            }
            _ if stands_for_another(set, frame) => {
                self.unfold(set, frame, |body, inner| self.contains_all(body, inner, values))
            }
            _ => has_all(&*self.value(set, frame)?, values),
        }
    }

    fn is_record_of(&self, fields: &Set, sets: &[Ref], frame: &Frame<'_>, value: &Value) -> Outcome<bool> {
        if !value.has_domain(fields) {
            return Ok(false);
        }
        for (set, field) in sets.iter().zip(value.values().unwrap_or_default()) {
            if !self.contains(set, frame, field)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Membership in `UNION sets`, as for `UNION {[1..n -> S] : n \in 0..Max}`.
    fn is_in_some(&self, sets: &Expr, frame: &Frame<'_>, value: &Value) -> Outcome<bool> {
        match &sets.kind {
            Kind::SetOf(sets) => Ok(!all(sets, |set| Ok(!self.contains(set, frame, value)?))?),
            Kind::Map(binder) => self
                .bindings(binder, frame, Context::listing)?
                .any(sets, frame, |inner| self.contains(&binder.body, inner, value)),
            _ => self.listing(sets, frame)?.any(|set| has_all(set, slice::from_ref(value))),
        }
    }

    /// Those of the `values` whose membership in `set` is as `wanted`.
    fn select(&self, values: &[Value], set: &Expr, frame: &Frame<'_>, wanted: bool) -> Outcome<Vec<Value>> {
        let listed = if values.len() > 1 { self.small_set(set, frame) } else { None };
        let mut selected = Vec::new();
        for value in values {
            if self.is_in(value, listed.as_deref(), set, frame)? == wanted {
                selected.push(value.clone());
            }
        }
        Ok(selected)
    }

    /// `left \cap right` or `left \ right`. The right side need not be listed, nor the left one of an intersection.
    pub(super) fn restricted(&self, sides: &[Ref], frame: &Frame<'_>, is_intersection: bool) -> Outcome<Set> {
        let (elements, other) = match self.set(&sides[0], frame) {
            Err(fault) if is_intersection && fault.cause() == Cause::Unlistable => {
                (self.set(&sides[1], frame)?, &sides[0])
            }
            left => (left?, &sides[1]),
        };
        // `S \ {e}` is frequent enough to spare it the set.
        if let (Kind::SetOf(single), false) = (&other.kind, elements.is_empty())
            && let [only] = &single[..]
        {
            let only = &*self.value(only, frame)?;
            return elements.filter(|element| Ok((element == only) == is_intersection));
        }
        let listed = self.small_set(other, frame);
        elements
            .filter(|element| Ok(self.is_in(element, listed.as_deref(), other, frame)? == is_intersection))
    }

    /// The value of a set that many elements will be looked up in, unless going by its form is the better way.
    fn small_set(&self, set: &'a Expr, frame: &'a Frame<'a>) -> Option<Cow<'a, Value>> {
        match set.kind {
            Kind::Primitive(Primitive::Range | Primitive::Powerset | Primitive::Seq, _) => None,
            Kind::FunctionSet(..) | Kind::RecordSet(..) => None,
            Kind::Map(_) => self.value(set, frame).ok(),
            _ if set.is_constant() => self.kept_value(set, frame),
            _ => Context { is_tentative: true, ..*self }.value(set, frame).ok(),
        }
    }

    #[inline]
    fn is_in(&self, value: &Value, listed: Option<&Value>, set: &Expr, frame: &Frame<'_>) -> Outcome<bool> {
        match listed {
            Some(listed) => has_all(listed, slice::from_ref(value)),
            None => self.contains(set, frame, value),
        }
    }

    pub(super) fn is_finite(&self, set: &Expr, frame: &Frame<'_>) -> Outcome<bool> {
        let is_empty = |set: &Expr| Ok(self.is_finite(set, frame)? && self.listing(set, frame)?.size() == 0);
        match &set.kind {
            Kind::Primitive(Primitive::Seq, base) => is_empty(&base[0]),
            Kind::Primitive(Primitive::Powerset | Primitive::Cup, parts) => {
                all(parts, |part| self.is_finite(part, frame))
            }
            Kind::FunctionSet(domain, range) if self.is_finite(domain, frame)? => {
                Ok(is_empty(domain)? || self.is_finite(range, frame)?)
            }
            Kind::RecordSet(_, sets) => {
                Ok(all(sets, |set| self.is_finite(set, frame))? || !all(sets, |set| Ok(!is_empty(set)?))?)
            }
            Kind::Primitive(Primitive::Range, _) => self.listing(set, frame).map(|_| true),
            _ if stands_for_another(set, frame) => {
                self.unfold(set, frame, |body, inner| self.is_finite(body, inner))
            }
            _ => match &*self.value(set, frame)? {
                Value::Set(_) => Ok(true),
                Value::Infinite(_) => Ok(false),
                other => Err(Fault::expected("a set", other)),
            },
        }
    }
}

#[inline]
fn all<T>(items: &[T], mut test: impl FnMut(&T) -> Outcome<bool>) -> Outcome<bool> {
    for item in items {
        if !test(item)? {
            return Ok(false);
        }
    }
    Ok(true)
}

#[inline]
fn has_all(set: &Value, values: &[Value]) -> Outcome<bool> {
    match set {
        Value::Set(set) => Ok(values.iter().all(|value| set.has(value))),
        Value::Infinite(set) => Ok(values.iter().all(|value| set.contains(value))),
        other => Err(Fault::expected("a set", other)),
    }
}
