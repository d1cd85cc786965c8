//! The quick way to a value that exists already, such as `log[i].term`.
//!
//! Most operands have that form. The general way would build a result for each part, and check it for an error.

use super::context::{Context, Variables};
use super::frame::{Frame, Slot};
use crate::expr::{Expr, Kind};
use crate::value::Value;

impl<'a> Context<'a> {
    /// `None` says nothing about the expression. The caller then evaluates it, and meets the error if there is one.
    #[inline(always)]
    pub(super) fn peek(&self, expr: &'a Expr, frame: &'a Frame<'a>) -> Option<&'a Value> {
        match &expr.kind {
            Kind::Literal(value) => Some(value),
            Kind::Variable(variable) => match self.current {
                Variables::Whole(values) => values.get(*variable),
                _ => None,
            },
            Kind::Local(local) => match frame.slot(*local) {
                Slot::Value(value) => Some(value),
                Slot::Argument(_, _, memo) if !self.is_primed => memo.stable.get(),
                _ => None,
            },
            Kind::Apply(function, key) => self.peek_at(function, key, frame),
            _ => expr.constant.get(),
        }
    }

    fn peek_at(&self, function: &'a Expr, key: &'a Expr, frame: &'a Frame<'a>) -> Option<&'a Value> {
        self.peek(function, frame)?.get(self.peek(key, frame)?)
    }
}
