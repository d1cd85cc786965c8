//! The proposer as a candidate: phase 1, which covers all unchosen slots at once.
//!
//! A `Report` is one message of a promise: its sender's entries from slot `first` on, with `more` set if another
//! part follows. `chosen` and `upto` are exclusive slot bounds: `self.chosen()` is this replica's first unchosen
//! slot. `heard` is a ballot that was seen but not promised. A leader has proposed the slots `floor..next` with its
//! ballot.

use super::message::{Ballot, Chunk, Entry, Message, Notice, Payload, ReplicaRole, Slot, TimerKind, Value};
use super::state::{Candidate, Leader, Reads, Replica, Role, Write};
use crate::batch::Batch;
use quorate_machine::{Effects, NodeId, Weigh};

/// The contents of a `Message::Promise`.
pub(super) struct Report<C> {
    pub(super) ballot: Ballot,
    pub(super) chosen: Slot,
    pub(super) first: Slot,
    pub(super) accepted: Vec<Option<Entry<C>>>,
    pub(super) more: bool,
}

impl<C: Payload, S: Chunk> Replica<C, S> {
    /// Phase 1a: asks all replicas, including this one, for a promise. The ballot is on disk before it is sent.
    pub(crate) fn campaign(&mut self, effects: &mut Effects<Self>) {
        let Some(ballot) = self.next_ballot() else { return };
        if self.durable.incarnation != self.incarnation {
            self.write(Write::Incarnation(self.incarnation), effects);
        }

        self.forget_ballot(ballot);
        self.write(Write::Promise(ballot), effects);

        let from = self.chosen();
        self.role = Role::Candidate(Candidate::default());
        self.restart_election_timer(effects);
        effects.publish(Notice::Role(ReplicaRole::Candidate));

        effects.barrier();
        for node in 0..self.config.replicas {
            effects.send(NodeId(node), Message::Prepare { ballot, from });
        }
    }

    /// The ballot that this replica would campaign with. `None` if the replica already leads, if it may not
    /// lead, or if the round number has reached its maximum.
    pub(super) fn next_ballot(&self) -> Option<Ballot> {
        if self.standing() == ReplicaRole::Leader || self.stopped || !self.is_admitted() || self.is_observer()
        {
            return None;
        }

        let round = self.promised().max(self.heard).round + 1;
        let ballot = Ballot { round, node: self.id, incarnation: self.incarnation };
        (round <= Ballot::LAST_ROUND).then_some(ballot)
    }

    /// Handles a promise, or one message of a split promise. A quorum of complete promises makes this replica
    /// the leader.
    pub(super) fn promise(&mut self, from: NodeId, report: Report<C>, effects: &mut Effects<Self>) {
        let ballot = self.promised();
        let Role::Candidate(candidate) = &self.role else { return };

        // A part of a promise counts only if it leaves no gap after the parts before it.
        let reported = candidate.reported.get(&from).copied().unwrap_or(Slot(0)).max(self.chosen());
        if report.ballot != ballot || report.first > reported {
            return;
        }

        self.learn_from_promise(from, &report, effects);
        let first_unchosen = self.chosen();
        let upto = report.first.after(report.accepted.len());
        let Role::Candidate(candidate) = &mut self.role else { return };

        // Keep the vote with the highest ballot for each unchosen slot.
        candidate.best = candidate.best.split_off(&first_unchosen);
        for (slot, entry) in (report.first.0..).map(Slot).zip(report.accepted) {
            if slot >= first_unchosen
                && let Some(entry) = entry
            {
                candidate.consider(slot, entry);
            }
        }

        if report.more && !candidate.promises.contains(from) {
            // Request the rest of the promise. The sender's entries cannot change meanwhile, because it no
            // longer accepts lower ballots.
            let resume_from = upto.max(reported).max(first_unchosen);
            candidate.reported.insert(from, resume_from);
            self.restart_election_timer(effects);
            effects.send(from, Message::Prepare { ballot, from: resume_from });
            return;
        }

        candidate.reported.remove(&from);
        candidate.promises.add(from);
        if candidate.promises.reached(self.config.quorums.prepare) {
            self.lead(effects);
        }
    }

