//! A counterexample, as the function that gives its reason sees it.

use crate::closure::Closure;
use crate::step::Step;
use stateright::Model;
use std::fmt::Display;

/// A run that violates a claim in its last state, or by its last step. See [`Claims::because`](crate::Claims::because).
pub struct Violation<'a, M: Model> {
    /// The model.
    pub model: &'a M,
    /// The last state. For a liveness claim, this is a state of the loop in which the goal does not hold.
    pub last: &'a M::State,
    earlier: &'a [&'a M::State],
    action: Option<&'a M::Action>,
    /// Whether the states begin with the initial one, so that their positions are step numbers.
    is_whole: bool,
}

/// A function that gives the reason for a violation.
pub type ReasonFn<M> = fn(&Violation<M>) -> Option<String>;

pub(crate) enum Explainer<M: Model> {
    Own(ReasonFn<M>),
    Closure(&'static Closure, fn(&Closure, &Violation<M>) -> Option<String>),
    At(usize, fn(&Violation<M>, usize) -> Option<String>),
}

crate::predicate::copied!(Explainer);

impl<'a, M: Model> Violation<'a, M> {
    /// The run through `states`, from the initial state on, whose last step takes `action`.
    ///
    /// # Panics
    /// If `states` is empty.
    pub fn new(model: &'a M, states: &'a [&'a M::State], action: Option<&'a M::Action>) -> Self {
        let (last, earlier) = states.split_last().expect("expected at least one state");
        Violation { model, last, earlier, action, is_whole: true }
    }

    /// The end of a run whose earlier states are unknown.
    pub(crate) fn end(model: &'a M, states: &'a [&'a M::State], action: Option<&'a M::Action>) -> Self {
        Violation { is_whole: false, ..Violation::new(model, states, action) }
    }

    /// The same run in another model, which has one of `states` for each of [`Violation::states`].
    pub fn in_model<'b, N: Model>(
        &self,
        model: &'b N,
        states: &'b [&'b N::State],
        action: Option<&'b N::Action>,
    ) -> Violation<'b, N> {
        Violation { is_whole: self.is_whole, ..Violation::new(model, states, action) }
    }

    /// All states, oldest first.
    pub fn states(&self) -> Vec<&'a M::State> {
        [self.earlier, &[self.last]].concat()
    }

    /// The last step; `None` if the run has no step.
    pub fn step(&self) -> Option<Step<'a, M>> {
        Some(Step { model: self.model, before: self.earlier.last()?, event: self.action?, after: self.last })
    }

    /// When `fact` last became true: `at step 12`, or `at the start`. It is `earlier` if the run does not show that.
    pub fn when(&self, fact: impl Fn(&M::State) -> bool) -> String {
        self.onset(&fact)
    }

    /// Not generic over the fact, so that it is compiled once for each model.
    fn onset(&self, fact: &dyn Fn(&M::State) -> bool) -> String {
        let (mut onset, mut held) = (None, false);
        for (step, state) in self.states().into_iter().enumerate() {
            let holds = fact(state);
            if holds && !held {
                onset = Some(step);
            }
            held = holds;
        }
        match (onset, self.is_whole) {
            (Some(0), true) => "at the start".to_owned(),
            (Some(step), true) => format!("at step {step}"),
            (Some(1..), false) => "in this step".to_owned(),
            _ => "earlier".to_owned(),
        }
    }

    /// The reason of [`agreement`](crate::property::agreement), with steps: `slot 0 was decided as x at step 12 and as y
    /// at step 24`. `decisions` lists the keys and values of a state.
    pub fn disagreement<K, V, I>(&self, noun: &str, decisions: impl Fn(&'a M::State) -> I) -> Option<String>
    where
        K: Ord + Display,
        V: PartialEq + Display,
        I: IntoIterator<Item = (K, V)>,
    {
        let (key, one, other) = crate::property::conflict(decisions(self.last))?;
        let states = self.states();
        let mut both = [one, other].map(|value| {
            let is_decided = |state| decisions(state).into_iter().any(|it| it.0 == key && it.1 == value);
            (states.iter().rposition(|state| !is_decided(state)).map_or(0, |step| step + 1), value)
        });
        both.sort_by_key(|(step, _)| *step);
        let [one, other] = both.map(|(step, value)| match step {
            _ if !self.is_whole => value.to_string(),
            0 => format!("{value} at the start"),
            _ => format!("{value} at step {step}"),
        });
        Some(format!("{noun} {key} was decided as {one} and as {other}"))
    }
}
