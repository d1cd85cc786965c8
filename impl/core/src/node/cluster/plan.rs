//! Decides the next step of a membership change, based on the progress that the members report.
//!
//! These rules protect availability, not safety. A configuration without a working quorum could never be
//! changed again, so the cluster must not enter such a configuration.
//!
//! `current` is the membership in effect, and a *stop entry* is the log entry that replaces it. A `disk` is
//! the unique id of a member's disk. `Step::Prepare` is an interim configuration, and `Step::Complete` the
//! requested one.

use crate::lock::Zxid;
use crate::node::change::{Edit, Refusal};
use crate::node::membership::{Member, Membership, Server};
use crate::node::report::Progress;
use quorate_machine::NodeId;

/// The next step of a change.
pub(super) enum Step {
    /// The membership already matches the request.
    Nothing,
    /// An interim configuration, in which the future voters can catch up before they vote.
    Prepare(Membership),
    /// This configuration completes the change.
    Complete(Membership),
}

/// The current membership and the members' reported progress, from which the next step is decided.
pub(super) struct Survey<'s> {
    pub(super) current: &'s Membership,
    /// The progress of each member that has recently answered a poll.
    pub(super) replies: &'s [(NodeId, Progress)],
    /// A member counts as caught up once it has executed the entry with this zxid.
    pub(super) goal: Zxid,
}

impl Survey<'_> {
    /// The next step towards the membership that `edits` describe, or the reason why no step is safe yet.
    pub(super) fn next_step(&self, edits: &[Edit]) -> Result<Step, Refusal> {
        let mut next = self.current.edited(edits)?;
        let is_replaced = |member: &Member| edits.iter().any(|edit| edit.replaces(member.server.id));
        let begins_voting = |member: &Member| {
            member.server.is_voter && (is_replaced(member) || !self.is_current_voter(member))
        };

        // Only a voter that has lost its disk may be replaced.
        for voter in next.voters() {
            if is_replaced(voter) && self.voting_disk(voter).is_some() {
                return Err(Refusal::StillVotes(voter.server.id));
            }
        }
        self.check_quorum(self.current).map_err(|_| Refusal::NoQuorum)?;

        // A future voter that is new, or has a new address, must catch up before it votes. So first enter an
        // interim configuration, which lists the server at its new address but gives it no new vote: a
        // current voter stays a voter, and any other server is an observer.
        let mut arrivals = Vec::new();
        for member in &next.members {
            if begins_voting(member) && !self.keeps_address(member) {
                let is_voter = self.is_current_voter(member);
                arrivals.push(Edit::Put(Server { is_voter, ..member.server.clone() }));
            }
        }
        if !arrivals.is_empty() {
            let interim = self.current.edited(&arrivals)?;
            return self.finalize(interim).map(Step::Prepare);
        }

        // A new voter must have caught up. Record the id of its disk in the membership, so that the server
        // cannot vote if it later loses that disk and restarts with an empty one.
        for member in next.members.iter_mut().filter(|member| begins_voting(member)) {
            member.disk = Some(self.caught_up(member)?.disk);
        }

        if next.members == self.current.members {
            Ok(Step::Nothing)
        } else {
            self.finalize(next).map(Step::Complete)
        }
    }

    /// Fills in the missing disk ids in `next` from the voters' replies. Fails unless a majority of the
    /// voters in `next` is available.
    fn finalize(&self, mut next: Membership) -> Result<Membership, Refusal> {
        for member in &mut next.members {
            if member.disk.is_none() {
                member.disk = self.voting_disk(member);
            }
        }

        self.check_quorum(&next)?;
        Ok(next)
    }

    /// Fails unless a majority of the voters is available.
    fn check_quorum(&self, membership: &Membership) -> Result<(), Refusal> {
        let voters: Vec<u64> = membership.voters().map(|voter| voter.server.id).collect();
        let unavailable: Vec<u64> = membership
            .voters()
            .filter(|voter| !self.is_available(voter))
            .map(|voter| voter.server.id)
            .collect();

        if unavailable.len() * 2 < voters.len() {
            Ok(())
        } else {
            Err(Refusal::LosesQuorum { voters, unavailable })
        }
    }

    /// Whether the member can count towards a quorum: it is reachable, has caught up, and has not lost its
    /// disk.
    fn is_available(&self, member: &Member) -> bool {
        let Ok(progress) = self.caught_up(member) else { return false };
        let has_expected_disk = match member.disk {
            Some(disk) => disk == progress.disk,
            None => progress.votes,
        };
        has_expected_disk && self.keeps_address(member)
    }

    fn is_current_voter(&self, member: &Member) -> bool {
        self.current.by_node(member.node).is_some_and(|current| current.server.is_voter)
    }

    /// The unique id of the member's disk, if the member has reported that it is currently able to vote.
    fn voting_disk(&self, member: &Member) -> Option<u64> {
        let progress = self.progress(member)?;
        progress.votes.then_some(progress.disk)
    }

    /// Whether the server is already a member at the same peer address. A reply from the old address does not
    /// prove that a new address is reachable.
    fn keeps_address(&self, member: &Member) -> bool {
        self.current.by_node(member.node).is_some_and(|old| old.server.peer_addr == member.server.peer_addr)
    }

    fn progress(&self, member: &Member) -> Option<&Progress> {
        self.replies.iter().find(|(node, _)| *node == member.node).map(|(_, progress)| progress)
    }

    /// Returns the member's progress if it has caught up to `goal`. Fails if the member has not answered, or
    /// is behind.
    fn caught_up(&self, member: &Member) -> Result<&Progress, Refusal> {
        let progress = self.progress(member).ok_or(Refusal::Silent(member.server.id))?;
        match self.goal.0.saturating_sub(progress.zxid.0) {
            0 => Ok(progress),
            missing => Err(Refusal::Behind(member.server.id, missing)),
        }
    }
}
