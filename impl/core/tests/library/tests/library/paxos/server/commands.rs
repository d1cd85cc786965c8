//! Commands, sessions and reads, with one claim per test.

use crate::paxos::servers::{Answer, Ledgers, add, done, small, stamp};
use quorate_core::paxos::server::clients::{ClientId, Limits, Refusal};
use quorate_core::paxos::server::{Config, Notice, Request, Response};
use quorate_core::paxos::{self, ConfigError, Message, ReplicaRole, TimerKind};
use quorate_machine::NodeId;

fn entries(cluster: &Ledgers, node: u16) -> &[u8] {
    &cluster.machine(node).state().entries
}

fn not_leader(leader: u16) -> Answer {
    Response::NotLeader { leader: Some(NodeId(leader)) }
}

#[test]
fn a_command_is_executed_on_every_server_and_returns_its_output() {
    let mut cluster = Ledgers::new(small());
    cluster.elect(0);
    assert_eq!(cluster.answer(0, add(0, 0, 5)), done(0));
    assert_eq!(cluster.answer(0, add(1, 0, 7)), done(5));
    for node in 0..3 {
        assert_eq!(entries(&cluster, node), [5, 7], "server {node}");
    }
}

#[test]
fn a_retry_is_answered_from_the_client_table_without_the_log() {
    let mut cluster = Ledgers::new(small());
    cluster.elect(0);
    cluster.answer(0, add(1, 0, 9));
    assert_eq!(cluster.answer(0, add(0, 0, 5)), done(9));
    let sent = cluster.sent.len();
    for node in 0..3 {
        assert_eq!(
            cluster.answer(node, add(0, 0, 5)),
            done(9),
            "every server must answer the retry from its client table"
        );
    }
    assert_eq!(cluster.sent.len(), sent, "nothing is proposed for a retry");
    let past = Request::Execute { stamp: stamp(0, 1, 1), command: 6 };
    assert_eq!(cluster.answer(0, past), done(14));
    assert_eq!(cluster.answer(2, add(0, 0, 5)), Response::Refused(Refusal::Stale));
    assert_eq!(entries(&cluster, 0), [9, 5, 6]);
}

/// Guards against defect P19 (duplicate execution): the leader fails before it responds, the client retries,
/// and both attempts are chosen.
///
/// *Moderately Complex* §2.1 perform: The other slots are skipped, and the slots after them are performed.
///
/// *Moderately Complex* §2.1 perform: A command that is decided in several slots is performed in the first of
/// them.
#[test]
fn a_command_chosen_in_two_slots_is_executed_in_the_first() {
    let mut cluster = Ledgers::new(small());
    cluster.elect(0);
    let first = cluster.ask(0, add(0, 0, 5));
    cluster.deliver_where(|(_, to, m)| matches!(m, Message::Accept { .. } if to.0 == 1));
    cluster.lose_all();
    cluster.promise(1, 2);
    let again = cluster.ask(1, add(0, 0, 5));
    assert_eq!(cluster.reply(again), None, "server 1 must not reply before it has executed the command");
    cluster.deliver_among(&[1, 2]);
    cluster.lose_all();
    assert_eq!(cluster.reply(again), Some(&done(0)));
    assert_eq!(cluster.machine(1).applied().0, 2, "chosen twice");
    assert_eq!(entries(&cluster, 1), [5], "executed once");
    assert_eq!(cluster.answer(1, add(1, 0, 1)), done(5));
    assert_eq!(
        cluster.reply(first),
        Some(&not_leader(1)),
        "the old leader must answer the first attempt with `NotLeader`"
    );
    assert_eq!(entries(&cluster, 0), [5, 1]);
}

#[test]
fn concurrent_duplicates_are_all_answered_and_executed_once() {
    let mut cluster = Ledgers::new(small());
    cluster.elect(0);
    let asked = [(); 3].map(|()| cluster.ask(0, add(0, 0, 5)));
    cluster.deliver_all();
    assert_eq!(asked.map(|id| cluster.reply(id).cloned()), [(); 3].map(|()| Some(done(0))));
    assert_eq!(entries(&cluster, 2), [5]);
}

