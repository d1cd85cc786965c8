//! Ordering constraints between timers. Timers depend on no clock, so these are their only notion of time.

use crate::world::Renaming;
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
    pub(crate) fn is_blocked(&self, node: NodeId, kind: K) -> bool {
        self.0.iter().any(|(longer, _)| *longer == (node, kind))
    }

    /// Each blocked timer, paired with the shorter timer that must fire first.
    pub(crate) fn pairs(&self) -> std::slice::Iter<'_, (Timer<K>, Timer<K>)> {
        self.0.iter()
    }

    /// These ordering constraints, with the node ids permuted by `ids`.
    pub(crate) fn renamed(&self, ids: &Renaming) -> Self {
        let timer = |(node, kind): Timer<K>| (ids.of(node), kind);
        Clocks(self.0.iter().map(|(longer, shorter)| (timer(*longer), timer(*shorter))).collect())
    }

    /// The ordering constraints after a step in which node `id` set the timers in `set`, in that order. `is_running`
    /// says which timers are running after the step. Only timers of the nodes in `nodes` can block the new
    /// timers. `outlasts` lists the (longer, shorter) pairs of timer kinds.
    pub(crate) fn after(
        &self,
        id: NodeId,
        set: &[K],
        nodes: std::ops::Range<u16>,
        is_running: &dyn Fn(NodeId, K) -> bool,
        outlasts: &[(K, K)],
    ) -> Self {
        let last_set_at = |kind| set.iter().rposition(|other| *other == kind);
        let keeps_running = |(node, kind): Timer<K>| {
            let is_reset = node == id && last_set_at(kind).is_some();
            is_running(node, kind) && !is_reset
        };

        // A constraint lasts while both of its timers keep running.
        let mut after = Set::new();
        for (longer, shorter) in &self.0 {
            if keeps_running(*longer) && keeps_running(*shorter) {
                after.insert((*longer, *shorter));
            }
        }

        // A timer that this step set waits for each shorter timer that is already running.
        for (longer, shorter) in outlasts {
            let Some(position) = last_set_at(*longer) else { continue };
            if !is_running(id, *longer) {
                continue;
            }

            for node in nodes.clone().map(NodeId) {
                // Among timers set in the same step, a timer waits only for earlier ones. This rules out cycles.
                let is_earlier = node != id || last_set_at(*shorter).is_none_or(|other| other < position);
                let blocked = (id, *longer);
                let blocker = (node, *shorter);
                if is_running(node, *shorter) && is_earlier && blocked != blocker {
                    after.insert((blocked, blocker));
                }
            }
        }
        Clocks(after)
    }
}
