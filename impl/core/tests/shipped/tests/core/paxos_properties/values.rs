//! Settings, admission, the validation of messages, the invariants, and the counters.

use crate::paxos_properties::oracle::Core;
use quorate_core::channel::Status as _;
use quorate_core::paxos::quorum::{Members, Quorums, Tally};
use quorate_core::paxos::server::{self, clients::ClientId};
use quorate_core::paxos::{
    Ballot, Config, ConfigError, Counters, Durable, Entry, Message, Notice, Replica, ReplicaRole, Request,
    Response, Slot, Status, TimerKind, Value, Write,
};
use quorate_core_tests::laws::assert_detects;
use quorate_core_tests::runner::{Draw, check, variant, words};
use quorate_machine::{Input, Machine, NodeId, Output, RequestId, Weigh, cluster::Cluster};
use serde_json::json;
use std::collections::BTreeSet;

#[test]
fn a_configuration_is_valid_exactly_as_documented() {
    check(
        600,
        0,
        &[&words("NoReplicas TooMany DisjointQuorums ShortReach SilentLeader Zero")],
        |record, draw, _| {
            let [replicas, prepare, accept] = [(); 3].map(|()| draw.pick(&[3, 3, 3, 2, 2, 1, 0, 4, 5]));
            let [pipeline, window, batch, chunk, chunks, reach] =
                [(); 6].map(|()| draw.weighted(&[(9, 1), (6, 2), (1, 0)]));
            let (observers, heartbeats, quorum_check) =
                (draw.pick(&[0, 1, u16::MAX - 3]), draw.one_in(2), draw.one_in(2));
            let (mut config, quorums) = (server::Config::new(replicas), Quorums { prepare, accept });
            config.log = Config {
                quorums,
                window,
                batch,
                chunk,
                chunks,
                reach,
                observers,
                heartbeats,
                quorum_check,
                ..config.log
            };
            config.clients.pipeline = pipeline;
            let zero = |limit, value| (value == 0, ConfigError::Zero { limit });
            let faults = [
                zero("pipeline", pipeline),
                (replicas == 0, ConfigError::NoReplicas),
                (replicas > u16::MAX - observers, ConfigError::TooMany { replicas, observers }),
                (
                    prepare.max(accept) > replicas || prepare + accept <= replicas,
                    ConfigError::DisjointQuorums { replicas, prepare, accept },
                ),
                zero("window", window),
                zero("batch", batch),
                zero("chunk", chunk),
                zero("chunks", chunks),
                (reach < batch, ConfigError::ShortReach { reach, batch }),
                (quorum_check && !heartbeats, ConfigError::SilentLeader),
            ];
            let expected = faults.into_iter().find(|fault| fault.0).map(|fault| fault.1);
            assert_eq!(
                config.validate().err(),
                expected.inspect(|error| record.reach(&variant(error), true))
            );
            Ok(())
        },
    );
}

#[test]
fn production_limits_bytes_and_the_bare_protocol_has_no_optional_mechanism() {
    let Config { message_bytes, queue_bytes, pin_bytes, log_bytes, .. } = Config::new(3);
    assert_eq!(
        [message_bytes, queue_bytes, pin_bytes, log_bytes],
        [1, 64, 256, 256].map(|mib| mib * 1024 * 1024)
    );
    let mut bare = json!(Config::bare(3, 5));
    bare.as_object_mut().expect("a struct").retain(|_, value| *value != json!(0) && *value != json!(false));
    let quorums = Quorums::majority(3);
    assert_eq!(
        bare,
        json!({ "replicas": 3, "quorums": quorums, "window": 5, "batch": 1, "chunk": 4096, "reach": 16_384, "chunks": 1 })
    );
    assert_eq!(
        [Value::Noop, Value::Command(server::Command::<u8>::Open)].map(|value| value.weight()),
        [0, 1]
    );
}

#[test]
fn a_disk_is_admitted_once_any_two_groups_of_witnesses_share_a_sound_one() {
    check(100, 25, &[&words("Admitted Refused")], |record, draw, steps| {
        let replicas = 2 + draw.below(8) as u16;
        let (others, prepare) = (replicas - 1, 1 + draw.below(replicas.into()) as u16);
        let quorums = Quorums { prepare, accept: replicas + 1 - prepare };
        // One of the lost disks is the replica's own.
        let lost = replicas - prepare.min(quorums.accept) - 1;
        let needed = (1..others).find(|size| 2 * size > others + lost).unwrap_or(others);
        let mut cluster =
            Cluster::<Replica<u8>>::on(Config { quorums, ..Config::new(replicas) }, vec![Durable::blank(7)]);
        let (mut witnesses, mut tally, mut is_refused) = (BTreeSet::new(), Tally::default(), false);
        for step in steps {
            let draw = &mut Draw::new(step);
            let (from, epoch) =
                (NodeId(1 + draw.below(others.into()) as u16), draw.weighted(&[(7, 7), (1, 6)]));
            cluster.deliver((from, NodeId(0), Message::Known { epoch }));
            is_refused |= epoch != 7 && witnesses.len() < needed.into();
            witnesses.extend((epoch == 7).then_some(from).inspect(|from| tally.add(*from)));
            let (replica, is_admitted) = (cluster.machine(0), witnesses.len() >= needed.into());
            assert_eq!(
                (replica.is_admitted(), replica.is_refused()),
                (is_admitted, is_refused),
                "{quorums:?}"
            );
            assert_eq!(cluster.notices.len(), usize::from(is_admitted) + usize::from(is_refused));
        }
        assert!(tally.members().eq(witnesses));
        tally.clear();
        assert!(tally.is_empty());
        cluster.notices.iter().for_each(|(_, notice)| record.reach(&variant(notice), true));
        Ok(())
    });
}

