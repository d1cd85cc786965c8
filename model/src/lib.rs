//! The specifications: the protocols as executable models, with their properties.
//!
//! Each model is written to be read, and each has a folder with the same files:
//!
//! * `mod.rs` describes the algorithm, its sources and its properties.
//! * `state.rs` and `action.rs` define the state and the actions, in the paper's terms.
//! * `step.rs` has the guard and the effect of every action.
//! * `property.rs` has the claims, each a named pure function with its citation. It never uses `step.rs`.
//! * `planted.rs` has variants with known defects, which show that the checks can fail.
//! * `scopes.rs` has the bounds of the searches.
//! * `diagram.rs` describes each step for sequence diagrams.
//!
//! Models depend on stateright's `Model` trait and on `quorate-spec`, but not on production code: they are a second,
//! independent statement of the same protocols.
//!
//! To test this crate, run `cargo test --workspace --test checks models::` in the repository.

pub mod balance;
mod expectation;
mod guard;
pub mod lock;
pub mod paxos;
mod permutations;
mod second_opinion;

pub use expectation::{Expectation, Scope};
