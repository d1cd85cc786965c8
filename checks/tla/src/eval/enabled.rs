//! `ENABLED`, and whether a step changes a subscript.
//!
//! An `ENABLED` within an instance asks whether the *instance's* variables have a next state, whatever was substituted for
//! them. So where a substitute is no variable of its own, the walk gives a value to a further variable: see
//! [`Parameter`](crate::expr::Parameter).

use super::context::{Assignments, Context, Variables};
use super::fault::Outcome;
use super::frame::Frame;
use super::walk::is_alias;
use crate::expr::{Expr, Kind};
use crate::value::Value;

impl<'a> Context<'a> {
    /// The context in which to walk the operand of an `ENABLED` that stands within `level` instances.
    pub(crate) fn enabling(&self, level: u8) -> Context<'a> {
        Context {
            is_enabling: true,
            enabled_level: level,
            ..self.with_next(Variables::Assigned(Assignments::NONE))
        }
    }

    /// The further variable for which `expr` stands under a prime.
    #[inline]
    pub(super) fn free_variable(&self, expr: &Expr) -> Option<usize> {
        let Kind::Call(call) = &expr.kind else { return None };
        if self.enabled_level == 0 {
            return None;
        }
        let definition = call.callee.definition();
        definition.parameter.as_ref().filter(|own| own.level <= self.enabled_level).map(|own| own.index)
    }

    /// Whether the step changes `subscript`. If the walk `may_choose`, it would change a variable without a value.
    pub(super) fn changes(&self, subscript: &Expr, frame: &Frame<'_>, may_choose: bool) -> Outcome<bool> {
        let primed = self.primed()?;
        self.any_part(subscript, frame, &mut |part, frame| {
            if may_choose && self.assignable(part, frame, true)?.is_some() {
                return Ok(true);
            }
            Ok(self.value(part, frame)? != primed.value(part, frame)?)
        })
    }

    /// A further variable in `subscript` that has no next value yet, with its present one.
    pub(super) fn open_parameter(
        &self,
        subscript: &Expr,
        frame: &Frame<'_>,
    ) -> Outcome<Option<(usize, Value)>> {
        let mut found = None;
        if self.enabled_level > 0 {
            self.any_part(subscript, frame, &mut |part, frame| {
                if let Some(variable) = self.free_variable(part).filter(|own| self.next.get(*own).is_none()) {
                    found = Some((variable, self.owned(part, frame)?));
                }
                Ok(found.is_some())
            })?;
        }
        Ok(found)
    }

    /// Visits the items of nested tuples without building them, until `visit` returns true.
    fn any_part(
        &self,
        expr: &Expr,
        frame: &Frame<'_>,
        visit: &mut impl FnMut(&Expr, &Frame<'_>) -> Outcome<bool>,
    ) -> Outcome<bool> {
        match &expr.kind {
            Kind::Tuple(items) => {
                for item in items {
                    if self.any_part(item, frame, visit)? {
                        return Ok(true);
                    }
                }
                Ok(false)
            }
            _ if is_alias(expr, frame) && self.free_variable(expr).is_none() => {
                self.unfold(expr, frame, |body, inner| self.any_part(body, inner, visit))
            }
            _ => visit(expr, frame),
        }
    }
}
