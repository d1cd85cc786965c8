//! The claims.

use super::action::Action;
use super::state::{Candidate, Host, HostStatus, Request, State};
use super::{Choose, Panic, Policy};
use quorate_spec::Claims;

/// Makes the claims that concern the configured balancer.
pub(super) fn claims(model: &Choose, claims: &mut Claims<Choose>) {
    claims
        .always_step(
            "RB-S3",
            "a pick whenever there is a host: none is refused while one is eligible",
            picks_if_it_can,
        )
        .when_step(somebody_looks)
        .always_step("RB-S6", "a host of weight zero gets nothing", weight_zero_gets_nothing)
        .when_step(somebody_looks)
        .always(
            "RB-S9",
            "requests in flight are conserved: each counter is the number of requests that its host serves",
            in_flight_is_conserved,
        )
        .when(somebody_was_served)
        .sometimes("RB-R4", "a request is cancelled in flight", cancelled_in_flight);
    if model.policy != Policy::Random {
        claims
            .always_step("RB-S8", "the least loaded of those considered is chosen, by the loads as they were read, and no host is compared with itself", least_loaded)
            .when_step(somebody_compares);
    }
    if model.changes > 0 {
        claims
            .always_step("RB-S1", "no snapshot from before the last publish: a pick that begins after it uses the new one", no_replaced_snapshot)
            .when_step(somebody_looks)
            .always_step("RB-S2", "no host that is known to be down is picked while others are available", no_host_that_is_down)
            .when_step(somebody_is_down)
            .always_step("RB-S4", "a panic by the threshold: only then are hosts used that are down, or requests refused while some are up", panics_by_the_threshold)
            .when_step(somebody_is_down)
            .always_step("RB-S18", "a snapshot is of one version: a pick has the members, health and weights of the version that it took", is_of_one_version)
            .when_step(somebody_looks)
            .sometimes("RB-R3", "a host is admitted again", admitted_again);
    }
    if model.slow_start > 0 {
        claims
            .always_step("RB-S11", "slow start: a host that is admitted begins with the smallest share, and a tick adds one step", starts_slowly)
            .when_step(somebody_is_admitted);
    }
    if model.threshold > 0 && model.changes > 1 {
        claims.sometimes("RB-R1", "a panic begins and ends", panicked);
    }
    if model.failures > 0 {
        claims
            .always(
                "RB-S5",
                "few are ejected: at most the configured part, and never while no other host is available",
                few_are_ejected,
            )
            .when(somebody_is_ejected);
    }
    if model.failures > 0 && model.ticks > 1 {
        claims
            .always_step(
                "RB-L2",
                "everybody's turn comes again: each tick brings an ejected host nearer to its return",
                ejected_hosts_return,
            )
            .when_step(somebody_waits_to_return);
    }
}

/// RB-S1. The class of grpc-go#5274: connections that were removed are still used.
pub fn no_replaced_snapshot(_: &Choose, before: &State, action: &Action, _: &State) -> bool {
    !matches!(action, Action::Look { is_behind: true, .. }) || !before.is_announced
}

/// RB-S2. A host is known to be down if the last two snapshots say so.
pub fn no_host_that_is_down(model: &Choose, before: &State, action: &Action, _: &State) -> bool {
    let Action::Look { hosts, .. } = action else { return true };
    let snapshots = [&before.newest, &before.previous];
    let is_calm = |snapshot: &&Vec<HostStatus>| {
        available(model, snapshot).next().is_some() && !is_panic(model, snapshot)
    };
    let is_up = |host: &Host| snapshots.iter().any(|snapshot| snapshot[usize::from(host.0)].is_up());
    !snapshots.iter().all(is_calm) || hosts.iter().all(is_up)
}

