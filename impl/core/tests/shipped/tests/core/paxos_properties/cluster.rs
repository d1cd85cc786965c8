//! Clusters with random settings are safe under faults, and serve again once the faults stop.

use crate::paxos_properties::oracle::{Judged, Oracle};
use quorate_core::paxos::TimerKind::{Capture, Election, Heartbeat, Resend};
use quorate_core::paxos::server::{Config, Request, Response, clients::Limits};
use quorate_core::paxos::{self, Durable, Message, ReplicaRole, quorum::Quorums};
use quorate_core_tests::faults::Faults;
use quorate_core_tests::paxos::ledger::Item;
use quorate_core_tests::runner::{Draw, Record, check, words};
use quorate_machine::{NodeId, cluster::Cluster};
use std::sync::{Arc, Mutex};

const REQUIRED: &str = "Prepare Promise Reject Accept Accepted Commit CatchUp Learn Snapshot Fetch Probe Alive PreVote PreGrant \
    Introduce Known TimeoutNow Opened Done Answer NotLeader Full Refused Transferred NotTransferred Stopping \
    Chosen Role Installed Stopped Admitted Changed Evicted Capturing Noop";

fn config(draw: &mut Draw<'_>) -> Config {
    let (replicas, prepare, accept) = draw.weighted(&[
        (9, (3, 2, 2)),
        (1, (1, 1, 1)),
        (1, (2, 2, 1)),
        (1, (4, 3, 2)),
        (1, (4, 2, 3)),
        (2, (5, 3, 3)),
    ]);
    let (batch, heartbeats) = (draw.pick(&[1, 2, 4]), !draw.one_in(12));
    let log = paxos::Config {
        replicas,
        quorums: Quorums { prepare, accept },
        window: draw.pick(&[9, 3, 1]),
        batch,
        queue: draw.pick(&[6, 2, 0]),
        chunk: draw.pick(&[1, 2, 5]),
        reach: batch + draw.pick(&[20, 2, 0]),
        heartbeats,
        commit_messages: !draw.one_in(4),
        resend: !draw.one_in(12),
        rejects: !draw.one_in(12),
        chosen_every: draw.pick(&[0, 1, 3]),
        observers: draw.pick(&[0, 0, 1, 2]),
        retain: draw.pick(&[0, 0, 3]),
        chunks: draw.pick(&[1, 2, 3]),
        peer_window: draw.pick(&[0, 1, 3, 9]),
        message_bytes: draw.pick(&[0, 5, 8]),
        queue_bytes: draw.pick(&[0, 9]),
        reads: draw.pick(&[3, 3, 1, 0]),
        pre_vote: draw.one_in(2),
        quorum_check: heartbeats && draw.one_in(2),
        pin_bytes: draw.pick(&[0, 200, 9_000]),
        log_bytes: draw.pick(&[0, 0, 200]),
    };
    let clients = Limits {
        residents: draw.pick(&[2, 0]),
        sessions: draw.pick(&[2, 1, 0]),
        pipeline: draw.pick(&[4, 1]),
    };
    Config { log, clients, compact_every: draw.pick(&[0, 2, 3, 7]) }
}

struct Run {
    cluster: Cluster<Judged>,
    faults: Faults,
    commands: u64,
}

impl Run {
    fn leader(&self) -> Option<u16> {
        let replicas = self.cluster.nodes().map(|node| self.cluster.machine(node).server.replica());
        replicas
            .filter(|it| it.standing() == ReplicaRole::Leader)
            .max_by_key(|it| it.promised())
            .map(|it| it.id().0)
    }

    fn request(&mut self, draw: &mut Draw<'_>) -> Request<Item, ()> {
        self.commands += 1;
        match draw.below(64) {
            0..44 => {
                let stamp = self.cluster.config.1.lock().expect("no step has failed").table.draw_id(draw);
                Request::Execute {
                    stamp,
                    command: Item { id: self.commands, bytes: draw.pick(&[1, 2, 3, 5, 11]) },
                }
            }
            44..51 => Request::Open,
            51..61 => Request::Read { query: () },
            61..63 => Request::Transfer { to: NodeId(draw.below(4) as u16) },
            _ => Request::Stop,
        }
    }

    fn restart(&mut self, node: u16, kept: usize) {
        self.cluster.crash(node, kept);
        self.cluster.restart(node);
    }

