//! Ties an executable model to the production code that serves traffic.
//!
//! There are three levels, and each is useful on its own:
//!
//! 1. Write a [`quorate_machine::Machine`] and an invariant, without a model. Search and simulate it in a [`world`].
//! 2. Write a model as a [`quorate_spec::Spec`], and check it.
//! 3. Map the code to the model. [`refine`] checks that the model allows each step of the code, and [`lockstep`]
//!    checks that the code can take the steps of the model.
//!
//! [`validate`] checks the log of any running program against a model.
//!
//! `checks/examples` has a program for each starting point: `counter.rs` checks a model, `lock.rs` checks a
//! machine at every level, and `foreign.rs` checks third-party code. [`prelude`] exports the common names, which come
//! from this crate, [`machine`], [`spec`] and [`stateright`]. [`adapter`] checks a stateright model as it is.
//!
//! # Terms
//!
//! * A *claim* is a statement about a model, such as an invariant.
//! * A *property* is anything for which a check reports a result: a claim, or a test that the harness adds, such as
//!   `coverage` and `no-panic`.
//! * A *run* is an initial state and the steps from it.
//! * A *finding* is a run that violates a claim, or reaches the state that a `sometimes` claim asks for. (The type
//!   [`engine::Finding`] is wider: every claim has one.)
//! * A *trace* is a run as data, with everything that the explorer shows.
//! * A search is *cut* if a limit on states, depth, time or memory stops it before it is complete.
//! * A result is *green* if it counts as a pass. [`verdict`] compares the types that hold results.
//!
//! The harness knows no protocol. In the repository, `docs/check/tutorial.md` shows how to check your own, and
//! `docs/check/concepts.md` explains what a green result does not say.
//!
//! # Tests
//!
//! To test this crate, run `cargo test --workspace --test harness` in the repository.

pub use {quorate_machine as machine, quorate_spec as spec, stateright};

pub mod adapter;
mod caveats;
pub mod cli;
pub mod distributed;
pub mod engine;
pub mod escape;
mod expansion;
pub mod explorer;
mod fingerprint;
pub mod foreign;
mod guard;
pub mod linear;
pub mod lockstep;
mod plural;
pub mod prelude;
mod random;
pub mod refine;
pub mod registry;
mod renamed;
pub mod replicated;
pub mod simulate;
mod sorting;
mod stated;
pub mod steps;
pub mod test;
mod threads;
pub mod trace;
mod unreduced;
pub mod validate;
pub mod verdict;
pub mod world;
pub mod wrapper;

#[doc(hidden)]
pub use crate::renamed::root::*;