/// RB-S3. envoy#7478: requests failed although hosts were there.
pub fn picks_if_it_can(model: &Choose, before: &State, action: &Action, _: &State) -> bool {
    let Some((snapshot, hosts)) = look(before, action) else { return true };
    let is_there = match (is_panic(model, snapshot), model.panic) {
        (true, Panic::Refuse) => false,
        (true, Panic::Spread) => members(model, snapshot).next().is_some(),
        (false, _) => available(model, snapshot).next().is_some(),
    };
    hosts.is_empty() != is_there
}

/// RB-S4. Envoy, *Panic threshold*; a threshold of 0 disables it.
pub fn panics_by_the_threshold(model: &Choose, before: &State, action: &Action, _: &State) -> bool {
    let Some((snapshot, hosts)) = look(before, action) else { return true };
    let uses_all = hosts.iter().any(|host| !snapshot[usize::from(host.0)].is_up());
    let refuses = hosts.is_empty() && available(model, snapshot).next().is_some();
    is_panic(model, snapshot) || !uses_all && !refuses
}

/// RB-S5. Envoy, *Outlier detection*: `max_ejection_percent`. envoy#26877 and envoy#27909 report more.
pub fn few_are_ejected(model: &Choose, state: &State) -> bool {
    let ejected = state.newest.iter().filter(|standing| standing.ejected > 0).count();
    ejected * 100 <= model.weights.len() * usize::from(model.ejected)
        && (ejected == 0 || available(model, &state.newest).next().is_some())
}

/// RB-S6. traefik#8157, caddy#6357.
pub fn weight_zero_gets_nothing(model: &Choose, _: &State, action: &Action, _: &State) -> bool {
    let Action::Look { hosts, .. } = action else { return true };
    hosts.iter().all(|host| model.weights[usize::from(host.0)] > 0)
}

/// RB-S8. Mitzenmacher (2001) §1: two *distinct* hosts. Loads are compared by weight, as in nginx's `least_conn`.
pub fn least_loaded(_: &Choose, before: &State, action: &Action, after: &State) -> bool {
    let Some((candidates, host)) = decision(before, action, after) else { return true };
    let load = |candidate: &Candidate| i32::from(candidate.load.unwrap_or(0));
    let is_less = |one: &Candidate, other: &Candidate| {
        load(one) * i32::from(other.weight) < load(other) * i32::from(one.weight)
    };
    let chosen = candidates.iter().filter(|candidate| candidate.host == host).collect::<Vec<_>>();
    matches!(chosen[..], [chosen] if !candidates.iter().any(|other| is_less(other, chosen)))
}

/// RB-S9. linkerd2-proxy#4537: a cancelled request stayed counted. envoy#22390: a counter fell below zero.
pub fn in_flight_is_conserved(_: &Choose, state: &State) -> bool {
    let served = |host: u8| state.requests.iter().filter(|at| **at == Request::Running(Host(host))).count();
    (0..).zip(&state.in_flight).all(|(host, counted)| i64::from(*counted) == served(host) as i64)
}

/// RB-S11. Envoy, *Slow start mode*: it is entered whenever a host becomes available.
pub fn starts_slowly(_: &Choose, before: &State, _: &Action, after: &State) -> bool {
    before.newest.iter().zip(&after.newest).all(|(before, after)| match (before.is_up(), after.is_up()) {
        (true, true) => after.warmth <= before.warmth + 1,
        (false, true) => after.warmth == 0,
        (_, false) => true,
    })
}

/// RB-S18. triple-buffer#14: a reader saw the new version with old contents.
pub fn is_of_one_version(model: &Choose, before: &State, action: &Action, after: &State) -> bool {
    let (Action::Look { request, .. }, Some((snapshot, _))) = (action, look(before, action)) else {
        return true;
    };
    let Request::Comparing(candidates) = &after.requests[usize::from(*request)] else { return true };
    let is_panic = is_panic(model, snapshot);
    candidates.iter().all(|Candidate { host, weight, .. }| {
        let (standing, whole) = (snapshot[usize::from(host.0)], model.weights[usize::from(host.0)]);
        let steps = if is_panic { 1 } else { standing.warmth + 1 };
        !standing.is_draining && (is_panic || standing.is_up()) && *weight == whole * steps
    })
}

