//! Translates a temporal formula of TLA+ into one of the harness.
//!
//! Definitions are unfolded and quantifiers are expanded only as far as they contain a temporal operator. Whatever is
//! constant is evaluated here.

use super::atoms::{AtomTable, Fair};
use super::scope::Scope;
use crate::error::{Error, Result};
use crate::eval::ROOT;
use crate::expr::{Binder, Kind, Primitive, Ref, Temporal as Operator, Traits};
use crate::program::Program;
use crate::value::{Set, Value};
use quorate::prelude::Fairness;
use quorate::spec::temporal::{Conjunct, Temporal};
use std::sync::Arc;

/// How deeply a formula may be nested once it is unfolded. The harness recurses on the caller's stack.
const MAX_NESTING: usize = 200;

const BARE_ACTION: &str =
    "is an action, which a temporal formula may contain only as `[][A]_v` or `<><<A>>_v`";

const NOT_LIFTED: &str = "is about the specification's steps, so code cannot be held to it: one step of the code may \
    stand for several, or for none. Write the property with state predicates";

pub(super) struct Translator<'p> {
    pub program: &'p Program,
    pub atoms: AtomTable,
    allows_actions: bool,
    /// The definition of the configuration that is being translated.
    name: String,
    nesting: usize,
}

impl<'p> Translator<'p> {
    pub(super) fn new(program: &'p Program, allows_actions: bool) -> Self {
        Translator { program, atoms: AtomTable::new(), allows_actions, name: String::new(), nesting: 0 }
    }

    /// The conjuncts of the property `name`, one for each value of a `\A` around them.
    pub(super) fn conjuncts(&mut self, name: &str, formula: &Ref) -> Result<Vec<Conjunct>> {
        name.clone_into(&mut self.name);
        let mut conjuncts = Vec::new();
        self.add_conjuncts(formula, &Scope::default(), &mut conjuncts)?;
        Ok(conjuncts)
    }

    /// The conjuncts of the specification's fairness, as they are written.
    pub(super) fn assumptions(&mut self, formula: &Ref) -> Result<Vec<Fairness>> {
        self.name = self.program.sources().config.specification.clone().unwrap_or_default();
        let mut assumptions = Vec::new();
        self.add_assumptions(formula, &Scope::default(), &mut assumptions)?;
        Ok(assumptions)
    }

    fn add_conjuncts(&mut self, expr: &Ref, scope: &Scope, found: &mut Vec<Conjunct>) -> Result<()> {
        let (expr, scope) = &self.unfolded(expr, scope)?;
        self.nested(expr, |this| match &expr.kind {
            Kind::And(parts) if is_compound(expr, scope) => {
                parts.iter().try_for_each(|part| this.add_conjuncts(part, scope, found))
            }
            Kind::Forall(binder) if is_compound(expr, scope) => {
                let scopes = this.bindings(expr, binder, scope)?;
                scopes.iter().try_for_each(|inner| this.add_conjuncts(&binder.body, inner, found))
            }
            _ => {
                let formula = this.formula(expr, scope)?;
                found.push(Conjunct { formula, reason: this.reason(expr, scope), place: expr.node.place() });
                Ok(())
            }
        })
    }

    fn add_assumptions(&mut self, expr: &Ref, scope: &Scope, found: &mut Vec<Fairness>) -> Result<()> {
        let has_arguments = matches!(&expr.kind, Kind::Call(call) if !call.arguments.is_empty());
        if let Some((body, inner)) =
            scope.unfold(expr).filter(|_| !has_arguments && expr.has(Traits::TEMPORAL))
        {
            return self.nested(expr, |this| this.add_assumptions(&body, &inner, found));
        }
        if let Kind::And(parts) = &expr.kind {
            return parts.iter().try_for_each(|part| self.add_assumptions(part, scope, found));
        }
        found.push(Fairness::of_formula(self.formula(expr, scope)?, expr.node.brief()));
        Ok(())
    }

    fn formula(&mut self, expr: &Ref, scope: &Scope) -> Result<Temporal> {
        let (expr, scope) = &self.unfolded(expr, scope)?;
        if is_compound(expr, scope) {
            return self.nested(expr, |this| this.compound(expr, scope));
        }
        Ok(match self.constant_truth(expr, scope)? {
            Some(truth) => Temporal::constant(truth),
            None => Temporal::Atom(self.atoms.add_predicate(&self.name, &expr.node, scope.close(expr))),
        })
    }

