//! The inner loop of a search: expands one state.
//!
//! This file is the only part of the engine that is compiled for each model. The other parts see only
//! fingerprints and type-erased queues of states (`erased`).
//!
//! * The *table* maps the fingerprint of each state found to a numeric *id*.
//! * A state's *link* packs its parent and the index of the action taken there into one number.
//! * The *batch* holds a thread's successors until they are inserted into the table together.
//! * `subject` supplies what `Model` lacks: claims, kinds of action, faults and fairness (`subject`).
//! * A step's *label* holds what fairness depends on, such as the kind and the owner of its action.
//! * A step is *withheld* if only a bound of the model disables it.
//! * A `Visit` describes the state being expanded, and `Notes` are the records of one thread.
//! * A *stutter* is a step that the model declares to change nothing.

pub(super) mod coverage;
pub(super) mod representation;
pub(super) mod restore;
pub(super) mod retrace;
pub(super) mod tally;

use super::hash_audit::sample::{self, Rate};
use super::store::dead_ends::Steps;
use super::store::edges::Recording;
use super::store::frontier::link;
use super::store::recent::Recent;
use super::store::unstored_states::{Ancestors, Policy};
use super::store::visited::{LinkRule, Seen, Table};
use super::subject::Subject;
use super::subject::step_label::Label;
use crate::engine::signals::expansion::Judging;
use crate::steps::Same;
use quorate_spec::hooks::Previews;
use quorate_spec::{Claim, Shape};
use stateright::Model;
use std::any::Any;
use tally::{Position, Tally, Threshold};

/// The position of a state in the search, and the work to do for it.
pub(super) struct Visit<'a> {
    pub(super) at: Position,
    /// The number that this state's successors record as their parent.
    pub(super) from: u32,
    /// The states found so far, if a step to one of them needs only the fingerprint of its successor.
    pub(super) known: Option<(&'a Table, LinkRule)>,
    /// Whether the model has a step claim. If so, each action is cloned so that the claim can be evaluated.
    pub(super) has_step_claims: bool,
    /// Whether the model has an `at_end` claim. If so, successors are compared with the state to find self-loops.
    pub(super) has_end_claims: bool,
    /// Whether steps are recorded, to find the states that can reach a terminal state.
    pub(super) records_steps: bool,
    /// Whether the graph is recorded, to check liveness claims.
    pub(super) records_graph: bool,
    /// Whether to generate successors in this level. If not, only the claims are evaluated.
    pub(super) expands: bool,
    /// Whether a violation ends the expansion of this level.
    pub(super) stops_at_violation: bool,
    /// The rank at which a violation has ended the expansion of this level.
    pub(super) expands_below: &'a Threshold,
    /// Whether the state is examined again after its expansion, to test that the model is deterministic
    /// (`soundness/determinism.rs`).
    pub(super) is_reexamined: bool,
}

/// One thread's records of the steps that it takes. Independent of the model's types.
pub(super) struct Notes {
    pub(super) tally: Tally,
    /// The steps recorded in this level, if steps are recorded.
    pub(super) steps: Steps,
    /// The part of the graph that was recorded in this level, if the graph is recorded.
    pub(super) graph: Recording,
    pub(super) recent: Recent,
    pub(super) policy: Policy,
    /// The fingerprint and the parent link of each state in the batch.
    pub(super) batch: Vec<(u128, u64)>,
    /// The index of the action being taken, for the panic report.
    pub(super) current_action: Option<u32>,
    /// Whether the claims of the current state have been evaluated, and its expansion has begun.
    pub(super) is_expanding: bool,
    /// The number of successors left in the initial phase, in which every state is compared by `Eq`. Later
    /// states are only sampled.
    early: u32,
    /// The rate of that sample in this level.
    pub(super) rate: Rate,
    previews: Previews,
    /// Whether a successor that was built did not have the fingerprint of its preview.
    pub(super) has_wrong_preview: bool,
}

