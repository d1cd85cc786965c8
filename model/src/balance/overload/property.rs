//! The properties of the model.

use super::Overload;
use super::scopes::Traffic;
use super::state::State;
use quorate_spec::Claims;

type Verdict = Result<(), String>;

/// Adds the claims whose triggers this traffic can reach.
pub(super) fn claims(traffic: Traffic, claims: &mut Claims<Overload>) {
    claims
        .always("RB-S47", "equal hosts are never ejected", nobody_is_ejected)
        .when(|_, state| state.has_failed);

    if matches!(traffic, Traffic::ShedReads | Traffic::SlowReads) {
        claims
            .always("RB-S48", "work is never multiplied beyond the budget", work_is_bounded)
            .when(|_, state| state.repeats > 0);
    }
    if traffic != Traffic::BadUrl {
        claims
            .always("RB-S49", "all capacity returns when an overload ends", capacity_returns)
            .when(|_, state| state.has_failed && state.running.is_empty());
    }
}

fn nobody_is_ejected(_: &Overload, state: &State) -> Verdict {
    match state.hosts.iter().position(|host| host.is_ejected) {
        Some(id) => Err(format!("host {id} is ejected, although it is as good as the others")),
        None => Ok(()),
    }
}

fn work_is_bounded(_: &Overload, state: &State) -> Verdict {
    if state.repeats > Overload::BUDGET {
        return Err(format!(
            "{} attempts repeat a request, but the budget is {}",
            state.repeats,
            Overload::BUDGET
        ));
    }
    Ok(())
}

fn capacity_returns(_: &Overload, state: &State) -> Verdict {
    match (0..state.hosts.len()).find(|id| !state.is_up(*id)) {
        Some(id) if state.running.is_empty() => Err(format!("all work is done, but host {id} stays out")),
        _ => Ok(()),
    }
}
