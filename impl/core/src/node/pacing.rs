//! A leader times its commits, and groups commands while they are slow.
//!
//! A client sends its next write just after a commit. If the next sync has already begun by then, each write waits for two. So a slow
//! leader holds commands back until the first tick after a commit, and proposes them together. The proposers' windows bound their number.

use super::Node;
use super::entry::{Entry, EntryKind, Proposal};
use crate::paxos::Slot;
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// A held command waits for at most this many commits, even if the log never becomes idle.
const MAX_MISSED_COMMITS: u32 = 2;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Pacing {
    /// The first slot in flight at the last tick, and the ticks for which it had been the first.
    oldest: Option<(Slot, u64)>,
    /// Whether a slot is in flight, and the commit before it was slow.
    is_slow: bool,
    held: VecDeque<Proposal>,
    missed_commits: u32,
}

impl Node {
    /// Proposes a command, or holds it for the next group. Returns false if there is no room for it.
    pub(super) fn submit_paced(&mut self, proposal: Proposal) -> bool {
        if let Some(term) = &mut self.term
            && (term.pacing.is_slow || !term.pacing.held.is_empty())
        {
            term.pacing.held.push_back(proposal);
            return true;
        }

        self.submit(EntryKind::Client { proposal, at_ms: self.clock_ms })
    }

    /// Times the commit in flight, or else begins the next one.
    pub(super) fn tick_pacing(&mut self) {
        let Some(term) = &mut self.term else { return };
        let chosen = self.replica.chosen();

        if let Some((slot, ticks)) = &mut term.pacing.oldest
            && *slot == chosen
        {
            *ticks += 1;
            // Probes are answered without a sync, so only this shows that no quorum has working disks.
            if *ticks >= self.config.sync_limit_ticks() && self.config.log.quorum_check {
                self.replica.resign(&mut self.from_log);
            }
            return;
        }

        let mut pacing = std::mem::take(&mut term.pacing);
        let latency = pacing.oldest.map_or(0, |(_, ticks)| ticks);
        let was_slow = self.config.is_slow(latency);
        self.latencies.commit.record(latency, &self.config);

        if !pacing.held.is_empty() {
            pacing.missed_commits += 1;
            if !was_slow || !self.is_committing() || pacing.missed_commits >= MAX_MISSED_COMMITS {
                pacing.missed_commits = 0;
                self.propose_together(&mut pacing.held);
            }
        }

        pacing.oldest = self.is_committing().then_some((chosen, 0));
        pacing.is_slow = was_slow && self.is_committing();
        if let Some(term) = &mut self.term {
            term.pacing = pacing;
        }
    }

    fn is_committing(&self) -> bool {
        self.replica.proposed().is_some_and(|(_, next)| next > self.replica.chosen())
    }

    /// Takes the commands for which the replica has room, and proposes them in as few messages as possible.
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
