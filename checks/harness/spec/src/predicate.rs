//! The predicates of claims. A predicate tests a state or a step. It may give a reason when it fails, and may
//! take an index that selects one of several claims.

use crate::closure::{Closure, ClosureAnswer};
use crate::reason::Reason;
use crate::step::Step;
use stateright::Model;

/// A predicate on one state. It is a function pointer, so a closure must not capture anything.
/// [`Claims::named`](crate::Claims::named) accepts closures that do.
pub type StateFn<M> = fn(&M, &<M as Model>::State) -> bool;

/// A predicate on one step: the state before, the action, the state after.
pub type StepFn<M> = fn(&M, &<M as Model>::State, &<M as Model>::Action, &<M as Model>::State) -> bool;

/// The return type of a predicate: `bool`, or a `Result` whose error is the reason for the failure, as a
/// `String` or a [`Reason`]. Like the truth value, the reason must be a deterministic function of the state or
/// step. A trace records it, and a replay that gives a different reason fails.
///
/// ```
/// use quorate_spec::Claims;
/// use stateright::Model;
/// struct Accounts;
/// impl Model for Accounts {
///     type State = [u32; 2];
///     type Action = ();
///     fn init_states(&self) -> Vec<[u32; 2]> { vec![[3, 4]] }
///     fn actions(&self, _: &[u32; 2], _: &mut Vec<()>) {}
///     fn next_state(&self, _: &[u32; 2], _: ()) -> Option<[u32; 2]> { None }
/// }
/// fn total(_: &Accounts, [one, other]: &[u32; 2]) -> Result<(), String> {
///     if one + other == 7 { Ok(()) } else { Err(format!("{one} and {other} make {}", one + other)) }
/// }
///
/// let mut claims = Claims::default();
/// claims.always("total", "nothing is lost", total);
/// let claim = claims.as_slice()[0];
/// assert_eq!(claim.why(&Accounts, &[3, 3]), Some("3 and 3 make 6".into()));
/// ```
pub trait Answer: Sized {
    /// Wraps a state predicate that returns this type.
    fn of_state<M: Model>(says: fn(&M, &M::State) -> Self) -> OfState<M>;

    /// Wraps a step predicate that returns this type.
    fn of_step<M: Model>(says: fn(&M, &M::State, &M::Action, &M::State) -> Self) -> OfStep<M>;

    /// Wraps a predicate on a [`Step`] that returns this type.
    fn of_whole_step<M: Model>(says: fn(&Step<M>) -> Self) -> OfStep<M>;
}

impl Answer for bool {
    fn of_state<M: Model>(says: fn(&M, &M::State) -> bool) -> OfState<M> {
        OfState(InState::Plain(says))
    }

    fn of_step<M: Model>(says: fn(&M, &M::State, &M::Action, &M::State) -> bool) -> OfStep<M> {
        OfStep(InStep::Plain(says))
    }

    fn of_whole_step<M: Model>(says: fn(&Step<M>) -> Self) -> OfStep<M> {
        OfStep(InStep::Whole(says))
    }
}

impl Answer for Result<(), String> {
    fn of_state<M: Model>(says: fn(&M, &M::State) -> Self) -> OfState<M> {
        OfState(InState::Why(says))
    }

    fn of_step<M: Model>(says: fn(&M, &M::State, &M::Action, &M::State) -> Self) -> OfStep<M> {
        OfStep(InStep::Why(says))
    }

    fn of_whole_step<M: Model>(says: fn(&Step<M>) -> Self) -> OfStep<M> {
        OfStep(InStep::WholeWhy(says))
    }
}

impl Answer for Result<(), Reason> {
    fn of_state<M: Model>(says: fn(&M, &M::State) -> Self) -> OfState<M> {
        OfState(InState::Reason(says))
    }

    fn of_step<M: Model>(says: fn(&M, &M::State, &M::Action, &M::State) -> Self) -> OfStep<M> {
        OfStep(InStep::Reason(says))
    }

