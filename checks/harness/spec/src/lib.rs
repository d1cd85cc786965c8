//! Everything that a model needs from the harness.
//!
//! A model is a [`stateright::Model`] that also states its properties ([`Spec::claims`]) and sorts its actions into
//! [`Kind`]s, so that a search can report kinds that were never taken. The crate does not depend on the search engine:
//! stateright can check the same model as a second opinion.
//!
//! ```
//! use quorate_spec::{Claims, Kind, Spec};
//! use stateright::Model;
//!
//! /// Three seats, of which a buyer takes one or two.
//! struct Seats;
//!
//! impl Model for Seats {
//!     type State = u8;
//!     type Action = u8;
//!
//!     fn init_states(&self) -> Vec<u8> { vec![3] }
//!     fn actions(&self, _: &u8, wanted: &mut Vec<u8>) { wanted.extend([1, 2]) }
//!     fn next_state(&self, free: &u8, wanted: u8) -> Option<u8> { free.checked_sub(wanted) }
//! }
//!
//! impl Spec for Seats {
//!     fn kinds(&self) -> Vec<Kind> { vec![Kind("buy")] }
//!     fn kind(&self, _: &u8) -> Kind { Kind("buy") }
//!     fn claims(&self, claims: &mut Claims<Self>) {
//!         claims.always("bounded", "at most three seats are free", |_, free| *free <= 3);
//!         claims.always_step("fewer", "each sale takes a seat", |_, before, _, after| after < before);
//!         claims.sometimes("last", "one seat is left", |_, free| *free == 1);
//!         claims.at_end("sold", "every seat is sold", |_, free| *free == 0);
//!     }
//! }
//! ```

use stateright::Model;

mod because;
mod claim;
mod closure;
mod diagram;
mod fairness;
#[doc(hidden)]
pub mod hooks;
mod kinds;
mod liveness;
mod named;
mod predicate;
pub mod property;
mod reason;
mod remarks;
pub mod set;
mod step;
#[doc(hidden)]
pub mod temporal;
mod tier;
mod violation;
pub mod words;
pub use claim::{Claim, Claims, Liveness, Shape, Trigger, Truth};
pub use closure::ClosureAnswer;
pub use diagram::{Actor, Diagram, DiagramMessage, short};
pub use fairness::Fairness;
#[doc(hidden)]
pub use kinds::equality;
pub use named::{AddedClaim, NamedClaim};
pub use predicate::{Answer, OfState, OfStep, StateAtFn, StateFn, StepAtFn, StepFn};
pub use reason::Reason;
pub use remarks::{Bound, Demand, Gap, Need, Reduction, Remarks};
pub use step::{Observable, Step};
pub use tier::Tier;
pub use violation::{ReasonFn, Violation};

/// A category of actions, usually named as in the protocol's paper, such as `Prepare`. Coverage is counted per
/// kind.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Kind(pub &'static str);

impl std::fmt::Display for Kind {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.0)
    }
}

/// The result of [`Spec::again`], which translates an action from another run to the equivalent action in a
/// given state.
#[derive(Clone, Debug)]
pub enum Counterpart<A> {
    /// The model cannot tell, so the caller must search the enabled actions for an equivalent one.
    Look,
    /// The action is not enabled.
    Gone,
    /// The corresponding action, which is enabled.
    Here(A),
}

