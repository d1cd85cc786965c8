//! How fast Multi-Paxos decides commands: the throughput, p50 and p99 of the replica that `quorated` runs.
//!
//! Three replicas in one thread agree on commands of 100 bytes. The network and the disks are in memory, so this
//! measures the protocol's own CPU time. `comparison.rs` gives the same load to omnipaxos and raft-rs.
//!
//! | after `cargo bench --bench paxos` | output |
//! |---|---|
//! | nothing | criterion's measurements; `-- --test` runs each once |
//! | `-- --brief` | the figures of the shipped replica, and one row for each library |
//! | `-- --summary [FILE]`, or `-- --rates [FILE]` | all medians with ratios, which `FILE` gets as JSON |

mod comparison;
mod load;
mod peers;
mod report;
mod tables;

use load::{entries, shared};
use quorate_benches::ours::Ours;
use quorate_benches::overview;
use quorate_benches::shipped::{self, Report};
use quorate_benches::trio::{Trio, decide};
use quorate_core::batch::Batch;

/// The replica with commit messages, as `quorated` runs it.
type Shipped = Ours<Batch<u8>, true>;

/// Times rounds in which the leader takes `window` commands at once, until it knows that all of them are decided.
fn decisions(report: &mut Report<'_>) {
    let command = shared();

    for (name, window) in [("one command", 1), ("64 commands", 64)] {
        let mut trio = Shipped::start(window);
        shipped::measure(report, "paxos", name, window as u64, || {
            // Nothing compacts these logs, so a new cluster takes over before they grow large.
            if trio.decided() >= entries(window) {
                trio = Shipped::start(window);
            }
            shipped::elapsed(|| decide(&mut trio, &command, window, window))
        });
    }
}

fn main() {
    let arguments: Vec<String> = std::env::args().collect();
    // Returns `None` if the flag is absent, and otherwise the optional path that follows the flag.
    let after = |flag: &str| {
        let at = arguments.iter().position(|argument| argument == flag)?;
        Some(arguments.get(at + 1).filter(|argument| !argument.starts_with('-')))
    };

    if after("--brief").is_some() {
        shipped::table(decisions);
        return tables::brief();
    }
    if let Some(path) = after("--summary").or(after("--rates")) {
        return tables::summary(path);
    }

    overview::run(env!("CARGO_TARGET_TMPDIR"), "paxos", |criterion| {
        decisions(&mut Report::Criterion(criterion));
        comparison::libraries(criterion);
    });
}
