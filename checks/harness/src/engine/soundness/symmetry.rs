//! Searches one state per symmetry class (orbit).
//!
//! If a permutation of interchangeable parts turns one state into another, the search expands only one of the two. It
//! identifies states by the fingerprint of a canonical form, but stores the original states, so every run in a report
//! is a run of the model with its own ids.
//!
//! This is sound only if permuted states have permuted successors, and if claims have the same value in both.
//! To check this, each new state is compared with its images (its permuted copies). A difference becomes a
//! line in [`Report::asymmetries`](crate::engine::Report::asymmetries), and the report fails. Actions cannot be
//! permuted, so step claims are compared per class of successors.
//!
//! A canonical form may also merge too much. So a sample of the states in an already known class is compared with
//! the first state of that class. The comparison covers the value of every claim, and the set of successor classes
//! with the values of the step claims on the way there. The two states may still differ further ahead, so the
//! sampled state must also be a permutation of the first: an image of it, an image of an image, and so on.
//!
//! * A `Truth` is a claim's value in one state or step. `Silent` means that the claim was not triggered.
//! * A *move* is a step, reduced to what permutations preserve. A state's *facts* summarise its claims and
//!   moves.
//! * Two states are *merged* if they have the same canonical form.

use crate::engine::expand::Buffers;
use crate::engine::expand::representation::{Flaws, Keep};
use crate::engine::hash_audit::sample::{Store, lock};
use crate::engine::subject::{BySpec, Subject};
use crate::steps::fingerprint::fingerprint;
use quorate_spec::{Claim, Shape, Spec, Truth};
use stateright::Model;
use std::collections::BTreeSet;
use std::collections::VecDeque;
use std::hash::Hash;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};

/// The maximum number of orbit members that are compared, unless a state has more direct images.
const MAX_MEMBERS: usize = 24;
/// The maximum number of orbit members that are listed in order to find a merged state among them: 5!.
const MAX_CLOSURE: usize = 120;
/// The maximum number of images that one search computes in order to find merged states.
const MAX_IMAGES: usize = 200_000;
/// The maximum number of differences recorded.
const MAX_LINES: usize = 20;

/// A symmetry of a model: describes which components of its state, such as replicas, are interchangeable.
pub struct Symmetry<M: Model, C> {
    /// Computes the canonical form of a state. Two states may have the same form only if one is a permutation
    /// of the other. Ideally all permutations of a state have the same form; if not, the search is still sound,
    /// but larger. Compute the form by sorting the interchangeable components, not by trying all permutations.
    pub canonical: fn(&M, &M::State) -> C,
    /// Returns the images (permuted copies) of a state under a set of permutations that generates the symmetry
    /// group. Include every swap of two components, not only swaps of neighbours, or an asymmetric claim about
    /// a distant component could be missed. A state is compared with all of these images, and with images of
    /// images up to 24 states in total.
    pub images: fn(&M, &M::State) -> Vec<M::State>,
}

/// Identifies states by canonical form.
pub(crate) struct Quotient<'a, M: Model, C> {
    model: &'a M,
    claims: Vec<Claim<M>>,
    symmetry: &'a Symmetry<M, C>,
    /// Whether permutations of one state may have different canonical forms. If so, the successors of two merged
    /// states may have different forms too, and are compared by the values of their claims.
    has_ties: bool,
    is_fault: fn(&M, &M::Action) -> bool,
    asymmetries: Mutex<BTreeSet<String>>,
    classes: Mutex<Store<(Facts, M::State)>>,
    pair: Mutex<Option<(M::State, M::State)>>,
    /// Two merged states that behave alike for one step, but are not permutations of each other.
    unrelated: Mutex<Option<(M::State, M::State)>>,
    /// The number of images computed in order to find merged states.
    images: AtomicUsize,
    /// Whether a limit left it open if a merged state is a permutation.
    is_unconfirmed: AtomicBool,
}

/// The observable behaviour of a state. It must be equal for all states with the same canonical form.
#[derive(PartialEq)]
struct Facts {
    /// The value of each claim in the state.
    truths: Vec<Truth>,
    /// A hash of the successors' symmetry classes, and of the values of the step claims on the steps to them.
    successors: u128,
}

/// The effect of a step, in a form that permutations do not change.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Move {
    /// The symmetry class of the successor; `None` if the successor is outside the model's boundary.
    class: Option<u128>,
    /// The value of each claim over the step; empty if the successor is outside the model's boundary.
    truths: Vec<u8>,
    is_fault: bool,
}

/// The symmetry class of each step's successor. If `claim` is an index, each class is paired with the value of
/// that claim over the step.
fn successors(moves: &[Move], claim: Option<usize>) -> Vec<(u128, Option<u8>)> {
    let reached = |step: &Move| Some((step.class?, claim.map(|index| step.truths[index])));
    let mut all: Vec<_> = moves.iter().filter_map(reached).collect();
    all.sort_unstable();
    all
}

