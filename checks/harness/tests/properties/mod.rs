//! Tests that every property that a user writes is evaluated, or that the result says that it was not.

mod assumptions;
mod caveats;
mod closures;
mod ends;
pub(crate) mod graph;
mod growth;
mod kinds;
mod liveness;
mod pairs;
mod received;
mod reports;
mod steering;
