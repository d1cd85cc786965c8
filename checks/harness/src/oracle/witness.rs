//! One step of the model that a call stands for.

use super::mapped::Mapped;
use crate::refine::Specification;
use crate::validate::Rules;
use std::borrow::Cow;
use std::fmt::Debug;

pub(super) const IMPURE: &str =
    "the model is not a function of its state: it refuses a step that it has allowed";

/// Says why a state of the model contradicts a result of the code.
type Contradiction<State> = Box<dyn Fn(&State) -> Option<String> + Send + Sync>;

/// One step of the model, for [`Call::returned_as`](super::Call::returned_as).
///
/// ```
/// use quorate::{oracle::Witness, prelude::*};
///
#[doc = include_str!("../../snippets/seats.rs")]
///
#[doc = include_str!("../../snippets/seats_model.rs")]
///
/// let run = Oracle::new(Seats { capacity: 2 }).start();
/// // A call has sold two seats, and has returned that none is left.
/// run.call("buyer").returned_as([Witness::<Seats>::new(Action::Sell(2)).returning(0, |sold| 2 - sold)]);
/// run.finish();
/// ```
#[must_use]
pub struct Witness<S: Specification> {
    alternatives: Vec<Alternative<S>>,
    /// Each result of the code as text, with its test.
    results: Vec<(String, Contradiction<S::State>)>,
}

enum Alternative<S: Specification> {
    /// These actions, in order. An empty list leaves the state as it is.
    Fixed(Vec<S::Action>),
    /// The actions that a mapping names, which depend on the model's state.
    Mapped(Mapped<S>),
}

impl<S: Specification> Alternative<S> {
    fn actions(&self, rules: &Rules<S>, state: &S::State) -> Vec<S::Action> {
        match self {
            Alternative::Fixed(actions) => actions.clone(),
            Alternative::Mapped(mapped) => mapped.actions(&rules.model, state),
        }
    }
}

/// An alternative that the model allows, and the state after it.
pub(super) struct Allowed<S: Specification> {
    pub(super) actions: Vec<S::Action>,
    pub(super) state: S::State,
}

impl<S: Specification> Witness<S> {
    /// The model takes `action`.
    pub fn new(action: S::Action) -> Self {
        Witness::one_of([action])
    }

    /// The model takes one of `actions`. Use this for a choice of the code that its caller cannot see.
    ///
    /// # Panics
    /// If there is no action.
    #[track_caller]
    pub fn one_of(actions: impl IntoIterator<Item = S::Action>) -> Self {
        let alternatives: Vec<_> =
            actions.into_iter().map(|action| Alternative::Fixed(vec![action])).collect();
        assert!(!alternatives.is_empty(), "expected at least one action");
        Witness { alternatives, results: Vec::new() }
    }

    /// The model takes no action. With [`Witness::returning`], this stands for a read.
    pub fn stutter() -> Self {
        Witness { alternatives: vec![Alternative::Fixed(Vec::new())], results: Vec::new() }
    }

    pub(super) fn mapped(mapped: Mapped<S>) -> Self {
        Witness { alternatives: vec![Alternative::Mapped(mapped)], results: Vec::new() }
    }

    /// Also allows the model to skip this step.
    pub fn optional(mut self) -> Self {
        self.alternatives.push(Alternative::Fixed(Vec::new()));
        self
    }

    /// Requires that the `result` of the code equals what `in_model` finds in the model's state after this step.
    pub fn returning<R>(
        mut self,
        result: R,
        in_model: impl Fn(&S::State) -> R + Send + Sync + 'static,
    ) -> Self
    where
        R: PartialEq + Debug + Send + Sync + 'static,
    {
        let text = format!("{result:?}");
        let contradiction = move |state: &S::State| {
            let expected = in_model(state);
            (expected != result)
                .then(|| format!("the code returned {result:?}, but the model has {expected:?}"))
        };
        self.results.push((text, Box::new(contradiction)));
        self
    }

    /// Tries each alternative in `state`. An error is the reason why the model refuses that alternative.
    pub(super) fn attempts<'a>(
        &'a self,
        rules: &'a Rules<S>,
        state: &'a S::State,
    ) -> impl Iterator<Item = Result<Allowed<S>, String>> {
        self.alternatives.iter().map(move |alternative| {
            let actions = alternative.actions(rules, state);
            let mut last = Cow::Borrowed(state);
            for action in &actions {
                last = Cow::Owned(rules.next(&last, action)?);
            }

            let state = last.into_owned();
            match self.results.iter().find_map(|(_, contradiction)| contradiction(&state)) {
                Some(reason) => Err(reason),
                None => Ok(Allowed { actions, state }),
            }
        })
    }

    pub(super) fn has_results(&self) -> bool {
        !self.results.is_empty()
    }

    /// The actions of the first alternative in `state`, up to one that the model refuses.
    pub(super) fn first_actions(&self, rules: &Rules<S>, state: &S::State) -> Vec<S::Action> {
        self.alternatives[0].actions(rules, state)
    }

    /// The text of this step, if it takes `actions`.
    pub(super) fn label(&self, actions: &[S::Action]) -> String {
        let texts = Vec::from_iter(actions.iter().map(|action| format!("{action:?}")));
        let mut label = if texts.is_empty() { "a read".to_owned() } else { texts.join(", then ") };
        for (result, _) in &self.results {
            label += &format!(" returns {result}");
        }
        label
    }
}
