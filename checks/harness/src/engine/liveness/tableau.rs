//! [`Tableau`]: an automaton that accepts the runs of which a formula is true.
//!
//! A state of the automaton is a set of *obligations*: formulas that the rest of the run must satisfy. A move reads the
//! atoms of one step. It either meets an obligation `<>F` or *postpones* it, and a run is accepted if it postpones none
//! forever (Couvreur, *On-the-fly verification of linear temporal logic*, 1999).
//!
//! Moves are computed only for the sets of atoms that occur in the graph. So a choice that the step decides, such as
//! whether `<>P` is met now, makes no alternative, and most automata have two or three states.

use hashbrown::HashMap;
use quorate_spec::temporal::{Atoms, Temporal};
use std::collections::BTreeSet;

/// The most states of an automaton, and the most moves of one state on one step.
const MAX_STATES: usize = 4_096;
const MAX_MOVES: usize = 1_024;

/// The automaton, or its product with the graph, has outgrown a limit.
#[derive(Clone, Copy, Debug)]
pub(super) struct TooLarge;

/// `formula`, or else its negation, in a form in which only atoms are negated.
pub(super) fn normal(formula: &Temporal, is_negated: bool) -> Temporal {
    let junction = |is_conjunction: bool, parts: &[Temporal]| {
        let mut flat = Vec::new();
        for part in parts {
            match normal(part, is_negated) {
                Temporal::And(inner) if is_conjunction => flat.extend(inner),
                Temporal::Or(inner) if !is_conjunction => flat.extend(inner),
                other => flat.push(other),
            }
        }
        match <[Temporal; 1]>::try_from(flat) {
            Ok([only]) => only,
            Err(flat) if is_conjunction => Temporal::And(flat),
            Err(flat) => Temporal::Or(flat),
        }
    };

    match (formula, is_negated) {
        (Temporal::Atom(_) | Temporal::Fair(_), false) => formula.clone(),
        (Temporal::Atom(_), true) => formula.clone().negated(),
        (Temporal::Fair(action), true) => normal(&action.definition(), true),
        (Temporal::Not(inner), _) => normal(inner, !is_negated),
        (Temporal::And(parts), _) => junction(!is_negated, parts),
        (Temporal::Or(parts), _) => junction(is_negated, parts),
        (Temporal::Always(inner), false) | (Temporal::Eventually(inner), true) => {
            normal(inner, is_negated).always()
        }
        (Temporal::Eventually(inner), false) | (Temporal::Always(inner), true) => {
            normal(inner, is_negated).eventually()
        }
    }
}

/// A formula whose parts are given by number. Equal parts have one number.
#[derive(Clone, PartialEq, Eq, Hash)]
enum Node {
    Literal { atom: usize, truth: bool },
    And(Vec<usize>),
    Or(Vec<usize>),
    Always(usize),
    Eventually(usize),
}

/// One way to satisfy a formula, given the first step of the run.
#[derive(Clone, Default)]
struct Way {
    obligations: BTreeSet<usize>,
    postponed: BTreeSet<usize>,
}

impl Way {
    fn demands_no_more_than(&self, other: &Way) -> bool {
        self.obligations.is_subset(&other.obligations) && self.postponed.is_subset(&other.postponed)
    }
}

pub(super) struct Move {
    pub(super) to: u32,
    /// The formulas `<>F` that it does not postpone, each by its index among [`Tableau::eventualities`].
    pub(super) meets: Vec<u32>,
}

/// Its first state is 0.
#[derive(Default)]
pub(super) struct Tableau {
    nodes: Vec<Node>,
    node_numbers: HashMap<Node, usize>,
    /// The atoms that the formula reads.
    atoms: BTreeSet<usize>,
    eventualities: Vec<usize>,
    states: Vec<BTreeSet<usize>>,
    state_numbers: HashMap<BTreeSet<usize>, u32>,
    moves: HashMap<(u32, Atoms), Vec<Move>>,
}

impl Tableau {
    /// The automaton of a conjunction of [`normal`] formulas.
    pub(super) fn new(conjuncts: &[&Temporal]) -> Tableau {
        let mut tableau = Tableau::default();
        let first = BTreeSet::from_iter(tableau.add_conjuncts(conjuncts));
        tableau.state_numbers.insert(first.clone(), 0);
        tableau.states.push(first);
        tableau
    }

    /// The number of formulas `<>F`.
    pub(super) fn eventualities(&self) -> usize {
        self.eventualities.len()
    }

    /// Whether no obligation is left in `state`, so that it does not matter how the run goes on.
    pub(super) fn is_satisfied(&self, state: u32) -> bool {
        self.states[state as usize].is_empty()
    }

    /// Whether every accepted run comes to a state that [is satisfied](Tableau::is_satisfied).
    pub(super) fn is_finite(&self) -> bool {
        !self.nodes.iter().any(|node| matches!(node, Node::Always(_)))
    }

