//! Splits `Next` into its actions, and finds the action that a formula names.
//!
//! The actions are the operators under `Next`. A *group* is an operator that only chooses among other operators, as a
//! process of PlusCal does, and stands for those. A disjunct that applies no operator has the name of its group.

use crate::translate::{Calls, FALSE, Translated, and};
use quorate::spec::Kind;
use std::collections::BTreeSet;
use tla_checker::ast::Expr;

/// A further variable, through which an action reports its arguments with each successor.
pub(crate) const ARGUMENTS: &str = "#arguments";

/// The kind of a step that names no action.
pub(crate) const UNNAMED: Kind = Kind("Next");

/// `Next`, reduced to one of its disjuncts.
pub(crate) struct Action {
    pub kind: Kind,
    pub formula: Expr,
    /// The same formula, which reports no arguments. An argument that a step does not use need not have a value.
    pub without_arguments: Expr,
    /// Whether this is a disjunct such as `UNCHANGED vars`, which code has no need to perform.
    pub is_unnamed_stutter: bool,
    /// The operators to which the action only passes arguments, as `Receive == \E m \in net : Handle(m)` does.
    aliases: BTreeSet<&'static str>,
}

pub(crate) fn split(next: &Expr, calls: &Calls) -> Vec<Action> {
    match next {
        Expr::LabeledAction(_, body) => disjuncts(body, UNNAMED, calls),
        _ => disjuncts(next, UNNAMED, calls),
    }
}

fn disjuncts(expr: &Expr, group: Kind, calls: &Calls) -> Vec<Action> {
    let within = |part: &Expr, surround: &dyn Fn(Box<Expr>) -> Expr| {
        let surround = |action: Action| Action {
            formula: surround(action.formula.into()),
            without_arguments: surround(action.without_arguments.into()),
            ..action
        };
        Vec::from_iter(disjuncts(part, group, calls).into_iter().map(surround))
    };
    let named = |actions: &[Action]| actions.iter().filter(|action| action.kind != group).count();

    let mut actions = Vec::new();
    match expr {
        Expr::LabeledAction(label, body) => {
            let call = &calls[label];
            if is_group(call.name, body, calls) {
                return disjuncts(body, Kind(call.name), calls);
            }
            return vec![Action {
                aliases: named_choices(body, calls),
                ..leaf(Kind(call.name), body, &call.arguments)
            }];
        }
        Expr::Or(left, right) => {
            actions.extend(disjuncts(left, group, calls));
            actions.extend(disjuncts(right, group, calls));
        }
        Expr::Exists(name, set, body) => {
            actions = within(body, &|body| Expr::Exists(name.clone(), set.clone(), body))
        }
        Expr::If(test, then, otherwise) => {
            actions.extend(within(then, &|then| Expr::If(test.clone(), then, FALSE.into())));
            actions.extend(within(otherwise, &|otherwise| Expr::If(test.clone(), FALSE.into(), otherwise)));
        }
        Expr::Case(arms) => {
            for (index, (_, arm)) in arms.iter().enumerate() {
                actions.extend(within(arm, &|arm| only_arm(arms, index, *arm)));
            }
        }
        // One side has the actions. The other is a guard, or updates a history variable.
        Expr::And(left, right) => {
            let of_left = within(left, &|left| Expr::And(left, right.clone()));
            let of_right = within(right, &|right| Expr::And(left.clone(), right));
            actions = if named(&of_right) > named(&of_left) { of_right } else { of_left };
        }
        _ => {}
    }

    if named(&actions) == 0 {
        return vec![Action { is_unnamed_stutter: is_stutter(expr), ..leaf(group, expr, &[]) }];
    }
    actions
}

fn only_arm(arms: &[(Expr, Expr)], index: usize, arm: Expr) -> Expr {
    let mut arms = Vec::from_iter(arms.iter().map(|(guard, _)| (guard.clone(), FALSE)));
    arms[index].1 = arm;
    Expr::Case(arms)
}

fn leaf(kind: Kind, body: &Expr, arguments: &[Expr]) -> Action {
    let reporting = |arguments: &[Expr]| {
        let report =
            Expr::Eq(Expr::Prime(ARGUMENTS.into()).into(), Expr::TupleLit(arguments.to_vec()).into());
        and(body.clone(), report)
    };
    Action {
        kind,
        formula: reporting(arguments),
        without_arguments: reporting(&[]),
        is_unnamed_stutter: false,
        aliases: BTreeSet::new(),
    }
}

/// Whether `expr` gives no variable another value.
fn is_stutter(expr: &Expr) -> bool {
    match expr {
        Expr::And(left, right) | Expr::Or(left, right) | Expr::If(_, left, right) => {
            is_stutter(left) && is_stutter(right)
        }
        Expr::Exists(_, _, body) | Expr::Forall(_, _, body) => is_stutter(body),
        Expr::Eq(after, before) => {
            matches!((&**after, &**before), (Expr::Prime(one), Expr::Var(other)) if one == other)
        }
        Expr::In(..) | Expr::Case(_) | Expr::Let(..) | Expr::LabeledAction(..) => false,
        _ => true,
    }
}

/// A model for TLC often wraps the original, as in `MCNext == Next /\ Bound`.
fn is_group(name: &str, body: &Expr, calls: &Calls) -> bool {
    name.rsplit('!').next() == Some("Next") || named_choices(body, calls).len() > 1
}

/// The operators among which `expr` chooses.
fn named_choices(expr: &Expr, calls: &Calls) -> BTreeSet<&'static str> {
    match expr {
        Expr::Or(left, right) => &named_choices(left, calls) | &named_choices(right, calls),
        Expr::Exists(_, _, body) => named_choices(body, calls),
        Expr::LabeledAction(label, body) => {
            let inner = named_choices(body, calls);
            if inner.len() > 1 { inner } else { BTreeSet::from([calls[label].name]) }
        }
        _ => BTreeSet::new(),
    }
}

/// The action that every step of `formula` performs.
pub(crate) fn kind_of(formula: &Translated, actions: &[Action]) -> Kind {
    implied(&formula.expr, &formula.calls, actions).unwrap_or(UNNAMED)
}

fn implied(expr: &Expr, calls: &Calls, actions: &[Action]) -> Option<Kind> {
    let of = |part| implied(part, calls, actions);
    match expr {
        Expr::And(left, right) => of(left).or_else(|| of(right)),
        Expr::Or(left, right) | Expr::If(_, left, right) => of(left).filter(|kind| of(right) == Some(*kind)),
        Expr::Exists(_, _, body) => of(body),
        Expr::LabeledAction(label, body) => {
            let name = calls[label].name;
            if actions.iter().any(|action| action.kind.0 == name) {
                return Some(Kind(name));
            }
            let callers = actions.iter().filter(|action| action.aliases.contains(name));
            let mut kinds = BTreeSet::from_iter(callers.map(|action| action.kind));
            if kinds.len() == 1 { kinds.pop_first() } else { of(body) }
        }
        _ => None,
    }
}
