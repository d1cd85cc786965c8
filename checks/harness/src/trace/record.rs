//! Queries a model for the contents of a trace: texts, claim values and enabled actions. `builder.rs` assembles them.
//!
//! Every property is evaluated in every state by calling its claim.

use super::form::{Form, text_or_panic};
use super::format::{Alternative, Trace};
use super::panic::{Panic, first_panic};
use super::tokens::tokens;
use crate::engine::fingerprint;
use crate::steps::{self, Attempt, Same};
use crate::user_code::guard::quietly;
use crate::user_code::stated;
use quorate_spec::{Claim, Claims, Diagram, Shape, Spec, Truth};
use serde_json::{Map, Value};
use std::cell::RefCell;
use std::fmt::Debug;
use std::hash::Hash;

/// Records runs of one model.
pub struct Recorder<'a, M: Spec> {
    pub(crate) model: &'a M,
    pub(crate) form: Form<M>,
    pub(crate) claims: Claims<M>,
    /// The state's fingerprint, which distinguishes states that serialize identically.
    pub(crate) print: fn(&M::State) -> u128,
    is_same: Same<M::State>,
    /// Problems met while recording: panics, and failure reasons that refer to a variable missing from the
    /// state.
    problems: RefCell<Vec<String>>,
}

impl<'a, M: Spec> Recorder<'a, M>
where
    M::Action: Clone + Debug,
    M::State: Clone,
{
    /// A recorder for `model`.
    pub fn new(model: &'a M, form: Form<M>) -> Self
    where
        M::State: Hash,
    {
        let claims = stated::claims(model);
        Recorder {
            model,
            form,
            claims,
            print: fingerprint,
            is_same: steps::same_hash,
            problems: RefCell::default(),
        }
    }

    /// The distinct problems that occurred while recording. A problem is a panic, for example in `Debug` or
    /// `actions`, or a failure reason that refers to a variable missing from the state.
    pub fn problems(&self) -> Vec<String> {
        self.problems.borrow().clone()
    }

    /// The result of `look`. If it panics, the panic is recorded and `otherwise` provides the result.
    pub(crate) fn guarded<T>(
        &self,
        what: &str,
        look: impl FnOnce() -> T,
        otherwise: impl FnOnce(&str) -> T,
    ) -> T {
        quietly(look).unwrap_or_else(|message| {
            self.note(what, &message);
            otherwise(&message)
        })
    }

    fn note(&self, what: &str, message: &str) {
        self.note_problem(format!("{what} panics: {message}"));
    }

    pub(crate) fn note_problem(&self, text: String) {
        let mut problems = self.problems.borrow_mut();
        if !problems.contains(&text) {
            problems.push(text);
        }
    }

    /// The state as the variables of a trace.
    pub(crate) fn vars(&self, state: &M::State) -> Map<String, Value> {
        let (vars, panic) = self.form.vars_or_panic(self.model, state);
        panic.iter().for_each(|message| self.note("serializing a state", message));
        vars
    }

    /// The action as text.
    pub(crate) fn text(&self, action: &M::Action) -> String {
        let (text, panic) = text_or_panic(self.model, action);
        panic.iter().for_each(|message| self.note("formatting an action", message));
        text
    }

    /// The action as its serde value, if it has one.
    pub(crate) fn event(&self, action: &M::Action) -> Option<Value> {
        self.guarded("serializing an action", || (self.form.event)(self.model, action), |_| None)
    }

    /// The diagram of a step.
    pub(crate) fn picture(&self, before: &M::State, action: &M::Action, after: &M::State) -> Diagram {
        let plain = |_: &str| Diagram {
            kind: self.kind(action).to_owned(),
            label: self.text(action),
            ..Diagram::default()
        };
        self.guarded("drawing a step", || self.model.picture(before, action, after), plain)
    }

    /// The name of the action's kind.
    pub(crate) fn kind(&self, action: &M::Action) -> &'static str {
        self.guarded("classifying an action", || self.model.kind(action).0, |_| "panics")
    }

    /// The enabled actions, with their formatted texts.
    pub(crate) fn on_offer(&self, state: &M::State) -> (Vec<M::Action>, Vec<String>) {
        let actions =
            self.guarded("listing the actions", || steps::offers(self.model, state), |_| Vec::new());
        let texts = actions.iter().map(|action| self.text(action)).collect();
        (actions, texts)
    }

    /// The value of each claim in `state`, which was reached by `step`. A value is `T` (holds), `F` (fails),
    /// `?` (not evaluated) or `.` (does not apply, or is not reached yet). A liveness claim has `T` where its goal
    /// holds; only a whole run can violate it.
    pub(crate) fn values(&self, step: Option<(&M::State, &M::Action)>, state: &M::State) -> Vec<char> {
        self.claims.as_slice().iter().map(|claim| self.value(claim, step, state)).collect()
    }

    fn value(&self, claim: &Claim<M>, step: Option<(&M::State, &M::Action)>, state: &M::State) -> char {
        let value_of = |truth| match truth {
            Truth::Holds => 'T',
            Truth::Broken => 'F',
            Truth::Silent => '.',
        };
        let value = || match (claim.shape(), step) {
            (Shape::Always(goal), _) if claim.liveness().is_some() => {
                if goal.holds(self.model, state) {
                    'T'
                } else {
                    '.'
                }
            }
            (Shape::Always(_) | Shape::Sometimes(_), _) => value_of(claim.at_state(self.model, state)),
            (Shape::AlwaysStep(_), Some((before, action))) => {
                value_of(claim.over_step(self.model, before, action, state))
            }
            (Shape::AlwaysStep(_), None) => '?',
            (Shape::AtEnd(_), _) if steps::is_end_by(self.model, state, self.is_same) => {
                value_of(claim.at_end(self.model, state))
            }
            (Shape::AtEnd(_), _) => '.',
        };
        // A claim that panics counts as not evaluated. Recording continues, because a trace is most useful when
        // something panics.
        quietly(value).unwrap_or('?')
    }

    /// The ids of the claims that fail when `action` is taken from `before` to `after`.
    pub(crate) fn broken(&self, before: &M::State, action: &M::Action, after: &M::State) -> Vec<String> {
        let failed = self.claims.as_slice().iter().filter(|claim| {
            !matches!(claim.shape(), Shape::AtEnd(_))
                && self.value(claim, Some((before, action)), after) == 'F'
        });
        failed.map(|claim| claim.id().to_owned()).collect()
    }

    /// The ids of the state claims that fail in `state`.
    pub(crate) fn broken_at(&self, state: &M::State) -> Vec<String> {
        let values = self.values(None, state);
        let failed = self.claims.as_slice().iter().zip(values).filter(|(_, value)| *value == 'F');
        failed.map(|(claim, _)| claim.id().to_owned()).collect()
    }

    /// Whether `property` fails in `state` or on the `step` that led there. For a `sometimes` claim: whether it
    /// is reached.
    pub(crate) fn shows(
        &self,
        property: &str,
        step: Option<(&M::State, &M::Action)>,
        state: &M::State,
    ) -> bool {
        let claim = self.claims.as_slice().iter().find(|claim| claim.id() == property);
        claim.is_some_and(|claim| match claim.shape() {
            Shape::Sometimes(_) => self.value(claim, step, state) == 'T',
            _ => self.value(claim, step, state) == 'F',
        })
    }

    /// The value of `property` in `state`, reached over `step`, as in [`Recorder::values`]; `?` for an unknown property.
    pub(crate) fn value_of(
        &self,
        property: &str,
        step: Option<(&M::State, &M::Action)>,
        state: &M::State,
    ) -> char {
        let claim = self.claims.as_slice().iter().find(|claim| claim.id() == property);
        claim.map_or('?', |claim| self.value(claim, step, state))
    }

    /// Whether the model has this property.
    pub(crate) fn knows(&self, property: &str) -> bool {
        self.claims.as_slice().iter().any(|claim| claim.id() == property)
    }

    /// The index of the first state of a run in which `property` fails or is reached. A lasso fails in its last state.
    pub(crate) fn found_at(
        &self,
        property: &str,
        init: &M::State,
        steps: &[(M::Action, M::State)],
    ) -> Option<usize> {
        let mut liveness = self.claims.as_slice().iter().filter(|claim| claim.liveness().is_some());
        if let Some(claim) = liveness.find(|claim| claim.id() == property) {
            return self.refutation(claim, (init, steps)).map(|refutation| refutation.length);
        }
        if self.shows(property, None, init) {
            return Some(0);
        }
        let mut before = init;
        let found = steps.iter().position(|(action, after)| {
            let shows = self.shows(property, Some((before, action)), after);
            before = after;
            shows
        });
        found.map(|index| index + 1)
    }

    /// The id of the safety claim that a run violates first.
    pub(crate) fn first_violated(
        &self,
        init: &M::State,
        steps: &[(M::Action, M::State)],
    ) -> Option<&'static str> {
        let mut violations = Vec::new();
        for claim in self.claims.as_slice() {
            if claim.liveness().is_none() && !matches!(claim.shape(), Shape::Sometimes(_)) {
                violations.extend(self.found_at(claim.id(), init, steps).map(|at| (at, claim.id())));
            }
        }
        violations.into_iter().min_by_key(|(at, _)| *at).map(|(_, id)| id)
    }

    /// Describes every enabled action in `state`. Also returns the token (short hash) of the action `taken`.
    pub(crate) fn offers(
        &self,
        state: &M::State,
        taken: Option<&M::Action>,
    ) -> (Vec<Alternative>, Option<String>) {
        let (actions, texts) = self.on_offer(state);
        let tokens = tokens(&texts);
        let chosen = taken.and_then(|taken| self.find(state, &actions, &texts, taken));
        let token = chosen.map(|index| tokens[index].clone());
        let list = actions.into_iter().zip(texts).zip(tokens).enumerate();
        let list = list.map(|(index, ((action, text), token))| {
            self.alternative(state, action, (text, token), chosen == Some(index))
        });
        (list.collect(), token)
    }

    /// Finds the index of `wanted` in `actions`, the actions enabled in `state`. Actions are matched by their
    /// text. If several match, picks one with the same next state and claim values as `wanted`, since such
    /// actions are indistinguishable.
    pub(crate) fn find(
        &self,
        state: &M::State,
        actions: &[M::Action],
        texts: &[String],
        wanted: &M::Action,
    ) -> Option<usize> {
        let (text, event) = (self.text(wanted), self.event(wanted));
        let same = |index: &usize| texts[*index] == text && self.event(&actions[*index]) == event;
        let alike: Vec<usize> = (0..actions.len()).filter(same).collect();
        if alike.len() < 2 {
            return alike.first().copied();
        }
        let effect = self.effect(state, wanted);
        alike.into_iter().find(|index| self.effect(state, &actions[*index]) == effect)
    }

    /// The observable effect of a step: the next state, whether it is within the boundary, and the values of all
    /// claims.
    fn effect(&self, state: &M::State, action: &M::Action) -> Option<(u128, bool, Vec<char>)> {
        let look = || {
            let (next, within) = match steps::attempt(self.model, state, action.clone()) {
                Attempt::Ignored => return None,
                Attempt::Outside(next) => (next, false),
                Attempt::To(next) => (next, true),
            };
            Some(((self.print)(&next), within, self.values(Some((state, action)), &next)))
        };
        quietly(look).ok().flatten()
    }

    fn alternative(
        &self,
        state: &M::State,
        action: M::Action,
        (text, token): (String, String),
        taken: bool,
    ) -> Alternative {
        let blind = Alternative { token: token.clone(), label: text, taken, ..Alternative::default() };
        let (next, outside) = match quietly(|| steps::attempt(self.model, state, action.clone())) {
            Ok(Attempt::Ignored) => return blind,
            Ok(Attempt::Outside(next)) => (next, true),
            Ok(Attempt::To(next)) => (next, false),
            Err(_) => {
                let Diagram { label, actor, .. } = self.panic_of(state, &action).step.unwrap_or_default();
                return Alternative {
                    label,
                    actor,
                    effect: true,
                    breaks: vec!["no-panic".to_owned()],
                    ..blind
                };
            }
        };

        let look = || {
            let diagram = self.model.picture(state, &action, &next);
            // A changed hash proves that the state changed. Otherwise compare the states in full, which is a
            // hundred times slower.
            let effect = (self.print)(&next) != (self.print)(state)
                || self.form.vars(self.model, &next) != self.form.vars(self.model, state);
            let breaks = self.broken(state, &action, &next);
            let (label, actor) = (diagram.label, diagram.actor);
            Alternative { token, label, actor, taken, effect, outside, breaks }
        };
        quietly(look).unwrap_or(blind)
    }

    fn panic_of(&self, state: &M::State, action: &M::Action) -> Panic {
        let mut panic = Panic::of(&mut || drop(steps::attempt(self.model, state, action.clone())));
        panic.step.get_or_insert_with(|| Diagram { label: self.text(action), ..Diagram::default() });
        panic
    }

    /// Adds the step and the place of the panic with which a run ends in `last`, if it does.
    pub(super) fn note_panic(&self, last: &M::State, trace: &mut Trace) {
        let Some(harness) = trace.harness.as_mut().filter(|it| it.check.panic.is_some()) else { return };
        let mut found = None;
        let mut panic = Panic::of(&mut || found = self.examine(last));
        let Some((_, action)) = found else { return };

        if let Some(action) = action.filter(|_| panic.step.is_none()) {
            // The place may be in a claim about the step.
            let place = panic.place;
            panic = self.panic_of(last, &action);
            panic.place = place;
        }
        panic.add_to(harness);
    }

    /// Evaluates the claims in `state`, lists its actions, and takes each step with its step claims. Returns
    /// the panic message if the model panics in any of these.
    pub(crate) fn panic_in(&self, state: &M::State) -> Option<String> {
        self.examine(state).map(|(message, _)| message)
    }

    /// Finds the action that panics with `message` when it is taken in `state`, and returns the action's text.
    pub(crate) fn panicking_action(&self, state: &M::State, message: &str) -> Option<String> {
        let (_, action) = self.examine(state).filter(|(again, _)| again == message)?;
        Some(self.text(&action?))
    }

    /// The first panic in `state`: its message, and the action that was being tried.
    fn examine(&self, state: &M::State) -> Option<(String, Option<M::Action>)> {
        first_panic(self.model, self.claims.as_slice(), state, self.is_same, self.print)
    }
}
