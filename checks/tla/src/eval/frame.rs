//! [`Frame`]: the values of bound names, of parameters and of the definitions of a `LET`.

use crate::expr::{Callee, Expr, Local, Traits};
use crate::value::Value;
use std::cell::{OnceCell, RefCell};
use std::collections::HashMap;

pub(crate) const ROOT: &Frame<'static> = &Frame { outer: None, depth: 0, slots: &[], passed: Traits::NONE };

pub(crate) struct Frame<'a> {
    outer: Option<&'a Frame<'a>>,
    pub(super) depth: u32,
    pub(super) slots: &'a [Slot<'a>],
    /// The traits of all arguments in this frame and those around it. A parameter may stand for an action.
    pub(super) passed: Traits,
}

pub(super) enum Slot<'a> {
    Value(&'a Value),
    /// As in TLC, an argument is evaluated only if it is used, and under the primes of that use.
    Argument(&'a Expr, &'a Frame<'a>, Memo),
    Operator(&'a Callee, &'a Frame<'a>),
    /// A definition of a `LET`.
    Kept(Memo),
}

/// What is known of an expression's value.
#[derive(Default)]
pub(super) struct Memo {
    /// A value that depends only on the current state, which does not change while the frame lives.
    pub(super) stable: OnceCell<Value>,
    /// Few expressions need it, and every call initialises a memo for each argument.
    notes: OnceCell<Box<RefCell<Notes>>>,
}

#[derive(Default)]
pub(super) struct Notes {
    /// A value that has read the next state, with the stamp of the context in which it is valid.
    pub(super) stamped: Option<(u64, Value)>,
    /// The values of a recursive function so far, by stamp and argument. The flag says if one has read the next state.
    pub(super) points: HashMap<(u64, Value), (Value, bool)>,
    /// Whether it has turned out too large to be evaluated as a whole.
    pub(super) is_large: bool,
}

impl<'a> Frame<'a> {
    #[inline]
    pub(super) fn push(&'a self, depth: u32, slots: &'a [Slot<'a>]) -> Frame<'a> {
        Frame { outer: Some(self), depth, slots, passed: self.passed }
    }

    /// The innermost frame that has this depth.
    #[inline]
    pub(super) fn at(&'a self, depth: u32) -> &'a Frame<'a> {
        if depth == 0 {
            return ROOT;
        }
        let mut frame = self;
        while frame.depth != depth {
            frame = frame.outer.expect("expected the frames that surround the expression");
        }
        frame
    }

    #[inline]
    pub(super) fn slot(&'a self, local: Local) -> &'a Slot<'a> {
        &self.at(local.depth).slots[local.slot]
    }

    /// The traits of an expression, with those of the arguments that it may read.
    #[inline]
    pub(super) fn traits_of(&self, expr: &Expr) -> Traits {
        if expr.has(Traits::OPEN) { expr.traits() | self.passed } else { expr.traits() }
    }
}

impl Memo {
    pub(super) fn notes(&self) -> &RefCell<Notes> {
        self.notes.get_or_init(Box::default)
    }

    #[inline]
    pub(super) fn stamped(&self, stamp: u64) -> Option<Value> {
        let notes = self.notes.get()?.borrow();
        notes.stamped.as_ref().filter(|(own, _)| *own == stamp).map(|(_, value)| value.clone())
    }

    #[inline]
    pub(super) fn is_large(&self) -> bool {
        self.notes.get().is_some_and(|notes| notes.borrow().is_large)
    }
}
