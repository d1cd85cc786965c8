//! The machine of a replica refines the model `reconfiguration` while a lost disk is replaced.
//!
//! A replacement takes over a hundred steps, which is too deep to try every order. So the searches follow one schedule,
//! and insert a fault at each of its steps. Random runs combine more faults.
//!
//! | file | what it holds |
//! |---|---|
//! | `world.rs` | the replicated state, and the bounds of the world |
//! | `mapping.rs` | the mapping to the model |
//! | `schedule.rs` | the schedule, its faults, and the claims |
//! | `scripts.rs` | scripted tests of slow disks, restarts and strangers |
//! | `histories.rs` | random and scripted runs with reverted disks, and a test of full ones |
//! | `snapshots.rs` | a test of when a member takes snapshots |

mod histories;
mod mapping;
mod schedule;
mod scripts;
mod snapshots;
mod world;

use quorate::prelude::*;
use quorate::simulate::SeededRuns;
use schedule::{Faults, Schedule, Wipe};

/// The first is a follower, and the second leads when it loses its disk.
fn victims() -> Vec<Wipe> {
    quorate::test::tier().select([(Tier::Quick, Wipe::Of(NodeId(2))), (Tier::Full, Wipe::Of(NodeId(0)))])
}

#[test]
fn with_a_crash_at_any_step() {
    for wipe in victims() {
        quorate::test::complete(Schedule::new(Faults { wipe, crashes: 1, delays: 0 }));
    }
}

#[test]
fn with_any_disk_lost_at_any_step() {
    quorate::test::complete(Schedule::new(Faults { wipe: Wipe::Anywhere, crashes: 0, delays: 0 }));
}

#[test]
fn with_any_message_late_or_lost() {
    for wipe in victims() {
        quorate::test::complete(Schedule::new(Faults { wipe, crashes: 0, delays: 1 }));
    }
}

#[test]
fn with_several_faults_at_random() {
    let runs = if quorate::test::tier() == Tier::Quick { 30 } else { 1_000 };
    let schedule = Schedule::new(Faults { wipe: Wipe::Anywhere, crashes: 3, delays: 4 });
    let sampling = Sampling::new("paxos", "member", schedule, Form::debug());
    let sampling = sampling.plan(SeededRuns { seeds: 0..runs, steps: 2_000 });
    quorate::test::check(sampling.faults(&["crash", "wipe", "delay", "release"]));
}
