//! What the harness reads from a user's code: its claims, its panics, and its source files.

pub(crate) mod guard;
pub(crate) mod source;
pub(crate) mod stated;
