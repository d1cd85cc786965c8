//! Detects impure machines, by repeating the distinct local steps of a search after it.
//!
//! A step that uses a hash order or a random generator gives another result sooner or later. A large search meets
//! such code in many steps, and a small one in few. So the steps share one budget of repeats.
//!
//! A *local step* is one node's handling of one input. A machine is *impure* if the result depends on anything else.
//!
//! A complete search spreads 4,000 extra executions over its first 1,000 distinct steps. `.repeats(40_000)` on the
//! scope multiplies both numbers by ten.

use super::node_step;
use super::wall_clock::TimestampFinder;
use crate::user_code::guard::quietly;
use crate::world::model::recorded_steps::Recorded;
use crate::world::{Checkable, Ghost, Node, Scope};
use std::hash::Hash;

/// The budget is split into at least this many shares. By default a share is then 200 repeats, which miss an outcome
/// of probability 0.1 less than once in 10⁹ searches.
const MIN_SHARES: usize = 20;

const ADVICE: &str = "a machine must not use a real clock, a random generator or the order of a hash table: \
                      use `effects.now()`, `effects.choose(n)` and `BTreeMap`";

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Sets how many local steps a complete search repeats in all, to detect a machine that is not a function of its
    /// state and input. The default is 4,000, or 400 for an async node. The first `total / 4` distinct steps share them
    /// evenly, and none gets more than a twentieth.
    pub fn repeats(mut self, total: usize) -> Self {
        self.cache.repeats.total = total;
        self
    }

    /// Repeats the steps of a complete search. If one gives another result, fails the search and returns advice.
    pub(crate) fn repeat_steps(&self, is_complete: bool) -> Option<String> {
        let steps = self.cache.repeats.end();
        if !is_complete {
            return None;
        }

        // Hashing shows the finder the numbers in the results. If one resembles the current time, the repeats wait for
        // a later second, so that a reading of the wall clock differs.
        let mut finder = TimestampFinder::new();
        for (_, recorded) in &steps {
            if let Some(result) = &recorded.result {
                (result.node.driver(), result.node.unsynced(), &result.seen).hash(&mut finder);
            }
        }
        finder.wait_if_found();

        let times = self.cache.repeats.total.div_ceil(steps.len().max(MIN_SHARES));
        for (_, recorded) in &steps {
            // The step did not panic in the search, so a panic is a different result too.
            let is_same = holds_each_time(times, &|| self.has_same_result(recorded));
            if is_same != Ok(true) {
                self.cache.reducing.fail_determinism(&recorded.step);
                if M::IS_REPLAYED {
                    // Such a machine explains the difference in its panic.
                    return is_same.err();
                }
                return Some(ADVICE.to_owned());
            }
        }
        None
    }

    /// Performs a recorded step again, bypassing the step cache, and compares the results.
    fn has_same_result(&self, recorded: &Recorded<M>) -> bool {
        let Recorded { id, node, step, writes, crash_point, result } = recorded;
        let stage = node_step::perform(
            self,
            &self.cache.interner,
            *id,
            Node::clone(node),
            step,
            *writes,
            *crash_point,
        );
        match result {
            Some(result) => stage.matches(result),
            None => stage.is_idle(node),
        }
    }
}

/// The error is the message of a panic.
fn holds_each_time(times: usize, holds: &dyn Fn() -> bool) -> Result<bool, String> {
    quietly(|| (0..times).all(|_| holds()))
}
