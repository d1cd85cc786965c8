//! [`Product`]: the graph of a search, combined with the automaton of a formula.
//!
//! A *node* is a state of the graph with a state of the automaton. The product is a [`Graph`] itself, in which the
//! automaton's demands are further weak constraints. So its fair components and its lassos are found like any others.
//!
//! * A *constraint* is one fairness assumption for one owner. In the product, an edge without a target enables
//!   constraints, and every other edge only fulfils them.
//! * The constraints are numbered in this order: those of the model's kinds of action, the fair actions of the formula,
//!   its eventualities, and one that every step fulfils. The last keeps a run from stopping: it has to stutter instead.

use super::components::{Components, Query};
use super::constraints::Effect;
use super::lasso::{self, Lasso, Step};
use super::tableau::{Tableau, TooLarge};
use crate::engine::store::edges::{Edge, Graph};
use quorate_spec::Liveness;
use quorate_spec::temporal::{Atoms, FairAction};
use std::ops::Range;

/// The graph of a search, with the constraints on its kinds of action.
#[derive(Clone, Copy)]
pub(super) struct Recorded<'g> {
    pub(super) graph: &'g Graph,
    /// The effect of each label.
    pub(super) effects: &'g [Effect],
    /// For each constraint: whether it is strong.
    pub(super) is_strong: &'g [bool],
}

impl<'g> Recorded<'g> {
    pub(super) fn atoms(self, label: u32) -> &'g Atoms {
        &self.graph.label(label).atoms
    }
}

#[derive(Clone, Copy)]
struct Node {
    state: u32,
    tableau: u32,
}

/// What is known of one state of the automaton.
struct Layer {
    /// For each state of the graph: the id of its node plus 1, or else 0.
    ids: Vec<u32>,
    /// The range of [`Product::moves`] for each label, twice: for a self-loop, and for a step to another state.
    moves: Vec<Option<Range<u32>>>,
}

pub(super) struct Product<'g> {
    recorded: Recorded<'g>,
    fair: &'g [FairAction],
    tableau: Tableau,
    graph: Graph,
    nodes: Vec<Node>,
    layers: Vec<Layer>,
    /// The next state of the automaton, and the label of the product's edge.
    moves: Vec<(u32, u32)>,
    /// For each label of the product: its effect, and the recorded label from which it comes.
    effects: Vec<Effect>,
    origins: Vec<u32>,
    /// For each recorded label: the product's label that enables the same constraints.
    enabling: Vec<Option<u32>>,
    is_strong: Vec<bool>,
}

impl<'g> Product<'g> {
    /// The part of the product that can be reached through expanded states.
    pub(super) fn new(
        recorded: Recorded<'g>,
        fair: &'g [FairAction],
        tableau: Tableau,
    ) -> Result<Product<'g>, TooLarge> {
        let mut is_strong = recorded.is_strong.to_vec();
        is_strong.extend(fair.iter().map(|action| action.is_strong));
        is_strong.resize(is_strong.len() + tableau.eventualities() + 1, false);

        let initial =
            Vec::from_iter((0..recorded.graph.initial).filter(|id| recorded.graph.is_expanded(*id)));
        let mut product = Product {
            recorded,
            fair,
            tableau,
            graph: Graph::new(initial.len() as u32, 1),
            nodes: Vec::new(),
            layers: Vec::new(),
            moves: Vec::new(),
            effects: Vec::new(),
            origins: Vec::new(),
            enabling: vec![None; recorded.graph.labels.len()],
            is_strong,
        };
        for state in initial {
            product.id(Node { state, tableau: 0 });
        }

