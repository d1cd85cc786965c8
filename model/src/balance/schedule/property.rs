//! The properties of the model.

use super::Schedule;
use super::action::Action;
use super::state::{Host, State};
use quorate_spec::words::{list, named};
use quorate_spec::{Claims, Violation};

/// Adds the claims about the schedule.
pub(super) fn claims(claims: &mut Claims<Schedule>) {
    claims
        .always_step("RB-S3", "availability: a pick returns a host whenever one is eligible", picks_if_it_can)
        .because(why_misplaced)
        .always("RB-S6", "a host with weight zero is never picked", weight_zero_gets_nothing)
        .because(why_misplaced)
        .when(a_host_was_picked)
        .always(
            "RB-S7",
            "smooth round robin: credits sum to 0, no host is a full pick ahead, cycles match the weights",
            smooth,
        )
        .because(why_not_smooth)
        .when(a_host_was_picked)
        .always(
            "RB-L2",
            "no starvation: every healthy host with a positive weight is picked in each cycle",
            everybody_has_a_turn,
        )
        .because(why_starved)
        .when(is_cycle_over);
}

/// RB-S3: a pick returns a host whenever one is eligible. Compare envoy#7478, where requests failed although
/// hosts were available.
pub fn picks_if_it_can(_: &Schedule, _: &State, _: &Action, after: &State) -> bool {
    after.last.is_some() == (total_weight(after) > 0)
}

/// RB-S6: a host with weight zero is never picked. Compare traefik#8157 and caddy#6357: when all weights were
/// 0, the first host got every request.
pub fn weight_zero_gets_nothing(_: &Schedule, state: &State) -> bool {
    state.last.is_none_or(|host| state.hosts[usize::from(host)].weight > 0)
}

/// RB-S7: credits sum to 0, no host is a full pick ahead of its share, and each cycle matches the weights. A
/// host with a negative credit is `-credit / total` picks ahead. Source: the nginx commit cited in [`super`].
pub fn smooth(model: &Schedule, state: &State) -> bool {
    let is_exact = state.hosts.iter().zip(&state.turns).all(|(host, turns)| *turns == weight(host));
    let is_balanced = state.credits.iter().sum::<i8>() == 0;
    let none_is_ahead = state.credits.iter().all(|credit| *credit == 0 || *credit > -total_weight(state));
    is_balanced && none_is_ahead && (!is_cycle_over(model, state) || is_exact)
}

/// RB-L2 as a bounded claim: every healthy host with a positive weight is picked within one cycle.
pub fn everybody_has_a_turn(model: &Schedule, state: &State) -> bool {
    let mut hosts = state.hosts.iter().zip(&state.turns);
    !is_cycle_over(model, state) || hosts.all(|(host, turns)| *turns > 0 || weight(host) == 0)
}

/// The weight of a host that is up; 0 for one that is down.
fn weight(host: &Host) -> i8 {
    if host.is_up { host.weight } else { 0 }
}

fn total_weight(state: &State) -> i8 {
    state.hosts.iter().map(weight).sum()
}

fn a_host_was_picked(_: &Schedule, state: &State) -> bool {
    state.last.is_some()
}

fn is_cycle_over(_: &Schedule, state: &State) -> bool {
    let turns: i8 = state.turns.iter().sum();
    turns > 0 && turns == total_weight(state)
}

/// Explains a violation of RB-S3 (a pick returns a host whenever one is eligible) or RB-S6 (a host with
/// weight zero is never picked).
fn why_misplaced(run: &Violation<Schedule>) -> Option<String> {
    let state = run.last;
    let hosts = (0..).zip(&state.hosts).map(|(index, host)| {
        if host.is_up {
            format!("host {index} is up with weight {}", host.weight)
        } else {
            format!("host {index} is down")
        }
    });
    Some(format!("the pick returns {}, although {}", named("host", state.last), list(hosts)))
}

/// Explains a violation of RB-S7 (credits sum to 0, no host is a full pick ahead, cycles match the weights).
fn why_not_smooth(run: &Violation<Schedule>) -> Option<String> {
    let state = run.last;
    let sum: i8 = state.credits.iter().sum();
    if sum != 0 {
        return Some(format!(
            "the hosts' credits are {}, which sum to {sum} instead of 0",
            list(&state.credits)
        ));
    }

    Some(format!(
        "hosts with the weights {} have had {} picks in this cycle, so one is a full pick ahead of \
         its share",
        list(state.hosts.iter().map(weight)),
        list(&state.turns)
    ))
}

/// Explains a violation of RB-L2 (every healthy host with a positive weight is picked in each cycle).
fn why_starved(run: &Violation<Schedule>) -> Option<String> {
    let state = run.last;
    let index =
        state.hosts.iter().zip(&state.turns).position(|(host, turns)| *turns == 0 && weight(host) != 0)?;
    Some(format!(
        "host {index} is up with weight {}, but got none of the {} picks of a whole cycle",
        state.hosts[index].weight,
        total_weight(state)
    ))
}
