//! The further refinement mappings of the lock service. The main one, to the model `recipe`, is `recipe/mapping.rs`.
//!
//! | file | what refines what |
//! |---|---|
//! | `native.rs` | the locks of the service refine the model of the native lock |
//! | `tree.rs` | the data tree refines the model of the tree |

pub mod native;
pub mod tree;
