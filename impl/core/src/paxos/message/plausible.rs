//! Validation of incoming messages.
//!
//! A message covers consecutive slots from `first` on. `upto` and `chosen` are exclusive bounds: the sender knows
//! every slot before `chosen` to be chosen. `floor` is the first slot that a ballot proposes. A message's own field
//! `from` is a slot, and is bound as `first` here, because the parameter `from` is the sender.

use super::{Ballot, Entry, Message, Slot};
use crate::paxos::quorum::Members;
use quorate_machine::NodeId;

impl<C, S> Message<C, S> {
    /// Whether this message can make its receiver a candidate or a leader.
    pub(crate) fn makes_leader(&self) -> bool {
        matches!(self, Message::TimeoutNow { .. } | Message::PreGrant { .. } | Message::Promise { .. })
    }

    /// Whether a correct replica could have sent this message from `from` to `to`, judging by the message alone.
    /// Replicas ignore messages that fail this check. A message can decode and still hold invalid values, and the
    /// arithmetic on slots and ballots assumes that this check has filtered such messages out.
    pub fn is_plausible(&self, from: NodeId, to: NodeId, members: Members) -> bool {
        let both_vote = members.votes(from) && members.votes(to);
        let in_range = |slot: Slot| slot <= Slot::LIMIT;

        match self {
            Message::Prepare { ballot, from: first } | Message::PreVote { ballot, from: first } => {
                both_vote && ballot.belongs_to(from) && in_range(*first)
            }
            Message::Promise { ballot, chosen, first, accepted, more } => {
                // `more` announces a further part of the promise. After an empty part, the same one would be
                // requested again.
                let makes_progress = !more || !accepted.is_empty();
                both_vote
                    && ballot.belongs_to(to)
                    && makes_progress
                    && is_valid_report(*ballot, *chosen, *first, accepted)
            }
            Message::Reject { promised } => {
                both_vote && members.votes(promised.node) && promised.belongs_to(promised.node)
            }
            Message::Accept { ballot, floor, first, values, chosen } => {
                both_vote
                    && ballot.belongs_to(from)
                    && floor <= first
                    && !values.is_empty()
                    && in_range(first.after(values.len()))
                    && *chosen <= first.after(values.len())
            }
            Message::Accepted { ballot, upto } => both_vote && ballot.belongs_to(to) && in_range(*upto),
            Message::Commit { ballot, chosen } => {
                members.votes(from) && ballot.belongs_to(from) && in_range(*chosen)
            }
            Message::Probe { ballot, .. } | Message::TimeoutNow { ballot } => {
                both_vote && ballot.belongs_to(from)
            }
            Message::Introduce { epoch } | Message::Known { epoch } => both_vote && from != to && *epoch != 0,
            Message::Alive { ballot, .. } | Message::PreGrant { ballot } => {
                both_vote && ballot.belongs_to(to)
            }
            Message::CatchUp { from: first } => members.contains(from) && in_range(*first),
            Message::Learn { first, entries, chosen } => {
                let upto = first.after(entries.len());
                members.contains(from) && !entries.is_empty() && in_range(*chosen) && upto <= *chosen
            }
            Message::Snapshot { upto, at, of, .. } => {
                // `at` is the chunk's index, and `of` the number of chunks.
                members.contains(from) && at < of && *upto > Slot(0) && in_range(*upto)
            }
            Message::Fetch { from: first, upto, .. } => {
                members.contains(from) && first < upto && in_range(*upto)
            }
        }
    }
}

/// Whether a promise has an entry for each slot that it reports as chosen, and no vote above its ballot.
///
/// `accepted[i]` is the sender's entry for slot `first + i`, or `None` if that slot is empty. The slots
/// `first..chosen` (`chosen` excluded) are the ones reported as chosen; there are none if `chosen <= first`.
fn is_valid_report<C>(ballot: Ballot, chosen: Slot, first: Slot, accepted: &[Option<Entry<C>>]) -> bool {
    // One past the last reported slot.
    let end = first.after(accepted.len());
    let chosen_count = usize::try_from(chosen.since(first)).unwrap_or(usize::MAX);

    end <= Slot::LIMIT
        && chosen <= end
        && accepted.iter().take(chosen_count).all(Option::is_some)
        && accepted.iter().flatten().all(|entry| entry.ballot <= ballot)
}

impl Ballot {
    /// Whether `node` could have created this ballot.
    fn belongs_to(self, node: NodeId) -> bool {
        self.node == node && (1..=Ballot::LAST_ROUND).contains(&self.round)
    }
}
