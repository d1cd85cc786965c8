//! The names that nearly every model or machine needs. With them, a program depends only on this crate and `serde`:
//!
//! ```
//! use quorate::prelude::*;
//!
//! /// A light that can be switched.
//! struct Light;
//!
//! impl Model for Light {
//!     type State = bool;
//!     type Action = ();
//!
//!     fn init_states(&self) -> Vec<bool> {
//!         vec![false]
//!     }
//!
//!     fn actions(&self, _: &bool, actions: &mut Vec<()>) {
//!         actions.push(());
//!     }
//!
//!     fn next_state(&self, is_on: &bool, (): ()) -> Option<bool> {
//!         Some(!is_on)
//!     }
//! }
//!
//! impl Spec for Light {
//!     fn kinds(&self) -> Vec<Kind> {
//!         vec![Kind("switch")]
//!     }
//!
//!     fn kind(&self, (): &()) -> Kind {
//!         Kind("switch")
//!     }
//!
//!     fn claims(&self, claims: &mut Claims<Self>) {
//!         claims.sometimes("lit", "the light is on", |_, is_on| *is_on);
//!     }
//! }
//!
//! quorate::test::complete(Light);
//! ```

pub use crate::adapter::Adapter;
pub use crate::check::{Inductive, LockstepTest, ProptestCheck, Sampling, Search};
pub use crate::engine::Stop;
pub use crate::linear::Sequential;
pub use crate::oracle::Oracle;
pub use crate::refine::{Describes, Exchange, OnWorld, Refinement, Refines, Waiver, Walk};
pub use crate::registry::Registry;
pub use crate::trace::Form;
pub use crate::world::{Calls, Ghost, Linearizable, Observation, Role, Scope, Step, World};
pub use quorate_machine::{Driver, Effects, Input, Machine, NodeId, RequestId};
pub use quorate_spec::{Claims, Fairness, Kind, Spec, Tier, kinds, property};
pub use stateright::Model;
