//! Logs the server's role and the reason why it is not ready: at each change, and then once a minute.

use super::status::{Role, Status};
use crate::peers::Links;
use quorate_core::{node::Message, paxos};
use quorate_machine::NodeId;
use std::{collections::BTreeMap, time::Duration};
use tokio::time::Instant;
use tracing::{info, warn};

/// A condition that ends within this time is not logged.
const PATIENCE: Duration = Duration::from_millis(300);
const REPEAT: Duration = Duration::from_secs(60);
/// A voter asks for admission at every tick until it is admitted. It counts as admitted after this long without such a request.
const ADMISSION_SILENCE: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(super) struct Report {
    /// The role and the leader when the server was last ready; no leader while it is not.
    role: Role,
    leader: Option<u64>,
    /// The most recent leader, also while the server is not ready.
    last_leader: Option<u64>,
    obstacle: Condition,
    refusal: Condition,
    /// The time of each peer's latest request for admission.
    introduced: BTreeMap<NodeId, Instant>,
}

impl Report {
    /// Logs a change of leader, and counts it.
    pub(super) fn note_leader(&mut self, status: &mut Status) {
        if (status.role, status.leader) == (self.role, self.leader) {
            return;
        }

        // Between two leaders, the role and the log disagree for a moment.
        let is_settled = status.role != Role::Candidate
            && (status.role == Role::Leader) == (status.leader == Some(status.id));
        match status.leader {
            Some(_) if !is_settled => return,
            Some(leader) => {
                info!(role = %status.role.name(), leader, zxid = status.zxid, "ready");
                status.leader_changes += u64::from(self.last_leader.replace(leader) != Some(leader));
            }
            // A ready server has no leader for a moment when the membership changes.
            None if status.is_ready => return,
            None if self.leader.is_some() && !status.is_removed => {
                warn!(
                    "lost contact with the leader or its quorum, or fell behind the leader; opening no sessions"
                )
            }
            None => {}
        }

        self.role = status.role;
        self.leader = status.leader;
    }

    /// Notes whether a peer asks for admission.
    pub(super) fn note_messages(&mut self, from: NodeId, messages: &[Message], now: Instant) {
        if messages.iter().any(|message| matches!(message, Message::Paxos(paxos::Message::Introduce { .. })))
        {
            self.introduced.insert(from, now);
        }
    }

    /// Counts the peers that do not vote, and logs the conditions that last.
    pub(super) fn tick(&mut self, status: &mut Status, links: &Links, now: Instant) {
        self.introduced.retain(|_, at| now - *at < ADMISSION_SILENCE);
        status.unadmitted_peers = self.introduced.len() as u64;
        let obstacle = status.obstacle(|| links.status()).filter(|_| !status.is_stopping);
        if let Some(obstacle) = self.obstacle.update(obstacle, now) {
            warn!("not ready: {obstacle}");
        }

        let id = status.id;
        let cause = match status.refused_by.filter(|_| !status.is_admitted) {
            Some(by) => Some(format!(
                "server {by} refuses this data directory, because server {id} had another one before"
            )),
            None => (status.awaits_replacement && status.is_ready)
                .then(|| format!("server {id} had another data directory before")),
        };

        let refusal = cause.map(|cause| {
            format!(
                "{cause}. The votes stored there are lost, so this server no longer votes, and the cluster tolerates one failure \
                 fewer. To let it vote with this directory, run `quorated member replace {id}`"
            )
        });
        if let Some(refusal) = self.refusal.update(refusal, now) {
            warn!("{refusal}");
        }
    }
}

/// A text, and the time at which it is next logged.
#[derive(Default)]
struct Condition(Option<(String, Instant)>);

impl Condition {
    /// Returns the text if it is to be logged now.
    fn update(&mut self, text: Option<String>, now: Instant) -> Option<&str> {
        if text.as_ref() != self.0.as_ref().map(|(old, _)| old) {
            self.0 = text.map(|text| (text, now + PATIENCE));
        }
        let (text, due) = self.0.as_mut().filter(|(_, due)| *due <= now)?;
        *due = now + REPEAT;
        Some(text)
    }
}
