//! Follows a formula of a mapping: finds the steps of `Next` that satisfy it, without listing `Next`.
//!
//! The formula itself is walked first, which *proposes* successors. Each of them must then be a step of `Next`. The way
//! to the action that the formula has named nearly always shows that, at a cost that does not depend on the constants.
//! Only if it does not is the rest of `Next` tried, because another action may make the same step.
//!
//! A formula that leaves variables open proposes partial states, which `Next` completes.

use super::actions::{self, UNNAMED};
use super::load::Program;
use crate::error::Result;
use crate::eval::{Cause, Context, Explanation, Focus, Outcome, Partial, ROOT, Route, Target, Trail, Walk};
use crate::expr::{Expr, Kind, Ref, Traits};
use crate::value::{Sequence, Value};
use quorate::spec::Kind as ActionKind;
use std::collections::HashSet;
use std::fmt;
use std::sync::Arc;

/// The kind of a formula without a prime. No operator can have this name.
const READ: ActionKind = ActionKind("(read)");

struct Proposal {
    next: Partial,
    /// The route to the operator of `Next` that the formula has called, and its arguments.
    named: Option<(Arc<Route>, Vec<Option<Value>>)>,
}

struct Proposals {
    all: Vec<Proposal>,
    /// Whether the formula is known to be true of all their completions.
    satisfy_formula: bool,
}

pub(crate) struct Refusal {
    lead: &'static str,
    pub explanation: Explanation,
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.lead, self.explanation)
    }
}

impl Proposal {
    fn focus(&self) -> Option<Focus<'_>> {
        let (route, arguments) = self.named.as_ref()?;
        Some(Focus { route, arguments: arguments.iter().map(|value| Some(vec![value.clone()?])).collect() })
    }
}

/// A formula without a prime takes no step, and only says something about the state. `TRUE` stands for any step.
fn is_read(formula: &Expr) -> bool {
    let is_any_step =
        formula.node.kind == "boolean" && matches!(formula.kind, Kind::Literal(Value::Bool(true)));
    !formula.has(Traits::ACTION) && !is_any_step
}

impl Program {
    pub(crate) fn kind_of(&self, formula: &Expr) -> ActionKind {
        if is_read(formula) { READ } else { actions::implied(formula, &self.actions).unwrap_or(UNNAMED) }
    }

    pub(crate) fn takes_step(&self, formula: &Expr) -> bool {
        !is_read(formula)
    }

    /// The states to which `formula`, whose text is `name`, leads from `state`.
    pub(crate) fn follow(&self, name: &str, formula: &Ref, state: &Sequence) -> Result<Vec<Sequence>> {
        if is_read(formula) {
            return Ok(Vec::from_iter(self.holds(name, formula, state, None)?.then(|| state.clone())));
        }

        let follow = || {
            let proposals = self.proposals(formula, state)?;
            let mut reached = Vec::new();
            for proposal in &proposals.all {
                for next in self.completions(proposal, state)? {
                    let test = |context: &Context<'_>| context.truth(formula, ROOT);
                    if proposals.satisfy_formula || self.evaluator.in_step(state, &next, test)? {
                        reached.push(next);
                    }
                }
            }
            Ok(reached)
        };
        follow().map_err(|fault| self.error(name, state, &fault))
    }

    fn proposals(&self, formula: &Ref, state: &[Value]) -> Outcome<Proposals> {
        // `x' > 0 /\ Step` cannot be walked in its order, but its action alone can.
        let action = match &formula.kind {
            Kind::And(conjuncts) => {
                conjuncts.iter().find(|part| actions::implied(part, &self.actions).is_some())
            }
            _ => None,
        };

        for attempt in [formula].into_iter().chain(action) {
            match self.propose(attempt, state) {
                Ok(all) => return Ok(Proposals { all, satisfy_formula: Arc::ptr_eq(attempt, formula) }),
                Err(fault) if fault.cause() == Cause::Other => return Err(fault),
                Err(_) => {}
            }
        }
        let anything = Proposal { next: vec![None; state.len()], named: None };
        Ok(Proposals { all: vec![anything], satisfy_formula: false })
    }

