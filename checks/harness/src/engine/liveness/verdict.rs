//! Decides the liveness claims of a search from its graph.
//!
//! * A liveness claim demands its *goal* of the runs in which its *premise* has held.
//! * A step's *label* holds what fairness depends on, such as the kind and the owner of its action.
//! * A step's *effect* lists the constraints that it *serves* (they include its action) or postpones.
//! * A step is *withheld* if only a bound of the model disables it.
//! * The *table* maps the fingerprint of each state found to a numeric *id*.
//! * `keep` is the strategy that fingerprints states and queues them (`expand/representation.rs`).
//! * `subject` supplies what `Model` lacks: claims, kinds of action, faults and fairness (`subject`).
//! * A *lasso* is a counterexample: a run that ends in a fair loop.
//! * A state is *pending* if a run can be in it while the claim applies and can still be violated.

use super::components::{Components, Query};
use super::constraints::{Constraints, Effect};
use super::formula::{Answer, Judge};
use super::lasso::{self, Lasso, Step};
use super::product::Recorded;
use super::run::{Refutation, refutation_by};
use super::tableau::TooLarge;
use crate::engine::expand::representation::Keep;
use crate::engine::store::edges::{Graph, Recording};
use crate::engine::store::visited::Table;
use crate::engine::subject::Subject;
use crate::engine::subject::step_label::Label;
use crate::steps;
use crate::verdict::Limit;
use crate::verdict::{Run, Verdict};
use quorate_spec::{Claim, Fairness, Kind, Liveness};
use stateright::Model;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// The limit of a liveness claim whose search has no usable graph.
pub(in crate::engine) const UNRECORDED: &str = "a reduction that does not preserve cycles";

/// A search that may stop early looks for lassos at this many states, and then whenever they have multiplied by
/// [`GROWTH`]. So it also finds them in an endless state space.
const FIRST_LOOK: u64 = 4_096;
const GROWTH: u64 = 4;

/// What is known of one liveness claim.
struct Entry {
    /// Its index among all claims.
    number: usize,
    form: Liveness,
    lasso: Option<Lasso>,
    /// Whether some run has to wait for the goal. If none has, no behaviour could violate the claim.
    is_awaited: bool,
    /// The kind of a fair action that a bound disables, and the number of states in which any is disabled.
    withheld: Option<(Kind, u64)>,
    /// Why a temporal formula is undecided, although it has no counterexample.
    doubt: Option<&'static str>,
}

impl Entry {
    fn note(&mut self, answer: Result<Answer, TooLarge>) {
        // As in TLA+, a formula is simply true if nothing can violate it.
        self.is_awaited = true;
        self.doubt = match answer {
            Ok(Answer::Violated(lasso)) => return self.lasso = Some(lasso),
            Ok(Answer::Holds) => None,
            Ok(Answer::NoFairRun) => {
                Some("no run within the bounds satisfies the fairness, so any property would hold")
            }
            Err(TooLarge) => Some("the formula and the fairness have too many temporal alternatives"),
        };
    }

    /// `kinds` has an item for each state in which a bound disables a fair action that matters.
    fn note_withheld(&mut self, kinds: impl Iterator<Item = Kind> + Clone) {
        self.withheld = kinds.clone().min().map(|kind| (kind, kinds.count() as u64));
    }
}

/// The graph of a search, and the results for its liveness claims.
pub(in crate::engine) struct Cycles {
    graph: Graph,
    constraints: Constraints,
    entries: Vec<Entry>,
    next_look: u64,
}

impl Cycles {
    /// Returns `None` if none of `forms`, which has one entry for each claim, is a liveness form.
    /// `initial` is the number of initial states.
    pub(in crate::engine) fn new(
        forms: &[Option<Liveness>],
        fairness: Vec<Fairness>,
        kinds: &[Kind],
        initial: u64,
    ) -> Option<Cycles> {
        let mut entries = Vec::new();
        for (number, form) in forms.iter().enumerate() {
            if let Some(form) = *form {
                entries.push(Entry {
                    number,
                    form,
                    lasso: None,
                    is_awaited: false,
                    withheld: None,
                    doubt: None,
                });
            }
        }
        if entries.is_empty() {
            return None;
        }

        Some(Cycles {
            graph: Graph::new(initial as u32, entries.len()),
            constraints: Constraints::new(fairness, kinds),
            entries,
            next_look: FIRST_LOOK,
        })
    }

