//! The evaluator: a walk of the compiled tree, in the order of TLC.
//!
//! An expression can be asked four things, each without doing more work than its answer needs:
//!
//! | question | file |
//! |---|---|
//! | its value | `value.rs`, with `peek.rs`, `function.rs`, `primitive.rs`, `sequence.rs` and `outside.rs` |
//! | its truth | `truth.rs`, with `enabled.rs` |
//! | whether it contains a value, which lists no large set | `member.rs` |
//! | the steps that it allows, as an action | `walk.rs`, which `route.rs` can direct and `explain.rs` can question |
//!
//! `context.rs` has the states in which that happens, and `frame.rs` the other names. Both live on the stack, so
//! threads share nothing that changes. `call.rs` enters definitions, and keeps the values of arguments and of a `LET`.
//! `listing.rs` and `binder.rs` go through the elements of sets. `fault.rs` has the errors and the limits.
//! `cache.rs` and `successor.rs` keep values and steps from one state to the next, in the `tables.rs` of each thread.

mod binder;
mod cache;
mod call;
mod context;
mod enabled;
mod explain;
mod fault;
mod frame;
mod function;
mod listing;
mod member;
mod outside;
mod peek;
mod primitive;
mod route;
mod sequence;
mod successor;
mod tables;
mod trail;
mod truth;
mod value;
mod walk;

pub(crate) use context::{Context, Evaluator, Partial};
pub(crate) use explain::Explanation;
pub(crate) use fault::{Cause, Fault, Outcome};
pub(crate) use frame::ROOT;
pub(crate) use route::{Focus, Route, Target};
pub(crate) use successor::Successor;
pub(crate) use trail::Trail;
pub(crate) use walk::Walk;