impl<'a, M: Model, C: Hash> Quotient<'a, M, C>
where
    M::State: Clone + Eq,
    M::Action: Clone,
{
    pub(crate) fn new(model: &'a M, symmetry: &'a Symmetry<M, C>, has_ties: bool) -> Self
    where
        M: Spec,
    {
        Quotient {
            model,
            claims: BySpec.claims(model),
            symmetry,
            has_ties,
            is_fault: M::is_fault,
            asymmetries: Mutex::default(),
            classes: Mutex::default(),
            pair: Mutex::default(),
            unrelated: Mutex::default(),
            images: AtomicUsize::new(0),
            is_unconfirmed: AtomicBool::new(false),
        }
    }

    fn canonical_hash(&self, state: &M::State) -> u128 {
        fingerprint(&(self.symmetry.canonical)(self.model, state))
    }

    /// The value by which a successor is compared: the hash of its canonical form or, if symmetric
    /// states may have different forms (`has_ties`), the hash of its claims' values.
    fn class(&self, state: &M::State) -> u128 {
        if !self.has_ties {
            return self.canonical_hash(state);
        }
        let truths: Vec<u8> =
            self.claims.iter().map(|claim| claim.at_state(self.model, state) as u8).collect();
        fingerprint(&truths)
    }

    /// The steps from a state, sorted by the class of their successor.
    fn moves(&self, state: &M::State) -> Vec<Move> {
        let mut actions = Vec::new();
        let mut moves = Vec::new();
        self.model.actions(state, &mut actions);
        for action in actions {
            let Some(next) = self.model.next_state(state, action.clone()) else { continue };
            // Like a fault, a self-loop does not keep a state from being terminal.
            let is_fault = (self.is_fault)(self.model, &action) || next == *state;
            if self.model.within_boundary(&next) {
                let truth_of = |claim: &Claim<M>| claim.over_step(self.model, state, &action, &next) as u8;
                let truths = self.claims.iter().map(truth_of).collect();
                moves.push(Move { class: Some(self.class(&next)), truths, is_fault });
            } else {
                moves.push(Move { class: None, truths: Vec::new(), is_fault });
            }
        }

        moves.sort_unstable();
        moves
    }

    /// Lists `state`, all of its images, and images of images up to [`MAX_MEMBERS`] states.
    fn orbit_members(&self, state: &M::State) -> Vec<M::State> {
        let mut members = vec![state.clone()];
        let mut next = 0;
        while next < members.len() && members.len() < MAX_MEMBERS {
            for image in (self.symmetry.images)(self.model, &members[next]) {
                // Member 0 is `state`, whose direct images are exempt from the limit.
                if (next == 0 || members.len() < MAX_MEMBERS) && !members.contains(&image) {
                    members.push(image);
                }
            }
            next += 1;
        }
        members
    }

    /// Compares a state with its permuted copies, and records an asymmetry for each difference in
    /// claims or successors.
    fn compare(&self, state: &M::State) {
        let members = self.orbit_members(state);
        if members.len() == 1 {
            return;
        }

        let hash = self.canonical_hash(state);
        let moves = self.moves(state);
        for member in &members[1..] {
            // Steps are compared only if the search merges the two states.
            let is_merged = self.canonical_hash(member) == hash;
            let mut differing_moves = is_merged.then(|| self.moves(member)).filter(|other| *other != moves);
            // With `None`, only the successors' classes are compared, without the value of any claim.
            if let Some(other) = &differing_moves
                && successors(other, None) != successors(&moves, None)
            {
                self.note("symmetric states have different successors".to_owned());
                // Steps to different successors would differ for every claim.
                differing_moves = None;
            }

            for (index, claim) in self.claims.iter().enumerate() {
                if differs(self.model, claim, state, member) {
                    self.note(format!("{}: symmetric states give different results", claim.id()));
                }
                if let Some(other) = &differing_moves
                    && successors(other, Some(index)) != successors(&moves, Some(index))
                {
                    self.note(format!("{}: symmetric steps give different results", claim.id()));
                }
            }
        }
    }

    /// Summarises what all states with the same canonical form must share: the values of the
    /// claims, and the classes of the successors.
    fn facts(&self, state: &M::State) -> Facts {
        let moves = self.moves(state);
        let is_end = moves.iter().all(|step| step.is_fault);
        let mut successors: Vec<_> =
            moves.iter().filter_map(|step| Some((step.class?, &step.truths))).collect();
        // Deduplicate: the number of steps that lead to a class does not affect what is reachable.
        successors.dedup();

        let truth = |claim: &Claim<M>| match claim.shape() {
            Shape::AtEnd(_) if is_end => claim.at_end(self.model, state),
            _ => claim.at_state(self.model, state),
        };
        Facts {
            truths: self.claims.iter().map(truth).collect(),
            successors: fingerprint(&(is_end, successors)),
        }
    }

    /// Compares a state with the first state that the search found in the same symmetry class.
    fn compare_with_first(&self, hash: u128, state: &M::State) {
        let mut classes = lock(&self.classes);
        let Some((facts, first)) = classes.get(hash) else {
            classes.put(hash, (self.facts(state), state.clone()));
            return;
        };
        if first == state {
            return;
        }

        let state_facts = self.facts(state);
        if state_facts == *facts {
            // The states agree for one step. Only a permutation between them ensures that they agree further
            // on.
            match self.is_permutation(first, state) {
                Some(true) => {}
                Some(false) => {
                    lock(&self.unrelated).get_or_insert_with(|| (first.clone(), state.clone()));
                }
                None => self.is_unconfirmed.store(true, Relaxed),
            }
            return;
        }

        for (claim, (one, other)) in self.claims.iter().zip(facts.truths.iter().zip(&state_facts.truths)) {
            if one != other {
                self.note(format!(
                    "{}: the canonical form merges states in which the claim differs",
                    claim.id()
                ));
            }
        }

        if state_facts.successors != facts.successors {
            self.note("the canonical form merges states that have different successors".to_owned());
        }
        // Keep the first wrongly merged pair as the report's example.
        lock(&self.pair).get_or_insert_with(|| (first.clone(), state.clone()));
    }

    /// Whether repeated images of `first` lead to `state`; `None` if a limit cuts the search, or no images are given.
    fn is_permutation(&self, first: &M::State, state: &M::State) -> Option<bool> {
        let mut members = vec![first.clone()];
        let mut next = 0;
        while next < members.len() {
            if members.len() > MAX_CLOSURE || self.images.load(Relaxed) >= MAX_IMAGES {
                return None;
            }

            let images = (self.symmetry.images)(self.model, &members[next]);
            self.images.fetch_add(images.len(), Relaxed);
            if images.is_empty() {
                return None;
            }
            if images.contains(state) {
                return Some(true);
            }

            for image in images {
                if members.len() <= MAX_CLOSURE && !members.contains(&image) {
                    members.push(image);
                }
            }
            next += 1;
        }
        Some(false)
    }

    /// Records an asymmetry for the report.
    fn note(&self, line: String) {
        let mut lines = lock(&self.asymmetries);
        lines.insert(line);
        if lines.len() > MAX_LINES {
            lines.pop_last();
        }
    }
}

