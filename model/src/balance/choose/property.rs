//! The claims about the balancer. The main ones say that a pick finds a host if it can, and avoids those that are down.
//!
//! `claims` gives each its id and sentence. A claim's `when` must occur in some run, so that the claim cannot hold
//! vacuously.

mod reason;

use super::action::Action;
use super::state::{Candidate, Host, HostStatus, Request, State};
use super::{Choose, Panic, Policy};
use quorate_spec::Claims;

/// RB-S3: a pick returns a host whenever one is eligible. Compare envoy#7478, where requests failed although
/// hosts were available.
pub fn picks_if_it_can(model: &Choose, before: &State, action: &Action, _: &State) -> bool {
    let Some((snapshot, hosts)) = look(before, action) else { return true };
    let has_host = match (is_panic(model, snapshot), model.panic) {
        (true, Panic::Refuse) => false,
        (true, Panic::Spread) => members(model, snapshot).next().is_some(),
        (false, _) => available(model, snapshot).next().is_some(),
    };
    let finds_host = !hosts.is_empty();
    finds_host == has_host
}

/// RB-S2: a pick avoids hosts that are known to be down, which means down in both of the last two snapshots.
pub fn no_host_that_is_down(model: &Choose, before: &State, action: &Action, _: &State) -> bool {
    let Action::Look { hosts, .. } = action else { return true };
    let snapshots = [&before.newest, &before.previous];
    let is_normal = |snapshot: &&Vec<HostStatus>| {
        available(model, snapshot).next().is_some() && !is_panic(model, snapshot)
    };
    let is_up = |host: &Host| snapshots.iter().any(|snapshot| snapshot[host.index()].is_up());
    // In panic mode, or without an available host, the claim requires nothing.
    !snapshots.iter().all(is_normal) || hosts.iter().all(is_up)
}

/// Adds the claims that apply to the configured balancer.
pub(super) fn claims(model: &Choose, claims: &mut Claims<Choose>) {
    claims
        .always_step("RB-S3", "availability: a pick returns a host whenever one is eligible", picks_if_it_can)
        .because(reason::availability)
        .when_step(a_pick_begins)
        .always_step("RB-S6", "a host with weight zero is never picked", weight_zero_gets_nothing)
        .because(reason::weight_zero_gets_nothing)
        .when_step(a_pick_begins)
        .always(
            "RB-S9",
            "in-flight accounting: each host's counter equals the number of requests that it is serving",
            in_flight_is_conserved,
        )
        .because(reason::in_flight_is_conserved)
        .when(a_request_was_served)
        .sometimes("RB-R4", "a request is cancelled in flight", cancelled_in_flight);
    if model.policy != Policy::Random {
        claims
            .always_step(
                "RB-S8",
                "least load: a pick compares distinct hosts and takes the one whose load it read as lowest",
                least_loaded,
            )
            .because(reason::least_loaded)
            .when_step(a_pick_compares);
    }

    if model.changes > 0 {
        claims
            .always_step(
                "RB-S1",
                "fresh snapshots: a pick that begins after a publish uses the published snapshot",
                no_replaced_snapshot,
            )
            .because(reason::no_replaced_snapshot)
            .when_step(a_pick_begins)
            .always_step(
                "RB-S2",
                "no host that is known to be down is picked while others are available",
                no_host_that_is_down,
            )
            .because(reason::no_host_that_is_down)
            .when_step(a_host_is_down)
            .always_step(
                "RB-S4",
                "panic threshold: only panic mode picks a down host, or refuses while a host is up",
                panics_by_the_threshold,
            )
            .because(reason::availability)
            .when_step(a_host_is_down)
            .always_step(
                "RB-S18",
                "consistent snapshots: a pick sees the members, health and weights of a single version",
                is_of_one_version,
            )
            .because(reason::is_of_one_version)
            .when_step(a_pick_begins)
            .sometimes("RB-R3", "a host that was down is readmitted", admitted_again);
    }
    admission_claims(model, claims);
}

/// Adds the claims on slow start, panic mode and ejection.
fn admission_claims(model: &Choose, claims: &mut Claims<Choose>) {
    if model.slow_start > 0 {
        claims
            .always_step(
                "RB-S11",
                "slow start: an admitted host starts at the lowest weight and gains at most one step at a \
                 time",
                starts_slowly,
            )
            .because(reason::starts_slowly)
            .when_step(a_host_is_admitted_or_warms);
    }

    if model.threshold > 0 && model.changes > 1 {
        claims.sometimes("RB-R1", "panic mode is entered and left", panicked);
    }
    if model.failures > 0 {
        claims
            .always(
                "RB-S5",
                "ejection bound: at most the configured percentage is ejected, and never the last host",
                few_are_ejected,
            )
            .because(reason::few_are_ejected)
            .when(a_host_is_ejected);
    }

    if model.failures > 0 && model.ticks > 1 {
        claims
            .always_step(
                "RB-L2",
                "no starvation: each tick shortens the remaining ejection time of every ejected host",
                ejected_hosts_return,
            )
            .because(reason::ejected_hosts_return)
            .when_step(a_host_awaits_readmission);
    }
}

