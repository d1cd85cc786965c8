//! Linearizable reads without a clock (read index). After a read arrives, the leader confirms with a quorum
//! that it still leads. It then returns the read index: the read must see every slot before that index.
//!
//! The leader probes its peers for higher promises. A quorum without one intersects every phase 1 quorum, so no
//! later leader existed when the round of probes began. Every write acknowledged before then is in the leader's
//! chosen prefix, or among the values that it proposed again at the end of phase 1. Waiting reads share a round,
//! which must begin after each of them arrived.
//!
//! `reads.round` numbers the latest round of probes, and `reads.alive` has the replicas that have replied in it.
//! `reads.floor` is the exclusive end of the slots proposed again after phase 1, and `chosen` that of the chosen
//! prefix.
//!
//! Source: Ongaro, *Consensus: Bridging Theory and Practice* (2014), section 6.4.

use super::message::{Ballot, Chunk, Message, Payload, ReplicaRole, Response, Slot};
use super::quorum::Tally;
use super::state::{Leader, Reads, Replica, Role, Waiting};
use quorate_machine::{Effects, NodeId, RequestId};

impl<C: Payload, S: Chunk> Replica<C, S> {
    /// Handles a client's request for a read index.
    pub(super) fn confirm(&mut self, id: RequestId, effects: &mut Effects<Self>) {
        let chosen = self.chosen();
        let limit = self.config.reads;
        let hint = self.leader();
        let Role::Leader(Leader { reads, .. }) = &mut self.role else {
            effects.reply(id, Response::NotLeader { leader: hint });
            return;
        };
        if reads.waiting.len() >= limit as usize {
            effects.reply(id, Response::Full);
            return;
        }

        // A running round began before this read, so only the next one can confirm it.
        let round = reads.round + 1;
        let index = chosen.max(reads.floor);
        reads.waiting.push(Waiting { id, round, index });

        if !reads.is_probing() {
            self.begin_round(effects);
        }
    }

    /// Starts a round of probes for all waiting reads. The leader counts itself towards the quorum
    /// immediately, because it has promised no higher ballot.
    fn begin_round(&mut self, effects: &mut Effects<Self>) {
        let Role::Leader(Leader { reads, .. }) = &mut self.role else { return };
        reads.round += 1;
        reads.alive.add(self.id);
        self.send_probes(effects);
        self.count_alive(effects);
    }

    /// Probes the peers that have not replied in the current probe round, if there is one. Also used to retransmit.
    pub(super) fn send_probes(&self, effects: &mut Effects<Self>) {
        let Some(Leader { reads, .. }) = self.leading() else { return };
        if reads.is_probing() {
            let ballot = self.promised();
            let round = reads.round;
            let silent = self.peers().filter(|peer| !reads.alive.contains(*peer));
            for peer in silent {
                effects.send(peer, Message::Probe { ballot, round });
            }
        }
    }

    /// Handles `Message::Probe`: confirms `ballot`, unless a higher one was promised.
    pub(super) fn probe(&mut self, from: NodeId, ballot: Ballot, round: u64, effects: &mut Effects<Self>) {
        if ballot < self.promised() {
            self.reject(from, effects);
            return;
        }

        self.observe_ballot(ballot, effects);
        self.note_leader();
        if self.standing() == ReplicaRole::Follower {
            self.restart_election_timer(effects);
        }

        effects.barrier();
        effects.send(from, Message::Alive { ballot, round });
    }

    /// Handles `Message::Alive`: `from` had promised nothing above `ballot` after the round began.
    pub(super) fn alive(&mut self, from: NodeId, ballot: Ballot, round: u64, effects: &mut Effects<Self>) {
        let promised = self.promised();
        self.note_answer(from, ballot);
        self.consider_successor(from, ballot, effects);

        let Role::Leader(Leader { reads, .. }) = &mut self.role else { return };
        if ballot == promised && round == reads.round && reads.is_probing() {
            reads.alive.add(from);
            self.count_alive(effects);
        }
    }

    /// Ends the probe round once a quorum has replied, and starts another for the reads that arrived during it.
    fn count_alive(&mut self, effects: &mut Effects<Self>) {
        let quorum = self.config.quorums.accept;
        let Role::Leader(Leader { reads, .. }) = &mut self.role else { return };
        if !reads.alive.reached(quorum) {
            return;
        }

        reads.end_round();
        // `end_round` has marked the confirmed reads with round 0.
        let has_unconfirmed_reads = reads.waiting.last().is_some_and(|read| read.round > 0);
        self.answer_reads(effects);
        if has_unconfirmed_reads {
            self.begin_round(effects);
        }
    }

    /// Responds to each read whose probe round is complete and whose slots, up to its read index, are all chosen.
    pub(super) fn answer_reads(&mut self, effects: &mut Effects<Self>) {
        let chosen = self.chosen();
        let Role::Leader(Leader { reads, .. }) = &mut self.role else { return };
        // The slots that were proposed again after phase 1 are chosen, so new reads need not wait for them.
        if reads.floor <= chosen {
            reads.floor = Slot(0);
        }

        // Round 0 marks a confirmed read. Read indices increase in arrival order, so the ready reads form a prefix.
        let ready = reads.waiting.iter().take_while(|read| read.round == 0 && read.index <= chosen).count();
        for Waiting { id, index, .. } in reads.waiting.drain(..ready) {
            effects.reply(id, Response::Confirmed { index });
        }
    }
}

impl Reads {
    /// Whether a probe round is running. During a round, `alive` always contains at least the leader itself.
    fn is_probing(&self) -> bool {
        !self.alive.is_empty()
    }

    /// Whether a probe round is running and `peer` has not replied in it.
    pub(super) fn awaits(&self, peer: NodeId) -> bool {
        self.is_probing() && !self.alive.contains(peer)
    }

    /// Ends the current probe round after a quorum has replied, and marks its reads as confirmed by giving them round 0.
    fn end_round(&mut self) {
        self.alive = Tally::default();
        let round = self.round;
        for read in self.waiting.iter_mut().filter(|read| read.round <= round) {
            read.round = 0;
        }
    }
}