    /// The weight of the entries that this candidate will write if it takes a promise for `ballot`, which reports
    /// `accepted` from the slot `first` on, and then wins. 0 if the replica would ignore that promise.
    #[allow(dead_code, reason = "only `node` uses it, and the build for loom omits that module")]
    pub(crate) fn weight_to_adopt(&self, ballot: Ballot, first: Slot, accepted: &[Option<Entry<C>>]) -> u64 {
        let Role::Candidate(candidate) = &self.role else { return 0 };
        if ballot != self.promised() {
            return 0;
        }

        let earlier = |slot: &Slot| candidate.best.get(slot).map_or(0, |entry| entry.value.weight());
        let reported = (first.0..).map(Slot).zip(accepted).filter(|(slot, _)| *slot >= self.chosen());
        let added = reported
            .filter_map(|(slot, entry)| Some(entry.as_ref()?.value.weight().saturating_sub(earlier(&slot))));
        candidate.best.values().map(|entry| entry.value.weight()).chain(added).sum()
    }

    /// Learns the entries that the promise reports as chosen. Their values are final, regardless of their ballots.
    fn learn_from_promise(&mut self, from: NodeId, report: &Report<C>, effects: &mut Effects<Self>) {
        if report.chosen <= self.chosen() {
            return;
        }

        let chosen_count = usize::try_from(report.chosen.since(report.first)).unwrap_or(usize::MAX);
        let entries: Batch<_> = report.accepted.iter().take(chosen_count).flatten().cloned().collect();
        let upto = report.first.after(entries.len());
        self.learn(from, report.first, entries, upto, effects);
    }

    /// Becomes the leader after phase 1. For every unchosen slot, proposes the reported value with the highest ballot,
    /// or a no-op if no value was reported (*Paxos Made Simple*, section 3). Client commands get the slots after these.
    fn lead(&mut self, effects: &mut Effects<Self>) {
        let floor = self.chosen();
        let replicas = usize::from(self.config.replicas);
        let leader = Leader {
            floor,
            next: floor,
            acked: vec![Slot(0); replicas],
            queue: Vec::new(),
            weight: 0,
            peers: self.initial_progress(floor),
            reads: Reads::default(),
            transfer: None,
            answered: Vec::new(),
            due_on_disk: floor,
        };
        let Role::Candidate(candidate) = std::mem::replace(&mut self.role, Role::Leader(leader)) else {
            return;
        };

        effects.cancel_timer(TimerKind::Election);
        self.begin_period(effects);

        effects.publish(Notice::Role(ReplicaRole::Leader));
        if self.config.resend {
            effects.set_timer(TimerKind::Resend);
        }
        if self.config.heartbeats {
            self.heartbeat(effects);
        }

        // `best` holds the reported vote with the highest ballot for each slot.
        let end = candidate.best.last_key_value().map_or(floor, |(last, _)| last.after(1));
        let mut values: Vec<_> =
            (floor.0..end.0).map(|slot| adopted(candidate.best.get(&Slot(slot)))).collect();
        self.propose(values.drain(..), effects);

        // Reads must wait for these slots, which may hold writes that an earlier leader acknowledged.
        if let Role::Leader(leader) = &mut self.role
            && self.config.reads > 0
            && end > self.chosen
        {
            leader.reads.floor = end;
        }
    }
}

/// The value to propose for a slot: that of the highest-ballot entry in the promises, or a no-op if there is none.
fn adopted<C: Clone>(reported: Option<&Entry<C>>) -> Value<C> {
    reported.map_or(Value::Noop, |entry| entry.value.clone())
}

impl<C> Candidate<C> {
    /// Records an entry from a promise, unless an entry with an equal or higher ballot is already recorded
    /// for the slot.
    fn consider(&mut self, slot: Slot, entry: Entry<C>) {
        if self.best.get(&slot).is_none_or(|best| best.ballot < entry.ballot) {
            self.best.insert(slot, entry);
        }
    }
}
