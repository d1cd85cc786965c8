//! Marks the actions within `Next`, and finds the action that a formula names.
//!
//! The actions are the operators under `Next`. A *group* is an operator that only chooses among other operators, as a
//! process of PlusCal does, and stands for those. A disjunct that applies no operator has the name of its group.

use crate::expr::{Binder, Definition, Expr, Kind, Ref, Traits};
use quorate::spec::Kind as ActionKind;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The kind of a step that names no action.
pub(crate) const UNNAMED: ActionKind = ActionKind("Next");

/// One disjunct of `Next`.
pub(crate) struct Action {
    pub kind: ActionKind,
    /// The names of the operator's parameters, if the disjunct applies one.
    pub parameters: Option<Vec<String>>,
    /// The file and the line of its text.
    pub place: String,
    /// Whether this is a disjunct such as `UNCHANGED vars`, which code has no need to perform.
    pub is_unnamed_stutter: bool,
    /// The operators to which the action only passes arguments, as `Receive == \E m \in net : Handle(m)` does.
    aliases: BTreeSet<&'static str>,
}

/// A copy of `next` in which every way to a step passes one mark, and the actions to which the marks refer.
pub(super) fn mark(next: &Ref) -> (Ref, Vec<Action>) {
    let mut marker = Marker { actions: Vec::new() };
    (marker.outermost(next), marker.actions)
}

struct Marker {
    actions: Vec<Action>,
}

impl Marker {
    /// The operator that the configuration names is no action, whatever its name.
    fn outermost(&mut self, expr: &Ref) -> Ref {
        match (&expr.kind, called(expr)) {
            (Kind::Call(call), Some(definition)) => {
                let body = match definition.name {
                    Some(_) => self.disjuncts(definition.body(), UNNAMED),
                    None => self.outermost(definition.body()),
                };
                expr.with_kind(call.with_body(definition.name, body))
            }
            (Kind::Let { kept, definitions, body }, _) => expr.with_kind(Kind::Let {
                kept: *kept,
                definitions: definitions.clone(),
                body: self.outermost(body),
            }),
            _ => self.disjuncts(expr, UNNAMED),
        }
    }

    fn disjuncts(&mut self, expr: &Ref, group: ActionKind) -> Ref {
        if matches!(expr.kind, Kind::NoArm) {
            return Arc::clone(expr);
        }

        let start = self.actions.len();
        match self.split(expr, group) {
            Some(kind) if self.named_since(start, group) > 0 => expr.with_kind(kind),
            _ => {
                self.actions.truncate(start);
                let action = Action {
                    kind: group,
                    parameters: None,
                    place: expr.node.place(),
                    is_unnamed_stutter: is_stutter(expr),
                    aliases: BTreeSet::new(),
                };
                expr.with_kind(self.add(action, expr))
            }
        }
    }

    fn split(&mut self, expr: &Ref, group: ActionKind) -> Option<Kind> {
        Some(match &expr.kind {
            _ if !expr.has(Traits::ACTION) => return None,
            Kind::Or(parts) => Kind::Or(parts.iter().map(|part| self.disjuncts(part, group)).collect()),
            Kind::And(parts) => self.conjunction(parts, group)?,
            Kind::If(test, then, otherwise) => {
                Kind::If(Arc::clone(test), self.disjuncts(then, group), self.disjuncts(otherwise, group))
            }
            Kind::Exists(binder) => {
                Kind::Exists(Binder { sets: binder.sets.clone(), body: self.disjuncts(&binder.body, group) })
            }
            Kind::Let { kept, definitions, body } => {
                Kind::Let { kept: *kept, definitions: definitions.clone(), body: self.disjuncts(body, group) }
            }
            Kind::Call(call) => {
                let definition = called(expr)?;
                let body = definition.body();
                match definition.name {
                    None => call.with_body(None, self.disjuncts(body, group)),
                    Some(name) if is_group(name, body) => {
                        call.with_body(Some(name), self.disjuncts(body, ActionKind(name)))
                    }
                    Some(name) => self.add(Action::of(name, &definition), expr),
                }
            }
            _ => return None,
        })
    }

    /// One conjunct has the actions. The others are guards, or update a history variable.
    fn conjunction(&mut self, parts: &[Ref], group: ActionKind) -> Option<Kind> {
        let start = self.actions.len();
        let mut best: Option<(usize, usize, Ref, Vec<Action>)> = None;
        for (index, part) in parts.iter().enumerate() {
            let marked = self.disjuncts(part, group);
            let named = self.named_since(start, group);
            let actions = self.actions.split_off(start);
            if best.as_ref().is_none_or(|(most, ..)| named > *most) {
                best = Some((named, index, marked, actions));
            }
        }

        let (_, index, marked, actions) = best?;
        self.actions.extend(actions);
        let mut parts = parts.to_vec();
        parts[index] = marked;
        Some(Kind::And(parts))
    }