impl Notes {
    /// The records of the thread or process with the index `number`. Only the first has an initial phase.
    pub(super) fn new(number: usize, tally: Tally) -> Self {
        Notes {
            tally,
            steps: Steps::default(),
            graph: Recording::default(),
            recent: Recent::new(),
            policy: Policy::default(),
            batch: Vec::new(),
            current_action: None,
            is_expanding: false,
            early: if number == 0 { sample::EARLY } else { 0 },
            rate: Rate::HIGHEST,
            previews: Previews::default(),
            has_wrong_preview: false,
        }
    }

    /// Whether a state with this fingerprint belongs to the sample that is compared by `Eq`.
    #[inline]
    pub(super) fn is_sampled(&self, fingerprint: u128) -> bool {
        self.samples_all() || self.rate.selects(fingerprint)
    }

    /// Whether the initial phase lasts.
    #[inline]
    pub(super) fn samples_all(&self) -> bool {
        self.early > 0
    }

    /// Records a step whose successor is known by its preview. Returns false if the successor must be built.
    #[inline]
    fn revisit(&mut self, visit: &Visit<'_>, action: u32, fingerprint: u128) -> bool {
        let Some((table, link_rule)) = visit.known else { return false };
        let link = link(visit.from, action);
        let is_known = !self.is_sampled(fingerprint)
            && (self.recent.contains(fingerprint, link) || table.revisit(fingerprint, link, link_rule));

        if is_known && visit.records_steps {
            self.steps.step(visit.at.id, fingerprint);
        }
        is_known
    }

    /// Records a step, and adds its successor to the batch unless the successor is in the recent-state cache.
    /// Returns whether it was added.
    /// `action` is the step's index among the state's actions, and `fingerprint` identifies the successor.
    #[inline(always)]
    fn admit(&mut self, visit: &Visit<'_>, action: u32, fingerprint: u128) -> bool {
        // A search's first successors are all compared by `Eq`, to detect a faulty `Hash`. Once this
        // countdown reaches 0, only a sample is.
        self.early = self.early.saturating_sub(1);
        if visit.records_steps {
            self.steps.step(visit.at.id, fingerprint);
        }

        // `visit.at.id` and `visit.from` both name the expanded state. With several threads ids depend on
        // timing, so `from` is then the state's position in its level.
        let link = link(visit.from, action);
        // With several threads the smallest link to a state must win. So the cache lets a known state through
        // again if this link is smaller than the cached one.
        let is_admitted = !self.recent.check_and_insert(fingerprint, link);
        push_if(&mut self.batch, (fingerprint, link), is_admitted);
        is_admitted
    }
}

/// Pushes `item` if `is_wanted`. To avoid an unpredictable branch, a small item without a destructor is always
/// pushed, and is truncated away again if it is unwanted.
#[inline(always)]
fn push_if<T>(list: &mut Vec<T>, item: T, is_wanted: bool) {
    if size_of::<T>() <= 32 && !std::mem::needs_drop::<T>() {
        let length = list.len() + usize::from(is_wanted);
        list.push(item);
        list.truncate(length);
    } else if is_wanted {
        list.push(item);
    }
}

/// One thread's buffers, reused from state to state.
pub(super) struct Lists<State, Action> {
    /// The successors that wait to be inserted into the table.
    pub(super) batch: Vec<State>,
    actions: Vec<Action>,
    pub(super) ancestors: Ancestors<State, Action>,
    /// For a type-erased model: the buffers with its concrete types, which are used instead of the fields
    /// above.
    typed: Option<Box<dyn Any + Send>>,
}

/// The buffers for the model `M`.
pub(super) type Buffers<M> = Lists<<M as Model>::State, <M as Model>::Action>;

impl<State, Action> Lists<State, Action> {
    pub(super) fn new() -> Self {
        Lists { batch: Vec::new(), actions: Vec::new(), ancestors: Ancestors::new(), typed: None }
    }

