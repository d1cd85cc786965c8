//! The refinement mappings from production code to the models.
//!
//! | file | what refines what |
//! |---|---|
//! | `native.rs` | the locks of the service refine the model of the native lock |
//! | `tree.rs` | the data tree refines the model of the tree |

pub mod native;
pub mod tree;
