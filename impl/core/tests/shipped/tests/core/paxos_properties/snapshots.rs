//! When a server takes a snapshot, which log it keeps, and what it does if it cannot read one.

use crate::paxos_properties::oracle::Core;
use crate::paxos_properties::rules::Step;
use crate::paxos_properties::table::command_id;
use quorate_core::paxos::TimerKind::{Capture, Election, Heartbeat};
use quorate_core::paxos::server::{Config, Notice, Request, Response, ServerChunk, clients::Limits};
use quorate_core::paxos::{self, Ballot, Message, Replica, ReplicaRole, Slot};
use quorate_core_tests::faults::Faults;
use quorate_core_tests::paxos::ledger::{Item, POISON};
use quorate_core_tests::runner::{Draw, check, words};
use quorate_machine::{Effects, Input, Machine, NodeId, cluster::Cluster};

const CLIENTS: Limits = Limits { residents: 1, sessions: 0, pipeline: 1 };

fn execute(cluster: &mut Cluster<Core>, id: u64, bytes: u64) {
    let sequence = cluster.machine(0).applied().0;
    let response = cluster.answer(
        0,
        Request::Execute { stamp: command_id(0, sequence, sequence), command: Item { id, bytes } },
    );
    assert_eq!(response, Response::Done { output: sequence as usize });
}

/// The log of one server, and what it keeps for two observers.
#[derive(Default)]
struct Model {
    /// The weight of each slot, with its overhead.
    weights: Vec<u32>,
    /// The end of the newest snapshot that was begun, and of the newest complete one.
    begun: usize,
    compacted: usize,
    offset: usize,
    /// The first slot that is kept for each observer, and whether the snapshot before it is kept too.
    pins: [Option<(usize, bool)>; 2],
}

impl Model {
    fn weight(&self, slots: std::ops::Range<usize>) -> u32 {
        self.weights[slots].iter().sum()
    }

    fn compact(&mut self, config: &paxos::Config) {
        let (end, limit) = (self.begun, config.log_bytes);
        let fits = |first: &usize| limit == 0 || self.weight(*first..end) <= limit;
        let cut = (end.saturating_sub(config.retain as usize)..end).find(fits).unwrap_or(end);
        self.pins = self
            .pins
            .map(|pin| pin.filter(|(first, _)| self.weight(cut.min(*first)..cut) <= config.pin_bytes));
        (self.compacted, self.offset) =
            (end, self.offset.max(self.pins.iter().flatten().fold(cut, |cut, pin| cut.min(pin.0))));
    }

    /// The snapshot that an observer is offered if it asks for this slot.
    fn offer(&mut self, observer: usize, from: usize, config: &paxos::Config) -> Option<usize> {
        self.pins[observer] = self.pins[observer]
            .filter(|_| from < self.weights.len())
            .map(|pin| if from >= pin.0 { (from, false) } else { pin });
        (from < self.offset).then(|| {
            let end = self.pins[observer].filter(|pin| pin.1).map_or(self.compacted, |pin| pin.0);
            self.pins[observer] = (config.pin_bytes > 0).then_some((end, true));
            end
        })
    }
}

#[test]
fn snapshots_are_taken_and_the_log_is_cut_as_configured() {
    check(200, 100, &[&words("heavy pinned")], |record, draw, steps| {
        let [retain, log_bytes, pin_bytes] =
            [[0, 2, 9], [0, 300, 500], [0, 400, 900]].map(|values| draw.pick(&values));
        let log = paxos::Config { retain, log_bytes, pin_bytes, observers: 2, ..paxos::Config::bare(1, 4) };
        let config = Config { log, clients: CLIENTS, compact_every: draw.pick(&[2, 3, 3, 7, 0]) };
        let (mut cluster, mut model) = (Cluster::<Core>::new(config, 1), Model::default());
        cluster.timer(0, Election);
        for step in steps {
            let draw = &mut Draw::new(step);
            match (draw.below(8), cluster.machine(0).capturing()) {
                (0..=4, Some((_, at, of))) => {
                    (at..of).for_each(|_| cluster.timer(0, Capture));
                    model.compact(&log);
                    record.reach("pinned", model.pins[0].is_some_and(|pin| pin.0 + 2 < model.compacted));
                }
                (kind @ 6.., _) => {
                    let from = draw.below(model.weights.len() + 1);
                    cluster.deliver((
                        NodeId(kind as u16 - 5),
                        NodeId(0),
                        Message::CatchUp { from: Slot(from as u64) },
                    ));
                    let offered = cluster.network.drain(..).find_map(|(.., message)| match message {
                        Message::Snapshot { upto, .. } => Some(upto.0 as usize),
                        _ => None,
                    });
                    assert_eq!(offered, model.offer(kind - 6, from, &log), "a transfer keeps its snapshot");
                }
                (_, capture) => {
                    let weight = draw.pick(&[100, 100, 200, 65]);
                    execute(&mut cluster, 0, u64::from(weight) - 64);
                    model.weights.push(weight);
                    let (end, every) = (model.weights.len(), config.compact_every as usize);
                    let is_heavy = log_bytes > 0 && model.weight(model.begun..end) > log_bytes;
                    if capture.is_none() && every > 0 && (is_heavy || end % every == 0) {
                        record.reach("heavy", is_heavy);
                        model.begun = end;
                    }
                }
            }
            let (server, expected) =
                (cluster.machine(0), (model.begun > model.compacted).then_some(model.begun));
            assert_eq!(
                server.capturing().map(|capture| capture.0.0 as usize),
                expected,
                "a snapshot begins when it is due"
            );
            let found = [server.replica().compacted().0, server.replica().durable().log.offset()];
            assert_eq!(
                found.map(|slot| slot as usize),
                [model.compacted, model.offset],
                "the snapshot and the start of the log"
            );
        }
        Ok(())
    });
}

