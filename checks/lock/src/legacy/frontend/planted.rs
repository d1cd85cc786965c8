//! Known defects, injected by a layer that wraps the production session front end.

use quorate::{
    world::{Sequencer, sequencer},
    wrapper::Layer,
};
use quorate_core::lock::{
    Service,
    frontend::{Config, Frontend, FrontendMessage},
};
use quorate_machine::{Effect, Effects, Input, Machine, NodeId};
use serde::{Deserialize, Serialize};

/// The production front end on an agreed log.
pub type Core = Frontend<Sequencer<Service>>;

/// A known defect.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Defect {
    /// L19: a watch event is sent after the next reply instead of before it.
    LateEvents,
    /// A server that catches up by snapshot does not fire the watches for the changes that it skipped.
    BlindJump,
    /// A watch fires, but its event is never sent.
    LostEvents,
}

/// The configuration of a server and of the layer that injects a defect into it.
#[derive(Clone, Copy, Debug)]
pub struct Setup {
    /// The settings of the front end.
    pub door: Config<sequencer::Config>,
    /// The planted defect, if any.
    pub defect: Option<Defect>,
}

/// The layer that adds a defect to a server.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Planted {
    defect: Option<Defect>,
    /// Watch events that are held back until after the next reply.
    held: Vec<(NodeId, <Core as Machine>::Message)>,
}

impl Layer<Core> for Planted {
    type Config = Setup;

    #[inline]
    fn recover(setup: &Setup, id: NodeId, durable: &<Core as Machine>::Durable) -> (Core, Planted) {
        (Core::recover(&setup.door, id, durable), Planted { defect: setup.defect, held: Vec::new() })
    }

    #[inline]
    fn handle(&mut self, frontend: &mut Core, input: Input<Core>, effects: &mut Effects<Core>) {
        let Some(defect) = self.defect else { return frontend.handle(input, effects) };
        let jumps = matches!(
            &input,
            Input::Message { message: FrontendMessage::Log(sequencer::Message::Snapshot { .. }), .. }
        );
        let mut right = Effects::default();
        frontend.handle(input, &mut right);
        for effect in right.drain() {
            match effect {
                Effect::Send { to, message: message @ FrontendMessage::Event(..) } => match defect {
                    Defect::LateEvents => self.held.push((to, message)),
                    Defect::BlindJump if !jumps => effects.send(to, message),
                    Defect::BlindJump | Defect::LostEvents => {}
                },
                Effect::Send { to, message: message @ FrontendMessage::Reply(..) } => {
                    effects.send(to, message);
                    self.held.drain(..).for_each(|(to, event)| effects.send(to, event));
                }
                effect => effects.push(effect),
            }
        }
    }

    #[inline]
    fn is_bare(&self) -> bool {
        self.defect.is_none()
    }
}
