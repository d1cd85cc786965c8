//! Histories that were recorded in files, and the built-in specifications against which they are checked.
//!
//! ```text
//! text ─▶ Event ─▶ Record ─▶ Recording ─▶ Conclusion ─▶ Trace
//! ```
//!
//! | file | what it does |
//! |---|---|
//! | `syntax.rs`, `log.rs`, `value.rs` | parse JSON, EDN and Jepsen's logs |
//! | `event.rs` | validates events, and pairs invocations with completions |
//! | `call.rs`, `recording.rs` | interpret the operations for a specification, and order them in time |
//! | `object.rs` | the specifications, stated plainly; every linearization is replayed on them |
//! | `register.rs`, `appends.rs`, `queue.rs`, `lock.rs` | the same specifications, with the reductions that make a search fast |
//! | `process_order.rs` | the search that keeps each process's order where its timestamps tie |
//! | `decide.rs` | checks each key, and explains a refutation |
//! | `trace.rs` | turns the result into a trace for the explorer |

mod appends;
mod call;
mod decide;
mod event;
mod lock;
mod log;
mod object;
mod process_order;
mod queue;
mod recording;
mod register;
mod syntax;
#[cfg(test)]
mod tests;
mod trace;
mod value;

pub(crate) use call::Specification;
pub(crate) use decide::{Conclusion, Contradiction, Verdict, decide};
pub(crate) use recording::Recording;
pub(crate) use syntax::parse_value;
pub(crate) use trace::{TRACE_KIND, to_trace};
pub(crate) use value::Value;