    fn compound(&mut self, expr: &Ref, scope: &Scope) -> Result<Temporal> {
        let either = |test: Temporal, then, otherwise| {
            Temporal::Or(vec![
                Temporal::And(vec![test.clone(), then]),
                Temporal::And(vec![test.negated(), otherwise]),
            ])
        };

        Ok(match &expr.kind {
            Kind::And(parts) | Kind::Or(parts) if !is_subscripted(expr) => {
                self.junction(matches!(expr.kind, Kind::And(_)), parts.iter().map(|part| (part, scope)))?
            }
            Kind::Forall(binder) | Kind::Exists(binder) => {
                let scopes = self.bindings(expr, binder, scope)?;
                let parts = scopes.iter().map(|inner| (&binder.body, inner));
                self.junction(matches!(expr.kind, Kind::Forall(_)), parts)?
            }
            Kind::Not(inner) => self.formula(inner, scope)?.negated(),
            Kind::Implies(premise, conclusion) => {
                Temporal::Or(vec![self.formula(premise, scope)?.negated(), self.formula(conclusion, scope)?])
            }
            Kind::If(test, then, otherwise) => either(
                self.formula(test, scope)?,
                self.formula(then, scope)?,
                self.formula(otherwise, scope)?,
            ),
            Kind::Primitive(Primitive::Equivalent, sides) => {
                let right = self.formula(&sides[1], scope)?;
                either(self.formula(&sides[0], scope)?, right.clone(), right.negated())
            }

            Kind::Always(body) => self.operand(body, scope, true)?.always(),
            Kind::Temporal(Operator::Eventually(body)) => self.operand(body, scope, false)?.eventually(),
            Kind::Temporal(Operator::LeadsTo(premise, goal)) => {
                let premise = self.formula(premise, scope)?;
                Temporal::Or(vec![premise.negated(), self.formula(goal, scope)?.eventually()]).always()
            }
            &Kind::Temporal(Operator::Fair { is_strong, level, ref step }) => {
                let mut test = self.changing_step(expr, step, scope)?;
                let [action, changes] = step.children()[..] else { unreachable!("expected `<<A>>_v`") };

                // Every step of a search is one of `Next`, so that action need not be listed a second time.
                let is_next = level == 0 && Arc::ptr_eq(&named(action), &named(&self.program.relation));
                if is_next {
                    test = scope.close(changes);
                }
                let fair = Fair { step: scope.close(step), test, level, is_next };
                Temporal::Fair(self.atoms.add_fair(&self.name, is_strong, fair))
            }
            _ if scope.traits(expr).has_any(Traits::TEMPORAL) => {
                return Err(expr
                    .node
                    .error("is a temporal formula that neither TLC nor this program can check"));
            }
            _ => return Err(expr.node.error(BARE_ACTION)),
        })
    }