/// A message of each kind, with the name of its counter, and whether a member of three voters and an observer may send it.
fn messages(draw: &mut Draw<'_>, from: u16, to: u16) -> [(&'static str, Message<u8>, bool); 17] {
    const LAST: u64 = 1 << 60;
    let [a, b, c] = [(); 3].map(|()| Slot(draw.pick(&[0, 0, 1, 1, 2, 3, LAST - 1, LAST, LAST + 1])));
    let (round, node) = (draw.pick(&[1, 2, 2, 2, 2, LAST, 0, LAST + 1]), draw.pick(&[from, from, to, to, 2]));
    let (ballot, count, more) =
        (Ballot { round, node: NodeId(node), incarnation: 1 }, draw.below(3), draw.one_in(2));
    let entry = Entry { ballot: Ballot { round: draw.pick(&[1, 2, 3]), ..ballot }, value: Value::Noop };
    let accepted = Vec::from_iter((0..count).map(|_| (!draw.one_in(4)).then(|| entry.clone())));
    let is_report =
        (a.0..).zip(&accepted).all(|(slot, it)| it.as_ref().map_or(slot >= b.0, |it| it.ballot <= ballot));
    let (voters, is_member, is_real) = (from < 3 && to < 3, from < 4, (1..=LAST).contains(&round));
    let (asks, answers, end) =
        (voters && is_real && node == from, voters && is_real && node == to, a.0 + count as u64);
    let (at, of, values) = (draw.below(2) as u32, count as u32, vec![Value::Noop; count].into());
    [
        ("prepare", Message::Prepare { ballot, from: a }, asks && a.0 <= LAST),
        (
            "promise",
            Message::Promise { ballot, chosen: b, first: a, accepted, more },
            answers && is_report && (b.0..=LAST).contains(&end) && count >= more.into(),
        ),
        ("reject", Message::Reject { promised: ballot }, voters && is_real && node < 3),
        (
            "accept",
            Message::Accept { ballot, floor: c, first: a, values, chosen: b },
            asks && count > 0 && c <= a && (b.0..=LAST).contains(&end),
        ),
        ("accepted", Message::Accepted { ballot, upto: a }, answers && a.0 <= LAST),
        ("commit", Message::Commit { ballot, chosen: a }, from < 3 && is_real && node == from && a.0 <= LAST),
        ("catch_up", Message::CatchUp { from: a }, is_member && a.0 <= LAST),
        (
            "learn",
            Message::Learn { first: a, entries: vec![entry; count].into(), chosen: b },
            is_member && count > 0 && (end..=LAST).contains(&b.0),
        ),
        (
            "snapshot",
            Message::Snapshot { upto: a, at, of, chunk: () },
            is_member && at < of && (1..=LAST).contains(&a.0),
        ),
        ("fetch", Message::Fetch { from: a, upto: b, at }, is_member && a < b && b.0 <= LAST),
        ("probe", Message::Probe { ballot, round }, asks),
        ("alive", Message::Alive { ballot, round }, answers),
        ("pre_vote", Message::PreVote { ballot, from: a }, asks && a.0 <= LAST),
        ("pre_grant", Message::PreGrant { ballot }, answers),
        ("introduce", Message::Introduce { epoch: a.0 }, voters && from != to && a.0 > 0),
        ("known", Message::Known { epoch: a.0 }, voters && from != to && a.0 > 0),
        ("timeout_now", Message::TimeoutNow { ballot }, asks),
    ]
}

#[test]
fn a_message_is_plausible_exactly_if_a_member_could_have_sent_it() {
    check(1_500, 0, &[], |_, draw, _| {
        let (from, to) = (draw.pick(&[0, 1, 1, 2, 2, 3, 4]), draw.pick(&[0, 0, 1, 2, 3]));
        for (_, message, expected) in messages(draw, from, to) {
            let found = message.is_plausible(NodeId(from), NodeId(to), Members { replicas: 3, observers: 1 });
            assert_eq!(found, expected, "{message:?} from {from} to {to}");
        }
        Ok(())
    });
}

