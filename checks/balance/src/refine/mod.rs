//! The refinement mappings from the production code to the models, and the harnesses that make that code
//! searchable. A subject with a folder of its own has its mapping there, in `refine.rs`.
//!
//! | file | what it holds |
//! |---|---|
//! | `catalog.rs` | the catalog (`records` in results) refines the model `catalog` |
//! | `choose/system.rs` | the production snapshots, policies and counters, with concurrent requests |
//! | `choose/decision.rs` | one decision of that system, a load at a time |
//! | `choose/planted.rs` | known defects, injected by a wrapper of that system |
//! | `choose/claim.rs` | that system refines the model `choose` |
//! | `choose/handles.rs` | the publisher and a picker in every short sequence of calls, with claims of their own |
//! | `choose/choice.rs` | what each policy promises about one of these picks |
//! | `dispatch.rs` | the dispatcher refines the model `dispatch` |
//! | `overload.rs` | the dispatcher refines the model `overload` |
//! | `proptest.rs` | the property tests of picks, health checks, retries, the dispatcher and the catalog |
//! | `lockstep.rs` | released functions for long random runs of some refinements |
//! | `schedule/claim.rs` | the schedule of smooth round robin refines the model `schedule` |

pub(crate) mod catalog;
pub mod choose;
pub(crate) mod dispatch;
pub mod lockstep;
pub(crate) mod overload;
pub(crate) mod proptest;
pub mod schedule;

pub use crate::health::refine as health;
pub use crate::legacy::keys::refine as keys;
pub use crate::legacy::queries::refine as queries;
pub use crate::legacy::registry::refine as registry;
pub use crate::requests::refine as requests;

#[doc(hidden)]
pub use crate::renamed::refine::*;
