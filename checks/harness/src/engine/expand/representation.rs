//! How states are identified, and how they enter and leave the frontier.
//!
//! * The *batch* holds a thread's successors until they are inserted into the table together.
//! * An *audit* compares every state by `Eq`. Other searches compare only a sample.
//! * While an `Expansion` guard lives, the model may answer steps from its caches.
//! * The *frontier* holds the states that wait to be expanded.
//! * A strategy is *exact* if different states never share a fingerprint.

use super::{Buffers, Notes, Rules, Visit};
use crate::engine::hash_audit::Audit;
use crate::engine::hash_audit::exact_store::Audited;
use crate::engine::hash_audit::sample::{Like, Sample};
use crate::engine::signals::expansion::Expansion;
use crate::engine::store::frontier::{Chunk, Queue};
use crate::engine::store::visited::Seen;
use crate::engine::subject::Subject;
use stateright::Model;

/// The strategy by which a search identifies states and stores them in the frontier.
pub(crate) trait Keep<M: Model>: Sync {
    /// The states of one chunk.
    type Queue: Queue<Item = M::State>;

    /// Whether two states are equal. Fingerprints cannot tell, because symmetric states share one.
    fn is_same(one: &M::State, other: &M::State) -> bool;

    /// 128 bits that identify the state. Called once for every successor that the model generates.
    fn fingerprint(&self, model: &M, state: &M::State) -> u128;

    /// Called with each state that enters the frontier. Returns it unchanged.
    fn keep(&self, state: M::State) -> M::State;

    /// Whether different states always have different fingerprints.
    fn is_exact(&self) -> bool;

    /// Compares a state with the first state that had the same fingerprint. Called for a sample of states.
    fn compare_sampled(&self, model: &M, hash: u128, state: &M::State);

    /// Returns and clears the inconsistencies that `compare_sampled` has found, so that the next search starts with
    /// none.
    fn take_flaws(&self) -> Flaws<M>;

    /// Whether a large level should be rebuilt instead of stored (`store/unstored_states.rs`).
    fn can_rebuild(&self, _: &M) -> bool {
        false
    }

    /// Calls [`Ancestors::follow`](crate::engine::store::unstored_states::Ancestors::follow), appends the state to the queue, and returns its
    /// fingerprint.
    /// The default, for strategies that never rebuild states, returns `None`.
    fn follow(
        &self,
        _: &M,
        _depth: usize,
        _path: &[u32],
        _: &mut Buffers<M>,
        _: &mut Self::Queue,
    ) -> Option<u128> {
        None
    }

    /// Whether states are identified only up to an equivalence, so that two states with one fingerprint may differ.
    fn is_quotient(&self) -> bool {
        false
    }

    /// Whether the search sees every cycle and every enabled step of the model, as liveness claims require.
    fn preserves_cycles(&self, _: &M) -> bool {
        !self.is_quotient()
    }

    /// Visits the first state of `queue`, and adds its successors to the batch, except those in the
    /// recent-state cache. Returns the state if it must be examined a second time.
    #[inline]
    fn visit<S: Subject<M>>(
        &self,
        rules: &Rules<'_, M, S>,
        queue: &mut Self::Queue,
        visit: &Visit<'_>,
        notes: &mut Notes,
        buffers: &mut Buffers<M>,
    ) -> Option<M::State>
    where
        M::Action: Clone,
    {
        let state = queue.pop()?;
        let identify = |notes: &Notes, next: &M::State| {
            let fingerprint = self.fingerprint(rules.model, next);
            if notes.is_sampled(fingerprint) {
                self.compare_sampled(rules.model, fingerprint, next);
            }
            fingerprint
        };

        // An exact search must see the real successors, so it bypasses the model's caches.
        let expansion = (!self.is_exact()).then(|| Expansion::of(&state));
        let is_reexamined = rules.visit(&state, visit, notes, buffers, identify, Self::is_same);
        drop(expansion);
        is_reexamined.then_some(state)
    }

    /// Drains the batch, and moves the new states into `chunk`. For each state, `seen` says whether the table
    /// of visited states already had it.
    #[inline]
    fn store(&self, _: &M, buffers: &mut Buffers<M>, seen: &[Seen], chunk: &mut Chunk<Self::Queue>) {
        buffers.keep_new(seen, |state, id| chunk.push(self.keep(state), id));
    }
}

/// Evidence that the search identifies states incorrectly, through a faulty `Hash` or canonical form.
pub(crate) struct Flaws<M: Model> {
    /// Disagreements between `Hash` and `Eq`.
    pub(crate) audit: Audit<M>,
    /// One message for each case in which the canonical form wrongly merges inequivalent states.
    pub(crate) merged: Vec<String>,
    /// An example of two states that the canonical form wrongly merges.
    pub(crate) pair: Option<(M::State, M::State)>,
    /// A line for the report, if the search for such evidence was cut.
    pub(crate) note: Option<&'static str>,
}

impl<M: Model> Default for Flaws<M> {
    fn default() -> Self {
        Flaws { audit: Audit::default(), merged: Vec::new(), pair: None, note: None }
    }
}

/// Identifies states by hash. In audit mode it also compares them by `Eq`. One type
/// serves both modes, because the whole search is compiled again for each [`Keep`] type.
pub(crate) struct Plain<M: Model> {
    sample: Sample<M>,
    audited: Option<Audited<M>>,
    /// The hash function for states. It is used to rehash the clones of sampled states.
    hash: fn(&M::State) -> u128,
}

impl<M: Model> Plain<M> {
    pub(crate) fn new(is_audited: bool, hash: fn(&M::State) -> u128) -> Self {
        Plain { sample: Sample::new(), audited: is_audited.then(|| Audited::new(hash)), hash }
    }

    /// The fingerprint of a state with the hash `hash`. In an audit the fingerprint is unique.
    #[inline]
    pub(crate) fn distinct(&self, hash: u128, state: &M::State) -> u128
    where
        M::State: Clone + Eq,
    {
        match &self.audited {
            None => hash,
            Some(audited) => audited.distinct_fingerprint(hash, state),
        }
    }

    /// Passes `state`, whose hash is `hash`, to the `Eq` comparison: to the audit store in audit mode,
    /// otherwise to the sample. Returns the state's fingerprint.
    pub(crate) fn compare(&self, hash: u128, state: &(impl Like<M::State> + ?Sized)) -> u128
    where
        M::State: Clone + Eq,
    {
        if let Some(audited) = &self.audited {
            return audited.distinct_fingerprint(hash, state);
        }
        self.sample.compare_sampled(hash, state, self.hash);
        hash
    }

    /// The findings of the audit, if there was one.
    pub(crate) fn into_audit(self) -> Option<Audit<M>> {
        self.audited.map(Audited::result)
    }

    /// Whether this is an audit, in which different states never share a fingerprint.
    pub(crate) fn is_exact(&self) -> bool {
        self.audited.is_some()
    }

    /// See [`Keep::compare_sampled`].
    pub(crate) fn compare_sampled(&self, hash: u128, state: &M::State)
    where
        M::State: Clone + Eq,
    {
        // The audit already compares every state.
        if self.audited.is_none() {
            self.sample.compare_sampled(hash, state, self.hash);
        }
    }

    /// See [`Keep::take_flaws`].
    pub(crate) fn take_flaws(&self) -> Flaws<M> {
        Flaws { audit: self.sample.take(), ..Flaws::default() }
    }
}
