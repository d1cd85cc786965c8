//! Builds the explicit state graph of a model, for display and for checking properties of cycles.

use crate::fingerprint::fingerprint;
use crate::steps;
use hashbrown::HashTable;
use stateright::Model;
use std::hash::Hash;

/// One edge of a state graph.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Edge<A> {
    /// The index of the source state.
    pub from: u32,
    /// The action taken.
    pub action: A,
    /// The index of the target state.
    pub to: u32,
}

/// A state graph, numbered in breadth-first order. The numbering is deterministic.
pub struct Graph<M: Model> {
    /// The states. The initial ones come first.
    pub states: Vec<M::State>,
    /// The number of initial states.
    pub initial: usize,
    /// The distance of each state from the initial ones, in steps.
    pub depths: Vec<u32>,
    /// Every step between two states of the graph, ordered by source state.
    pub edges: Vec<Edge<M::Action>>,
    /// The number of states that were not expanded because the size limit was reached. If it is 0, the graph is
    /// complete.
    pub open: usize,
}

/// Builds the state graph of a model, with at most `max` states.
pub fn graph<M>(model: &M, max: usize) -> Graph<M>
where
    M: Model,
    M::State: Clone + Eq + Hash,
    M::Action: Clone,
{
    let mut graph: Graph<M> =
        Graph { states: Vec::new(), initial: 0, depths: Vec::new(), edges: Vec::new(), open: 0 };
    // The indices of the states in `graph.states`, by hash. Initial states have depth 0.
    let mut known = HashTable::new();
    for (_, state) in steps::initial(model) {
        intern(&mut graph, &mut known, state, 0, max);
    }
    graph.initial = graph.states.len();

    let mut from = 0;
    while from < graph.states.len() {
        let state: M::State = graph.states[from].clone();
        let first_edge = graph.edges.len();
        for action in steps::offers(model, &state) {
            let Some(next) = steps::take(model, &state, action.clone()) else { continue };
            let depth = graph.depths[from] + 1;
            let Some(to) = intern(&mut graph, &mut known, next, depth, max) else {
                // If a state's successors do not all fit, count the state as unexpanded and drop all of its
                // edges.
                graph.edges.truncate(first_edge);
                graph.open += 1;
                break;
            };
            graph.edges.push(Edge { from: from as u32, action, to });
        }
        from += 1;
    }
    graph
}

/// The index of `state`, which is added if it is new; `None` if the graph is full.
fn intern<M: Model>(
    graph: &mut Graph<M>,
    known: &mut HashTable<u32>,
    state: M::State,
    depth: u32,
    max: usize,
) -> Option<u32>
where
    M::State: Eq + Hash,
{
    let hash = |state: &M::State| fingerprint(state) as u64;
    let state_hash = hash(&state);
    if let Some(index) = known.find(state_hash, |index| graph.states[*index as usize] == state) {
        return Some(*index);
    }
    if graph.states.len() >= max {
        return None;
    }

    let index = graph.states.len() as u32;
    known.insert_unique(state_hash, index, |index| hash(&graph.states[*index as usize]));
    graph.states.push(state);
    graph.depths.push(depth);
    Some(index)
}
