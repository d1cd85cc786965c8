//! Checks Rust code against a TLA+ specification, without Java.
//!
//! ```
//! use quorate::prelude::*;
//! use quorate_tla::{Tla, step};
//!
//! // Reads Tickets.cfg too. The search checks the invariants, and finds as many states as TLC does.
//! let spec = Tla::open("tests/specs/Tickets.tla").unwrap();
//! assert_eq!(quorate::test::complete(spec.clone()).unique_states, 11);
//!
//! // A test names each step of its code by an action formula, which includes the code's result.
//! let oracle = Oracle::new(spec.constant("Client", "{c1, c2, c3}").mapped());
//! let run = oracle.start();
//! let ticket = 1;
//! run.take(step!(r"Take(c3) /\ held'[c3] = {ticket}"));
//! run.take(step!("Drop(c3)"));
//! run.finish();
//! ```
//!
//! To check a `Machine`, implement [`Describes`](quorate::refine::Describes) within [`mapping!`].
//! That one mapping serves refinement, property tests and loom tests. In the repository, `docs/check/tla.md` shows all
//! three, and `docs/reference/tla.md` says which part of TLA+ works.
//!
//! To validate a log, pass a [`Tla`] to [`Validator::new`](quorate::validate::Validator::new), or call
//! [`Tla::validator_with`].

// From the bottom up: `source` reads the files, with the modules of `library`. `compile` turns their formulas into the
// trees of `expr`, which `eval` runs on the values of `value`. `program` holds all that for one configuration. `model`
// and `log` make it a model of the harness, whose states are those of `state`, and whose temporal formulas
// come from `liveness`.
mod compile;
mod error;
mod eval;
mod expr;
mod intern;
mod library;
mod liveness;
mod log;
mod macros;
mod model;
mod pool;
mod program;
mod source;
mod stack;
mod state;
mod value;

pub use error::Error;
pub use model::{Formula, Mapped, Tla, Transition};
pub use state::State;
