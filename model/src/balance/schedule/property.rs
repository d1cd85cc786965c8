//! The claims.

use super::Schedule;
use super::action::Action;
use super::state::{Host, State};
use quorate_spec::Claims;

/// Makes the claims about turns.
pub(super) fn claims(claims: &mut Claims<Schedule>) {
    claims
        .always_step(
            "RB-S3",
            "a pick whenever there is a host: none is refused while one is eligible",
            picks_if_it_can,
        )
        .always("RB-S6", "a host of weight zero gets nothing", weight_zero_gets_nothing)
        .when(somebody_had_a_turn)
        .always(
            "RB-S7",
            "smooth turns: credits sum to 0, nobody is a whole turn ahead of its share, and a cycle gives exactly the weights",
            smooth,
        )
        .when(somebody_had_a_turn)
        .always("RB-L2", "everybody's turn comes again: in each cycle", everybody_has_a_turn)
        .when(is_cycle_over);
}

/// RB-S3. envoy#7478: requests failed although hosts were there.
pub fn picks_if_it_can(_: &Schedule, _: &State, _: &Action, after: &State) -> bool {
    after.last.is_some() == (total(after) > 0)
}

/// RB-S6. traefik#8157, caddy#6357: with weights of 0 alone the first host got everything.
pub fn weight_zero_gets_nothing(_: &Schedule, state: &State) -> bool {
    state.last.is_none_or(|host| state.hosts[usize::from(host)].weight > 0)
}

/// RB-S7. The message of nginx's commit. A host is ahead of its share by its credit below 0, in parts of the total.
pub fn smooth(model: &Schedule, state: &State) -> bool {
    let is_exact = state.hosts.iter().zip(&state.turns).all(|(host, turns)| *turns == weight(host));
    state.credits.iter().sum::<i8>() == 0
        && state.credits.iter().all(|credit| *credit == 0 || *credit > -total(state))
        && (!is_cycle_over(model, state) || is_exact)
}

/// RB-L2, with its bound: the length of a cycle.
pub fn everybody_has_a_turn(model: &Schedule, state: &State) -> bool {
    let mut hosts = state.hosts.iter().zip(&state.turns);
    !is_cycle_over(model, state) || hosts.all(|(host, turns)| *turns > 0 || weight(host) == 0)
}

/// The weight of a host that takes part, else 0.
fn weight(host: &Host) -> i8 {
    if host.is_up { host.weight } else { 0 }
}

fn total(state: &State) -> i8 {
    state.hosts.iter().map(weight).sum()
}

fn somebody_had_a_turn(_: &Schedule, state: &State) -> bool {
    state.last.is_some()
}

fn is_cycle_over(_: &Schedule, state: &State) -> bool {
    let turns: i8 = state.turns.iter().sum();
    turns > 0 && turns == total(state)
}
