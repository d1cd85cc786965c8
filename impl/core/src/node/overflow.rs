//! Holds in memory what the [disk budget](super::disk_budget) has no room for yet, and retries it at the next ticks.
//!
//! The senders repeat it too, but only after a timeout, whereas a snapshot frees the room within moments. A proposer's
//! timeout also grows, so one that lost the race for the room a few times in a row would wait for many seconds.
//!
//! * A leader holds forwarded commands, in the order of their arrival. Each proposer's window bounds them, and a
//!   command that never fits holds up only its own proposer.
//! * A follower holds one proposal until its snapshot ends. To the replica, that is a message that the network delayed.

use super::Node;
use super::entry::Proposal;
use super::message::LogMessage;
use crate::paxos;
use quorate_machine::{Effects, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct HeldCommands(VecDeque<Proposal>);

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct HeldAccept {
    sender: NodeId,
    configuration: u64,
    message: LogMessage,
}

impl HeldCommands {
    /// Holds the command that is expected next from its proposer, unless an earlier copy is held.
    pub(super) fn hold(&mut self, proposal: Proposal) {
        if self.newest_sequence(&proposal).is_none_or(|newest| newest < proposal.sequence) {
            self.0.push_back(proposal);
        }
    }

    /// Holds a command that is out of order, if the command just before it is held.
    pub(super) fn hold_successor(&mut self, proposal: Proposal) {
        if let Some(newest) = self.newest_sequence(&proposal)
            && newest.checked_add(1) == Some(proposal.sequence)
        {
            self.0.push_back(proposal);
        }
    }

    fn newest_sequence(&self, proposal: &Proposal) -> Option<u64> {
        self.0.iter().rfind(|held| held.proposer == proposal.proposer).map(|held| held.sequence)
    }
}

impl Node {
    /// Like [`Node::take_space_for`], but holds a proposal of which a part must wait for a snapshot.
    pub(super) fn take_space_or_hold(
        &mut self,
        sender: NodeId,
        configuration: u64,
        message: &mut LogMessage,
    ) -> bool {
        let whole = (proposed_count(message) > 0).then(|| message.clone());
        let fits = self.take_space_for(sender, message);

        if let Some(whole) = whole
            && (!fits || proposed_count(message) < proposed_count(&whole))
            && self.capture.is_some()
            && self.room.held_accept.is_none()
        {
            self.room.held_accept = Some(Box::new(HeldAccept { sender, configuration, message: whole }));
        }
        fits
    }

    /// Runs at each tick. What still does not fit is held again.
    pub(super) fn retry_overflow(&mut self, effects: &mut Effects<Node>) {
        if self.capture.is_none()
            && let Some(held) = self.room.held_accept.take()
        {
            self.receive_paxos(held.sender, held.configuration, held.message, effects);
        }

        let Some(term) = &mut self.term else { return };
        for proposal in std::mem::take(&mut term.held_commands.0) {
            self.admit_forwarded(proposal);
        }
    }
}

fn proposed_count(message: &LogMessage) -> usize {
    match message {
        paxos::Message::Accept { values, .. } => values.len(),
        _ => 0,
    }
}
