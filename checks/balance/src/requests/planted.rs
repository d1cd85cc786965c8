//! Known defects, injected by a layer that wraps the production retry logic.

use quorate::wrapper::Layer;
use quorate_core::balance::{
    Retries,
    requests::{AttemptMessage, Attempts, Config, Failure, Timer},
};
use quorate_machine::{Effect, Effects, Input, Machine, NodeId};
use serde::Serialize;

/// The file that the traces of a defect link to.
pub(super) const FILE: &str = file!();

/// A known defect.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub enum Defect {
    /// B11: when a client disconnects, its request stays counted at the host.
    Kept,
    /// B15: a retry does not exclude the hosts that have failed.
    Forgetful,
    /// Every failure is treated as a failure to connect, so a non-idempotent request is retried.
    Careless,
    /// An attempt has no deadline.
    Patient,
    /// The failure of an earlier attempt counts for the current attempt.
    Confused,
}

/// Every planted defect, with its name, its description, the claim that it violates, and the length of the
/// shortest counterexample.
pub const ALL: [(Defect, &str, &str, (&str, u32)); 5] = [
    (Defect::Kept, "b11-kept", "an abandoned request stays counted at its host", ("refines", 2)),
    (Defect::Forgetful, "b15", "a request is retried on the same host", ("refines", 2)),
    (Defect::Careless, "sent-twice", "a request is retried after any failure, safe or not", ("refines", 3)),
    (Defect::Patient, "no-deadline", "an attempt has no deadline", ("deadline", 1)),
    (Defect::Confused, "late-failure", "an earlier attempt's failure counts again", ("refines", 4)),
];

/// The settings of a proxy.
#[derive(Clone, Copy, Debug)]
pub struct Setup {
    /// The limits on the attempts and the time of each request.
    pub bounds: Config,
    /// The number of requests.
    pub requests: u8,
    /// The number of hosts.
    pub hosts: u8,
    /// The retry budget.
    pub retries: Retries,
    /// The planted defect, if any.
    pub defect: Option<Defect>,
}

/// The layer that adds a defect to a request.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct Planted {
    defect: Option<Defect>,
    /// The number of the last attempt.
    number: u8,
}

impl Layer<Attempts> for Planted {
    type Config = Setup;

    fn recover(setup: &Setup, id: NodeId, (): &()) -> (Attempts, Planted) {
        (Attempts::recover(&setup.bounds, id, &()), Planted { defect: setup.defect, number: 0 })
    }

    fn handle(&mut self, request: &mut Attempts, input: Input<Attempts>, effects: &mut Effects<Attempts>) {
        let Some(defect) = self.defect else { return request.handle(input, effects) };
        let is_leave = !request.is_open() || matches!(input, Input::Request { .. });
        let input = match (defect, input) {
            (Defect::Careless, Input::Message { from, message: AttemptMessage::Failed(to, _) }) => {
                Input::Message { from, message: AttemptMessage::Failed(to, Failure::Unreached) }
            }
            (Defect::Confused, Input::Message { from, message: AttemptMessage::Failed(mut to, failure) }) => {
                to.number = self.number;
                Input::Message { from, message: AttemptMessage::Failed(to, failure) }
            }
            (_, input) => input,
        };
        let mut right = Effects::default();
        request.handle(input, &mut right);
        for mut effect in right.drain() {
            if let Effect::Send { message: AttemptMessage::Try { number, tried }, .. } = &mut effect {
                self.number = *number;
                if defect == Defect::Forgetful {
                    tried.clear();
                }
            }
            let is_lost = match &effect {
                Effect::Send { message: AttemptMessage::Over { .. }, .. } => {
                    defect == Defect::Kept && is_leave
                }
                Effect::SetTimer(Timer::Try) => defect == Defect::Patient,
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
