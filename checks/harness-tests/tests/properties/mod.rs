//! Tests that every property that a user writes is evaluated, or that the result says that it was not.

mod assumptions;
mod ends;
mod graph;
mod pairs;
mod reports;
