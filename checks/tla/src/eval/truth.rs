//! The truth of a formula. Its parts are evaluated from left to right, and only until the answer is known.

use super::context::Context;
use super::fault::{Fault, Outcome};
use super::frame::Frame;
use crate::expr::Primitive::{self, AtLeast, AtMost, Greater, Less};
use crate::expr::{Expr, Kind};
use crate::value::Value;

impl Context<'_> {
    /// Most guards compare two values that exist already. They take a way of their own, which has a small frame.
    #[inline]
    pub(crate) fn truth(&self, expr: &Expr, frame: &Frame<'_>) -> Outcome<bool> {
        self.add_work(1);
        match &expr.kind {
            Kind::Equal(one, other) => self.equality(expr, one, other, frame),
            _ => self.decided(expr, frame),
        }
    }

    fn equality(&self, expr: &Expr, one: &Expr, other: &Expr, frame: &Frame<'_>) -> Outcome<bool> {
        match (self.peek(one, frame), self.peek(other, frame)) {
            (Some(one), Some(other)) => are_equal(one, other).map_err(|fault| fault.at(expr)),
            _ => self.decided(expr, frame),
        }
    }

    #[inline(never)]
    fn decided(&self, expr: &Expr, frame: &Frame<'_>) -> Outcome<bool> {
        let is_known = expr.is_constant() || self.is_cached(expr);
        let truth = if is_known { self.boolean(expr, frame) } else { self.connective(expr, frame) };
        truth.map_err(|fault| fault.at(expr))
    }

    #[inline]
    pub(super) fn connective(&self, expr: &Expr, frame: &Frame<'_>) -> Outcome<bool> {
        match &expr.kind {
            Kind::And(conjuncts) => {
                for conjunct in conjuncts {
                    if !self.truth(conjunct, frame)? {
                        return Ok(false);
                    }
                }
                Ok(true)
            }
            Kind::Or(disjuncts) => {
                for disjunct in disjuncts {
                    if self.truth(disjunct, frame)? {
                        return Ok(true);
                    }
                }
                Ok(false)
            }
            Kind::Not(inner) => Ok(!self.truth(inner, frame)?),
            Kind::Implies(premise, conclusion) => {
                Ok(!self.truth(premise, frame)? || self.truth(conclusion, frame)?)
            }
            Kind::Equal(one, other) => are_equal(&*self.value(one, frame)?, &*self.value(other, frame)?),
            Kind::Member(element, set) => self.contains(set, frame, &*self.value(element, frame)?),
            Kind::Subset(..) | Kind::Exists(_) | Kind::Forall(_) | Kind::Unchanged(_) | Kind::Enabled(..) => {
                self.quantified(expr, frame)
            }
            Kind::Primitive(order @ (Less | AtMost | Greater | AtLeast), sides) => {
                Ok(is_in_order(*order, self.integer(&sides[0], frame)?, self.integer(&sides[1], frame)?))
            }
            Kind::Call(call) if call.kept.is_none() => self.called(expr, frame),
            _ => self.boolean(expr, frame),
        }
    }

    /// These have large stack frames, which the plain connectives should not pay for.
    #[inline(never)]
    fn quantified(&self, expr: &Expr, frame: &Frame<'_>) -> Outcome<bool> {
        match &expr.kind {
            Kind::Exists(binder) | Kind::Forall(binder) => {
                let wanted = matches!(expr.kind, Kind::Exists(_));
                let bindings = self.bindings(binder, frame, Context::listing)?;
                let is_found =
                    bindings.any(expr, frame, |inner| Ok(self.truth(&binder.body, inner)? == wanted))?;
                Ok(is_found == wanted)
            }
            Kind::Subset(smaller, larger) => self.contains_all(larger, frame, &self.set(smaller, frame)?),
            Kind::Unchanged(inner) => Ok(!self.changes(inner, frame, false)?),
            Kind::Enabled(action, level) => self.enabling(*level).has_step(action, frame),
            _ => unreachable!("expected one of the kinds that `connective` passes on"),
        }
    }

    #[inline(never)]
    fn called(&self, expr: &Expr, frame: &Frame<'_>) -> Outcome<bool> {
        self.unfold(expr, frame, |body, inner| self.truth(body, inner))
    }

    #[inline]
    fn boolean(&self, expr: &Expr, frame: &Frame<'_>) -> Outcome<bool> {
        as_truth(&*self.value(expr, frame)?)
    }
}

#[inline]
fn is_in_order(order: Primitive, left: i64, right: i64) -> bool {
    match order {
        Less => left < right,
        AtMost => left <= right,
        Greater => left > right,
        _ => left >= right,
    }
}

#[inline]
pub(super) fn as_truth(value: &Value) -> Outcome<bool> {
    match value {
        Value::Bool(truth) => Ok(*truth),
        other => Err(Fault::expected("TRUE or FALSE", other)),
    }
}

#[inline]
fn are_equal(one: &Value, other: &Value) -> Outcome<bool> {
    if one == other {
        return Ok(true);
    }
    if one.is_comparable(other) { Ok(false) } else { Err(incomparable(one, other)) }
}

#[cold]
fn incomparable(one: &Value, other: &Value) -> Fault {
    Fault::new(format!("compares values of different types: {} and {}", one.brief(), other.brief()))
}
