//! Enters definitions, and keeps the values of constants, of arguments and of the definitions of a `LET`.

use super::context::Context;
use super::fault::{Fault, MAX_CALLS, Outcome};
use super::frame::{Frame, Memo, Slot};
use crate::expr::{Callee, Definition, Expr, Kind, Ref};
use crate::stack;
use crate::value::Value;
use std::borrow::Cow;
use std::sync::atomic::Ordering::Relaxed;

impl<'a> Context<'a> {
    /// Continues with what a call, a `LET` or an argument stands for. See [`stands_for_another`].
    #[inline]
    pub(super) fn unfold<T>(
        &self,
        expr: &Expr,
        frame: &Frame<'_>,
        then: impl FnOnce(&Expr, &Frame<'_>) -> Outcome<T>,
    ) -> Outcome<T> {
        self.unfold_named(expr, frame, |_, body, frame| then(body, frame))
    }

    /// Like [`Context::unfold`], with the definition that it enters.
    #[inline]
    pub(super) fn unfold_named<'f, T>(
        &self,
        expr: &'f Expr,
        frame: &'f Frame<'f>,
        then: impl FnOnce(Option<&Definition>, &Expr, &Frame<'_>) -> Outcome<T>,
    ) -> Outcome<T> {
        let (callee, home, arguments) = match &expr.kind {
            Kind::Call(call) => (&call.callee, frame, &call.arguments),
            Kind::CallLocal(local, arguments) => {
                let (callee, home) = operator_in(frame.slot(*local));
                (callee, home, arguments)
            }
            Kind::Let { kept: 0, body, .. } | Kind::Mark(_, body) => return then(None, body, frame),
            Kind::Let { kept, body, .. } => {
                let slot = || Slot::Kept(Memo::default());
                let slots: &[Slot<'_>] = match kept {
                    1 => &[slot()],
                    2 => &[slot(), slot()],
                    _ => &Vec::from_iter((0..*kept).map(|_| slot())),
                };
                return then(None, body, &frame.push(expr.depth + 1, slots));
            }
            Kind::Local(local) => match frame.slot(*local) {
                Slot::Argument(argument, home, _) => {
                    return check_stack().and_then(|()| then(None, argument, home));
                }
                _ => unreachable!("expected an argument"),
            },
            _ => unreachable!("expected an expression that stands for another"),
        };

        let mut owner = None;
        let definition = callee.borrow(&mut owner);
        let home = home.at(definition.depth);
        if arguments.is_empty() {
            let body = match &definition.parameter {
                Some(parameter) if parameter.level <= self.primed_level => &parameter.variable,
                _ => definition.body(),
            };
            return self.nested(definition, || then(Some(definition), body, home));
        }

        let passed =
            arguments.iter().fold(home.passed, |passed, argument| passed | frame.traits_of(argument));
        let slot = |argument: &'f Ref| slot_for(argument, frame);
        // Nearly all calls have few arguments, whose slots then need no vector.
        let slots: &[Slot<'_>] = match &arguments[..] {
            [first] => &[slot(first)],
            [first, second] => &[slot(first), slot(second)],
            [first, second, third] => &[slot(first), slot(second), slot(third)],
            all => &Vec::from_iter(all.iter().map(slot)),
        };

        self.add_work(2);
        let mut inner = home.push(definition.depth + 1, slots);
        inner.passed = passed;
        self.nested(definition, || then(Some(definition), definition.body(), &inner))
    }

    /// Applies an argument that is an operator.
    pub(super) fn call_with<const N: usize>(
        &self,
        operator: &Expr,
        frame: &Frame<'_>,
        arguments: [&Value; N],
    ) -> Outcome<Value> {
        let slot = slot_for(operator, frame);
        let (callee, home) = operator_in(&slot);
        let mut owner = None;
        let definition = callee.borrow(&mut owner);

        let slots = arguments.map(Slot::Value);
        let inner = home.at(definition.depth).push(definition.depth + 1, &slots);
        self.nested(definition, || self.owned(definition.body(), &inner))
    }

    /// Counts the unfinished calls of recursive definitions.
    #[inline]
    pub(super) fn nested<T>(&self, definition: &Definition, work: impl FnOnce() -> Outcome<T>) -> Outcome<T> {
        let calls = self.counters.calls.get();
        if calls >= MAX_CALLS {
            return Err(Fault::new(format!("recurses too deeply: the limit is {MAX_CALLS} calls")));
        }
        check_stack()?;

        self.counters.calls.set(calls + u32::from(definition.is_recursive()));
        let result = work();
        self.counters.calls.set(calls);
        result
    }

    /// The value of an argument or a kept definition. It is evaluated again only if what it reads has changed.
    #[inline]
    pub(super) fn remembered(
        &self,
        memo: &'a Memo,
        evaluate: impl FnOnce() -> Outcome<Cow<'a, Value>>,
    ) -> Outcome<Cow<'a, Value>> {
        if !self.is_primed
            && let Some(value) = memo.stable.get()
        {
            return Ok(Cow::Borrowed(value));
        }
        if let Some(value) = memo.stamped(self.stamp) {
            self.note_unstable_read();
            return Ok(Cow::Owned(value));
        }

        check_stack()?;
        let reads = self.counters.unstable_reads.get();
        let value = evaluate()?;
        if self.is_primed || self.counters.unstable_reads.get() != reads {
            memo.notes().borrow_mut().stamped = Some((self.stamp, Value::clone(&value)));
            return Ok(value);
        }
        Ok(Cow::Borrowed(memo.stable.get_or_init(|| value.into_owned())))
    }