/// Whether a state claim has different values in the two states.
fn differs<M: Model>(model: &M, claim: &Claim<M>, one: &M::State, other: &M::State) -> bool {
    let (Shape::Always(holds) | Shape::AtEnd(holds) | Shape::Sometimes(holds)) = claim.shape() else {
        return false;
    };
    let value = |state| claim.triggered_at(model, state).then(|| holds.holds(model, state));
    value(one) != value(other)
}

impl<M, C> Keep<M> for Quotient<'_, M, C>
where
    M: Model + Sync,
    M::State: Clone + Eq + Send,
    M::Action: Clone,
    C: Hash,
{
    type Queue = VecDeque<M::State>;

    fn is_same(one: &M::State, other: &M::State) -> bool {
        one == other
    }

    #[inline]
    fn fingerprint(&self, _: &M, state: &M::State) -> u128 {
        self.canonical_hash(state)
    }

    fn keep(&self, state: M::State) -> M::State {
        self.compare(&state);
        state
    }

    fn is_exact(&self) -> bool {
        false
    }

    /// Rebuilds the state at the end of `path`, tests its symmetry and queues it. Returns the hash
    /// of its canonical form.
    fn follow(
        &self,
        model: &M,
        depth: usize,
        path: &[u32],
        buffers: &mut Buffers<M>,
        queue: &mut Self::Queue,
    ) -> Option<u128> {
        let state = buffers.ancestors.follow(model, depth, path)?;
        let hash = self.canonical_hash(&state);
        queue.push_back(self.keep(state));
        Some(hash)
    }

    fn is_quotient(&self) -> bool {
        true
    }

    fn compare_sampled(&self, _: &M, hash: u128, state: &M::State) {
        self.compare_with_first(hash, state);
    }

    /// Returns the evidence that the symmetry is unsound, and clears the sample for the next
    /// search.
    fn take_flaws(&self) -> Flaws<M> {
        lock(&self.classes).clear();
        self.images.store(0, Relaxed);

        // Two states that behave differently are the better example, if there are any.
        let pair = lock(&self.pair).take();
        let unrelated = lock(&self.unrelated).take();
        if pair.is_none() && unrelated.is_some() {
            self.note("the canonical form merges states that no permutation in `images` relates".to_owned());
        }

        let unconfirmed = "symmetry: some merged states were not confirmed to be permutations of each other, \
                           because the orbits are too large or too many to list, or `images` is empty";
        Flaws {
            note: self.is_unconfirmed.swap(false, Relaxed).then_some(unconfirmed),
            merged: std::mem::take(&mut *lock(&self.asymmetries)).into_iter().collect(),
            pair: pair.or(unrelated),
            ..Flaws::default()
        }
    }
}
