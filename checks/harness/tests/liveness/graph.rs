//! A small graph as a model, with every form of liveness claim.

use quorate::prelude::*;

pub(crate) const KINDS: [&str; 3] = ["a", "b", "c"];

/// The state beyond the boundary.
pub(crate) const OUTSIDE: u8 = 7;

/// The ids of the claims. Those that end in `-if` have the premise as their trigger.
pub(crate) const CLAIMS: [&str; 6] = ["eventually", "leads-to", "often", "often-if", "stays", "stays-if"];

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Edge {
    pub(crate) from: u8,
    pub(crate) to: u8,
    pub(crate) kind: usize,
    pub(crate) owner: u64,
    pub(crate) is_fault: bool,
    /// Whether a bound disables it.
    pub(crate) is_withheld: bool,
    /// The index of an edge that it postpones.
    pub(crate) postpones: Option<usize>,
}

/// An action is the index of an edge. Sets of states are bit sets.
#[derive(Clone, Debug, Default)]
pub(crate) struct Graph {
    pub(crate) initial: Vec<u8>,
    pub(crate) edges: Vec<Edge>,
    pub(crate) goal: u8,
    pub(crate) premise: u8,
    pub(crate) fairness: Vec<Fairness>,
}

impl Graph {
    /// The graph with the initial state 0 and these edges, each with the index of its kind. The premise holds in 0.
    pub(crate) fn of(edges: &[(u8, u8, usize)], goal: u8) -> Graph {
        let edges = edges.iter().map(|&(from, to, kind)| Edge { from, to, kind, ..Edge::default() });
        Graph { initial: vec![0], edges: edges.collect(), goal: 1 << goal, premise: 1, fairness: Vec::new() }
    }

    fn from(&self, state: u8, is_withheld: bool) -> Vec<usize> {
        let fits = |at: &usize| (self.edges[*at].from, self.edges[*at].is_withheld) == (state, is_withheld);
        (0..self.edges.len()).filter(fits).collect()
    }
}

impl Model for Graph {
    type State = u8;
    type Action = usize;

    fn init_states(&self) -> Vec<u8> {
        self.initial.clone()
    }

    fn actions(&self, state: &u8, actions: &mut Vec<usize>) {
        actions.extend(self.from(*state, false));
    }

    fn next_state(&self, _: &u8, edge: usize) -> Option<u8> {
        Some(self.edges[edge].to)
    }

    fn within_boundary(&self, state: &u8) -> bool {
        *state != OUTSIDE
    }
}

impl Spec for Graph {
    fn kinds(&self) -> Vec<Kind> {
        KINDS.map(Kind).to_vec()
    }

    fn kind(&self, edge: &usize) -> Kind {
        Kind(KINDS[self.edges[*edge].kind])
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        let goal = |graph: &Graph, state: &u8| graph.goal >> state & 1 == 1;
        let premise = |graph: &Graph, state: &u8| graph.premise >> state & 1 == 1;
        claims.eventually(CLAIMS[0], "the goal is reached", goal);
        claims.leads_to(CLAIMS[1], "the goal follows the premise", premise, goal);
        claims.always_eventually(CLAIMS[2], "the goal recurs", goal);
        claims.always_eventually(CLAIMS[3], "the goal recurs after the premise", goal).when(premise);
        claims.eventually_always(CLAIMS[4], "the goal lasts", goal);
        claims.eventually_always(CLAIMS[5], "the goal lasts after the premise", goal).when(premise);
    }

    fn is_fault(&self, edge: &usize) -> bool {
        self.edges[*edge].is_fault
    }

    fn fairness(&self) -> Vec<Fairness> {
        self.fairness.clone()
    }

    fn owner(&self, edge: &usize) -> Option<u64> {
        Some(self.edges[*edge].owner)
    }

    fn withheld(&self, state: &u8) -> Vec<usize> {
        self.from(*state, true)
    }

    fn postponed(&self, _: &u8, edge: &usize) -> Vec<usize> {
        Vec::from_iter(self.edges[*edge].postpones)
    }

    /// Knows only some of the steps that change nothing, as a cheap test does.
    fn is_stutter(&self, before: &u8, after: &u8) -> bool {
        before == after && before.is_multiple_of(2)
    }
}
