//! [`Walk`]: executes the specification actions that correspond to one concrete step.
//!
//! A specification *offers* the actions that it lists as enabled. It is *guarded* if its `next_state` rejects every action
//! that it does not allow; the list is then not consulted.
//! An action's *actor* is the participant that performs it in a diagram.

use crate::steps;
use crate::trace::{changes, from_debug};
use crate::user_code::guard::quietly;
use quorate_spec::{Claim, Kind, Spec, Truth};
use std::borrow::Cow;
use std::panic::Location;

/// The path of a type, without its parameters.
fn name<T>() -> &'static str {
    let name = std::any::type_name::<T>();
    name.split_once('<').map_or(name, |(name, _)| name)
}

/// A method of [`Describes`](super::Describes) whose default marks the walk.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Method {
    Observation,
    Input,
    Reply,
}

impl Method {
    /// The mark of this method's default for the machine `M`. A mapping may forward to the default of another method or
    /// another machine, but it cannot call the one that it overrides.
    pub(super) fn of<M>(self) -> (Method, &'static str) {
        (self, std::any::type_name::<M>())
    }
}

/// What `map_observation` has done with an action that `action` names. The greatest value decides for a kind.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Treatment {
    Skipped,
    Taken,
    Replaced,
}

/// Tracks the specification's state while a mapping takes the actions that correspond to one concrete step.
pub struct Walk<'m, S: Spec<State: Clone>> {
    model: &'m S,
    claims: &'m [Claim<S>],
    /// Borrowed until the first action is taken, because most steps take no action.
    state: Cow<'m, S::State>,
    taken: Vec<S::Action>,
    refused: Option<(S::Action, String)>,
    /// Where the mapping took the refused action, or else the last one.
    pub(super) place: Option<&'static Location<'static>>,
    /// The last method of [`Describes`](super::Describes) that the mapping does not override and that has had this walk.
    pub(super) met_default: Option<(Method, &'static str)>,
    /// What a mapping's own `map_observation` has done with the results of its `action`.
    pub(crate) treatments: Vec<(Kind, Treatment)>,
}

impl<'m, S: Spec> Walk<'m, S>
where
    S::State: Clone,
    S::Action: Clone + std::fmt::Debug,
{
    /// A walk that starts in `state`. The step claims among `claims` are checked along the way.
    pub fn new(model: &'m S, claims: &'m [Claim<S>], state: Cow<'m, S::State>) -> Self {
        Walk {
            model,
            claims,
            state,
            taken: Vec::new(),
            refused: None,
            place: None,
            met_default: None,
            treatments: Vec::new(),
        }
    }

    /// The specification.
    pub fn model(&self) -> &'m S {
        self.model
    }

    /// The current state.
    pub fn state(&self) -> &S::State {
        &self.state
    }

    /// Takes one action. If the specification refuses it, or the step breaks a step claim, the walk ends and ignores
    /// further actions.
    #[track_caller]
    pub fn take(&mut self, action: S::Action) {
        if self.refused.is_none() {
            self.place = Some(Location::caller());
        }
        self.take_unlocated(action);
    }

    /// Like [`Walk::take`], for a caller within the harness, whose line would tell the user nothing.
    pub(super) fn take_unlocated(&mut self, action: S::Action) {
        self.step(action, !self.model.is_guarded());
    }

    /// Like [`Walk::take`], for an action that the specification is known to offer.
    pub(crate) fn take_offered(&mut self, action: S::Action) {
        self.step(action, false);
    }

    /// The last state, or the reason why an action was refused.
    pub(crate) fn finish(self) -> Result<S::State, String> {
        match self.refused {
            Some((_, reason)) => Err(reason),
            None => Ok(self.state.into_owned()),
        }
    }

    fn step(&mut self, action: S::Action, checks_offer: bool) {
        if self.refused.is_some() {
            return;
        }

        let fails_guard = || format!("its guard does not hold in {}", name::<S>());
        if checks_offer && !self.is_offered(&action) {
            // A model may rely on `actions`, and panic on any other action.
            let reason = match quietly(|| self.model.next_state(&self.state, action.clone())) {
                Ok(None) => fails_guard(),
                _ => format!("{} does not offer it", name::<S>()),
            };
            self.refused = Some((action, reason));
            return;
        }
        let Some(next) = self.model.next_state(&self.state, action.clone()) else {
            self.refused = Some((action, fails_guard()));
            return;
        };
        if let Some(broken) = broken_step_claim(self.model, self.claims, &self.state, &action, &next) {
            self.refused = Some((action, format!("the step breaks {broken}")));
            return;
        }

        self.state = Cow::Owned(next);
        self.taken.push(action);
    }

    /// Whether the specification lists the action as enabled.
    pub(crate) fn is_offered(&self, action: &S::Action) -> bool {
        steps::offers(self.model, &*self.state).iter().any(|offer| self.model.is_same_action(offer, action))
    }

    /// The actions taken so far.
    pub fn taken(&self) -> &[S::Action] {
        &self.taken
    }

    /// The refused action, and the reason.
    pub fn refused(&self) -> Option<&(S::Action, String)> {
        self.refused.as_ref()
    }

    /// Finds an enabled action that has the same kind and actor as `refused`, and differs from it in exactly
    /// one field.
    pub(super) fn nearest_to(&self, refused: &S::Action) -> Option<S::Action> {
        let mut offers = steps::offers(self.model, &*self.state);
        let is_allowed = |action: &S::Action| {
            let mut walk = Walk::new(self.model, self.claims, Cow::Borrowed(&*self.state));
            walk.take(action.clone());
            walk.refused.is_none()
        };

        // Catch panics: the model may panic when it builds the diagram of a step that was never taken.
        let actor_of =
            |action: &S::Action| quietly(|| self.model.picture(&self.state, action, &self.state).actor).ok();
        let actor = actor_of(refused)?;
        let wanted = from_debug(refused);
        offers.retain(|offer| self.model.kind(offer) == self.model.kind(refused) && is_allowed(offer));
        offers.retain(|offer| actor_of(offer).as_ref() == Some(&actor));

        // An action that differs in several fields is not a useful hint.
        offers.into_iter().find(|offer| changes(&wanted, &from_debug(offer)).len() == 1)
    }
}

/// The id of the first claim that the step violates, with its reason if it gives one.
fn broken_step_claim<S: Spec>(
    model: &S,
    claims: &[Claim<S>],
    before: &S::State,
    action: &S::Action,
    after: &S::State,
) -> Option<String> {
    let broken =
        claims.iter().find(|claim| claim.over_step(model, before, action, after) == Truth::Broken)?;
    Some(match broken.why_step(model, before, action, after) {
        Some(why) if !why.text.is_empty() => format!("{}: {}", broken.id(), why.text),
        _ => broken.id().to_owned(),
    })
}

impl<S: Spec<State: Clone>> std::fmt::Debug for Walk<'_, S>
where
    S::Action: std::fmt::Debug,
{
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Walk").field("taken", &self.taken).field("refused", &self.refused).finish()
    }
}