    /// Adds what one thread recorded in a level.
    pub(in crate::engine) fn absorb(&mut self, recording: &mut Recording, table: &Table) {
        self.graph.absorb(recording, table.next_id());
    }

    pub(in crate::engine) fn bytes(&self) -> u64 {
        self.graph.bytes()
    }

    /// The line of the report that names the assumptions.
    pub(in crate::engine) fn line(&self) -> String {
        format!("liveness assumes {}", self.constraints.text())
    }

    /// Whether the claim with this index has a counterexample.
    pub(in crate::engine) fn is_violated(&self, number: usize) -> bool {
        self.entries.iter().any(|entry| entry.number == number && entry.lasso.is_some())
    }

    /// Looks for lassos if the search, which has found `states` states, has grown enough since the last look.
    pub(in crate::engine) fn find_lassos_if_due(&mut self, states: u64) {
        if states >= self.next_look {
            self.next_look = states.saturating_mul(GROWTH);
            self.find_lassos(false);
        }
    }

    /// Looks for a lasso for each claim that has none. A lasso among the expanded states is a real counterexample even
    /// if the search is incomplete.
    pub(in crate::engine) fn find_lassos(&mut self, is_complete: bool) {
        let graph = &self.graph;
        // Assuming fairness per owner is recorded as a mistake if no step has an owner.
        self.constraints.require_owners(graph.labels.iter().flatten());

        let effect = |label: &Option<_>| match label {
            Some(label) => self.constraints.effect(label),
            // With several threads, some label indices are unused.
            None => Effect::default(),
        };
        let effects: Vec<Effect> = graph.labels.iter().map(effect).collect();
        let withheld = withheld(graph, &effects);
        let is_strong = self.constraints.is_strong.as_slice();
        let judge = Judge::new(Recorded { graph, effects: &effects, is_strong }, self.constraints.formulas());

        for (claim, entry) in self.entries.iter_mut().enumerate() {
            if entry.lasso.is_some() {
                continue;
            }

            let form = entry.form;
            if let Liveness::Formula(conjuncts) = form {
                entry.note(judge.answer(conjuncts, is_complete));
                entry.note_withheld(withheld.iter().map(|(_, kind)| *kind));
                continue;
            }

            let query = Query { graph, effects: &effects, is_strong, claim, form };
            let is_pending = query.pending_states();
            entry.is_awaited = graph.states().any(|id| is_pending[id as usize] && !query.is_goal(id));
            entry.lasso = Components::find(query, &is_pending).map(|components| {
                lasso::build(query, &components).expect("expected a fair component to have a lasso")
            });

            // Only `eventually` is settled for good. Beyond a bound, any other claim may apply anew.
            let matters = |(id, _): &&(u32, Kind)| form != Liveness::Eventually || is_pending[*id as usize];
            entry.note_withheld(withheld.iter().filter(matters).map(|(_, kind)| *kind));
        }
    }

    /// The reason why a complete search without a lasso leaves the claim `number` bounded, and the number of states
    /// that it concerns.
    fn limit(&self, number: usize) -> Option<(Limit, u64)> {
        if self.graph.is_full {
            return Some((Limit::Other("the maximum size of the graph for liveness".to_owned()), 0));
        }
        let entry = self.entries.iter().find(|entry| entry.number == number)?;
        match entry.withheld {
            Some((kind, states)) => {
                Some((Limit::Other(format!("a bound that disables a fair step of kind {kind}")), states))
            }
            None => Some((Limit::Unevaluated(entry.doubt?.to_string()), 0)),
        }
    }
}

/// Each state in which a bound disables a fair action, with the kind of the first one.
fn withheld(graph: &Graph, effects: &[Effect]) -> Vec<(u32, Kind)> {
    if !graph.has_withheld {
        return Vec::new();
    }

    let first_withheld = |id: u32| {
        // An edge without a target was not taken, and it is fair if it serves a constraint. A deferred action
        // has such an edge too, but no bound is to blame for it.
        let edges = graph
            .edges(id)
            .filter(|edge| edge.to.is_none() && !effects[edge.label as usize].serves.is_empty());
        let label = edges
            .filter_map(|edge| graph.labels[edge.label as usize].as_ref())
            .find(|label| !label.is_deferred)?;
        Some((id, label.class.kind))
    };
    graph.states().filter_map(first_withheld).collect()
}

