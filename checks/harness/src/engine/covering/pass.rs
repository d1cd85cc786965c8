//! One pass over the states, in one order. The parent module defines the terms.

use super::bits;
use super::moves::{Move, Moves};
use super::rows::Rows;
use crate::engine::erased::boxed::{Action, State};
use crate::engine::expand::coverage::Coverage;
use crate::engine::signals::expansion::{Expansion, Judging};
use crate::user_code::guard::quietly;
use quorate_spec::hooks::LocalStep;
use quorate_spec::{Shape, Truth};
use stateright::Model;
use std::collections::{BTreeMap, VecDeque};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Order {
    Greedy,
    BreadthFirst,
}

/// How a state was reached.
#[derive(Clone, Copy)]
pub(super) struct Link {
    /// The state before it, or [`NONE`].
    pub(super) parent: u32,
    /// The move from there, or else the index among the initial states.
    pub(super) step: u32,
}

/// No state. The ids of states begin above the other notes of a core.
pub(super) const NONE: u32 = 0;

// The note of a core is its newest maximal state, or `NONE` if it is new, or one of these.
const OUTSIDE_BOUND: u32 = 1;
const WITHIN_BOUND: u32 = 2;
const FIRST_STATE: u32 = 3;

#[derive(Clone, Copy)]
pub(super) struct Kept {
    pub(super) core: u32,
    set: u32,
    /// The next maximal state with this core.
    next: u32,
    pub(super) link: Link,
    depth: u32,
    /// Whether a later state has made it needless to expand this one.
    is_covered: bool,
}

/// The state that is being expanded.
#[derive(Default)]
struct Origin {
    id: u32,
    core_id: u32,
    set_id: u32,
    depth: u32,
    core: Vec<u32>,
    set: Vec<u32>,
}

pub(super) struct Pass {
    pub(super) order: Order,
    pub(super) cores: Rows,
    sets: Rows,
    states: Vec<Kept>,
    queue: BTreeMap<(u32, u32), VecDeque<u32>>,
    has_begun: bool,
    /// Whether a state has had too many echoes to take them all. The pass ends there.
    has_given_up: bool,
    /// The cores outside the custom bound that have states.
    pub(super) begun_outside: Vec<u32>,

    pub(super) transitions: u64,
    /// The number of states by the length of the run that has found them.
    pub(super) levels: Vec<u64>,
    pub(super) coverage: Coverage,
    /// The kinds of the steps that only sent what was in flight already.
    resent: Coverage,
    triggers: Vec<u64>,
    /// By claim: the first state or step that has violated or reached it.
    pub(super) findings: Vec<Option<Link>>,
    /// The state or the step that is being examined, and the message if that has panicked.
    current: Link,
    pub(super) panic: Option<(Link, String)>,

    // Buffers.
    origin: Origin,
    enabled: Vec<u32>,
    next_core: Vec<u32>,
    next_set: Vec<u32>,
}

impl Pass {
    pub(super) fn new(order: Order, moves: &Moves<'_, '_>) -> Self {
        Pass {
            order,
            cores: Rows::default(),
            sets: Rows::default(),
            states: Vec::new(),
            queue: BTreeMap::new(),
            has_begun: false,
            has_given_up: false,
            begun_outside: Vec::new(),
            transitions: 0,
            levels: Vec::new(),
            coverage: moves.kinds.clone(),
            resent: moves.kinds.clone(),
            triggers: vec![0; moves.claims.len()],
            findings: vec![None; moves.claims.len()],
            current: Link { parent: NONE, step: 0 },
            panic: None,
            origin: Origin::default(),
            enabled: Vec::new(),
            next_core: Vec::new(),
            next_set: Vec::new(),
        }
    }

    #[inline]
    pub(super) fn state(&self, id: u32) -> &Kept {
        &self.states[(id - FIRST_STATE) as usize]
    }

    #[inline]
    fn state_mut(&mut self, id: u32) -> &mut Kept {
        &mut self.states[(id - FIRST_STATE) as usize]
    }

    pub(super) fn found(&self) -> u64 {
        self.states.len() as u64
    }

    pub(super) fn open(&self) -> u64 {
        self.queue.values().map(|states| states.len() as u64).sum()
    }

