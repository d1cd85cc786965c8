//! A world whose machines ask for choices or read a clock, or whose disks forget.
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
//! | an extension's | goes into | for a clock | for disk faults |
//! |---|---|---|---|
//! | bounds | a builder method | [`Scope::clock`] | [`Scope::disk_faults`] |
//! | steps | [`ExtendedEvent`], which is not exhaustive | `Tick` | `CopyDisk`, `Rollback`, `StartClone` |
//! | state | a private part of the node, absent in a plain world | the ticks so far | the earlier disks |
//! | observations | provided methods of `Ghost` and `Refines` | [`Ghost::observe_tick`] | [`Ghost::observe_rollback`] |
//!
//! **A choice is part of its event.** The world puts the answers into the node, takes the plain event, and removes
//! them again. The step cache is keyed by the node, so it tells answers and clock readings apart. To list the
//! outcomes of an event, the world runs it with the answer 0 to every choice, sees what was asked, and counts up.
//! A first start that chooses or has outputs is always a step of the run.
//!
//! **Reductions.** Symmetry works, because a clock moves with its node. Dead messages are kept, because the local
//! transition graph has no ticks, choices or rollbacks.

mod choices;
mod clock;
mod clock_effect;
mod clones;
mod disks;
mod inherited;
mod spec;

pub use super::state::node::inputs::{Clock, DiskFaults};
pub use disks::Rollback;

use super::cache::interner::Part;
use super::state::node::inputs::Inputs;
use super::{Checkable, Event, Ghost, Node, Scope, Shared, World, WorldModel};
use crate::{guard::quietly, stated};
use clock_effect::ClockEffect;
use quorate_machine::{Machine, NodeId};
use quorate_spec::{Claims, Kind};
use serde::{Deserialize, Serialize};
use stateright::Model;
use std::{borrow::Cow, fmt};

/// A world with choices, a clock or disk faults. [`Scope::choices`], [`Scope::clock`] and [`Scope::disk_faults`] build
/// one.
#[must_use = "nothing is checked until the world is searched, as by `quorate::test::complete`"]
pub struct ExtendedWorld<M: Checkable, G: Ghost<M> = ()> {
    pub(crate) plain: WorldModel<M, G>,
    clock: Option<Clock>,
    clock_effect: ClockEffect,
    has_choices: bool,
    disk_faults: DiskFaults,
    mark: Option<fn(&mut M::Durable, u8)>,
    claims: Vec<AddClaims<Self>>,
}

type AddClaims<W> = Box<dyn Fn(&mut Claims<W>) + Send + Sync>;

/// An event of the plain world, after the state in which that world takes it.
type PlainStep<'w, M, G> = (Cow<'w, World<M, G>>, Event<M>);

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
    /// The synced contents of a disk are copied. No machine notices.
    CopyDisk {
        /// The owner of the disk.
        node: NodeId,
    },
    /// A node crashes, and its disk goes back to earlier contents.
    Rollback {
        /// The node that crashes.
        node: NodeId,
        /// What becomes of its disk.
        to: Rollback,
        /// The answer to each choice that the machine asks for, if it restarts at once.
        choices: Vec<usize>,
    },
    /// A second process starts from a copy of a node's disk, and sends under its id.
    StartClone {
        /// The node that is cloned.
        node: NodeId,
        /// The answer to each choice that the clone asks for.
        choices: Vec<usize>,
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
        ExtendedWorld::new(self.world(), None).choices()
    }

    /// Like [`Scope::choices`], and the machines may also call [`Effects::now`](quorate_machine::Effects::now).
    pub fn clock(self, clock: Clock) -> ExtendedWorld<M, G> {
        ExtendedWorld::new(self.world(), Some(clock)).choices()
    }

    /// Builds a world whose disks may forget synced writes. Like [`Scope::world`], this comes after all other bounds.
    pub fn disk_faults(self, faults: DiskFaults) -> ExtendedWorld<M, G> {
        self.world().disk_faults(faults)
    }
}