#[test]
fn a_status_survives_its_encoding_and_numbers_print_plainly() {
    check(100, 0, &[], |_, draw, _| {
        let [a, b, c, d] = [(); 4].map(|()| draw.pick(&[0, 1, 6, 0x1234_5678_9abc, u64::MAX]));
        let promised = Ballot { round: a, node: NodeId(b as u16), incarnation: c as u32 };
        let standing = draw.pick(&[ReplicaRole::Follower, ReplicaRole::Candidate, ReplicaRole::Leader]);
        let status = Status {
            chosen: Slot(d),
            leader: draw.one_in(2).then_some(NodeId(d as u16)),
            standing,
            promised,
        };
        assert_eq!(Status::from_words(status.to_words()), status);
        assert_eq!(
            format!("{promised} {} {}", Slot(d), ClientId(a)),
            format!("{a}.{}.{} {d} {a}", b as u16, c as u32)
        );
        Ok(())
    });
}

#[test]
fn the_invariants_detect_a_damaged_state() {
    let config =
        server::Config { log: Config { pre_vote: false, ..Config::new(3) }, ..server::Config::new(3) };
    let mut cluster = Cluster::<Core>::new(config, 3);
    cluster.timer(0, TimerKind::Election);
    assert_detects(cluster.machine(0), Core::check_invariants, "/replica/durable/promised/node", 1);
    cluster.deliver_all();
    cluster.answer(0, server::Request::Open);
    for field in words(
        "durable/chosen durable/log/offset role/Leader/floor role/Leader/next role/Leader/acked/1 role/Leader/peers/1/holds incarnation",
    ) {
        assert_detects(cluster.machine(0), Core::check_invariants, &format!("/replica/{field}"), 9);
    }
    assert_detects(cluster.machine(1), Core::check_invariants, "/waiters", json!([[5, 0]]));
}

/// Outputs, each with the counters that it increments.
fn outputs() -> Vec<(Output<Replica<u8>>, &'static str)> {
    let (ballot, upto, values) = (Ballot::ZERO, Slot(0), || vec![Value::Noop; 2].into());
    let reply = |response| Output::Reply { id: RequestId(0), response };
    vec![
        (Output::Write(Write::Accept { ballot, first: upto, values: values() }), "writes accepted accepted"),
        (Output::Write(Write::Chunk { upto, at: 0, of: 1, chunk: () }), "writes chunks"),
        (Output::Write(Write::Snapshot { upto, cut: upto }), "writes snapshots"),
        (Output::Write(Write::Promise(ballot)), "writes"),
        (Output::Write(Write::Epoch(1)), "writes"),
        (Output::Publish(Notice::Chosen { first: upto, values: values() }), "chosen chosen"),
        (Output::Publish(Notice::Role(ReplicaRole::Candidate)), "elections"),
        (Output::Publish(Notice::Role(ReplicaRole::Leader)), "won"),
        (Output::Publish(Notice::Role(ReplicaRole::Follower)), "step_downs"),
        (Output::Publish(Notice::Installed { upto }), "installed"),
        (Output::Publish(Notice::StartedAnew { upto }), "started_anew"),
        (Output::Publish(Notice::Refused { by: NodeId(1), epoch: 1 }), "refused"),
        (Output::Publish(Notice::Stopped), ""),
        (reply(Response::NotLeader { leader: None }), "not_leader"),
        (reply(Response::Queued { slot: upto }), "queued"),
        (reply(Response::Full), "full"),
        (reply(Response::Confirmed { index: upto }), "confirmed"),
        (reply(Response::Transferred { leader: None }), "transferred"),
        (reply(Response::NotTransferred), "not_transferred"),
        (reply(Response::Stopping), ""),
        (Output::SetTimer(TimerKind::Election), ""),
    ]
}

#[test]
fn each_event_increments_its_own_counters() {
    check(10, 200, &[], |_, _, steps| {
        let (mut counters, mut expected) = (Counters::default(), json!(Counters::default()));
        let request = |request| Input::<Replica<u8>>::Request { id: RequestId(0), request };
        for step in steps {
            let draw = &mut Draw::new(step);
            let ((output, of_output), messages, released) =
                (draw.pick(&outputs()), messages(draw, 0, 1), draw.below(3));
            let ((received, incoming, _), (sent, outgoing, _)) = (draw.pick(&messages), draw.pick(&messages));
            let (input, of_input) = draw.pick(&[
                (Input::Start, ""),
                (Input::Timer(TimerKind::Election), "timeouts"),
                (Input::Timer(TimerKind::Resend), "resends"),
                (Input::Timer(TimerKind::Heartbeat), ""),
                (request(Request::Submit(0)), "submitted"),
                (request(Request::Confirm), "reads"),
                (request(Request::Stop), ""),
            ]);
            [input, Input::Message { from: NodeId(0), message: incoming }]
                .iter()
                .for_each(|input| counters.input(input));
            [output, Output::Send { to: NodeId(0), message: outgoing }]
                .iter()
                .for_each(|output| counters.output(output));
            counters.persisted(2, released);
            let waited = if released > 0 { "waited" } else { "" };
            for name in words(&format!(
                "{of_input} {of_output} received/{received} sent/{sent} synced synced {waited}"
            )) {
                let count = expected.pointer_mut(&format!("/{name}")).expect(name);
                *count = json!(count.as_u64().map(|count| count + 1));
            }
        }
        assert_eq!((json!(counters), counters.sent.total()), (expected, steps.len() as u64));
        Ok(())
    });
}
