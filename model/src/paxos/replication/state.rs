//! The state: the leader's log, the followers' votes, the client and the network.

use quorate_flat::Set;
use serde::Serialize;

/// The number of followers.
pub(super) const FOLLOWERS: u8 = 2;

/// The whole state.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct State {
    /// The leader's log.
    pub(super) log: Vec<Slot>,
    /// The slot of the client's command, once it has one. This is the client table.
    pub(super) command: Option<u8>,
    /// The votes for unchosen slots, as pairs of follower and slot.
    #[serde(with = "quorate_spec::set")]
    pub(super) votes: Set<(u8, u8)>,
    /// The followers below this number are up.
    pub(super) live_followers: u8,
    pub(super) client: Client,
    #[serde(with = "quorate_spec::set")]
    pub(super) network: Set<Message>,
    /// How many messages may still be lost.
    pub(super) losses: u8,
}

/// What the leader knows of a slot. The values do not matter for progress.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub(super) enum Slot {
    /// No promise reported a vote for this slot, but one did for a later slot.
    Hole,
    /// A promise reported a vote, and the leader has not yet proposed its value.
    Reported,
    Proposed,
    Chosen,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub(super) enum Client {
    Idle,
    Waiting,
    Answered,
}

/// A message. Followers and slots are numbered from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize)]
#[non_exhaustive]
pub enum Message {
    /// The client's command.
    Request,
    /// The leader's reply to the client.
    Reply,
    /// Phase 2a: the leader's proposal.
    Accept {
        /// The receiver.
        follower: u8,
        /// The slot.
        slot: u8,
    },
    /// Phase 2b: a follower's vote.
    Accepted {
        /// The sender.
        follower: u8,
        /// The slot.
        slot: u8,
    },
}

impl State {
    /// The state after phase 1, whose promises reported `log`.
    pub(super) fn new(log: Vec<Slot>) -> State {
        State {
            log,
            command: None,
            votes: Set::new(),
            live_followers: FOLLOWERS,
            client: Client::Idle,
            network: Set::new(),
            losses: 2,
        }
    }

    /// The length of the chosen prefix, which the leader has executed.
    pub(super) fn executed(&self) -> usize {
        self.log.iter().take_while(|slot| **slot == Slot::Chosen).count()
    }

    pub(super) fn is_command_executed(&self) -> bool {
        self.command.is_some_and(|slot| usize::from(slot) < self.executed())
    }
}
