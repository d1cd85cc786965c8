//! Claims on effects that leave no trace in a world: restarting a timer that already runs, and repeating a notice.
//!
//! Each claim gives one request to a copy of the check, in every reachable state, and examines the effects.

use super::history::History;
use super::machine::{CHECK, Party, Timer::Check};
use quorate::world::{Scope, World};
use quorate_core::balance::health::{HealthRequest, Notice, Status, Timer};
use quorate_machine::{Output, RequestId};
use quorate_spec::Claims;

type Model = Scope<Party, History>;
type State = World<Party, History>;

const STATUSES: [Status; 3] = [Status::Passing, Status::Warning, Status::Critical];

/// Adds the claims of a TTL check.
pub(super) fn claims(claims: &mut Claims<Model>) {
    claims
        .always("renewal", "every report restarts the deadline", restarts_deadline)
        .when(|_, world| world.ghost().status.is_some())
        .always("repetition", "the check repeats its status exactly if the registry has another", repeats)
        .when(|_, world| world.ghost().status.is_some())
        .always("removal-due", "a further failure does not postpone the removal", keeps_removal_timer)
        .when(|_, world| world.ghost().status == Some(Status::Critical));
}

fn effects_of(world: &State, request: HealthRequest) -> Vec<Output<Party>> {
    let mut outputs = Vec::new();
    if let Some(driver) = world.node(CHECK).driver() {
        driver.clone().request(RequestId(0), request, &mut outputs);
    }
    outputs
}

/// RB-S14 for timers. Compare consul#4742.
fn restarts_deadline(_: &Model, world: &State) -> Result<(), String> {
    for status in STATUSES {
        let effects = effects_of(world, HealthRequest::Report(world.ghost().told, status));
        if !effects.contains(&Output::SetTimer(Check(Timer::Deadline))) {
            return Err(format!("a report of {status:?} would leave the old deadline running"));
        }
    }
    Ok(())
}

/// RB-L1 depends on this if a notice is lost.
fn repeats(_: &Model, world: &State) -> Result<(), String> {
    let Some(own) = world.ghost().status else { return Ok(()) };
    let incarnation = world.ghost().told;
    let notice = Output::Publish(Notice::Became { incarnation, status: own });

    for status in STATUSES {
        let effects = effects_of(world, HealthRequest::Registered { incarnation, status, probe: 0 });
        if effects.contains(&notice) != (status != own) {
            return Err(format!("the check has {own:?}, and would answer {status:?} with {effects:?}"));
        }
    }
    Ok(())
}

/// RB-L4 depends on this if failures are more frequent than the removal timer.
fn keeps_removal_timer(_: &Model, world: &State) -> Result<(), String> {
    let effects = effects_of(world, HealthRequest::Report(world.ghost().told, Status::Critical));
    if effects.contains(&Output::SetTimer(Check(Timer::Reap))) {
        return Err("the instance is critical, and a failure would restart its removal timer".to_owned());
    }
    Ok(())
}
