//! Gives the engine a world's caches and reductions.

use crate::world::{Checkable, Event, Ghost, Scope, World};
use quorate_spec::hooks::{Covering, Hooks, Previews};

impl<M: Checkable, G: Ghost<M>> Hooks<World<M, G>, Event<M>> for Scope<M, G> {
    fn forget(&self) {
        Scope::forget(self);
    }

    /// A likely reason why the state space is infinite, if one is known.
    fn growth(&self) -> Option<String> {
        let endless = || {
            "the state space may be infinite: a timer fires without limit, so no counter in a machine, a message or \
             the ghost may grow with each retry, and retries must not pile up on a connection"
                .to_owned()
        };
        self.endless_message().or_else(|| self.has_endless_timers().then(endless))
    }

    fn has_default_slow_disk(&self) -> bool {
        Scope::has_default_slow_disk(self)
    }

    fn is_void(&self) -> bool {
        self.cache.reducing.is_void() || self.cache.merging.is_void() || self.has_doubtful_collision()
    }

    fn has_collision(&self) -> bool {
        self.cache.interner.collision().is_some()
    }

    fn sharpen(&self) -> bool {
        self.cache.merging.sharpen()
    }

    fn try_reduction(&self, transitions: u64) -> bool {
        if transitions == 0 {
            self.permit_omitting_delays();
        }
        self.attempt_reduction(transitions)
    }

    fn omitted(&self, world: &World<M, G>, next: Option<&Event<M>>) -> Option<Event<M>> {
        self.omitted_event(world, next)
    }

    fn preview(&self, world: &World<M, G>, events: &[Event<M>], previews: &mut Previews) {
        self.preview_events(world, events, previews);
    }

    fn deferred(&self, world: &World<M, G>) -> Vec<Event<M>> {
        self.as_offered(self.deferred_events(world))
    }

    fn stalled_clients(&self, world: &World<M, G>) -> Option<String> {
        self.describe_script(world)
    }

    fn covering(&self) -> Option<Covering<'_, World<M, G>, Event<M>>> {
        self.numbered()
    }
}
