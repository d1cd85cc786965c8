//! The health check refines the model `health`.

use super::{history::History, machine::Party, scopes};
use quorate::{
    refine::{OnWorld, Refinement, Refines, Walk},
    world::{Observation, Scope},
};
use quorate_core::balance::health::{HealthRequest, Notice, ProbeMessage, Source, Status};
use quorate_machine::NodeId;
use quorate_model::balance::health::{
    Check,
    action::Action,
    state::{self as model, Counted, State},
};

/// The world of a health check, with the claim that it refines the model `health`.
pub type Refining = Refinement<OnWorld<RefinesCheck>>;

/// The refinement mapping from the production health check to the model with these thresholds.
#[derive(Clone, Debug)]
pub struct RefinesCheck(Check);

/// The claim that the health check refines the model `health` within `scope`.
#[inline]
pub fn refining(scope: Scope<Party, History>) -> Refining {
    let config = scope.config.health;
    let reports = config.source == Source::Reports;
    let threshold = |threshold: u8| if reports { 1 } else { threshold };
    let specification = Check {
        failures: threshold(config.failures),
        warnings: threshold(config.warnings),
        successes: threshold(config.successes),
        falls: config.falls,
        reports,
        ..Check::probing()
    };
    Refinement::new(scopes::model(scope), OnWorld(RefinesCheck(specification)))
}

impl Refines for RefinesCheck {
    type Machine = Party;
    type Ghost = History;
    type Abstract = Check;

    fn specification(&self) -> &Check {
        &self.0
    }

    fn abstraction(&self, _: &[&()], past: &History) -> State {
        let counted =
            |(result, after): &(Status, Status)| Counted { result: status(*result), status: status(*after) };
        State {
            incarnation: past.told.0 as u8,
            status: past.status.map(status),
            sent: past.probes.0,
            is_awaited: past.is_awaited,
            results: past.results.iter().map(counted).collect(),
            falls: if self.0.falls > 0 { past.falls } else { 0 },
            critical_since: past.critical_since,
            is_reaped: past.is_reaped,
        }
    }

    fn witness(&self, _: NodeId, seen: &Observation<Party>, past: &History, walk: &mut Walk<'_, Check>) {
        let action = match seen {
            Observation::Requested {
                request: HealthRequest::Registered { incarnation, status: known, .. },
                ..
            } => Action::Register { incarnation: incarnation.0 as u8, status: status(*known) },
            Observation::Requested { request: HealthRequest::Removed(incarnation), .. } => {
                Action::Remove { incarnation: incarnation.0 as u8 }
            }
            Observation::Sent { message: ProbeMessage::Probe(_), .. } => Action::Probe,
            Observation::Published(Notice::Counted(result)) => {
                // A result that differs from the instance's answer to the last probe must belong to an
                // earlier probe.
                let is_its_own = result.is_none() || *result == past.answer;
                let probe = if is_its_own { past.probes.0 } else { 0 };
                // A world does not record when a timer was set, so assume that the latest TTL deadline fired.
                // `effects.rs` checks that assumption.
                let deadline = result.is_none().then_some(past.results.len() as u8);
                let probe = if self.0.reports { deadline } else { Some(probe) };
                Action::Count { probe, result: result.map_or(model::Status::Critical, status) }
            }
            Observation::Published(Notice::Calm) => Action::Calm,
            Observation::Published(Notice::Reap(_)) => Action::Reap,
            Observation::Crashed => Action::Restart,
            // The model's `Count` action already includes the change of status.
            Observation::Published(Notice::Became { .. })
            | Observation::Requested { request: HealthRequest::Report(..), .. }
            | Observation::Sent { message: ProbeMessage::Answer(..), .. }
            | Observation::Durable(())
            | Observation::Replied { .. }
            | Observation::DiskLost(())
            | Observation::Restarted => return,
        };
        walk.take(action);
    }

    fn same(&self, wanted: &Action, named: &Action) -> bool {
        wanted == named
    }

    fn unevaluated(&self) -> Vec<(&'static str, &'static str)> {
        let why = "the scope bounds the timers; on shipped code it is only sampled, as a part of ND-L10";
        vec![("RB-L4", why)]
    }
}

fn status(status: Status) -> model::Status {
    match status {
        Status::Passing => model::Status::Passing,
        Status::Warning => model::Status::Warning,
        Status::Critical => model::Status::Critical,
    }
}