/// A model with its claims.
///
/// ```
/// use quorate_spec::{Claims, Kind, Spec}; // `quorate::prelude` exports all four names
/// use stateright::Model;
///
/// /// A lock for two clients. The state is the client that holds it.
/// struct Lock;
///
/// #[derive(Clone, PartialEq, Debug)]
/// enum Action { Acquire(u8), Release }
///
/// impl Model for Lock {
///     type State = Option<u8>;
///     type Action = Action;
///
///     fn init_states(&self) -> Vec<Option<u8>> { vec![None] }
///
///     fn actions(&self, holder: &Option<u8>, actions: &mut Vec<Action>) {
///         match holder {
///             None => actions.extend([Action::Acquire(0), Action::Acquire(1)]),
///             Some(_) => actions.push(Action::Release),
///         }
///     }
///
///     fn next_state(&self, _: &Option<u8>, action: Action) -> Option<Option<u8>> {
///         match action {
///             Action::Acquire(client) => Some(Some(client)),
///             Action::Release => Some(None),
///         }
///     }
/// }
///
/// impl Spec for Lock {
///     fn kinds(&self) -> Vec<Kind> { vec![Kind("Acquire"), Kind("Release")] }
///
///     fn kind(&self, action: &Action) -> Kind {
///         match action {
///             Action::Acquire(_) => Kind("Acquire"),
///             Action::Release => Kind("Release"),
///         }
///     }
///
///     fn claims(&self, claims: &mut Claims<Self>) {
///         claims.always_step("released", "the lock is free between two holders", |_, before, _, after| {
///             before.is_none() || after.is_none()
///         });
///         claims.sometimes("second", "client 1 holds the lock", |_, holder| *holder == Some(1));
///     }
/// }
/// ```
///
/// `quorate::test::complete(Lock)` checks this model. Only the three methods above are required, and [`kinds!`] writes two of them.
pub trait Spec: Model + Sized {
    /// Every kind of action that the configured model has. A kind that no search takes is reported.
    fn kinds(&self) -> Vec<Kind>;

    /// The kind of one action.
    fn kind(&self, action: &Self::Action) -> Kind;

    /// Translates `action`, which was taken in another run, to the equivalent action in `state`. This is called
    /// when a run is shortened. Override it if the model can tell whether an action is enabled without listing
    /// all actions.
    fn again(&self, _state: &Self::State, _action: &Self::Action) -> Counterpart<Self::Action> {
        Counterpart::Look
    }

    /// Adds every property that must hold and every state that must be reachable.
    ///
    /// Checks also evaluate [`Model::properties`], except for a property that has the id and the form of a claim.
    fn claims(&self, claims: &mut Claims<Self>);

    /// The bounds of the configured model in one line, such as `3 threads, 2 writes each`. Tests print them
    /// with the result. Empty if the model has no bounds to report.
    fn bounds(&self) -> String {
        String::new()
    }

    /// Called before each search of the model. A world prepares its reductions here.
    fn before_search(&self) {}

    /// Called after each search of the model; `complete` says whether every reachable state was examined, or
    /// every state within a bound on deviations. Use it to report findings that claims cannot express.
    /// Both tests and the command line show them.
    fn after_search(&self, _complete: bool) -> Remarks {
        Remarks::default()
    }

    /// Called before random runs of the model, and before other walks that are not exhaustive.
    fn before_runs(&self) {}

    /// Called after random runs in which no claim was violated. A failure or a gap in the remarks fails the check.
    fn after_runs(&self) -> Remarks {
        Remarks::default()
    }

    /// Whether the steps execute production code, as in a world of machines, rather than a model. The output labels
    /// each check accordingly.
    fn runs_code(&self) -> bool {
        false
    }

    /// Whether the action is a fault, such as a crash. Faults are optional, so a state in which only faults are
    /// enabled is terminal, and `at_end` claims are evaluated there.
    fn is_fault(&self, _action: &Self::Action) -> bool {
        false
    }

    /// The kinds of action that a search with a bound on deviations prefers, in this order. Actions of one kind, and
    /// then those of all other kinds, keep the order of [`Model::actions`].
    fn default_order(&self) -> Vec<Kind> {
        Vec::new()
    }

    /// The assumptions under which liveness claims are checked. If there are none, [`Fairness::progress`] is assumed.
    fn fairness(&self) -> Vec<Fairness> {
        Vec::new()
    }

    /// The number of the node that takes the action, or of anything else by which [`Fairness::per`] should tell
    /// actions apart.
    fn owner(&self, _action: &Self::Action) -> Option<u64> {
        None
    }

    /// The actions that only a bound of the search disables in `state`, such as a used-up budget of retries. If one of
    /// them is fair, liveness claims are bounded, not complete. Steps that leave [`Model::within_boundary`] need not
    /// be listed.
    fn withheld(&self, _state: &Self::State) -> Vec<Self::Action> {
        Vec::new()
    }

    /// The actions whose wait begins anew when `action` is taken in `state`, such as the timers that it resets.
    /// Fairness does not force an action that is postponed again and again.
    fn postponed(&self, _state: &Self::State, _action: &Self::Action) -> Vec<Self::Action> {
        Vec::new()
    }

