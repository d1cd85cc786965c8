//! The reason for a violation of each claim.
//!
//! A function that takes a `Violation` explains a counterexample, or returns `None` if it finds no cause.
//! `run.when(condition)` is a phrase that names the step at which the condition last became true.

use super::*;
use quorate_spec::words::{list, named, plural};
use quorate_spec::{Step, Violation, property};

fn names<'h>(hosts: impl IntoIterator<Item = &'h Host>) -> String {
    named("host", hosts.into_iter().map(|host| format!("h{}", host.0)))
}

/// Explains a violation of RB-S1 (a pick that begins after a publish uses the published snapshot).
pub(super) fn no_replaced_snapshot(run: &Violation<Choose>) -> Option<String> {
    Some(format!(
        "the pick uses the previous snapshot, although a newer one was announced {}, before the pick \
         began",
        run.when(|past| past.is_announced)
    ))
}

/// Explains a violation of RB-S2 (no host that is known to be down is picked while others are available).
pub(super) fn no_host_that_is_down(run: &Violation<Choose>) -> Option<String> {
    let Step { before, event, .. } = run.step()?;
    let model = run.model;
    let is_down = |snapshot: &[HostStatus], host: &Host| !snapshot[host.index()].is_up();
    let (snapshot, candidates) = look(before, event)?;
    let host =
        candidates.iter().find(|host| is_down(&before.newest, host) && is_down(&before.previous, host))?;
    let when = run.when(|past| is_down(&past.newest, host));

    let is_available =
        |host: &usize| model.weights[*host] > 0 && snapshot[*host].is_up() && !snapshot[*host].is_draining;
    let available_hosts = (0..snapshot.len()).filter(is_available);

    Some(format!(
        "h{} went down {when}, but is a candidate of this pick, whose snapshot lists {} as available",
        host.0,
        list(available_hosts.map(|host| format!("h{host}")))
    ))
}

/// Explains a violation of RB-S3 (a pick returns a host whenever one is eligible) or RB-S4 (only panic mode
/// picks a down host, or refuses while a host is up).
pub(super) fn availability(run: &Violation<Choose>) -> Option<String> {
    let Step { before, event, .. } = run.step()?;
    let model = run.model;
    let (snapshot, hosts) = look(before, event)?;
    let up = available(model, snapshot).count();
    let all = members(model, snapshot).count();

    if hosts.is_empty() && !is_panic(model, snapshot) {
        return Some(format!(
            "the pick finds no host, although {up} of {} can serve it",
            plural(all, "host")
        ));
    }

    let mode = if is_panic(model, snapshot) { "on" } else { "off" };
    let outcome = match hosts.iter().find(|host| !snapshot[host.index()].is_up()) {
        Some(host) => format!("h{}, which is down", host.0),
        None => names(hosts),
    };

    Some(format!(
        "the pick finds {outcome}, although panic mode is {mode} ({up} of {} up; the panic threshold is {}%)",
        plural(all, "host"),
        model.threshold
    ))
}

/// Explains a violation of RB-S5 (at most the configured percentage is ejected, and never the last host).
pub(super) fn few_are_ejected(run: &Violation<Choose>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    let ejected = state.newest.iter().filter(|status| status.ejected > 0).count();
    let all = model.weights.len();

    let fault = if ejected * 100 > all * usize::from(model.ejected) {
        format!("is more than the limit of {}%", model.ejected)
    } else {
        "leaves no host to serve requests".to_owned()
    };
    Some(format!("the balancer has ejected {ejected} of {}, which {fault}", plural(all, "host")))
}

/// Explains a violation of RB-S6 (a host with weight zero is never picked).
pub(super) fn weight_zero_gets_nothing(run: &Violation<Choose>) -> Option<String> {
    let Step { before, event, .. } = run.step()?;
    let model = run.model;
    let (_, candidates) = look(before, event)?;
    let host = candidates.iter().find(|host| model.weights[host.index()] == 0)?;
    Some(format!("h{} has weight 0, but is a candidate of this pick, so it can be picked", host.0))
}