/// *Live* §4.2: After a crash a replica rebuilds its state by replaying its log.
#[test]
fn a_retry_gets_the_first_response_after_all_servers_restart() {
    let mut config = small();
    config.log.chosen_every = 1;
    let mut cluster = Ledgers::new(config);
    cluster.elect(0);
    cluster.answer(0, add(1, 0, 3));
    cluster.answer(0, add(0, 0, 5));
    (0..3).for_each(|node| cluster.crash(node, 0));
    (0..3).for_each(|node| cluster.restart(node));
    for node in 0..3 {
        assert_eq!(entries(&cluster, node), [3, 5], "the commands must be replayed from the log");
        assert_eq!(cluster.answer(node, add(0, 0, 5)), done(3), "server {node}");
    }
}

#[test]
fn pipelined_commands_of_one_client_are_executed_in_order_and_answered() {
    let mut cluster = Ledgers::new(small());
    cluster.elect(0);
    let send = |sequence: u64| Request::Execute { stamp: stamp(0, sequence, 0), command: 1 << sequence };
    let asked: Vec<_> = (0..4).map(|sequence| cluster.ask(0, send(sequence))).collect();
    cluster.deliver_all();
    let answers: Vec<_> = asked.iter().map(|id| cluster.reply(*id).cloned()).collect();
    assert_eq!(answers, [0, 1, 3, 7].map(|before| Some(done(before))));
    for (sequence, before) in (0..).zip([0, 1, 3, 7]) {
        assert_eq!(cluster.answer(1, send(sequence)), done(before), "none is acknowledged yet");
    }
    assert_eq!(cluster.answer(0, send(4)), Response::Refused(Refusal::TooFar));
    let later = Request::Execute { stamp: stamp(0, 4, 2), command: 16 };
    assert_eq!(cluster.answer(0, later), done(15));
    assert_eq!(cluster.answer(0, send(1)), Response::Refused(Refusal::Stale));
    assert_eq!(cluster.answer(0, send(2)), done(3));
}

#[test]
fn a_session_is_opened_through_the_log_and_its_eviction_is_reported_everywhere() {
    let mut cluster = Ledgers::new(small());
    cluster.elect(0);
    let opened = |client| Response::Opened { client: ClientId(client) };
    assert_eq!(cluster.answer(0, add(2, 0, 1)), Response::Refused(Refusal::NoSession));
    assert_eq!(
        cluster.answer(0, Request::Open),
        opened(3),
        "the client id must be the slot, 1, plus the 2 static clients"
    );
    assert_eq!(cluster.answer(0, Request::Open), opened(4));
    assert_eq!(cluster.answer(0, add(3, 0, 1)), done(0));
    assert_eq!(cluster.answer(0, Request::Open), opened(6));
    let evicted = Notice::Evicted(ClientId(4));
    let nodes: Vec<u16> =
        cluster.notices.iter().filter(|(_, notice)| *notice == evicted).map(|(node, _)| *node).collect();
    assert_eq!(nodes, [0, 1, 2], "every server evicts the same session");
    assert_eq!(cluster.answer(0, add(4, 0, 1)), Response::Refused(Refusal::NoSession));
    assert_eq!(cluster.answer(0, add(3, 1, 2)), done(1));
}

#[test]
fn a_configuration_without_sessions_opens_none() {
    let mut config = small();
    config.clients = Limits { residents: 0, sessions: 0, pipeline: 1 };
    assert_eq!(config.validate(), Ok(()));
    let mut cluster = Ledgers::new(config);
    cluster.elect(0);
    assert_eq!(cluster.answer(0, Request::Open), Response::Refused(Refusal::NoSession));
    config.clients.pipeline = 0;
    assert_eq!(config.validate(), Err(ConfigError::Zero { limit: "pipeline" }));
    assert_eq!(Config::new(3).validate(), Ok(()));
}