    fn propose(&self, formula: &Expr, state: &[Value]) -> Outcome<Vec<Proposal>> {
        let mut proposals = Vec::new();
        let mut seen = HashSet::new();
        let mut add = |context: &Context<'_>, trail: &Trail<'_>| {
            let next = context.partial_state();
            if seen.insert(quorate::engine::fingerprint(&next)) {
                let named = trail.calls().find_map(|call| {
                    Some((self.route_to(call.name)?, call.arguments(context).unwrap_or_default()))
                });
                proposals.push(Proposal { next, named });
            }
            Ok(false)
        };
        self.evaluator.in_state(state, |context| Walk::new(&mut add).run(formula, context))?;
        Ok(proposals)
    }

    fn route_to(&self, operator: &'static str) -> Option<Arc<Route>> {
        let route = || Ok::<_, ()>(Arc::new(Route::new(&self.next, Target::Operator(operator))));
        self.caches()
            .routes
            .get_or_insert_with(&operator, route)
            .ok()
            .filter(|route| route.passes(&self.next))
    }

    pub(crate) fn route_to_kind(&self, kind: ActionKind) -> Route {
        let marks = Vec::from_iter((0..self.actions.len()).filter(|index| self.actions[*index].kind == kind));
        Route::new(&self.next, Target::Marks(&marks))
    }

    /// The successors by `Next` that agree with a proposal.
    fn completions(&self, proposal: &Proposal, state: &[Value]) -> Outcome<Vec<Sequence>> {
        let is_whole = proposal.next.iter().all(Option::is_some);
        let complete = |focus: Option<&Focus<'_>>| {
            let mut states = Vec::new();
            let mut add = |context: &Context<'_>, _: &Trail<'_>| {
                states.push(context.reached_state()?);
                Ok(is_whole)
            };
            let walk = Walk::new(&mut add).focused(focus);
            self.evaluator.in_partial_step(state, &proposal.next, |context| walk.run(&self.next, context))?;
            Outcome::Ok(states)
        };

        let Some(focus) = proposal.focus() else { return complete(None) };
        let by_name = complete(Some(&focus))?;
        if is_whole && !by_name.is_empty() {
            return Ok(by_name);
        }
        match complete(None) {
            // If `Next` cannot be listed, the named action decides alone.
            Err(fault) if fault.cause() == Cause::Unlistable => Ok(by_name),
            all => all,
        }
    }

    /// Why `formula` leads nowhere from any of these states.
    pub(crate) fn why_not(&self, formula: &Ref, states: &[Sequence]) -> Refusal {
        let mut in_formula = Explanation::default();
        let mut in_next = Explanation::default();
        let mut is_enabled = false;

        for state in states {
            if is_read(formula) {
                self.explain(formula, state, None, &mut in_formula);
                continue;
            }
            let Ok(proposals) = self.proposals(formula, state) else { continue };
            is_enabled |= proposals.satisfy_formula && !proposals.all.is_empty();

            self.explain_walk(formula, state, &vec![None; state.len()], None, &mut in_formula);
            for proposal in &proposals.all {
                self.explain_walk(&self.next, state, &proposal.next, proposal.focus().as_ref(), &mut in_next);
                for next in self.completions(proposal, state).unwrap_or_default() {
                    self.explain(formula, state, Some(&next), &mut in_formula);
                }
            }
        }

        if is_enabled {
            Refusal { lead: "it is enabled, but is no step of Next, because ", explanation: in_next }
        } else if in_formula.progress() == 0 {
            Refusal { lead: "Next has no such step, because ", explanation: in_next }
        } else {
            Refusal { lead: "", explanation: in_formula }
        }
    }

    /// Why no step by the action in `focus` leaves `state`.
    pub(crate) fn why_disabled(&self, state: &[Value], focus: &Focus<'_>) -> Explanation {
        let mut explanation = Explanation::default();
        self.explain_walk(&self.next, state, &vec![None; state.len()], Some(focus), &mut explanation);
        explanation
    }

    fn explain_walk(
        &self,
        action: &Expr,
        state: &[Value],
        next: &Partial,
        focus: Option<&Focus<'_>>,
        why: &mut Explanation,
    ) {
        // After an error the reason so far remains.
        let _ = self.evaluator.in_partial_step(state, next, |context| {
            Walk::new(&mut |_, _| Ok(true)).focused(focus).explained(why).run(action, context)
        });
    }
}
