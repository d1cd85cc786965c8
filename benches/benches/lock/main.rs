//! How fast a lock passes from its holder to the next waiter: the throughput, p50 and p99 of hand-overs.
//!
//! Clients follow ZooKeeper's recipe on three copies of the node that `quorated` runs. Everything is in one thread,
//! with the network and the disks in memory, so this measures CPU time. `tree.rs` and `cycles.rs` measure the tree of
//! znodes, and the library's native locks.
//!
//! | after `cargo bench --bench lock` | output |
//! |---|---|
//! | nothing | criterion's measurements; `-- --test` runs each once |
//! | `-- --brief` | the figures of hand-overs |
//! | `-- --summary` | tables of the operations on the tree, with the memory per znode |

mod cycles;
mod timing;
mod tree;

use quorate_benches::shipped::{self, Report};
use quorate_benches::{node, overview};

/// Times rounds in which each lock is handed over once: from the holder's delete until the waiter has its watch event,
/// and has listed the queue.
fn hand_overs(report: &mut Report<'_>) {
    for (name, locks) in [("one lock", 1), ("64 locks", 64)] {
        let mut cluster = node::Cluster::start();
        let mut round = node::hand_overs(&mut cluster, locks);
        shipped::measure(report, "lock", name, locks as u64, || round(&mut cluster));
    }
}

/// Prints the throughput and the latency of hand-overs.
fn brief() {
    println!("Three nodes in one thread pass locks from holder to waiter, without a network or a disk.");
    println!("The latency is that of a round, in which each lock is handed over once.\n");
    shipped::table(hand_overs);
}

fn main() {
    let has = |flag| std::env::args().any(|argument| argument == flag);
    if has("--brief") {
        return brief();
    }
    if has("--summary") {
        tree::summary();
        return cycles::summary();
    }

    overview::run(env!("CARGO_TARGET_TMPDIR"), "lock", |criterion| {
        hand_overs(&mut Report::Criterion(criterion));
        tree::writes(criterion);
        cycles::locks(criterion);
    });
}
