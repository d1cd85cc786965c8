//! Checks a stateright model as it is: with its own `properties()`, and with traces, the explorer and the command line.
//!
//! ```
//! use quorate::prelude::*;
//! use quorate::stateright::Property;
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
//!     fn properties(&self) -> Vec<Property<Self>> {
//!         vec![Property::always("bounded", |_, free| *free <= 3)]
//!     }
//! }
//!
//! // In place of `Seats.checker().spawn_bfs().join().assert_properties()`:
//! Adapter::new(Seats).assert_properties();
//! ```
//!
//! In the repository, `docs/check/existing-code.md` says where the verdicts differ from stateright's.
//!
//! | file | contents |
//! |---|---|
//! | `spec.rs` | the adapter as a [`Model`] and a [`Spec`](quorate_spec::Spec) |
//! | `state.rs` | the state, which adds `Eq` |
//! | `actors.rs` | the kinds, faults and diagrams of an actor model |
//! | `text.rs` | names and labels, taken from `Debug` output |
//! | `run.rs` | the adapter as a check, a test and a program |
//!
//! # Comparing state counts with stateright
//!
//! The two checkers stop at different points after a violation. Compare their state counts only if at least one
//! `always` property holds, which makes both search all states. With symmetry, the counts are equal only if all
//! permutations of a state have the same representative.

mod actors;
mod run;
mod spec;
mod state;
mod text;

pub use state::State;

use crate::engine::{Limits, fingerprint};
use crate::trace::export::RustModel;
use crate::user_code::stated;
use actors::Drawing;
use quorate_spec::{Claim, Fairness, Kind};
use stateright::{Model, Representative};
use std::fmt::Debug;
use std::hash::Hash;
use std::panic::Location;
use std::sync::atomic::AtomicBool;

type StateFn<M, T> = fn(&<M as Model>::State) -> T;
type ActionFn<M, T> = fn(&<M as Model>::Action) -> T;

/// A stateright model, with the settings of its check.
///
/// Create it with [`Adapter::new`], or with [`Adapter::actors`] for an `ActorModel`. Run it with
/// [`assert_properties`](Adapter::assert_properties), [`main`](Adapter::main) or [`serve`](Adapter::serve), or add it
/// to a [`Registry`](crate::registry::Registry). It is also a [`Spec`](quorate_spec::Spec), so every other kind of
/// check accepts it.
#[must_use = "nothing is checked until `assert_properties`, `main` or `serve` is called"]
pub struct Adapter<M: Model> {
    model: M,
    name: String,
    /// The model's properties.
    claims: Vec<Claim<M>>,
    /// The call that created the adapter. It stands for the source location of the properties.
    place: &'static Location<'static>,
    hash: StateFn<M, u128>,
    /// Whether the `Debug` output of a state is part of its identity.
    hashes_debug: bool,
    kind: ActionFn<M, Kind>,
    is_fault: ActionFn<M, bool>,
    owner: ActionFn<M, Option<u64>>,
    fairness: Vec<Fairness>,
    /// The kinds that [`Adapter::assume`] names, each with whether an action had it. A misspelt kind is never seen.
    assumed: Vec<(Kind, AtomicBool)>,
    representative: Option<StateFn<M, M::State>>,
    /// `None` unless the adapter was created by [`Adapter::actors`].
    drawing: Option<Drawing<M>>,
    limits: Limits,
    rust: Option<RustModel>,
    /// The source of an equivalent adapter of `model()`; `None` if a setting cannot be written as source.
    expression: Option<String>,
}

impl<M> Adapter<M>
where
    M: Model,
    M::State: Debug + Hash,
    M::Action: Debug,
{
    /// Adapts any model. The kind of an action is the name of its enum variant, or else `step`.
    #[track_caller]
    pub fn new(model: M) -> Self {
        Adapter {
            name: text::name_of::<M>(),
            claims: stated::properties(&model).as_slice().to_vec(),
            model,
            place: Location::caller(),
            hash: fingerprint,
            hashes_debug: false,
            kind: |action| text::kind_of(action),
            is_fault: |_| false,
            owner: |_| None,
            fairness: Vec::new(),
            assumed: Vec::new(),
            representative: None,
            drawing: None,
            limits: Limits::default(),
            rust: None,
            expression: Some("quorate::adapter::Adapter::new(model())".to_owned()),
        }
    }

    /// The adapted model.
    pub fn model(&self) -> &M {
        &self.model
    }

    /// Sets the model's name on the command line and in traces. The default comes from the type of the model, or of
    /// its actors.
    pub fn named(mut self, name: &str) -> Self {
        name.clone_into(&mut self.name);
        self
    }

    /// Searches one state for each representative, like stateright's `symmetry`. See [`Adapter::symmetry_fn`].
    pub fn symmetry(self) -> Self
    where
        M::State: Representative,
    {
        self.symmetry_fn(Representative::representative)
    }

    /// Searches one state for each value of `representative`, which must return a permutation of its argument.
    /// Traces are runs of the unreduced model. A model with an `eventually` property is not reduced.
    ///
    /// The check fails if it finds two states with one representative that the properties tell apart, at once or
    /// after one step.
    pub fn symmetry_fn(mut self, representative: fn(&M::State) -> M::State) -> Self {
        self.representative = Some(representative);
        self
    }

    /// Sets limits on states, depth, time or memory. A search that a limit cuts does not pass.
    pub fn limits(mut self, limits: Limits) -> Self {
        self.limits = limits;
        self
    }

    /// Tells states apart by their `Debug` output as well as their `Hash`. This is slow, but needs no change to a
    /// model whose `Hash` omits part of the state, as that of two adjacent `HashableHashSet`s does.
    pub fn hash_debug(mut self) -> Self {
        self.hashes_debug = true;
        self.with_source(".hash_debug()")
    }

    /// Declares which actions are faults. A fault need not happen, so a run may end where only faults are enabled.
    pub fn faults(mut self, is_fault: fn(&M::Action) -> bool) -> Self {
        self.is_fault = is_fault;
        self.expression = None;
        self
    }

    /// Adds a fairness assumption, under which `eventually` properties are checked. [`Fairness::progress`] is always
    /// assumed. The check fails if no action has a kind that `fairness` names.
    pub fn assume(mut self, fairness: Fairness) -> Self {
        self.assumed.extend(fairness.kinds().iter().map(|kind| (*kind, AtomicBool::new(false))));
        self.fairness.push(fairness);
        self.expression = None;
        self
    }

    /// Sets the number by which [`Fairness::per`] tells actions apart, such as that of the node that acts.
    pub fn owners(mut self, owner: fn(&M::Action) -> Option<u64>) -> Self {
        self.owner = owner;
        self.expression = None;
        self
    }

    /// Sets the Rust source of exported tests: the `use` lines, and an expression that builds this adapter. By
    /// default, an exported test calls a function that you provide, and a comment in the test names it.
    pub fn rust(mut self, uses: &str, expression: &str) -> Self {
        self.rust = Some(RustModel { uses: uses.to_owned(), expression: expression.to_owned() });
        self
    }

    /// Appends a method call to the source of the adapter.
    fn with_source(mut self, call: &str) -> Self {
        self.expression = self.expression.map(|expression| expression + call);
        self
    }

    /// The fingerprint that identifies a state of the model.
    fn key(&self, state: &M::State) -> u128 {
        let hash = (self.hash)(state);
        if self.hashes_debug { fingerprint(&(hash, text::canonical_debug(state))) } else { hash }
    }
}
