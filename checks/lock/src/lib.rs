//! Checks that the production code of the lock service agrees with its models.
//!
//! # Where the shipped code is checked
//!
//! [`recipe`] checks the lock that `quorated` serves. It needs the server's sessions and watches, so it runs in the world of
//! `checks/node`. [`tree`] checks the server's data tree, and the rest of this crate the library's native locks.
//! Paths begin at the root of the repository.
//!
//! | what | the lock | the data tree |
//! |---|---|---|
//! | the code | `impl/core/src/lock/client/recipe.rs`, `impl/core/src/node` | `impl/core/src/lock` |
//! | the model | `model/src/lock/recipe` | `model/src/lock/tree` |
//! | the mapping | `checks/lock/src/recipe/mapping.rs` | `checks/lock/src/refine/tree.rs` |
//! | the scopes that are searched | `checks/lock/src/recipe/lock_scopes.rs` | `checks/lock/src/tree/scopes.rs` |
//! | proptest | `checks/lock/src/recipe/proptest.rs` | `checks/lock/src/tree/mod.rs` |
//! | loom, for the Rust client | `checks/tests/loom/tests/refine/lock.rs` | |
//! | the bench | `benches/benches/lock/main.rs` | the same |
//!
//! # Subjects
//!
//! | subject | kind | what it is |
//! |---|---|---|
//! | `tree` | replicated | the data tree (`data tree` in results), access lists and the session table; refines the model `tree` |
//! | `native` | replicated | `locks` in results: locks, read/write locks and semaphores that take one round trip; refines the model `native` |
//! | `service` | replicated | the tree and the locks together: guarded writes, several locks, lock-delays, access lists, limits and rollbacks |
//!
//! `shared` checks the lock client beside those of Curator and Kazoo. The client of the native locks is tested
//! in `impl/core/tests/library`, against a small server.
//!
//! `recipe/mapping.rs` and the modules `refine` map the production code to the models, and no other module uses both. The package in
//! `checks/models` checks the models alone.
//!
//! Registrations are `#[inline]`, so that only a program that calls them compiles their searches (see
//! `checks/src/protocols.rs`).
//!
//! # Which known defects are planted where
//!
//! Known defects of lock services are planted in the models (`L01` and so on), in wrappers of the production
//! code, and in its source (`checks/mutants`, by name). Three of them are defects of the underlying log, and
//! are planted in Paxos:
//!
//! * L21, a follower acknowledges a history that it has not written yet: `P05-early`, and `promise-before-its-barrier`.
//! * L23, a server that rejoins keeps an entry of an old leader that no quorum has: `P15`, and `answers-of-an-earlier-ballot`.
//! * L25, servers confuse the epoch that they have proposed with the one that they have joined, and never
//!   settle on a leader: `strict-comparison`.
//!
//! # Tests
//!
//! To test this crate, run `cargo test --workspace --test quick --test other-quick --test checks -- lock:: node::locks` in the repository.

pub mod native;
pub mod recipe;
pub mod refine;
pub mod service;
mod shared;
pub mod tree;

pub use quorate_model_checks::lock::PROTOCOL;

use quorate::registry::Registry;

/// Registers the checks of the lock service, in the order in which a newcomer should read them.
#[inline]
pub fn register(registry: &mut Registry) {
    quorate_model_checks::lock::register(registry);
    register_shipped(registry);
    native::register(registry);
    service::register(registry);
}

/// Registers only the checks of the shipped data tree, and of the names of the client's nodes. `checks/server` lists
/// those of [`recipe`] among the node's.
#[inline]
pub fn register_shipped(registry: &mut Registry) {
    tree::register(registry);
    tree::register_drawn(registry);
    shared::register(registry);
}
