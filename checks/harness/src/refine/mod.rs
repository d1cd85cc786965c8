//! Refinement: every step of the production code performs actions of the specification, or is a
//! *stutter*: a step that changes nothing in the specification.
//!
//! The shortest mapping is [`Describes`], which only names the action that an observation stands for.
//!
//! A general mapping has two parts. The *abstraction* computes a specification state from a concrete one, using disks
//! and history but never a replica's memory. The *witness* names the specification's actions that each
//! concrete event performs. Both are needed: one planted defect produced only reachable abstract states, and
//! was caught only because the faulty event had to name its action.
//!
//! Refinement does not notice missing behaviour: a core that does nothing refines every specification. So [`Adequacy`]
//! counts how often each action of the specification was performed. An action that never was fails the check, unless
//! the mapping waives it with a reason ([`Mapping::waived`]). This is part of [`Refinement`] itself, so it applies to
//! complete searches, random runs and lockstep, in tests and on the command line.
//!
//! ```
//! use quorate::prelude::*;
//!
#![doc = include_str!("../../snippets/tickets.rs")]
//!
#![doc = include_str!("../../snippets/mapping.rs")]
//!
//! let scope = World::of::<Tickets>(1).ghost::<Issued>().requests([Take, Take]).slow_disk().crashes(1);
//! quorate::test::refines(scope.clone(), Mapped);
//!
//! // The hasty server issues ticket 1, crashes, and issues it again.
//! let hasty = Search::refinement("tickets", "server", scope.config(Config::Hasty), Mapped);
//! quorate::test::check(hasty.planted("hasty").violated("refines", 3));
//! ```

mod adequacy;
mod allowed;
mod beside;
mod consulted;
pub(crate) mod describes;
mod explain;
mod followed_bounds;
mod following;
mod index_set;
mod lifted;
mod mapping;
mod mismatch;
mod model;
mod on_timed;
mod on_world;
mod refines;
mod shadow;
mod spec;
mod unanswered;
mod walk;
mod world_step;

pub use adequacy::{Adequacy, Waiver};
pub(crate) use consulted::Consulted;
pub use describes::{Describes, Exchange, Specification};
pub use following::{Followed, Following};
pub use mapping::Mapping;
pub use mismatch::Mismatch;
pub use model::Refinement;
pub use on_world::OnWorld;
pub use refines::Refines;
pub use shadow::Shadow;
pub(crate) use unanswered::Unanswered;

pub use walk::Walk;
