//! The machine that `quorate_runtime::Replica` runs refines the model `agreed`.
//!
//! The three complete searches have a voter and an observer, with three requests, or with two and a retry or
//! a crash. The property test bootstraps clusters of up to four replicas, with snapshots, evicted sessions,
//! drains and a lost disk. Its runs end with a bare quorum, which must commit a command. No replica may stop
//! for its history, ignore a peer, or send what a member of the last release cannot decode.
//!
//! These checks are a part of the test program, so that `cargo run` does not compile them. The program `quorate` lacks them.
//!
//! | file | what it holds |
//! |---|---|
//! | `machine.rs` | the machine with a clock and with names, and the replicated list |
//! | `mapping.rs` | the meaning of its observations in the model |
//! | `property.rs` | when a request may be refused, and that it is answered |
//! | `bare_quorum.rs` | that a bare quorum makes progress |
//! | `membership.rs` | what the disks agree on, who votes, and what a stranger can do |
//! | `audit.rs` | that the comparison of histories stops nobody, and what an earlier release is sent |
//! | `incidents.rs` | the faults that take several steps: lost disks, and a second process |
//! | `scopes.rs` | the complete searches |
//! | `proptest.rs` | the property test |
//! | `case.rs`, `steering.rs` | what its cases draw; how they choose their steps |

mod audit;
mod bare_quorum;
mod case;
mod incidents;
mod machine;
mod mapping;
mod membership;
mod property;
mod proptest;
mod scopes;
mod steering;

use quorate::registry::Registry;

pub(crate) fn register(registry: &mut Registry) {
    scopes::register(registry);
    proptest::register(registry);
}
