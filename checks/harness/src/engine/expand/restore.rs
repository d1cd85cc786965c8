//! Finds the path to a state that was not stored (`store/unstored_states.rs`), and verifies the state at its end.
//!
//! * The *table* maps the fingerprint of each state found to a numeric *id*.
//! * A state's *link* packs its parent and the index of the action taken there into one number.
//! * `keep` is the strategy that fingerprints states and queues them (`expand/representation.rs`).
//! * A thread holds the *ancestors* of the state that it rebuilt last. `ids` names them, by depth.

use super::Buffers;
use super::representation::Keep;
use super::retrace::ROOT;
use crate::engine::store::frontier::{Queue, unlink};
use crate::engine::store::visited::Table;
use stateright::Model;

/// One thread's position in the tree of parent links.
#[derive(Default)]
pub(crate) struct Rebuilder {
    /// The ids of the thread's [`Ancestors`](crate::engine::store::unstored_states::Ancestors).
    ids: Vec<u32>,
    /// The ids between the last of those and the wanted state, and the actions that lead to them, deepest first.
    missing: Vec<u32>,
    path: Vec<u32>,
    /// The number of steps taken in this level.
    pub(crate) steps: u64,
}

impl Rebuilder {
    /// Follows the parent links up from the state `id`, which has `depth` ancestors, to the deepest
    /// ancestor that this thread still holds. Leaves the states on the way in `missing`, and their
    /// actions in `path`.
    fn plan(&mut self, table: &Table, mut id: u32, mut depth: usize) {
        self.missing.clear();
        self.path.clear();
        loop {
            let (parent, action) = unlink(table.link(id));
            self.missing.push(id);
            self.path.push(action);
            if parent == ROOT || self.ids.get(depth - 1) == Some(&parent) {
                break;
            }
            id = parent;
            depth -= 1;
        }

        self.ids.truncate(depth);
        self.steps += self.path.len() as u64;
    }

    /// Puts the state `id`, which has `depth` ancestors, into the empty `queue`. Returns `false` if the model no longer
    /// leads to it.
    pub(crate) fn rebuild<M: Model, K: Keep<M>>(
        &mut self,
        (model, keep, table): (&M, &K, &Table),
        id: u32,
        depth: usize,
        buffers: &mut Buffers<M>,
        queue: &mut K::Queue,
    ) -> bool {
        self.plan(table, id, depth);
        // Replay `path` from the deepest ancestor held. This queues the resulting state, even a wrong one.
        let fingerprint = keep.follow(model, self.ids.len(), &self.path, buffers, queue);
        if fingerprint.and_then(|fingerprint| table.find(fingerprint)) == Some(id) {
            // `missing[0]` is the state itself. The others are the ancestors that this thread has
            // gained.
            self.ids.extend(self.missing[1..].iter().rev());
            return true;
        }

        // The model may list its actions in the order of a hash set. So try all of them, at every depth.
        queue.pop();
        self.ids.clear();
        self.plan(table, id, depth);

        let mut candidates = model.init_states();
        for wanted in self.missing.iter().rev() {
            self.steps += candidates.len() as u64;
            let is_wanted = |state: &M::State| table.find(keep.fingerprint(model, state)) == Some(*wanted);
            let Some(state) = candidates.drain(..).find(is_wanted) else { break };
            if *wanted == id {
                queue.push(keep.keep(state));
                return true;
            }

            let mut actions = Vec::new();
            model.actions(&state, &mut actions);
            candidates.extend(actions.into_iter().filter_map(|action| model.next_state(&state, action)));
        }
        false
    }
}
