//! A leader's queue, batches, flow control and reads agree with a model. The test plays the other replicas.

use quorate_core::paxos::{Config, Message, Replica, Request, Response, Slot, TimerKind};
use quorate_core_tests::paxos::ledger::Item;
use quorate_core_tests::runner::{Draw, check, variant, words};
use quorate_machine::{NodeId, cluster::Cluster};
use std::{collections::BTreeSet, ops::Range};

#[derive(Default)]
struct Peer {
    acknowledged: u64,
    sent: u64,
    /// What it had acknowledged when the resend timer last fired.
    at_last_resend: u64,
    /// The proposals that it should get in this step.
    expected: Vec<Range<u64>>,
}

struct Model {
    config: Config,
    /// The weights of the queued commands.
    queue: Vec<u64>,
    batches: Vec<Range<u64>>,
    peers: [Peer; 2],
}

/// Whether a sum exceeds a limit, where 0 stands for none.
fn exceeds(sum: u64, limit: u32) -> bool {
    limit > 0 && sum > limit.into()
}

impl Model {
    fn next(&self) -> u64 {
        self.batches.last().map_or(0, |batch| batch.end)
    }

    fn chosen(&self) -> u64 {
        self.peers[0].acknowledged.max(self.peers[1].acknowledged)
    }

    fn room(&self) -> usize {
        (self.chosen() + u64::from(self.config.window) - self.next()) as usize
    }

    fn submit(&mut self, bytes: u64) -> Response {
        let (config, count, weight) =
            (self.config, self.queue.len() as u32, self.queue.iter().sum::<u64>() + bytes);
        if (count >= config.queue || exceeds(weight, config.queue_bytes)) && (count > 0 || self.room() == 0) {
            return Response::Full;
        }
        let slot = Slot(self.next() + u64::from(count));
        self.queue.push(bytes);
        if self.next() == self.chosen()
            || count + 1 >= config.batch.min(config.queue)
            || exceeds(weight + 1, config.message_bytes)
        {
            self.propose();
        }
        Response::Queued { slot }
    }

    fn propose(&mut self) {
        while let most @ 1.. = self.queue.len().min(self.room()).min(self.config.batch as usize) {
            let count = (1..=most)
                .rfind(|count| !exceeds(self.queue[..*count].iter().sum(), self.config.message_bytes))
                .unwrap_or(1);
            let first = self.next();
            self.queue.drain(..count);
            self.batches.push(first..first + count as u64);
            for peer in 0..2 {
                if self.peers[peer].sent == first {
                    self.send(peer, 1);
                }
            }
        }
    }

    /// Sends a peer its next batches, as far as its window allows. One batch may always be in flight.
    fn send(&mut self, peer: usize, most: usize) {
        let peer = &mut self.peers[peer];
        let unsent = self.batches.partition_point(|batch| batch.end <= peer.sent);
        for batch in self.batches[unsent..].iter().take(most) {
            if peer.sent == peer.acknowledged
                || !exceeds(batch.end - peer.acknowledged, self.config.peer_window)
            {
                peer.sent = batch.end;
                peer.expected.push(batch.clone());
            }
        }
    }

    fn acknowledge(&mut self, peer: usize, upto: u64) {
        let chooses = upto > self.chosen();
        self.peers[peer].acknowledged = upto;
        if chooses {
            self.propose();
        }
        self.send(peer, usize::MAX);
    }

    fn resend(&mut self, at: usize) {
        let (chosen, peer) = (self.chosen(), &mut self.peers[at]);
        if self.config.peer_window == 0 {
            peer.sent = chosen;
            self.send(at, usize::MAX);
        } else if std::mem::replace(&mut peer.at_last_resend, peer.acknowledged) == peer.acknowledged {
            peer.sent = peer.acknowledged;
            self.send(at, 1);
        }
    }
}

fn config(draw: &mut Draw<'_>) -> Config {
    let [window, batch, queue, peer_window, message_bytes, queue_bytes] =
        [[1, 4, 9], [1, 3, 5], [0, 2, 7], [0, 2, 5], [0, 5, 8], [0, 6, 12]].map(|values| draw.pick(&values));
    Config {
        window,
        batch,
        queue,
        peer_window,
        message_bytes,
        queue_bytes,
        pre_vote: false,
        ..Config::new(3)
    }
}

