//! A model checker for distributed protocols, which checks production code as well as models.
//!
//! This program checks a server that issues numbered tickets. It searches every order of two requests, their disk
//! syncs and one crash. It needs this crate, and `serde` with the feature `derive`.
//!
//! ```should_panic
//! use quorate::prelude::*;
//!
#![doc = include_str!("../snippets/tickets.rs")]
//!
//! // The scope bounds the search. Without `.config(Config::Hasty)`, the check passes.
//! let scope = World::of::<Tickets>(1).config(Config::Hasty).ghost::<Issued>();
//! let scope = scope.requests([Take, Take]).slow_disk().crashes(1);
//!
//! // Panics with a shortest counterexample: ticket 1, a crash before the sync, ticket 1 again.
//! quorate::test::complete(scope.claim(|claims| {
//!     claims.always("unique", "no ticket is issued twice", |_, world| {
//!         property::uniqueness("ticket", &world.ghost().0)
//!     });
//! }));
//! ```
//!
//! # Where to start
//!
//! [`prelude`] exports the names that most checks need. Each of these tasks is useful without the others:
//!
//! | to | implement | and call |
//! |---|---|---|
//! | check an invariant of your code, as above | [`Machine`](machine::Machine) | [`World::of`](world::World::of), then [`test::complete`] |
//! | check a model | [`Model`](stateright::Model) and [`Spec`](spec::Spec) | [`test::complete`] |
//! | check that a model allows each step of your code | [`Describes`](refine::Describes), or [`Refines`](refine::Refines) | [`Scope::following`](world::Scope::following), or [`test::refines`] |
//! | check running code against a model, as under loom or proptest | a model | [`Oracle`](oracle::Oracle) |
//! | check the log of a running program against a model | a model, and a mapping from log events to its actions | [`test::validates`] |
//!
//! The crate `quorate-tokio` checks async code that is not written as a `Machine`.
//!
//! In the repository, `docs/check/tutorial.md` continues the example above, and `docs/check/concepts.md` explains the
//! results. `checks/harness/examples` has four complete programs: `counter.rs` checks a model, `lock.rs` checks a machine against
//! a model, `foreign.rs` checks third-party code, and `lease.rs` validates the log of a tokio service.
//!
//! # The way through
//!
//! ```text
//! model ─► runs ─────────────────► judge ─► evidence ─► one rule ─► outcome ─► text, JSON, trace, explorer
//!          search, random, timed,           counts,
//!          lockstep, oracle, log            bounds, gaps
//! ```
//!
//! | stage | module | purpose |
//! |---|---|---|
//! | model | [`world`] | runs machines with a simulated network, disks and faults |
//! | | [`refine`] | maps production code to a model |
//! | | [`adapter`] | an unchanged stateright model |
//! | | [`foreign`] | code whose state can be neither cloned nor compared |
//! | | [`replicated`] | a replicated state machine without its consensus protocol |
//! | | [`wrapper`] | intercepts a machine's inputs and effects, for example to plant a defect |
//! | runs | [`check`] | the kinds of check, and their options |
//! | | [`engine`], [`distributed`] | search every state, in one process or in several |
//! | | [`simulate`], [`lockstep`] | take random steps of the code, or of the model |
//! | | [`oracle`], [`validate`], [`linear`] | take the runs of a test, a log or a history |
//! | outcome | [`judge`] | evaluates the claims, and decides whether a check passes |
//! | text | [`mod@test`] | runs a check from a `#[test]` function |
//! | | [`registry`], [`cli`] | collect checks into a program with a command line |
//! | | [`trace`], [`explorer`] | store a run, and show it |
//!
//! [`steps`], [`verdict`] and [`escape`] serve those who build tools on the harness.
//!
//! # Terms
//!
//! * A *claim* is a statement about a model, such as an invariant.
//! * A *property* is anything for which a check reports a result: a claim, or a test that the harness adds, such as
//!   `coverage` and `no-panic`.
//! * A *scope* is the set of bounds of a search: the numbers of nodes, requests and faults.
//! * A *ghost* is a history that a check records beside the machines, for claims to read.
//! * A *run* is an initial state and the steps from it.
//! * A *finding* is a run that violates a claim, or reaches the state that a `sometimes` claim asks for. (The type
//!   [`engine::Finding`] is wider: every claim has one.)
//! * A *trace* is a run stored as data, with everything that the explorer shows.
//! * A search is *cut* if a limit on states, depth, time or memory stops it before it is complete.
//! * A *bound* is what a pass leaves open on purpose. A *gap* is what a check was given and has not checked.
//! * A result is *green* if it counts as a pass. [`verdict`] compares the types that hold results.
//!
//! # Tests
//!
//! To test this crate, run `cargo test --workspace --test harness --test reference` in the repository.

pub use {proptest, quorate_machine as machine, quorate_spec as spec, stateright};

pub mod adapter;
pub mod check;
pub mod cli;
pub mod distributed;
pub mod engine;
pub mod escape;
pub mod explorer;
pub mod foreign;
pub mod judge;
pub mod linear;
pub mod lockstep;
#[doc(hidden)]
pub mod logs;
pub mod oracle;
pub mod prelude;
pub mod refine;
pub mod registry;
pub mod replicated;
pub mod simulate;
pub mod steps;
pub mod test;
pub mod trace;
mod user_code;
pub mod validate;
pub mod verdict;
pub mod world;
pub mod wrapper;
