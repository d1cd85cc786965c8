//! The judgement of health: a pure function of this server's status, its connections and its peers' reports.
//!
//! `/readyz`, `quorated status`, `member list`, the four-letter words, the metrics, the log and the page all show its
//! result. The protocol never depends on it.

mod cause;
mod member;
#[cfg(test)]
mod tests;

pub(crate) use cause::{Cause, Problem};
pub(crate) use member::{MemberHealth, PeerReport};

use super::faults::{WITHOUT_MAJORITY, explain_fault, repair};
use super::status::Status;
use crate::cluster::peers::PeerStatus;
use quorate_core::node::Vitals;

/// The size of the largest value that ZooKeeper's clients send by default.
const LARGE_VALUE_BYTES: u64 = 1 << 20;

/// The health of the cluster, as one server sees it.
#[derive(Clone, Debug)]
pub(crate) struct Health {
    /// This server, in the words that its peers use for it.
    pub(crate) own: MemberHealth,
    /// This server's problem in full, with what only this server knows.
    pub(crate) problem: Option<Problem>,
    pub(crate) peers: Vec<MemberHealth>,
}

impl Health {
    pub(crate) fn judge(
        status: &Status,
        links: &[PeerStatus],
        report_of: impl Fn(&PeerStatus) -> PeerReport,
    ) -> Health {
        let configuration = status.configuration;
        let own = MemberHealth::from_vitals(status.id, status.is_voter, &status.vitals(), configuration)
            .with_disk(status.disk, status.stored_bytes, status.shortage);
        let peers = links.iter().map(|peer| {
            MemberHealth::of_peer(peer, report_of(peer), configuration).with_disk(
                peer.disk,
                status.stored_bytes,
                None,
            )
        });

        let mut health = Health { own, problem: None, peers: peers.collect() };
        // Every member stores the same data.
        for member in health.peers.iter_mut().chain([&mut health.own]) {
            if member.problem.is_none() {
                member.problem = quota_warning(status);
            }
        }

        health.problem = health.explain_own(status, links);

        // A server with another history does not count its peers' votes, so their own word decides.
        let serves = |vitals: Vitals| vitals.votes && vitals.is_ready;
        let serving_peers = links.iter().filter(|peer| {
            peer.is_voter
                && peer.problem.is_none()
                && matches!(report_of(peer), PeerReport::Vitals(vitals) if serves(vitals))
        });
        let serving = serving_peers.count() + usize::from(serves(status.vitals()));
        health.add_next_steps(status, links, serving >= health.tolerance().quorum());
        health
    }

    /// Only a serving majority makes it safe to empty a directory.
    fn add_next_steps(&mut self, status: &Status, links: &[PeerStatus], has_majority: bool) {
        if !has_majority {
            if let Some(problem) = &mut self.problem
                && (status.fault.is_some() || problem.cause == Cause::NoQuorum)
            {
                problem.text += &format!(". {WITHOUT_MAJORITY}");
            }
            return;
        }

        let own = [&mut self.problem, &mut self.own.problem].map(|problem| (problem, status.fault));
        let faults = links.iter().map(|link| link.health.and_then(|health| health.fault));
        for (problem, fault) in self.peers.iter_mut().map(|peer| &mut peer.problem).zip(faults).chain(own) {
            if let Some(problem) = problem
                && fault.is_some()
                && matches!(problem.cause, Cause::Forgotten | Cause::Diverged)
            {
                problem.text += &format!(". {}", repair(problem.cause == Cause::Diverged));
            }
        }
    }

    /// The reason why clients should not use this server; `None` if it is ready.
    pub(crate) fn not_ready_reason(&self) -> Option<&str> {
        let problem = self.problem.as_ref().filter(|problem| !problem.cause.is_warning())?;
        Some(&problem.text)
    }

    /// This server, and then its peers.
    pub(crate) fn members(&self) -> impl Iterator<Item = &MemberHealth> {
        [&self.own].into_iter().chain(&self.peers)
    }

    pub(crate) fn member(&self, id: u64) -> Option<&MemberHealth> {
        // A removed server may share its id with a member.
        self.members().filter(|member| member.id == id).last()
    }

    pub(crate) fn tolerance(&self) -> Tolerance {
        Tolerance {
            voters: self.members().filter(|member| member.is_voter).count(),
            voting: self.members().filter(|member| member.is_voting()).count(),
        }
    }