    fn of_whole_step<M: Model>(says: fn(&Step<M>) -> Self) -> OfStep<M> {
        OfStep(InStep::WholeReason(says))
    }
}

/// A predicate on one state. It may give the reason why it does not hold, and it may carry an index (see
/// [`OfState::at`]).
pub struct OfState<M: Model>(InState<M>);

enum InState<M: Model> {
    Plain(StateFn<M>),
    Why(fn(&M, &M::State) -> Result<(), String>),
    Reason(fn(&M, &M::State) -> Result<(), Reason>),
    At(usize, StateAtFn<M>),
    Closure(&'static Closure, fn(&Closure, &M, &M::State) -> Evaluation),
}

/// A predicate on one step. It may give the reason why it does not hold, and it may carry an index (see
/// [`OfStep::at`]).
pub struct OfStep<M: Model>(InStep<M>);

enum InStep<M: Model> {
    Plain(StepFn<M>),
    Why(StepWhyFn<M, String>),
    Reason(StepWhyFn<M, Reason>),
    Whole(fn(&Step<M>) -> bool),
    WholeWhy(fn(&Step<M>) -> Result<(), String>),
    WholeReason(fn(&Step<M>) -> Result<(), Reason>),
    Explained(StepFn<M>, ExplainFn<M>),
    At(usize, StepAtFn<M>),
    Closure(&'static Closure, fn(&Closure, &Step<M>) -> Evaluation),
}

/// `Err` where a predicate does not hold, with the reason if there is one.
type Evaluation = Result<(), Option<Reason>>;

/// A step predicate that returns a reason when it fails.
type StepWhyFn<M, R> =
    fn(&M, &<M as Model>::State, &<M as Model>::Action, &<M as Model>::State) -> Result<(), R>;

/// A function that computes the reason why a step predicate fails.
type ExplainFn<M> =
    fn(&M, &<M as Model>::State, &<M as Model>::Action, &<M as Model>::State) -> Option<Reason>;

/// A state predicate that takes an index: `Err` where it does not hold, with the reason if there is one.
pub type StateAtFn<M> = fn(&M, &<M as Model>::State, usize) -> Result<(), Option<Reason>>;

/// A step predicate that takes an index: `Err` where it does not hold, with the reason if there is one.
pub type StepAtFn<M> = fn(
    &M,
    &<M as Model>::State,
    &<M as Model>::Action,
    &<M as Model>::State,
    usize,
) -> Result<(), Option<Reason>>;

impl<M: Model> OfState<M> {
    pub(crate) fn closure<T: ClosureAnswer, F>(holds: F) -> Self
    where
        F: Fn(&M, &M::State) -> T + Send + Sync + 'static,
    {
        let closure = Closure::leak(holds, T::GIVES_REASON);
        OfState(InState::Closure(closure, |closure, model, state| {
            closure.typed::<F>()(model, state).into_result()
        }))
    }

    /// A predicate that is called with `index`. A model that wraps another model's claims uses it: a single function
    /// evaluates all of them, and the index selects the claim.
    pub fn at(index: usize, says: StateAtFn<M>) -> Self {
        OfState(InState::At(index, says))
    }

    /// Whether the predicate holds.
    #[inline]
    pub fn holds(&self, model: &M, state: &M::State) -> bool {
        match self.0 {
            InState::Plain(holds) => holds(model, state),
            InState::Why(says) => says(model, state).is_ok(),
            InState::Reason(says) => says(model, state).is_ok(),
            InState::At(index, says) => says(model, state, index).is_ok(),
            InState::Closure(closure, call) => call(closure, model, state).is_ok(),
        }
    }

    /// The reason why the predicate does not hold, if it gives one.
    pub fn why(&self, model: &M, state: &M::State) -> Option<Reason> {
        match self.0 {
            InState::Plain(_) => None,
            InState::Why(says) => says(model, state).err().map(Reason::from),
            InState::Reason(says) => says(model, state).err(),
            InState::At(index, says) => says(model, state, index).err().flatten(),
            InState::Closure(closure, call) => call(closure, model, state).err().flatten(),
        }
    }