        let mut edges = Vec::new();
        while let Some(node) = product.nodes.get(product.graph.ids()).copied() {
            edges.clear();
            product.add_edges(node, &mut edges)?;
            product.graph.push_pending(&edges);
            if product.graph.is_full {
                return Err(TooLarge);
            }
        }
        Ok(product)
    }

    /// A shortest run after which the formula is true, however the run goes on.
    pub(super) fn finite_run(&self) -> Option<Lasso> {
        let is_satisfied = |node: &Node| self.tableau.is_satisfied(node.tableau);
        self.nodes.iter().find(|node| is_satisfied(node))?;
        let run = lasso::run_to(self.query(), &|id| is_satisfied(&self.nodes[id as usize]))?;
        Some(self.recorded_lasso(&run))
    }

    /// A fair lasso of which the formula is true.
    pub(super) fn lasso(&self) -> Option<Lasso> {
        let lasso = lasso::build(self.query(), &self.components()?);
        Some(self.recorded_lasso(&lasso.expect("expected a fair component to have a lasso")))
    }

    pub(super) fn components(&self) -> Option<Components> {
        Components::find(self.query(), &vec![true; self.nodes.len()])
    }

    /// Every node misses the goal of this claim, so every fair loop violates it.
    fn query(&self) -> Query<'_> {
        let Product { graph, effects, is_strong, .. } = self;
        Query { graph, effects, is_strong, claim: 0, form: Liveness::AlwaysEventually }
    }

    /// The same run in the recorded graph, without its stutters.
    fn recorded_lasso(&self, lasso: &Lasso) -> Lasso {
        let recorded = |steps: &[Step]| {
            let steps = steps.iter().map(|step| Step {
                label: self.origins[step.label as usize],
                to: self.nodes[step.to as usize].state,
            });
            Vec::from_iter(steps.filter(|step| !self.recorded.graph.label(step.label).is_stutter()))
        };

        let init = self.nodes[lasso.init as usize].state;
        let mut steps = recorded(&lasso.steps);
        let mut start = recorded(&lasso.steps[..lasso.start]).len();

        // The automaton may settle only after the run has entered its loop. The loop can then begin earlier.
        let source = |steps: &[Step], index: usize| steps[..index].last().map_or(init, |step| step.to);
        while (1..steps.len()).contains(&start)
            && steps[start - 1] == steps[steps.len() - 1]
            && source(&steps, start - 1) == source(&steps, steps.len() - 1)
        {
            steps.pop();
            start -= 1;
        }
        Lasso { init, steps, start }
    }

    #[inline]
    fn id(&mut self, node: Node) -> u32 {
        let graph = self.recorded.graph;
        while self.layers.len() <= node.tableau as usize {
            self.layers.push(Layer { ids: vec![0; graph.ids()], moves: vec![None; 2 * graph.labels.len()] });
        }

        let id = &mut self.layers[node.tableau as usize].ids[node.state as usize];
        if *id == 0 {
            self.nodes.push(node);
            *id = self.nodes.len() as u32;
        }
        *id - 1
    }

    fn add_edges(&mut self, node: Node, edges: &mut Vec<Edge>) -> Result<(), TooLarge> {
        let Recorded { graph, effects, .. } = self.recorded;
        for (index, Edge { label, to }) in graph.edges(node.state).enumerate() {
            // The first edge of a state is its stutter, whose atoms say which fair actions the state enables.
            let changes_state = to != Some(node.state);
            if index == 0 || (changes_state && !effects[label as usize].serves.is_empty()) {
                edges.push(Edge { label: self.enabling(label), to: None });
            }

            let Some(state) = to.filter(|to| graph.is_expanded(*to)) else { continue };
            for index in self.moves(node.tableau, label, changes_state)? {
                let (tableau, label) = self.moves[index as usize];
                edges.push(Edge { label, to: Some(self.id(Node { state, tableau })) });
            }
        }
        Ok(())
    }

    fn enabling(&mut self, label: u32) -> u32 {
        if let Some(known) = self.enabling[label as usize] {
            return known;
        }

        let mut serves = self.recorded.effects[label as usize].serves.clone();
        if self.recorded.graph.label(label).is_stutter() {
            serves.extend(self.fair_constraints(label, |action| action.enabled));
            serves.extend(self.first_eventuality()..self.is_strong.len() as u32);
        }
        let own = self.add_label(label, Effect { serves, excuses: Vec::new() });
        *self.enabling[label as usize].insert(own)
    }

    #[inline]
    fn moves(&mut self, from: u32, label: u32, changes_state: bool) -> Result<Range<u32>, TooLarge> {
        let slot = 2 * label as usize + usize::from(changes_state);
        if let Some(known) = &self.layers[from as usize].moves[slot] {
            return Ok(known.clone());
        }
        let moves = self.add_moves(from, label, changes_state)?;
        Ok(self.layers[from as usize].moves[slot].insert(moves).clone())
    }

    #[inline(never)]
    fn add_moves(&mut self, from: u32, label: u32, changes_state: bool) -> Result<Range<u32>, TooLarge> {
        let mut fulfilled = Vec::from_iter(self.recorded.effects[label as usize].fulfils(changes_state));
        fulfilled.extend(self.fair_constraints(label, |action| action.taken));
        fulfilled.push(self.is_strong.len() as u32 - 1);

        let first_eventuality = self.first_eventuality();
        let mut moves = Vec::new();
        for own in self.tableau.moves(from, self.recorded.atoms(label))? {
            let met = own.meets.iter().map(|index| first_eventuality + index);
            moves.push((own.to, fulfilled.iter().copied().chain(met).collect()));
        }

        let start = self.moves.len() as u32;
        for (to, excuses) in moves {
            let own = self.add_label(label, Effect { serves: Vec::new(), excuses });
            self.moves.push((to, own));
        }
        Ok(start..self.moves.len() as u32)
    }

    /// The constraints of the fair actions whose `atom` is true of the recorded `label`.
    fn fair_constraints(&self, label: u32, atom: fn(&FairAction) -> usize) -> impl Iterator<Item = u32> {
        let atoms = self.recorded.atoms(label);
        let numbered = (self.recorded.is_strong.len() as u32..).zip(self.fair);
        numbered.filter(move |(_, action)| atoms.contains(atom(action))).map(|(number, _)| number)
    }

    fn first_eventuality(&self) -> u32 {
        (self.recorded.is_strong.len() + self.fair.len()) as u32
    }

    fn add_label(&mut self, origin: u32, effect: Effect) -> u32 {
        self.effects.push(effect);
        self.origins.push(origin);
        self.origins.len() as u32 - 1
    }
}
