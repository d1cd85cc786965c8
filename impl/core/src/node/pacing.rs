//! Group commit: the leader measures its commit latency, and batches commands while commits are slow.
//!
//! A client sends its next write just after its previous write commits. If the next disk sync has already
//! begun by then, the write waits for that sync to end, and then for a sync of its own. So while commits are
//! slow, the leader holds commands back until the clients that it has just answered have sent their next
//! writes, and proposes them all together. The number of held commands is bounded, because each node limits
//! how many of its commands are in flight.

use super::Node;
use super::entry::{Entry, EntryKind, Proposal};
use crate::paxos::Slot;
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// A command that the leader holds back for batching is proposed at the latest after this many commits of
/// earlier entries. Normally the command is proposed sooner, once no entry is in flight.
const MAX_MISSED_COMMITS: u32 = 2;

/// Limits how long the leader waits after a slow commit, to collect more commands for the next batch. The
/// wait is at most the latency of that commit, divided by this value.
const LINGER_DIVISOR: u64 = 4;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Pacing {
    /// The oldest uncommitted slot as of the last tick, and the number of ticks since it became the oldest.
    /// When the slot commits, that number is taken as the commit latency.
    oldest: Option<(Slot, u64)>,
    /// Whether the last commit was slow, and the log has not been idle since.
    pub(super) is_slow: bool,
    held: VecDeque<Proposal>,
    missed_commits: u32,
    /// The expected size of the next batch: the number of commands that were in flight or held back during
    /// the last slow commit. The leader waits up to `linger_ticks` ticks for this many commands to arrive.
    expected: usize,
    linger_ticks: u64,
}

impl Node {
    /// Proposes a command, or holds it for the next batch while commits are slow. Returns false if the
    /// replica's queue is full.
    pub(super) fn submit_paced(&mut self, proposal: Proposal) -> bool {
        if let Some(term) = &mut self.term
            && (term.pacing.is_slow || !term.pacing.held.is_empty())
        {
            term.pacing.held.push_back(proposal);
            return true;
        }

        self.submit(EntryKind::Client { proposal, at_ms: self.clock_ms })
    }

    /// Runs at each tick. Measures how long the oldest slot in flight has waited and, once that slot is
    /// committed, starts the next batch of commands.
    pub(super) fn tick_pacing(&mut self) {
        let in_flight = self.slots_in_flight();
        let chosen = self.replica.chosen();
        let Some(term) = &mut self.term else { return };
        let pacing = &mut term.pacing;

        match pacing.oldest.take() {
            Some((slot, ticks)) if slot == chosen => {
                pacing.oldest = Some((slot, ticks + 1));
                if self.config.is_slow(ticks + 1) {
                    pacing.expected = in_flight + pacing.held.len();
                }

                // Resign if nothing has committed for `Timing::sync_limit_ms`. The followers' disks may be
                // hanging. The leader's ordinary quorum check cannot detect that, because followers answer it
                // without a disk sync.
                if ticks + 1 >= self.config.sync_limit_ticks() && self.config.log.quorum_check {
                    self.replica.resign(&mut self.from_log);
                }
                return;
            }
            Some((_, latency)) => {
                self.latencies.commit.record(latency, &self.config);
                pacing.is_slow = self.config.is_slow(latency);
                pacing.linger_ticks = if pacing.is_slow { latency / LINGER_DIVISOR } else { 0 };
            }
            None => {}
        }

        if in_flight == 0 && pacing.linger_ticks > 0 && pacing.held.len() < pacing.expected {
            pacing.linger_ticks -= 1;
        } else {
            self.begin_group();
        }
    }

    /// Proposes the commands that were held back for group commit, as one batch, and starts timing the oldest
    /// slot in flight. If commits are slow and earlier entries are still in flight, the batch is postponed.
    /// It waits for at most `MAX_MISSED_COMMITS` commits.
    fn begin_group(&mut self) {
        let Some(term) = &mut self.term else { return };
        let Pacing { is_slow, mut held, mut missed_commits, .. } = std::mem::take(&mut term.pacing);

        if !held.is_empty() {
            missed_commits += 1;
            if !is_slow || self.slots_in_flight() == 0 || missed_commits >= MAX_MISSED_COMMITS {
                missed_commits = 0;
                self.propose_together(&mut held);
            }
        }

        let oldest = (self.slots_in_flight() > 0).then_some((self.replica.chosen(), 0));
        let is_slow = is_slow && oldest.is_some();
        if let Some(term) = &mut self.term {
            term.pacing = Pacing { oldest, is_slow, held, missed_commits, ..Pacing::default() };
        }
    }

    /// The total weight of the commands that this leader has admitted, but not yet written to its log.
    pub(super) fn unproposed_weight(&self) -> u64 {
        let held = self.term.iter().flat_map(|term| &term.pacing.held);
        self.replica.queued_weight() + held.map(|proposal| proposal.command.weight()).sum::<u64>()
    }

    fn slots_in_flight(&self) -> usize {
        self.replica.proposed().map_or(0, |(_, next)| next.since(self.replica.chosen()) as usize)
    }

    /// Proposes as many of the `held` commands as the replica's queue can take, in as few messages as
    /// possible. The rest stay in `held`.
    fn propose_together(&mut self, held: &mut VecDeque<Proposal>) {
        while let Some(proposal) = held.front().cloned() {
            let entry = Entry(EntryKind::Client { proposal, at_ms: self.clock_ms });
            if self.replica.admit(entry.weight()).is_err() {
                break;
            }

            self.replica.stage(entry);
            held.pop_front();
        }

        self.replica.flush(&mut self.from_log);
    }
}
