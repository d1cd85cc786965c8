//! Tests of the state that threads share, in every interleaving.

mod balance;
mod channel;
mod manifest;
mod planted;
mod primitives;
mod refine;
mod task;
