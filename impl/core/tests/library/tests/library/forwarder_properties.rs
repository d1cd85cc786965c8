//! A proposal at any server takes effect at most once, and gets a response once the faults stop.

use quorate_core::paxos::TimerKind::{Capture, Election, Heartbeat, Resend};
use quorate_core::paxos::forwarder::{Forwarder, ForwarderMessage, Timer};
use quorate_core::paxos::server::{Config, clients::Limits};
use quorate_core::paxos::{self, Durable};
use quorate_core_tests::faults::Faults;
use quorate_core_tests::laws::assert_detects;
use quorate_core_tests::paxos::ledger::{Item, Ledger};
use quorate_core_tests::runner::{Draw, check, variant, words};
use quorate_machine::{Agreed, LogEvent, Machine, NodeId, Outcome, RequestId, cluster::Cluster};
use std::collections::BTreeSet;

type Core = Forwarder<Ledger>;

struct Run {
    cluster: Cluster<Core>,
    /// By node: its incarnation, and that incarnation's requests. A command has the id of its request.
    nodes: [(u64, Vec<RequestId>); 3],
    commands: u64,
}

impl Run {
    fn new(sessions: u32, pipeline: u32) -> Run {
        let log = paxos::Config { pre_vote: false, retain: 0, ..paxos::Config::new(3) };
        let config = Config { log, clients: Limits { residents: 0, sessions, pipeline }, compact_every: 4 };
        let mut cluster = Cluster::<Core>::on(config, (7..10).map(Durable::blank).collect());
        cluster.deliver_all();
        cluster.timer(0, Timer::Log(Election));
        cluster.deliver_all();
        assert_eq!((cluster.machine(1).disk(), cluster.machine(1).is_safe_when_applied()), (8, true));
        Run { cluster, nodes: Default::default(), commands: 0 }
    }

    fn propose(&mut self, node: u16) {
        let (incarnation, requests) = &mut self.nodes[usize::from(node)];
        let request = Core::propose(
            *incarnation << 16 | u64::from(node),
            requests.len() as u64,
            Item { id: self.commands, bytes: 1 },
        );
        requests.push(self.cluster.ask(node, request));
        self.commands += 1;
    }

    fn waiting(&self, node: u16) -> usize {
        let unanswered =
            self.nodes[usize::from(node)].1.iter().filter(|id| self.cluster.reply(**id).is_none());
        assert_eq!(self.cluster.machine(node).waiting(), unanswered.count(), "no proposal is forgotten");
        self.cluster.machine(node).waiting()
    }

    /// Loses the messages in flight, and returns how many were requests to the leader.
    fn lose(&mut self) -> usize {
        self.cluster
            .network
            .drain(..)
            .filter(|(.., message)| !matches!(message, ForwarderMessage::Log(_)))
            .count()
    }
}

#[test]
fn proposals_take_effect_once_and_are_answered() {
    check(60, 150, &[&words("Done Refused Applied Installed")], |record, settings, steps| {
        let sessions = settings.pick(&[60, 3, 2]);
        let (mut run, mut faults) = (Run::new(sessions, settings.pick(&[1, 3])), Faults::default());
        for step in steps {
            let draw = &mut Draw::new(step);
            match (draw.below(32), draw.below(3) as u16) {
                (0..19, _) => faults.step(&mut run.cluster, record, draw),
                (19..28, node) => run.propose(node),
                (28..31, _) => faults.fire(&mut run.cluster, &[Timer::Log(Capture); 5]),
                (_, node) => {
                    run.cluster.crash(node, draw.below(3));
                    run.cluster.restart(node);
                    run.nodes[usize::from(node)] = (run.commands + 1, Vec::new());
                }
            }
        }
        (faults.isolated, run.cluster.sync_at_once) = (None, true);
        for round in 0..20 {
            if round < 4 {
                run.cluster.timer(0, Timer::Log(Election));
            }
            faults.fire(&mut run.cluster, &[Timer::Log(Heartbeat), Timer::Log(Resend), Timer::Retry]);
        }
        let (server, ledger) = (run.cluster.machine(0), &run.cluster.machine(0).state().0);
        assert_eq!(
            BTreeSet::from_iter(ledger.iter().map(|entry| entry.1)).len(),
            ledger.len(),
            "PX-S14 at most once"
        );
        for (id, response) in &run.cluster.replies {
            record.reach(&variant(response), true);
            match Core::outcome(response.clone()) {
                Outcome::Done { index, output } => {
                    assert!(ledger[output].1 == id.0 && (ledger[output].0..server.applied()).contains(&index))
                }
                _ => assert_eq!(
                    server.server().clients().len(),
                    sessions as usize,
                    "only an eviction loses a result"
                ),
            }
        }
        for event in run.cluster.notices.iter().filter_map(|(_, notice)| Core::news(notice)) {
            record.reach(&variant(&event), true);
            assert!(
                !matches!(event, LogEvent::Applied { index, changes } if !ledger.contains(&(index, changes[0])))
            );
        }
        for node in 0..3 {
            assert_eq!(
                (run.waiting(node), run.cluster.machine(node).state()),
                (0, server.state()),
                "every proposal is answered"
            );
        }
        Ok(())
    });
}

#[test]
fn retries_back_off_and_keep_within_the_pipeline() {
    check(30, 0, &[], |_, draw, _| {
        let (pipeline, commands) = (1 + draw.below(3), 2 + draw.below(3));
        let mut run = Run::new(9, pipeline as u32);
        // The first round requests a session, and the second has one.
        for requests in [1, commands.min(pipeline)] {
            (0..commands).for_each(|_| run.propose(1));
            for expiry in 0..draw.pick(&[8, 24, 272]) {
                let is_due = [1, 2, 4].contains(&expiry) || expiry % 8 == 0;
                assert_eq!(
                    (run.lose(), run.waiting(1)),
                    (if is_due { requests } else { 0 }, commands),
                    "after {expiry} expiries"
                );
                run.cluster.timer(1, Timer::Retry);
            }
            run.cluster.deliver_all();
            assert!(run.waiting(1) == 0 && !run.cluster.driver(1).armed().contains(&Timer::Retry));
        }
        (0..2).for_each(|_| run.propose(1));
        let first = run.cluster.network[0].clone();
        run.cluster.deliver_where(|it| *it == first || matches!(it.2, ForwarderMessage::Log(_)));
        for requests in [1, 0, 1] {
            assert_eq!(run.lose(), requests, "a period with progress causes no retry");
            run.cluster.timer(1, Timer::Retry);
        }
        run.lose();
        run.cluster.timer(draw.pick(&[1, 2]), Timer::Log(Election));
        run.cluster.deliver_where(|it| matches!(it.2, ForwarderMessage::Log(_)));
        assert!(
            run.lose() == 1 || run.cluster.machine(1).server().replica().proposed().is_some(),
            "a new leader is asked at once"
        );
        Ok(())
    });
}

#[test]
fn the_invariants_detect_a_damaged_state() {
    let forwarder = Core::recover(&Config::new(3), NodeId(0), &Durable::default());
    assert_detects(&forwarder, Forwarder::check_invariants, "/server/executor/applied", 9);
}