#[test]
fn a_full_leader_rejects_a_command_without_executing_it() {
    let mut config = small();
    config.log.window = 2;
    let mut cluster = Ledgers::new(config);
    cluster.elect(0);
    let send = |sequence: u64| Request::Execute { stamp: stamp(0, sequence, 0), command: 1 };
    let asked: Vec<_> = (0..3).map(|sequence| cluster.ask(0, send(sequence))).collect();
    cluster.deliver_all();
    assert_eq!(cluster.reply(asked[2]), Some(&Response::Full));
    assert_eq!(cluster.answer(0, send(2)), done(2));
}

/// While the disks of a quorum stall, no client gets a response. When the disks recover, every client gets
/// its response, in the order of the requests.
#[test]
fn clients_wait_while_a_quorum_of_disks_stalls() {
    let mut cluster = Ledgers::new(small());
    cluster.elect(0);
    cluster.sync_at_once = false;
    let send = |sequence: u64| Request::Execute { stamp: stamp(0, sequence, 0), command: 1 };
    let asked: Vec<_> = (0..4).map(|sequence| cluster.ask(0, send(sequence))).collect();
    let read = cluster.ask(0, Request::Read { query: () });
    cluster.deliver_all();
    cluster.sync(0, 4);
    cluster.deliver_all();
    assert_eq!(
        (cluster.unanswered(), cluster.machine(0).waiting()),
        (5, 5),
        "no client may be answered while only one of three disks has synced"
    );
    for (index, id) in asked.iter().enumerate() {
        assert_eq!(cluster.reply(*id), None);
        cluster.sync(1, 1);
        cluster.deliver_all();
        assert_eq!(
            cluster.reply(*id),
            Some(&done(index as u64)),
            "each command is answered as soon as its slot is on a second disk"
        );
    }
    let writes = cluster.driver(1).unsynced();
    cluster.sync(1, writes);
    cluster.deliver_all();
    assert!(matches!(cluster.reply(read), Some(Response::Answer { .. })), "{:?}", cluster.reply(read));
    assert_eq!(cluster.unanswered(), 0);
}

/// The leader's own disk stalls. The other servers form a quorum without it, so the leader can still answer
/// its clients.
#[test]
fn clients_are_answered_while_the_disk_of_the_leader_stalls() {
    let mut cluster = Ledgers::new(small());
    cluster.elect(0);
    cluster.sync_at_once = false;
    let asked = cluster.ask(0, add(0, 0, 5));
    cluster.deliver_all();
    (1..3).for_each(|node| cluster.sync(node, 1));
    cluster.deliver_all();
    assert_eq!((cluster.reply(asked), cluster.driver(0).unsynced()), (Some(&done(0)), 1));
    cluster.crash(0, 0);
    cluster.sync_at_once = true;
    cluster.restart(0);
    cluster.elect_among(1, &[1, 2]);
    assert_eq!(cluster.answer(1, add(1, 0, 1)), done(5), "an answered command survives the leader's crash");
}

#[test]
fn a_leader_that_steps_down_fails_all_waiting_requests() {
    let mut cluster = Ledgers::new(small());
    cluster.elect(0);
    let command = cluster.ask(0, add(0, 0, 5));
    let open = cluster.ask(0, Request::Open);
    let read = cluster.ask(0, Request::Read { query: () });
    cluster.lose_all();
    cluster.elect_among(1, &[1, 2]);
    assert_eq!(
        (cluster.unanswered(), cluster.machine(0).waiting()),
        (3, 3),
        "requests must keep waiting until server 0 learns that it was deposed"
    );
    cluster.answer(1, add(1, 0, 7));
    for asked in [command, open, read] {
        assert_eq!(cluster.reply(asked), Some(&not_leader(1)));
    }
    assert_eq!((cluster.unanswered(), cluster.machine(0).waiting()), (0, 0));
    assert_eq!(cluster.machine(0).replica().standing(), ReplicaRole::Follower);
}

