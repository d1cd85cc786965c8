//! Splits a temporal formula by the forms of its conjuncts: `P`, `[]P`, `[][A]_v` and the rest.
//!
//! A conjunct may stand within definitions, a `LET`, or a `\A` over constants. So the part of one form is a copy of all
//! that surrounds its conjuncts, without the others.

use crate::expr::{Binder, Expr, Kind, Ref, Temporal, Traits};
use crate::value::Value;
use std::sync::Arc;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Form {
    /// `P`, which is about the first state.
    Initial,
    /// `[]P`
    Always,
    /// `[][A]_v`
    Step,
    /// Liveness, and whatever else only a whole behaviour decides.
    Other,
}

pub(super) struct Conjunct<'a> {
    pub form: Form,
    pub whole: &'a Ref,
    /// The formula without its `[]`.
    pub body: &'a Ref,
    /// Whether it stands under a quantifier or a condition.
    pub is_conditional: bool,
}

/// What is known of the way to an expression.
#[derive(Clone, Copy, Default)]
struct Way {
    /// The traits of the arguments that its parameters may stand for.
    passed: Traits,
    is_conditional: bool,
}

type Pick<'p> = dyn FnMut(Conjunct<'_>) -> Option<Ref> + 'p;

/// The conjunction of what `pick` returns for the conjuncts of `formula`, unless that is nothing.
pub(super) fn part(formula: &Ref, mut pick: impl FnMut(Conjunct<'_>) -> Option<Ref>) -> Option<Ref> {
    project(formula, Way::default(), &mut pick)
}

fn project(expr: &Ref, way: Way, pick: &mut Pick<'_>) -> Option<Ref> {
    let is_rigid = |expr: &Ref| !way.traits_of(expr).has_any(Traits::READS_STATE | Traits::TEMPORAL);
    let conditional = Way { is_conditional: true, ..way };

    let kind = match &expr.kind {
        _ if !expr.has(Traits::TEMPORAL) => return pick(way.conjunct(expr)),
        Kind::And(conjuncts) => {
            let mut parts =
                Vec::from_iter(conjuncts.iter().filter_map(|conjunct| project(conjunct, way, pick)));
            if parts.len() <= 1 {
                return parts.pop();
            }
            Kind::And(parts)
        }
        Kind::Forall(binder) if binder.sets.iter().all(is_rigid) => Kind::Forall(Binder {
            sets: binder.sets.clone(),
            body: project(&binder.body, conditional, pick)?,
        }),
        Kind::Implies(premise, conclusion) if is_rigid(premise) => {
            Kind::Implies(Arc::clone(premise), project(conclusion, conditional, pick)?)
        }
        Kind::If(test, then, otherwise) if is_rigid(test) => {
            let branches = [then, otherwise].map(|branch| project(branch, conditional, pick));
            branches.iter().flatten().next()?;
            let [then, otherwise] = branches
                .map(|branch| branch.unwrap_or_else(|| expr.with_kind(Kind::Literal(Value::Bool(true)))));
            Kind::If(Arc::clone(test), then, otherwise)
        }
        Kind::Let { kept, definitions, body } => {
            Kind::Let { kept: *kept, definitions: definitions.clone(), body: project(body, way, pick)? }
        }
        Kind::Call(call) => {
            let definition = call.callee.definition();
            let passed =
                call.arguments.iter().fold(way.passed, |passed, argument| passed | argument.traits());
            if definition.is_recursive() || passed.has_any(Traits::TEMPORAL) {
                return pick(way.conjunct(expr));
            }
            call.with_body(None, project(definition.body(), Way { passed, ..way }, pick)?)
        }
        _ => return pick(way.conjunct(expr)),
    };
    Some(expr.with_kind(kind))
}

/// Whether `formula`, or else its negation, is known to be pure liveness, so that no finite run can violate it.
pub(super) fn is_liveness(formula: &Ref, is_negated: bool) -> bool {
    let alike = |part: &Ref| is_liveness(part, is_negated);
    match &formula.kind {
        Kind::Temporal(Temporal::LeadsTo(..) | Temporal::Fair { .. }) => true,
        Kind::Temporal(Temporal::Eventually(body)) => !is_negated || matches!(body.kind, Kind::Always(_)),
        Kind::Always(body) => is_negated || alike(body),
        Kind::Not(body) => is_liveness(body, !is_negated),

        // One live alternative is enough, because any finite run can still satisfy that.
        Kind::And(parts) if is_negated => parts.iter().any(alike),
        Kind::Or(parts) if !is_negated => parts.iter().any(alike),
        Kind::And(parts) | Kind::Or(parts) => parts.iter().all(alike),
        Kind::Implies(premise, conclusion) if is_negated => is_liveness(premise, false) && alike(conclusion),
        Kind::Implies(premise, conclusion) => is_liveness(premise, true) || alike(conclusion),
        Kind::If(_, then, otherwise) => alike(then) && alike(otherwise),

        Kind::Forall(Binder { body, .. }) | Kind::Exists(Binder { body, .. }) | Kind::Let { body, .. } => {
            alike(body)
        }
        Kind::Call(call) => {
            let definition = call.callee.definition();
            !definition.is_recursive() && alike(definition.body())
        }
        _ => false,
    }
}

impl Way {
    fn traits_of(self, expr: &Expr) -> Traits {
        if expr.has(Traits::OPEN) { expr.traits() | self.passed } else { expr.traits() }
    }

    fn conjunct(self, whole: &Ref) -> Conjunct<'_> {
        let (form, body) = match &whole.kind {
            Kind::Always(body) if body.has(Traits::TEMPORAL) => (Form::Other, whole),
            Kind::Always(body) if self.traits_of(body).has_any(Traits::ACTION) => (Form::Step, body),
            Kind::Always(body) => (Form::Always, body),
            _ if whole.has(Traits::TEMPORAL | Traits::ACTION) => (Form::Other, whole),
            _ => (Form::Initial, whole),
        };
        Conjunct { form, whole, body, is_conditional: self.is_conditional }
    }
}
