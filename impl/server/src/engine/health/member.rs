//! The health of one member. The same rules apply to this server's vitals and to those of a peer.

use super::cause::{Cause, Problem};
use crate::cluster::peers::{DiskStatus, PeerStatus};
use crate::engine::faults::{describe_fault, describe_peer};
use crate::storage::Shortage;
use quorate_core::node::{Fault, Progress, Vitals};

/// A disk is slow if a sync takes this long.
const SLOW_SYNC_MS: u64 = 1_000;
/// A disk is hung once a sync has taken twice its recent time, within these limits.
const MIN_HUNG_MS: u64 = 4_000;
const MAX_HUNG_MS: u64 = 20_000;

pub(super) const UNREACHABLE: &str = "unreachable: ";

/// The latest news of a connected peer.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum PeerReport {
    /// It has just connected.
    #[default]
    Unknown,
    /// Its vitals are overdue, or it has ignored a poll.
    Silent,
    Vitals(Vitals),
}

impl PeerReport {
    /// Adds the result of a poll, which is newer.
    pub(crate) fn with_poll(self, reply: Option<&Progress>) -> PeerReport {
        let known = if let PeerReport::Vitals(vitals) = self { Some(vitals) } else { None };
        let Some(progress) = reply else {
            // A server answers no polls while it is quarantined, or while too much waits for its disk.
            let is_explained = known.is_some_and(|vitals| vitals.fault.is_some() || is_disk_slow(&vitals));
            return if is_explained { self } else { PeerReport::Silent };
        };

        let mut vitals = known.unwrap_or_default();
        vitals.configuration = progress.configuration;
        vitals.zxid = progress.zxid.0;
        vitals.votes = progress.votes;
        vitals.is_ready = progress.is_established && known.is_none_or(|known| known.is_ready);
        PeerReport::Vitals(vitals)
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct MemberHealth {
    pub(crate) id: u64,
    pub(crate) is_voter: bool,
    /// Whether a quorum can count on it.
    pub(crate) votes: bool,
    pub(crate) zxid: Option<u64>,
    /// Its most serious problem.
    pub(crate) problem: Option<Problem>,
}

impl MemberHealth {
    /// Judges a member by its own account. `configuration` is the one that this server has reached.
    pub(super) fn from_vitals(id: u64, is_voter: bool, vitals: &Vitals, configuration: u64) -> MemberHealth {
        let is_behind = vitals.configuration < configuration;
        let problem = if vitals.is_stopping {
            Some(Problem::new(Cause::Stopping, "stopping"))
        } else if let Some(fault) = vitals.fault {
            Some(Problem::new(cause_of(fault), describe_fault(fault)))
        } else if vitals.pending_sync_ms >= hung_after_ms(vitals) {
            let seconds = hung_after_ms(vitals) / 1000;
            Some(Problem::new(
                Cause::HungDisk,
                format!("hung disk: a sync has not finished within {seconds} s"),
            ))
        } else if vitals.is_receiving {
            Some(Problem::new(Cause::CatchingUp, "catching up: receiving a snapshot from another server"))
        } else if is_behind {
            Some(Problem::new(Cause::CatchingUp, "catching up"))
        } else if !vitals.is_ready && is_voter && !vitals.votes {
            Some(Problem::new(
                Cause::NoLeader,
                "waiting for a leader; its data directory is new, so it has no vote",
            ))
        } else if !vitals.is_ready {
            Some(Problem::new(Cause::NoLeader, "waiting for a leader, or catching up"))
        } else if is_voter && !vitals.votes {
            Some(no_vote(id))
        } else if is_disk_slow(vitals) {
            let seconds = vitals.sync_ms.max(vitals.pending_sync_ms) as f64 / 1000.0;
            Some(Problem::new(Cause::SlowDisk, format!("slow disk: a sync has taken {seconds:.1} s")))
        } else {
            None
        };

        let is_out = problem.as_ref().is_some_and(|problem| problem.cause.is_outage());
        let votes = vitals.votes && !is_behind && !is_out;
        MemberHealth { id, is_voter, votes, zxid: Some(vitals.zxid), problem }
    }

    /// Judges a peer by its connection and its history, and then by its own account.
    pub(super) fn of_peer(peer: &PeerStatus, report: PeerReport, configuration: u64) -> MemberHealth {
        let PeerStatus { id, is_voter, health, .. } = *peer;
        let without_vitals = |votes, problem| MemberHealth { id, is_voter, votes, zxid: None, problem };
        let failed = |problem| without_vitals(false, Some(problem));
        let unreachable = |error| failed(Problem::new(Cause::Unreachable, format!("{UNREACHABLE}{error}")));

        if let Some(error) = &peer.problem {
            return unreachable(error.as_str());
        }
        if let Some(text) = describe_peer(peer) {
            let cause = health.and_then(|health| health.fault).map_or(Cause::Diverged, cause_of);
            return failed(Problem::new(cause, text));
        }

        let has_vote = health.is_none_or(|health| health.votes);
        match report {
            PeerReport::Vitals(vitals) => MemberHealth::from_vitals(id, is_voter, &vitals, configuration),
            PeerReport::Silent => unreachable("no answer"),
            PeerReport::Unknown if is_voter && !has_vote => failed(no_vote(id)),
            PeerReport::Unknown => without_vitals(is_voter, None),
        }
    }

    /// Adds what its disk means for this much data. Only a server itself knows what its volume is short of.
    pub(super) fn with_disk(
        mut self,
        disk: DiskStatus,
        stored_bytes: u64,
        shortage: Option<Shortage>,
    ) -> MemberHealth {
        if disk.is_full && !self.cause().is_some_and(Cause::is_outage) {
            let text = "full disk: it cannot commit even a delete until its disk, and those of a majority, have room; enlarge the disks, \
                        free space on them, or delete data at another server";
            self.problem = Some(Problem::new(Cause::FullDisk, text));
            self.votes = false;
        } else if self.problem.is_none()
            && disk.space.is_some_and(|space| stored_bytes >= space.limit() / 4 * 3)
        {
            let text = "low disk space: the data takes 75 % or more of what the disk can hold beside its other files, and \
                        growth is refused once most disks are full; free space on it, enlarge it, or delete data";
            self.problem = Some(Problem::new(Cause::DiskSpace, text));
        } else if self.problem.is_none()
            && let Some(shortage) = shortage
        {
            let text = match shortage {
                Shortage::Bytes => {
                    "low disk space: the volume is nearly full, and writes are refused once most disks are; free space on it"
                }
                Shortage::Inodes => {
                    "low disk space: the volume has few inodes left, and the server takes no writes if it cannot create a file; \
                     delete other files on it"
                }
            };
            self.problem = Some(Problem::new(Cause::DiskSpace, text));
        }
        self
    }

    pub(crate) fn cause(&self) -> Option<Cause> {
        self.problem.as_ref().map(|problem| problem.cause)
    }

    /// Whether clients may use it.
    pub(crate) fn is_healthy(&self) -> bool {
        self.cause().is_none_or(Cause::is_warning)
    }

    /// Whether it is a voter that is not known to be missing from a quorum.
    pub(super) fn is_voting(&self) -> bool {
        self.is_voter && self.votes
    }
}

fn hung_after_ms(vitals: &Vitals) -> u64 {
    vitals.sync_ms.saturating_mul(2).clamp(MIN_HUNG_MS, MAX_HUNG_MS)
}

fn is_disk_slow(vitals: &Vitals) -> bool {
    vitals.sync_ms.max(vitals.pending_sync_ms) >= SLOW_SYNC_MS
}

fn cause_of(fault: Fault) -> Cause {
    if fault == Fault::Diverged { Cause::Diverged } else { Cause::Forgotten }
}

fn no_vote(id: u64) -> Problem {
    let text = format!(
        "does not vote with its new data directory; if that lasts, run `quorated member replace {id}`"
    );
    Problem::new(Cause::NoVote, text)
}