impl<M: Checkable, G: Ghost<M>> WorldModel<M, G> {
    /// Like [`Scope::disk_faults`], and keeps the claims of this world. Its step claims see a rollback as an
    /// [`Event::Crash`].
    pub fn disk_faults(self, faults: DiskFaults) -> ExtendedWorld<M, G> {
        ExtendedWorld::new(self, None).disk_faults(faults)
    }
}

impl<M: Checkable, G: Ghost<M>> ExtendedWorld<M, G> {
    fn new(plain: WorldModel<M, G>, clock: Option<Clock>) -> Self {
        let mut plain = plain.for_extension();
        *plain.first_inputs.edit() = Inputs { clock, refuses_choices: true, ..Inputs::default() };
        ExtendedWorld {
            plain,
            clock,
            clock_effect: ClockEffect::default(),
            has_choices: false,
            disk_faults: DiskFaults::new(),
            mark: None,
            claims: Vec::new(),
        }
    }

    /// See [`Scope::choices`].
    pub fn choices(mut self) -> Self {
        self.plain.first_inputs.edit().refuses_choices = false;
        ExtendedWorld { has_choices: true, ..self }
    }

    /// See [`Scope::disk_faults`].
    pub fn disk_faults(mut self, faults: DiskFaults) -> Self {
        self.plain.first_inputs.edit().disk_faults = faults;
        ExtendedWorld { disk_faults: faults, ..self }
    }

    /// Calls `mark` on the disk that each rollback leaves or clone gets, with the node's number of [rollbacks](Node::rollbacks) and clones,
    /// including this one. A mark stands for what a real start gets from outside its log, such as a random number.
    pub fn marking(self, mark: fn(&mut M::Durable, u8)) -> Self {
        ExtendedWorld { mark: Some(mark), ..self }
    }

    /// Adds claims about the world.
    pub fn claim(mut self, claims: impl Fn(&mut Claims<Self>) + Send + Sync + 'static) -> Self {
        self.claims.push(Box::new(claims));
        if quietly(|| stated::has_liveness(&self)) == Ok(true) {
            self.plain.keep_cycles();
        }
        self
    }

    /// See [`Scope::asking`].
    pub fn asking(
        self,
        allows: impl Fn(&World<M, G>, NodeId, &M::Request) -> bool + Send + Sync + 'static,
    ) -> Self {
        ExtendedWorld { plain: self.plain.asking(allows), ..self }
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

    /// The bounds of the world, apart from its clock and its disk faults.
    pub fn scope(&self) -> &Scope<M, G> {
        self.plain.scope()
    }

    /// The step by which the plain world performs `event`; `None` if no machine takes part in it.
    pub(crate) fn plain_step<'w>(
        &self,
        world: &'w World<M, G>,
        event: &ExtendedEvent<M>,
    ) -> Option<PlainStep<'w, M, G>> {
        match event {
            ExtendedEvent::Plain { event, choices } => {
                Some((self.answering(world, event, choices), event.clone()))
            }
            ExtendedEvent::Rollback { node, to, choices } => {
                let crash = Event::Crash { node: *node, keep: 0 };
                let before = self.with_pending(world, *node, *to)?;
                Some((Cow::Owned(self.answering(&before, &crash, choices).into_owned()), crash))
            }
            ExtendedEvent::Tick { .. }
            | ExtendedEvent::CopyDisk { .. }
            | ExtendedEvent::StartClone { .. } => None,
        }
    }

    /// `next`, unless the scope's custom bound excludes it. The result then lists the `kind` of the step.
    fn within_bound(&self, next: World<M, G>, kind: Kind) -> Option<World<M, G>> {
        if self.scope().bound.is_some_and(|(_, within)| !within(&next)) {
            self.plain.excluded.note(kind);
            return None;
        }
        Some(next)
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
        self.push_disk_faults(world, events);
        self.push_clones(world, events);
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
            ExtendedEvent::StartClone { node, choices } => self.after_clone(world, node, &choices),
            ExtendedEvent::CopyDisk { node } => self.after_copy(world, node),
            ExtendedEvent::Rollback { node, to, choices } => self.after_rollback(world, node, to, &choices),
        }
    }
}