    /// The other voters on which a quorum can count.
    pub(crate) fn voting_peers(&self) -> usize {
        self.peers.iter().filter(|peer| peer.is_voting()).count()
    }

    fn explain_own(&self, status: &Status, links: &[PeerStatus]) -> Option<Problem> {
        if status.is_removed && !status.is_stopping && status.fault.is_none() {
            return Some(explain_removal(status));
        }

        let Problem { cause, text } = self.own.problem.clone()?;
        let text = match (cause, status.fault) {
            (Cause::Stopping, _) => "the server is stopping".to_owned(),
            (_, Some(fault)) => explain_fault(fault, links),
            (Cause::NoLeader, _) => return Some(self.explain_wait(status)),
            (Cause::NoVote, _) => {
                "it does not vote with its new data directory yet; see `quorated member list`".to_owned()
            }
            _ => text,
        };
        Some(Problem { cause, text })
    }

    /// Why this server has no leader, followed by the voters that are out of service.
    fn explain_wait(&self, status: &Status) -> Problem {
        let tolerance = self.tolerance();
        let is_unadmitted = status.is_voter && !status.is_admitted;

        let mut problem = if is_unadmitted && status.refused_by.is_none() && !status.awaits_replacement {
            let text = "waiting for the other voters to admit this new data directory: the first start needs every voter";
            Problem::new(Cause::NoVote, text)
        } else if tolerance.spare().is_none() {
            let Tolerance { voters, voting } = tolerance;
            let quorum = tolerance.quorum();
            let text =
                format!("no quorum: {voting} of {voters} voters are available, and {quorum} are needed");
            Problem::new(Cause::NoQuorum, text)
        } else {
            Problem::new(Cause::NoLeader, "waiting for a leader, or catching up with its log")
        };

        let outages: Vec<String> = self.peers.iter().filter_map(describe_outage).collect();
        if !outages.is_empty() {
            problem.text += &format!("; unreachable: {}", outages.join(", "));
        }
        problem
    }
}

impl Status {
    /// The quota, if 90 % of it is used.
    fn nearly_used_quota(&self) -> Option<u64> {
        self.quota.filter(|quota| self.stored_bytes >= quota / 10 * 9)
    }

    /// A write is refused before it exceeds the quota, so the quota counts as reached once a large value no longer fits.
    pub(crate) fn explain_reached_quota(&self) -> Option<String> {
        let quota =
            self.nearly_used_quota().filter(|quota| self.stored_bytes + LARGE_VALUE_BYTES > *quota)?;
        Some(format!(
            "the quota of {quota} bytes is reached, and writes that do not fit are refused: delete data, or raise --quota-bytes"
        ))
    }
}

fn quota_warning(status: &Status) -> Option<Problem> {
    let quota = status.nearly_used_quota()?;
    let text = status.explain_reached_quota().unwrap_or_else(|| {
        format!(
            "90 % or more of the quota of {quota} bytes is used, and growth beyond it is refused: delete data, or raise --quota-bytes"
        )
    });
    Some(Problem::new(Cause::Quota, text))
}

fn describe_outage(peer: &MemberHealth) -> Option<String> {
    let problem = peer.problem.as_ref().filter(|problem| peer.is_voter && problem.cause.is_outage())?;
    Some(format!("server {} ({})", peer.id, problem.text.trim_start_matches(member::UNREACHABLE)))
}

fn explain_removal(status: &Status) -> Problem {
    let advice = if status.is_released {
        "and may be stopped"
    } else {
        "and may be stopped if the members have a leader. To be added again, it needs an empty data directory"
    };
    Problem::new(Cause::Removed, format!("this server was removed from the cluster, {advice}"))
}

/// How far a cluster is from losing its quorum.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Tolerance {
    pub(crate) voters: usize,
    pub(crate) voting: usize,
}

impl Tolerance {
    fn quorum(self) -> usize {
        self.voters / 2 + 1
    }

    /// How many more voters may fail; `None` without a quorum.
    pub(crate) fn spare(self) -> Option<usize> {
        self.voting.checked_sub(self.quorum())
    }

    pub(crate) fn describe(self) -> String {
        let consequence = match self.spare() {
            None => "which is no quorum".to_owned(),
            Some(0) => "so none may fail".to_owned(),
            Some(spare) => format!("so {spare} may fail"),
        };
        format!("{} of {} voters vote, {consequence}", self.voting, self.voters)
    }
}
