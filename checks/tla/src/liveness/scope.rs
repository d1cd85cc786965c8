//! [`Scope`]: the frames around a part of a temporal formula.
//!
//! The evaluator's frames live on the stack, but an atom is evaluated long after its formula was taken apart. So each
//! frame is kept as a call or a `LET` that pushes it again, and an atom is *closed* by making it the body of those.

use crate::expr::{Binder, Call, Definition, Kind, Local, Ref, Traits};
use crate::value::Value;
use std::collections::HashSet;
use std::rc::Rc;
use std::sync::Arc;

#[derive(Clone, Default)]
pub(super) struct Scope(Option<Rc<Frame>>);

struct Frame {
    depth: u32,
    /// The call or the `LET` that pushes it.
    pusher: Ref,
    /// The scope in which that stands.
    around: Scope,
    /// The arguments as they are written, and the scope in which they stand.
    arguments: Vec<Ref>,
    caller: Scope,
}

impl Scope {
    /// An expression that needs no frames, and means what `expr` means here.
    pub(super) fn close(&self, expr: &Ref) -> Ref {
        let body = Arc::clone(expr);
        let Some(frame) = &self.0 else { return body };
        let kind = match &frame.pusher.kind {
            Kind::Call(call) => call.with_body(None, body),
            Kind::Let { kept, definitions, .. } => {
                Kind::Let { kept: *kept, definitions: definitions.clone(), body }
            }
            _ => unreachable!("expected a call or a LET"),
        };
        frame.around.close(&frame.pusher.with_kind(kind))
    }

    /// The scope of the body of `binder`, which is the quantifier `expr`, if its names have these values.
    pub(super) fn bind(&self, expr: &Ref, binder: &Binder, values: &[Value]) -> Scope {
        let callee = Definition::new(None, expr.depth, &expr.node).finished(Arc::clone(&binder.body));
        let arguments = values.iter().map(|value| expr.with_kind(Kind::Literal(value.clone()))).collect();
        self.push(expr.depth + 1, expr.with_kind(Kind::Call(Call { callee, arguments, kept: None })))
    }

    /// What a call, a `LET` or a parameter stands for.
    pub(super) fn unfold(&self, expr: &Ref) -> Option<(Ref, Scope)> {
        match &expr.kind {
            Kind::Call(call) => {
                let definition = call.callee.definition();
                let scope = match (&call.arguments[..], definition.depth) {
                    ([], 0) => Scope::default(),
                    ([], _) => self.clone(),
                    (_, depth) => self.push(depth + 1, Arc::clone(expr)),
                };
                Some((Arc::clone(definition.body()), scope))
            }
            Kind::Let { kept: 0, body, .. } => Some((Arc::clone(body), self.clone())),
            Kind::Let { body, .. } => Some((Arc::clone(body), self.push(expr.depth + 1, Arc::clone(expr)))),
            Kind::Local(local) => {
                self.argument(*local).map(|(argument, home)| (Arc::clone(argument), home.clone()))
            }
            Kind::CallLocal(local, arguments) => {
                let mut passed = self.argument(*local)?;
                while let Kind::Local(outer) = passed.0.kind {
                    passed = passed.1.argument(outer)?;
                }
                let (operator, home) = passed;
                let Kind::Operator(callee) = &operator.kind else { return None };

                // The call is made where the operator stands, which the frames of its arguments do not surround.
                let closed = arguments.iter().map(|argument| self.close(argument)).collect();
                let call = Call { callee: callee.clone(), arguments: closed, kept: None };
                let definition = callee.definition();
                let frame = Frame {
                    depth: definition.depth + 1,
                    pusher: operator.with_kind(Kind::Call(call)),
                    around: home.clone(),
                    arguments: arguments.clone(),
                    caller: self.clone(),
                };
                Some((Arc::clone(definition.body()), Scope(Some(Rc::new(frame)))))
            }
            _ => None,
        }
    }

    /// The traits of `expr`, with those of the arguments that it reads.
    pub(super) fn traits(&self, expr: &Ref) -> Traits {
        expr.traits() | self.passed(expr, expr.depth, &mut HashSet::new())
    }

    /// Frames beyond `depth` are pushed within the expression that was asked about.
    fn passed(&self, expr: &Ref, depth: u32, entered: &mut HashSet<usize>) -> Traits {
        let mut traits = Traits::NONE;
        if !expr.has(Traits::OPEN) {
            return traits;
        }

        if let Kind::Local(local) | Kind::CallLocal(local, _) = expr.kind
            && local.depth <= depth
            && let Some((argument, home)) = self.argument(local)
        {
            traits = home.traits(argument);
        }
        for child in expr.children() {
            traits = traits | self.passed(child, depth, entered);
        }
        if let Some(definition) = expr.definition().filter(|called| entered.insert(called.body().address())) {
            traits = traits | self.passed(definition.body(), depth.min(definition.depth), entered);
        }
        if matches!(expr.kind, Kind::Enabled(..)) { traits.without(Traits::ACTION) } else { traits }
    }

    fn argument(&self, local: Local) -> Option<(&Ref, &Scope)> {
        let frame = self.0.as_deref()?;
        if frame.depth != local.depth {
            return frame.around.argument(local);
        }
        Some((frame.arguments.get(local.slot)?, &frame.caller))
    }

    fn push(&self, depth: u32, pusher: Ref) -> Scope {
        let arguments = if let Kind::Call(call) = &pusher.kind { call.arguments.clone() } else { Vec::new() };
        Scope(Some(Rc::new(Frame { depth, pusher, around: self.clone(), arguments, caller: self.clone() })))
    }
}
