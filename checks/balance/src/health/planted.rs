//! Known defects, injected by a layer that wraps the production health check.

use quorate::wrapper::Layer;
use quorate_core::balance::health::{Config, Health, Probe, ProbeMessage, Status, Timer};
use quorate_machine::{Effect, Effects, Input, Machine, NodeId};
use serde::Serialize;

/// The file that the traces of a defect link to.
pub(super) const FILE: &str = file!();

/// A known defect.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub enum Defect {
    /// B17: the first result changes the status, whatever the thresholds.
    Hasty,
    /// B19: a critical instance is no longer probed.
    Forsaken,
    /// B23: a late answer counts as the answer to the current probe.
    Confused,
    /// The removal timer is not cancelled when the instance recovers.
    Unforgotten,
}

/// Every planted defect, with its name, its description, the claim that it violates, and the length of the
/// shortest counterexample.
pub const ALL: [(Defect, &str, &str, (&str, u32)); 4] = [
    (Defect::Hasty, "b17", "the first result decides, whatever the thresholds", ("refines", 3)),
    (Defect::Forsaken, "b19", "a critical instance is no longer probed", ("goes-on", 1)),
    (Defect::Confused, "b23", "a late answer counts for the current probe", ("refines", 7)),
    (Defect::Unforgotten, "reap-goes-on", "an instance that has recovered is removed", ("removal", 2)),
];

/// The configuration of a health check and of the layer that injects a defect into it.
#[derive(Clone, Copy, Debug)]
pub struct Setup {
    /// The settings of the check.
    pub health: Config,
    /// The planted defect, if any.
    pub defect: Option<Defect>,
}

/// The layer that adds a defect to a check.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct Planted {
    defect: Option<Defect>,
    /// The last probe that the check sent.
    last: Probe,
}

impl Layer<Health> for Planted {
    type Config = Setup;

    fn recover(setup: &Setup, id: NodeId, (): &()) -> (Health, Planted) {
        let mut config = setup.health;
        if setup.defect == Some(Defect::Hasty) {
            (config.failures, config.successes) = (1, 1);
        }
        (Health::recover(&config, id, &()), Planted { defect: setup.defect, last: Probe::default() })
    }

    fn handle(&mut self, health: &mut Health, input: Input<Health>, effects: &mut Effects<Health>) {
        let Some(defect) = self.defect else { return health.handle(input, effects) };
        let input = match input {
            Input::Message { from, message: ProbeMessage::Answer(_, status) }
                if defect == Defect::Confused =>
            {
                Input::Message { from, message: ProbeMessage::Answer(self.last, status) }
            }
            input => input,
        };
        let mut right = Effects::default();
        health.handle(input, &mut right);
        for effect in right.drain() {
            if let Effect::Send { message: ProbeMessage::Probe(probe), .. } = &effect
                && defect == Defect::Confused
            {
                self.last = *probe;
            }
            let is_lost = match &effect {
                Effect::SetTimer(Timer::Next) => {
                    defect == Defect::Forsaken && health.status() == Some(Status::Critical)
                }
                Effect::CancelTimer(Timer::Reap) => defect == Defect::Unforgotten,
                _ => false,
            };
            if !is_lost {
                effects.push(effect);
            }
        }
    }

    fn is_bare(&self) -> bool {
        self.defect.is_none()
    }
}
