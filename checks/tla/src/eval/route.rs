//! [`Route`]: the ways from `Next` to one action, so that a walk can leave out the others.
//!
//! A name that a quantifier binds, and that every way passes on as the same argument of the action, is *pinned*. If the
//! argument is known, the walk tests its membership instead of listing the quantifier's set.

use crate::expr::{Expr, Kind, Local, Ref, Traits};
use crate::value::Value;
use std::collections::HashMap;

#[derive(Clone, Copy)]
pub(crate) enum Target<'a> {
    /// The calls of the operator with this name.
    Operator(&'a str),
    /// The marks of these actions.
    Marks(&'a [usize]),
}

#[derive(Default)]
pub(crate) struct Route {
    /// The expressions that lead to the target, by address, each with the names that are pinned within it.
    ways: HashMap<usize, Option<Vec<Pin>>>,
}

#[derive(Clone, Copy, PartialEq)]
struct Pin {
    local: Local,
    /// The position of the action's argument.
    position: usize,
}

/// A route, and for each argument of its action the values that it may have, if they are known.
pub(crate) struct Focus<'a> {
    pub route: &'a Route,
    pub arguments: Vec<Option<Vec<Value>>>,
}

impl Route {
    pub(crate) fn new(next: &Expr, target: Target<'_>) -> Route {
        let mut route = Route::default();
        route.trace(next, target);
        route
    }

    pub(crate) fn passes(&self, expr: &Expr) -> bool {
        self.pins(expr).is_some()
    }

    fn pins(&self, expr: &Expr) -> Option<&[Pin]> {
        self.ways.get(&expr.address())?.as_deref()
    }

    fn trace(&mut self, expr: &Expr, target: Target<'_>) -> Option<Vec<Pin>> {
        if let Some(known) = self.ways.get(&expr.address()) {
            return known.clone();
        }
        let pins = self.follow(expr, target);
        self.ways.insert(expr.address(), pins.clone());
        pins
    }

    fn follow(&mut self, expr: &Expr, target: Target<'_>) -> Option<Vec<Pin>> {
        match (&expr.kind, target) {
            (_, Target::Marks(_)) if !expr.has(Traits::MARKED) => None,
            (_, Target::Operator(_)) if !expr.has(Traits::ACTION) => None,
            (Kind::Mark(action, body), Target::Marks(actions)) => {
                actions.contains(action).then(|| match &body.kind {
                    Kind::Call(call) if call.callee.definition().name.is_some() => own_pins(&call.arguments),
                    _ => Vec::new(),
                })
            }
            (Kind::Call(call), Target::Operator(name)) if call.callee.definition().name == Some(name) => {
                Some(own_pins(&call.arguments))
            }
            (Kind::Call(call), _) => {
                let definition = call.callee.definition();
                if definition.is_recursive() {
                    return None;
                }
                let pins = self.trace(definition.body(), target)?.into_iter();
                Some(pins.filter_map(|pin| pin.outside(definition.depth, &call.arguments)).collect())
            }
            (Kind::Exists(binder), _) => {
                let mut pins = self.trace(&binder.body, target)?;
                pins.retain(|pin| pin.local.depth <= expr.depth);
                Some(pins)
            }
            (Kind::Mark(_, body) | Kind::Let { body, .. }, _) => self.trace(body, target),
            (Kind::And(parts) | Kind::Or(parts), _) => self.shared(parts, target),
            (Kind::If(_, then, otherwise), _) => self.shared([then, otherwise], target),
            _ => None,
        }
    }

    /// The pins on which all parts agree that lead to the target.
    fn shared<'e>(
        &mut self,
        parts: impl IntoIterator<Item = &'e Ref>,
        target: Target<'_>,
    ) -> Option<Vec<Pin>> {
        parts.into_iter().filter_map(|part| self.trace(part, target)).reduce(|mut shared, pins| {
            shared.retain(|pin| pins.contains(pin));
            shared
        })
    }
}

fn own_pins(arguments: &[Ref]) -> Vec<Pin> {
    let pin = |(position, argument): (usize, &Ref)| match argument.kind {
        Kind::Local(local) => Some(Pin { local, position }),
        _ => None,
    };
    arguments.iter().enumerate().filter_map(pin).collect()
}

impl Pin {
    /// The pin as the caller of a definition at this depth sees it.
    fn outside(self, depth: u32, arguments: &[Ref]) -> Option<Pin> {
        if self.local.depth <= depth {
            return Some(self);
        }
        match arguments.get(self.local.slot)?.kind {
            Kind::Local(local) => Some(Pin { local, ..self }),
            _ => None,
        }
    }
}

impl Focus<'_> {
    /// The values to try for a name that is bound around `body`.
    pub(super) fn candidates(&self, body: &Expr, local: Local) -> Option<&[Value]> {
        let mut pins = self.route.pins(body)?.iter().filter(|pin| pin.local == local);
        pins.find_map(|pin| self.arguments.get(pin.position)?.as_deref())
    }
}
