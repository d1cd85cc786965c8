//! A ring of counters, whose states a search must not merge wrongly, and whose messages must not escape its limits.

use quorate::engine::{Ended, Limits, Options, Report, Stop, search};
use quorate::prelude::*;
use quorate::verdict::Verdict;
use serde::{Deserialize, Serialize};
use std::hash::{Hash, Hasher};
use std::panic::catch_unwind;
use std::sync::OnceLock;

const NODES: u16 = 3;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize)]
struct Setup {
    /// A node sets its flag if it hears this count directly after the one below.
    flags_at: Option<u8>,
    omits_flag_from_hash: bool,
    /// At its second request a node sends a message, which is returned this often.
    hops: Option<u32>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Message {
    Count(u8),
    Forward { hops: u32 },
}

/// Counts its requests, and sends each count to the next node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
struct Counter {
    setup: Setup,
    id: NodeId,
    count: u8,
    heard: u8,
    has_flag: bool,
}

impl Hash for Counter {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (self.id, self.count, self.heard, self.has_flag && !self.setup.omits_flag_from_hash).hash(hasher);
    }
}

impl Machine for Counter {
    type Config = Setup;
    type Message = Message;
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover(setup: &Setup, id: NodeId, (): &()) -> Self {
        Counter { setup: *setup, id, count: 0, heard: 0, has_flag: false }
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Request { .. } => {
                let next = NodeId((self.id.0 + 1) % NODES);
                self.count += 1;
                effects.send(next, Message::Count(self.count));
                if self.count == 2 && self.setup.hops.is_some() {
                    effects.send(next, Message::Forward { hops: 0 });
                }
            }
            Input::Message { message: Message::Count(count), .. } if count > self.heard => {
                self.has_flag |= Some(count) == self.setup.flags_at && self.heard + 1 == count;
                self.heard = count;
            }
            Input::Message { from, message: Message::Forward { hops } } if Some(hops) < self.setup.hops => {
                effects.send(from, Message::Forward { hops: hops + 1 });
            }
            _ => {}
        }
    }
}

fn ring(requests: usize, setup: Setup) -> Scope<Counter> {
    Scope::<Counter>::new("ring", NODES, setup).requests(vec![(); requests]).claim(|claims| {
        claims.always("unflagged", "node 0 never has the flag", |_, world| {
            world.machine(NodeId(0)).is_none_or(|node| !node.has_flag)
        });
    })
}

fn flagging(requests: u8, omits_flag_from_hash: bool) -> Scope<Counter> {
    ring(requests.into(), Setup { flags_at: Some(requests), omits_flag_from_hash, hops: None })
}

fn forwarding(hops: u32) -> Scope<Counter> {
    ring(4, Setup { hops: Some(hops), ..Setup::default() })
}

fn searched(scope: &Scope<Counter>, limits: Limits) -> Report<Scope<Counter>> {
    search(scope, &Options { limits, stop: Stop::FirstViolation, ..Options::single() })
}

#[test]
fn a_hash_that_omits_a_rare_flag_is_unsound() {
    let ten = || flagging(10, true);
    for scope in [ten(), ten().covering_after(0), Scope { reduced: false, ..ten() }, flagging(16, true)] {
        let report = searched(&scope, Limits::default());
        assert!(matches!(report.findings[0].verdict, Verdict::Unsound { .. }), "{report:?}");
    }
}

#[test]
fn a_complete_hash_shows_the_flag() {
    let report = searched(&flagging(10, false), Limits::default());
    assert_eq!(report.findings[0].verdict.run().map(|run| run.len()), Some(12), "{report:?}");
}

#[test]
fn a_ring_that_sets_no_flag_passes() {
    quorate::test::complete(ring(10, Setup::default()));
}

#[test]
fn a_hash_may_omit_a_flag_that_only_the_local_graph_sets() {
    // Only a node that has heard 1 can be flagged. The graph applies the bound to one node at a time, so it allows that.
    let scope = flagging(2, true).bound("a sender stays at 1 once that is heard", |world| {
        let node = |id: u16| world.machine(NodeId(id % NODES)).expect("expected no crash");
        (0..NODES).all(|id| node(id).count < 2 || node(id + 1).heard != 1)
    });
    quorate::test::complete(scope);
}

#[test]
fn messages_that_grow_without_end_are_cut_at_the_limit_on_states() {
    let report = searched(&forwarding(u32::MAX), Limits { states: Some(5_000), ..Limits::default() });
    assert!(matches!(report.ended, Ended::Bounded { .. }) && report.unique_states < 6_000, "{report:?}");
}

#[test]
fn a_cut_names_the_field_of_a_message_that_grows() {
    let limits = Limits { states: Some(200), ..Limits::default() };
    let check = || drop(quorate::test::complete_within(forwarding(u32::MAX), limits));
    let message = *catch_unwind(check).unwrap_err().downcast::<String>().unwrap();
    assert!(message.contains("Forward { hops: 1 }, Forward { hops: 2 }"), "{message}");
}

#[test]
fn messages_that_grow_without_end_hide_no_violation_from_a_search_without_limits() {
    let setup = Setup { flags_at: Some(4), omits_flag_from_hash: false, hops: Some(u32::MAX) };
    let report = searched(&ring(4, setup).covering_after(0), Limits::default());
    assert_eq!(report.findings[0].verdict.run().map(|run| run.len()), Some(6), "{report:?}");
}

#[test]
fn messages_that_stop_growing_pass() {
    quorate::test::complete(forwarding(3));
    quorate::test::complete(forwarding(400).covering_after(0));
}

#[test]
fn the_memory_that_a_reduction_takes_before_the_search_counts_towards_the_limit() {
    static BALLAST: OnceLock<Vec<u8>> = OnceLock::new();

    // The local graph is the first to call this bound.
    let scope = ring(2, Setup::default())
        .bound("takes memory", |_| !BALLAST.get_or_init(|| vec![1; 256 << 20]).is_empty());
    // With a limit on the depth, the search does not go on by skipping covered states.
    let report = searched(&scope, Limits { bytes: Some(1 << 20), depth: Some(100), ..Limits::default() });
    assert!(cfg!(not(target_os = "linux")) || matches!(report.ended, Ended::Bounded { .. }), "{report:?}");
}

#[test]
fn a_claim_may_read_the_default_network() {
    let with_at_most = |messages: usize| {
        ring(3, Setup::default()).claim(move |claims| {
            claims
                .named("few", "few messages are in flight")
                .always(move |_, world| world.network().len() <= messages);
        })
    };

    assert_eq!(quorate::test::complete(with_at_most(3)).unique_states, 84);
    let report = searched(&with_at_most(2), Limits::default());
    assert_eq!(report.findings[1].verdict.run().map(|run| run.len()), Some(3), "{report:?}");
}
