//! Guard and effect of every step, before normalisation.

use super::CatchUp;
use super::action::Action;
use super::planted::Defect;
use super::state::{Message, State};

/// Every action worth trying in `state`, in a fixed order.
pub(super) fn possible(state: &State, actions: &mut Vec<Action>) {
    let indices = 0..state.network.len() as u8;
    actions.extend(indices.clone().map(|index| Action::Deliver { index }));
    actions.extend(state.network.is_empty().then_some(Action::Heartbeat));
    actions.extend([Action::Choose, Action::Compact]);
    if state.faults > 0 {
        actions.extend(indices.map(|index| Action::Lose { index }));
        actions.extend((!state.network.is_empty()).then_some(Action::EarlyHeartbeat));
        actions.extend(state.pin.map(|_| Action::Restart));
    }
}

impl CatchUp {
    /// The state after an action that `possible` lists; `None` if it changes nothing.
    pub(super) fn apply(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Choose => next.end += 1,
            Action::Compact if state.snapshot == state.end => return None,
            Action::Compact => next.snapshot = state.end,
            Action::Heartbeat | Action::EarlyHeartbeat => next.network.push(Message::Heartbeat),
            Action::Deliver { index } => {
                let message = next.network.remove(index.into());
                let reply = self.receive(&mut next, message);
                next.network.extend(reply);
            }
            Action::Lose { index } => _ = next.network.remove(index.into()),
            Action::Restart => next.pin = None,
        }

        if matches!(action, Action::Lose { .. } | Action::EarlyHeartbeat | Action::Restart) {
            next.faults -= 1;
        }
        if state.learned >= state.target {
            next.target = next.end;
        }

        next.network.sort_unstable();
        Some(next)
    }

    /// Handles a message, and returns the reply.
    pub(super) fn receive(&self, state: &mut State, message: Message) -> Option<Message> {
        match message {
            Message::CatchUp(from) if from >= state.pin.unwrap_or(state.snapshot) => {
                state.pin = state.pin.filter(|_| from < state.snapshot);
                (from < state.end).then_some(Message::Learn(state.end))
            }
            Message::CatchUp(_) if self.planted == Some(Defect::P35) => None,
            Message::Fetch(upto) if upto == state.snapshot || Some(upto) == state.pin => {
                Some(Message::LastChunk(self.pin(state, upto)))
            }
            Message::CatchUp(_) | Message::Fetch(_) => {
                Some(Message::FirstChunk(self.pin(state, state.pin.unwrap_or(state.snapshot))))
            }
            Message::Heartbeat => Some(request(state)),
            Message::FirstChunk(upto) if upto > state.learned && state.partial != Some(upto) => {
                state.partial = Some(upto);
                Some(request(state))
            }
            Message::LastChunk(upto) if state.partial == Some(upto) => Some(learn(state, upto)),
            Message::Learn(upto) if upto > state.learned => Some(learn(state, upto)),
            Message::FirstChunk(_) | Message::LastChunk(_) | Message::Learn(_) => None,
        }
    }

    /// Keeps the snapshot that ends at `upto` for the follower, and returns `upto`.
    fn pin(&self, state: &mut State, upto: u8) -> u8 {
        if self.planted != Some(Defect::P37) {
            state.pin = Some(upto);
        }
        upto
    }
}

/// The follower's request for what it lacks.
fn request(state: &State) -> Message {
    state.partial.map_or(Message::CatchUp(state.learned), Message::Fetch)
}

/// The follower now has every slot before `upto`, and asks for more.
fn learn(state: &mut State, upto: u8) -> Message {
    state.learned = upto;
    state.partial = state.partial.filter(|partial| *partial > upto);
    request(state)
}
