//! One step of the model that a call stands for.

use crate::refine::Specification;
use crate::validate::Rules;
use std::fmt::Debug;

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
/// let run = Oracle::new(Seats { capacity: 5 }).start();
/// // A call has sold two seats, and has returned that three are left.
/// run.call("buyer").returned_as([Witness::<Seats>::new(Action::Sell(2)).returning(3, |sold| 5 - sold)]);
/// run.finish();
/// ```
#[must_use]
pub struct Witness<S: Specification> {
    /// The alternatives. `None` leaves the state as it is.
    actions: Vec<Option<S::Action>>,
    /// Each result of the code as text, with its test.
    results: Vec<(String, Contradiction<S::State>)>,
}

/// An alternative that the model allows, and the state after it.
pub(super) struct Allowed<S: Specification> {
    pub(super) action: Option<S::Action>,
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
        let actions: Vec<_> = actions.into_iter().map(Some).collect();
        assert!(!actions.is_empty(), "expected at least one action");
        Witness { actions, results: Vec::new() }
    }

    /// The model takes no action. With [`Witness::returning`], this stands for a read.
    pub fn stutter() -> Self {
        Witness { actions: vec![None], results: Vec::new() }
    }

    /// Also allows the model to skip this step.
    pub fn optional(mut self) -> Self {
        self.actions.push(None);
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
        self.actions.iter().map(move |action| {
            let state = match action {
                Some(action) => rules.next(state, action)?,
                None => state.clone(),
            };
            match self.results.iter().find_map(|(_, contradiction)| contradiction(&state)) {
                Some(reason) => Err(reason),
                None => Ok(Allowed { action: action.clone(), state }),
            }
        })
    }

    pub(super) fn has_results(&self) -> bool {
        !self.results.is_empty()
    }

    pub(super) fn first_action(&self) -> Option<&S::Action> {
        self.actions[0].as_ref()
    }

    /// The text of this step, if it takes `action`.
    pub(super) fn label(&self, action: Option<&S::Action>) -> String {
        let mut label = action.map_or_else(|| "a read".to_owned(), |action| format!("{action:?}"));
        for (result, _) in &self.results {
            label += &format!(" returns {result}");
        }
        label
    }
}
