//! Computes the fingerprints of successors without building them.
//!
//! Most steps of a search lead to a state that it knows. A preview combines the digests of the parts that a step changes
//! with those of the others, and the engine builds the successor only if that fingerprint is new or sampled. It then
//! compares the two fingerprints. A preview uses only cached steps, so it runs no handler.

use super::network_change::Change;
use crate::engine::{Fingerprinter, fingerprint};
use crate::world::reduction::reducer::Reducer;
use crate::world::state::node::Transition;
use crate::world::{Checkable, Event, Ghost, Scope, World};
use hashbrown::{HashMap, hash_map::Entry};
use quorate_spec::hooks::Previews;
use std::hash::Hasher;
use std::sync::Arc;

/// A thread's own step cache is emptied when it has this many entries.
const MAX_STEPS: usize = 100_000;

/// What one thread keeps during a search, so that its previews write to no shared memory.
struct Previewer<M: Checkable> {
    reducer: Option<Arc<Reducer<M>>>,
    steps: HashMap<u128, Arc<Transition<M>>>,
}

/// The world that is being expanded, with the digests that its successors share.
struct Origin<'w, M: Checkable, G> {
    world: &'w World<M, G>,
    network_sum: u128,
    hasher: Fingerprinter,
}

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    pub(crate) fn preview_events(&self, world: &World<M, G>, events: &[Event<M>], previews: &mut Previews) {
        let scratch = previews.scratch.get_or_insert_with(|| Box::new(self.previewer()));
        let Some(Some(previewer)) = scratch.downcast_mut::<Option<Previewer<M>>>() else { return };
        if previewer.steps.len() >= MAX_STEPS {
            previewer.steps.clear();
        }

        let mut origin = Origin { world, network_sum: world.network.sum(), hasher: Fingerprinter::new() };
        world.hash_surroundings(&world.left, &mut origin.hasher);
        for event in events {
            previews.fingerprints.push(self.preview_event(previewer, &origin, event));
        }
    }

    /// `None` if the steps of this search change more than a node, the network, the history and the budgets.
    fn previewer(&self) -> Option<Previewer<M>> {
        let reducer = self.cache.reducing.current();
        let is_plain = !self.has_connections()
            && !self.resets_matter()
            && !M::IS_REPLAYED
            && !self.is_extended()
            && self.settings.first_follower.is_none();
        let is_stated = matches!(reducer.as_deref(), Some(Reducer::Stated(_)));

        // A preview skips the custom bound. Every known state is within it, unless a run begins outside.
        let begins_within = || {
            let is_within = |world: &World<M, G>| self.is_within_bound(world);
            self.bound.is_none()
                || (!self.shows_start()
                    && crate::user_code::guard::quietly(|| self.initial_worlds().iter().all(is_within))
                        == Ok(true))
        };
        (is_plain && !is_stated && self.cache.interner.is_active() && begins_within())
            .then(|| Previewer { reducer, steps: HashMap::new() })
    }

    /// The fingerprint of the world after `event`, which is enabled; `None` if that world must be built.
    #[inline]
    fn preview_event(
        &self,
        previewer: &mut Previewer<M>,
        origin: &Origin<'_, M, G>,
        event: &Event<M>,
    ) -> Option<u128> {
        let world = origin.world;
        let step: Option<&Transition<M>> = match event {
            Event::Drop(_) if !self.is_fifo() => None,
            Event::Duplicate(_) if self.is_fifo() => return None,
            Event::Deliver(_)
            | Event::Duplicate(_)
            | Event::Timer { .. }
            | Event::Request { .. }
            | Event::Sync { .. } => {
                let key = self.step_key(world, event)?;
                Some(match previewer.steps.entry(key) {
                    Entry::Occupied(known) => known.into_mut(),
                    Entry::Vacant(_) if self.cache.reducing.is_always_sampled(key) => return None,
                    Entry::Vacant(slot) => slot.insert(self.cache.steps.as_ref()?.get(key)?),
                })
            }
            _ => return None,
        };

        if let (Event::Request { request, .. }, Some(step)) = (event, step) {
            self.compare_requests(step, request);
        }

        let spent = self.spend(world, event)?;
        let mut change = Change::new(&world.network, spent.taken, step);
        self.note_sends(&mut change);
        if let Some(reducer) = &previewer.reducer
            && let Some(step) = step
        {
            self.note_dead(reducer, world, spent.left.crashes, &mut change);
            if !reducer.knows(event, step) || !change.unforeseen.is_empty() {
                return None;
            }
        }
        let network = fingerprint(&origin.network_sum.wrapping_add(change.gain(self.is_fifo())?));

        let ghost = match step {
            Some(step) if step.is_observed() && size_of::<G>() > 0 => {
                self.cached_ghost(&world.ghost, step)?.digest()
            }
            _ => world.ghost.digest(),
        };
        // The engine recognises a step that changes nothing by its successor.
        let keeps_nodes = || step.is_none_or(|step| step.node.digest() == world.node(step.id).digest());
        if network == world.network.digest() && ghost == world.ghost.digest() && keeps_nodes() {
            return None;
        }

        let mut hasher = origin.hasher.clone();
        if spent.left != world.left {
            hasher = Fingerprinter::new();
            world.hash_surroundings(&spent.left, &mut hasher);
        }
        for (id, node) in self.ids().zip(&world.nodes) {
            hasher.write_u128(step.filter(|step| step.id == id).map_or(node, |step| &step.node).digest());
        }
        hasher.write_u128(ghost);
        hasher.write_u128(network);

        // These notes must not be made for a step that the custom bound excludes.
        if self.bound.is_none() {
            self.note_coverage(world, event, step, spent.left.next_request);
        } else if matches!(event, Event::Request { .. })
            || self.first_firing(event).is_some()
            || step.is_some_and(Transition::has_news)
        {
            return None;
        }
        Some(hasher.both())
    }
}
