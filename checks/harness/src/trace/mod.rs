//! Traces: each run that a check reports, as one file.
//!
//! A trace is a file in the Informal Trace Format (`*.itf.json`, read by Apalache, Quint and the `itf` crate) with one
//! extra key, `harness`, which those tools ignore. That key holds the check and its verdict, the actors, the messages,
//! the action of each step, the value of every property in every state, and the enabled actions.
//!
//! * [`Recorder`] turns a run of a model into a [`Trace`]; [`Trace::save`] and [`Trace::load`] write and read the file.
//! * [`verify()`] replays a trace and compares all of its contents, so an edited file does not pass.
//! * [`minimise()`] shortens a failing run; [`signature()`] groups equal failures.
//! * [`export`] turns a trace into a Rust test or into Markdown.
//!
//! ```
//! use quorate::prelude::*;
//! use quorate::trace::{CheckInfo, Recorder, Trace};
//!
#![doc = include_str!("../../snippets/count.rs")]
//!
//! let steps: Vec<(u8, u8)> = (1..=7).map(|number| (1, number)).collect(); // each action, with the state after it
//! let about = CheckInfo { property: "small".to_owned(), ..CheckInfo::default() };
//! let trace = Recorder::new(&Count, Form::serde()).trace(&0, &steps, about);
//! let read = Trace::from_json(&trace.to_json()).expect("expected the trace to parse");
//! assert_eq!(read.states.len(), 8);
//! ```
//!
//! | file | what it does |
//! |---|---|
//! | `format.rs` | the parts of a trace file |
//! | `record.rs`, `builder.rs` | observe a model, and put the trace of a run together |
//! | `form.rs`, `captured.rs`, `tree.rs`, `debug.rs` | turn states and actions into data |
//! | `panic.rs`, `lines.rs`, `excerpts.rs` | the step that panics; the logs and effects of each step; their source |
//! | `origin.rs` | the test that wrote a trace |
//! | `marks.rs`, `messages.rs` | track intervals and message deliveries |
//! | `explain.rs`, `evidence.rs` | find the steps that a violation needs, and the values that cause it |
//! | `lasso.rs` | the loop of a liveness violation, and the waits of a deadlock |
//! | `write.rs`, `read.rs`, `json.rs`, `states.rs` | write and read files |
//! | `tlc.rs`, `apalache.rs`, `plain.rs` | traces of other tools |
//! | `verify.rs`, `tokens.rs` | replay a file, and compare all of it |
//! | `signature.rs` | groups equal failures |
//! | `notation.rs`, `diff.rs` | the meaning of values, and the differences between two states |
//! | `export.rs`, `markdown.rs`, `listing.rs` | tests in Rust, Markdown, and the steps in a terminal |
//!
//! Runs of more than 500 states store every hundredth state whole (under `states`). Under `harness.deltas` they have
//! one entry per state: `null` for a whole one, otherwise the [`states::Edit`]s that produce it from the previous one.
//!
//! serde serialises a `BTreeSet` as a sequence. Mark set fields with `#[serde(with = "quorate_spec::set")]`; otherwise
//! they are written as sorted lists.

mod apalache;
mod builder;
mod captured;
mod debug;
mod diff;
mod error;
mod evidence;
pub(crate) mod excerpts;
mod explain;
pub mod export;
mod form;
mod format;
mod growth;
mod json;
mod lasso;
mod lines;
mod listing;
mod markdown;
mod marks;
mod messages;
mod notation;
mod origin;
pub(crate) mod panic;
mod plain;
mod read;
mod record;
mod signature;
mod slow_disk;
pub(crate) mod sorting;
pub mod states;
#[cfg(test)]
mod tests;
mod tlc;
mod tokens;
mod tree;

mod verify;
mod write;

pub use crate::steps::minimise::minimise;
pub(crate) use builder::shape_name;
pub use captured::CaptureError;
pub use debug::{from_debug, parse as parse_debug};
pub use diff::{Change, changes, show};
pub use error::TraceError;
pub use form::Form;
pub(crate) use form::{names, without_name};
pub use format::{
    ACTION_TAKEN, Alternative, Annotation, CheckInfo, Delivery, Evidence, Expected, Harness, Lane, Minimised,
    PICKS, PropertyRow, SCHEMA, Span, Trace, TraceMessage, TraceOperation, TraceStep,
};
pub(crate) use format::{DEFECT, EXCERPTS, INCIDENTS, NO_PANIC, PANIC, PLACE, REFINES, SOURCES, STEP_FILES};
pub(crate) use growth::explain_growth;
pub(crate) use lasso::loop_heading;
pub(crate) use listing::{Listing, Row, indented};
pub(crate) use markdown::markdown;
pub(crate) use marks::Arrival;
pub use marks::{Mark, MarksFn};
pub(crate) use origin::Origin;
pub(crate) use plain::PlainRun;
pub(crate) use read::parse_as_itf;
pub use record::Recorder;
pub use signature::{cone, signature};
pub(crate) use tokens::{init_index, init_token, named, ordinal, tokens};
pub use tree::{canonical, to_itf};
pub(crate) use tree::{map as itf_map, to_itf_with};

pub(crate) use explain::{advice, cause, stated_reason};
pub use verify::{Divergence, Verified, replay, verify};
pub(crate) use verify::{Named, offered};
pub(crate) use write::digest;
