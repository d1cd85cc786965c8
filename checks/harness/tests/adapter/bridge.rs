//! A model without actors: cars cross a bridge of one lane. Its state has neither `Eq` nor serde.

use super::compare::{agree, ours, outcome, panic_of, theirs, trace};
use quorate::engine::Limits;
use quorate::prelude::*;
use quorate::trace::Trace;
use stateright::{Checker, Property, Representative};

#[derive(Clone)]
pub(super) struct Bridge {
    pub(super) cars: usize,
    /// Whether a car looks again as it enters.
    pub(super) is_careful: bool,
    /// The boundary: the maximum number of crossings of all cars together.
    pub(super) crossings: u8,
}

pub(super) const CAREFUL: Bridge = Bridge { cars: 3, is_careful: true, crossings: 3 };
pub(super) const CARELESS: Bridge = Bridge { is_careful: false, ..CAREFUL };

#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, PartialOrd, Ord)]
enum Place {
    Waiting,
    Cleared,
    Crossing,
}

#[derive(Clone, Debug, Hash, PartialEq)]
pub(super) struct Road {
    /// The place of each car, and the number of its crossings.
    cars: Vec<(Place, u8)>,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Move {
    Look(usize),
    Enter(usize),
    Leave(usize),
}

impl Road {
    fn on_bridge(&self) -> usize {
        self.cars.iter().filter(|(place, _)| *place == Place::Crossing).count()
    }
}

impl Representative for Road {
    fn representative(&self) -> Road {
        let mut road = self.clone();
        road.cars.sort();
        road
    }
}

impl Model for Bridge {
    type State = Road;
    type Action = Move;

    fn init_states(&self) -> Vec<Road> {
        vec![Road { cars: vec![(Place::Waiting, 0); self.cars] }]
    }

    fn actions(&self, road: &Road, moves: &mut Vec<Move>) {
        moves.extend(road.cars.iter().enumerate().map(|(car, (place, _))| match place {
            Place::Waiting => Move::Look(car),
            Place::Cleared => Move::Enter(car),
            Place::Crossing => Move::Leave(car),
        }));
    }

    fn next_state(&self, road: &Road, step: Move) -> Option<Road> {
        let (mut next, is_free) = (road.clone(), road.on_bridge() == 0);
        match step {
            Move::Look(car) if is_free => next.cars[car].0 = Place::Cleared,
            Move::Enter(car) if is_free || !self.is_careful => next.cars[car].0 = Place::Crossing,
            Move::Leave(car) => next.cars[car] = (Place::Waiting, road.cars[car].1 + 1),
            Move::Look(_) | Move::Enter(_) => return None,
        }
        Some(next)
    }

    fn within_boundary(&self, road: &Road) -> bool {
        road.cars.iter().map(|(_, crossings)| crossings).sum::<u8>() <= self.crossings
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::<Self>::always("one car at a time", |_, road| road.on_bridge() <= 1),
            Property::<Self>::always("no car vanishes", |bridge, road| road.cars.len() == bridge.cars),
            Property::<Self>::sometimes("all cross", |_, road| road.cars.iter().all(|car| car.1 > 0)),
        ]
    }
}

#[test]
fn a_model_without_eq_has_the_counts_and_verdicts_of_stateright() {
    assert_eq!(agree(CAREFUL, Adapter::new).states, 400);
    assert_eq!(agree(CARELESS, Adapter::new).failed(), ["one car at a time"]);
    assert_eq!(agree(Bridge { crossings: 2, ..CAREFUL }, Adapter::new).failed(), ["all cross"]);
}

#[test]
fn one_changed_line_asserts_the_properties() {
    CAREFUL.checker().spawn_bfs().join().assert_properties();
    Adapter::new(CAREFUL).assert_properties();
    let message = panic_of(|| Adapter::new(CARELESS).assert_properties());
    assert!(message.contains("is violated in 4 steps"), "{message}");
    assert!(message.contains("open:"), "{message}");
}

#[test]
fn a_search_that_a_limit_cuts_does_not_pass() {
    CARELESS.checker().target_max_depth(3).spawn_bfs().join().assert_no_discovery("one car at a time");
    let limits = Limits { depth: Some(2), ..Limits::default() };
    let message = panic_of(|| Adapter::new(CARELESS).limits(limits).assert_properties());
    assert!(message.contains("one car at a time") && message.contains("depth 2"), "{message}");
}

#[test]
fn a_canonical_representative_gives_the_counts_of_stateright() {
    for bridge in [CAREFUL, CARELESS] {
        let expected = theirs(&bridge.clone().checker().symmetry().spawn_dfs().join());
        assert!(expected.states < 150, "{expected:?}");
        assert_eq!(ours(Adapter::new(bridge).symmetry()), expected);
    }
}

#[test]
fn a_representative_with_ties_gives_the_verdicts_of_stateright() {
    let crossing_last = |road: &Road| {
        let mut road = road.clone();
        road.cars.sort_by_key(|(place, _)| *place == Place::Crossing);
        road
    };
    for bridge in [CAREFUL, CARELESS] {
        let found = ours(Adapter::new(bridge.clone()).symmetry_fn(crossing_last));
        assert_eq!(
            found.failed,
            theirs(&bridge.clone().checker().symmetry_fn(crossing_last).spawn_dfs().join()).failed
        );
        let (least, most) = (ours(Adapter::new(bridge.clone()).symmetry()), ours(Adapter::new(bridge)));
        assert!(least.states < found.states && found.states < most.states, "{found:?}");
    }
}

#[test]
fn a_representative_that_hides_a_violation_fails_the_check() {
    // This merges two cars on the bridge with one on it and one about to enter.
    let blind = |road: &Road| {
        let mut road = road.representative();
        let crossing = road.cars.iter_mut().rev().filter(|car| car.0 == Place::Crossing);
        crossing.skip(1).for_each(|car| car.0 = Place::Cleared);
        road
    };
    let found = outcome(Adapter::new(CARELESS).symmetry_fn(blind));
    let failure = found.results.iter().find(|result| result.property == "symmetry").unwrap();
    assert!(format!("{:?}", failure.judgement).contains("the canonical form merges"), "{failure:?}");
}

fn kinds_and_faults(trace: &Trace) -> Vec<(&str, bool)> {
    let steps = trace.harness.as_ref().unwrap().steps.iter().skip(1);
    steps.map(|step| (step.kind.as_str(), step.fault.is_some())).collect()
}

#[test]
fn the_kind_of_an_action_is_its_variant() {
    let adapter = Adapter::new(CARELESS).symmetry().faults(|step| *step == Move::Enter(1));
    let trace = trace(adapter, "one car at a time");
    assert_eq!(
        kinds_and_faults(&trace),
        [("Look", false), ("Look", false), ("Enter", false), ("Enter", true)]
    );
}

#[test]
fn the_other_kinds_of_check_accept_an_adapter() {
    assert_eq!(quorate::test::complete(Adapter::new(CAREFUL)).unique_states, 400);
    let runs = Sampling::new("roads", "bridge", Adapter::new(CARELESS), Form::debug());
    quorate::test::check(runs.violated("one car at a time"));
    quorate::test::check(Adapter::new(CARELESS).search().violated("one car at a time", 4));
}
