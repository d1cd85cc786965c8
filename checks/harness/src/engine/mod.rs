//! The state-space engine: breadth-first search over any [`stateright::Model`], level by level.
//!
//! * Counterexamples are shortest runs, and the same run with any number of threads: the first shortest run in the
//!   order in which the model lists its actions. If a reduction may have lengthened a run, the report says so.
//! * An expanded state costs about 40 bytes: a 128-bit fingerprint and a link to its parent. Whole states are
//!   stored only in the frontier. When memory is scarce, a large frontier of a model is rebuilt from the links instead.
//! * The search counts how often each claim was triggered. A claim that was never triggered is
//!   [`Verdict::Vacuous`].
//! * If the model has liveness claims, the search also records its steps, and looks for fair loops among them.
//! * A large search of a world on the default network skips covered states (`engine/covering`). Its counterexamples are
//!   shortest runs too.
//! * A search that any limit stops early is [`Ended::Bounded`].
//! * A search tests its own assumptions on a sample: `Hash` and `Eq` agree, the model is deterministic, and a
//!   canonical form merges only equivalent states. If one of them fails, the verdict is [`Verdict::Unsound`].
//!
//! ```
//! use quorate::prelude::*;
//! use quorate::engine::{Options, search};
//!
#![doc = include_str!("../../snippets/count.rs")]
//!
//! let report = search(&Count, &Options::single());
//! assert_eq!(report.unique_states, 8);
//! assert_eq!(report.findings[0].verdict.run().map(|run| run.len()), Some(7));
//! ```
//!
//! [`search()`] is the one entry that a tool needs. For symmetry or a bound on deviations, build a
//! [`Search`](crate::check::Search), and for a plain stateright model an [`Adapter`](crate::adapter::Adapter).
//!
//! [`Verdict::Vacuous`]: crate::verdict::Verdict::Vacuous
//! [`Verdict::Unsound`]: crate::verdict::Verdict::Unsound

// From the top down: `entry` makes a model `erased`, and starts a `search`. Its workers `expand` states into the `store`,
// while `soundness` and `hash_audit` test its premises. `liveness` then examines the graph, and a `report` has the result.

mod covering;
mod entry;
mod erased;
mod expand;
mod hash_audit;
mod inductive;
mod liveness;
mod options;
mod report;
mod search;
pub(crate) mod signals;
mod soundness;
mod split;
mod store;
mod subject;
mod threads;

pub(crate) use crate::steps::fingerprint::Fingerprinter;
pub use crate::steps::fingerprint::fingerprint;

pub use entry::search;
pub(crate) use entry::{search_as, search_symmetric_as};
#[doc(hidden)]
pub use entry::{search_symmetric, search_within_deviations};
pub(crate) use erased::Watch;
pub(crate) use erased::deviations::Deviations;
pub use hash_audit::Audit;
pub use inductive::{Induction, inductive};
pub(crate) use liveness::{
    Refutation, Steps, assumptions, is_about_ends, may_stop, refutation, truth_at_end,
};
pub use options::{Limits, Options, Stop, Store};
pub(crate) use report::IMPURE;
pub(crate) use report::convert::Recast;
pub use report::{Ended, Finding, Report};

pub use search::interrupt::on_ctrl_c;

pub(crate) use search::resources::{full, resident_bytes, thread_nanoseconds};
pub(crate) use search::watchdog::Watchdog;
pub use soundness::determinism::Impurity;
pub use soundness::symmetry::Symmetry;
pub use threads::ThreadBudget;
pub(crate) use threads::{STACK, Work, at_once};
