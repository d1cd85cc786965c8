//! Liveness claims: what every fair run must achieve, however long it is.

use crate::claim::{Claims, Liveness, Shape};
use crate::predicate::{Answer, StateFn};
use stateright::Model;

/// Liveness claims. They are about the runs that satisfy [`Spec::fairness`](crate::Spec::fairness), and only an
/// exhaustive search decides them. A counterexample is a *lasso*: a prefix, and a loop that repeats forever. Random runs
/// find only the counterexamples that stop.
impl<M: Model> Claims<M> {
    /// Adds the claim that every fair run reaches `goal`. The claim is vacuous, and fails, if `goal` holds in every
    /// initial state. With a trigger ([`Claims::when`]) it is the same as [`Claims::leads_to`].
    #[track_caller]
    pub fn eventually<T: Answer>(
        &mut self,
        id: &'static str,
        text: &'static str,
        goal: fn(&M, &M::State) -> T,
    ) -> &mut Self {
        self.add(id, text, Shape::Always(T::of_state(goal))).with_liveness(Some(Liveness::Eventually))
    }

    /// Adds the claim that in every fair run, whenever `premise` holds, `goal` holds then or later. The claim is
    /// vacuous, and fails, if `premise` never holds without `goal`.
    #[track_caller]
    pub fn leads_to<T: Answer>(
        &mut self,
        id: &'static str,
        text: &'static str,
        premise: StateFn<M>,
        goal: fn(&M, &M::State) -> T,
    ) -> &mut Self {
        self.eventually(id, text, goal).when(premise)
    }

    /// Adds the claim that in every fair run, `goal` holds again and again. With a trigger, the claim covers only the
    /// runs that reach it. The claim is vacuous, and fails, if `goal` is never false there.
    #[track_caller]
    pub fn always_eventually<T: Answer>(
        &mut self,
        id: &'static str,
        text: &'static str,
        goal: fn(&M, &M::State) -> T,
    ) -> &mut Self {
        self.eventually(id, text, goal).with_liveness(Some(Liveness::AlwaysEventually))
    }

    /// Adds the claim that in every fair run, `goal` holds from some point on. With a trigger, the claim covers only
    /// the runs that reach it. The claim is vacuous, and fails, if `goal` is never false there.
    #[track_caller]
    pub fn eventually_always<T: Answer>(
        &mut self,
        id: &'static str,
        text: &'static str,
        goal: fn(&M, &M::State) -> T,
    ) -> &mut Self {
        self.eventually(id, text, goal).with_liveness(Some(Liveness::EventuallyAlways))
    }
}