    pub(super) fn bytes(&self) -> u64 {
        self.cores.bytes() + self.sets.bytes() + size_of_val(&self.states[..]) as u64
    }

    pub(super) fn is_complete(&self) -> bool {
        self.has_begun && self.queue.is_empty() && self.panic.is_none()
    }

    pub(super) fn can_go_on(&self, max_states: u64) -> bool {
        !self.is_complete() && !self.has_given_up && self.panic.is_none() && self.found() < max_states
    }

    pub(super) fn has_decided(&self, claim: usize) -> bool {
        self.findings[claim].is_some()
    }

    /// The claim on outputs holds of each step, although it is evaluated only for the distinct ones.
    pub(super) fn triggers(&self, moves: &Moves<'_, '_>) -> Vec<u64> {
        let mut triggers = self.triggers.clone();
        if let Some(claim) = moves.claim_on_outputs {
            triggers[claim] = self.transitions;
        }
        triggers
    }

    /// Whether a kind of step was never taken, although it might have been in a state with fewer messages.
    pub(super) fn has_doubtful_kind(&self) -> bool {
        let mut counts = self.coverage.counts().iter().zip(self.resent.counts());
        counts.any(|((_, taken), (_, resent))| *taken == 0 && *resent > 0)
    }

    /// Expands up to this many states.
    pub(super) fn advance(&mut self, moves: &mut Moves<'_, '_>, states: usize) {
        let outcome = quietly(|| {
            if !std::mem::replace(&mut self.has_begun, true) {
                self.begin(moves);
            }
            for _ in 0..states {
                let Some(id) = self.pop() else { break };
                self.expand(moves, id);
            }
        });
        self.panic = outcome.err().map(|message| (self.current, message));
    }

    fn begin(&mut self, moves: &mut Moves<'_, '_>) {
        let expansion = Expansion::of(&());
        let initial = moves.model.init_states();
        drop(expansion);

        for (step, state) in (0..).zip(&initial) {
            let mut core = Vec::new();
            let mut messages = Vec::new();
            moves.numbering.split(state, &mut core, &mut messages);
            moves.sort_messages(&messages);

            self.next_set.clear();
            bits::insert_all(&mut self.next_set, &messages);
            let core_id = self.cores.id(&core);
            self.note_beginning(moves, &core, core_id);
            self.offer(moves, (&core, core_id), None, Link { parent: NONE, step }, 0);
        }
    }

    fn pop(&mut self) -> Option<u32> {
        while !self.has_given_up {
            let mut first = self.queue.first_entry()?;
            let id = first.get_mut().pop_front()?;
            if first.get().is_empty() {
                first.remove();
            }
            if !self.state(id).is_covered {
                return Some(id);
            }
        }
        None
    }

    fn expand(&mut self, moves: &mut Moves<'_, '_>, id: u32) {
        let Kept { core: core_id, set: set_id, depth, link, .. } = *self.state(id);
        let mut origin = Origin { id, core_id, set_id, depth, ..std::mem::take(&mut self.origin) };
        self.cores.get(core_id).clone_into(&mut origin.core);
        self.sets.get(set_id).clone_into(&mut origin.set);

        if moves.numbering.has_local_steps(&origin.core) {
            let view = moves.view(&origin.core);
            let mut enabled = std::mem::take(&mut self.enabled);
            for node in 0..origin.core.len() - 2 {
                self.current = link;
                enabled.clear();
                moves.push_enabled(&origin.core, node, &origin.set, &mut enabled);
                for step in &enabled {
                    self.take_local(moves, &origin, view, node, *step);
                }
            }
            self.enabled = enabled;
        }

        self.current = link;
        let expansion = Expansion::of(&());
        let actions = moves.numbering.global_actions(&origin.core);
        drop(expansion);
        for action in actions {
            self.current = link;
            self.take_global(moves, &origin, action);
        }
        self.origin = origin;
    }

