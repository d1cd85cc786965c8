//! Guard and effect of every step.

use super::Replication;
use super::action::Action;
use super::planted::Defect;
use super::state::{Client, FOLLOWERS, Message, Slot, State};

/// Every action worth trying in `state`, in a fixed order.
pub(super) fn possible(state: &State, actions: &mut Vec<Action>) {
    // The new leader proposes what phase 1 reported before anything else happens.
    if state.log.contains(&Slot::Reported) {
        actions.push(Action::Recover);
        return;
    }

    actions.extend(state.network.iter().copied().map(Action::Deliver));
    if state.client != Client::Answered {
        actions.push(Action::Request);
    }
    actions.push(Action::Resend);

    if state.losses > 0 {
        actions.extend(state.network.iter().copied().map(Action::Lose));
    }
    // Only one follower may crash, so that a quorum remains.
    if state.live_followers == FOLLOWERS {
        actions.push(Action::Crash);
    }
}

impl Replication {
    /// The state after an action that `possible` lists.
    pub(super) fn apply(&self, state: &State, action: Action) -> State {
        let mut next = state.clone();
        match action {
            Action::Recover => self.recover(&mut next),
            Action::Request => {
                next.client = Client::Waiting;
                next.network.insert(Message::Request);
            }
            Action::Resend => {
                if let Some(slot) = state.log.iter().position(|slot| *slot == Slot::Proposed) {
                    propose(&mut next, slot as u8);
                }
            }
            Action::Deliver(message) => {
                next.network.remove(&message);
                self.receive(&mut next, message);
            }
            Action::Lose(message) => {
                next.network.remove(&message);
                next.losses -= 1;
            }
            Action::Crash => crash_last_follower(&mut next),
        }
        next
    }

    /// The new leader proposes a value in every slot of its log.
    fn recover(&self, state: &mut State) {
        for slot in 0..state.log.len() {
            let is_skipped = state.log[slot] == Slot::Hole && self.planted == Some(Defect::P17);
            if !is_skipped {
                propose(state, slot as u8);
            }
        }
    }

    /// Handles a message at its receiver: the leader, the client or a follower.
    fn receive(&self, state: &mut State, message: Message) {
        match message {
            Message::Request if state.command.is_none() => {
                let slot = state.log.len() as u8;
                state.command = Some(slot);
                state.log.push(Slot::Proposed);
                propose(state, slot);
            }
            // A retry is answered from the client table. If the command is still pending, `choose` replies
            // later.
            Message::Request => {
                if state.is_command_executed() && self.planted != Some(Defect::P33) {
                    state.network.insert(Message::Reply);
                }
            }
            Message::Reply => state.client = Client::Answered,
            Message::Accept { follower, slot } => {
                let is_new = state.votes.insert((follower, slot));
                // Acknowledge duplicates too, because the first acknowledgement may have been lost.
                if is_new || self.planted != Some(Defect::P31) {
                    state.network.insert(Message::Accepted { follower, slot });
                }
            }
            // One follower's vote and the leader's own are a quorum.
            Message::Accepted { slot, .. } => choose(state, slot),
        }
    }
}

fn crash_last_follower(state: &mut State) {
    let crashed = FOLLOWERS - 1;
    state.live_followers = crashed;
    state.votes.retain(|(follower, _)| *follower != crashed);
    state.network.retain(|sent| !matches!(sent, Message::Accept { follower, .. } if *follower == crashed));
}

fn propose(state: &mut State, slot: u8) {
    state.log[usize::from(slot)] = Slot::Proposed;
    state.network.extend((0..state.live_followers).map(|follower| Message::Accept { follower, slot }));
}

/// The leader has a quorum for the slot `chosen`. It replies if that lets it execute the client's command.
fn choose(state: &mut State, chosen: u8) {
    state.log[usize::from(chosen)] = Slot::Chosen;
    // Votes and messages for a chosen slot have no effect, so dropping them saves states.
    state.votes.retain(|(_, slot)| *slot != chosen);
    state.network.retain(|sent| {
        !matches!(sent, Message::Accept { slot, .. } | Message::Accepted { slot, .. } if *slot == chosen)
    });
    if state.is_command_executed() {
        state.network.insert(Message::Reply);
    }
}
