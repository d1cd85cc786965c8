//! Keeps out *strangers*: the members of another cluster with the same name and addresses.
//!
//! Enough empty disks form a second cluster if they cannot reach the first. Both number their slots, sessions and
//! ballots alike, so one cluster's message would look valid in the other. A member that knows a stop entry treats each kind
//! of message like this:
//!
//! | message | how a stranger's is kept out |
//! |---|---|
//! | `Tagged`, `Compared`, `Report`, `Statement`, `Configurations` | It names its cluster. |
//! | `Open`, `Opened`, `Forward` | The sender's last report must have named this cluster. |
//! | `Log`, or a report in `Opened` | In configuration 0, an observer takes none, and the first stop entry must name the sender's disk. Later, these only ask for entries. |
//! | `Marker`, `MarkerReply` | It needs no guard, because it can only make data cross a link again. |

use super::message::Report;
use super::{Member, Notice, Stop};
use quorate_machine::{Effects, NodeId, Replicated};
use serde::Serialize;

/// The cluster and disk that the latest messages from a node id have named.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(super) struct Speaker {
    /// 0 if no message has named a cluster.
    cluster: u64,
    disk: u64,
}

impl<A: Replicated<Command: Stop>> Member<A> {
    pub(super) fn note_speaker(&mut self, peer: NodeId, report: Report) {
        self.speakers[usize::from(peer.0)] = Speaker { cluster: report.cluster, disk: report.disk };
    }

    /// A stranger's report may be lost, while its other messages arrive.
    pub(super) fn note_foreign_tag(&mut self, peer: NodeId, cluster: u64) {
        self.speakers[usize::from(peer.0)].cluster = cluster;
    }

    /// Whether to take a request or a reply that concerns a session from `peer`.
    pub(super) fn shares_sessions_with(&self, peer: NodeId) -> bool {
        let speaker = self.speakers[usize::from(peer.0)];
        self.history.chosen.is_empty() || peer == self.id() || speaker.cluster == self.history.cluster()
    }

    /// Whether to take a message of configuration 0 from `peer`. A voter that has not executed the first stop entry must
    /// keep voting there, because the others may have to choose it again. It can judge only by the peer's last report, and
    /// a new disk's report may be lost. An observer need not take that risk, and catches up from a later configuration.
    pub(super) fn shares_first_log_with(&self, peer: NodeId) -> bool {
        let Some((_, first)) = self.history.chosen.first() else { return true };
        let speaker = self.speakers[usize::from(peer.0)];
        let votes_with_peer = !self.replica().is_observer() && first.admits(peer, speaker.disk);
        self.history.entered > 0 || peer == self.id() || votes_with_peer
    }

    /// Stops this member if a majority of the voters are strangers. A few stray directories must not stop a cluster that
    /// works, and observers do not make it work.
    pub(super) fn stop_if_outvoted(&mut self, effects: &mut Effects<Self>) {
        let voters = &self.speakers[..usize::from(self.settings.server.log.replicas)];
        let strangers = voters.iter().filter(|speaker| self.history.is_foreign(speaker.cluster)).count();
        if 2 * strangers > voters.len() {
            self.fail(effects);
        }
    }

    pub(super) fn fail(&mut self, effects: &mut Effects<Self>) {
        self.has_failed = true;
        effects.publish(Notice::OtherCluster);
    }
}
