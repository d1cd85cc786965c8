//! A member spaces its snapshots in proportion to its state.

use crate::world::{Member, request, scope};
use quorate::prelude::*;
use quorate_core::paxos::member::{Notice, Timer};
use quorate_core::paxos::{self, TimerKind, server};
use quorate_runtime::machine::Output;

/// The snapshots that a single member takes during 4,000 commands, each of which adds two bytes to its state.
fn snapshots(snapshot_percent: u32) -> usize {
    let mut settings = scope::<()>(0).config;
    settings.snapshot_percent = snapshot_percent;
    settings.server.log = paxos::Config::new(1);
    let mut outputs = Vec::new();
    let mut driver = Driver::<Member>::start(&settings, NodeId(0), &Default::default(), &mut outputs);
    driver.timer(Timer::Log(TimerKind::Election), &mut outputs);

    let capture = Timer::Log(TimerKind::Capture);
    for number in 0..4_000 {
        driver.request(RequestId(number.into()), request(NodeId(0), number), &mut outputs);
        while driver.unsynced() > 0 || driver.armed().contains(&capture) {
            driver.persisted(driver.unsynced(), &mut outputs);
            driver.timer(capture, &mut outputs);
        }
    }
    assert_eq!(driver.machine().server().state().0.len(), 4_000);

    let is_capture =
        |output: &&_| matches!(output, Output::Publish(Notice::Server(server::Notice::Capturing(_))));
    outputs.iter().filter(is_capture).count()
}

#[test]
fn a_growing_state_makes_snapshots_rarer_but_does_not_end_them() {
    // An entry weighs 65 bytes, so each snapshot waits until the state has grown by at least 3 %.
    let proportional = snapshots(100);
    assert!((50..200).contains(&proportional), "{proportional} snapshots");
    assert_eq!(snapshots(0), 4_000 / 3);
}
