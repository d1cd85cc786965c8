//! One-way link failures, and liveness once faults stop.

use crate::world::ledger::{Ledger, Receipts};
use quorate::{
    engine::{Ended, Options, search},
    world::{Event, Links, LivenessTimers, NetworkKind, Persistence, Scope, World},
};
use quorate_machine::NodeId;
use stateright::Model;

type Ledgers = Scope<Ledger<false>, Receipts>;
type In = World<Ledger<false>, Receipts>;

/// Two ledgers, two requests, and one link failure.
fn scope(network: NetworkKind) -> Scope<Ledger<false>, Receipts> {
    let mut scope = Scope::new("links", 2, 2);
    scope.requests = vec![1, 2];
    scope.persistence = Persistence::Atomic;
    (scope.network, scope.links) = (network, 1);
    scope
}

const LOSSY: NetworkKind = NetworkKind::Lossy { drops: 0, duplicates: 0 };

fn offered(model: &Ledgers, world: &In) -> Vec<Event<Ledger<false>>> {
    let mut events = Vec::new();
    model.actions(world, &mut events);
    events
}

fn taken(model: &Ledgers, world: &In, is: impl Fn(&Event<Ledger<false>>) -> bool) -> In {
    let event = offered(model, world).into_iter().find(is).expect("expected an enabled event");
    model.next_state(world, event).expect("expected the event to have a successor")
}

fn is_failure(event: &Event<Ledger<false>>, (from, to): (u16, u16)) -> bool {
    *event == Event::LinkDown { from: NodeId(from), to: NodeId(to) }
}

fn is_asked(event: &Event<Ledger<false>>, at: u16) -> bool {
    matches!(event, Event::Request { node, .. } if *node == NodeId(at))
}

/// The number of messages that may be delivered, and of those that may be dropped.
fn count(model: &Ledgers, world: &In) -> (usize, usize) {
    let events = offered(model, world);
    let count = |is: fn(&Event<Ledger<false>>) -> bool| events.iter().filter(|event| is(event)).count();
    (count(|event| matches!(event, Event::Deliver(_))), count(|event| matches!(event, Event::Drop(_))))
}

#[test]
fn a_failed_link_blocks_only_one_direction() {
    for network in [LOSSY, NetworkKind::Monotone] {
        let model = scope(network);
        let init = model.init_states().remove(0);
        let down = taken(&model, &init, |event| is_failure(event, (0, 1)));
        let lost = usize::from(network == LOSSY);
        assert_eq!(count(&model, &taken(&model, &down, |event| is_asked(event, 0))), (0, lost));
        assert_eq!(count(&model, &taken(&model, &down, |event| is_asked(event, 1))), (1, 0));
        assert!(down.is_cut(NodeId(0), NodeId(1)) && !down.is_cut(NodeId(1), NodeId(0)));
        assert!(!offered(&model, &down).iter().any(|event| matches!(event, Event::LinkDown { .. })));
    }
}

#[test]
fn a_failed_link_heals_only_on_a_lossy_network() {
    for (network, heals) in [(LOSSY, true), (NetworkKind::Monotone, false)] {
        let model = scope(network);
        let down = taken(&model, &model.init_states()[0], |event| is_failure(event, (0, 1)));
        let asked = taken(&model, &down, |event| is_asked(event, 0));
        assert_eq!(offered(&model, &asked).contains(&Event::Heal), heals);
        assert_eq!(model.next_state(&asked, Event::Heal).is_some(), heals);
        if heals {
            let whole = taken(&model, &asked, |event| *event == Event::Heal);
            assert_eq!(count(&model, &whole), (1, 0), "the message waited for the heal");
        }
    }
}

#[test]
fn a_search_with_link_failures_takes_every_kind_of_event() {
    for network in [LOSSY, NetworkKind::Monotone] {
        let report = search(&scope(network), &Options::default());
        assert!(matches!(report.ended, Ended::Complete));
        assert!(report.unhit().is_empty(), "{network:?}: never taken: {:?}", report.unhit());
    }
}

#[test]
fn a_link_set_contains_exactly_the_added_links() {
    let all: Vec<_> = Links::all(3).collect();
    assert_eq!(all.len(), 6);
    let one = Links::NONE.with(NodeId(2), NodeId(0));
    for (from, to) in all {
        assert_eq!(one.is_down(from, to), (from.0, to.0) == (2, 0));
    }
    assert!(
        !one.with(NodeId(0), NodeId(32)).is_down(NodeId(0), NodeId(32)),
        "only links among the first 32 replicas can fail"
    );
}

#[test]
fn the_liveness_check_delivers_blocked_messages_once_faults_stop() {
    let is_settled = |_: &Ledgers, world: &In| world.nodes().iter().all(|node| node.durable().len() == 1);
    let timers = LivenessTimers { rounds: 3, seldom: (), links_stay_down: false, is_settled };
    for network in [LOSSY, NetworkKind::Monotone] {
        let model = scope(network);
        let init = model.init_states().remove(0);
        assert!(!model.settles(&init, &timers), "no value was requested");
        let asked = taken(&model, &init, |event| is_asked(event, 0));
        let down = taken(&model, &asked, |event| is_failure(event, (0, 1)));
        assert!(model.settles(&down, &timers), "the blocked message is delivered");
        assert_eq!(down.down(), Links::NONE.with(NodeId(0), NodeId(1)), "the original world is unchanged");
    }
}

#[test]
fn the_liveness_check_delivers_nothing_over_links_that_stay_down() {
    let all = |_: &Ledgers, world: &In| world.nodes().iter().all(|node| node.durable().len() == 1);
    let asked = |_: &Ledgers, world: &In| world.node(NodeId(0)).durable().len() == 1;
    let timers = |is_settled| LivenessTimers { rounds: 3, seldom: (), links_stay_down: true, is_settled };
    for network in [LOSSY, NetworkKind::Monotone] {
        let model = scope(network);
        let down = taken(&model, &model.init_states()[0], |event| is_failure(event, (0, 1)));
        let world = taken(&model, &down, |event| is_asked(event, 0));
        assert!(!model.settles(&world, &timers(all)), "the blocked message is not delivered");
        let end = model
            .settled(&world, &timers(asked))
            .expect("expected the replica that got the request to store the value");
        assert_eq!((end.down(), end.network().len()), (world.down(), 1), "the message is still in flight");
        let world = taken(&model, &down, |event| is_asked(event, 1));
        let end = model.settled(&world, &timers(all)).expect("expected the other direction to work");
        assert!(end.network().is_empty(), "delivered messages are removed: {:?}", end.network());
    }
}

#[test]
fn the_liveness_check_may_step_outside_the_scopes_bound() {
    let is_settled = |_: &Ledgers, world: &In| world.nodes().iter().all(|node| node.durable().len() == 1);
    let alone = |world: &In| world.node(NodeId(1)).durable().is_empty();
    let model = scope(LOSSY).bound("replica 1 keeps nothing", alone);
    let asked = taken(&model, &model.init_states()[0], |event| is_asked(event, 0));
    let timers = LivenessTimers { rounds: 3, seldom: (), links_stay_down: false, is_settled };
    assert!(model.settles(&asked, &timers));
}