#[test]
fn a_leader_queues_batches_and_sends_like_its_model() {
    check(150, 60, &[&words("Full Queued")], |record, draw, steps| {
        let config = config(draw);
        record.log(format_args!("{config:?}"));
        let mut cluster = Cluster::<Replica<Item>>::new(config, 3);
        cluster.timer(0, TimerKind::Election);
        cluster.deliver_all();
        let (ballot, mut model) = (
            cluster.machine(0).promised(),
            Model { config, queue: Vec::new(), batches: Vec::new(), peers: Default::default() },
        );
        for step in steps {
            let draw = &mut Draw::new(step);
            let (kind, peer, bytes) =
                (draw.below(10), usize::from(draw.one_in(3)), draw.pick(&[1, 1, 2, 3, 5, 9]));
            let Peer { acknowledged, sent, .. } = model.peers[peer];
            let upto = draw.among(
                model.batches.iter().map(|batch| batch.end).filter(|end| (acknowledged..=sent).contains(end)),
            );
            record.log(format_args!("step {kind}: {bytes} bytes, peer {peer}, up to {upto:?}"));
            match (kind, upto) {
                (6..9, Some(upto)) => {
                    cluster.deliver((
                        NodeId(1 + peer as u16),
                        NodeId(0),
                        Message::Accepted { ballot, upto: Slot(upto) },
                    ));
                    model.acknowledge(peer, upto);
                }
                (9, _) => {
                    cluster.timer(0, TimerKind::Resend);
                    (0..2).for_each(|peer| model.resend(peer));
                    let commits =
                        cluster.network.iter().filter(|it| matches!(it.2, Message::Commit { .. })).count();
                    let stalled = model
                        .peers
                        .iter()
                        .filter(|peer| config.peer_window > 0 && !peer.expected.is_empty())
                        .count();
                    assert_eq!(commits, stalled, "only a stalled peer is told to catch up");
                }
                _ => {
                    let (id, expected) =
                        (cluster.ask(0, Request::Submit(Item { id: 0, bytes })), model.submit(bytes));
                    record.reach(&variant(&expected), true);
                    assert_eq!(
                        cluster.reply(id),
                        Some(&expected),
                        "the queue is limited by count and by weight"
                    );
                }
            }
            let mut found = [Vec::new(), Vec::new()];
            for (_, to, message) in cluster.network.drain(..) {
                if let Message::Accept { first, values, .. } = message {
                    found[usize::from(to.0) - 1].push(first.0..first.after(values.len()).0);
                }
            }
            assert_eq!(
                found,
                model.peers.each_mut().map(|peer| std::mem::take(&mut peer.expected)),
                "the proposals to each peer"
            );
            assert_eq!(cluster.machine(0).proposed(), Some((Slot(0), Slot(model.next()))));
        }
        Ok(())
    });
}

#[test]
fn a_read_waits_for_a_round_of_probes_and_for_the_slots_that_the_leader_found() {
    check(60, 40, &[], |_, draw, steps| {
        let mut cluster =
            Cluster::<Replica<u8>>::new(Config { pre_vote: false, batch: 1, ..Config::new(5) }, 5);
        let found = draw.below(3) as u64;
        for commands in [found, 0] {
            cluster.restart(0);
            cluster.timer(0, TimerKind::Election);
            cluster.deliver_where(|it| matches!(it.2, Message::Prepare { .. } | Message::Promise { .. }));
            (0..commands).for_each(|_| _ = cluster.ask(0, Request::Submit(0)));
        }
        let (ballot, mut reads, mut complete, mut is_repaired) =
            (cluster.machine(0).promised(), Vec::new(), 0, found == 0);
        let (mut in_round, mut in_period) = (BTreeSet::new(), BTreeSet::new());
        for step in steps {
            let draw = &mut Draw::new(step);
            let (peer, is_probing) =
                (1 + draw.below(4) as u16, reads.iter().any(|(_, round)| *round > complete));
            cluster.lose_all();
            match draw.below(16) {
                0..4 => reads.push((cluster.ask(0, Request::Confirm), complete + 1 + u64::from(is_probing))),
                4..12 => {
                    let round = complete + u64::from(is_probing && !draw.one_in(4));
                    cluster.deliver((NodeId(peer), NodeId(0), Message::Alive { ballot, round }));
                    in_period.insert(peer);
                    if round > complete && in_round.insert(peer) && in_round.len() == 2 {
                        (complete, in_round) = (round, BTreeSet::new());
                    }
                }
                12 => {
                    (1..3).for_each(|peer| {
                        cluster.deliver((
                            NodeId(peer),
                            NodeId(0),
                            Message::Accepted { ballot, upto: Slot(found) },
                        ))
                    });
                    in_period.extend(1..3);
                    is_repaired = true;
                }
                _ => {
                    cluster.timer(0, TimerKind::Heartbeat);
                    let probed = cluster
                        .network
                        .iter()
                        .filter(|it| matches!(it.2, Message::Probe { .. }))
                        .map(|it| it.1.0);
                    let answered = if is_probing { &in_round } else { &in_period };
                    assert!(
                        probed.eq((1..5).filter(|peer| !answered.contains(peer))),
                        "each silent peer gets one probe"
                    );
                }
            }
            for (id, round) in &reads {
                let expected =
                    (is_repaired && *round <= complete).then_some(Response::Confirmed { index: Slot(found) });
                assert_eq!(
                    cluster.reply(*id),
                    expected.as_ref(),
                    "PX-S20 a read of round {round}, after {complete} rounds"
                );
            }
        }
        Ok(())
    });
}
