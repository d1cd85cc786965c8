//! The Paxos core as the checks run it, wrapped in optional layers for snapshots and planted defects.
//!
//! Most scopes use no layer. Some need one that takes snapshots, and planted defects are a layer that changes inputs and
//! effects. All of them share one type and differ only in configuration, so the world and its search are compiled once.

use super::{
    core::{Core, Part},
    labels::{request_label, response_label},
    planted::{Known, Planted},
    snapshots::Snapshots,
};
use quorate::wrapper::{Layer, Wrapper};
use quorate_core::paxos::{self, Durable};
use quorate_machine::{Effects, Input, Labelled, Machine, NodeId};
use serde::Serialize;

/// The Paxos core, wrapped in its optional [`Layers`].
pub type Wrapped = Wrapper<Core, Layers>;

/// An event in a simulated cluster of Paxos replicas.
pub type Event = quorate::world::Event<Wrapped>;

/// An observable effect of an [`Event`], such as a sent message or a durable write.
pub type Observation = quorate::world::Observation<Wrapped>;

/// The configuration of the Paxos core and of its wrappers for snapshots and planted defects.
#[derive(Clone, Debug)]
pub struct Setup {
    /// The configuration of the core.
    pub core: paxos::Config,
    /// The number of chunks of each snapshot; 0 for no snapshots.
    pub chunks: u32,
    /// The planted defect, if any.
    pub defect: Option<Known>,
}

impl Setup {
    /// The Paxos core alone, with no snapshot layer and no planted defect.
    pub fn of(core: paxos::Config) -> Setup {
        Setup { core, chunks: 0, defect: None }
    }
}

/// The optional wrappers of the Paxos core. The inner one injects a planted defect, and the outer one takes
/// snapshots.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct Layers {
    #[serde(skip_serializing_if = "Option::is_none")]
    planted: Option<Box<Planted>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    snapshots: Option<Box<Snapshots>>,
}

impl Layer<Core> for Layers {
    type Config = Setup;

    fn recover(setup: &Setup, id: NodeId, durable: &Durable<u8, Part>) -> (Core, Self) {
        let Setup { core, chunks, defect } = setup;
        let snapshots = (*chunks > 0).then(|| Box::new(Snapshots::recover(*chunks, durable)));
        let (core, planted) = match defect {
            Some(defect) => {
                let (core, planted) = Planted::recover(*defect, core, id, durable);
                (core, Some(Box::new(planted)))
            }
            None => (Core::recover(core, id, durable), None),
        };
        (core, Layers { planted, snapshots })
    }

    fn handle(&mut self, core: &mut Core, input: Input<Core>, effects: &mut Effects<Core>) {
        let Layers { planted, snapshots } = self;
        let mut below = |core: &mut Core, input, effects: &mut Effects<Core>| match planted {
            Some(planted) => planted.handle(core, input, effects),
            None => core.handle(input, effects),
        };
        match snapshots {
            Some(snapshots) => snapshots.handle(core, &mut below, input, effects),
            None => below(core, input, effects),
        }
    }

    fn check_invariants(&self, core: &Core) {
        // A planted defect may break the core's own invariants.
        if self.planted.is_none() {
            core.check_invariants();
        }
        self.snapshots.iter().for_each(|snapshots| snapshots.check_invariants(core));
    }

    fn is_bare(&self) -> bool {
        self.planted.is_none() && self.snapshots.is_none()
    }

    fn label_in_traces(item: Labelled<'_, Core>, _: &dyn Fn(NodeId) -> String) -> Option<String> {
        match item {
            Labelled::Request(request) => Some(request_label(request)),
            Labelled::Response(response) => Some(response_label(response)),
            _ => None,
        }
    }
}