    /// The moves from `state` over a step of which the atoms `step` are true.
    pub(super) fn moves(&mut self, state: u32, step: &Atoms) -> Result<&[Move], TooLarge> {
        let mut read = Atoms::default();
        for atom in self.atoms.iter().filter(|atom| step.contains(**atom)) {
            read.insert(*atom);
        }

        let key = (state, read);
        if !self.moves.contains_key(&key) {
            let ways = self.ways_of_all(self.states[state as usize].iter().copied(), step)?;
            let moves = ways.into_iter().map(|way| self.move_of(way)).collect::<Result<_, _>>()?;
            self.moves.insert(key.clone(), moves);
        }
        Ok(&self.moves[&key])
    }

    fn move_of(&mut self, Way { obligations, postponed }: Way) -> Result<Move, TooLarge> {
        let to = *self.state_numbers.entry(obligations).or_insert_with_key(|obligations| {
            self.states.push(obligations.clone());
            self.states.len() as u32 - 1
        });
        if self.states.len() > MAX_STATES {
            return Err(TooLarge);
        }

        let met = (0..).zip(&self.eventualities).filter(|(_, node)| !postponed.contains(node));
        Ok(Move { to, meets: met.map(|(index, _)| index).collect() })
    }

    fn ways(&self, node: usize, step: &Atoms) -> Result<Vec<Way>, TooLarge> {
        match &self.nodes[node] {
            Node::Literal { atom, truth } => {
                Ok(if step.contains(*atom) == *truth { vec![Way::default()] } else { Vec::new() })
            }
            Node::And(parts) => self.ways_of_all(parts.iter().copied(), step),
            Node::Or(parts) => {
                let mut ways = Vec::new();
                for part in parts {
                    for way in self.ways(*part, step)? {
                        add_way(&mut ways, way)?;
                    }
                }
                Ok(ways)
            }
            Node::Always(inner) => {
                let mut ways = self.ways(*inner, step)?;
                for way in &mut ways {
                    // `[]F` implies `F`. Without this, each `[]<>P` would double the number of states.
                    way.obligations.remove(inner);
                    way.obligations.insert(node);
                }
                Ok(ways)
            }
            Node::Eventually(inner) => {
                let mut ways = self.ways(*inner, step)?;
                add_way(&mut ways, Way { obligations: [node].into(), postponed: [node].into() })?;
                Ok(ways)
            }
        }
    }

    fn ways_of_all(&self, nodes: impl Iterator<Item = usize>, step: &Atoms) -> Result<Vec<Way>, TooLarge> {
        let mut ways = vec![Way::default()];
        for node in nodes {
            let earlier = std::mem::take(&mut ways);
            for own in self.ways(node, step)? {
                for other in &earlier {
                    let obligations = &own.obligations | &other.obligations;
                    add_way(&mut ways, Way { obligations, postponed: &own.postponed | &other.postponed })?;
                }
            }
        }
        Ok(ways)
    }

    fn add(&mut self, formula: &Temporal) -> usize {
        let node = match formula {
            Temporal::Atom(atom) => Node::Literal { atom: *atom, truth: true },
            Temporal::Not(inner) => {
                let Temporal::Atom(atom) = **inner else { unreachable!("expected a normal formula") };
                Node::Literal { atom, truth: false }
            }
            Temporal::And(parts) => Node::And(self.add_conjuncts(&Vec::from_iter(parts))),
            Temporal::Or(parts) => Node::Or(parts.iter().map(|part| self.add(part)).collect()),
            Temporal::Always(inner) => Node::Always(self.add(inner)),
            Temporal::Eventually(inner) => Node::Eventually(self.add(inner)),
            Temporal::Fair(action) => return self.add(&action.definition()),
        };

        *self.node_numbers.entry(node).or_insert_with_key(|node| {
            match node {
                Node::Literal { atom, .. } => self.atoms.extend([atom]),
                Node::Eventually(_) => self.eventualities.push(self.nodes.len()),
                _ => {}
            }
            self.nodes.push(node.clone());
            self.nodes.len() - 1
        })
    }

    /// Joins all conjuncts `<>[]F` into one. The automaton would otherwise guess when each of them begins.
    fn add_conjuncts(&mut self, conjuncts: &[&Temporal]) -> Vec<usize> {
        let mut nodes = Vec::new();
        let mut lasting = Vec::new();
        for conjunct in conjuncts {
            if let Temporal::Eventually(inner) = conjunct
                && let Temporal::Always(body) = &**inner
            {
                lasting.push(Temporal::clone(body));
            } else {
                nodes.push(self.add(conjunct));
            }
        }
        if !lasting.is_empty() {
            nodes.push(self.add(&Temporal::And(lasting).always().eventually()));
        }
        nodes
    }
}

/// Keeps only the ways that no other way improves on.
fn add_way(ways: &mut Vec<Way>, way: Way) -> Result<(), TooLarge> {
    if !ways.iter().any(|known| known.demands_no_more_than(&way)) {
        ways.retain(|known| !way.demands_no_more_than(known));
        ways.push(way);
    }
    if ways.len() > MAX_MOVES { Err(TooLarge) } else { Ok(()) }
}
