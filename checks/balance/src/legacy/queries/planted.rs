//! Known defects, injected by a layer that wraps the production server.

use quorate::{
    world::{Sequencer, sequencer},
    wrapper::Layer,
};
use quorate_core::balance::{
    health::Incarnation,
    keys,
    queries::{Queries, QueryMessage, Reply},
    registry,
    store::{Answer, Command, Store},
};
use quorate_machine::{Effect, Effects, Input, Machine, NodeId};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The production server on an agreed log.
pub type Core = Queries<Sequencer<Store>>;

/// A known defect.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Defect {
    /// A server that catches up by snapshot does not wake the queries whose answers changed.
    BlindJump,
    /// A change wakes no waiting query.
    LostWake,
    /// A server answers with its current list, even if the client already has a newer one.
    Backwards,
    /// An answer carries the index of the last log entry instead of the index of the list.
    WrongIndex,
    /// A server stops applying the log after its first entry.
    Stalled,
    /// A server ignores removals.
    Diverging,
    /// A server answers every query from its current state, however stale that is.
    Careless,
    /// A server reports the age of every answer as 0.
    Boasting,
}

/// The configuration of a server and of the layer that injects a defect into it.
#[derive(Clone, Copy, Debug)]
pub struct Setup {
    /// The settings of the server's log.
    pub log: sequencer::Config,
    /// The planted defect, if any.
    pub defect: Option<Defect>,
}

/// The layer that adds a defect to a server.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Planted(Option<Defect>);

impl Layer<Core> for Planted {
    type Config = Setup;

    #[inline]
    fn recover(setup: &Setup, id: NodeId, durable: &<Core as Machine>::Durable) -> (Core, Planted) {
        (Core::recover(&setup.log, id, durable), Planted(setup.defect))
    }

    #[inline]
    fn handle(&mut self, core: &mut Core, mut input: Input<Core>, effects: &mut Effects<Core>) {
        let Some(defect) = self.0 else { return core.handle(input, effects) };
        let mut is_lost = false;
        match &mut input {
            Input::Message { message: QueryMessage::Ask(_, ask), .. }
                if defect == Defect::Backwards && ask.after > 1 =>
            {
                ask.after = 0;
            }
            Input::Message { message: QueryMessage::Ask(_, ask), .. } if defect == Defect::Careless => {
                ask.max_age_ms = None;
            }
            Input::Message { message: QueryMessage::Log(message), .. } => {
                if defect == Defect::Stalled && core.log().applied() > 0 {
                    return;
                }
                if let (Defect::Diverging, sequencer::Message::Entries { entries, .. }) =
                    (defect, &mut *message)
                {
                    entries.iter_mut().for_each(disable_removal);
                }
                let is_jump = matches!(message, sequencer::Message::Snapshot { .. });
                is_lost = defect == if is_jump { Defect::BlindJump } else { Defect::LostWake };
            }
            _ => {}
        }
        let mut right = Effects::default();
        core.handle(input, &mut right);
        for mut effect in right.drain() {
            if let Effect::Send {
                message: QueryMessage::Reply(_, Reply::Changed { answer, age_ms }), ..
            } = &mut effect
            {
                if is_lost {
                    continue;
                }
                if defect == Defect::WrongIndex {
                    set_index(Arc::make_mut(answer), core.log().applied() + 1);
                }
                if defect == Defect::Boasting {
                    *age_ms = Some(0);
                }
            }
            effects.push(effect);
        }
    }

    #[inline]
    fn is_bare(&self) -> bool {
        self.0.is_none()
    }
}

/// Turns a deregistration into a no-op, by making it refer to a registration that never existed.
#[inline]
fn disable_removal(entry: &mut sequencer::Entry<Command>) {
    if let sequencer::Entry::Command { command: Command::Registry(command), .. } = entry
        && let registry::Command::Deregister { incarnation, .. } = command
    {
        *incarnation = Some(Incarnation(0));
    }
}

/// Overwrites the index of an answer.
#[inline]
fn set_index(answer: &mut Answer, now: u64) {
    match answer {
        Answer::Registry(registry::Answer { index, .. }) | Answer::Keys(keys::Answer { index, .. }) => {
            *index = now
        }
    }
}
