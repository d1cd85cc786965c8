//! On a lossy network, a search takes no loss, and leaves a message in flight while its receiver ignores it.
//!
//! # Why no state is missed
//!
//! Call a loss, or a delivery without effect, a *delay*. It removes a message, and at most uses up a budget for losses.
//! No other step needs a message to be absent, or that budget to be spent. So a run stays a run if its delays are removed,
//! and passes through the same nodes and histories. A claim on those therefore has the same verdict, and the same shortest
//! counterexample.
//!
//! # Where the argument fails
//!
//! | the search takes delays if | because | decided |
//! |---|---|---|
//! | the links are FIFO, or the scope has connections | a message in flight blocks those behind it | here |
//! | a timer is idle | it waits for an empty network | `Scope::may_omit_deliveries` |
//! | a timer retries | merged messages no longer report every read | the same |
//! | timers outlast each other | an ignored message can still reset one | the same |
//! | a mapping has `map_input`, or a node is async | every delivery has an effect | the same |
//! | a claim is about steps | a delay may break it | here, and in `Refinement` |
//! | a claim is about ends or liveness | a run that keeps a message has not ended, and a lost one may be missed for ever | `Search::prepare` |
//! | the depth or the deviations are limited | these limits count delays | the same |
//! | user code reads the network or the budget for losses | it can see a delay | during the search |
//! | a claim looks ahead, by `settles`, `actions` or `next_state` of any scope | a message in flight can rescue a stuck world | the same |
//!
//! In the last two cases the search starts again. It also compares the claims before and after a sample of the delays,
//! which finds a claim that sees the network in another way, such as by a hash of the world.
//!
//! The result names the omitted kinds of step, and each counts as taken if it was enabled. Replays, random runs and the
//! explorer have every step.

use super::dead_messages::EARLY_DROPS;
use crate::engine::signals::expansion::Judging;
use crate::user_code::guard::quietly;
use crate::world::reduction::delays::Delay;
use crate::world::{Checkable, Event, Ghost, Scope, Shared, World};
use std::sync::atomic::Ordering::Relaxed;

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Lets the next search omit delays, unless the scope or a claim of this world excludes that.
    pub(crate) fn permit_omitting_delays(&self) {
        if self.may_omit_deliveries()
            && !self.is_fifo()
            && self.cache.steps.is_some()
            && !self.has_step_claims()
        {
            self.cache.reducing.delays.permit();
        }
    }

    /// Called where the steps from `world` are computed. It may belong to the search of another scope.
    #[inline]
    pub(crate) fn note_looking_ahead(&self, world: &World<M, G>) {
        world.network.mark_continued([&self.cache.reducing.was_read, &self.cache.merging.was_read]);
        if Judging::is_active() {
            world.network.mark_read_if_probe();
            if self.cache.reducing.delays.are_omitted() {
                self.cache.reducing.delays.notice();
            }
        }
    }

    /// Lists the deliveries and duplications that have an effect.
    pub(super) fn push_effective_deliveries(&self, world: &World<M, G>, events: &mut Vec<Event<M>>) {
        let mut spare = None;
        let mut is_sampled = self.cache.reducing.delays_compared.load(Relaxed) < EARLY_DROPS
            || world.network.digest().is_multiple_of(256);
        let mut omit = |delay, event: &dyn Fn() -> Event<M>| {
            if std::mem::take(&mut is_sampled) || !self.cache.reducing.delays.was_enabled(delay) {
                self.examine_delay(world, delay, &event());
            }
        };

        for copies in world.network.messages().chunk_by(Shared::equals) {
            let sent = &copies[0];
            let is_cut = world.is_cut(sent.from, sent.to);
            if is_cut || world.left.drops > 0 {
                omit(Delay::Loss, &|| Event::Drop(sent.clone()));
            }
            if is_cut {
                continue;
            }

            if self.is_ignored(world, sent, &mut spare) {
                omit(Delay::IgnoredDelivery, &|| Event::Deliver(sent.clone()));
                continue;
            }
            events.push(Event::Deliver(sent.clone()));
            if world.left.duplicates > 0 {
                events.push(Event::Duplicate(sent.clone()));
            }
        }
    }

    /// Notes whether the omitted `event` is enabled, and whether it changes the value of any user code.
    #[inline(never)]
    fn examine_delay(&self, world: &World<M, G>, delay: Delay, event: &Event<M>) {
        // A claim that looks ahead has ended the reduction, and must not be evaluated within itself.
        if Judging::is_active() {
            return;
        }
        self.cache.reducing.delays_compared.fetch_add(1, Relaxed);
        let Some(next) = self.after(world, event, None) else { return };
        if !self.cache.reducing.delays.was_enabled(delay) {
            self.cache.reducing.delays.note_enabled(delay);
        }

        // A claim that panics does so in the search too, which reports it.
        let _judging = Judging::begin();
        if quietly(|| self.differs(world, event, world, &next)) == Ok(true) {
            self.cache.reducing.delays.notice();
        }
    }
}
