//! A model whose states are numbers, with one property of any form.

use quorate::check::{Check, Context};
use quorate::foreign::{Foreign, Replayed};
use quorate::judge::{Conclusion, Judgement, Outcome};
use quorate::prelude::*;
use quorate::refine::Mapping;
use quorate::spec::DiagramMessage;
use quorate::stateright::Property;

/// The forms of a property: the four of `Spec::claims`, and the three of stateright's `properties()`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Stated {
    State,
    Step,
    End,
    Reachable,
    Always,
    Sometimes,
    Eventually,
}

/// A graph with the initial state 0. An action is the state that it leads to. It has the true claim `base`, and may
/// have the property `probe`: that `number` is avoided, or that it is reached.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Graph {
    pub(crate) edges: &'static [(u8, u8)],
    pub(crate) probe: Option<Stated>,
    pub(crate) number: u8,
}

/// The graph `0→1→2`.
pub(crate) const LINE: Graph = Graph { edges: &[(0, 1), (1, 2)], probe: None, number: 0 };

impl Graph {
    /// A graph whose `probe` claims that every run ends in 9.
    pub(crate) fn ending_in_nine(edges: &'static [(u8, u8)]) -> Graph {
        Graph { edges, probe: Some(Stated::End), number: 9 }
    }

    fn successors(&self, state: u8) -> Vec<u8> {
        self.edges.iter().filter(|(from, _)| *from == state).map(|(_, to)| *to).collect()
    }
}

impl Model for Graph {
    type State = u8;
    type Action = u8;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, state: &u8, actions: &mut Vec<u8>) {
        actions.extend(self.successors(*state));
    }

    fn next_state(&self, _: &u8, to: u8) -> Option<u8> {
        Some(to)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        match self.probe {
            Some(Stated::Always) => vec![Property::always("probe", |graph: &Graph, x| *x != graph.number)],
            Some(Stated::Sometimes) => {
                vec![Property::sometimes("probe", |graph: &Graph, x| *x == graph.number)]
            }
            Some(Stated::Eventually) => {
                vec![Property::eventually("probe", |graph: &Graph, x| *x == graph.number)]
            }
            _ => Vec::new(),
        }
    }
}

impl Spec for Graph {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("go")]
    }

    fn kind(&self, _: &u8) -> Kind {
        Kind("go")
    }

    fn initial_messages(&self, _: &u8) -> Vec<DiagramMessage> {
        let [key, kind, label, from, to] = ["m", "Hello", "Hello", "a", "b"].map(str::to_owned);
        vec![DiagramMessage { key, kind, label, from, to }]
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("base", "the state is small", |_, x| *x < 100);
        match self.probe {
            Some(Stated::State) => claims.always("probe", "the probe", |graph, x| *x != graph.number),
            Some(Stated::Step) => {
                claims.always_step("probe", "the probe", |graph, _, _, x| *x != graph.number)
            }
            Some(Stated::End) => claims.at_end("probe", "the probe", |graph, x| *x == graph.number),
            Some(Stated::Reachable) => claims.sometimes("probe", "the probe", |graph, x| *x == graph.number),
            _ => claims,
        };
    }
}

/// The graph as third-party code.
pub(crate) struct Opaque(pub(crate) Graph);

impl Foreign for Opaque {
    type Live = u8;
    type Event = u8;
    type Projection = u8;

    fn start(&self) -> u8 {
        0
    }

    fn events(&self, live: &u8) -> Vec<u8> {
        self.0.successors(*live)
    }

    fn apply(&self, live: &mut u8, to: &u8) {
        *live = *to;
    }

    fn project(&self, live: &u8) -> u8 {
        *live
    }

    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("go")]
    }

    fn kind(&self, _: &u8) -> Kind {
        Kind("go")
    }

    fn claims(&self, claims: &mut Claims<Replayed<Self>>) {
        type State = <Replayed<Opaque> as Model>::State;
        fn is_at(model: &Replayed<Opaque>, state: &State) -> bool {
            *state.projection() == model.foreign().0.number
        }
        match self.0.probe {
            Some(Stated::State) => claims.always("probe", "the probe", |model, x| !is_at(model, x)),
            Some(Stated::Step) => claims.always_step("probe", "the probe", |model, _, _, x| !is_at(model, x)),
            Some(Stated::End) => claims.at_end("probe", "the probe", is_at),
            Some(Stated::Reachable) => claims.sometimes("probe", "the probe", is_at),
            _ => claims,
        };
    }
}

/// Maps each state and step of a graph to the same one in the specification.
pub(crate) struct Same {
    pub(crate) specification: Graph,
    pub(crate) unevaluated: Vec<(&'static str, &'static str)>,
}

impl Mapping for Same {
    type Concrete = Graph;
    type Abstract = Graph;

    fn specification(&self) -> &Graph {
        &self.specification
    }

    fn abstraction(&self, _: &Graph, state: &u8) -> u8 {
        *state
    }

    fn view(&self, _: &Graph, state: &u8) -> u128 {
        u128::from(*state)
    }

    fn witness(&self, _: &Graph, _: &u8, to: &u8, _: &u8, walk: &mut Walk<'_, Graph>) {
        walk.take(*to);
    }

    fn same(&self, wanted: &u8, named: &u8) -> bool {
        wanted == named
    }

    fn unevaluated(&self) -> Vec<(&'static str, &'static str)> {
        self.unevaluated.clone()
    }
}

pub(crate) fn refinement(code: Graph, specification: Graph) -> Refinement<Same> {
    Refinement::new(code, Same { specification, unevaluated: Vec::new() })
}

/// The settings of a check that writes no traces.
pub(crate) fn untraced() -> Context {
    Context { traces: None, threads: 1, ..Context::default() }
}

pub(crate) fn run(check: impl Into<Check>) -> Outcome {
    check.into().run(&untraced(), "graph")
}

/// The claims that `check` finds violated.
pub(crate) fn violated(check: impl Into<Check>) -> Vec<String> {
    let results = run(check).results.into_iter();
    results.filter(|result| result.conclusion == Conclusion::Violated).map(|result| result.property).collect()
}

pub(crate) fn is_green(outcome: &Outcome) -> bool {
    outcome.results.iter().all(|result| result.judgement == Judgement::Met)
}

/// The results that are not green, one line each.
pub(crate) fn failures(outcome: &Outcome) -> Vec<String> {
    let failed = outcome.results.iter().filter(|result| result.judgement != Judgement::Met);
    failed
        .map(|result| format!("{}: {:?} {:?}", result.property, result.judgement, result.sentence))
        .collect()
}

/// The message with which `test` panics.
pub(crate) fn panic_of<T>(test: impl FnOnce() -> T) -> String {
    let panic = std::panic::catch_unwind(std::panic::AssertUnwindSafe(test)).err();
    *panic.expect("expected the test to fail").downcast().expect("expected a message")
}
