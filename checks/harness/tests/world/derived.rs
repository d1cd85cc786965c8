//! Tests the reduction that drops dead messages (those that can never have an effect), when the harness
//! derives them itself. With crashes, restarts and syncs, it must give the same verdicts as an unreduced
//! search.

use crate::world::ledger::{Ledger, Receipts};
use quorate::{
    engine::{Options, Report, search},
    verdict::Verdict,
    world::{Checkable, Dead, Envelope, Ghost, Node, Persistence, RestartPolicy, Scope, World},
};
use quorate_machine::{Effects, Input, Machine, NodeId};
use quorate_spec::Claims;
use serde::{Deserialize, Serialize};

/// For each claim: its verdict, and the length of its run if it has one.
fn verdicts<M: Checkable, G: Ghost<M>>(report: &Report<Scope<M, G>>) -> Vec<(&'static str, Option<usize>)> {
    assert!(report.ended.is_complete() && report.remarks.failures.is_empty(), "{:?}", report.remarks);
    report
        .findings
        .iter()
        .map(|finding| (finding.verdict.word(), finding.verdict.run().map(|run| run.len())))
        .collect()
}

/// Asserts that the reduction dropped messages and added no states.
fn drops<M: Checkable, G: Ghost<M>>(reduced: &Report<Scope<M, G>>, whole: &Report<Scope<M, G>>) {
    let [line] = reduced.remarks.reductions.as_slice() else { panic!("{:?}", reduced.remarks) };
    assert!(!line.to_string().contains("; 0 drops"), "{line}");
    assert!(reduced.unique_states <= whole.unique_states, "{line}");
    assert!(whole.remarks.reductions.is_empty(), "{:?}", whole.remarks);
}

const FAULTS: [(RestartPolicy, bool); 4] = [
    (RestartPolicy::AtOnce, false),
    (RestartPolicy::AtOnce, true),
    (RestartPolicy::Later, false),
    (RestartPolicy::Later, true),
];

fn ledgers<const EARLY: bool>(claims: &mut Claims<Scope<Ledger<EARLY>, Receipts>>) {
    claims.always("durable", "what was acknowledged is on disk", |_, world| {
        let acknowledged = &world.ghost().acknowledged;
        acknowledged.iter().all(|(at, value)| world.node(*at).durable().contains(value))
    });
    claims.sometimes("spread", "both values reach every disk", |_, world| {
        world.nodes().iter().all(|node| node.durable().len() == 2)
    });
    claims.sometimes("copied", "a value is copied to a replica that was sent another", |_, world| {
        let (node, asked) = (world.node(NodeId(1)), &world.ghost().asked);
        asked.as_slice() == [(NodeId(1), 1), (NodeId(0), 2)] && node.durable().len() == 2
    });
}

fn alike<const EARLY: bool>(expected: (&str, Option<usize>)) {
    for (comeback, crash_within) in FAULTS {
        let mut scope = Scope::<Ledger<EARLY>, Receipts>::new("ledger", 2, 2);
        scope.requests = vec![1, 2];
        (scope.crashes, scope.persistence) = (1, Persistence::Asynchronous);
        (scope.comeback, scope.crash_within) = (comeback, crash_within);
        let check = |reduced| {
            let model = Scope { reduced, ..scope.clone() }.claim(ledgers::<EARLY>);
            search(&model, &Options::default())
        };
        let (reduced, whole) = (check(true), check(false));
        assert_eq!(verdicts(&reduced), verdicts(&whole), "{scope}");
        assert_eq!(verdicts(&whole)[0], expected, "{scope}");
        drops(&reduced, &whole);
    }
}

#[test]
fn the_reduction_preserves_verdicts_under_crashes() {
    alike::<false>(("complete", None));
    alike::<true>(("violated", Some(1)));
}

/// A machine that logs each message with a higher number than the last one that it received. A crash makes it
/// forget that last number, but the log survives.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Writer {
    id: NodeId,
    heard: u8,
}