/// RB-L2, as a step: the ticks that an ejected host still waits for become fewer, and then it is eligible again.
pub fn ejected_hosts_return(_: &Choose, before: &State, action: &Action, after: &State) -> bool {
    let mut hosts = before.newest.iter().zip(&after.newest);
    *action != Action::Tick
        || hosts.all(|(before, after)| before.ejected == 0 || after.ejected < before.ejected)
}

/// RB-R1.
pub fn panicked(model: &Choose, state: &State) -> bool {
    is_panic(model, &state.previous) && !is_panic(model, &state.newest)
}

/// RB-R3.
pub fn admitted_again(_: &Choose, state: &State) -> bool {
    state.previous.iter().zip(&state.newest).any(|(before, after)| !before.is_up() && after.is_up())
}

/// RB-R4.
pub fn cancelled_in_flight(_: &Choose, state: &State) -> bool {
    state.requests.contains(&Request::Cancelled)
}

/// The hosts that have a weight and are not draining.
fn members<'s>(model: &'s Choose, snapshot: &'s [HostStatus]) -> impl Iterator<Item = &'s HostStatus> {
    let weighed = model.weights.iter().zip(snapshot).filter(|(weight, _)| **weight > 0);
    weighed.map(|(_, standing)| standing).filter(|standing| !standing.is_draining)
}

fn available<'s>(model: &'s Choose, snapshot: &'s [HostStatus]) -> impl Iterator<Item = &'s HostStatus> {
    members(model, snapshot).filter(|standing| standing.is_up())
}

/// Fewer members are available than the threshold demands.
fn is_panic(model: &Choose, snapshot: &[HostStatus]) -> bool {
    let percent = |part: usize, whole: usize| part * 100 < whole * usize::from(model.threshold);
    percent(available(model, snapshot).count(), members(model, snapshot).count())
}

/// The snapshot that a pick takes, and the hosts that it considers.
fn look<'s>(before: &'s State, action: &'s Action) -> Option<(&'s [HostStatus], &'s [Host])> {
    let Action::Look { is_behind, hosts, .. } = action else { return None };
    Some((if *is_behind { &before.previous } else { &before.newest }, hosts))
}

/// The hosts that were compared, and the one that was chosen.
fn decision<'s>(before: &'s State, action: &Action, after: &State) -> Option<(&'s [Candidate], Host)> {
    let Action::Decide { request } = action else { return None };
    match (&before.requests[usize::from(*request)], &after.requests[usize::from(*request)]) {
        (Request::Comparing(candidates), Request::Chosen(host)) => Some((candidates, *host)),
        _ => None,
    }
}

fn somebody_looks(_: &Choose, _: &State, action: &Action, _: &State) -> bool {
    matches!(action, Action::Look { .. })
}

fn somebody_is_down(_: &Choose, before: &State, action: &Action, _: &State) -> bool {
    matches!(action, Action::Look { .. }) && !before.newest.iter().all(HostStatus::is_up)
}

fn somebody_compares(_: &Choose, before: &State, action: &Action, after: &State) -> bool {
    decision(before, action, after).is_some_and(|(candidates, _)| candidates.len() > 1)
}

fn somebody_was_served(_: &Choose, state: &State) -> bool {
    let is_counted = |at: &Request| matches!(at, Request::Running(_) | Request::Over | Request::Cancelled);
    state.requests.iter().any(is_counted)
}

fn somebody_is_admitted(_: &Choose, before: &State, _: &Action, after: &State) -> bool {
    before.newest.iter().zip(&after.newest).any(|(before, after)| !before.is_up() && after.is_up())
}

fn somebody_is_ejected(_: &Choose, state: &State) -> bool {
    state.newest.iter().any(|standing| standing.ejected > 0)
}

fn somebody_waits_to_return(_: &Choose, before: &State, action: &Action, _: &State) -> bool {
    *action == Action::Tick && before.newest.iter().any(|standing| standing.ejected > 0)
}