    /// The value of an expression that will be kept, unless it is large or an error. The caller then goes by its form,
    /// as TLC does: `Nat \ {0}` and `[n \in Nat |-> n]` can be used, but have no value.
    #[inline]
    pub(super) fn kept_value(&self, expr: &'a Expr, frame: &'a Frame<'a>) -> Option<Cow<'a, Value>> {
        if let Some(value) = expr.constant.get() {
            return Some(Cow::Borrowed(value));
        }

        let attempt = || Context { is_tentative: true, ..*self }.value(expr, frame).ok();
        if expr.is_constant() {
            if expr.is_large.load(Relaxed) {
                return None;
            }
            let value = attempt();
            expr.is_large.store(value.is_none(), Relaxed);
            return value;
        }

        let memo = memo_of(expr, frame).filter(|memo| !memo.is_large())?;
        let value = attempt();
        if value.is_none() {
            memo.notes().borrow_mut().is_large = true;
        }
        value
    }
}

#[inline]
pub(super) fn stands_for_another(expr: &Expr, frame: &Frame<'_>) -> bool {
    match expr.kind {
        Kind::Call(_) | Kind::CallLocal(..) | Kind::Let { .. } | Kind::Mark(..) => true,
        Kind::Local(local) => matches!(frame.slot(local), Slot::Argument(..)),
        _ => false,
    }
}

/// Where the value of an argument or of a definition of a `LET` is kept.
#[inline]
pub(super) fn memo_of<'a>(expr: &'a Expr, frame: &'a Frame<'a>) -> Option<&'a Memo> {
    let slot = match &expr.kind {
        Kind::Local(local) => frame.slot(*local),
        Kind::Call(call) => {
            let slot = call.kept?;
            &frame.at(call.callee.borrow(&mut None).depth).slots[slot]
        }
        _ => return None,
    };
    match slot {
        Slot::Argument(_, _, memo) | Slot::Kept(memo) => Some(memo),
        Slot::Value(_) | Slot::Operator(..) => None,
    }
}

#[inline]
pub(super) fn check_stack() -> Outcome<()> {
    if stack::is_exhausted() {
        return Err(Fault::new("recurses too deeply: the evaluator's stack is exhausted"));
    }
    Ok(())
}

#[inline]
fn slot_for<'a>(argument: &'a Expr, frame: &'a Frame<'a>) -> Slot<'a> {
    match &argument.kind {
        Kind::Literal(value) => Slot::Value(value),
        Kind::Operator(callee) => Slot::Operator(callee, frame),
        Kind::Local(local) => match *frame.slot(*local) {
            Slot::Value(value) => Slot::Value(value),
            Slot::Operator(callee, home) => Slot::Operator(callee, home),
            _ => Slot::Argument(argument, frame, Memo::default()),
        },
        _ => argument
            .constant
            .get()
            .map_or_else(|| Slot::Argument(argument, frame, Memo::default()), Slot::Value),
    }
}

fn operator_in<'a>(slot: &Slot<'a>) -> (&'a Callee, &'a Frame<'a>) {
    match *slot {
        Slot::Operator(callee, home) => (callee, home),
        _ => unreachable!("expected the compiler to check the arity of each argument"),
    }
}
