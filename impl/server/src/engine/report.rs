//! Logs the server's role and the reason why it is not ready: at each change, and then once a minute.

use super::health::{Cause, Health, MemberHealth, Problem};
use super::status::{Role, Status};
use std::time::Duration;
use tokio::time::Instant;
use tracing::{info, warn};

/// A condition that ends within this time is not logged.
const LOG_DELAY: Duration = Duration::from_millis(300);
const REPEAT: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(super) struct Report {
    /// The role and the leader when the server was last ready; no leader while it is not.
    role: Role,
    leader: Option<u64>,
    /// The most recent leader, also while the server is not ready.
    last_leader: Option<u64>,
    not_ready_reason: Condition,
    refusal: Condition,
    quota: Condition,
    faulty_peers: Condition,
    has_notified: bool,
}

impl Report {
    /// Logs a change of leader, and counts it.
    pub(super) fn note_leader(&mut self, status: &mut Status) {
        if status.role == self.role && status.leader == self.leader {
            return;
        }

        // Between two leaders, the role and the log disagree for a moment.
        let leads_by_role = status.role == Role::Leader;
        let leads_by_log = status.leader == Some(status.id);
        let is_settled = status.role != Role::Candidate && leads_by_role == leads_by_log;

        match status.leader {
            Some(_) if !is_settled => return,
            // A voter is not ready before it votes.
            Some(_) if status.is_voter && !status.is_admitted => return,
            Some(leader) => {
                info!(role = %status.role.name(), leader, zxid = status.zxid, "ready");
                if self.last_leader != Some(leader) {
                    self.last_leader = Some(leader);
                    status.leader_changes += 1;
                }
            }
            // A ready server has no leader for a moment when the membership changes.
            None if status.is_ready => return,
            None if self.leader.is_some() && !status.is_removed && status.fault.is_none() => {
                warn!(
                    "lost contact with the leader or its quorum, or fell behind the leader; opening no sessions"
                )
            }
            None => {}
        }

        self.role = status.role;
        self.leader = status.leader;
    }

    /// Logs the conditions that last.
    pub(super) fn tick(&mut self, status: &Status, health: &Health, now: Instant) {
        if !self.has_notified && health.not_ready_reason().is_none() {
            self.has_notified = true;
            quorate_net::systemd::notify_ready();
        }

        if let Some(faults) = self.faulty_peers.update(list_faults(&health.peers), now) {
            warn!("{faults}");
        }

        let is_logged = |problem: &&Problem| problem.cause != Cause::Stopping && !problem.cause.is_warning();
        let reason = health.problem.as_ref().filter(is_logged).map(|problem| problem.text.clone());
        if let Some(reason) = self.not_ready_reason.update(reason, now) {
            warn!("not ready: {reason}");
        }
        if let Some(refusal) = self.refusal.update(explain_refusal(status), now) {
            warn!("{refusal}");
        }

        let quota = health
            .problem
            .as_ref()
            .filter(|problem| matches!(problem.cause, Cause::Quota | Cause::DiskSpace));
        if let Some(warning) = self.quota.update(quota.map(|problem| problem.text.clone()), now) {
            warn!("{warning}");
        }
    }
}

/// The warning about the peers with a faulty disk or another history, if there are any.
fn list_faults(peers: &[MemberHealth]) -> Option<String> {
    let describe = |peer: &MemberHealth| {
        let Problem { cause, text } = peer.problem.as_ref()?;
        let is_fault =
            matches!(cause, Cause::Forgotten | Cause::Diverged | Cause::HungDisk | Cause::FullDisk);
        is_fault.then(|| format!("server {}: {text}", peer.id))
    };
    let faults: Vec<String> = peers.iter().filter_map(describe).collect();
    (!faults.is_empty()).then(|| faults.join(". "))
}

/// The warning for a voter that has lost its data directory, if this server is one.
fn explain_refusal(status: &Status) -> Option<String> {
    let id = status.id;
    let cause = if let Some(peer) = status.refused_by
        && !status.is_admitted
    {
        format!("server {peer} refuses this data directory, because server {id} had another one before")
    } else if status.awaits_replacement && status.is_ready {
        format!("server {id} had another data directory before")
    } else {
        return None;
    };

    Some(format!(
        "{cause}. The votes stored there are lost, so this server no longer votes, and the cluster tolerates one failure \
         fewer. A healthy majority gives it its vote back once it has caught up. With no_auto_replace, or during an upgrade, run \
         `quorated member replace {id}`"
    ))
}

/// A condition that is logged repeatedly while it lasts.
#[derive(Default)]
struct Condition {
    /// The description; `None` while the condition does not hold.
    text: Option<String>,
    next_log: Option<Instant>,
}

impl Condition {
    /// Records the current description. Returns it when it has lasted for [`LOG_DELAY`], and then
    /// every [`REPEAT`].
    fn update(&mut self, text: Option<String>, now: Instant) -> Option<&str> {
        if text != self.text {
            self.text = text;
            self.next_log = Some(now + LOG_DELAY);
        }
        if now < self.next_log? {
            return None;
        }

        self.next_log = Some(now + REPEAT);
        self.text.as_deref()
    }
}
