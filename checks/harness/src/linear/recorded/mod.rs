//! Histories that were recorded in files, and the built-in specifications against which they are checked.
//!
//! ```text
//! text ─▶ Event ─▶ Record ─▶ Recording ─▶ Conclusion ─▶ Trace
//! ```
//!
//! | file | what it does |
//! |---|---|
//! | `input.rs` | reads a file, a pipe or a folder of Jepsen's store |
//! | `syntax.rs`, `literals.rs`, `log.rs`, `log_clock.rs`, `value.rs` | parse JSON, EDN and Jepsen's logs |
//! | `event.rs` | validates events, and pairs invocations with completions |
//! | `call.rs`, `recording.rs` | interpret the operations for a specification, and order them in time |
//! | `doubt.rs` | notices a misnamed field or a damaged line, with which a history does not pass |
//! | `object.rs` | the specifications, stated plainly; every linearization is replayed on them |
//! | `register.rs`, `appends.rs`, `queue.rs`, `lock.rs` | the same specifications, with the reductions that make a search fast |
//! | `mutex.rs` | a lock without tokens, as a register |
//! | `process_order.rs` | the search that keeps each process's order where its timestamps tie |
//! | `decide.rs`, `verdict.rs` | check each key, and explain a refutation |
//! | `trace.rs`, `timeline.rs`, `axis.rs` | turn the result into a trace for the explorer |

mod appends;
mod axis;
mod call;
mod decide;
mod doubt;
mod event;
mod input;
mod literals;
mod lock;
mod log;
mod log_clock;
mod mutex;
mod object;
mod process_order;
mod queue;
mod recording;
mod register;
mod syntax;
#[cfg(test)]
mod tests;
mod timeline;
mod trace;
mod value;
mod verdict;

pub(crate) use call::Specification;
pub(crate) use decide::{Budget, decide};
pub(crate) use input::Input;
pub(crate) use recording::Recording;
pub(crate) use syntax::parse_value;
pub(crate) use trace::{TRACE_KIND, source_of, to_trace};
pub(crate) use value::Value;
pub(crate) use verdict::{Conclusion, Contradiction, Verdict};