/// RB-S1: a pick does not use a snapshot that was replaced before it began. Compare grpc-go#5274, where
/// removed connections were still used.
pub fn no_replaced_snapshot(_: &Choose, before: &State, action: &Action, _: &State) -> bool {
    !matches!(action, Action::Look { is_behind: true, .. }) || !before.is_announced
}

/// RB-S4: panic mode applies only below the threshold, so a threshold of 0 disables it. Source: Envoy, *Panic
/// threshold*.
pub fn panics_by_the_threshold(model: &Choose, before: &State, action: &Action, _: &State) -> bool {
    let Some((snapshot, hosts)) = look(before, action) else { return true };
    let picks_down_host = hosts.iter().any(|host| !snapshot[host.index()].is_up());
    let refuses = hosts.is_empty() && available(model, snapshot).next().is_some();
    is_panic(model, snapshot) || (!picks_down_host && !refuses)
}

/// RB-S5: at most the configured percentage of hosts is ejected, as with `max_ejection_percent` in Envoy,
/// *Outlier detection*. envoy#26877 and envoy#27909 report that this bound was exceeded.
pub fn few_are_ejected(model: &Choose, state: &State) -> bool {
    let ejected = state.newest.iter().filter(|status| status.ejected > 0).count();
    let is_within_limit = ejected * 100 <= model.weights.len() * usize::from(model.ejected);
    let has_available_host = available(model, &state.newest).next().is_some();
    is_within_limit && (ejected == 0 || has_available_host)
}

/// RB-S6: a host with weight zero is never picked. Compare traefik#8157 and caddy#6357.
pub fn weight_zero_gets_nothing(model: &Choose, _: &State, action: &Action, _: &State) -> bool {
    let Action::Look { hosts, .. } = action else { return true };
    hosts.iter().all(|host| model.weights[host.index()] > 0)
}

/// RB-S8: a pick compares *distinct* hosts (Mitzenmacher (2001) §1) and takes the least loaded. Loads are
/// relative to weights, as in nginx's `least_conn`. Of the hosts after the first, only one that would be least
/// loaded with the new request competes.
pub fn least_loaded(_: &Choose, before: &State, action: &Action, after: &State) -> bool {
    let Some((candidates, host)) = decision(before, action, after) else { return true };
    let [first, others @ ..] = candidates else { return false };

    // The chosen host must be among the candidates exactly once.
    let with_host: Vec<_> = candidates.iter().filter(|candidate| candidate.host == host).collect();
    let [chosen] = with_host[..] else { return false };

    // The rival is the least loaded of `others`, counting the new request. On a tie any of them may be the
    // rival, so it suffices that one explains the choice.
    let is_rival = |candidate: &&Candidate| {
        !others.iter().any(|other| is_less_loaded(&with_new_request(other), &with_new_request(candidate)))
    };
    let explains_choice = |rival: &Candidate| {
        (chosen == first || chosen == rival)
            && !is_less_loaded(first, chosen)
            && !is_less_loaded(rival, chosen)
    };
    others.is_empty() || others.iter().filter(is_rival).any(explains_choice)
}

/// Whether `one` has less load per weight than `other`. The fractions are compared by cross-multiplication.
fn is_less_loaded(one: &Candidate, other: &Candidate) -> bool {
    let load = |candidate: &Candidate| i32::from(candidate.load.unwrap_or(0));
    load(one) * i32::from(other.weight) < load(other) * i32::from(one.weight)
}

fn with_new_request(candidate: &Candidate) -> Candidate {
    Candidate { load: candidate.load.map(|load| load + 1), ..*candidate }
}

/// RB-S9: each host's counter equals its requests in flight. In linkerd2-proxy#4537 a cancelled request
/// stayed counted, and in envoy#22390 a counter fell below zero.
pub fn in_flight_is_conserved(_: &Choose, state: &State) -> bool {
    let served =
        |host: u8| state.requests.iter().filter(|request| **request == Request::Running(Host(host))).count();
    (0..).zip(&state.in_flight).all(|(host, counted)| i64::from(*counted) == served(host) as i64)
}

/// RB-S11: a host enters slow start whenever it becomes available. Its progress, `warmth`, starts at 0 and
/// grows by at most 1 in a step. Source: Envoy, *Slow start mode*.
pub fn starts_slowly(_: &Choose, before: &State, _: &Action, after: &State) -> bool {
    before.newest.iter().zip(&after.newest).all(|(before, after)| match (before.is_up(), after.is_up()) {
        (true, true) => after.warmth <= before.warmth + 1,
        (false, true) => after.warmth == 0,
        (_, false) => true,
    })
}

