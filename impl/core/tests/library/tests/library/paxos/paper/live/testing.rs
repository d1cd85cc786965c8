//! Tests for section 6 of *Paxos Made Live*: consistency checks, and random failures.

use super::super::runs::{Disk, Run, in_every_run};
use crate::paxos::ledger::Ledger;
use crate::paxos::servers::{small, stamp};
use quorate_core::batch::Batch;
use quorate_core::paxos::server::{Command, Server};
use quorate_core::paxos::{Ballot, Slot, Value, Write};
use quorate_machine::{Driver, NodeId};

/// *Live* §6.2: A replica that detects an impossible state stops.
///
/// A vote also raises the promise. So a disk with a vote above its promised ballot is corrupt, and the
/// replica must panic.
#[test]
#[should_panic(expected = "promised")]
fn a_replica_in_an_impossible_state_is_stopped() {
    let ballot = Ballot { round: 3, node: NodeId(1), incarnation: 1 };
    let command = Value::Command(Command::Execute { stamp: stamp(0, 0, 0), command: 5 });
    let mut disk = Disk::default();
    disk.apply(&Write::Accept { ballot, first: Slot(0), values: Batch::one(command) });
    disk.promised = Ballot::ZERO;
    Driver::<Server<Ledger>>::start_checked(&small(), NodeId(0), &disk, &mut Vec::new());
}

/// *Live* §6.3: Under random failures, in safety mode, the replicas stay consistent, whether or not they make
/// progress.
///
/// The test cluster already compares the servers' states after every step. This test also checks the final
/// state against the responses that the clients got.
#[test]
fn random_failures_leave_the_replicas_consistent() {
    in_every_run(|run| {
        run.heal();
        run.assert_each_once();
    });
}

/// *Live* §6.3: When the failures end, in liveness mode, the system makes progress again within a bounded
/// time.
#[test]
fn when_the_failures_end_every_client_is_answered() {
    let slowest = std::cell::Cell::new(0);
    in_every_run(|run| {
        let rounds = run.heal();
        let rounds =
            rounds.unwrap_or_else(|| panic!("seed {}: no progress after the failures ended", run.seed));
        slowest.set(slowest.get().max(rounds));
    });
    assert!(slowest.get() <= 8, "expected recovery within 8 rounds, took {}", slowest.get());
}

/// *Live* §6.3: A failing run can be repeated from the seed of its random numbers.
#[test]
fn the_same_seed_makes_the_same_execution() {
    let execution = |seed| {
        let mut run = Run::new(seed);
        (0..300).for_each(|_| run.step());
        (run.cluster.0.sent, run.cluster.0.written, run.cluster.0.notices)
    };
    let (once, again, other) = (execution(7), execution(7), execution(8));
    assert!(once == again, "the same seed gave different messages, writes or notices");
    assert!(once != other, "different seeds gave the same execution");
}
