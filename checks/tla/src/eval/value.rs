//! The value of an expression.
//!
//! A result borrows from the state or from a frame where it can. Copying a collection would write to its counter, for
//! which the threads of a search compete.

use super::call::memo_of;
use super::context::Context;
use super::fault::{Cause, Fault, MAX_ELEMENTS, Outcome, check_size};
use super::frame::{Frame, Slot};
use super::listing::Listing;
use crate::expr::{Binder, Expr, Kind, Ref};
use crate::value::{Set, Value, Values};
use std::borrow::Cow;

impl<'a> Context<'a> {
    #[inline]
    pub(crate) fn value(&self, expr: &'a Expr, frame: &'a Frame<'a>) -> Outcome<Cow<'a, Value>> {
        match self.peek(expr, frame) {
            Some(value) => Ok(Cow::Borrowed(value)),
            None => self.computed(expr, frame),
        }
    }

    pub(super) fn computed(&self, expr: &'a Expr, frame: &'a Frame<'a>) -> Outcome<Cow<'a, Value>> {
        if expr.is_constant() {
            return self.constant(expr, frame).map(Cow::Borrowed);
        }
        if self.is_cached(expr) {
            return self.cached_value(expr, frame).map(Cow::Owned);
        }
        self.add_work(1);
        self.evaluate(expr, frame).map_err(|fault| fault.at(expr))
    }

    pub(super) fn uncached(&self, expr: &'a Expr, frame: &'a Frame<'a>) -> Outcome<Value> {
        self.add_work(1);
        self.evaluate(expr, frame).map(Cow::into_owned).map_err(|fault| fault.at(expr))
    }

    #[cold]
    fn constant(&self, expr: &'a Expr, frame: &'a Frame<'a>) -> Outcome<&'a Value> {
        let value = self.evaluate(expr, frame).map_err(|fault| fault.at(expr))?;
        Ok(expr.constant.get_or_init(|| value.into_owned()))
    }

    #[inline(always)]
    fn evaluate(&self, expr: &'a Expr, frame: &'a Frame<'a>) -> Outcome<Cow<'a, Value>> {
        match &expr.kind {
            Kind::Variable(variable) => self.variable(*variable).map(Cow::Borrowed),
            Kind::Apply(function, key) => self.apply(function, frame, &*self.value(key, frame)?),
            Kind::Local(_) | Kind::Call(_) | Kind::CallLocal(..) | Kind::Let { .. } | Kind::Mark(..) => {
                self.unfolded(expr, frame)
            }
            Kind::If(test, then, otherwise) => {
                self.value(if self.truth(test, frame)? { then } else { otherwise }, frame)
            }
            Kind::Prime(inner) => self.primed()?.value(inner, frame),
            Kind::Primitive(primitive, arguments) => {
                self.primitive(expr, *primitive, arguments, frame).map(Cow::Owned)
            }
            Kind::Except(function, updates) => self.except(expr, function, updates, frame).map(Cow::Owned),
            _ => self.construct(expr, frame).map(Cow::Owned),
        }
    }

    #[inline(never)]
    fn unfolded(&self, expr: &'a Expr, frame: &'a Frame<'a>) -> Outcome<Cow<'a, Value>> {
        // An argument that is a variable needs no memo, and no copy.
        if let Kind::Local(local) = expr.kind
            && let Slot::Argument(argument, home, _) = frame.slot(local)
            && let Kind::Variable(_) = argument.kind
        {
            return self.value(argument, home);
        }

        let evaluate = || self.unfold(expr, frame, |body, inner| self.owned(body, inner)).map(Cow::Owned);
        match memo_of(expr, frame) {
            Some(memo) => self.remembered(memo, evaluate),
            None => evaluate(),
        }
    }

    #[inline(never)]
    fn construct(&self, expr: &Expr, frame: &Frame<'_>) -> Outcome<Value> {
        match &expr.kind {
            Kind::SetOf(parts) | Kind::Tuple(parts) | Kind::Record(_, parts) => {
                self.collection(expr, parts, frame)
            }
            Kind::RecordSet(..) | Kind::FunctionSet(..) => self.listed(expr, frame),
            Kind::Function(binder) => self.function(expr, binder, frame),
            Kind::Choose(binder) => self.choose(expr, binder, frame),
            Kind::Filter(binder) => self.filter(expr, binder, frame),
            Kind::Map(binder) => self.map(expr, binder, frame),

            Kind::Always(_) | Kind::Temporal(_) => Err(Fault::new("is temporal, and has no value in a step")),
            Kind::NoArm => Err(Fault::new("has no arm whose condition is true")),
            Kind::Unsupported(why) => Err(Fault::new(why)),
            _ => self.connective(expr, frame).map(Value::Bool),
        }
    }

    #[inline]
    pub(crate) fn owned(&self, expr: &Expr, frame: &Frame<'_>) -> Outcome<Value> {
        match self.peek(expr, frame) {
            Some(value) => Ok(value.clone()),
            None => self.computed(expr, frame).map(Cow::into_owned),
        }
    }

    #[inline]
    pub(super) fn integer(&self, expr: &Expr, frame: &Frame<'_>) -> Outcome<i64> {
        if let Some(Value::Int(number)) = self.peek(expr, frame) {
            return Ok(*number);
        }
        match &*self.value(expr, frame)? {
            Value::Int(number) => Ok(*number),
            other => Err(Fault::expected("an integer", other)),
        }
    }

    #[inline]
    pub(super) fn set(&self, expr: &'a Expr, frame: &'a Frame<'a>) -> Outcome<Cow<'a, Set>> {
        match self.value(expr, frame)? {
            Cow::Borrowed(Value::Set(set)) => Ok(Cow::Borrowed(set)),
            Cow::Owned(Value::Set(set)) => Ok(Cow::Owned(set)),
            other => Err(not_a_finite_set(&other).at(expr)),
        }
    }

    #[inline(never)]
    fn collection(&self, expr: &Expr, parts: &[Ref], frame: &Frame<'_>) -> Outcome<Value> {
        let mut values = Values::new();
        for part in parts {
            values.push(self.owned(part, frame)?);
        }
        Ok(match &expr.kind {
            Kind::Record(fields, _) => Value::function(fields, values.drain(..)),
            Kind::SetOf(_) => Value::Set(Set::of_unsorted(&mut values)),
            _ => Value::sequence(values.drain(..)),
        })
    }

    /// The least element that satisfies the predicate.
    #[inline(never)]
    fn choose(&self, expr: &Expr, binder: &Binder, frame: &Frame<'_>) -> Outcome<Value> {
        let mut chosen = None;
        self.listing(&binder.sets[0], frame)?.any(|element| {
            if self.holds_of(element, expr, binder, frame)? {
                chosen = Some(element.clone());
            }
            Ok(chosen.is_some())
        })?;
        chosen.ok_or_else(|| Fault::new("finds no element that satisfies it"))
    }

    #[inline(never)]
    fn filter(&self, expr: &Expr, binder: &Binder, frame: &Frame<'_>) -> Outcome<Value> {
        let mut kept = Values::new();
        let listing = self.whole_listing(&binder.sets[0], frame)?;
        if let Listing::Listed(set) = &listing {
            return set.filter(|element| self.holds_of(element, expr, binder, frame)).map(Value::Set);
        }
        listing.any(|element| {
            if self.holds_of(element, expr, binder, frame)? {
                kept.push(element.clone());
            }
            check_size(kept.len()).map(|()| false)
        })?;
        Ok(Value::Set(Set::of_sorted(kept.drain(..))))
    }

    #[inline(never)]
    fn map(&self, expr: &Expr, binder: &Binder, frame: &Frame<'_>) -> Outcome<Value> {
        let mut images = Values::new();
        self.bindings(binder, frame, Context::whole_listing)?.any(expr, frame, |inner| {
            images.push(self.owned(&binder.body, inner)?);
            if images.len() > 2 * MAX_ELEMENTS {
                images.sort();
                images.dedup();
                check_size(images.len())?;
            }
            Ok(false)
        })?;

        let images = Set::of_unsorted(&mut images);
        check_size(images.len()).map(|()| Value::Set(images))
    }

    /// Whether the body of a binder with one set is true of `element`.
    #[inline]
    pub(super) fn holds_of(
        &self,
        element: &Value,
        expr: &Expr,
        binder: &Binder,
        frame: &Frame<'_>,
    ) -> Outcome<bool> {
        self.truth(&binder.body, &frame.push(expr.depth + 1, &[Slot::Value(element)]))
    }
}

#[cold]
pub(super) fn not_a_finite_set(value: &Value) -> Fault {
    match value {
        Value::Infinite(set) => {
            Fault::of(Cause::Unlistable, format!("lists the infinite set {}", set.name()))
        }
        other => Fault::expected("a set", other),
    }
}
