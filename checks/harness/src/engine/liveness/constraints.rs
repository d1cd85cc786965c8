//! Splits fairness assumptions into constraints. A *fairness constraint* is one assumption for one owner: "node 2 keeps sending".

use crate::engine::subject::step_label::{Class, Label};
use hashbrown::HashMap;
use quorate_spec::temporal::Temporal;
use quorate_spec::{Fairness, Kind};

/// The constraints that a step concerns, by number.
#[derive(Clone, Default)]
pub(super) struct Effect {
    /// The constraints that include its action. They are enabled where the step is, and taking it fulfils them.
    pub(super) serves: Vec<u32>,
    /// The constraints that it postpones. That fulfils them too, even if the step leaves the state unchanged.
    pub(super) excuses: Vec<u32>,
}

impl Effect {
    /// The constraints that are fulfilled by taking the step.
    pub(super) fn fulfils(&self, changes_state: bool) -> impl Iterator<Item = u32> {
        let served: &[u32] = if changes_state { &self.serves } else { &[] };
        served.iter().chain(&self.excuses).copied()
    }
}

/// The assumptions that are in force for a model that states `stated`.
pub(crate) fn assumptions(stated: Vec<Fairness>) -> Vec<Fairness> {
    if stated.is_empty() { vec![Fairness::progress()] } else { stated }
}

/// Numbers the constraints of a model as its steps reveal them.
pub(super) struct Constraints {
    assumptions: Vec<Fairness>,
    /// The number of each constraint, by the index of its assumption and its owner.
    numbers: HashMap<(usize, Option<u64>), u32>,
    /// For each constraint: whether it is strong.
    pub(super) is_strong: Vec<bool>,
    /// The first mistake found in the assumptions, as a sentence.
    pub(super) mistake: Option<String>,
}

impl Constraints {
    /// The constraints of a model with the assumptions `stated` and these kinds of action.
    pub(super) fn new(stated: Vec<Fairness>, kinds: &[Kind]) -> Constraints {
        let mut named = stated.iter().flat_map(Fairness::kinds);
        // If the model declares no kinds, there is nothing to check the names against.
        let undeclared = named.find(|kind| !kinds.is_empty() && !kinds.contains(kind));
        let mistake = undeclared.map(|kind| {
            let all: Vec<&str> = kinds.iter().map(|kind| kind.0).collect();
            format!("fairness is assumed of the kind {kind}, but the model has only {}", all.join(", "))
        });

        Constraints {
            assumptions: assumptions(stated),
            numbers: HashMap::new(),
            is_strong: Vec::new(),
            mistake,
        }
    }

    /// The assumptions in words.
    pub(super) fn text(&self) -> String {
        self.assumptions.iter().map(Fairness::to_string).collect::<Vec<_>>().join(", ")
    }

    /// The assumptions that are temporal formulas. They make no constraints here.
    pub(super) fn formulas(&self) -> impl Iterator<Item = &Temporal> {
        self.assumptions.iter().filter_map(Fairness::formula)
    }

    /// The constraints that a step with this label serves or postpones.
    pub(super) fn effect(&mut self, label: &Label) -> Effect {
        let excuses = label.postpones.iter().flat_map(|class| self.covering(*class)).collect();
        let mut serves = self.covering(label.class);
        if label.is_deferred && serves.is_empty() {
            // No step fulfils this constraint, so a run cannot stay where it is enabled.
            serves.push(*self.numbers.entry((self.assumptions.len(), None)).or_insert_with(|| {
                self.is_strong.push(false);
                self.is_strong.len() as u32 - 1
            }));
        }
        Effect { serves, excuses }
    }

    /// The numbers of the constraints that include the actions of `class`. A constraint is numbered
    /// when it is first met. Faults belong to none, since no run is forced to take one.
    fn covering(&mut self, class: Class) -> Vec<u32> {
        let mut constraints = Vec::new();
        for (index, fairness) in self.assumptions.iter().enumerate() {
            if class.is_fault || !fairness.covers(class.kind) {
                continue;
            }
            if fairness.is_per_owner() && class.owner.is_none() {
                // "Each node keeps acting" says nothing about the actions of no node.
                if !fairness.kinds().is_empty() {
                    self.mistake.get_or_insert_with(|| ownerless(fairness, class.kind));
                }
                continue;
            }

            let owner = if fairness.is_per_owner() { class.owner } else { None };
            let number = self.numbers.entry((index, owner)).or_insert_with(|| {
                self.is_strong.push(fairness.is_strong());
                self.is_strong.len() as u32 - 1
            });
            constraints.push(*number);
        }
        constraints
    }

    /// Records a mistake if the model assumes fairness per owner without naming kinds, but none of
    /// these steps has an owner. Such an assumption would constrain nothing.
    pub(super) fn require_owners<'l>(&mut self, mut labels: impl Iterator<Item = &'l Label> + Clone) {
        let is_for_all = |fairness: &&Fairness| fairness.is_per_owner() && fairness.kinds().is_empty();
        let Some(fairness) = self.assumptions.iter().find(is_for_all) else { return };

        let is_covered = |label: &&Label| fairness.covers(label.class.kind) && !label.class.is_fault;
        // The message names the least kind, so that it does not depend on the order of the labels.
        let covered_kind = labels.clone().filter(is_covered).map(|label| label.class.kind).min();
        if let Some(kind) = covered_kind
            && labels.all(|label| label.class.owner.is_none())
        {
            self.mistake.get_or_insert_with(|| ownerless(fairness, kind));
        }
    }
}

fn ownerless(fairness: &Fairness, kind: Kind) -> String {
    format!("{fairness} is assumed, but `Spec::owner` returns `None` for an action of the kind {kind}")
}
