//! Compares the harness with the reference simulator on fixed cases that random draws rarely produce.

use super::case::{Budgets, CAUSES, Case, Flag, Net, Op, Pace, Row};
use super::expected::{expected, expected_within};
use super::{Reference, agrees, deviations, with};

fn row(advances: bool, ops: &[Op]) -> Row {
    Row { advances, chooses: false, closes: false, ops: ops.to_vec() }
}

#[test]
fn a_first_start_beyond_the_bound_is_not_withheld() {
    let table = vec![row(true, &[Op::Publish(0), Op::Send { to: 1, message: 1 }]); 2 * CAUSES];
    let case = Case {
        tables: vec![table],
        net: Net::Monotone,
        paces: [Pace::Budget; 2],
        budgets: Budgets::default(),
        flags: vec![Flag::Bound, Flag::Liveness, Flag::Choices],
        forbidden: 1,
    };

    let slow = &expected(&case, None);
    agrees(&case, Reference { slow, quick: slow }).unwrap();
}

#[test]
fn the_default_disk_syncs_at_the_fourth_step_that_writes_or_repeats_an_input() {
    // Node 0 sends three equal messages at its start.
    let mut sender = vec![row(false, &[]); 2 * CAUSES];
    sender[0] = row(false, &[Op::Send { to: 1, message: 0 }; 3]);

    let networks = [(Net::Monotone, Pace::Budget), (Net::Lossy, Pace::Budget), (Net::Lossy, Pace::Retry)];
    let [on_message, on_timer, on_request] = [1, 3, 5];
    for cause in [on_message, on_timer, on_request] {
        for ops in [&[Op::Set(0)][..], &[Op::Set(0), Op::Write(1)]] {
            // Node 1 writes at its start, and then advances three times on one kind of input.
            let mut receiver = vec![row(false, &[]); 2 * CAUSES];
            receiver[0] = row(false, &[Op::Write(0), Op::Set(0)]);
            receiver[cause] = row(true, ops);
            receiver[CAUSES + cause] = row(true, ops);

            for (net, pace) in networks {
                let requests = if cause == on_request { 3 } else { 0 };
                let case = Case {
                    tables: vec![sender.clone(), receiver.clone()],
                    net,
                    paces: [pace, Pace::Budget],
                    budgets: Budgets { timers: [3, 0, 0], requests, crashes: 1, ..Budgets::default() },
                    flags: vec![Flag::DefaultDisk, Flag::Reliable],
                    forbidden: 3,
                };
                let slow = &expected_within(&case, Some(4), usize::MAX);
                agrees(&case, Reference { slow, quick: slow }).unwrap();
            }
        }
    }
}

#[test]
fn a_sync_may_open_a_connection_before_the_server_has_started() {
    // What the server sends at its start is lost, unless the client has connected.
    let mut server = vec![row(false, &[]); 2 * CAUSES];
    server[0] = row(false, &[Op::Send { to: 1, message: 1 }]);

    let mut client = vec![row(false, &[]); 2 * CAUSES];
    client[0] = row(false, &[Op::Write(0), Op::Barrier, Op::Send { to: 1, message: 0 }]);
    client[2] = row(false, &[Op::Set(0)]);

    let case = Case {
        tables: vec![server, client],
        net: Net::Monotone,
        paces: [Pace::Budget; 2],
        budgets: Budgets::default(),
        flags: vec![Flag::SlowDisk, Flag::Connections, Flag::Client],
        forbidden: 1,
    };
    let slow = &expected(&case, None);
    agrees(&case, Reference { slow, quick: slow }).unwrap();
}

#[test]
fn a_close_that_is_in_flight_at_a_cut_follows_the_messages_of_the_next_connection() {
    let send = Op::Send { to: 1, message: 1 };

    // After its first message, the server publishes on a close, and sets a timer on a second message.
    let mut server = vec![row(false, &[]); 2 * CAUSES];
    server[2] = row(true, &[]);
    server[CAUSES + 1] = row(false, &[Op::Publish(0)]);
    server[CAUSES + 2] = row(false, &[Op::Set(0)]);

    // The client sends at its start, and again on a new connection when its timer fires.
    let mut client = vec![row(false, &[]); 2 * CAUSES];
    client[0] = row(false, &[Op::Set(0), send]);
    client[3] = row(true, &[send]);

    for (crashes, cuts) in [(1, 0), (0, 1), (1, 1)] {
        let case = Case {
            tables: vec![server.clone(), client.clone()],
            net: Net::Monotone,
            paces: [Pace::Budget; 2],
            budgets: Budgets { timers: [1, 0, 0], crashes, cuts, ..Budgets::default() },
            flags: vec![Flag::Reconnects, Flag::Connections, Flag::Client],
            forbidden: 1,
        };
        for max in 0..3 {
            deviations::agrees(&case, max).unwrap();
        }
    }
}