impl Machine for Writer {
    type Config = ();
    type Message = u8;
    type Write = u8;
    type Durable = Vec<u8>;
    type Request = u8;
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), id: NodeId, _: &Vec<u8>) -> Self {
        Writer { id, heard: 0 }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Message { message, .. } if message > self.heard => {
                self.heard = message;
                effects.persist(message);
                // The notice waits for the sync.
                effects.barrier();
                effects.publish(());
            }
            Input::Request { request, .. } if self.id == NodeId(0) => effects.send(NodeId(1), request),
            _ => {}
        }
    }

    fn persist(diary: &mut Vec<u8>, news: &u8) {
        diary.push(*news);
    }
}

type Diary = Scope<Writer, ()>;

/// A dead-message predicate that is correct only if the machine never crashes.
fn is_old(node: &Node<Writer>, _crashes: u8, envelope: &Envelope<u8>) -> bool {
    node.driver().is_some_and(|driver| envelope.message <= driver.machine().heard)
}

/// A correct dead-message predicate: `is_old`, restricted to machines that cannot crash again.
fn is_old_forever(node: &Node<Writer>, crashes: u8, envelope: &Envelope<u8>) -> bool {
    crashes == 0 && is_old(node, crashes, envelope)
}

fn is_logged_once(_: &Diary, world: &World<Writer, ()>) -> bool {
    let diary = &**world.node(NodeId(1)).durable();
    (1..=3).all(|news| diary.iter().filter(|entry| **entry == news).count() <= 1)
}

fn diary(persistence: Persistence, comeback: RestartPolicy, crash_within: bool) -> Scope<Writer, ()> {
    let mut scope = Scope::new("diary", 2, ());
    scope.requests = vec![1, 2];
    (scope.crashes, scope.persistence) = (1, persistence);
    (scope.comeback, scope.crash_within) = (comeback, crash_within);
    scope
}

fn check(scope: Scope<Writer, ()>) -> Report<Diary> {
    let claims = |claims: &mut Claims<Diary>| {
        claims.always("once", "no message is logged twice", is_logged_once);
    };
    search(&scope.claim(claims), &Options::default())
}

#[test]
fn dropping_dead_messages_does_not_hide_a_defect_that_needs_a_crash() {
    for persistence in [Persistence::Atomic, Persistence::Asynchronous] {
        for (comeback, crash_within) in FAULTS {
            let scope = diary(persistence, comeback, crash_within);
            let check = |dead: Option<Dead<Writer>>| check(Scope { dead, ..scope.clone() });
            let whole = self::check(Scope { reduced: false, ..scope.clone() });
            let Verdict::Violated(run) = &whole.findings[0].verdict else {
                panic!("{scope}: {:?}", verdicts(&whole))
            };
            // The basic counterexample is a request, a delivery, a crash and a second delivery. A separate
            // sync and a delayed restart each add a step. A crash during the delivery saves one step.
            let steps = 4
                + usize::from(persistence == Persistence::Asynchronous)
                + usize::from(comeback == RestartPolicy::Later)
                - usize::from(crash_within);
            assert_eq!(run.len(), steps, "{scope}");
            for dead in [None, Some(is_old as Dead<Writer>), Some(is_old_forever)] {
                assert_eq!(verdicts(&check(dead)), verdicts(&whole), "{scope}");
            }
            let stated = check(Some(is_old));
            assert!(
                stated.remarks.lines().iter().any(|line| line.contains("declared dead but has an effect")),
                "{scope}: {:?}",
                stated.remarks
            );
            for right in [None, Some(is_old_forever as Dead<Writer>)] {
                let reduced = check(right);
                drops(&reduced, &whole);
                assert!(
                    !reduced.remarks.statistics.concat().contains("declared dead"),
                    "nothing was refuted"
                );
            }
        }
    }
}
