//! The invariants that hold between any two inputs.
//!
//! A leader has proposed the slots `floor..next` with its ballot. `chosen`, `acked` and a member's `holds` (on its
//! disk), `matched` (held, or sent as catch-up) and `sent` are exclusive slot bounds. The log's *offset* is its
//! first slot that is not truncated. A *pin* keeps the log for a member that receives a snapshot.

use super::{Candidate, Leader, Progress, Replica, Role};
use crate::paxos::message::{Ballot, Slot};
use quorate_machine::Plain;

impl<C: Plain, S: Plain> Replica<C, S> {
    /// Panics if the log, or the state of the replica's role, is inconsistent.
    pub(in crate::paxos) fn assert_invariants(&self) {
        let id = self.id;
        assert!(
            self.heard == Ballot::ZERO || self.heard > self.promised(),
            "replica {id}: the ballot heard, {}, must be zero or above the promised one",
            self.heard
        );

        self.assert_log();
        match &self.role {
            Role::Follower => {}
            Role::Candidate(candidate) => self.assert_candidate(candidate),
            Role::Leader(leader) => self.assert_leader(leader),
        }
    }

    /// Checks that truncation point, snapshot, chosen prefix and log end are in this order, that the chosen prefix has no hole,
    /// and that no vote is above the promise.
    fn assert_log(&self) {
        let id = self.id;
        let chosen = self.chosen();
        let promised = self.promised();
        let on_disk = self.durable.chosen;
        let end = self.durable.end();
        let offset = self.durable.log.offset();
        let compacted = self.durable.snapshot_upto();

        assert!(
            offset <= compacted.0,
            "replica {id}: log truncated at {offset}, past its snapshot at {compacted}"
        );
        assert!(
            compacted <= on_disk,
            "replica {id}: snapshot ends at {compacted}, past the chosen prefix {on_disk}"
        );
        for (member, pin) in &self.pins {
            assert!(
                offset <= pin.from.0,
                "replica {id}: log truncated at {offset}, past the pin at {} for {member}",
                pin.from
            );
        }

        if let Some(partial) = &self.durable.partial {
            let upto = partial.upto;
            let of = partial.of;
            let stored = partial.chunks.len();
            assert!(
                partial.next() < of,
                "replica {id}: snapshot at {upto} has {stored} of {of} chunks, but is still partial"
            );
        }

        assert!(
            on_disk <= chosen && chosen <= end,
            "replica {id}: expected chosen on disk {on_disk} <= chosen {chosen} <= log end {end}"
        );

        for (slot, held) in self.durable.log.iter_from(0) {
            let ballot = held.map(|(ballot, _)| ballot);
            assert!(ballot <= Some(promised), "replica {id}: slot {slot} at {ballot:?}, promised {promised}");

            let is_unchosen = slot >= chosen.0;
            assert!(
                is_unchosen || ballot.is_some(),
                "replica {id}: slot {slot} is empty, but chosen is {chosen}"
            );
            // The zero ballot marks a value that was learned without a vote.
            assert!(
                !is_unchosen || ballot != Some(Ballot::ZERO),
                "replica {id}: slot {slot} learned but not chosen"
            );
        }
    }

    /// Checks that a candidate campaigns with its own ballot, and still lacks a quorum.
    fn assert_candidate(&self, candidate: &Candidate<C>) {
        let id = self.id;
        let quorum = self.config.quorums.prepare;
        assert_eq!(self.promised().node, id, "replica {id} campaigns with another replica's ballot");
        assert!(
            !candidate.promises.reached(quorum),
            "replica {id} has a quorum of {quorum} and does not lead"
        );
    }

    /// Checks that a leader owns its ballot and has voted for all its proposals, and that its records of acknowledgements,
    /// reads, peers and queued commands are within their bounds.
    fn assert_leader(&self, leader: &Leader<C>) {
        let id = self.id;
        let chosen = self.chosen();
        let ballot = self.promised();
        let Leader { floor, next, .. } = *leader;

        assert_eq!(
            (ballot.node, ballot.incarnation),
            (id, self.incarnation),
            "replica {id} leads with the ballot of another replica or incarnation"
        );
        assert!(
            floor <= chosen && chosen <= next,
            "replica {id}: expected floor {floor} <= chosen {chosen} <= next {next}"
        );

        let voted = self.durable.voted_upto(ballot, floor.max(Slot(self.durable.log.offset())));
        assert!(voted >= next, "replica {id} proposed up to {next}, but voted only up to {voted}");

        for acked in &leader.acked {
            assert!(
                *acked == Slot(0) || (chosen < *acked && *acked <= next),
                "replica {id}: expected chosen {chosen} < acknowledged {acked} <= next {next}"
            );
        }

        let rounds: Vec<_> = leader.reads.waiting.iter().map(|read| read.round).collect();
        let last = leader.reads.round;
        assert!(
            rounds.is_sorted() && rounds.last() <= Some(&(last + 1)),
            "replica {id}: expected sorted read rounds up to {last} + 1, got {rounds:?}"
        );

        for Progress { matched, sent, holds, .. } in &leader.peers {
            assert!(
                holds <= matched && matched <= sent && *sent <= next,
                "replica {id}: expected holds {holds} <= matched {matched} <= sent {sent} <= next {next}"
            );
        }

        let waiting = leader.queue.len();
        assert!(
            waiting <= self.config.queue as usize,
            "replica {id}: {waiting} queued commands exceed the limit"
        );
    }
}
