//! Ordering constraints between timers. A world has no clock, so these are its only notion of time.

use super::Renaming;
use quorate_flat::Set;
use quorate_machine::NodeId;
use serde::Serialize;

/// A timer of one node.
type Timer<K> = (NodeId, K);

/// The current ordering constraints. Each pair holds a timer, and a shorter timer that was already running when
/// the first was set. The shorter timer must fire first.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
#[serde(transparent)]
pub(crate) struct Clocks<K: Ord>(Set<(Timer<K>, Timer<K>)>);

impl<K: Ord> Default for Clocks<K> {
    fn default() -> Self {
        Clocks(Set::new())
    }
}

impl<K: Copy + Ord> Clocks<K> {
    /// Whether this timer is blocked because a shorter timer must fire first.
    pub(super) fn holds(&self, node: NodeId, kind: K) -> bool {
        self.0.iter().any(|(longer, _)| *longer == (node, kind))
    }

    /// Each blocked timer, paired with the shorter timer that must fire first.
    pub(super) fn pairs(&self) -> std::slice::Iter<'_, (Timer<K>, Timer<K>)> {
        self.0.iter()
    }

    /// These ordering constraints, with the node ids permuted by `ids`.
    pub(super) fn renamed(&self, ids: &Renaming) -> Self {
        let timer = |(node, kind): Timer<K>| (ids.of(node), kind);
        Clocks(self.0.iter().map(|(longer, shorter)| (timer(*longer), timer(*shorter))).collect())
    }

    /// The ordering constraints after a step in which node `id` set the timers in `set`, in that order. `runs`
    /// says which timers are running after the step. Only timers of the nodes in `nodes` can block the new
    /// timers. `outlasts` lists the (longer, shorter) pairs of timer kinds.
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
                let own = (id, *longer);
                let other = (NodeId(node), *shorter);
                if runs(other.0, other.1) && is_before(other.0) && own != other {
                    after.insert((own, other));
                }
            }
        }
        Clocks(after)
    }
}
