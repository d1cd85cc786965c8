//! A world whose machines ask for choices, and read a clock.
//!
//! ```
//! use quorate::prelude::*;
//!
#![doc = include_str!("../../../snippets/election.rs")]
//!
//! quorate::test::complete(World::of::<Candidate>(2).crashes(1).choices().claim(one_leader));
//! ```
//!
//! # Design
//!
//! [`Scope`], [`Event`] and [`Observation`](super::Observation) are exhaustive, so they cannot grow. An
//! [`ExtendedWorld`] wraps a [`WorldModel`]. It has the same states, so claims, bounds and ghosts read them as usual.
//!
//! | an extension's | goes into | for a clock | for a further fault, such as a reverted disk |
//! |---|---|---|---|
//! | bounds | a builder method | [`Scope::clock`] | its budget |
//! | steps | [`ExtendedEvent`], which is not exhaustive | `Tick` | a variant that edits the node, then crashes it |
//! | state | a private part of the node, absent in a plain world | the ticks so far | the earlier disks |
//! | observations | provided methods of `Ghost` and `Refines` | [`Ghost::observe_tick`] | the lost writes |
//!
//! **A choice is part of its event.** The world puts the answers into the node, takes the plain event, and removes
//! them again. The step cache is keyed by the node, so it tells answers and clock readings apart. To list the
//! outcomes of an event, the world runs it with the answer 0 to every choice, sees what was asked, and counts up.
//! A first start that chooses or has outputs is always a step of the run.
//!
//! **Reductions.** Symmetry works, because a clock moves with its node. Dead messages are kept, because the local
//! transition graph has neither ticks nor choices.

mod choices;
mod clock;
mod spec;

pub use clock::Clock;

use super::{
    Checkable, Event, Ghost, Node, Scope, Shared, World, WorldModel, inputs::Inputs, interner::Part,
};
use quorate_machine::{Machine, NodeId};
use quorate_spec::Claims;
use serde::{Deserialize, Serialize};
use stateright::Model;
use std::fmt;

/// A world with choices, and perhaps a clock. [`Scope::choices`] and [`Scope::clock`] build one.
#[must_use = "nothing is checked until the world is searched, as by `quorate::test::complete`"]
pub struct ExtendedWorld<M: Checkable, G: Ghost<M> = ()> {
    pub(crate) plain: WorldModel<M, G>,
    clock: Option<Clock>,
    claims: Vec<AddClaims<Self>>,
}

type AddClaims<W> = Box<dyn Fn(&mut Claims<W>) + Send + Sync>;

/// One thing that happens in an [`ExtendedWorld`].
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound = "")]
#[non_exhaustive]
pub enum ExtendedEvent<M: Machine> {
    /// An event of a plain world.
    Plain {
        /// The event.
        event: Event<M>,
        /// The answer to each choice that the machine asks for in this event, in order.
        choices: Vec<usize>,
    },
    /// Time passes.
    Tick {
        /// The node whose clock advances; `None` if all clocks advance together.
        node: Option<NodeId>,
    },
}

impl<M: Machine> From<Event<M>> for ExtendedEvent<M> {
    fn from(event: Event<M>) -> Self {
        ExtendedEvent::Plain { event, choices: Vec::new() }
    }
}

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Builds a world whose machines may call [`Effects::choose`](quorate_machine::Effects::choose). Like
    /// [`Scope::world`], this comes after all other bounds.
    pub fn choices(self) -> ExtendedWorld<M, G> {
        ExtendedWorld::new(self, None)
    }

    /// Like [`Scope::choices`], and the machines may also call [`Effects::now`](quorate_machine::Effects::now).
    pub fn clock(self, clock: Clock) -> ExtendedWorld<M, G> {
        ExtendedWorld::new(self, Some(clock))
    }
}

impl<M: Checkable, G: Ghost<M>> ExtendedWorld<M, G> {
    fn new(scope: Scope<M, G>, clock: Option<Clock>) -> Self {
        let mut plain = Scope { reduced: false, ..scope }.world();
        plain.first_inputs.edit().clock = clock;
        ExtendedWorld { plain, clock, claims: Vec::new() }
    }

    /// Adds claims about the world.
    pub fn claim(mut self, claims: impl Fn(&mut Claims<Self>) + Send + Sync + 'static) -> Self {
        self.claims.push(Box::new(claims));
        self
    }

    /// See [`WorldModel::forgetting`].
    pub fn forgetting(self) -> Self {
        ExtendedWorld { plain: self.plain.forgetting(), ..self }
    }

    /// See [`WorldModel::repeats`].
    pub fn repeats(self, total: usize) -> Self {
        ExtendedWorld { plain: self.plain.repeats(total), ..self }
    }

    /// See [`WorldModel::not_assuming`].
    #[track_caller]
    pub fn not_assuming(self, kind: &'static str) -> Self {
        ExtendedWorld { plain: self.plain.not_assuming(kind), ..self }
    }

    /// The bounds of the world, apart from its clock.
    pub fn scope(&self) -> &Scope<M, G> {
        self.plain.scope()
    }

    /// A copy of `node` with edited inputs.
    fn edited(&self, node: &Node<M>, edit: &dyn Fn(&mut Inputs)) -> Shared<Node<M>> {
        let mut node = node.clone();
        edit(node.inputs.edit());
        self.plain.interner.share(Part::Node, node)
    }
}

impl<M: Checkable, G: Ghost<M>> fmt::Debug for ExtendedWorld<M, G> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("ExtendedWorld").field(&self.plain).field(&self.clock).finish()
    }
}

impl<M: Checkable, G: Ghost<M>> Model for ExtendedWorld<M, G> {
    type State = World<M, G>;
    type Action = ExtendedEvent<M>;

    fn init_states(&self) -> Vec<Self::State> {
        self.plain.init_states()
    }

    fn actions(&self, world: &Self::State, events: &mut Vec<Self::Action>) {
        self.push_outcomes(world, events);
        for node in self.tick_targets() {
            if self.may_tick(world, node) {
                events.push(ExtendedEvent::Tick { node });
            }
        }
    }

    fn next_state(&self, world: &Self::State, event: Self::Action) -> Option<Self::State> {
        match event {
            ExtendedEvent::Plain { event, choices } => self.after_event(world, event, &choices),
            ExtendedEvent::Tick { node } => self.after_tick(world, node),
        }
    }
}