    #[inline]
    fn take_local(&mut self, moves: &mut Moves<'_, '_>, origin: &Origin, view: u32, node: usize, step: u32) {
        self.current = self.state(origin.id).link;
        let link = Link { parent: origin.id, step };
        let LocalStep { node: next_node, budgets, outputs, .. } = moves.get(step).step;

        let mut core = std::mem::take(&mut self.next_core);
        core.clone_from(&origin.core);
        let [.., next_ghost, next_budgets] = &mut core[..] else {
            unreachable!("a core has a ghost and budgets")
        };
        *next_budgets = budgets;
        let mut must_judge = moves.judges_every_step;
        if let Some(outputs) = outputs {
            let has_claim = moves.claim_on_outputs.is_some();
            let observed = moves.observed(&origin.core, view, outputs);
            *next_ghost = observed.ghost;
            must_judge |= has_claim && !observed.is_judged[self.order as usize];
        }
        core[node] = next_node;

        let core_id = if core == origin.core { origin.core_id } else { self.cores.id(&core) };
        let is_within = self.is_within_bound(moves, &core, core_id);
        if moves.is_first_take(step, is_within) || (is_within && must_judge) {
            self.take_in_model(moves, origin, link, is_within, must_judge);
        }

        if is_within {
            if must_judge && let Some(outputs) = outputs {
                moves.observed(&origin.core, view, outputs).is_judged[self.order as usize] = true;
            }
            self.arrive(moves, origin, (&core, core_id), link);
        }
        self.next_core = core;
    }

    #[inline]
    fn is_within_bound(&mut self, moves: &Moves<'_, '_>, core: &[u32], core_id: u32) -> bool {
        let note = self.cores.note(core_id);
        if *note == NONE {
            *note = if moves.numbering.is_within_bound(core) { WITHIN_BOUND } else { OUTSIDE_BOUND };
        }
        *note != OUTSIDE_BOUND && !self.begun_outside.contains(&core_id)
    }

    /// The bound does not apply to initial states, nor to the first starts of the nodes.
    fn note_beginning(&mut self, moves: &Moves<'_, '_>, core: &[u32], core_id: u32) {
        if moves.numbering.has_local_steps(core)
            && !moves.numbering.is_within_bound(core)
            && !self.begun_outside.contains(&core_id)
        {
            self.begun_outside.push(core_id);
        }
    }

    #[inline(never)]
    fn take_in_model(
        &mut self,
        moves: &mut Moves<'_, '_>,
        origin: &Origin,
        link: Link,
        is_within: bool,
        must_judge: bool,
    ) {
        let before = moves.numbering.probe(&origin.core, moves.get(link.step).step.message);
        let _expansion = Expansion::of(&*before.value);
        if let Some(after) = moves.take(&before, link.step, is_within).filter(|_| must_judge) {
            self.judge_step(moves, &before, &after, link);
        }
    }

    /// The model takes such a step each time, and applies its own bound.
    #[inline(never)]
    fn take_global(&mut self, moves: &mut Moves<'_, '_>, origin: &Origin, action: Action) {
        let before = moves.numbering.probe(&origin.core, None);
        let expansion = Expansion::of(&*before.value);
        let Some(after) = moves.model.next_state(&before, action.clone()) else { return };

        let mut core = Vec::new();
        let mut sends = Vec::new();
        moves.numbering.split(&after, &mut core, &mut sends);
        let step = moves.add(LocalStep { action, message: None, node: 0, budgets: 0, outputs: None, sends });
        let link = Link { parent: origin.id, step };
        self.judge_step(moves, &before, &after, link);
        drop(expansion);

        let known = self.found();
        let core_id = self.cores.id(&core);
        if !moves.numbering.has_local_steps(&origin.core) {
            self.note_beginning(moves, &core, core_id);
        }
        self.arrive(moves, origin, (&core, core_id), link);

        // No run has this move unless it has led to something new.
        let is_needed =
            self.found() > known || self.findings.iter().flatten().any(|found| found.step == step);
        if !is_needed {
            moves.remove_last(step);
        }
    }

    /// Counts a step, and offers its successor.
    #[inline]
    fn arrive(&mut self, moves: &mut Moves<'_, '_>, origin: &Origin, core: (&[u32], u32), link: Link) {
        self.transitions += 1;
        let taken = moves.get(link.step);
        let sends = &taken.step.sends;
        let keeps_set = bits::contains_all(&origin.set, sends);
        if keeps_set && core.1 == origin.core_id {
            if !sends.is_empty() {
                self.resent.count(taken.kind);
            }
            return;
        }

        self.coverage.count(taken.kind);
        self.next_set.clone_from(&origin.set);
        bits::insert_all(&mut self.next_set, sends);
        self.offer(moves, core, keeps_set.then_some(origin.set_id), link, origin.depth + 1);
    }

