//! Ties an executable model to the production code that serves traffic.
//!
//! Start at the rung that you need; each is useful alone:
//!
//! 1. a [`quorate_machine::Machine`] and one invariant, no model: search it and simulate it in a [`world`];
//! 2. a model, as a [`quorate_spec::Spec`]: check it;
//! 3. a mapping between the two: [`refine`], and [`lockstep`], where the specification leads and the code follows.
//!
//! The folder `examples` has a program for each way to begin: `counter.rs` is a model, `lock.rs` a machine on every rung, and
//! `foreign.rs` code that cannot be changed. [`prelude`] has the names that all of them use; the crates behind them are
//! [`machine`], [`spec`] and [`stateright`].
//!
//! # From a claim to its finding, and to the browser
//!
//! | stage | where |
//! |---|---|
//! | a check is registered, with its model, scope and claims | `register` in `checks/models/src/paxos/mod.rs` for models and `checks/src/paxos/mod.rs` for code, and so for each protocol; `registry/search.rs` |
//! | it runs | `cli/check.rs`, `cli/turns.rs`, `cli/renew.rs` (old traces make room), `registry/check.rs` (`Check::run`), the closure `run` in `Check::from` of `registry/running.rs`, which calls `search_as` |
//! | the states are searched | `engine/entry.rs`, `engine/shared.rs`, `engine/search.rs`, `engine/worker.rs`; `engine/conclude.rs` makes the report |
//! | one step of production code is taken, and compared with the specification | `world/model.rs`, `world/node.rs` (`perform`); `refine/model.rs` |
//! | a claim is broken | `engine/expand.rs` visits the state (`Rules::visit`), `engine/tally.rs` evaluates the claims, `engine/search.rs` decides which run is the shortest |
//! | the run is rebuilt, and replayed | `engine/path.rs`, `engine/conclude.rs` |
//! | the finding becomes the result of a property, and is compared with what was expected | `Running::outcome` and `finding` in `registry/running.rs`; `judge` in `registry/result.rs` (a table in `verdict.rs` explains the types of results) |
//! | its trace is recorded (`Recorder::trace`); a random run is shortened first | `registry/any_live.rs`, `trace/builder.rs`; `registry/shorten.rs` |
//! | the steps are found that it needs, and the values on which it rests (`Recorder::explain`) | `trace/explain.rs`, `trace/evidence.rs` |
//! | the trace is written to `target/quorate/traces` (`Trace::save`) | `trace/write.rs` |
//! | the results are printed | `cli/check.rs`, `cli/text.rs` |
//! | the explorer serves the file, and replays it when the page asks | `cli/explore.rs`, `explorer/library.rs`, `explorer/route.rs` |
//! | the page lists the run in a group | `explorer/listed.rs`; `runs.tsx` in `checks/explorer/src/view` |
//! | the page fetches the file and reads it | `load` in `store.ts` of `checks/explorer/src/view`, with `api.ts`; `itf.ts` in `checks/explorer/src/core` |
//! | the page says what was found and why, and draws the run | `header.tsx`, `stage.tsx` with `drawing.tsx`, and `panels.tsx` (`Needed`: the steps that it needs, and who wrote what) in `view`; all of it is built into `checks/harness/assets/board.html` |
//!
//! The harness knows no protocol. The guide (`checks/harness/README.md`) explains how to add your own reduction safely
//! and what a green result does not say. Its examples run as tests of this crate.

pub use {quorate_machine as machine, quorate_spec as spec, stateright};

pub mod around;
pub mod cli;
pub mod engine;
pub mod escape;
pub mod explorer;
pub mod foreign;
mod guard;
pub mod linear;
pub mod lockstep;
mod plural;
pub mod prelude;
pub mod refine;
pub mod registry;
pub mod replicated;
pub mod simulate;
pub mod steps;
pub mod test;
mod threads;
pub mod trace;
pub mod verdict;
pub mod world;

#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Guide;

#[cfg(doctest)]
#[doc = include_str!("../MIGRATING.md")]
struct Migrating;
