//! Shows ghosts and mappings the messages that a machine receives.

use super::{inward, outward};
use crate::world::{Renaming, Symmetric};
use quorate_machine::{Connected, Connection, Effects, Input, Labelled, Machine, NodeId};
use serde::{Deserialize, Serialize};
use std::fmt::{self, Debug};
use std::ops::Deref;

/// The machine `M`, with a notice for each message that it receives. Check `World::of::<Receiving<M>>(…)` in place
/// of `M`, and match on the notice in a ghost, a mapping or a step claim:
///
/// ```
/// use quorate::prelude::*;
/// use quorate::wrapper::{Receiving, Seen};
///
/// fn sender<M: Machine>(seen: &Observation<Receiving<M>>) -> Option<NodeId> {
///     let Observation::Published(Seen::Received { from, .. }) = seen else { return None };
///     Some(*from)
/// }
/// ```
///
/// The notice comes before the machine's own effects. It is also published for a duplicate, for a message that the
/// machine ignores, and for one that it sent to itself. So no message is dead, and a search on the default network
/// has more states. There, a ghost must record facts, not counts.
///
/// The wrapper dereferences to `M`, and looks like it in traces.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
#[serde(transparent)]
pub struct Receiving<M>(M);

/// A notice of a [`Receiving`] machine.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Seen<Message, Notice> {
    /// The machine is about to handle a message.
    Received {
        /// The sender.
        from: NodeId,
        /// The message.
        message: Message,
    },
    /// The machine published a notice of its own.
    Notice(Notice),
}

impl<M> Deref for Receiving<M> {
    type Target = M;

    fn deref(&self) -> &M {
        &self.0
    }
}

impl<M: Debug> Debug for Receiving<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl<M: Machine> Machine for Receiving<M> {
    type Config = M::Config;
    type Message = M::Message;
    type Write = M::Write;
    type Durable = M::Durable;
    type Request = M::Request;
    type Response = M::Response;
    type Notice = Seen<M::Message, M::Notice>;
    type TimerKind = M::TimerKind;

    const IS_REPLAYED: bool = M::IS_REPLAYED;

    fn recover(config: &M::Config, id: NodeId, durable: &M::Durable) -> Self {
        Receiving(M::recover(config, id, durable))
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        if let Input::Message { from, message } = &input {
            effects.publish(Seen::Received { from: *from, message: message.clone() });
        }

        let mut inside = Effects::default();
        self.0.handle(inward(input), &mut inside);
        for effect in inside.drain() {
            outward(effect, effects, Seen::Notice);
        }
    }

    fn persist(durable: &mut M::Durable, write: &M::Write) {
        M::persist(durable, write);
    }

    fn check_invariants(&self) {
        self.0.check_invariants();
    }

    fn replay_caveats(&self) -> Vec<(&'static str, bool)> {
        self.0.replay_caveats()
    }

    fn trace_label(item: Labelled<'_, Self>, name_of: &dyn Fn(NodeId) -> String) -> Option<String> {
        let inner = match item {
            Labelled::Message(message) => Labelled::Message(message),
            Labelled::Request(request) => Labelled::Request(request),
            Labelled::Timer(kind) => Labelled::Timer(kind),
            Labelled::Response(response) => Labelled::Response(response),
            Labelled::Notice(Seen::Notice(notice)) => Labelled::Notice(notice),
            _ => return None,
        };
        M::trace_label(inner, name_of)
    }

    fn byte_stream(message: &Self::Message) -> Option<u64> {
        M::byte_stream(message)
    }

    fn replay_conditions(&self) -> Option<String> {
        self.0.replay_conditions()
    }
}

impl<M: Connected> Connected for Receiving<M> {
    fn connection(message: &M::Message) -> Option<Connection> {
        M::connection(message)
    }

    fn closed(connection: Connection) -> M::Message {
        M::closed(connection)
    }
}

impl<M: Symmetric> Symmetric for Receiving<M> {
    fn rename(&mut self, ids: &Renaming) {
        self.0.rename(ids);
    }

    fn rename_message(message: &mut M::Message, ids: &Renaming) {
        M::rename_message(message, ids);
    }

    fn rename_write(write: &mut M::Write, ids: &Renaming) {
        M::rename_write(write, ids);
    }

    fn rename_durable(durable: &mut M::Durable, ids: &Renaming) {
        M::rename_durable(durable, ids);
    }

    fn rename_response(response: &mut M::Response, ids: &Renaming) {
        M::rename_response(response, ids);
    }

    fn rename_notice(seen: &mut Self::Notice, ids: &Renaming) {
        match seen {
            Seen::Received { from, message } => {
                *from = ids.of(*from);
                M::rename_message(message, ids);
            }
            Seen::Notice(notice) => M::rename_notice(notice, ids),
        }
    }
}