#[test]
fn a_crash_can_interrupt_a_timer_reset_in_a_scope_with_disk_loss() {
    let mut sender = vec![row(false, &[]); 2 * CAUSES];
    sender[0] = row(false, &[Op::Send { to: 1, message: 0 }]);

    // The receiver's timer is armed from its start, so the message changes nothing.
    let mut receiver = vec![row(false, &[]); 2 * CAUSES];
    receiver[0] = row(false, &[Op::Write(0), Op::Set(0)]);
    receiver[1] = row(false, &[Op::Set(0)]);

    let case = Case {
        tables: vec![sender, receiver],
        net: Net::Monotone,
        paces: [Pace::Budget; 2],
        budgets: Budgets { crashes: 1, ..Budgets::default() },
        flags: vec![Flag::AfterStart, Flag::BetweenOutputs, Flag::LosesDisk, Flag::AlwaysLosesDisk],
        forbidden: 1,
    };

    let slow = &expected(&case, None);
    agrees(&case, Reference { slow, quick: slow }).unwrap();
    deviations::agrees(&case, 1).unwrap();
}

#[test]
fn a_cut_can_lose_a_close_for_good_unless_nodes_are_assumed_to_notice_cuts() {
    let send = Op::Send { to: 1, message: 1 };

    // The server publishes 0 on a close.
    let mut server = vec![row(false, &[]); 2 * CAUSES];
    server[1] = row(false, &[Op::Publish(0)]);

    // When its timer fires, the client publishes 1, and replaces its connection. An earlier close cancels the timer.
    let mut client = vec![row(false, &[]); 2 * CAUSES];
    client[0] = row(false, &[Op::Publish(0), Op::Set(0), send]);
    client[1] = row(false, &[Op::Cancel(0)]);
    client[3] = row(true, &[Op::Publish(1), send]);

    for pace in [Pace::Budget, Pace::Idle] {
        let case = Case {
            tables: vec![server.clone(), client.clone()],
            net: Net::Lossy,
            paces: [pace, Pace::Budget],
            budgets: Budgets { timers: [1, 0, 0], cuts: 1, ..Budgets::default() },
            flags: vec![Flag::Reconnects, Flag::Connections, Flag::Client, Flag::Liveness],
            forbidden: 1,
        };

        for case in [with(&case, Flag::NotAssuming("close")), case] {
            let slow = &expected(&case, None);
            agrees(&case, Reference { slow, quick: slow }).unwrap();
            deviations::agrees(&case, 1).unwrap();
        }
    }
}

#[test]
fn one_deviation_suffices_for_a_cut_to_delay_a_close_behind_several_messages() {
    let send = Op::Send { to: 1, message: 1 };

    // The server counts messages, and publishes 0 on a close.
    let mut server = vec![row(false, &[]); 2 * CAUSES];
    for parity in [0, CAUSES] {
        server[parity + 1] = row(false, &[Op::Publish(0)]);
        server[parity + 2] = row(true, &[]);
    }

    // When its timer fires, the client sends two messages on a new connection.
    let mut client = vec![row(false, &[]); 2 * CAUSES];
    client[0] = row(false, &[Op::Set(0), send]);
    client[1] = row(false, &[Op::Cancel(0)]);
    client[3] = row(true, &[send, send]);

    let case = Case {
        tables: vec![server, client],
        net: Net::Lossy,
        paces: [Pace::Budget; 2],
        budgets: Budgets { timers: [1, 0, 0], cuts: 1, ..Budgets::default() },
        flags: vec![Flag::Reconnects, Flag::Connections, Flag::Client],
        forbidden: 1,
    };
    deviations::agrees(&case, 1).unwrap();
}
