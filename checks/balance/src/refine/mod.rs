//! The refinement mappings from the production code to the models, and the harnesses that make that code
//! searchable. A subject with a folder of its own has its mapping there, in `refine.rs` or `mapping.rs`.
//!
//! | file | what it holds |
//! |---|---|
//! | `catalog.rs` | the catalog (`records` in results) refines the model `catalog` |
//! | `dispatch.rs` | the dispatcher refines the model `dispatch` |
//! | `overload.rs` | the dispatcher refines the model `overload` |
//! | `proptest.rs` | the property tests of the health checks, the retries, the dispatcher and the catalog |
//! | `schedule/claim.rs` | the schedule of smooth round robin refines the model `schedule` |

pub(crate) mod catalog;
pub(crate) mod dispatch;
pub(crate) mod overload;
pub(crate) mod proptest;
pub mod schedule;
