//! The fixed limits of a scope lie above ordinary use, and a scope beyond one is refused with its name.

use quorate::engine::{Options, search};
use quorate::prelude::*;
use quorate::test::{check, complete};
use quorate::world::{Links, RemainingBudgets};
use serde::{Deserialize, Serialize};
use std::panic::catch_unwind;

const NODES: u16 = 9;
const WATCHER: NodeId = NodeId(0);
const LAST: NodeId = NodeId(NODES - 1);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Timer {
    Probe(NodeId),
    Suspect(NodeId),
    Evict(NodeId),
}

/// Node 0 probes, suspects and evicts one peer after the other, with a timer for each.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
struct Detector {
    id: NodeId,
    evicted: Option<NodeId>,
}

impl Machine for Detector {
    type Config = ();
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = Timer;

    fn recover((): &(), id: NodeId, (): &()) -> Self {
        Detector { id, evicted: None }
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start if self.id == WATCHER => {
                effects.send(LAST, ());
                effects.set_timer(Timer::Probe(NodeId(1)));
            }
            Input::Message { from: WATCHER, .. } => self.evicted = Some(WATCHER),
            Input::Timer(Timer::Probe(peer)) => effects.set_timer(Timer::Suspect(peer)),
            Input::Timer(Timer::Suspect(peer)) => effects.set_timer(Timer::Evict(peer)),
            Input::Timer(Timer::Evict(peer)) => {
                self.evicted = Some(peer);
                // The last timer stays armed, so that only its budget stops it.
                effects.set_timer(if peer == LAST {
                    Timer::Evict(peer)
                } else {
                    Timer::Probe(NodeId(peer.0 + 1))
                });
            }
            _ => {}
        }
    }
}

fn without_timers(nodes: u16) -> Scope<Detector> {
    World::of::<Detector>(nodes).no_other_timers()
}

/// 24 timer budgets.
fn with_timers() -> Scope<Detector> {
    let peers = (1..NODES).map(NodeId);
    let kinds = peers.flat_map(|peer| [Timer::Probe(peer), Timer::Suspect(peer), Timer::Evict(peer)]);
    kinds.fold(World::of::<Detector>(NODES), |scope, kind| scope.timer(kind, 1))
}

#[test]
fn each_of_nine_nodes_may_have_timers_of_several_kinds() {
    // The message has arrived or not, after 0 to 24 timers.
    assert_eq!(complete(with_timers()).unique_states, 2 * 25);
    complete(with_timers().outlasts(Timer::Evict(LAST), Timer::Suspect(LAST)));

    let evicts_the_last = with_timers().claim(|claims| {
        claims.at_end("evicted", "the last node is evicted", |_, world| {
            world.machine(WATCHER).is_some_and(|watcher| watcher.evicted == Some(LAST))
        });
    });
    check(Sampling::new("detector", "nine", evicts_the_last, Form::serde()).seeds(0..5));

    let spares_the_last = with_timers().claim(|claims| {
        claims.always("spared", "the last node is not evicted", |_, world| {
            world.machine(WATCHER).is_some_and(|watcher| watcher.evicted != Some(LAST))
        });
    });
    check(Search::new("detector", "nine", spares_the_last, Form::serde()).violated("spared", 24));
}

#[test]
fn any_link_among_nine_nodes_may_fail() {
    // No link or one of 72 has failed, and the message has arrived or not.
    assert_eq!(complete(without_timers(NODES).links(1)).unique_states, 2 * 73);

    let scope = without_timers(NODES).links(1).claim(|claims| {
        claims.always("reachable", "the last node can be reached", |_, world| !world.is_cut(WATCHER, LAST));
    });
    check(Search::new("detector", "links", scope, Form::serde()).violated("reachable", 1));
}

#[test]
fn nine_nodes_may_be_partitioned_in_every_way() {
    let report = complete(without_timers(NODES).lossy(0, 0).partitions(1));
    assert!(report.unique_states > 2 * 255, "{report:?}");
}

#[test]
fn the_crashes_of_nine_nodes_may_be_foretold() {
    let scope = Scope { foretold: true, ..without_timers(NODES).crashes(2) };
    assert_eq!(scope.init_states().len(), 9 * 10 / 2);

    let scope = scope.claim(|claims| {
        claims.sometimes("twice", "the last node may crash twice", |_, world| {
            world.left().crashes.of(LAST) == 2
        });
    });
    assert!(search(&scope, &Options::single()).is_green());
}

#[test]
fn a_scope_beyond_a_limit_is_refused() {
    let foretold = |nodes, crashes| Scope { foretold: true, ..without_timers(nodes).crashes(crashes) };
    for (scope, expected) in [
        (without_timers(21).partitions(1), "`.partitions` allows at most 20 replicas, got 21"),
        (without_timers(33).links(1), "`.links` allows at most 32 replicas, got 33"),
        (foretold(17, 1), "`foretold` allows at most 16 replicas, got 17"),
        (foretold(9, 16), "`foretold` allows at most 15 crashes among so many replicas, got 16"),
    ] {
        let panic = catch_unwind(|| complete(scope)).expect_err("expected a refusal");
        let message = panic.downcast::<String>().unwrap();
        assert!(message.contains(expected), "{message}");
    }
}

#[test]
fn small_scopes_keep_the_form_that_stored_traces_have() {
    let scope = Scope { foretold: true, ..without_timers(2).timer(Timer::Probe(LAST), 3).crashes(1) };
    let left = &RemainingBudgets::of(&scope)[0];
    let printed = format!("{left:?}");
    assert!(
        printed.contains("timers: [3, 0, 0, 0, 0, 0, 0, 0], crashes: Foretold([0, 1, 0, 0, 0, 0, 0, 0])"),
        "{printed}"
    );

    let json = serde_json::to_string(left).unwrap();
    assert!(
        json.contains(r#""timers":[3,0,0,0,0,0,0,0],"crashes":{"Foretold":[0,1,0,0,0,0,0,0]}"#),
        "{json}"
    );

    let links = Links::NONE.with(NodeId(1), NodeId(2));
    assert_eq!(format!("{links:?}"), "Links(1024)");
    assert_eq!(serde_json::to_string(&links).unwrap(), "1024");
}
