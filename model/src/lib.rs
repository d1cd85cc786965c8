//! The specifications: the protocols as executable models, with their properties.
//!
//! Each model is written to be read. It has a folder with the same files: `mod.rs` describes the algorithm, its sources
//! and its properties; `state.rs` and `action.rs` define the terms, in the paper's words; `step.rs` has the guard and
//! the effect of every action; `property.rs` holds the claims, each a named pure function with its citation, and never
//! uses `step.rs`; `planted.rs` holds variants with known defects, which show that the checks can fail;
//! `scopes.rs` has the bounds of the searches, and `picture.rs` draws a step.
//!
//! Models depend on stateright's `Model` trait and on `quorate-spec`, but not on production code: they are a second,
//! independent statement of the same protocols.

pub mod balance;
mod expectation;
pub mod lock;
pub mod paxos;
mod permutations;
mod renamed;
mod second_opinion;

pub use expectation::{Expectation, Scope};
