//! Defines what counts as an initial state, a step, the boundary and a terminal state (an *end*). Searches,
//! random runs, lockstep, shrinking, replay, the explorer and exported tests all share these definitions.
//!
//! * An initial state is one that [`Model::init_states`] lists and that lies within the boundary. Its number is its
//!   index in that list; states outside the boundary are counted.
//! * A step is an enabled action (one that [`Model::actions`] lists) whose next state is within the boundary.
//! * A step that would leave the boundary is not taken, and is not reported as a finding.
//! * An end is a state without successors, ignoring faults, which need not happen ([`Spec::is_fault`]), and steps
//!   that change nothing. A state with an action that leaves the boundary is not an end: the run
//!   could continue, and only the bounds stop the search.
//!
//! ```
//! use quorate::steps::{self, Attempt};
//! use quorate_spec::{Claims, Kind, Spec};
//! use stateright::Model;
//!
//! /// Counts by one, and is examined up to 3.
//! struct Count;
//! impl Model for Count {
//!     type State = u8;
//!     type Action = ();
//!     fn init_states(&self) -> Vec<u8> { vec![9, 0] }
//!     fn actions(&self, _: &u8, actions: &mut Vec<()>) { actions.push(()) }
//!     fn next_state(&self, n: &u8, _: ()) -> Option<u8> { Some(n + 1) }
//!     fn within_boundary(&self, n: &u8) -> bool { *n <= 3 }
//! }
//! impl Spec for Count {
//!     fn kinds(&self) -> Vec<Kind> { vec![Kind("count")] }
//!     fn kind(&self, _: &()) -> Kind { Kind("count") }
//!     fn claims(&self, _: &mut Claims<Count>) {}
//! }
//! assert_eq!(steps::initial(&Count), [(1, 0)], "9 is outside");
//! assert_eq!(steps::take(&Count, &2, ()), Some(3));
//! assert_eq!(steps::attempt(&Count, &3, ()), Attempt::Outside(4));
//! assert!(!steps::is_end(&Count, &3), "only the boundary stops the run here");
//! ```

pub(crate) mod faults;
pub(crate) mod fingerprint;
pub(crate) mod minimise;
pub(crate) mod random;

use crate::steps::fingerprint::fingerprint;
use quorate_spec::Spec;
use stateright::Model;
use std::hash::Hash;

/// The result of trying an action.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Attempt<S> {
    /// The model ignores the action: `next_state` returned `None`.
    Ignored,
    /// The action leads to this state, which is outside the boundary, so the step is not taken.
    Outside(S),
    /// The action leads to this state.
    To(S),
}

/// The initial states, each with its index in the model's own list.
pub fn initial<M: Model>(model: &M) -> Vec<(usize, M::State)> {
    let mut within = Vec::new();
    for (index, state) in model.init_states().into_iter().enumerate() {
        if model.within_boundary(&state) {
            within.push((index, state));
        }
    }
    within
}

/// The initial state at `index` of the model's own list; `None` if there is none, or if it is outside the boundary.
pub fn initial_at<M: Model>(model: &M, index: usize) -> Option<M::State> {
    model.init_states().into_iter().nth(index).filter(|state| model.within_boundary(state))
}

/// Tries `action` in `state`.
#[inline]
pub fn attempt<M: Model>(model: &M, state: &M::State, action: M::Action) -> Attempt<M::State> {
    match model.next_state(state, action) {
        None => Attempt::Ignored,
        Some(next) if model.within_boundary(&next) => Attempt::To(next),
        Some(next) => Attempt::Outside(next),
    }
}

/// The state after `action`; `None` if the model ignores the action or the state is outside the boundary.
#[inline]
pub fn take<M: Model>(model: &M, state: &M::State, action: M::Action) -> Option<M::State> {
    match attempt(model, state, action) {
        Attempt::To(next) => Some(next),
        Attempt::Ignored | Attempt::Outside(_) => None,
    }
}

/// The actions enabled in `state`, in the model's order.
pub fn offers<M: Model>(model: &M, state: &M::State) -> Vec<M::Action> {
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    actions
}

/// Whether `state` is terminal: it has no successors, apart from faults and stutters.
///
/// This function cannot compare states, so it recognises a self-loop only by [`Spec::is_same`] or
/// [`Spec::is_stutter`]. Worlds and refinements implement both.
pub fn is_end<M: Spec>(model: &M, state: &M::State) -> bool {
    is_end_by(model, state, |_, _| false)
}

/// Whether two states are known to be equal.
pub(crate) type Same<S> = fn(&S, &S) -> bool;

/// The [`Same`] of states that implement `Hash`.
pub(crate) fn same_hash<S: Hash>(one: &S, other: &S) -> bool {
    fingerprint(one) == fingerprint(other)
}

pub(crate) fn is_self_loop<M: Spec>(
    model: &M,
    before: &M::State,
    after: &M::State,
    is_same: Same<M::State>,
) -> bool {
    model.is_stutter(before, after) || model.is_same(before, after) || is_same(before, after)
}

/// Like [`is_end`], and also recognises a self-loop by `is_same`.
pub(crate) fn is_end_by<M: Spec>(model: &M, state: &M::State, is_same: Same<M::State>) -> bool {
    let offers = offers(model, state).into_iter().filter(|action| !model.is_fault(action));
    let changes = |action| {
        model.next_state(state, action).is_some_and(|next| !is_self_loop(model, state, &next, is_same))
    };
    !offers.into_iter().any(changes)
}

/// Maps `items` with `convert`. This is instantiated for every model, and a loop compiles several times faster than
/// `collect`.
pub(crate) fn converted<T, U>(items: Vec<T>, convert: fn(T) -> U) -> Vec<U> {
    let mut all = Vec::with_capacity(items.len());
    for item in items {
        all.push(convert(item));
    }
    all
}
