//! The refinement mappings from the superseded modules to the models.
//!
//! | file | what refines what |
//! |---|---|
//! | `keys.rs` | keys and their sessions refine the model `keys` |
//! | `queries.rs` | servers of the registry and their clients refine the model `queries` |
//! | `registry.rs` | the registry refines the model `registry` |

pub mod keys;
pub(crate) mod lockstep;
pub mod queries;
pub mod registry;
