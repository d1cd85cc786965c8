//! Keeps apart the members whose histories have diverged, as they do after a disk is reverted to an older copy.
//!
//! * Until the log has a hash, each member *offers* to compare. Once every member has, observers included, the leader
//!   writes the first entry that begins a term, and the hash starts there. Each later leader writes such an entry too.
//! * A member that has a hash adds [`Evidence`] to each report and each message of the log. The receiver compares first, and
//!   ignores a peer that differs. A missing hash is no difference.
//! * A member stops for good if a majority of the voters differs from it, and each of those holds its vote.
//!
//! A verdict follows from one message and the receiver's own history. So a lost, late or repeated message cannot make equal
//! histories differ, and a peer that is repaired is trusted at once.

use super::message::{Message, Report, Statement};
use super::{Audit, Member, Notice, Stop, Write};
use crate::paxos::forwarder::IGNORED;
use crate::paxos::history::{Evidence, Position, Verdict};
use crate::paxos::server::{Request, term_stamp};
use quorate_machine::{Effects, Input, NodeId, Replicated};
use serde::Serialize;

/// A voter's statement counts against this member for this many ticks. The voter may be repaired meanwhile.
const OPPOSED_TICKS: u32 = 3;

/// What a member knows about a peer's history.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(super) struct Contact {
    /// The position in its latest message, and the verdict on that message.
    position: Option<Position>,
    verdict: Verdict,
    /// The disk that has made an offer since the peer's last report.
    offer: Option<u64>,
    /// The disk of its last report, if that came with an offer or with evidence. A rollback clears this.
    comparing_disk: Option<u64>,
    /// For how many more ticks it counts as a voter with another history.
    opposed_ticks: u32,
}

impl<A: Replicated<Command: Stop>> Member<A> {
    /// Whether the latest message of a peer has shown another history.
    pub fn differs_from(&self, peer: NodeId) -> bool {
        self.contacts.get(usize::from(peer.0)).is_some_and(|contact| contact.verdict == Verdict::Differs)
    }

    /// Whether this member has stopped, because its history differs from that of a majority.
    pub fn has_diverged(&self) -> bool {
        self.audit == Audit::Diverged
    }

    /// Whether to take a message that has no evidence of its own.
    pub(super) fn shares_history_with(&self, peer: NodeId) -> bool {
        self.server().running_hash().is_none()
            || peer == self.id()
            || self.contacts[usize::from(peer.0)].verdict == Verdict::Same
    }

    pub(super) fn evidence_for(&self, peer: NodeId) -> Option<Evidence> {
        let hash = self.server().running_hash().filter(|_| peer != self.id())?;
        Some(hash.evidence(self.contacts[usize::from(peer.0)].position.as_ref()))
    }

    pub(super) fn send_report(&self, to: NodeId, effects: &mut Effects<Self>) {
        let report = self.report();
        if let Some(evidence) = self.evidence_for(to) {
            effects.send(to, Message::Statement(Box::new(Statement { report, evidence, room: self.room() })));
            return;
        }

        if self.settings.nonce.is_some() {
            effects.send(to, Message::offer(report.disk));
        }
        effects.send(to, report.message());
    }

    /// Compares a message's evidence, if it has any, with this member's history. Returns whether to take the message.
    pub(super) fn compare(
        &mut self,
        from: NodeId,
        evidence: Option<&Evidence>,
        effects: &mut Effects<Self>,
    ) -> bool {
        let both = self.server().running_hash().zip(evidence);
        let verdict = both.map_or(Verdict::Same, |(hash, evidence)| hash.judge(evidence));

        let contact = &mut self.contacts[usize::from(from.0)];
        contact.position = evidence.map(|evidence| evidence.current);
        contact.verdict = verdict;

        // The peer needs this member's position, to choose its evidence or to see the difference too.
        if verdict != Verdict::Same {
            self.alert(from, effects);
        }
        verdict == Verdict::Same
    }

    pub(super) fn note_offer(&mut self, from: NodeId, disk: u64) {
        self.contacts[usize::from(from.0)].offer = Some(disk);
    }

    /// Records a report that has just been compared, and stops this member if it is outvoted.
    pub(super) fn audit_report(&mut self, from: NodeId, report: Report, effects: &mut Effects<Self>) {
        let is_opposed = self.differs_from(from) && self.holds_vote(from, report);

        let contact = &mut self.contacts[usize::from(from.0)];
        let has_offered = contact.offer.take() == Some(report.disk);
        contact.comparing_disk = (has_offered || contact.position.is_some()).then_some(report.disk);
        contact.opposed_ticks = if is_opposed { OPPOSED_TICKS } else { 0 };

        let voters = &self.contacts[..usize::from(self.settings.server.log.replicas)];
        let opposed = voters.iter().filter(|contact| contact.opposed_ticks > 0).count();
        if 2 * opposed > voters.len() {
            self.record_chosen(effects);
            self.record_audit(Audit::Diverged, effects);
            self.stop_as_diverged(effects);
        }
    }

    /// A new disk has only copied its history. An old one that was replaced still believes that it votes.
    fn holds_vote(&self, peer: NodeId, report: Report) -> bool {
        let is_named = self.history.current().is_some_and(|current| current.admits(peer, report.disk));
        report.votes && (is_named || report.configuration >= self.history.entered)
    }

    pub(super) fn stop_as_diverged(&mut self, effects: &mut Effects<Self>) {
        self.has_failed = true;
        // The shell ends the process at this notice, and a restart must find the record.
        effects.barrier();
        effects.publish(Notice::Diverged);
    }

    pub(super) fn tick_audit(&mut self) {
        for contact in &mut self.contacts {
            contact.opposed_ticks = contact.opposed_ticks.saturating_sub(1);
        }
    }

    /// Records that the hash has started, and lets a leader begin its term with an entry of its own.
    pub(super) fn advance_audit(&mut self, effects: &mut Effects<Self>) {
        let has_hash = self.server().running_hash().is_some();
        if has_hash && self.audit == Audit::Off {
            self.record_audit(Audit::Hashing, effects);
        }

        let Some(nonce) = self.settings.nonce else { return };
        let ballot = self.replica().promised();
        if self.term_ballot == Some(ballot) || self.history.entered == 0 || self.replica().admit(1).is_err() {
            return;
        }
        if has_hash || self.can_all_compare() {
            self.term_ballot = Some(ballot);
            let request = Request::Execute { stamp: term_stamp(nonce), command: A::Command::term() };
            self.drive_server(Input::Request { id: IGNORED, request }, effects);
        }
    }

    /// A member that is down may still run a release that cannot decode a term's entry. A report from before the first
    /// configuration names no cluster, so its sender may belong to another.
    fn can_all_compare(&self) -> bool {
        self.survey.nodes().filter(|peer| *peer != self.id()).all(|peer| {
            let disk = self.contacts[usize::from(peer.0)].comparing_disk;
            self.survey
                .recent(peer)
                .is_some_and(|report| report.configuration > 0 && Some(report.disk) == disk)
        })
    }

    fn record_audit(&mut self, audit: Audit, effects: &mut Effects<Self>) {
        self.audit = audit;
        effects.persist(Write::Audit(audit));
    }
}
