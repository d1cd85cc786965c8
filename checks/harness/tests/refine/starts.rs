//! The first starts of the nodes, and the initial state that they stand for.

use quorate::engine::{Options, search};
use quorate::prelude::*;

/// Greets its peer when it starts, unless it is silent.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Greeter {
    peer: Option<NodeId>,
}

impl Machine for Greeter {
    /// Whether it is silent.
    type Config = bool;
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover(is_silent: &bool, id: NodeId, (): &()) -> Self {
        Greeter { peer: (!is_silent).then_some(NodeId(1 - id.0)) }
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match (input, self.peer) {
            (Input::Start, Some(peer)) => effects.send(peer, ()),
            (Input::Request { id, .. }, _) => effects.send(NodeId(id.0 as u16), ()),
            _ => {}
        }
    }
}

/// Counts the nodes that have joined. It may begin with any number up to `max_initial`.
#[derive(Clone, Copy)]
struct Room {
    capacity: u8,
    max_initial: u8,
    chosen: Option<u8>,
    /// Whether a start is mapped as an input, or as the observation of a restart.
    maps_input: bool,
}

const ROOM: Room = Room { capacity: 2, max_initial: 0, chosen: None, maps_input: true };

#[derive(Clone, PartialEq, Debug)]
enum Action {
    Join,
}

impl Model for Room {
    type State = u8;
    type Action = Action;

    fn init_states(&self) -> Vec<u8> {
        (0..=self.max_initial).collect()
    }

    fn actions(&self, joined: &u8, actions: &mut Vec<Action>) {
        actions.extend((*joined < self.capacity).then_some(Action::Join));
    }

    fn next_state(&self, joined: &u8, _: Action) -> Option<u8> {
        Some(joined + 1)
    }
}

impl Spec for Room {
    kinds!(Join);

    fn claims(&self, _: &mut Claims<Self>) {}
}

impl Describes<Greeter> for Room {
    fn starts_in(&self, joined: &u8) -> bool {
        self.chosen.is_none_or(|chosen| chosen == *joined)
    }

    fn action(&self, _: NodeId, seen: &Observation<Greeter>) -> Option<Action> {
        (!self.maps_input && *seen == Observation::Restarted).then_some(Action::Join)
    }

    fn map_input(&self, _: NodeId, input: &Input<Greeter>, walk: &mut Walk<'_, Self>) {
        if self.maps_input && matches!(input, Input::Start) {
            walk.take(Action::Join);
        }
    }
}

fn failures(is_silent: bool, model: Room) -> Vec<String> {
    let world = World::of::<Greeter>(2).config(is_silent).requests([()]).lossy(0, 0).following(model);
    search(&world, &Options::single()).failures()
}

#[test]
fn a_first_start_may_be_an_action_even_if_the_node_is_silent() {
    for is_silent in [false, true] {
        for maps_input in [false, true] {
            assert_eq!(failures(is_silent, Room { maps_input, ..ROOM }), [""; 0]);
        }
    }
}

#[test]
fn a_first_start_that_the_model_refuses_fails() {
    for is_silent in [false, true] {
        for capacity in [0, 1] {
            let failures = failures(is_silent, Room { capacity, ..ROOM });
            assert!(failures.iter().any(|failure| failure.starts_with("refines")), "{failures:?}");
        }
    }
}

#[test]
fn a_mapping_may_take_each_observed_start_for_a_restart_that_the_model_refuses_at_first() {
    for is_silent in [false, true] {
        let failures = failures(is_silent, Room { capacity: 0, maps_input: false, ..ROOM });
        let [failure] = &failures[..] else { panic!("{failures:?}") };
        assert!(
            failure.starts_with("the code never performs Join") && failure.contains("`Waiver`"),
            "{failure}"
        );
    }
}

#[test]
fn the_mapping_chooses_among_several_initial_states() {
    let room = |chosen| Room { capacity: 5, max_initial: 7, chosen: Some(chosen), ..ROOM };
    assert_eq!(failures(false, room(3)), [""; 0]);
    assert!(failures(false, room(4)).iter().any(|failure| failure.starts_with("refines")));
}

#[test]
#[should_panic(expected = "got 8: choose it by `Describes::starts_in`")]
fn several_initial_states_need_a_choice() {
    failures(false, Room { max_initial: 7, ..ROOM });
}
