//! The refinement mappings from production code to the models. Those of superseded code are in `legacy/`.
//!
//! | file | what refines what |
//! |---|---|
//! | `native.rs` | the locks of the service refine the model of the native lock |
//! | `tree.rs` | the data tree refines the model of the tree |

pub mod native;
pub mod tree;

pub use crate::legacy::expiry::refine as expiry;
pub use crate::legacy::frontend::refine as frontend;

#[doc(hidden)]
pub use crate::renamed::refine::*;
