//! Tests of the harness, through its public interface.

mod adapter;
mod claims;
mod commands;
mod damage;
mod engine;
mod environment;
mod explorer;
mod foreign;
mod inputs;
mod linear;
mod liveness;
mod properties;
mod reachable;
mod refine;
mod runs;
mod semantics;
mod timed_reference;
mod validate;
mod world;
