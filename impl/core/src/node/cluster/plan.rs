//! Decides the next step of a change from the members' progress.
//!
//! Agreement depends on none of these rules. They keep the cluster available: a configuration without a quorum cannot be left.

use crate::lock::Zxid;
use crate::node::change::{Edit, Refusal};
use crate::node::membership::{Member, Membership, Server};
use crate::node::report::Progress;
use quorate_machine::NodeId;

/// The next step of a change.
pub(super) enum Step {
    /// The membership is already as wanted.
    Nothing,
    /// This configuration lets the new voters catch up.
    Prepare(Membership),
    /// This configuration completes the change.
    Complete(Membership),
}

/// What is known of the members.
pub(super) struct Survey<'s> {
    pub(super) current: &'s Membership,
    /// The members that have recently answered.
    pub(super) replies: &'s [(NodeId, Progress)],
    /// A member has caught up once it has executed this entry.
    pub(super) goal: Zxid,
}

impl Survey<'_> {
    pub(super) fn next_step(&self, edits: &[Edit]) -> Result<Step, Refusal> {
        let mut next = self.current.edited(edits)?;
        let is_replaced = |member: &Member| edits.iter().any(|edit| edit.replaces(member.server.id));
        if let Some(member) =
            next.voters().find(|it| is_replaced(it) && self.progress(it).is_some_and(|it| it.votes))
        {
            return Err(Refusal::StillVotes(member.server.id));
        }

        self.check_quorum(self.current).map_err(|_| Refusal::NoQuorum)?;
        let was_voter =
            |member: &Member| self.current.by_node(member.node).is_some_and(|old| old.server.is_voter);
        let begins_voting = |it: &Member| it.server.is_voter && (is_replaced(it) || !was_voter(it));
        let strangers = next.members.iter().filter(|member| begins_voting(member) && !self.stays(member));
        let arrivals: Vec<Edit> =
            strangers.map(|it| Edit::Put(Server { is_voter: was_voter(it), ..it.server.clone() })).collect();
        if !arrivals.is_empty() {
            return self.checked(self.current.edited(&arrivals)?).map(Step::Prepare);
        }

        for member in next.members.iter_mut().filter(|member| begins_voting(member)) {
            member.disk = Some(self.caught_up(member)?.disk);
        }
        if next.members == self.current.members {
            Ok(Step::Nothing)
        } else {
            self.checked(next).map(Step::Complete)
        }
    }

    /// Names the disks of the voters that have answered, and fails unless they are a quorum.
    fn checked(&self, mut next: Membership) -> Result<Membership, Refusal> {
        for member in &mut next.members {
            member.disk = member.disk.or(self.progress(member).filter(|it| it.votes).map(|it| it.disk));
        }
        self.check_quorum(&next).map(|()| next)
    }

    fn check_quorum(&self, membership: &Membership) -> Result<(), Refusal> {
        let can_vote = |member: &Member| {
            self.stays(member)
                && self.caught_up(member).is_ok_and(|it| member.disk.map_or(it.votes, |disk| disk == it.disk))
        };
        let voters: Vec<u64> = membership.voters().map(|member| member.server.id).collect();
        let unavailable: Vec<u64> =
            membership.voters().filter(|it| !can_vote(it)).map(|it| it.server.id).collect();

        if unavailable.len() * 2 < voters.len() {
            Ok(())
        } else {
            Err(Refusal::LosesQuorum { voters, unavailable })
        }
    }

    /// Whether the server is a member at the same address. Nothing shows that it can be reached at another.
    fn stays(&self, member: &Member) -> bool {
        self.current.by_node(member.node).is_some_and(|old| old.server.peer_addr == member.server.peer_addr)
    }

    fn progress(&self, member: &Member) -> Option<&Progress> {
        self.replies.iter().find(|(node, _)| *node == member.node).map(|(_, progress)| progress)
    }

    fn caught_up(&self, member: &Member) -> Result<&Progress, Refusal> {
        let progress = self.progress(member).ok_or(Refusal::Silent(member.server.id))?;
        match self.goal.0.saturating_sub(progress.zxid.0) {
            0 => Ok(progress),
            missing => Err(Refusal::Behind(member.server.id, missing)),
        }
    }
}
