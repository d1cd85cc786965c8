//! The only notion of time in a world: which timers must fire before which.

use super::Renaming;
use quorate_flat::Set;
use quorate_machine::NodeId;
use serde::Serialize;

/// A timer of one node.
type Timer<K> = (NodeId, K);

/// Pairs of a timer and a shorter timer that was running when it was set. The shorter timer fires first.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
#[serde(transparent)]
pub(crate) struct Clocks<K: Ord>(Set<(Timer<K>, Timer<K>)>);

impl<K: Ord> Default for Clocks<K> {
    fn default() -> Self {
        Clocks(Set::new())
    }
}

impl<K: Copy + Ord> Clocks<K> {
    /// Whether this timer must wait for a shorter one.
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

    /// The ordering after a step in which node `id` set the timers in `set`, in that order. `runs` says which
    /// timers are running after the step. Only timers of `nodes` can delay the new ones. `outlasts` lists the
    /// pairs of (longer, shorter) kinds.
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
            // Among timers set in the same step, a timer waits only for earlier ones. This rules out cycles.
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
