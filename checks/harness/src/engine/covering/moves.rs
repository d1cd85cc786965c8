//! The steps of a world in numbers. Each is computed once, and both passes share them.
//!
//! A *place* is the state of one node, with the budgets. A *move* is a step from a place. The ghost is apart from that:
//! a *view* is the ghost, with the disks if a mapping reads those. A view and a move's outputs determine the next ghost.

use super::bits;
use super::rows::Rows;
use crate::engine::erased::Erased;
use crate::engine::erased::boxed::{Action, State};
use crate::engine::expand::coverage::Coverage;
use crate::engine::signals::expansion::Expansion;
use hashbrown::HashMap;
use quorate_spec::hooks::{Covering, LocalStep, Numbering};
use quorate_spec::{Claim, Shape};
use stateright::Model;
use std::ops::Range;

/// A state takes at most this many echoes at once. Echoes whose messages keep growing would have no end.
const MAX_ECHOES: usize = 1_000;

pub(super) struct Move {
    pub(super) step: LocalStep<Action>,
    /// The index of its kind in [`Moves::kinds`].
    pub(super) kind: usize,
    /// Whether the model itself has taken it: out of the custom bound, and within that.
    was_taken: [bool; 2],
}

struct Place {
    /// The moves that need no message.
    own: Range<u32>,
    /// The messages whose deliveries are known.
    tried: Vec<u32>,
    /// Each message that has an effect, with a move that delivers it.
    deliveries: Vec<(u32, u32)>,
    /// Those of them that send, and keep the node and the budgets.
    echoes: Vec<(u32, u32)>,
}

/// What a view makes of some outputs.
pub(super) struct Observed {
    pub(super) ghost: u32,
    /// By pass: whether it has evaluated the claim on outputs.
    pub(super) is_judged: [bool; 2],
}

pub(super) struct Moves<'a, 'm> {
    pub(super) model: &'a Erased<'m>,
    pub(super) claims: &'a [Claim<Erased<'m>>],
    pub(super) numbering: Box<dyn Numbering<State, Action> + 'a>,
    /// The index of the claim on outputs, if that is the only claim on steps.
    pub(super) claim_on_outputs: Option<usize>,
    /// Whether a claim must see every step.
    pub(super) judges_every_step: bool,
    reads_disks: bool,
    /// The kinds of step. Its counts stay 0.
    pub(super) kinds: Coverage,
    moves: Vec<Move>,
    places: Vec<Place>,
    place_ids: HashMap<(u32, u32), u32>,
    /// By node: the messages to it.
    inboxes: Vec<Vec<u32>>,
    views: Rows,
    observed: HashMap<(u32, u32), Observed>,
    /// Whether the model has refused a step that it had offered.
    is_inconsistent: bool,
}