/// A model, with the means to recognise its states in the graph.
pub(in crate::engine) struct Replayer<'a, M, K, S> {
    pub(in crate::engine) model: &'a M,
    pub(in crate::engine) keep: &'a K,
    pub(in crate::engine) subject: S,
    pub(in crate::engine) table: &'a Table,
}

impl<M, K, S> Replayer<'_, M, K, S>
where
    M: Model<State: Clone, Action: Clone>,
    K: Keep<M>,
    S: Subject<M>,
{
    /// The verdict of the liveness claim with the index `number`. `plain` is the verdict that an invariant without a
    /// counterexample would have.
    pub(in crate::engine) fn verdict(
        &self,
        number: usize,
        claim: &Claim<M>,
        cycles: &Cycles,
        plain: Verdict<M>,
    ) -> Verdict<M> {
        // The fairness assumptions themselves are faulty: they name an unknown kind, or lack an owner.
        if let Some(why) = &cycles.constraints.mistake {
            return Verdict::Unsound { why: why.clone() };
        }

        let entry = cycles.entries.iter().find(|entry| entry.number == number);
        if let Some(lasso) = entry.and_then(|entry| entry.lasso.as_ref()) {
            return self.confirm(claim, lasso, &cycles.graph);
        }

        if !plain.is_green() {
            return plain;
        }
        // No run ever had to wait for the goal, so none could have violated the claim.
        if !entry.is_some_and(|entry| entry.is_awaited) {
            return Verdict::Vacuous;
        }
        match cycles.limit(number) {
            Some((limit, frontier)) => Verdict::Bounded { limit, frontier },
            None => plain,
        }
    }

    /// The verdict of a claim with a lasso. The lasso must violate the claim again when it is replayed in the model.
    fn confirm(&self, claim: &Claim<M>, lasso: &Lasso, graph: &Graph) -> Verdict<M> {
        let replay = || {
            let mut run = self.replay(lasso, graph)?;
            run.steps.truncate(self.refutation(claim, &run)?.length);
            Some(run)
        };
        match catch_unwind(AssertUnwindSafe(replay)) {
            Ok(Some(run)) => Verdict::Violated(run),
            Ok(None) | Err(_) => {
                let why = format!("claim {} gave a different result when its loop was replayed", claim.id());
                Verdict::Unsound { why }
            }
        }
    }

    pub(in crate::engine) fn refutation(&self, claim: &Claim<M>, run: &Run<M>) -> Option<Refutation> {
        let fingerprint = |state: &M::State| self.keep.fingerprint(self.model, state);
        refutation_by(self.model, self.subject, claim, (&run.init, &run.steps), &fingerprint)
    }

    /// Whether only a fault can change `state`.
    pub(in crate::engine) fn is_end(&self, state: &M::State) -> bool {
        let Replayer { model, keep, subject, .. } = *self;
        let is_same = |next| keep.fingerprint(model, &next) == keep.fingerprint(model, state);
        steps::offers(model, state).into_iter().all(|action| {
            subject.is_fault(model, &action) || model.next_state(state, action).is_none_or(is_same)
        })
    }

    /// Takes the steps of `lasso` in the model.
    fn replay(&self, lasso: &Lasso, graph: &Graph) -> Option<Run<M>> {
        let Replayer { model, table, .. } = *self;
        let has_id = |state: &M::State, id: u32| table.find(self.keep.fingerprint(model, state)) == Some(id);
        let (_, init) = steps::initial(model).into_iter().find(|(_, state)| has_id(state, lasso.init))?;
        let mut run = Run { init, steps: Vec::new() };

        for Step { label, to } in &lasso.steps {
            let state = run.last();
            let label = graph.labels[*label as usize].as_ref()?;
            // The graph stores no actions, so find one with the recorded target and label.
            let step = steps::offers(model, state).into_iter().find_map(|action| {
                let next = steps::take(model, state, action.clone()).filter(|next| has_id(next, *to))?;
                // The atoms follow from the two states.
                let own = Label { atoms: label.atoms.clone(), ..self.subject.label(model, state, &action) };
                (own == *label).then_some((action, next))
            })?;
            run.steps.push(step);
        }
        Some(run)
    }
}