#[test]
fn a_follower_redirects_to_the_leader() {
    let mut cluster = Ledgers::new(small());
    cluster.elect(1);
    cluster.answer(1, add(0, 0, 1));
    for request in [add(0, 1, 1), Request::Open, Request::Read { query: () }] {
        assert_eq!(cluster.answer(2, request), not_leader(1));
    }
}

/// Guards against defect P23 (stale reads): a partitioned leader must not answer a read from its own state
/// after a new leader has acknowledged a write.
#[test]
fn a_partitioned_leader_answers_no_read() {
    let mut cluster = Ledgers::new(small());
    cluster.elect(0);
    cluster.answer(0, add(0, 0, 5));
    cluster.elect_among(1, &[1, 2]);
    let written = cluster.ask(1, add(1, 0, 7));
    let before = cluster.ask(0, Request::Read { query: () });
    cluster.deliver_among(&[1, 2]);
    cluster.lose_all();
    assert_eq!(cluster.reply(written), Some(&done(5)));
    assert_eq!(
        cluster.machine(0).replica().standing(),
        ReplicaRole::Leader,
        "server 0 does not know that it was deposed"
    );
    let stale = cluster.ask(0, Request::Read { query: () });
    assert_eq!((cluster.reply(before), cluster.reply(stale)), (None, None));
    cluster.timer(0, TimerKind::Resend);
    cluster.timer(0, TimerKind::Heartbeat);
    cluster.deliver_all();
    assert_ne!(cluster.reply(stale), Some(&Response::Answer { answer: 5, index: paxos::Slot(1) }));
    let fresh = cluster.answer(1, Request::Read { query: () });
    assert_eq!(fresh, Response::Answer { answer: 12, index: paxos::Slot(2) });
}

/// A new leader serves reads only once the values that it found in phase 1 are chosen, because an earlier
/// leader may already have acknowledged those writes to clients.
///
/// *Moderately Complex* §4.5: A read-only command waits for every slot that may have been decided before the
/// command arrived.
#[test]
fn a_new_leaders_read_waits_for_writes_that_the_old_one_may_have_answered() {
    let mut cluster = Ledgers::new(small());
    cluster.elect(0);
    let written = cluster.ask(0, add(0, 0, 5));
    let votes = |m: &Message<_, _>| matches!(m, Message::Accept { .. } | Message::Accepted { .. });
    cluster.deliver_where(|(from, to, m)| from.0 + to.0 == 1 && votes(m));
    cluster.lose_all();
    assert_eq!(cluster.reply(written), Some(&done(0)));
    cluster.promise(1, 2);
    let read = cluster.ask(1, Request::Read { query: () });
    cluster.deliver_where(|(_, _, m)| matches!(m, Message::Probe { .. } | Message::Alive { .. }));
    assert_eq!(cluster.reply(read), None, "slot 0 is not yet chosen at the new ballot");
    cluster.deliver_all();
    assert_eq!(cluster.reply(read), Some(&Response::Answer { answer: 5, index: paxos::Slot(1) }));
}

#[test]
fn a_leader_hands_over_and_then_stops() {
    let mut config = small();
    config.log.peer_window = 8;
    let mut cluster = Ledgers::new(config);
    cluster.elect(0);
    cluster.answer(0, add(0, 0, 5));
    let moved = cluster.answer(0, Request::Transfer { to: NodeId(2) });
    assert_eq!(moved, Response::Transferred { leader: Some(NodeId(2)) });
    assert_eq!(cluster.answer(2, add(0, 1, 6)), done(5));
    assert_eq!(cluster.answer(0, Request::Stop), Response::Stopping);
    let stopped = (0, Notice::Log(paxos::Notice::Stopped));
    assert!(cluster.notices.contains(&stopped));
}
