//! Builds, applies and updates functions.

use super::call::{memo_of, stands_for_another};
use super::context::Context;
use super::fault::{Fault, Outcome};
use super::frame::{Frame, Memo, Slot};
use super::listing::Listing;
use crate::expr::{Binder, Expr, Kind, Ref, Update};
use crate::value::{Set, Value, Values};
use smallvec::SmallVec;
use std::borrow::Cow;
use std::slice;

impl<'a> Context<'a> {
    #[inline(never)]
    pub(super) fn function(&self, expr: &Expr, binder: &Binder, frame: &Frame<'_>) -> Outcome<Value> {
        let domain = match &binder.sets[..] {
            [set] => self.set(set, frame)?,
            sets => {
                let factors = sets.iter().map(|set| self.set(set, frame).map(Cow::into_owned));
                let positions = Set::of_sorted((1..sets.len() + 1).map(Value::count));
                self.list(Listing::Functions(positions, factors.collect::<Outcome<_>>()?))?
            }
        };

        let mut values = Values::with_capacity(domain.len());
        for key in domain.iter() {
            values.push(self.body_at(expr, binder, frame, key)?);
        }
        Ok(Value::function(&domain, values.drain(..)))
    }

    /// `function[key]`
    #[inline]
    pub(super) fn apply(
        &self,
        function: &'a Expr,
        frame: &'a Frame<'a>,
        key: &Value,
    ) -> Outcome<Cow<'a, Value>> {
        if matches!(function.kind, Kind::Function(_) | Kind::If(..)) || stands_for_another(function, frame) {
            return self.apply_by_form(function, frame, key);
        }
        look_up(self.value(function, frame)?, key)
    }

    /// As in TLC, a function that is only applied is evaluated at that one key. So its domain may be infinite.
    #[inline(never)]
    fn apply_by_form(
        &self,
        function: &'a Expr,
        frame: &'a Frame<'a>,
        key: &Value,
    ) -> Outcome<Cow<'a, Value>> {
        if let Kind::Call(call) = &function.kind
            && call.kept.is_some()
            && call.callee.borrow(&mut None).is_recursive()
            && let Some(memo) = memo_of(function, frame)
        {
            return self.apply_recursive(function, frame, memo, key).map(Cow::Owned);
        }
        if let Some(whole) = self.kept_value(function, frame) {
            return look_up(whole, key);
        }

        match &function.kind {
            Kind::Function(binder) => self.point(function, binder, frame, key).map(Cow::Owned),
            Kind::If(test, then, otherwise) => {
                self.apply(if self.truth(test, frame)? { then } else { otherwise }, frame, key)
            }
            _ => self.unfold(function, frame, |body, inner| {
                Ok(Cow::Owned(self.apply(body, inner, key)?.into_owned()))
            }),
        }
    }

    /// Each point is evaluated once, or a function such as Fibonacci's would take exponential time.
    fn apply_recursive(
        &self,
        function: &Expr,
        frame: &Frame<'_>,
        memo: &Memo,
        key: &Value,
    ) -> Outcome<Value> {
        let point = (self.stamp, key.clone());
        if let Some((value, is_unstable)) = memo.notes().borrow().points.get(&point) {
            if *is_unstable {
                self.note_unstable_read();
            }
            return Ok(value.clone());
        }

        let reads = self.counters.unstable_reads.get();
        let value = self.unfold(function, frame, |body, inner| match &body.kind {
            Kind::Function(binder) => self.point(body, binder, inner, key),
            _ => self.apply(body, inner, key).map(Cow::into_owned),
        })?;
        let is_unstable = self.counters.unstable_reads.get() != reads;
        memo.notes().borrow_mut().points.insert(point, (value.clone(), is_unstable));
        Ok(value)
    }

    fn point(&self, expr: &Expr, binder: &Binder, frame: &Frame<'_>, key: &Value) -> Outcome<Value> {
        let parts = parts_of(key, binder);
        if parts.len() != binder.sets.len() {
            return Err(outside_domain(key));
        }
        for (set, part) in binder.sets.iter().zip(parts) {
            if !self.contains(set, frame, part)? {
                return Err(outside_domain(key));
            }
        }
        self.body_at(expr, binder, frame, key)
    }

    fn body_at(&self, expr: &Expr, binder: &Binder, frame: &Frame<'_>, key: &Value) -> Outcome<Value> {
        if binder.sets.len() == 1 {
            return self.owned(&binder.body, &frame.push(expr.depth + 1, &[Slot::Value(key)]));
        }
        let slots = SmallVec::<Slot<'_>, 2>::from_iter(parts_of(key, binder).iter().map(Slot::Value));
        self.owned(&binder.body, &frame.push(expr.depth + 1, &slots))
    }

    #[inline(never)]
    pub(super) fn except(
        &self,
        expr: &Expr,
        function: &Expr,
        updates: &[Update],
        frame: &Frame<'_>,
    ) -> Outcome<Value> {
        let mut function = self.value(function, frame)?;
        for update in updates {
            function =
                Cow::Owned(self.updated(&function, &update.path, &update.value, expr.depth + 1, frame)?);
        }
        Ok(function.into_owned())
    }

    fn updated(
        &self,
        old: &Value,
        path: &[Ref],
        new: &Expr,
        depth: u32,
        frame: &Frame<'_>,
    ) -> Outcome<Value> {
        let [key, rest @ ..] = path else {
            return self.owned(new, &frame.push(depth, &[Slot::Value(old)]));
        };
        match old.entry(&*self.value(key, frame)?) {
            Some((position, part)) => {
                Ok(old.with_entry(position, self.updated(part, rest, new, depth, frame)?))
            }
            // By the definition of EXCEPT, a key outside the domain changes nothing.
            None if old.values().is_some() => Ok(old.clone()),
            None => Err(Fault::expected("a function", old)),
        }
    }
}

/// The value of each name of a function's binder.
fn parts_of<'v>(key: &'v Value, binder: &Binder) -> &'v [Value] {
    match key {
        Value::Sequence(parts) if binder.sets.len() > 1 => parts,
        _ => slice::from_ref(key),
    }
}

#[inline]
fn look_up<'v>(function: Cow<'v, Value>, key: &Value) -> Outcome<Cow<'v, Value>> {
    let found = match &function {
        Cow::Borrowed(function) => function.get(key).map(Cow::Borrowed),
        Cow::Owned(function) => function.get(key).cloned().map(Cow::Owned),
    };
    found.ok_or_else(|| no_entry(&function, key))
}

#[cold]
fn no_entry(function: &Value, key: &Value) -> Fault {
    match function.domain() {
        Some(domain) => Fault::new(format!(
            "fails: {} is not in function domain {}",
            key.brief(),
            Value::Set(domain).brief()
        )),
        None => Fault::expected("a function", function),
    }
}

fn outside_domain(key: &Value) -> Fault {
    Fault::new(format!("fails: {} is not in the function's domain", key.brief()))
}
