//! A world: machines under their drivers, a network, disks, and budgets for every fault.
//!
//! [`WorldModel`] is a [`stateright::Model`] and a [`quorate_spec::Spec`], so the engine searches it like any
//! model. It re-implements nothing: the driver, the machine, the application of writes to the disk and, with
//! a codec, the encoding are the production code.
//!
//! A [`Scope`] bounds the world: which requests clients send, which timers fire, and which faults occur how
//! often. Claims read the replicas, and a history that you keep beside them ([`Ghost`]); [`Calls`] is a
//! ready-made history. For liveness claims, give timers no budget ([`Scope::retry_timer`]); the assumed fairness is
//! described at [`WorldModel::not_assuming`].
//!
//! A world may hold servers and their clients ([`Member`]), each with a [`Role`]. Between them run ordered connections that
//! can be cut ([`Streams`]); all other messages are datagrams ([`NetworkKind`]), or travel on FIFO links
//! ([`Scope::fifo`]). The nodes of a role may be interchangeable
//! ([`Symmetric`]). Machines that ask for choices or read a clock, and disks that forget, need an [`extended`] world.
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

mod acting;
mod bounds;
mod budgets;
mod calls;
mod claims;
mod clocks;
mod codec;
mod connections;
mod diagram;
mod disk_past;
mod event;
mod excluded;
pub mod extended;
mod fair;
mod fifo;
mod ghost;
mod growth;
mod idle;
mod incarnation;
mod initial;
mod inputs;
mod interner;
mod liveness;
mod local;
mod member;
mod memo;
mod merge_threshold;
mod merging;
mod model;
mod network;
mod node;
mod of;
mod offers;
mod orbits;
mod order;
mod out_of_scope;
mod outcome;
mod pace;
mod possible;
mod recorded_steps;
mod reduce;
mod reducing;
mod remaining;
mod renaming;
mod repeats;
mod role;
mod scope;
mod sent_requests;
pub mod sequencer;
mod shared;
mod spec;
mod stage;
mod state;
mod step;
mod step_cache;
mod symmetry;
pub mod timed;
mod timers;
mod variants;
mod wall_clock;

pub use calls::Calls;
pub use claims::{Linearizable, suffix_lost};
pub use codec::{Codec, Postcard};
pub use connections::{Connections, Stream, Streams};
pub use event::{Event, Observation};
pub use extended::{Clock, DiskFaults, ExtendedEvent, ExtendedWorld, Rollback};
pub use ghost::Ghost;
#[doc(hidden)]
pub use incarnation::starting_incarnation;
pub use liveness::LivenessTimers;
pub use member::{Member, Members};
pub use model::WorldModel;
pub use network::{Envelope, Links, Network, NetworkKind, Partition};
pub use node::{Checkable, Node, Persistence};
pub use remaining::{Crashes, MAX_PROPHECY_REPLICAS, MAX_TIMER_BUDGETS, RemainingBudgets};
pub use renaming::{Renaming, Symmetric};
pub use role::Role;
pub use scope::{BoundFn, CrashLoss, Dead, Disk, RequestsFn, RestartPolicy, Scope};
pub use sequencer::Sequencer;
pub use shared::Shared;
pub use state::World;
pub use step::Step;

pub(crate) use clocks::Clocks;
pub(crate) use memo::Memo;
pub(crate) use of::UNNAMED;
pub(crate) use shared::{digest, mix};
pub(crate) use spec::NEVER_SENT;

#[doc(hidden)]
pub use crate::renamed::world::*;