/// RB-S18: a pick sees the contents of a single snapshot version. Compare triple-buffer#14, where a reader
/// saw the new version with old contents.
pub fn is_of_one_version(model: &Choose, before: &State, action: &Action, after: &State) -> bool {
    let Action::Look { request, .. } = action else { return true };
    let Some((snapshot, _)) = look(before, action) else { return true };
    let Request::Comparing(candidates) = &after.requests[usize::from(*request)] else { return true };

    let is_panic = is_panic(model, snapshot);
    // Each candidate must be eligible in that snapshot, and have the weight that it has there.
    candidates.iter().all(|Candidate { host, weight, .. }| {
        let status = snapshot[host.index()];
        let base_weight = model.weights[host.index()];
        let slow_start_factor = if is_panic { 1 } else { status.warmth + 1 };
        !status.is_draining && (is_panic || status.is_up()) && *weight == base_weight * slow_start_factor
    })
}

/// RB-L2, as a step property: each tick reduces an ejected host's remaining ejection time, so it eventually
/// returns.
pub fn ejected_hosts_return(_: &Choose, before: &State, action: &Action, after: &State) -> bool {
    let mut hosts = before.newest.iter().zip(&after.newest);
    *action != Action::Tick
        || hosts.all(|(before, after)| before.ejected == 0 || after.ejected < before.ejected)
}

/// RB-R1: the previous snapshot was in panic mode, and the newest is not.
pub fn panicked(model: &Choose, state: &State) -> bool {
    is_panic(model, &state.previous) && !is_panic(model, &state.newest)
}

/// RB-R3: a host that was down in the previous snapshot is up in the newest.
pub fn admitted_again(_: &Choose, state: &State) -> bool {
    state.previous.iter().zip(&state.newest).any(|(before, after)| !before.is_up() && after.is_up())
}

/// RB-R4: a request was cancelled while its host served it.
pub fn cancelled_in_flight(_: &Choose, state: &State) -> bool {
    state.requests.contains(&Request::Cancelled)
}

/// The hosts that have a positive weight and are not draining.
fn members<'s>(model: &'s Choose, snapshot: &'s [HostStatus]) -> impl Iterator<Item = &'s HostStatus> {
    let weighed = model.weights.iter().zip(snapshot).filter(|(weight, _)| **weight > 0);
    weighed.map(|(_, status)| status).filter(|status| !status.is_draining)
}

fn available<'s>(model: &'s Choose, snapshot: &'s [HostStatus]) -> impl Iterator<Item = &'s HostStatus> {
    members(model, snapshot).filter(|status| status.is_up())
}

/// Whether the percentage of available members is below the panic threshold.
fn is_panic(model: &Choose, snapshot: &[HostStatus]) -> bool {
    let available = available(model, snapshot).count();
    let members = members(model, snapshot).count();
    available * 100 < members * usize::from(model.threshold)
}

/// If `action` is a `Look`, returns the snapshot that the request takes and the hosts that it considers.
fn look<'s>(before: &'s State, action: &'s Action) -> Option<(&'s [HostStatus], &'s [Host])> {
    let Action::Look { is_behind, hosts, .. } = action else { return None };
    let snapshot = if *is_behind { &before.previous } else { &before.newest };
    Some((snapshot, hosts))
}

/// If `action` is a `Decide`, returns the hosts that were compared and the host that was chosen.
fn decision<'s>(before: &'s State, action: &Action, after: &State) -> Option<(&'s [Candidate], Host)> {
    let Action::Decide { request } = action else { return None };
    match (&before.requests[usize::from(*request)], &after.requests[usize::from(*request)]) {
        (Request::Comparing(candidates), Request::Chosen(host)) => Some((candidates, *host)),
        _ => None,
    }
}

fn a_pick_begins(_: &Choose, _: &State, action: &Action, _: &State) -> bool {
    matches!(action, Action::Look { .. })
}

fn a_host_is_down(_: &Choose, before: &State, action: &Action, _: &State) -> bool {
    matches!(action, Action::Look { .. }) && !before.newest.iter().all(HostStatus::is_up)
}

fn a_pick_compares(_: &Choose, before: &State, action: &Action, after: &State) -> bool {
    decision(before, action, after).is_some_and(|(candidates, _)| candidates.len() > 1)
}

fn a_request_was_served(_: &Choose, state: &State) -> bool {
    let is_counted =
        |request: &Request| matches!(request, Request::Running(_) | Request::Over | Request::Cancelled);
    state.requests.iter().any(is_counted)
}

fn a_host_is_admitted_or_warms(_: &Choose, before: &State, _: &Action, after: &State) -> bool {
    let mut hosts = before.newest.iter().zip(&after.newest);
    hosts.any(|(before, after)| after.is_up() && (!before.is_up() || after.warmth > before.warmth))
}

fn a_host_is_ejected(_: &Choose, state: &State) -> bool {
    state.newest.iter().any(|status| status.ejected > 0)
}

fn a_host_awaits_readmission(_: &Choose, before: &State, action: &Action, _: &State) -> bool {
    *action == Action::Tick && before.newest.iter().any(|status| status.ejected > 0)
}
