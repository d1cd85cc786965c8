//! The refinement mappings from the superseded modules to the models.
//!
//! | file | what refines what |
//! |---|---|
//! | `expiry.rs` | servers with session expiry refine the model `clock` |
//! | `frontend.rs` | servers with their clients refine the model of the lock recipe |

pub mod expiry;
pub mod frontend;