    /// The buffers with the model's concrete types.
    #[inline]
    pub(super) fn typed<S: Any + Send, A: Any + Send>(&mut self) -> &mut Lists<S, A> {
        let typed = self.typed.get_or_insert_with(|| Box::new(Lists::<S, A>::new()));
        typed.downcast_mut().expect("expected the lists of this model")
    }

    /// Drains the batch, and passes each new state with its id to `keep`.
    #[inline]
    pub(super) fn keep_new(&mut self, seen: &[Seen], mut keep: impl FnMut(State, u32)) {
        let mut seen = seen.iter();
        for state in self.batch.drain(..) {
            if let Some(Seen::New(id)) = seen.next() {
                keep(state, *id);
            }
        }
    }
}

/// A model, together with its claims and its kinds of action.
pub(super) struct Rules<'a, M: Model, S> {
    pub(super) model: &'a M,
    pub(super) subject: S,
    pub(super) claims: &'a [Claim<M>],
}

impl<M: Model<Action: Clone>, S: Subject<M>> Rules<'_, M, S> {
    /// Evaluates the state claims, and expands the state if `visit` says so. `identify` returns the
    /// fingerprint of a successor. Returns whether the state must be examined a second time.
    #[inline]
    pub(super) fn visit(
        &self,
        state: &M::State,
        visit: &Visit<'_>,
        notes: &mut Notes,
        buffers: &mut Buffers<M>,
        identify: impl Fn(&Notes, &M::State) -> u128,
        is_same: Same<M::State>,
    ) -> bool {
        let judging = Judging::begin();
        let is_violated = notes.tally.state(self.model, self.claims, state, visit.at);
        drop(judging);
        if is_violated && visit.stops_at_violation {
            // Tell all threads to evaluate only the state claims in the rest of the level.
            visit.expands_below.lower(visit.at.rank);
        }
        if !visit.expands || visit.at.rank >= visit.expands_below.rank() {
            return false;
        }

        notes.is_expanding = true;
        let is_terminal = self.expand(state, visit, notes, buffers, identify, is_same);
        if is_terminal {
            // `at_end` claims are evaluated only in terminal states.
            notes.tally.end(self.model, self.claims, state, visit.at);
            if visit.records_steps {
                notes.steps.end(visit.at.id);
            }
        }

        if visit.records_graph {
            self.close_record(state, visit.at.id, notes);
        }
        visit.is_reexamined
    }

    /// The index of the label of the step that takes `action`, whose kind has the index `kind`, in `state`.
    #[inline(never)]
    fn label(&self, state: &M::State, action: &M::Action, kind: usize, graph: &mut Recording) -> u32 {
        graph.index_in_kind(kind, self.subject.label(self.model, state, action))
    }

    /// Like [`Rules::label`], with the atoms of temporal formulas. Without a `step`, it is the label of the stutter.
    #[inline(never)]
    fn label_with_atoms(
        &self,
        state: &M::State,
        step: Option<(&M::Action, &M::State)>,
        graph: &mut Recording,
    ) -> u32 {
        let Rules { model, subject, .. } = *self;
        graph.index(match step {
            Some((action, next)) => {
                Label { atoms: subject.atoms(model, state, next), ..subject.label(model, state, action) }
            }
            None => Label::stutter(subject.atoms(model, state, state)),
        })
    }

    /// Completes the graph's record of an expanded state: the steps that a bound disables, and the goals and premises
    /// of the liveness claims.
    #[inline(never)]
    fn close_record(&self, state: &M::State, id: u32, notes: &mut Notes) {
        let Notes { graph, tally, .. } = notes;
        for label in self.subject.withheld(self.model, state) {
            let label = graph.index(label);
            graph.withheld(label);
        }

        let mut liveness_index = 0;
        // Only liveness claims are recorded. Their goal is stored in the shape of an invariant.
        for (number, claim) in self.claims.iter().enumerate() {
            let (Some(_), Shape::Always(goal)) = (claim.liveness(), claim.shape()) else { continue };
            let is_premise = claim.premise_at(self.model, state);
            tally.triggers[number] += u64::from(is_premise);
            graph.claim(liveness_index, goal.holds(self.model, state), is_premise);
            liveness_index += 1;
        }
        graph.close(id);
    }

    /// Takes every step from `state` and evaluates the step claims. Returns whether the state is terminal, that
    /// is, whether only a fault can change it.
    #[inline]
    fn expand(
        &self,
        state: &M::State,
        visit: &Visit<'_>,
        notes: &mut Notes,
        buffers: &mut Buffers<M>,
        identify: impl Fn(&Notes, &M::State) -> u128,
        is_same: Same<M::State>,
    ) -> bool {
        let Rules { model, subject, claims } = *self;
        let Lists { batch, actions, .. } = buffers;
        let mut is_terminal = true;

        actions.clear();
        model.actions(state, actions);
        let has_atoms = visit.records_graph && claims.iter().any(Claim::is_formula);
        if has_atoms {
            let label = self.label_with_atoms(state, None, &mut notes.graph);
            notes.graph.stutter(label);
        }

        notes.previews.fingerprints.clear();
        if let Some((table, _)) = visit.known {
            subject.preview(model, state, actions, &mut notes.previews);
            // Prefetch the bucket of every fingerprint first, so that the memory accesses overlap.
            let fingerprints = notes.previews.fingerprints.iter().flatten();
            std::hint::black_box(fingerprints.fold(0, |sum, fingerprint| sum ^ table.touch(*fingerprint)));
        }

        for (number, action) in (0..).zip(actions.drain(..)) {
            notes.current_action = Some(number);

            // `next_state` consumes the action, so whatever depends on the action is computed first.
            let kind = notes.tally.coverage.index(subject.kind(model, &action));
            let action_copy = (visit.has_step_claims || has_atoms).then(|| action.clone());
            // The model is asked only while the answer can still change `is_terminal`.
            let is_fault = is_terminal && subject.is_fault(model, &action);
            let mut label = (visit.records_graph && !has_atoms)
                .then(|| self.label(state, &action, kind, &mut notes.graph));

            let preview = notes.previews.fingerprints.get(number as usize).copied().flatten();
            if preview.is_some_and(|fingerprint| notes.revisit(visit, number, fingerprint)) {
                is_terminal &= is_fault;
                notes.tally.transitions += 1;
                notes.tally.coverage.count(kind);
                continue;
            }

            let tally = &mut notes.tally;
            let Some(next) = model.next_state(state, action) else { continue };
            if has_atoms && let Some(action) = &action_copy {
                label = Some(self.label_with_atoms(state, Some((action, &next)), &mut notes.graph));
            }
            let is_stutter = subject.is_stutter(model, state, &next);
            if is_terminal && !is_fault && !is_stutter {
                // A self-loop leaves the state terminal. Only `at_end` claims make that comparison worth its
                // cost.
                is_terminal = visit.has_end_claims && is_same(state, &next);
            }
            if !model.within_boundary(&next) {
                tally.outside += 1;
                if let Some(label) = label {
                    notes.graph.withheld(label);
                }
                continue;
            }

            tally.transitions += 1;
            if let Some(action) = &action_copy {
                let position = Position { action: Some(number), ..visit.at };
                tally.step(model, claims, state, action, &next, position);
            }

            if is_stutter {
                if let Some(label) = label {
                    notes.graph.stutter(label);
                }
                continue;
            }

            tally.coverage.count(kind);
            let fingerprint = identify(notes, &next);
            notes.has_wrong_preview |= preview.is_some_and(|preview| preview != fingerprint);
            if let Some(label) = label {
                notes.graph.step(label, fingerprint);
            }

            // Drop an already seen state at once, so that the allocator reuses its memory while it is still
            // hot.
            let is_admitted = notes.admit(visit, number, fingerprint);
            // If the policy discards states, only the fingerprint and link are needed: the state is rebuilt
            // later.
            push_if(batch, next, is_admitted & !notes.policy.discards);
        }

        notes.current_action = None;
        is_terminal
    }
}