#[test]
fn a_replica_stores_the_chunks_of_a_newer_chosen_snapshot_in_order() {
    check(60, 30, &[], |_, _, steps| {
        let mut cluster = Cluster::<Replica<u8>>::new(paxos::Config::bare(1, 4), 1);
        cluster.timer(0, Election);
        (0..4).for_each(|command| _ = cluster.ask(0, paxos::Request::Submit(command)));
        let (mut replica, mut compacted, mut partial) = (cluster.machine(0).clone(), 0, None);
        for step in steps {
            let draw = &mut Draw::new(step);
            let (upto, at, of) =
                (compacted + draw.below(3) as u64, draw.below(3) as u32, draw.pick(&[2, 2, 3, 1, 0]));
            let stored = partial
                .filter(|(end, _, count)| (*end, *count) == (upto, of))
                .map_or(0, |(_, stored, _)| stored);
            let is_wanted = (compacted + 1..=4).contains(&upto)
                && at < of
                && at <= stored
                && partial.is_none_or(|it| it.0 <= upto);
            assert_eq!(replica.capture(Slot(upto), at, of, (), &mut Effects::default()), is_wanted);
            if is_wanted && at == stored {
                (compacted, partial) =
                    if at + 1 == of { (upto, None) } else { (compacted, Some((upto, at + 1, of))) };
            }
            let found = replica.durable().partial.as_ref();
            assert!(
                found.is_none_or(|it| it.expects(Slot(upto), at, of) == (partial == Some((upto, at, of))))
            );
            assert_eq!(
                (replica.compacted().0, found.map(|it| (it.upto.0, it.next(), it.of))),
                (compacted, partial)
            );
        }
        Ok(())
    });
}

#[test]
fn a_server_that_cannot_read_its_snapshot_votes_but_never_leads() {
    check(12, 0, &[], |_, draw, _| {
        let (log, count) = (paxos::Config { retain: 0, ..paxos::Config::new(3) }, 1 + draw.below(4) as u32);
        let (mut cluster, faults) = (
            Cluster::<Core>::new(Config { log, clients: CLIENTS, compact_every: count }, 3),
            Faults::default(),
        );
        faults.fire(&mut cluster, &[Election]);
        cluster.answer(
            cluster.machine(0).replica().leader().expect("a leader").0,
            Request::Transfer { to: NodeId(0) },
        );
        if draw.one_in(2) {
            cluster.crash(2, 0);
        }
        (0..count).for_each(|_| execute(&mut cluster, POISON, 1));
        for node in Vec::from_iter(cluster.nodes().filter(|node| cluster.is_up(*node))) {
            (0..5).for_each(|_| cluster.timer(node, Capture));
        }
        cluster.restart(2);
        faults.fire(&mut cluster, &[Heartbeat]);
        let notices = cluster.notices.iter().filter(|(_, notice)| matches!(notice, Notice::Unreadable(_)));
        assert!(notices.eq([&(2, Notice::Unreadable(Slot(count.into())))]) && cluster.machine(2).is_blind());
        assert_eq!(cluster.answer(2, Request::Open), Response::NotLeader { leader: None });
        execute(&mut cluster, 0, 1);
        cluster.ask(0, Request::Transfer { to: NodeId(2) });
        cluster.deliver_all();
        cluster.crash(0, 0);
        cluster.timer(2, Election);
        assert!(
            cluster.network.is_empty() && cluster.machine(2).replica().standing() == ReplicaRole::Follower
        );
        cluster.timer(1, Election);
        cluster.deliver_all();
        assert!(matches!(cluster.answer(1, Request::Read { query: () }), Response::Answer { .. }));
        Ok(())
    });
}

/// Runs of a cluster seldom have two transfers, or two leaders, that compete for one follower.
#[test]
fn a_follower_keeps_the_rules_among_competing_snapshots_and_leaders() {
    check(100, 60, &[], |_, draw, steps| {
        let log = paxos::Config { chunks: draw.pick(&[1, 2]), ..paxos::Config::new(3) };
        let mut server = Core::recover(
            &Config { log, clients: CLIENTS, compact_every: 0 },
            NodeId(0),
            &Default::default(),
        );
        for step in steps {
            let (draw, before) = (&mut Draw::new(step), server.replica().clone());
            let (from, slot) =
                (NodeId(draw.pick(&[1, 2])), before.chosen().after(draw.below(4)).max(Slot(1)));
            let ballot =
                Ballot { round: draw.around(before.follows().round).max(1), node: from, incarnation: 1 };
            let message = match draw.below(12) {
                0..2 => Message::Commit { ballot, chosen: slot },
                2 => Message::Prepare { ballot, from: slot },
                3 => Message::Reject { promised: ballot },
                4 => Message::Probe { ballot, round: 1 },
                _ => Message::Snapshot {
                    upto: slot,
                    at: draw.below(3) as u32,
                    of: 3,
                    chunk: ServerChunk::State(Vec::new()),
                },
            };
            let (input, mut effects) = (Input::Message { from, message }, Effects::default());
            server.handle(input.clone(), &mut effects);
            Step { input: &input, effects: effects.as_slice(), before: &before, after: server.replica() }
                .judge();
        }
        Ok(())
    });
}
