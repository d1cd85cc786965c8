//! Splits searches among processes and machines, on timely dataflow.
//!
//! ```no_run
//! use quorate::registry::Registry;
//!
//! fn main() -> std::process::ExitCode {
//!     let mut registry = Registry::new("my-checks", "The checks of my protocol");
//!     quorate_distributed::enable(&mut registry);
//!     quorate::cli::main(registry) // `cargo run -- check --processes 4`
//! }
//! ```
//!
//! Connections are neither authenticated nor encrypted, so use a trusted network. In the repository,
//! `docs/check/large-searches.md` is the manual.
//!
//! # What is not split
//!
//! Some checks run in the coordinator alone, and the line `not distributed:` gives the reason. This applies to liveness
//! claims, `--audit`, searches with a bound on deviations, checks with an `after` callback, and every kind of check
//! other than searches, such as random runs. It also applies if a model's `Hash` or order of actions differs between
//! processes, as it does when the model iterates over a `HashSet`.
//!
//! Each process has its own copy of the model. If a model collects data for the hook `Spec::after_search`, see the
//! module `quorate::distributed`.
//!
//! Each process stores a share of the state fingerprints, but has its own caches, and its own graph for finding dead
//! messages. If those take most of a search's memory, distribution helps little.
//!
//! A distributed search does not count the states from which no run can end, and it may overshoot a limit on states by
//! part of one breadth-first level. When it spot-checks `Hash`, symmetry and determinism, it never compares states from
//! different processes. The statistics that it labels `counted in the coordinator only` omit the workers.
//!
//! # Design
//!
//! Every process runs the same program. Process 0, the coordinator, announces each check and reports its results.
//!
//! | file | contents |
//! |---|---|
//! | `coordinator.rs`, `worker.rs`, `local.rs` | the two roles; the child processes of `--processes` |
//! | `handshake.rs`, `link.rs` | comparing builds; heartbeats and the detection of lost processes |
//! | `mesh.rs` | the dataflow: rounds of messages among all processes |
//! | `job.rs` | one check, on any process |
//! | `search.rs`, `visited.rs`, `paths.rs` | the levels of a search; a shard of its fingerprints; its frontier |
//!
//! To test this crate, run `cargo test --workspace --test distributed` in the repository.
//!
//! # Results
//!
//! A distributed search gives the same verdicts as a single process. Its state counts may be higher, because it skips
//! no covered states, and keeps dead messages on lossy and FIFO networks.

mod coordinator;
mod handshake;
mod job;
mod link;
mod local;
mod mesh;
mod paths;
mod search;
mod visited;
mod worker;

use quorate::distributed::{ClusterArgs, Launcher, WorkerArgs, Workers};
use quorate::registry::Registry;
use std::rc::Rc;

/// Enables `check --processes`, `check --hosts` and `worker` on the command line of `registry`.
///
/// `--processes` starts the running program again, so `main` must pass its arguments to [`quorate::cli::main`].
pub fn enable(registry: &mut Registry) {
    registry.set_launcher(&Timely);
}

struct Timely;

impl Launcher for Timely {
    fn connect(&self, registry: &Registry, args: &ClusterArgs) -> Result<Rc<dyn Workers>, String> {
        Ok(Rc::new(coordinator::Coordinator::connect(registry, args)?))
    }

    fn serve(&self, registry: &Registry, args: &WorkerArgs) -> String {
        let Err(message) = worker::serve(registry, args);
        message
    }
}
