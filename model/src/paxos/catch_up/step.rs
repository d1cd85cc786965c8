//! Guard and effect of every step, before normalisation.

use super::CatchUp;
use super::action::Action;
use super::planted::Defect;
use super::state::{Message, State};

/// Every action worth trying in `state`, in a fixed order.
pub(super) fn possible(state: &State, actions: &mut Vec<Action>) {
    let indices = 0..state.network.len() as u8;
    actions.extend(indices.clone().map(|index| Action::Deliver { index }));
    if state.network.is_empty() {
        actions.push(Action::Heartbeat);
    }
    actions.extend([Action::Choose, Action::Compact]);

    if state.faults > 0 {
        actions.extend(indices.map(|index| Action::Lose { index }));
        if !state.network.is_empty() {
            // A heartbeat that does not wait for the messages in flight counts as a fault.
            actions.push(Action::EarlyHeartbeat);
        }
        // A restart only loses the pinned snapshot, so it has no effect without one.
        if state.pin.is_some() {
            actions.push(Action::Restart);
        }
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
                if let Some(reply) = self.receive(&mut next, message) {
                    next.network.push(reply);
                }
            }
            Action::Lose { index } => {
                next.network.remove(index.into());
            }
            Action::Restart => next.pin = None,
        }

        if matches!(action, Action::Lose { .. } | Action::EarlyHeartbeat | Action::Restart) {
            next.faults -= 1;
        }
        // PX-L3 requires the follower to reach `target` again and again, so a reached target moves on.
        if state.learned >= state.target {
            next.target = next.end;
        }

        // The network is unordered. Sorting makes equal contents compare equal.
        next.network.sort_unstable();
        Some(next)
    }

    /// Handles a message, and returns the reply, if any. A snapshot has two chunks. The leader *pins* the one
    /// that is being fetched: it keeps that snapshot, and the log after it.
    pub(super) fn receive(&self, state: &mut State, message: Message) -> Option<Message> {
        // The leader has truncated its log below this position.
        let log_start = state.pin.unwrap_or(state.snapshot);

        match message {
            // Requests, which the leader handles.
            Message::CatchUp(from) if from >= log_start => {
                // The follower has reached the newest snapshot, so it needs no older one.
                if from >= state.snapshot {
                    state.pin = None;
                }
                (from < state.end).then_some(Message::Learn(state.end))
            }
            Message::CatchUp(_) if self.planted == Some(Defect::P35) => None,
            Message::Fetch(upto) if upto == state.snapshot || Some(upto) == state.pin => {
                self.pin(state, upto);
                Some(Message::LastChunk(upto))
            }
            // The leader has discarded what the follower asks for, so a transfer starts.
            Message::CatchUp(_) | Message::Fetch(_) => {
                self.pin(state, log_start);
                Some(Message::FirstChunk(log_start))
            }

            // Messages from the leader, which the follower handles.
            Message::Heartbeat => Some(request(state)),
            Message::FirstChunk(upto) if upto > state.learned && state.partial != Some(upto) => {
                state.partial = Some(upto);
                Some(request(state))
            }
            Message::LastChunk(upto) if state.partial == Some(upto) => Some(learn(state, upto)),
            Message::Learn(upto) if upto > state.learned => Some(learn(state, upto)),
            // Duplicates and outdated messages.
            Message::FirstChunk(_) | Message::LastChunk(_) | Message::Learn(_) => None,
        }
    }

    /// Keeps the snapshot that ends at `upto` for the follower.
    fn pin(&self, state: &mut State, upto: u8) {
        if self.planted != Some(Defect::P37) {
            state.pin = Some(upto);
        }
    }
}

/// The follower's request for what it lacks.
fn request(state: &State) -> Message {
    match state.partial {
        Some(upto) => Message::Fetch(upto),
        None => Message::CatchUp(state.learned),
    }
}

/// The follower now has every slot before `upto`, and asks for more.
fn learn(state: &mut State, upto: u8) -> Message {
    state.learned = upto;
    // Drop a partly received snapshot that the follower has caught up with.
    state.partial = state.partial.filter(|partial| *partial > upto);
    request(state)
}
