//! The depth of each node and message in a local graph: the length of the shortest chain of steps that leads to it.

use hashbrown::HashMap;

/// The keys are digests.
#[derive(Default)]
pub(super) struct Depths(HashMap<u128, usize>);

impl Depths {
    /// Records the depths of the `results` of a step, unless one of them is new and deeper than `max`.
    pub(super) fn admit(&mut self, node: u128, message: Option<u128>, results: &[u128], max: usize) -> bool {
        let depth_of = |digest| self.0.get(&digest).copied().unwrap_or(0);
        let depth = 1 + depth_of(node).max(message.map_or(0, depth_of));
        if depth > max {
            return results.iter().all(|digest| self.0.contains_key(digest));
        }

        for digest in results {
            self.0.entry(*digest).and_modify(|known| *known = depth.min(*known)).or_insert(depth);
        }
        true
    }
}
