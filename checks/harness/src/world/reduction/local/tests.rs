//! Tests for a local graph (the state graph of single replicas) that is truncated at its step limit. Such a
//! graph must drop no message, and a search that uses it must give the same results as an unreduced search.

use super::MessageStatus;
use crate::engine::{Options, Report, search};
use crate::world::{Scope, World};
use quorate_machine::{Effects, Input, Machine, NodeId};
use quorate_spec::Claims;
use serde::{Deserialize, Serialize};
use std::collections::HashSet;

/// A test machine that counts a message if its number is higher than any received before. A crash makes it
/// forget the highest number.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Receiver {
    id: NodeId,
    heard: u8,
}

impl Machine for Receiver {
    type Config = ();
    type Message = u8;
    type Write = ();
    type Durable = u8;
    type Request = u8;
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), id: NodeId, _: &u8) -> Self {
        Receiver { id, heard: 0 }
    }

    /// Node 0 forwards each request to node 1. A new highest number causes a write, which the disk
    /// counts.
    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Message { message, .. } if message > self.heard => {
                self.heard = message;
                effects.persist(());
            }
            Input::Request { request, .. } if self.id == NodeId(0) => effects.send(NodeId(1), request),
            _ => {}
        }
    }

    fn persist(counted: &mut u8, (): &()) {
        *counted += 1;
    }
}

type Receivers = Scope<Receiver, ()>;

/// Two nodes, three numbered messages and one crash, after which the receiver counts a message
/// twice. If `reduced`, dead messages are dropped by a local graph of at most about `max_steps`
/// steps.
fn receivers(reduced: bool, max_steps: usize) -> Receivers {
    let mut scope = Scope::new("hearers", 2, ()).atomic_writes();
    scope.requests = vec![1, 2, 3];
    scope.crashes = 1;
    scope.reduced = reduced;

    let mut model = scope.claim(|claims: &mut Claims<Receivers>| {
        claims.always("once", "no message is counted twice", |_, world: &World<Receiver, ()>| {
            **world.node(NodeId(1)).durable() <= 3
        });
    });
    model.settings.max_local_steps = max_steps;
    model
}

/// The length of the counterexample of a search, which must be complete.
fn steps(report: &Report<Receivers>) -> Option<usize> {
    assert!(report.ended.is_complete() && report.remarks.failures.is_empty(), "{:?}", report.remarks);
    report.findings[0].verdict.run().map(|run| run.len())
}

/// Truncates the local graph at many sizes, and asks it about every message in every reachable
/// world. Only the complete graph may call a message dead.
#[test]
#[expect(clippy::mutable_key_type, reason = "a world's caches are no part of its hash")]
fn a_truncated_local_graph_drops_no_message() {
    // The reference: every world of the unreduced model.
    let whole = receivers(false, 0);
    let mut all = HashSet::new();
    let mut pending = Vec::from_iter(crate::steps::initial(&whole).into_iter().map(|(_, world)| world));
    while let Some(world) = pending.pop() {
        if all.insert(world.clone()) {
            let events = crate::steps::offers(&whole, &world).into_iter();
            pending.extend(events.filter_map(|event| crate::steps::take(&whole, &world, event)));
        }
    }

    // The complete local graph gives the range of step limits to try.
    let uncut = receivers(true, usize::MAX)
        .local_graph(usize::MAX)
        .expect("expected the scope to have a local graph");
    let mut dead = 0;
    let mut cuts = 0;
    for max_steps in (0..uncut.steps).step_by(3).chain([usize::MAX]) {
        let cut = receivers(true, max_steps)
            .local_graph(max_steps)
            .expect("expected the scope to have a local graph");
        // A local state is open if truncation has left its successors unknown.
        let is_open = cut.describe().contains("of them open, where no message is dropped");
        assert!(is_open || cut.steps == uncut.steps, "{max_steps} steps: {}", cut.describe());
        cuts += usize::from(is_open);
        // After the loop, this holds the count of the last graph, which has no limit.
        dead = 0;
        for world in &all {
            for sent in world.network().messages() {
                let node = world.node(sent.to);
                let crashes = world.left().crashes.of(sent.to);
                let status = cut.status(node, crashes, sent);
                if !cut.is_closed(sent.to, node, crashes) {
                    assert_eq!(status, MessageStatus::Alive, "{max_steps} steps: {sent:?} in {node:?}");
                }
                dead += usize::from(status == MessageStatus::Dead);
            }
        }
        assert!(!is_open || dead == 0, "{max_steps} steps: a truncated graph must drop nothing");
    }

    assert!(cuts > 5, "expected more than 5 truncated graphs, got {cuts}");
    assert!(dead > 0, "the complete graph must find dead messages");
}

/// The counterexample has the same length wherever the local graph is truncated.
#[test]
fn a_search_with_a_truncated_graph_matches_the_unreduced_search() {
    let whole = search(&receivers(false, 0), &Options::single());
    assert_eq!(steps(&whole), Some(7), "expected a 7-step run that counts messages again after a crash");
    let uncut = receivers(true, usize::MAX)
        .local_graph(usize::MAX)
        .expect("expected the scope to have a local graph")
        .steps;
    // The last limits exceed the size of the graph, so the complete graph is covered too.
    for max_steps in (0..uncut + 9).step_by(5) {
        let report = search(&receivers(true, max_steps), &Options::single());
        assert_eq!(steps(&report), steps(&whole), "with the graph cut at {max_steps} of {uncut} steps");
    }
}
