//! Liveness claims: what every fair run must achieve, however long it is.

use crate::claim::{Claims, Shape};
use crate::predicate::{Answer, StateFn};
use stateright::Model;

/// The form of a liveness claim. The claim's predicate is its *goal*, and its trigger is its *premise*.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Liveness {
    /// The goal holds in some state of the run: `<>goal` in TLA+.
    Eventually,
    /// Whenever the premise holds, the goal holds then or later: `premise ~> goal`.
    LeadsTo,
    /// Once the premise has held, the goal holds again and again: `[]<>goal`.
    AlwaysEventually,
    /// Once the premise has held, the goal holds from some point on: `<>[]goal`.
    EventuallyAlways,
}

impl Liveness {
    /// The name of the form in reports and traces, such as `leads to`.
    pub fn name(self) -> &'static str {
        match self {
            Liveness::Eventually => "eventually",
            Liveness::LeadsTo => "leads to",
            Liveness::AlwaysEventually => "always eventually",
            Liveness::EventuallyAlways => "eventually always",
        }
    }
}

/// Liveness claims. They are about the runs that satisfy [`Spec::fairness`](crate::Spec::fairness), and only an
/// exhaustive search evaluates them. A counterexample is a *lasso*: a prefix, and a loop that repeats forever.
impl<M: Model> Claims<M> {
    /// Adds the claim that every fair run reaches `goal`. With a trigger ([`Claims::when`]) it is the same as
    /// [`Claims::leads_to`].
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
    /// vacuous, and fails, if `premise` holds in no reachable state.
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
    /// runs that reach it.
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
    /// the runs that reach it.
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
