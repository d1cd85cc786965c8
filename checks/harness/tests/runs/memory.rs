//! The memory used by random runs does not grow with their number.

use crate::properties::graph::{is_green, untraced};
use crate::runs::invariants::{Shelf, Shelves, shelves};
use quorate::check::{Check, ProptestCheck, Sampling};
use quorate::refine::{Mapping, Refinement, Walk};
use quorate::trace::Form;
use quorate::world::{Event, World};
use quorate_spec::{Claims, Kind, Spec};
use stateright::Model;
use std::sync::{Arc, Mutex, Weak};

/// A model that moves along the number line, far enough that no two runs share states. The field is the id of
/// its claim. A state is an `Arc`, so that a test can tell whether it is still in memory.
struct Line(&'static str);

impl Model for Line {
    type State = Arc<u64>;
    type Action = u64;

    fn init_states(&self) -> Vec<Arc<u64>> {
        vec![Arc::new(0)]
    }

    fn actions(&self, _: &Arc<u64>, actions: &mut Vec<u64>) {
        actions.extend([1, 1_000, 1_000_000]);
    }

    fn next_state(&self, at: &Arc<u64>, by: u64) -> Option<Arc<u64>> {
        Some(Arc::new(**at + by))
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
        claims.always(self.0, "the position does not overflow", |_, at| **at < u64::MAX);
    }
}

/// The abstract states that a mapping has computed.
type Made = Arc<Mutex<Vec<Weak<u64>>>>;

/// A refinement mapping from one `Line` to another.
struct Another {
    line: Line,
    made: Made,
}

impl Mapping for Another {
    type Concrete = Line;
    type Abstract = Line;

    fn specification(&self) -> &Line {
        &self.line
    }

    fn abstraction(&self, _: &Line, state: &Arc<u64>) -> Arc<u64> {
        let image = Arc::new(**state);
        self.made.lock().unwrap().push(Arc::downgrade(&image));
        image
    }

    fn view(&self, _: &Line, state: &Arc<u64>) -> u128 {
        u128::from(**state)
    }

    fn witness(&self, _: &Line, _: &Arc<u64>, by: &u64, _: &Arc<u64>, walk: &mut Walk<'_, Line>) {
        walk.take(*by);
    }

    fn same(&self, wanted: &u64, named: &u64) -> bool {
        wanted == named
    }
}

fn refinement(made: &Made) -> Refinement<Another> {
    Refinement::new(Line("own"), Another { line: Line("grows"), made: Arc::clone(made) })
}

/// The number of abstract states that are still in memory.
fn remembered(made: &Made) -> usize {
    made.lock().unwrap().iter().filter(|image| image.strong_count() > 0).count()
}

/// Runs a check that must pass, and returns its number of steps. The check keeps its model, and so its caches.
fn steps_of(check: &Check) -> u64 {
    let outcome = check.run(&untraced(), "memory");
    assert!(is_green(&outcome), "{outcome:?}");
    outcome.results[0].transitions
}

#[test]
fn the_cache_of_abstract_states_does_not_grow_with_the_runs() {
    for runs in [1, 100] {
        let made = Made::default();
        let check =
            Sampling::new("p", "m", refinement(&made), Form::debug()).seeds(0..runs).steps(200).into();
        assert_eq!(steps_of(&check), runs * 200);
        assert_eq!(remembered(&made), 0, "{runs} runs");
    }
}

#[test]
fn an_abstract_state_is_computed_once_per_run() {
    let made = Made::default();
    let check = Sampling::new("p", "m", refinement(&made), Form::debug()).seeds(0..1).steps(200).into();
    let steps = steps_of(&check);
    let made = made.lock().unwrap().len();
    assert!(
        made <= steps as usize + 2,
        "expected about one abstraction per step, got {made} in {steps} steps"
    );
}

#[test]
fn proptest_runs_leave_no_abstract_states_cached() {
    let made = Made::default();
    let check = ProptestCheck::new("p", "m", refinement(&made), Form::debug()).cases(20).steps(50).into();
    assert!(steps_of(&check) > 0);
    assert_eq!(remembered(&made), 0);
}

/// Maps the shelves of a world to the total number of books.
struct Books(Line);

impl Mapping for Books {
    type Concrete = Shelves;
    type Abstract = Line;

    fn specification(&self) -> &Line {
        &self.0
    }

    fn abstraction(&self, _: &Shelves, world: &World<Shelf, ()>) -> Arc<u64> {
        let drivers = world.nodes().iter().filter_map(|node| node.driver());
        Arc::new(drivers.map(|driver| u64::from(driver.machine().books)).sum())
    }

    fn view(&self, model: &Shelves, world: &World<Shelf, ()>) -> u128 {
        u128::from(*self.abstraction(model, world))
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
fn cached(config: &Weak<u8>) -> usize {
    config.strong_count() - 1
}

#[test]
fn the_step_cache_of_a_world_does_not_grow_with_the_runs() {
    let world = shelves(3);
    let config = Arc::downgrade(&world.config);
    step(&world);
    assert!(cached(&config) > 0, "the step must be cached");
    let check =
        Sampling::new("p", "m", world, Form::debug()).seeds(0..20).steps(9).exercised(&["request"]).into();
    assert_eq!(steps_of(&check), 60);
    assert_eq!(cached(&config), 0);

    let model = Refinement::new(shelves(3), Books(Line("grows")));
    let config = Arc::downgrade(&model.concrete().config);
    step(&model);
    assert!(cached(&config) > 0, "the step must be cached");
    let check =
        Sampling::new("p", "m", model, Form::debug()).seeds(0..20).steps(9).exercised(&["request"]).into();
    assert_eq!(steps_of(&check), 60);
    assert_eq!(cached(&config), 0);
}

#[test]
fn proptest_runs_leave_no_world_steps_cached() {
    let model = Refinement::new(shelves(3), Books(Line("grows")));
    let config = Arc::downgrade(&model.concrete().config);
    let check =
        ProptestCheck::new("p", "m", model, Form::debug()).cases(20).steps(9).exercised(&["request"]).into();
    assert!(steps_of(&check) > 0);
    assert_eq!(cached(&config), 0);
}
