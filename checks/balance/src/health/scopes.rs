//! The scopes (search bounds) for a health check and its instance.

use super::{
    diagram::{asked, called},
    history::History,
    machine::{Party, Timer, role},
    planted::{Defect, Setup},
    property,
};
use quorate::world::{Scope, World};
use quorate_core::balance::health::{Config, HealthRequest, Incarnation, Source, Status, Timer::*};

/// The check's configuration in all scopes. Two failures or two passing results change the status. Flap
/// damping keeps a critical instance critical until it has not failed for a while.
pub fn config(source: Source) -> Config {
    Config { source, failures: 2, warnings: 1, successes: 2, falls: 1, reap_ms: 1, ..Config::default() }
}

/// Four probes; answers may be late, or never come.
pub fn probes() -> Scope<Party, History> {
    let setup = Setup { health: config(Source::Probes), defect: None };
    let mut scope = Scope::new("probes", 2, setup).no_other_timers().atomic_writes();
    let answers = [(Status::Passing, 2), (Status::Warning, 1), (Status::Critical, 2)];
    scope.timers = [(Next, 4), (Deadline, 2), (Calm, 1), (Reap, 1)]
        .map(|(timer, budget)| (Timer::Check(timer), budget))
        .into_iter()
        .chain(answers.map(|(status, budget)| (Timer::Answer(status), budget)))
        .collect();
    scope.crashes = 1;
    scope = scope.roles(role);
    scope.call = Some(called);
    scope.ask = Some(asked);
    scope = scope.clients(3, ask);
    scope
}

/// Like [`reports`], with one more request and one more crash.
pub(super) fn more_reports() -> Scope<Party, History> {
    Scope { name: "more-reports", crashes: 2, ..reports() }.clients(7, ask)
}

/// A TTL check: the instance reports its own health, or misses its deadline.
pub fn reports() -> Scope<Party, History> {
    let setup = Setup { health: config(Source::Reports), defect: None };
    let mut scope = Scope { name: "reports", config: setup, ..probes() };
    scope.timers =
        [(Deadline, 2), (Calm, 1), (Reap, 1)].map(|(timer, budget)| (Timer::Check(timer), budget)).into();
    scope = scope.clients(6, ask);
    scope
}

/// The scope of the long random runs.
pub fn wild() -> Scope<Party, History> {
    let mut scope = Scope { name: "wild", crashes: 1, ..probes() }.clients(8, ask);
    scope.timers.values_mut().for_each(|budget| *budget = 60);
    // Give these timers small budgets, so that few probes time out and flap damping rarely ends.
    scope
        .timers
        .extend([(Deadline, 12), (Calm, 2), (Reap, 3)].map(|(timer, budget)| (Timer::Check(timer), budget)));
    scope
}

/// The scope [`probes`] with a planted defect.
pub fn planted(name: &'static str, defect: Defect) -> Scope<Party, History> {
    let mut scope = Scope { name, ..probes() };
    scope.config.defect = Some(defect);
    scope
}

/// Lists the requests that the check may receive next. The registry may send a new registration, repeat the
/// current one (perhaps with an outdated status), or remove it. The instance may send a report for its
/// current registration or for an earlier one.
fn ask(world: &World<Party, History>, asks: &mut Vec<HealthRequest>) {
    let past = world.ghost();
    let ((latest, _), probe) = (past.registry, past.probes.1.0);
    let register = |incarnation, status| HealthRequest::Registered { incarnation, status, probe };
    asks.extend(
        [Status::Passing, Status::Critical].map(|status| register(Incarnation(latest.0 + 1), status)),
    );
    if latest.0 > 0 {
        // A late update may carry an outdated status.
        asks.extend([Status::Passing, Status::Critical].map(|status| register(latest, status)));
        asks.push(HealthRequest::Removed(latest));
        asks.extend([Status::Passing, Status::Critical].map(|status| HealthRequest::Report(latest, status)));
        asks.push(HealthRequest::Report(Incarnation(latest.0 - 1), Status::Critical));
    }
}

/// The model of the check and its instance within `scope`, with its claims.
#[inline]
pub fn model(scope: Scope<Party, History>) -> Scope<Party, History> {
    let model = match scope.config.health.source {
        Source::Probes => scope.claim(property::of_probes),
        Source::Reports => scope,
    };
    model.claim(property::claims)
}