    /// What the engine asks of the models that the harness itself provides. A wrapper that keeps the steps of such a
    /// model returns that model's hooks.
    #[doc(hidden)]
    fn hooks(&self) -> &dyn hooks::Hooks<Self::State, Self::Action> {
        &()
    }

    /// A copy that merges states in a way that does not preserve cycles. It has all claims but the liveness claims, which
    /// must come last. A search decides the others on the copy.
    #[doc(hidden)]
    fn reduced_copy(&self) -> Option<Self> {
        None
    }

    /// What each node waits for in a state in which a run stops, one sentence each. Traces of deadlocks show this.
    fn waits(&self, _state: &Self::State) -> Vec<String> {
        Vec::new()
    }

    /// Whether `next_state` rejects every action that is not allowed.
    ///
    /// Many models leave that to `actions`, so by default a refinement check also requires each action of the code to be
    /// listed there. That takes time, and is wrong for a model that lists fewer actions than it allows in order to
    /// bound its own search.
    fn is_guarded(&self) -> bool {
        false
    }

    /// Whether two actions are the same. Refinement checks, oracles and lockstep tests use this to find an action of the
    /// code among those of the model.
    ///
    /// By default the `Debug` texts are compared, which is wrong for an action that holds a `HashSet`. [`kinds!`] changes
    /// the default to `==` if the actions have that. Without the macro, implement this as `one == other`.
    fn is_same_action(&self, one: &Self::Action, other: &Self::Action) -> bool
    where
        Self::Action: std::fmt::Debug,
    {
        self.actions_equal(one, other).unwrap_or_else(|| format!("{one:?}") == format!("{other:?}"))
    }

    /// The result of `==`, if [`kinds!`] has found that the actions have it.
    #[doc(hidden)]
    fn actions_equal(&self, _one: &Self::Action, _other: &Self::Action) -> Option<bool> {
        None
    }

    /// Whether a cheap test shows that `after` equals `before`. If so, a search skips hashing and looking up
    /// the successor. Searches and registered checks recognise a terminal state with a self-loop without this.
    fn is_stutter(&self, _before: &Self::State, _after: &Self::State) -> bool {
        false
    }

    /// Whether two states are known to be equal. Implement it as `one == other`.
    ///
    /// A state whose only steps are self-loops is an end. Searches and registered checks see that by `Eq` or `Hash`.
    /// `quorate::steps::is_end`, which the validation of logs calls, requires neither, and asks this method instead.
    fn is_same(&self, _one: &Self::State, _other: &Self::State) -> bool {
        false
    }

    /// The Rust files that define the steps, as `file!()` gives them, each after a title. Every trace links to them.
    fn step_files(&self) -> Vec<[&'static str; 2]> {
        Vec::new()
    }

    /// Why `action` is not allowed in `state`, in one sentence. A refinement check gives this as the reason when the
    /// code takes the action there. Without it, the check prints the action.
    fn refusal(&self, _state: &Self::State, _action: &Self::Action) -> Option<String> {
        None
    }

    /// What is wrong with the state `found`, in one sentence. A refinement check gives this as the reason when a step
    /// of the code leads there instead of to `expected`. Without it, the check prints the fields that differ.
    fn difference(&self, _expected: &Self::State, _found: &Self::State) -> Option<String> {
        None
    }

    /// The actors of a run that starts in `init`: the lanes of its diagram, in order.
    fn actors(&self, _init: &Self::State) -> Vec<Actor> {
        Vec::new()
    }

    /// The messages that are in flight in the initial state `init`.
    fn initial_messages(&self, _init: &Self::State) -> Vec<DiagramMessage> {
        Vec::new()
    }

    /// The diagram of the step that takes `action` from `before` to `after`. The default label is the action's
    /// `Debug` text. A trace keeps labels as they are.
    fn picture(&self, _before: &Self::State, action: &Self::Action, _after: &Self::State) -> Diagram
    where
        Self::Action: std::fmt::Debug,
    {
        Diagram { kind: self.kind(action).to_string(), label: format!("{action:?}"), ..Diagram::default() }
    }
}