    /// Keeps the state with the messages `next_set`, unless a known one covers it. `set_id` is that set's, if it is known.
    #[inline]
    fn offer(
        &mut self,
        moves: &mut Moves<'_, '_>,
        (core, core_id): (&[u32], u32),
        set_id: Option<u32>,
        link: Link,
        depth: u32,
    ) {
        let first = *self.cores.note(core_id);
        let mut other = first;
        while other >= FIRST_STATE {
            let Kept { set, next, .. } = *self.state(other);
            if Some(set) == set_id || bits::is_subset(&self.next_set, self.sets.get(set)) {
                return;
            }
            other = next;
        }

        self.current = link;
        if first < FIRST_STATE {
            self.judge_core(moves, core, link);
        }
        self.keep(moves, (core, core_id), link, depth);
    }

    #[inline(never)]
    fn keep(&mut self, moves: &mut Moves<'_, '_>, (core, core_id): (&[u32], u32), link: Link, depth: u32) {
        let priority = match self.order {
            Order::BreadthFirst => (depth, 0),
            Order::Greedy => {
                if !self.has_given_up && !self.begun_outside.contains(&core_id) {
                    let count = |echo: &Move, _, _: &[u32]| self.coverage.count(echo.kind);
                    self.has_given_up = !moves.take_echoes(core, &mut self.next_set, count);
                }
                let left = moves.numbering.budget_left(core[core.len() - 1]);
                (u32::MAX - left, u32::MAX - bits::count(&self.next_set))
            }
        };

        let next = self.unlink_covered(core_id, depth);
        let id = FIRST_STATE + self.states.len() as u32;
        let set = self.sets.id(&self.next_set);
        self.states.push(Kept { core: core_id, set, next, link, depth, is_covered: false });
        *self.cores.note(core_id) = id;
        self.queue.entry(priority).or_default().push_back(id);

        if depth as usize == self.levels.len() {
            self.levels.push(0);
        }
        self.levels[depth as usize] += 1;
    }

    /// Takes the states that `next_set` covers out of the list of their core. Returns the first of the others.
    fn unlink_covered(&mut self, core_id: u32, depth: u32) -> u32 {
        let mut others = NONE;
        let mut id = *self.cores.note(core_id);
        while id >= FIRST_STATE {
            let Kept { set, next, depth: own_depth, .. } = *self.state(id);
            if bits::is_subset(self.sets.get(set), &self.next_set) {
                // A state of less depth has shorter runs.
                self.state_mut(id).is_covered = self.order == Order::Greedy || own_depth == depth;
            } else {
                self.state_mut(id).next = others;
                others = id;
            }
            id = next;
        }
        others
    }

    fn judge_core(&mut self, moves: &Moves<'_, '_>, core: &[u32], link: Link) {
        let state = moves.numbering.probe(core, None);
        let _expansion = Expansion::of(&*state.value);
        let _judging = Judging::begin();
        for (index, claim) in moves.claims.iter().enumerate() {
            let truth = claim.at_state(moves.model, &state);
            let is_goal = matches!(claim.shape(), Shape::Sometimes(_));
            self.count(index, truth, is_goal, link);
        }
    }

    fn judge_step(&mut self, moves: &Moves<'_, '_>, before: &State, after: &State, link: Link) {
        self.current = link;
        let _judging = Judging::begin();
        let action = &moves.get(link.step).step.action;
        for (index, claim) in moves.claims.iter().enumerate() {
            self.count(index, claim.over_step(moves.model, before, action, after), false, link);
        }
    }

    #[inline]
    fn count(&mut self, claim: usize, truth: Truth, is_goal: bool, link: Link) {
        if truth == Truth::Silent {
            return;
        }
        self.triggers[claim] += 1;
        if truth == Truth::Broken || is_goal {
            self.findings[claim].get_or_insert(link);
        }
    }
}
