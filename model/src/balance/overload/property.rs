//! The properties of the model.

use super::Overload;
use super::action::{Action, Input};
use super::scopes::Traffic;
use super::state::State;
use quorate_spec::Claims;

type Verdict = Result<(), String>;

/// Adds the claims whose triggers this traffic can reach.
pub(super) fn claims(traffic: Traffic, claims: &mut Claims<Overload>) {
    let says = "equal hosts are ejected only after five bad requests with good ones between them";
    claims.always("RB-S47", says, ejection_needs_evidence).when(|_, state| state.has_failed);

    if matches!(traffic, Traffic::ShedReads | Traffic::SlowReads) {
        claims
            .always("RB-S48", "work is never multiplied beyond the budget", work_is_bounded)
            .when(|_, state| state.repeats > 0);
    }
    if traffic == Traffic::Alternating {
        let says = "an ejected outlier returns at the next tick";
        claims
            .always_step("RB-S54", says, outlier_returns)
            .when_step(|_, _, action, _| action.input == Input::Tick);
    } else if traffic != Traffic::BadUrl {
        claims
            .always("RB-S49", "all capacity returns when an overload ends", capacity_returns)
            .when(|_, state| state.has_failed && state.running.is_empty());
    }
}

fn outlier_returns(_: &Overload, _: &State, action: &Action, after: &State) -> Verdict {
    match after.ejected() {
        Some(id) if action.input == Input::Tick => Err(format!("host {id} is still ejected after a tick")),
        _ => Ok(()),
    }
}

fn ejection_needs_evidence(_: &Overload, state: &State) -> Verdict {
    match state.ejected().filter(|_| state.bad_bursts < 5) {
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
