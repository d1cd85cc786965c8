//! A specification as a model of the harness.
//!
//! `search` lists the steps of `Next`, as the `transition`s of a search. `mapped` takes the steps that a mapping names.

mod mapped;
mod search;
mod session;
mod transition;

pub use mapped::{Formula, Mapped};
pub use search::Tla;
pub use transition::Transition;