    /// As in an expression, a constant part that decides the whole keeps the later ones from being evaluated.
    fn junction<'e>(
        &mut self,
        is_conjunction: bool,
        parts: impl Iterator<Item = (&'e Ref, &'e Scope)>,
    ) -> Result<Temporal> {
        let mut formulas = Vec::new();
        for (part, scope) in parts {
            let formula = self.formula(part, scope)?;
            if formula == Temporal::constant(!is_conjunction) {
                return Ok(formula);
            }
            formulas.push(formula);
        }
        Ok(if is_conjunction { Temporal::And(formulas) } else { Temporal::Or(formulas) })
    }

    /// The operand of `[]`, which may be `[A]_v`, or of `<>`, which may be `<<A>>_v`.
    fn operand(&mut self, expr: &Ref, scope: &Scope, is_always: bool) -> Result<Temporal> {
        let (expr, scope) = &self.unfolded(expr, scope)?;
        if !is_subscripted(expr) || matches!(expr.kind, Kind::Or(_)) != is_always {
            return self.formula(expr, scope);
        }
        let test = self.changing_step(expr, expr, scope)?;
        let atom = Temporal::Atom(self.atoms.add_action(&self.name, test));
        Ok(if is_always { atom.negated() } else { atom })
    }

    /// `<<A>>_v`, or the negation of `[A]_v`, as a test of a step that looks at `v` first. It is false of a stutter.
    fn changing_step(&self, whole: &Ref, step: &Ref, scope: &Scope) -> Result<Ref> {
        if !self.allows_actions {
            return Err(whole.node.error(NOT_LIFTED));
        }
        let parts = step.children().into_iter().rev().map(|part| match step.kind {
            Kind::Or(_) => step.with_kind(Kind::Not(Arc::clone(part))),
            _ => Arc::clone(part),
        });
        Ok(scope.close(&step.with_kind(Kind::And(parts.collect()))))
    }

    /// Follows definitions, parameters and constant conditions, as far as they lead to a compound formula.
    fn unfolded(&self, expr: &Ref, scope: &Scope) -> Result<(Ref, Scope)> {
        let mut expr = Arc::clone(expr);
        let mut scope = scope.clone();
        for _ in 0..MAX_NESTING {
            if !is_compound(&expr, &scope) {
                return Ok((expr, scope));
            }
            expr = match &expr.kind {
                Kind::If(test, then, otherwise) if let Some(truth) = self.constant_truth(test, &scope)? => {
                    Arc::clone(if truth { then } else { otherwise })
                }
                Kind::Implies(premise, conclusion)
                    if let Some(truth) = self.constant_truth(premise, &scope)? =>
                {
                    if truth {
                        Arc::clone(conclusion)
                    } else {
                        expr.with_kind(Kind::Literal(Value::Bool(true)))
                    }
                }
                _ => {
                    let Some((body, inner)) = scope.unfold(&expr) else { return Ok((expr, scope)) };
                    scope = inner;
                    body
                }
            };
        }
        Err(too_deep(&expr))
    }

    fn nested<T>(&mut self, expr: &Ref, work: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        if self.nesting >= MAX_NESTING {
            return Err(too_deep(expr));
        }
        self.nesting += 1;
        let result = work(self);
        self.nesting -= 1;
        result
    }

    /// The scope of the body of a quantifier, for each way to give values to its names.
    fn bindings(&self, expr: &Ref, binder: &Binder, scope: &Scope) -> Result<Vec<Scope>> {
        if !binder.sets.iter().all(|set| is_constant(set, scope)) {
            return Err(expr.node.error(if scope.traits(expr).has_any(Traits::TEMPORAL) {
                "is a temporal formula, so its quantifier must range over a constant set"
            } else {
                BARE_ACTION
            }));
        }

        let positions = Set::new((1..=binder.sets.len()).map(Value::count));
        let product = expr.with_kind(Kind::RecordSet(positions, binder.sets.clone()));
        let Value::Set(tuples) = self.constant(&product, scope)? else {
            unreachable!("expected a finite set")
        };
        let bind = |tuple: &Value| match tuple {
            Value::Sequence(values) => scope.bind(expr, binder, values),
            _ => unreachable!("expected a tuple"),
        };
        Ok(tuples.iter().map(bind).collect())
    }

    fn constant_truth(&self, expr: &Ref, scope: &Scope) -> Result<Option<bool>> {
        if !is_constant(expr, scope) {
            return Ok(None);
        }
        match self.constant(expr, scope)? {
            Value::Bool(truth) => Ok(Some(truth)),
            other => Err(expr.node.error(&format!("fails: expected TRUE or FALSE, got {}", other.brief()))),
        }
    }

    fn constant(&self, expr: &Ref, scope: &Scope) -> Result<Value> {
        let value = self.program.evaluator.without_state(|context| context.owned(&scope.close(expr), ROOT));
        value.map_err(|fault| Error(format!("cannot evaluate `{}`: {fault}", self.name)))
    }

    /// Says that a conjunct is false, with the values of the names that are bound around it.
    fn reason(&self, expr: &Ref, scope: &Scope) -> String {
        let mut readings = Vec::new();
        self.add_readings(expr, expr.depth, scope, &mut readings);
        let sentence = format!("`{}` is false at {}", expr.node.brief(), expr.node.place());
        if readings.is_empty() { sentence } else { format!("{sentence}, where {}", readings.join(", ")) }
    }

    fn add_readings(&self, expr: &Ref, depth: u32, scope: &Scope, readings: &mut Vec<String>) {
        // A name in a tuple of bound names is an item of its slot.
        let slot = if let Kind::Apply(tuple, _) = &expr.kind { tuple } else { expr };
        let is_bound_outside = matches!(slot.kind, Kind::Local(local) if local.depth <= depth);
        if expr.node.kind != "identifier_ref" || !is_bound_outside {
            for child in expr.children() {
                self.add_readings(child, depth, scope, readings);
            }
        } else if is_constant(expr, scope)
            && let Ok(value) = self.constant(expr, scope)
        {
            let reading = format!("{} = {}", expr.node.text(), value.brief());
            if !readings.contains(&reading) {
                readings.push(reading);
            }
        }
    }
}

/// What `expr` stands for, if it is the name of a module's definition.
fn named(expr: &Ref) -> Ref {
    match (&expr.kind, expr.definition()) {
        (Kind::Call(call), Some(definition))
            if call.arguments.is_empty() && definition.depth == 0 && !definition.is_recursive() =>
        {
            named(definition.body())
        }
        _ => Arc::clone(expr),
    }
}

/// Whether `expr` is more than a state predicate.
fn is_compound(expr: &Ref, scope: &Scope) -> bool {
    scope.traits(expr).has_any(Traits::TEMPORAL | Traits::ACTION)
}

fn is_constant(expr: &Ref, scope: &Scope) -> bool {
    !scope.traits(expr).has_any(Traits::READS_STATE | Traits::TEMPORAL | Traits::ACTION)
}

/// Whether `expr` is `[A]_v` or `<<A>>_v`.
fn is_subscripted(expr: &Ref) -> bool {
    matches!(expr.node.kind, "step_expr_or_stutter" | "step_expr_no_stutter")
}

fn too_deep(expr: &Ref) -> Error {
    expr.node
        .error(&format!("is nested too deeply for a temporal formula: the limit is {MAX_NESTING} levels"))
}
