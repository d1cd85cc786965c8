//! Looks for a counterexample to a temporal formula in the graph of a search.
//!
//! A counterexample satisfies the model's assumptions and the negation of a conjunct. Each alternative of that negation
//! is a *case*, with a product of its own. Weak and strong fairness stay out of the automaton wherever they are plain
//! conjuncts: as constraints they cost next to nothing, but each strong one would double its states.

use super::lasso::Lasso;
use super::product::{Product, Recorded};
use super::tableau::{Tableau, TooLarge, normal};
use quorate_spec::temporal::{Conjunct, FairAction, Temporal};
use std::cell::OnceCell;

/// What the graph says of a formula.
pub(super) enum Answer {
    Violated(Lasso),
    Holds,
    /// It holds only because no run satisfies the assumptions.
    NoFairRun,
}

/// A conjunction of [`normal`] formulas.
#[derive(Clone, Default)]
struct Demands {
    fair: Vec<FairAction>,
    others: Vec<Temporal>,
}

impl Demands {
    fn add(&mut self, formula: Temporal) {
        match formula {
            Temporal::Fair(action) => self.fair.push(action),
            Temporal::And(parts) => parts.into_iter().for_each(|part| self.add(part)),
            other => self.others.push(other),
        }
    }

    fn tableau(&self) -> Tableau {
        Tableau::new(&Vec::from_iter(&self.others))
    }
}

/// Judges formulas on one graph, under one list of assumptions.
pub(super) struct Judge<'g> {
    recorded: Recorded<'g>,
    assumed: Demands,
    is_machine_closed: OnceCell<bool>,
    has_fair_run: OnceCell<Result<bool, TooLarge>>,
}

impl<'g> Judge<'g> {
    pub(super) fn new<'f>(recorded: Recorded<'g>, assumptions: impl Iterator<Item = &'f Temporal>) -> Self {
        let mut assumed = Demands::default();
        for assumption in assumptions {
            assumed.add(normal(assumption, false));
        }
        Judge { recorded, assumed, is_machine_closed: OnceCell::new(), has_fair_run: OnceCell::new() }
    }

    /// A counterexample is the shortest among those of the cases, and finite if one of them is. Whether there is a fair
    /// run is asked only if the graph `is_complete`.
    pub(super) fn answer(&self, conjuncts: &[Conjunct], is_complete: bool) -> Result<Answer, TooLarge> {
        let mut finite_runs = Vec::new();
        let mut lassos = Vec::new();
        let mut needs_fair_run = false;
        let mut is_too_large = false;

        for case in conjuncts.iter().flat_map(|conjunct| cases(&conjunct.formula)) {
            let mut demands = self.assumed.clone();
            demands.add(case);
            let tableau = demands.tableau();
            let is_about_prefixes = demands.fair.len() == self.assumed.fair.len();
            let is_finite = is_about_prefixes && tableau.is_finite() && self.is_machine_closed();
            needs_fair_run |= !is_finite;

            let Ok(product) = Product::new(self.recorded, &demands.fair, tableau) else {
                is_too_large = true;
                continue;
            };
            finite_runs
                .extend(product.finite_run().filter(|_| is_about_prefixes && self.is_machine_closed()));
            if finite_runs.is_empty() && !is_finite {
                lassos.extend(product.lasso());
            }
        }

        let runs = if finite_runs.is_empty() { lassos } else { finite_runs };
        Ok(match runs.into_iter().min_by_key(|run| run.steps.len()) {
            Some(run) => Answer::Violated(run),
            None if is_too_large => return Err(TooLarge),
            None if is_complete && needs_fair_run && !self.has_fair_run()? => Answer::NoFairRun,
            None => Answer::Holds,
        })
    }

    /// Whether the assumptions let every finite run go on fairly. That is so if they are only weak and strong fairness,
    /// and each state has a step for every fair action that it enables (Abadi and Lamport, 1994).
    fn is_machine_closed(&self) -> bool {
        let Recorded { graph, .. } = self.recorded;
        let offers_what_it_enables = |id: u32| {
            let has =
                |atom: usize| graph.edges(id).any(|edge| self.recorded.atoms(edge.label).contains(atom));
            let stutter = graph.edges(id).next().expect("expected every state to stutter");
            let enabled = self.recorded.atoms(stutter.label);
            self.assumed.fair.iter().all(|action| !enabled.contains(action.enabled) || has(action.taken))
        };
        *self
            .is_machine_closed
            .get_or_init(|| self.assumed.others.is_empty() && graph.states().all(offers_what_it_enables))
    }

    fn has_fair_run(&self) -> Result<bool, TooLarge> {
        *self.has_fair_run.get_or_init(|| {
            if !self.recorded.graph.has_withheld && self.is_machine_closed() {
                return Ok(true);
            }
            Ok(Product::new(self.recorded, &self.assumed.fair, self.assumed.tableau())?
                .components()
                .is_some())
        })
    }
}

/// The ways in which `formula` can be false.
fn cases(formula: &Temporal) -> Vec<Temporal> {
    match normal(formula, true) {
        Temporal::Or(cases) => cases,
        only => vec![only],
    }
}
