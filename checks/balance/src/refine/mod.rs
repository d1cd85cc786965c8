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
//! | `schedule/claim.rs` | the schedule of smooth round robin refines the model `schedule` |

pub(crate) mod catalog;
pub mod choose;
pub(crate) mod dispatch;
pub(crate) mod overload;
pub(crate) mod proptest;
pub mod schedule;
