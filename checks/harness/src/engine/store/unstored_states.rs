//! Rebuilds the states of a large level from their parent links, so that the frontier need not store them.
//! That costs time, so a search does it only when memory is scarce.
//!
//! A level is ordered by the paths that lead to its states, so neighbours share most of their ancestors. A thread keeps
//! the ancestors of the last state, and reaches the next one in two or three steps. Those steps work in the processor's
//! cache, whereas a stored state has left it long before it is read and freed.
//!
//! Every rebuilt state must have the fingerprint that the table recorded. A search whose paths share too little goes
//! back to storing its states.
//!
//! * A *level* is the set of states at one distance from the initial states.
//! * A state's *link* packs its parent and the index of the action taken there into one number.
//!
//! Memory counts as scarce once the process uses a quarter of its limit. Rebuilding costs two to four extra transitions
//! for each state.

use stateright::Model;

/// The successors of a level are always stored if it has fewer states.
const MIN_LEVEL: usize = 1 << 15;

/// Rebuilding a level may take this many steps per state, plus as many as its expansion.
const STEPS_PER_STATE: u64 = 3;

/// Decides for each level whether its states are stored.
#[derive(Clone, Copy, Default)]
pub(crate) struct Policy {
    /// Whether the states of this level must be rebuilt.
    pub(crate) rebuilds: bool,
    /// Whether those of the next level are discarded.
    pub(crate) discards: bool,
    is_too_slow: bool,
}

impl Policy {
    /// Begins a level of `size` states. Rebuilding frees memory, so once it has begun, `should_rebuild` is not asked again.
    pub(crate) fn begin(&mut self, size: usize, should_rebuild: impl FnOnce() -> bool) {
        self.rebuilds = self.discards;
        self.discards = size >= MIN_LEVEL && !self.is_too_slow && (self.rebuilds || should_rebuild());
    }

    /// Ends a level whose rebuilding took `steps` steps.
    pub(crate) fn end(&mut self, size: usize, transitions: u64, steps: u64) {
        let max_steps = size as u64 * STEPS_PER_STATE + transitions;
        if steps > max_steps {
            self.is_too_slow = true;
        }
    }
}

/// The ancestors of the last rebuilt state, by depth, each with its actions.
pub(crate) struct Ancestors<S, A> {
    initial: Vec<S>,
    states: Vec<(S, Vec<A>)>,
}

impl<S, A> Ancestors<S, A> {
    pub(crate) fn new() -> Self {
        Ancestors { initial: Vec::new(), states: Vec::new() }
    }
}

impl<S: Clone, A: Clone> Ancestors<S, A> {
    /// Keeps `depth` ancestors, and takes the actions with the indices in `path`, from the last index to the first. At
    /// depth 0 an index selects an initial state.
    /// Returns the state at the end; `None` if `path` is empty or the model cannot take it.
    pub(crate) fn follow(
        &mut self,
        model: &impl Model<State = S, Action = A>,
        mut depth: usize,
        mut path: &[u32],
    ) -> Option<S> {
        if self.initial.is_empty() {
            self.initial = model.init_states();
        }

        loop {
            let number = *path.split_off_last()? as usize;
            let state = match self.states[..depth].last() {
                None => self.initial.get(number)?.clone(),
                Some((parent, actions)) => model.next_state(parent, actions.get(number)?.clone())?,
            };
            if path.is_empty() {
                return Some(state);
            }

            // The ancestor is replaced in place, so that its list of actions keeps its allocation.
            match self.states.get_mut(depth) {
                Some((ancestor, _)) => *ancestor = state,
                None => self.states.push((state, Vec::new())),
            }

            let (state, actions) = &mut self.states[depth];
            actions.clear();
            model.actions(state, actions);
            depth += 1;
        }
    }
}