impl<'a, 'm> Moves<'a, 'm> {
    pub(super) fn new(
        model: &'a Erased<'m>,
        covering: Covering<'a, State, Action>,
        claims: &'a [Claim<Erased<'m>>],
    ) -> Self {
        let is_about_steps = |claim: &Claim<_>| matches!(claim.shape(), Shape::AlwaysStep(_));
        let is_on_outputs = |claim: &Claim<_>| Some(claim.id()) == covering.claim_on_outputs;
        let judges_every_step = claims.iter().any(|claim| is_about_steps(claim) && !is_on_outputs(claim));
        let claim_on_outputs = claims.iter().position(is_on_outputs).filter(|_| !judges_every_step);

        Moves {
            model,
            claims,
            numbering: covering.numbering,
            claim_on_outputs,
            judges_every_step,
            reads_disks: covering.reads_disks && claim_on_outputs.is_some(),
            kinds: Coverage::new(&model.0.kinds()),
            moves: Vec::new(),
            places: Vec::new(),
            place_ids: HashMap::new(),
            inboxes: Vec::new(),
            views: Rows::default(),
            observed: HashMap::new(),
            is_inconsistent: false,
        }
    }

    pub(super) fn is_noticed(&self) -> bool {
        self.is_inconsistent || self.numbering.is_noticed()
    }

    #[inline]
    pub(super) fn get(&self, id: u32) -> &Move {
        &self.moves[id as usize]
    }

    pub(super) fn add(&mut self, step: LocalStep<Action>) -> u32 {
        self.sort_messages(&step.sends);
        let kind = self.kinds.index(self.model.0.kind(&step.action));
        self.moves.push(Move { step, kind, was_taken: [false; 2] });
        self.moves.len() as u32 - 1
    }

    /// Takes back the move that was added last.
    pub(super) fn remove_last(&mut self, id: u32) {
        assert_eq!(id as usize + 1, self.moves.len(), "expected no later move");
        self.moves.pop();
    }

    /// Enters messages into the inboxes of their receivers.
    pub(super) fn sort_messages(&mut self, messages: &[u32]) {
        for &message in messages {
            let receiver = self.numbering.receiver(message);
            if receiver >= self.inboxes.len() {
                self.inboxes.resize(receiver + 1, Vec::new());
            }
            bits::insert_all(&mut self.inboxes[receiver], &[message]);
        }
    }

    /// Appends the moves that the node with this index can take in a state.
    #[inline]
    pub(super) fn push_enabled(&mut self, core: &[u32], node: usize, set: &[u32], enabled: &mut Vec<u32>) {
        let place = self.place(core, node, set);
        let Place { own, deliveries, .. } = &self.places[place];
        for (message, id) in deliveries {
            if bits::contains(set, *message) {
                enabled.push(*id);
            }
        }
        enabled.extend(own.clone());
    }

    /// The place of a node, with its deliveries of the messages in `set`.
    #[inline]
    fn place(&mut self, core: &[u32], node: usize, set: &[u32]) -> usize {
        let place = match self.place_ids.get(&(core[node], core[core.len() - 1])) {
            Some(place) => *place as usize,
            None => self.add_place(core, node),
        };

        let inbox = self.inboxes.get(node).map_or(&[][..], Vec::as_slice);
        let untried = bits::select(set, inbox, &self.places[place].tried);
        if !untried.is_empty() {
            self.add_deliveries(core, node, place, &untried);
        }
        place
    }

    #[inline(never)]
    fn add_place(&mut self, core: &[u32], node: usize) -> usize {
        let _expansion = Expansion::of(&());
        let first = self.moves.len() as u32;
        for step in self.numbering.local_steps(core, node) {
            self.add(step);
        }

        let own = first..self.moves.len() as u32;
        self.place_ids.insert((core[node], core[core.len() - 1]), self.places.len() as u32);
        self.places.push(Place { own, tried: Vec::new(), deliveries: Vec::new(), echoes: Vec::new() });
        self.places.len() - 1
    }

    #[inline(never)]
    fn add_deliveries(&mut self, core: &[u32], node: usize, place: usize, messages: &[u32]) {
        let _expansion = Expansion::of(&());
        for step in self.numbering.deliveries(core, messages) {
            let message = step.message.expect("expected a delivery to have its message");
            let is_echo =
                step.node == core[node] && step.budgets == core[core.len() - 1] && !step.sends.is_empty();

            let id = self.add(step);
            self.places[place].deliveries.push((message, id));
            if is_echo {
                self.places[place].echoes.push((message, id));
            }
        }
        bits::insert_all(&mut self.places[place].tried, messages);
    }

    #[inline]
    pub(super) fn view(&mut self, core: &[u32]) -> u32 {
        let [nodes @ .., ghost, _] = core else { unreachable!("a core has a ghost and budgets") };
        if !self.reads_disks {
            return *ghost;
        }

        let disks = nodes.iter().map(|node| self.numbering.disk(*node));
        let view: smallvec::SmallVec<u32, 8> = disks.chain([*ghost]).collect();
        self.views.id(&view)
    }

    /// What the view of `core` makes of `outputs`.
    #[inline]
    pub(super) fn observed(&mut self, core: &[u32], view: u32, outputs: u32) -> &mut Observed {
        self.observed.entry((view, outputs)).or_insert_with(|| {
            let _expansion = Expansion::of(&());
            Observed { ghost: self.numbering.observe(core[core.len() - 2], outputs), is_judged: [false; 2] }
        })
    }

    /// Adds to `set` all that echoes can send. `taken` gets each echo that adds a message, with the set before it.
    /// Returns `false` if it has given up after [`MAX_ECHOES`].
    #[inline]
    pub(super) fn take_echoes(
        &mut self,
        core: &[u32],
        set: &mut Vec<u32>,
        mut taken: impl FnMut(&Move, u32, &[u32]),
    ) -> bool {
        let mut count = 0;
        let mut has_grown = self.numbering.has_local_steps(core);
        while std::mem::take(&mut has_grown) {
            for node in 0..core.len() - 2 {
                let place = self.place(core, node, set);
                for index in 0..self.places[place].echoes.len() {
                    let (message, id) = self.places[place].echoes[index];
                    if bits::contains(set, message)
                        && !bits::contains_all(set, &self.get(id).step.sends)
                        && self.keeps_ghost(core, id)
                    {
                        taken(self.get(id), id, set);
                        bits::insert_all(set, &self.get(id).step.sends);
                        has_grown = true;
                        count += 1;
                    }
                }
                if count > MAX_ECHOES {
                    return false;
                }
            }
        }
        true
    }

    fn keeps_ghost(&mut self, core: &[u32], id: u32) -> bool {
        let Some(outputs) = self.get(id).step.outputs else { return true };
        let view = self.view(core);
        self.observed(core, view, outputs).ghost == core[core.len() - 2]
    }

    /// Whether the model has yet to take this move, so that it can note its effects and the steps that its bound excludes.
    #[inline]
    pub(super) fn is_first_take(&mut self, id: u32, is_within: bool) -> bool {
        !std::mem::replace(&mut self.moves[id as usize].was_taken[usize::from(is_within)], true)
    }

    /// Lets the model take a move in the probe `before`.
    pub(super) fn take(&mut self, before: &State, id: u32, is_within: bool) -> Option<State> {
        let after = self.model.next_state(before, self.get(id).step.action.clone());
        self.is_inconsistent |= after.is_some() != is_within;
        after
    }
}
