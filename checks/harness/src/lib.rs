//! Ties an executable model to the production code that serves traffic.
//!
//! There are three levels, and each is useful on its own:
//!
//! 1. Write a [`quorate_machine::Machine`] and an invariant, without a model. Search and simulate it in a [`world`].
//! 2. Write a model as a [`quorate_spec::Spec`], and check it.
//! 3. Map the code to the model. [`refine`] checks that the model allows each step of the code, and [`lockstep`]
//!    checks that the code can take the steps of the model.
//!
//! [`validate`] checks the log of any running program against a model.
//!
//! The `examples` folder has a program for each starting point: `counter.rs` checks a model, `lock.rs` checks a
//! machine at every level, and `foreign.rs` checks third-party code. [`prelude`] exports the common names, which come
//! from this crate, [`machine`], [`spec`] and [`stateright`]. [`adapter`] checks a stateright model as it is.
//!
//! # Terms
//!
//! * A *claim* is a statement about a model, such as an invariant.
//! * A *property* is anything for which a check reports a result: a claim, or a test that the harness adds, such as
//!   `coverage` and `no-panic`.
//! * A *run* is an initial state and the steps from it.
//! * A *finding* is a run that violates a claim, or reaches the state that a `sometimes` claim asks for. (The type
//!   [`engine::Finding`] is wider: every claim has one.)
//! * A *trace* is a run as data, with everything that the explorer shows.
//! * A search is *cut* if a limit on states, depth, time or memory stops it before it is complete.
//! * A result is *green* if it counts as a pass. [`verdict`] compares the types that hold results.
//!
//! # From a violated claim to the browser
//!
//! ```text
//! quorate check     Position ─▶ Decision ─▶ Run, in a Verdict ─┬─▶ PropertyResult ─▶ a line of output
//!                                                              └─▶ Trace ─▶ target/quorate/traces/*.itf.json
//! quorate explore   *.itf.json ─▶ Library ─▶ GET /api/t/ID ─▶ the explorer's page
//! ```
//!
//! Below, paths that do not begin with `checks/` are relative to `checks/harness/src`.
//!
//! | stage | where |
//! |---|---|
//! | a check is registered, with its model, scope and claims | `register` in `checks/models/src/paxos/mod.rs` for models and in `checks/paxos/src/lib.rs` for code, likewise for each protocol; `registry/search.rs` |
//! | the check starts | `cli/check.rs`, `cli/schedule.rs` (threads), `cli/rerun.rs` (sets old traces aside), `Check::run` in `registry/check.rs`; the closure `run` in `registry/running.rs` calls `search_as` |
//! | the states are searched | `engine/entry.rs`, `engine/shared.rs`, `continue_search` in `engine/conclude.rs`, `engine/search.rs` (levels), `engine/worker.rs` (one thread) |
//! | if the model is production code: one step is taken, and compared with the specification | `world/model.rs`, `world/node.rs` (`perform`); `refine/model.rs` |
//! | a claim is violated | `Rules::visit` in `engine/expand.rs` calls `Tally::state`, `step` and `end` in `engine/tally.rs`, which record the `Position` |
//! | the first such position is kept as a `Decision` | `Search::decide` in `engine/search.rs`, after each level |
//! | the run is rebuilt and replayed, and becomes a `Verdict` | `Search::decided` in `engine/conclude.rs` calls `Retracer::run` in `engine/path.rs`, after the search |
//! | the verdict becomes a `PropertyResult`, and is compared with the expectation | `Running::finding` in `registry/running.rs`; `judge` in `registry/result.rs` |
//! | the trace is recorded; a random run is shortened first | `Running::finding` leads to `AnyLive::save` in `registry/any_live.rs`, and to `Recorder::trace` in `trace/builder.rs`; `registry/shorten.rs` |
//! | the trace is marked with the steps and values that cause the violation | `Recorder::explain` in `trace/explain.rs`; `trace/evidence.rs` |
//! | the trace is written | `Trace::save` in `trace/write.rs`; `Context::trace_file` in `registry/context.rs` names the file |
//! | the result is printed | `run_and_print` in `cli/check.rs` calls `line` in `cli/text.rs`; with more than 20 checks and no `--verbose`, `cli/brief.rs` summarizes the expected results by model |
//! | the server finds the file, and lists it in a group (`/api/runs`) | `cli/explore.rs`, `explorer/server.rs`, `explorer/library.rs`, `explorer/listed.rs` |
//! | the server sends the file (`/api/t/ID`), and replays it on request (`/api/verify/ID`) | `Site::route` in `explorer/route.rs`; `ID` is `Trace::id` |
//!
//! The page's source is in `checks/explorer/src`, and is built into `checks/harness/assets/board.html`:
//!
//! | stage | where, in `checks/explorer/src` |
//! |---|---|
//! | the page lists the runs | `view/runs.tsx` |
//! | it fetches one trace, and parses it | `load` in `view/store.ts`, with `view/api.ts`; `readTrace` in `core/itf.ts` |
//! | it shows the verdict and the cause | `view/header.tsx`, with `outcome` in `core/words.ts`; `Needed` in `view/panels.tsx` |
//! | it draws the run | `view/scene.ts` and `core/layout.ts` compute the positions; `view/stage.tsx` and `view/drawing.tsx` draw |
//!
//! The harness knows no protocol. In the repository, `docs/tutorial.md` shows how to check your own, and
//! `docs/concepts.md` explains what a green result does not say.

pub use {quorate_machine as machine, quorate_spec as spec, stateright};

pub mod adapter;
mod caveats;
pub mod cli;
pub mod distributed;
pub mod engine;
pub mod escape;
mod expansion;
pub mod explorer;
mod fingerprint;
pub mod foreign;
mod guard;
pub mod linear;
pub mod lockstep;
mod plural;
pub mod prelude;
mod random;
pub mod refine;
pub mod registry;
mod renamed;
pub mod replicated;
pub mod simulate;
mod sorting;
mod stated;
pub mod steps;
pub mod test;
mod threads;
pub mod trace;
mod unreduced;
pub mod validate;
pub mod verdict;
pub mod world;
pub mod wrapper;

#[doc(hidden)]
pub use crate::renamed::root::*;
