//! The history of the membership, and of each disk's progress.

use super::verdicts::{Mechanism, Rule, Verdicts};
use crate::disk::voters;
use crate::server::Notice;
use quorate_core::node::{Membership, MembershipReply, MembershipRequest, Message, Refusal};
use quorate_flat::Map;
use quorate_machine::NodeId;
use serde::Serialize;
use std::sync::Arc;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct Changes {
    /// Every configuration so far. Its version is also its first slot.
    pub(crate) memberships: Vec<Arc<Membership>>,
    /// By server: the number of its disk, and the slots that it has executed.
    present: Map<NodeId, (u8, u64)>,
    /// By server and disk: the most slots that it has ever executed.
    executed: Map<(NodeId, u8), u64>,
    /// The fewest slots that a server had executed when it was asked for a change.
    goal: Option<u64>,
    /// The newest configuration that a reply has reported to be in force.
    pub(crate) announced: u64,
}

impl Changes {
    /// The configuration that decides this slot.
    pub(crate) fn deciding(&self, slot: u64) -> &Membership {
        &self.memberships[self.memberships.partition_point(|it| it.version().0 <= slot) - 1]
    }

    pub fn newest(&self) -> &Membership {
        self.deciding(u64::MAX)
    }

    pub(super) fn wipe(&mut self, server: NodeId) {
        self.present.entry(server).or_default().0 += 1;
    }

    pub(super) fn note(&mut self, server: NodeId, notice: &Notice, verdicts: &mut Verdicts) {
        let (disk, slots) = self.present.entry(server).or_default();
        match notice {
            Notice::Executed(upto, _) => {
                *slots = upto.0;
                let most = self.executed.entry((server, *disk)).or_default();
                *most = upto.0.max(*most);
            }
            Notice::Received(Message::MembershipCall(_, request)) => match &**request {
                MembershipRequest::Start(first) if self.memberships.is_empty() => {
                    self.memberships.push(first.clone())
                }
                MembershipRequest::Change(_) => self.goal = Some(self.goal.unwrap_or(u64::MAX).min(*slots)),
                _ => {}
            },
            Notice::Answered(Message::MembershipReply(_, reply)) => match &**reply {
                MembershipReply::Changed(it) => self.announced = self.announced.max(it.number()),
                MembershipReply::Refused(Refusal::Conflict) => verdicts.note(Mechanism::Conflict),
                _ => {}
            },
            _ => {}
        }
    }

    /// Judges the configuration that a newly chosen stop entry begins.
    pub(super) fn begin(&mut self, next: &Arc<Membership>, verdicts: &mut Verdicts) {
        let (old, number) = (self.newest(), next.number());
        let goal = self.goal.unwrap_or(0).max(old.version().0);
        let executed = |voter| self.executed.get(&voter).copied().unwrap_or(0);
        for (server, disk) in voters(next).filter(|new| voters(old).all(|old| old != *new)) {
            let slots = executed((server, disk));
            verdicts.judge(Rule::CaughtUp, slots >= goal, || {
                format!("server {server} becomes a voter of configuration {number}, but has executed only {slots} of {goal} slots")
            });
            let was_voter = voters(old).any(|(old, _)| old == server);
            verdicts.note(if was_voter { Mechanism::Replacement } else { Mechanism::Promotion });
        }
        let (able, all) = (voters(next).filter(|it| executed(*it) >= goal).count(), voters(next).count());
        verdicts.judge(Rule::Quorum, able * 2 > all, || {
            format!("configuration {number} begins, but only {able} of its {all} voters have executed {goal} slots")
        });
        if voters(old).any(|(server, _)| next.has_removed(server)) {
            verdicts.note(Mechanism::Removal);
        }
        self.memberships.push(next.clone());
    }
}