    pub(crate) fn gives_reason(&self) -> bool {
        match self.0 {
            InState::Plain(_) | InState::At(..) => false,
            InState::Closure(closure, _) => closure.gives_reason,
            _ => true,
        }
    }

    /// The underlying function pointer, if the predicate is a plain function that returns `bool`.
    pub fn as_fn(&self) -> Option<StateFn<M>> {
        match self.0 {
            InState::Plain(holds) => Some(holds),
            InState::Why(_) | InState::Reason(_) | InState::At(..) | InState::Closure(..) => None,
        }
    }
}

impl<M: Model> OfStep<M> {
    pub(crate) fn closure<T: ClosureAnswer, F>(holds: F) -> Self
    where
        F: Fn(&Step<M>) -> T + Send + Sync + 'static,
    {
        let closure = Closure::leak(holds, T::GIVES_REASON);
        OfStep(InStep::Closure(closure, |closure, step| closure.typed::<F>()(step).into_result()))
    }

    /// Creates a predicate whose failure reason is computed by a separate function, `why`. Use it if the reason
    /// is expensive to compute: a search calls only `holds`.
    pub fn explained(holds: StepFn<M>, why: ExplainFn<M>) -> Self {
        OfStep(InStep::Explained(holds, why))
    }

    pub(crate) fn gives_reason(&self) -> bool {
        match self.0 {
            InStep::Plain(_) | InStep::Whole(_) | InStep::At(..) => false,
            InStep::Closure(closure, _) => closure.gives_reason,
            _ => true,
        }
    }

    /// Like [`OfState::at`], for steps.
    pub fn at(index: usize, says: StepAtFn<M>) -> Self {
        OfStep(InStep::At(index, says))
    }

    /// Whether the predicate holds.
    #[inline]
    pub fn holds(&self, model: &M, before: &M::State, action: &M::Action, after: &M::State) -> bool {
        let step = || Step { model, before, event: action, after };
        match self.0 {
            InStep::Plain(holds) | InStep::Explained(holds, _) => holds(model, before, action, after),
            InStep::Why(says) => says(model, before, action, after).is_ok(),
            InStep::Reason(says) => says(model, before, action, after).is_ok(),
            InStep::Whole(holds) => holds(&step()),
            InStep::WholeWhy(says) => says(&step()).is_ok(),
            InStep::WholeReason(says) => says(&step()).is_ok(),
            InStep::At(index, says) => says(model, before, action, after, index).is_ok(),
            InStep::Closure(closure, call) => call(closure, &step()).is_ok(),
        }
    }

    /// The reason why the predicate does not hold, if it gives one.
    pub fn why(&self, model: &M, before: &M::State, action: &M::Action, after: &M::State) -> Option<Reason> {
        let step = Step { model, before, event: action, after };
        match self.0 {
            InStep::Plain(_) | InStep::Whole(_) => None,
            InStep::Why(says) => says(model, before, action, after).err().map(Reason::from),
            InStep::Reason(says) => says(model, before, action, after).err(),
            InStep::WholeWhy(says) => says(&step).err().map(Reason::from),
            InStep::WholeReason(says) => says(&step).err(),
            InStep::Explained(holds, why) => {
                if holds(model, before, action, after) {
                    None
                } else {
                    why(model, before, action, after)
                }
            }
            InStep::At(index, says) => says(model, before, action, after, index).err().flatten(),
            InStep::Closure(closure, call) => call(closure, &step).err().flatten(),
        }
    }
}

/// Implements `Clone` and `Copy` without the bound on `M` that `derive` would add.
macro_rules! copied {
    ($($type:ident),*) => {
        $(
            impl<M: Model> Clone for $type<M> {
                fn clone(&self) -> Self {
                    *self
                }
            }
            impl<M: Model> Copy for $type<M> {}
        )*
    };
}
copied!(OfState, InState, OfStep, InStep);

pub(crate) use copied;
