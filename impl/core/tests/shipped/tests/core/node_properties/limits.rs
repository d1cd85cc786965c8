//! Each deadline and limit of a node takes effect at exactly its configured value.

use crate::node_properties::world::{PASSWORD, World, create, set_root};
use quorate_core::lock::{self, Lifetime, Permissions};
use quorate_core::node::{
    AclEntry, Body, ClientRequest, Config, ConnectRequest, Identity, Message, Node, Notice, Operation, Read,
    Timer, Write,
};
use quorate_core::paxos;
use quorate_core_tests::laws::edited;
use quorate_core_tests::runner::{Draw, check};
use quorate_machine::{Machine, NodeId};

/// The production settings, with another value in a private field.
fn config_with(voters: u16, field: &str, value: u64) -> Config {
    edited(&Config::new(voters), |json| json[field] = value.into()).expect("the value fits")
}

/// Takes the messages in flight, and counts those of one kind. The kinds are private, but their names are printed.
fn lose(world: &mut World, kind: &str) -> usize {
    let prefix = format!("PeerMessage({kind}");
    world
        .cluster
        .network
        .drain(..)
        .filter(|it| matches!(&it.2, Message::Peer(it) if format!("{it:?}").starts_with(&prefix)))
        .count()
}

#[test]
fn an_isolated_node_closes_its_connections_before_their_sessions_expire() {
    check(25, 0, &[], |_, draw, _| {
        let mut config = Config::new(3);
        (config.tick_ms, config.min_session_ms, config.max_session_ms) = (draw.pick(&[100, 70]), 450, 1_300);
        (config.ready_ticks, config.connect_ticks) = (1 + draw.below(5) as u32, 1 + draw.below(5) as u32);
        let (mut world, asked_ms) = (World::new(config), draw.below(1_600) as u32);
        (0..draw.below(3)).for_each(|_| world.tick());
        let (on, session, timeout_ms) = world.connect(1, asked_ms);
        assert_eq!(timeout_ms, asked_ms.clamp(450, 1_300));
        for _ in 0..draw.below(4) {
            world.call(on, ClientRequest::Ping);
            world.tick();
        }
        world.faults.isolated = Some(1);
        let (late, mut closed) = (world.dial(1, ConnectRequest::new(None, PASSWORD, 0)), Vec::new());
        for tick in 1..22 {
            world.tick();
            closed.extend(world.take());
            let is_open = |on| !closed.contains(&Message::Closed(on));
            let found = [
                is_open(on),
                is_open(late),
                world.node(1).is_ready(),
                world.node(0).state().session(session).is_some(),
            ];
            let ends = [
                timeout_ms / config.tick_ms * 3 / 4,
                config.connect_ticks,
                config.ready_ticks,
                timeout_ms.div_ceil(config.tick_ms) + 1,
            ];
            assert_eq!(
                found,
                ends.map(|end| tick < end),
                "the lease, the handshake, readiness and the session at tick {tick}"
            );
        }
        Ok(())
    });
}

#[test]
fn a_late_confirmation_counts_from_the_sending_of_its_heartbeat() {
    check(20, 0, &[], |_, draw, _| {
        let mut config = Config::new(3);
        config.ready_ticks = draw.pick(&[3, 5, 32]);
        // The timeout has no room to adapt.
        config.timing.election_ms = config.tick_ms;
        config.timing.sync_limit_ms = config.ready_ticks * config.tick_ms;
        let (mut world, delay) = (World::new(config), draw.around(config.ready_ticks.into()));
        world.cluster.timer(1, Timer::Tick);
        let heartbeat = std::mem::take(&mut world.cluster.network);
        (0..delay).for_each(|_| world.cluster.timer(1, Timer::Tick));
        world.dial(1, ConnectRequest::new(None, PASSWORD, 0));
        assert_eq!(lose(&mut world, "Forward"), 0, "a node that is not ready holds handshakes back");
        world.cluster.network = heartbeat;
        world.settle();
        let is_in_time = delay < config.ready_ticks.into();
        assert_eq!((world.node(1).is_ready(), world.take().len()), (is_in_time, is_in_time.into()));
        Ok(())
    });
}

#[test]
fn syncs_behind_a_heartbeat_share_the_next_one() {
    check(8, 0, &[], |_, draw, _| {
        let (mut world, count) = (World::new(Config::new(3)), 1 + draw.below(4));
        let clients = Vec::from_iter((0..count).map(|_| world.connect(1, 0).0));
        let before = world.cluster.sent.len();
        clients.into_iter().for_each(|on| world.send(on, ClientRequest::Sync));
        world.settle();
        world.cluster.network = world.cluster.sent[before..].iter().cloned().collect();
        assert_eq!((world.take().len(), lose(&mut world, "Heartbeat")), (count, count.min(2)));
        Ok(())
    });
}

#[test]
fn a_node_forwards_one_window_and_retries_at_growing_intervals() {
    check(30, 0, &[], |_, draw, _| {
        let (fitting, commands) = (draw.below(5), 1 + draw.below(6));
        let mut config = config_with(3, "window_bytes", 200 * fitting as u64 + draw.pick(&[0, 199]));
        (config.window, config.retry_ticks) = (draw.pick(&[2, 3, 9]), draw.pick(&[1, 2]));
        let (mut world, window) = (World::new(config), fitting.clamp(1, config.window as usize));
        let (on, ..) = world.connect(1, u32::MAX);
        for _ in 0..2 {
            // A command weighs 128, its operation 64, and this path 1.
            (0..commands).for_each(|_| world.send(on, set_root(7)));
            for tick in 0..23 * config.retry_ticks {
                let is_due = [0, 1, 3, 7, 15].map(|periods| periods * config.retry_ticks).contains(&tick);
                assert_eq!(
                    lose(&mut world, "Forward"),
                    if is_due { window.min(commands) } else { 0 },
                    "at tick {tick}"
                );
                world.cluster.timer(1, Timer::Tick);
            }
            world.settle();
            assert_eq!((world.take().len(), world.node(1).pending()), (commands, 0));
        }
        Ok(())
    });
}

