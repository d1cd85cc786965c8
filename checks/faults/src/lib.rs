//! What the checks with faults share. The module `steered` weights the events of a property test, and `ending` ends a
//! run with a bare quorum.
//!
//! To test this crate, run `cargo test --workspace --test other-quick --test checks` in the repository.

#[doc(hidden)]
pub mod ending;
#[doc(hidden)]
pub mod steered;