    /// A leader restarts with a hole among its proposals, and another node is asked for a read before it has repaired the log.
    fn take_over(&mut self, leader: u16, successor: u16, draw: &mut Draw<'_>) {
        let lost = self.cluster.machine(leader).server.replica().durable().end().after(draw.below(2));
        (0..3).for_each(|_| _ = self.cluster.ask(leader, Request::Open));
        self.cluster.deliver_where(|(.., message)| match message {
            Message::Accept { first, .. } => *first != lost,
            other => matches!(other, Message::Accepted { .. }),
        });
        self.cluster.lose_all();
        self.restart(leader, 0);
        self.cluster.timer(successor, Election);
        for _ in 0..2 {
            self.cluster.ask(successor, Request::Read { query: () });
            self.cluster.deliver_where(|(_, to, message)| {
                to.0 != leader && !matches!(message, Message::Accept { .. })
            });
        }
    }

    fn step(&mut self, record: &Record, draw: &mut Draw<'_>) {
        let node = draw.below(self.cluster.disks.len()) as u16;
        match (draw.below(32), self.leader()) {
            (16, Some(leader)) => self.take_over(leader, node, draw),
            (0..17, _) => self.faults.step(&mut self.cluster, record, draw),
            (17..26, Some(leader)) => {
                for _ in 0..=draw.below(3) {
                    let (to, request) = (if draw.one_in(8) { node } else { leader }, self.request(draw));
                    record.log(format_args!("node {to} gets {request:?}"));
                    self.cluster.ask(to, request);
                }
            }
            (17..26, None) => {
                self.faults.settle(&mut self.cluster);
                self.cluster.timer(node, Election);
            }
            (26..29, _) => self.faults.fire(&mut self.cluster, &[Capture; 5]),
            (29..31, leader) => self.cluster.timer(leader.unwrap_or(node), Heartbeat),
            _ => self.restart(node, draw.below(3)),
        }
    }

    /// Ends the faults, and fires timers until a new command is answered and every member has executed it.
    fn recover(&mut self) {
        (self.faults.isolated, self.cluster.sync_at_once) = (None, true);
        for node in self.cluster.nodes() {
            if self.cluster.machine(node).server.replica().is_stopped() {
                self.restart(node, 0);
            }
        }
        for node in self.cluster.nodes().cycle().take(60) {
            let request = self.leader().map(|leader| self.cluster.ask(leader, Request::Open));
            (0..3).for_each(|_| self.faults.fire(&mut self.cluster, &[Heartbeat, Resend, Capture]));
            let response = request.and_then(|id| self.cluster.reply(id));
            let server = |node| &self.cluster.machine(node).server;
            // A former candidate may depose the leader after the response.
            if matches!(response, Some(Response::Opened { .. } | Response::Refused(_)))
                && self.leader().is_some()
            {
                for other in self.cluster.nodes().map(server) {
                    assert_eq!(
                        (other.applied(), other.waiting()),
                        (server(0).applied(), 0),
                        "every member catches up"
                    );
                    assert_eq!(
                        other.clients(),
                        server(0).clients(),
                        "PX-S13 servers have the same client table"
                    );
                }
                return;
            }
            self.cluster.timer(node, Election);
            self.faults.settle(&mut self.cluster);
        }
        panic!("the cluster does not serve again after the faults");
    }
}

#[test]
fn servers_behave_like_one_and_recover_from_faults() {
    check(200, 250, &[&words(REQUIRED)], |record, settings, steps| {
        let (config, has_epochs) = (config(settings), settings.one_in(3));
        record.log(format_args!("{config:?}"));
        assert_eq!(config.validate(), Ok(()));
        let disk =
            |node: u16| if has_epochs { Durable::blank(u64::from(node) + 1) } else { Durable::default() };
        let (log, oracle) = (config.log, Arc::new(Mutex::new(Oracle::new(&config))));
        let cluster =
            Cluster::on((config, Arc::clone(&oracle)), (0..log.replicas + log.observers).map(disk).collect());
        let mut run = Run { cluster, faults: Faults::default(), commands: 0 };
        steps.iter().for_each(|step| run.step(record, &mut Draw::new(step)));
        if log.heartbeats && log.resend && log.rejects {
            run.recover();
        }
        oracle.lock().expect("no step has failed").reached.iter().for_each(|kind| record.reach(kind, true));
        Ok(())
    });
}
