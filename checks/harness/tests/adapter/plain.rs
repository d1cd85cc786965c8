//! Models at the edge of what stateright accepts.

use super::compare::{agree, conclusion, ours, theirs};
use quorate::judge::Conclusion;
use quorate::prelude::*;
use stateright::util::HashableHashSet;
use stateright::{Checker, Property};
use std::hash::{Hash, Hasher};

/// A model given by its initial state, the successors of a state, and its properties.
#[derive(Clone)]
pub(super) struct Graph<S: Clone> {
    pub(super) init: S,
    pub(super) next: fn(&S) -> Vec<S>,
    pub(super) properties: fn() -> Vec<Property<Graph<S>>>,
}

impl<S: Clone> Model for Graph<S> {
    type State = S;
    type Action = usize;

    fn init_states(&self) -> Vec<S> {
        vec![self.init.clone()]
    }

    fn actions(&self, state: &S, actions: &mut Vec<usize>) {
        actions.extend(0..(self.next)(state).len());
    }

    fn next_state(&self, state: &S, index: usize) -> Option<S> {
        (self.next)(state).into_iter().nth(index)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        (self.properties)()
    }
}

fn anything<S: Clone>() -> Vec<Property<Graph<S>>> {
    vec![Property::always("anything", |_, _| true)]
}

#[test]
fn a_model_that_takes_no_step_passes() {
    assert!(
        agree(Graph { init: 0, next: |_| Vec::new(), properties: anything }, Adapter::new).failed.is_empty()
    );
    assert!(
        agree(Graph { init: 0, next: |_| vec![0], properties: anything }, Adapter::new).failed.is_empty()
    );
}

#[test]
fn a_model_without_properties_fails() {
    let found = ours(Adapter::new(Graph { init: 0, next: |_| vec![1], properties: Vec::new }));
    assert!(found.failed.contains("claims"), "{found:?}");
}

#[test]
fn an_infinite_model_ends_once_every_property_is_decided() {
    let properties = || vec![Property::sometimes("nine", |_, count: &u64| *count == 9)];
    let model = Graph { init: 0, next: |count| vec![count + 1], properties };
    model.clone().checker().spawn_bfs().join().assert_properties();
    assert!(Adapter::new(model).assert_properties().results[0].unique_states < 20);
}

#[test]
fn a_state_that_differs_from_itself_is_one_state() {
    #[derive(Clone, Debug, PartialEq)]
    struct Ratio(f64);

    impl Hash for Ratio {
        fn hash<H: Hasher>(&self, hasher: &mut H) {
            self.0.to_bits().hash(hasher);
        }
    }

    let next = |_: &Ratio| vec![Ratio(f64::NAN), Ratio(0.5)];
    assert_eq!(agree(Graph { init: Ratio(1.0), next, properties: anything }, Adapter::new).states, 3);
}

#[test]
fn a_hash_that_merges_two_sets_is_reported_and_hash_debug_separates_them() {
    type Sides = [HashableHashSet<u8>; 2];
    let next = |sides: &Sides| {
        let with = |(side, item): (usize, u8)| {
            let mut sides = sides.clone();
            sides[side].insert(item);
            sides
        };
        [(0, 1), (1, 1), (0, 2), (1, 2)].map(with).to_vec()
    };
    let model = Graph { init: Sides::default(), next, properties: anything };
    assert!(theirs(&model.clone().checker().spawn_bfs().join()).states < 16);
    let unsound = conclusion(Adapter::new(model.clone()), "anything");
    assert!(matches!(&unsound, Conclusion::Unsound { why } if why.contains("omits part")), "{unsound:?}");
    let found = ours(Adapter::new(model).hash_debug());
    assert_eq!((found.states, found.failed()), (16, vec![]));
}
