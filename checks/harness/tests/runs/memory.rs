//! The memory used by random runs does not grow with their number.

use crate::runs::invariants::{Shelf, Shelves, shelves};
use quorate::lockstep::{Choices, choice_driven_for};
use quorate::refine::{Mapping, Refinement, Walk};
use quorate::simulate::{Plan, random_runs};
use quorate::world::{Event, World};
use quorate_spec::{Claims, Kind, Spec};
use stateright::Model;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

/// A model that moves along the number line, far enough that no two runs share states. The field is the id of
/// its claim.
struct Line(&'static str);

impl Model for Line {
    type State = u64;
    type Action = u64;

    fn init_states(&self) -> Vec<u64> {
        vec![0]
    }

    fn actions(&self, _: &u64, actions: &mut Vec<u64>) {
        actions.extend([1, 1_000, 1_000_000]);
    }

    fn next_state(&self, at: &u64, by: u64) -> Option<u64> {
        Some(at + by)
    }
}

impl Spec for Line {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("move")]
    }

    fn kind(&self, _: &u64) -> Kind {
        Kind("move")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always(self.0, "the position does not overflow", |_, at| *at < u64::MAX);
    }
}

/// A refinement mapping from one `Line` to another. It counts the abstract states that it computes.
struct Another {
    line: Line,
    made: AtomicUsize,
}

impl Mapping for Another {
    type Concrete = Line;
    type Abstract = Line;

    fn specification(&self) -> &Line {
        &self.line
    }

    fn abstraction(&self, _: &Line, state: &u64) -> u64 {
        self.made.fetch_add(1, Relaxed);
        *state
    }

    fn view(&self, _: &Line, state: &u64) -> u128 {
        u128::from(*state)
    }

    fn witness(&self, _: &Line, _: &u64, by: &u64, _: &u64, walk: &mut Walk<'_, Line>) {
        walk.take(*by);
    }

    fn same(&self, wanted: &u64, named: &u64) -> bool {
        wanted == named
    }
}

fn refinement() -> Refinement<Another> {
    Refinement::new(Line("own"), Another { line: Line("grows"), made: AtomicUsize::new(0) })
}

#[test]
fn the_cache_of_abstract_states_does_not_grow_with_the_runs() {
    for runs in [1, 100] {
        let model = refinement();
        let sample = random_runs(&model, &Plan { seeds: 0..runs, steps: 200 });
        assert_eq!((sample.runs, sample.broken().count()), (runs, 0));
        assert_eq!(model.remembered(), 0, "{runs} runs");
    }
}

#[test]
fn an_abstract_state_is_computed_once_per_run() {
    let model = refinement();
    let sample = random_runs(&model, &Plan { seeds: 0..1, steps: 200 });
    let made = model.mapping().made.load(Relaxed);
    assert!(
        made <= sample.steps as usize + 2,
        "expected about one abstraction per step, got {made} in {} steps",
        sample.steps
    );
}

#[test]
fn proptest_runs_leave_no_abstract_states_cached() {
    let model = refinement();
    choice_driven_for(&model, Choices { cases: 20, longest: 50, seed: 1 }, &["refines"]).unwrap();
    assert_eq!(model.remembered(), 0);
}

/// Maps the shelves of a world to the total number of books.
struct Books(Line);

impl Mapping for Books {
    type Concrete = Shelves;
    type Abstract = Line;

    fn specification(&self) -> &Line {
        &self.0
    }

    fn abstraction(&self, _: &Shelves, world: &World<Shelf, ()>) -> u64 {
        let drivers = world.nodes().iter().filter_map(|node| node.driver());
        drivers.map(|driver| u64::from(driver.machine().books)).sum()
    }

    fn view(&self, model: &Shelves, world: &World<Shelf, ()>) -> u128 {
        self.abstraction(model, world).into()
    }

    fn witness(
        &self,
        _: &Shelves,
        _: &World<Shelf, ()>,
        event: &Event<Shelf>,
        _: &World<Shelf, ()>,
        walk: &mut Walk<'_, Line>,
    ) {
        if matches!(event, Event::Request { .. }) {
            walk.take(1);
        }
    }

    fn same(&self, wanted: &u64, named: &u64) -> bool {
        wanted == named
    }
}

/// Takes one step, which fills the cache.
fn step<M: Model<State = World<Shelf, ()>, Action = Event<Shelf>>>(model: &M) {
    let init = model.init_states().remove(0);
    let mut events = Vec::new();
    model.actions(&init, &mut events);
    assert!(model.next_state(&init, events.remove(0)).is_some());
}

/// The number of `Shelf` machines in memory. If the test holds no state, they are all in the world's step
/// cache.
fn cached(world: &Shelves) -> usize {
    Arc::strong_count(&world.config) - 1
}

#[test]
fn the_step_cache_of_a_world_does_not_grow_with_the_runs() {
    let plan = Plan { seeds: 0..20, steps: 9 };
    let world = shelves(3);
    step(&world);
    assert!(cached(&world) > 0, "the step must be cached");
    assert_eq!(random_runs(&world, &plan).broken().count(), 0);
    assert_eq!(cached(&world), 0);

    let model = Refinement::new(shelves(3), Books(Line("grows")));
    step(&model);
    assert!(cached(model.concrete()) > 0, "the step must be cached");
    let sample = random_runs(&model, &plan);
    assert_eq!((sample.broken().count(), sample.steps), (0, 60));
    assert_eq!((cached(model.concrete()), model.remembered()), (0, 0));
}

#[test]
fn proptest_runs_leave_no_world_steps_cached() {
    let model = Refinement::new(shelves(3), Books(Line("grows")));
    choice_driven_for(&model, Choices { cases: 20, longest: 9, seed: 1 }, &["refines"]).unwrap();
    assert_eq!(cached(model.concrete()), 0);
}
