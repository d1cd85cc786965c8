//! The refinement mappings from production code to the models. Only this folder and `legacy/refine/` use both.
//!
//! | file | what refines what |
//! |---|---|
//! | `native.rs` | the locks of the service refine the model of the native lock |
//! | `tree.rs` | the data tree refines the model of the tree |

pub mod native;
pub mod tree;

pub use crate::legacy::refine::{expiry, frontend};

#[doc(hidden)]
pub use crate::renamed::refine::*;
