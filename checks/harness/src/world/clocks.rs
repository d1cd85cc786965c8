//! The one thing that worlds know of time: which timers run out before which.

use super::Renaming;
use quorate_flat::Set;
use quorate_machine::NodeId;
use serde::Serialize;

/// A timer of one node.
type Timer<K> = (NodeId, K);

/// Timers that were set while a shorter one ran, each with the shorter one. That one fires first.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
#[serde(transparent)]
pub(crate) struct Clocks<K: Ord>(Set<(Timer<K>, Timer<K>)>);

impl<K: Ord> Default for Clocks<K> {
    fn default() -> Self {
        Clocks(Set::new())
    }
}

impl<K: Copy + Ord> Clocks<K> {
    /// Does this timer wait for a shorter one?
    pub(super) fn holds(&self, node: NodeId, kind: K) -> bool {
        self.0.iter().any(|(longer, _)| *longer == (node, kind))
    }

    /// Each timer that waits, with the shorter one that it waits for.
    pub(super) fn pairs(&self) -> std::slice::Iter<'_, (Timer<K>, Timer<K>)> {
        self.0.iter()
    }

    /// These clocks with their nodes renamed.
    pub(super) fn renamed(&self, ids: &Renaming) -> Self {
        let timer = |(node, kind): Timer<K>| (ids.of(node), kind);
        Clocks(self.0.iter().map(|(longer, shorter)| (timer(*longer), timer(*shorter))).collect())
    }

    /// The clocks after a step of node `id` that set the timers in `set`, in this order. `runs` says which timers run then. The timers
    /// of `nodes` can hold back new ones, and `outlasts` says which kinds take longer than which.
    pub(super) fn after(
        &self,
        (id, set): (NodeId, &[K]),
        nodes: std::ops::Range<u16>,
        runs: &dyn Fn(NodeId, K) -> bool,
        outlasts: &[(K, K)],
    ) -> Self {
        let begins = |kind| set.iter().rposition(|begun| *begun == kind);
        let runs_on = |(node, kind): Timer<K>| runs(node, kind) && !(node == id && begins(kind).is_some());
        let mut after = Set::new();
        for (longer, shorter) in &self.0 {
            if runs_on(*longer) && runs_on(*shorter) {
                after.insert((*longer, *shorter));
            }
        }
        for (longer, shorter) in outlasts {
            let Some(begun) = begins(*longer).filter(|_| runs(id, *longer)) else { continue };
            // A timer waits for those that the same step sets before it. So none waits for itself, or in a circle.
            let is_before = |node| node != id || begins(*shorter).is_none_or(|at| at < begun);
            for node in nodes.clone() {
                let (own, other) = ((id, *longer), (NodeId(node), *shorter));
                if runs(other.0, other.1) && is_before(other.0) && own != other {
                    after.insert((own, other));
                }
            }
        }
        Clocks(after)
    }
}
