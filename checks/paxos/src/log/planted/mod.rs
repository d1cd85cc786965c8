//! Known defects, injected by a wrapper that leaves the production Paxos core unchanged.
//!
//! The wrapper, [`Planted`], alters the inputs and the effects of the real replica. A scope can also change
//! what a write does to the disk. The core itself has no code for planting defects. Defects that no wrapper
//! can inject are source patches in `checks/mutants`; each patch names the scope that detects its defect. The
//! defect ids are those of the table in `model/src/paxos/mod.rs`.

mod agreement;
mod execution;
mod livelock;

pub use agreement::{P01, P03, P05, P07, P09, P11, P13, P15, P27};
pub use execution::{P09Observer, P17, P21, P23};
pub(super) use livelock::P45;
pub use livelock::{P31, P33, P35, P37, P43};

use super::core::{Core, Part};
use quorate_core::paxos::{Ballot, Config, Durable, Message, Request, Response, Slot, Write};
use quorate_flat::Set;
use quorate_machine::{Effect, Effects, Input, Machine, NodeId};
use serde::{Serialize, Serializer};
use std::{
    fmt::{self, Debug},
    hash::{Hash, Hasher},
};

/// The path and the file of each module that has defects.
const FILES: [(&str, &str); 3] = [agreement::FILE, execution::FILE, livelock::FILE];

/// A defect that a wrapper injects into a replica. The default methods change nothing; a defect overrides
/// some of them.
///
/// The layer holds its defect as a value. If it were a type parameter, the world and the search would be compiled once for
/// each defect.
pub trait Defect: Send + Sync + 'static {
    /// The defect's id, the same as in the models.
    fn id(&self) -> &'static str;

    /// A short description of the defect.
    fn what(&self) -> &'static str;

    /// The file that implements it, and a text of the line at which that begins.
    fn source(&self) -> (&'static str, String) {
        let (module, name) = std::any::type_name::<Self>().rsplit_once("::").unwrap_or_default();
        let file = FILES.into_iter().find(|(own, _)| *own == module).map_or("", |(_, file)| file);
        (file, format!("impl Defect for {name} "))
    }

    /// The initial value of the state that the defect keeps at replica `id`.
    fn at(&self, _id: NodeId) -> Notes {
        Notes::default()
    }

    /// The id that replica `id` believes it has.
    fn name(&self, id: NodeId) -> NodeId {
        id
    }

    /// Changes the configuration.
    fn config(&self, config: &Config) -> Config {
        *config
    }

    /// Changes an input before the replica receives it. May change the replica too.
    fn input(&self, _notes: &mut Notes, _replica: &mut Core, input: Input<Core>) -> Input<Core> {
        input
    }

    /// Answers a request in place of the replica, or returns `None` to let the replica handle the request.
    fn answers(&self, _replica: &Core, _request: &Request<u8>) -> Option<Response> {
        None
    }

    /// Changes a message that the replica sends, or its receiver. `None` drops the message.
    fn sends(&self, _notes: &Notes, _replica: &Core, to: NodeId, message: Message<u8, Part>) -> Option<Sent> {
        Some((to, message))
    }

    /// Changes the effect of a write on the disk.
    fn disk(&self) -> Persist {
        Durable::apply
    }
}

/// The effect of a write on a disk.
pub type Persist = fn(&mut Durable<u8, Part>, &Write<u8, Part>);

/// The state that a defect keeps between inputs.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct Notes {
    /// The id of the replica that has the defect.
    pub me: NodeId,
    /// The replica to which P11 redirects `Promise` and `Accepted` replies.
    pub asker: NodeId,
    /// The first slot that the last `Prepare` asked for, if that slot is already compacted.
    pub from: Option<Slot>,
    /// The ballot for which promises are counted.
    pub ballot: Ballot,
    /// The replicas whose promises were counted.
    pub counted: Set<NodeId>,
}

/// A message with its receiver.
pub type Sent = (NodeId, Message<u8, Part>);

/// A reference to a defect, compared by its id and description.
#[derive(Clone, Copy)]
pub struct Known(pub(super) &'static dyn Defect);

impl PartialEq for Known {
    fn eq(&self, other: &Self) -> bool {
        self.0.id() == other.0.id() && self.0.what() == other.0.what()
    }
}

impl Eq for Known {}

impl Hash for Known {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.id().hash(state);
    }
}

impl Debug for Known {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0.id())
    }
}

impl Serialize for Known {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.what().serialize(serializer)
    }
}

/// The layer that adds a defect to a replica.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct Planted {
    defect: Known,
    notes: Notes,
}

impl Planted {
    /// Recovers the replica from `durable`, and returns it with its layer.
    pub(super) fn recover(
        defect: Known,
        config: &Config,
        id: NodeId,
        durable: &Durable<u8, Part>,
    ) -> (Core, Planted) {
        let replica = Core::recover(&defect.0.config(config), defect.0.name(id), durable);
        (replica, Planted { defect, notes: defect.0.at(id) })
    }

    /// Handles one input of the replica.
    pub(super) fn handle(&mut self, replica: &mut Core, input: Input<Core>, effects: &mut Effects<Core>) {
        let Planted { defect: Known(defect), notes } = self;
        if let Input::Request { id, request } = &input
            && let Some(response) = defect.answers(replica, request)
        {
            return effects.reply(*id, response);
        }
        let input = defect.input(notes, replica, input);
        let mut real = Effects::default();
        replica.handle(input, &mut real);
        for effect in real.drain() {
            match effect {
                Effect::Send { to, message } => {
                    if let Some((to, message)) = defect.sends(notes, replica, to, message) {
                        effects.push(Effect::Send { to, message });
                    }
                }
                effect => effects.push(effect),
            }
        }
    }
}