    fn named_since(&self, start: usize, group: ActionKind) -> usize {
        self.actions[start..].iter().filter(|action| action.kind != group).count()
    }

    fn add(&mut self, action: Action, expr: &Ref) -> Kind {
        self.actions.push(action);
        Kind::Mark(self.actions.len() - 1, Arc::clone(expr))
    }
}

impl Action {
    fn of(name: &'static str, definition: &Definition) -> Action {
        Action {
            kind: ActionKind(name),
            parameters: Some(
                definition.node.parameters().into_iter().map(|parameter| parameter.name()).collect(),
            ),
            place: definition.node.place(),
            is_unnamed_stutter: false,
            aliases: named_choices(definition.body()),
        }
    }
}

/// The definition that `expr` calls, if the call is an action and can be followed to its end.
fn called(expr: &Expr) -> Option<Arc<Definition>> {
    let is_action = matches!(expr.kind, Kind::Call(_)) && expr.has(Traits::ACTION);
    expr.definition()
        .filter(|definition| is_action && !definition.is_recursive() && !definition.node.is_built_in())
}

/// Whether `expr` gives no variable another value.
fn is_stutter(expr: &Expr) -> bool {
    match &expr.kind {
        _ if !expr.has(Traits::ACTION) => true,
        Kind::And(parts) | Kind::Or(parts) => parts.iter().all(|part| is_stutter(part)),
        Kind::If(_, then, otherwise) => is_stutter(then) && is_stutter(otherwise),
        Kind::Exists(Binder { body, .. }) | Kind::Forall(Binder { body, .. }) | Kind::Let { body, .. } => {
            is_stutter(body)
        }
        Kind::Equal(after, before) => match (&after.kind, &before.kind) {
            (Kind::Prime(after), Kind::Variable(variable)) => {
                matches!(after.kind, Kind::Variable(own) if own == *variable)
            }
            _ => false,
        },
        Kind::Call(_) => {
            called(expr).is_some_and(|definition| definition.name.is_none() && is_stutter(definition.body()))
        }
        Kind::Member(..) | Kind::Subset(..) | Kind::Implies(..) | Kind::CallLocal(..) => false,
        _ => true,
    }
}

/// A model for TLC often wraps the original, as in `MCNext == Next /\ Bound`.
fn is_group(name: &str, body: &Expr) -> bool {
    name.rsplit('!').next() == Some("Next") || named_choices(body).len() > 1
}

/// The operators among which `expr` chooses.
fn named_choices(expr: &Expr) -> BTreeSet<&'static str> {
    match (&expr.kind, called(expr)) {
        (Kind::Or(parts), _) => parts.iter().flat_map(|part| named_choices(part)).collect(),
        (Kind::Exists(Binder { body, .. }) | Kind::Let { body, .. }, _) => named_choices(body),
        (_, Some(definition)) => {
            let inner = named_choices(definition.body());
            match definition.name {
                Some(name) if inner.len() <= 1 => BTreeSet::from([name]),
                _ => inner,
            }
        }
        _ => BTreeSet::new(),
    }
}

/// The action that every step of `formula` performs.
pub(super) fn implied(formula: &Expr, actions: &[Action]) -> Option<ActionKind> {
    let of = |part: &Ref| implied(part, actions);
    let shared =
        |parts: &[&Ref]| of(parts[0]).filter(|kind| parts[1..].iter().all(|part| of(part) == Some(*kind)));

    match (&formula.kind, called(formula)) {
        (Kind::And(parts), _) => parts.iter().find_map(of),
        (Kind::Or(parts), _) => shared(&Vec::from_iter(parts)),
        (Kind::If(_, then, otherwise), _) => shared(&[then, otherwise]),
        (Kind::Exists(Binder { body, .. }) | Kind::Let { body, .. }, _) => of(body),
        (_, Some(definition)) => {
            let Some(name) = definition.name else { return of(definition.body()) };
            if actions.iter().any(|action| action.kind.0 == name) {
                return Some(ActionKind(name));
            }
            let callers = actions.iter().filter(|action| action.aliases.contains(name));
            let mut kinds = BTreeSet::from_iter(callers.map(|action| action.kind));
            if kinds.len() == 1 { kinds.pop_first() } else { of(definition.body()) }
        }
        _ => None,
    }
}
