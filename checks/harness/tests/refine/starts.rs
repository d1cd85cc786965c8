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
    /// Whether that observation stands for an action that the model never allows.
    recovers: bool,
}

const ROOM: Room = Room { capacity: 2, max_initial: 0, chosen: None, maps_input: true, recovers: false };

#[derive(Clone, PartialEq, Debug)]
enum Action {
    /// Whether the node is new.
    Join(bool),
}

impl Model for Room {
    type State = u8;
    type Action = Action;

    fn init_states(&self) -> Vec<u8> {
        (0..=self.max_initial).collect()
    }

    fn actions(&self, joined: &u8, actions: &mut Vec<Action>) {
        actions.extend((*joined < self.capacity).then_some(Action::Join(true)));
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
        let is_mapped = self.recovers || !self.maps_input;
        (is_mapped && *seen == Observation::Restarted).then_some(Action::Join(!self.recovers))
    }

    fn map_input(&self, _: NodeId, input: &Input<Greeter>, walk: &mut Walk<'_, Self>) {
        if self.maps_input && matches!(input, Input::Start) {
            walk.take(Action::Join(true));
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
        assert!(failure.starts_with("the code never performs Join"), "{failure}");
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

#[test]
fn a_refused_restart_does_not_take_the_input_of_a_first_start_with_it() {
    assert_eq!(failures(false, Room { recovers: true, ..ROOM }), [""; 0]);
    let failures = failures(false, Room { recovers: true, capacity: 1, ..ROOM });
    assert!(failures.iter().any(|failure| failure.starts_with("refines")), "{failures:?}");
}

/// Whether an oracle accepts the starts of these nodes.
fn accepts_starts(model: Room, nodes: &[u16]) -> bool {
    let started = std::panic::catch_unwind(|| {
        let oracle = Oracle::new(model);
        let run = oracle.start();
        for node in nodes {
            run.input(NodeId(*node), &Input::<Greeter>::Start);
        }
        run.finish();
    });
    // The oracle also fails if it has skipped every start.
    started.err().is_none_or(|panic| panic.downcast_ref::<String>().unwrap().contains("nothing was checked"))
}

#[test]
fn an_oracle_judges_first_starts_as_a_search_does() {
    for capacity in 0..3 {
        for (maps_input, recovers) in [(false, false), (false, true), (true, false), (true, true)] {
            let model = Room { capacity, maps_input, recovers, ..ROOM };
            let refines = !failures(false, model).iter().any(|failure| failure.starts_with("refines"));
            assert_eq!(accepts_starts(model, &[0, 1]), refines, "{capacity} {maps_input} {recovers}");
        }
    }
}

#[test]
fn an_oracle_takes_a_second_start_for_a_restart() {
    let model = Room { recovers: true, ..ROOM };
    assert!(accepts_starts(model, &[0]) && !accepts_starts(model, &[0, 0]));
}

/// A greeter in a cluster whose mapping forwards to the mapping of each role.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Member<const ROLE: u8>(NodeId);

impl<const ROLE: u8> Machine for Member<ROLE> {
    type Config = ();
    type Message = ();
    type Write = ();
    type Durable = ();
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), id: NodeId, (): &()) -> Self {
        Member(id)
    }

    fn persist((): &mut (), (): &()) {}

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        if matches!(input, Input::Start) && self.0 == NodeId(0) {
            effects.send(NodeId(1), ());
        }
    }
}

impl Describes<Member<0>> for Room {}

impl Describes<Member<1>> for Room {
    fn map_input(&self, at: NodeId, input: &Input<Member<1>>, walk: &mut Walk<'_, Self>) {
        match input {
            Input::Start => Describes::<Member<0>>::map_input(self, at, &Input::Start, walk),
            _ => walk.take(Action::Join(true)),
        }
    }
}

#[test]
fn a_mapping_that_forwards_to_the_default_of_another_role_sees_its_inputs() {
    let world = |capacity| World::of::<Member<1>>(2).lossy(0, 0).following(Room { capacity, ..ROOM });
    quorate::test::complete(world(1));
    assert!(search(&world(0), &Options::single()).finding("refines").unwrap().verdict.run().is_some());
}