/// Explains a violation of RB-S8 (a pick compares distinct hosts and takes the one whose load it read as
/// lowest).
pub(super) fn least_loaded(run: &Violation<Choose>) -> Option<String> {
    let Step { before, event, after, .. } = run.step()?;
    let (candidates, host) = decision(before, event, after)?;
    let hosts = candidates.iter().map(|candidate| format!("h{}", candidate.host.0));
    if let Err(twice) = property::uniqueness("host", hosts) {
        return Some(format!("{twice} among the candidates, so the pick compares a host with itself"));
    }

    let loads = candidates.iter().map(|Candidate { host, weight, load }| {
        format!("h{} has {} in flight at weight {weight}", host.0, load.unwrap_or(0))
    });
    Some(format!(
        "the pick takes h{}, which does not have the lowest load per weight: {}",
        host.0,
        list(loads)
    ))
}

/// Explains a violation of RB-S9 (each host's counter equals the number of requests that it is serving).
pub(super) fn in_flight_is_conserved(run: &Violation<Choose>) -> Option<String> {
    let state = run.last;
    (0..).zip(&state.in_flight).find_map(|(host, counted)| {
        let served =
            state.requests.iter().filter(|request| **request == Request::Running(Host(host))).count();
        (usize::try_from(*counted) != Ok(served)).then(|| {
            format!(
                "h{host} is serving {}, but its in-flight counter is {counted}",
                plural(served, "request")
            )
        })
    })
}

/// Explains a violation of RB-S11 (an admitted host starts at the lowest weight and gains at most one step at
/// a time).
pub(super) fn starts_slowly(run: &Violation<Choose>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    let model = run.model;
    before.newest.iter().zip(&after.newest).enumerate().find_map(|(host, (old, new))| {
        let max_warmth = if old.is_up() { old.warmth + 1 } else { 0 };
        let how = if old.is_up() { "jumps to" } else { "is readmitted with" };
        // A host has `(warmth + 1) / parts` of its weight.
        let parts = model.slow_start + 1;
        (new.is_up() && new.warmth > max_warmth).then(|| {
            format!(
                "h{host} {how} {}/{parts} of its weight, but slow start allows only {}/{parts}",
                new.warmth + 1,
                max_warmth + 1
            )
        })
    })
}

/// Explains a violation of RB-S18 (a pick sees the members, health and weights of a single version).
pub(super) fn is_of_one_version(run: &Violation<Choose>) -> Option<String> {
    let Step { before, event, after, .. } = run.step()?;
    let model = run.model;
    let Action::Look { request, .. } = event else { return None };
    let (snapshot, _) = look(before, event)?;
    let Request::Comparing(candidates) = &after.requests[usize::from(*request)] else { return None };

    let is_panic = is_panic(model, snapshot);
    candidates.iter().find_map(|Candidate { host, weight, .. }| {
        let status = snapshot[host.index()];
        let slow_start_factor = if is_panic { 1 } else { status.warmth + 1 };
        let expected = model.weights[host.index()] * slow_start_factor;

        let fact = if status.is_draining {
            "is draining".to_owned()
        } else if !is_panic && !status.is_up() {
            "is down".to_owned()
        } else if expected != *weight {
            format!("has weight {expected}")
        } else {
            return None;
        };

        Some(format!(
            "the pick sees h{} as available with weight {weight}, but in the version that it took, h{} \
         {fact}",
            host.0, host.0
        ))
    })
}

/// Explains a violation of RB-L2 (each tick shortens the remaining ejection time of every ejected host).
pub(super) fn ejected_hosts_return(run: &Violation<Choose>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    let mut hosts = before.newest.iter().zip(&after.newest).enumerate();
    let (host, (old, new)) = hosts.find(|(_, (old, new))| old.ejected > 0 && new.ejected >= old.ejected)?;
    let when = run.when(|past| past.newest[host].ejected > 0);

    Some(format!(
        "h{host} was ejected {when} and had {} left, but after this tick it has {} left",
        plural(old.ejected, "tick"),
        new.ejected
    ))
}