#[test]
fn a_snapshot_is_taken_once_the_log_outweighs_its_share_of_the_state() {
    check(20, 40, &[], |_, draw, steps| {
        let mut config = Config::new(1);
        (config.snapshot_bytes, config.snapshot_percent) =
            (draw.pick(&[684, 1_200]), draw.pick(&[0, 100, 250]));
        config.capture_chunks = draw.pick(&[1, 2, 8]);
        let mut world = World::new(config);
        let (on, ..) = world.connect(0, 0);
        let (mut log, mut expected) = (2 * (64 + 128), Vec::new());
        for step in steps {
            let bytes = Draw::new(step).pick(&[43, 43, 343]);
            world.call(on, set_root(bytes));
            log += 64 + 128 + 64 + 1 + bytes as u64;
            let state = world.node(0).state();
            if log >= config.snapshot_bytes.max(state.weight() / 100 * u64::from(config.snapshot_percent)) {
                expected.push(state.applied());
                log = 0;
            }
        }
        let found =
            world.cluster.written.iter().filter_map(|(_, write)| {
                if let Write::Checkpoint(it) = write { Some(it.upto()) } else { None }
            });
        assert_eq!(Vec::from_iter(found), expected);
        let (disk, memory) = (world.cluster.disks[0].log(), world.node(0).replica().durable());
        assert_eq!(
            *disk,
            paxos::Durable { log: disk.log.clone(), ..memory.clone() },
            "a checkpoint restates the disk"
        );
        Ok(())
    });
}

#[test]
fn a_node_with_a_damaged_snapshot_says_so_and_does_nothing() {
    check(20, 0, &[], |_, draw, _| {
        let mut config = Config::new(3);
        (config.snapshot_bytes, config.snapshot_percent) = (1, 0);
        let mut world = World::new(config);
        let (on, ..) = world.connect(0, 0);
        world.call(on, ClientRequest::Write(create("/".to_owned(), Lifetime::Persistent)));
        let (cluster, damage) = (&mut world.cluster, draw.below(4));
        let paxos::Snapshot { upto, mut chunks } =
            cluster.disks[1].log().snapshot.clone().expect("a snapshot");
        match damage {
            0 => chunks.push(chunks[0].clone()),
            1 => drop(chunks.remove(0)),
            _ => {}
        }
        let of = chunks.len() as u32;
        if damage < 3 {
            for (at, chunk) in (0..).zip(chunks) {
                let message = paxos::Message::Snapshot { upto: upto.after(1), at, of, chunk };
                cluster.deliver((NodeId(0), NodeId(1), Message::Paxos(message)));
            }
        } else {
            let checkpoint = cluster
                .written
                .iter()
                .rfind(|it| matches!(it, (1, Write::Checkpoint(_))))
                .expect("a checkpoint");
            let all_but_last = (0..of - 1)
                .zip(chunks)
                .map(|(at, chunk)| Write::Log(paxos::Write::Chunk { upto, at, of, chunk }));
            for write in all_but_last.chain([checkpoint.1.clone()]) {
                Node::persist(&mut cluster.disks[1], &write);
            }
            cluster.restart(1);
        }
        assert_eq!(cluster.notices.last(), Some(&(1, Notice::UnreadableSnapshot)));
        let before = world.node(1).clone();
        world.tick();
        world.dial(1, ConnectRequest::new(None, PASSWORD, 0));
        assert!(*world.node(1) == before);
        Ok(())
    });
}

#[test]
fn identities_and_multi_reads_are_limited() {
    check(30, 0, &[], |_, draw, _| {
        let (limit, length, count) = (draw.around(30), draw.around(1024), draw.around(64));
        let mut world = World::new(config_with(1, "multi_read_bytes", limit));
        let (on, ..) = world.connect(0, 0);
        world.call(on, set_root(10));
        let body = world.call(on, ClientRequest::MultiRead(vec![(Read::Data, "/".to_owned()); 3]));
        assert_eq!(body == lock::Error::MarshallingError.into(), limit < 30);
        for number in 1..=count {
            let id =
                format!("a:{number:0width$}", width = if number == count { length as usize - 2 } else { 1 });
            let is_allowed = number <= 64 && id.len() <= 1024;
            assert_eq!(
                world.call(on, ClientRequest::Authenticate(Identity::Digest(id))) == Body::Done,
                is_allowed
            );
        }
        Ok(())
    });
}

#[test]
fn a_pipelined_write_has_exactly_the_identities_that_were_sent_before_it() {
    check(10, 0, &[], |_, draw, _| {
        let (mut world, position) = (World::new(Config::new(3)), draw.below(4));
        let (on, ..) = world.connect(1, 0);
        let needs_user =
            Operation::set_acl("/".to_owned(), &[AclEntry::new(Permissions::ALL, "auth", "")], None);
        let mut requests = vec![ClientRequest::Write(needs_user); 3];
        requests.insert(position, ClientRequest::Authenticate(Identity::Digest("ann:1".to_owned())));
        requests.into_iter().for_each(|request| world.send(on, request));
        world.settle();
        let refused =
            world.take().into_iter().map(|it| matches!(it, Message::Reply { body: Body::Refused(_), .. }));
        assert!(refused.eq((0..4).map(|at| at < position)));
        Ok(())
    });
}
