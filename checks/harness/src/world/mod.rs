//! A world: machines under their drivers, a network, disks, and budgets for every fault.
//!
//! [`Scope`] is a [`stateright::Model`] and a [`quorate_spec::Spec`], so the engine searches it like any
//! model. It re-implements nothing: the driver, the machine, the application of writes to the disk and, with
//! a codec, the encoding are the production code.
//!
//! A [`Scope`] bounds the world: which requests clients send, which timers fire, and which faults occur how
//! often. Claims read the replicas, and a history that you keep beside them ([`Ghost`]); [`Calls`] is a
//! ready-made history. For liveness claims, give timers no budget ([`Scope::retry_timer`]); the assumed fairness is
//! described at [`Scope::not_assuming`].
//!
//! A world may hold servers and their clients ([`Member`]), each with a [`Role`]. Between them run ordered connections that
//! can be cut ([`Streams`]); all other messages are datagrams ([`NetworkKind`]), or travel on FIFO links
//! ([`Scope::fifo`]). The nodes of a role may be interchangeable
//! ([`Symmetric`]). Machines that ask for choices or read a clock, and disks that forget, need an [`extended`] scope.
//! [`timed`] runs a world with latencies, durations and deadlines.
//!
//! ```
//! use quorate::prelude::*;
//!
#![doc = include_str!("../../snippets/tickets.rs")]
//!
//! let scope = World::of::<Tickets>(1).ghost::<Issued>().requests([Take, Take]).slow_disk().crashes(1);
//! quorate::test::complete(scope.claim(|claims| {
//!     claims.always("unique", "no ticket is issued twice", |_, world| world.ghost().0.is_sorted_by(u8::lt));
//! }));
//! ```

// The folders, from the bottom up: `cache`, `state`, `scope`, `caveats` and `reduction` are the parts of the `model`.
// `step` gives the model its transitions. `report`, `extended`, `timed`, `claims` and `symmetry` build on those.

mod cache;
mod caveats;
mod claims;
pub mod extended;
mod member;
mod model;
mod reduction;
mod report;
mod scope;
pub mod sequencer;
mod state;
mod step;
mod symmetry;
pub mod timed;

pub use cache::shared::Shared;
pub use claims::bounded_liveness::LivenessTimers;
pub use claims::calls::Calls;
pub use claims::step::Step;
pub use claims::{Linearizable, suffix_lost};
pub use extended::{Clock, DiskFaults, Rollback};
pub use member::{Member, Members};
pub use scope::role::Role;
pub use scope::{
    BoundFn, CrashLoss, Dead, Disk, ExtendedWorld, RequestsFn, RestartPolicy, RoleFn, Scope, WorldModel,
};
pub use sequencer::Sequencer;
pub use state::World;
pub use state::connections::{Connections, Stream, Streams};
pub use state::event::{Event, Observation};
pub use state::ghost::Ghost;
pub use state::network::{Envelope, Links, Network, NetworkKind, Partition};
pub use state::node::codec::{Codec, Postcard};
#[doc(hidden)]
pub use state::node::incarnation::starting_incarnation;
pub use state::node::unsynced_steps::MAX_UNSYNCED_STEPS;
pub use state::node::{Checkable, Node, Persistence};
pub use state::remaining_budgets::{Crashes, MAX_PROPHECY_REPLICAS, MAX_TIMER_BUDGETS, RemainingBudgets};
pub use state::renaming::{Renaming, Symmetric};

pub(crate) use cache::memo::Memo;
pub(crate) use cache::shared::{digest, mix};
pub(crate) use model::asking::FILTERED;
pub(crate) use model::shorthand::UNNAMED;
pub(crate) use report::spec::NEVER_SENT;
pub(crate) use state::timer_order::Clocks;
