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
//! three, and says which part of TLA+ works.

// `syntax`, `module` and `config` read the files. `scope` and `translate` turn their formulas into the expressions that
// `evaluator` runs, and `program` holds those. `search` and `mapped` are the two models on top of a program.
mod actions;
mod cache;
mod config;
mod error;
mod evaluator;
mod macros;
mod mapped;
mod module;
mod program;
mod scope;
mod search;
mod settings;
mod state;
mod syntax;
mod translate;
mod value;

pub use error::Error;
pub use mapped::{Formula, Mapped};
pub use search::{Tla, Transition};
pub use state::State;
