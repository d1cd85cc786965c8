//! RB-L1 and RB-L4: an instance that stays up is readmitted, and one that stays down is removed.
//!
//! The steps are those of a probing [`Check`], without its limit on probes. The state keeps only the results that a
//! threshold can still see, and every probe has the number 1, so that states repeat. The instance gives any answers until it
//! settles, which it need not do. The server of the check may restart once.
//!
//! The claims assume that probes are sent and get a result, and that a timer fires unless it is restarted again and
//! again. Each failure restarts the timer `Calm`, which ends flap damping. The timer `Reap` starts when the instance
//! becomes critical, and outlasts any temporary failure. The bound of S good probes is the step claim RB-L1 of
//! [`Check`].

use crate::balance::health::{self, Check, planted, state::Status};
use health::action::Action::{Calm, Count, Probe, Reap, Register, Restart};
use quorate_spec::{Actor, Claims, Diagram, Fairness, Kind, Spec, Violation};
use serde::{Deserialize, Serialize};
use stateright::Model;

/// A planted livelock.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Defect {
    /// B19: a critical instance never recovers.
    NeverRecovers,
    /// Successes restart the timer `Calm` too, so flap damping never ends.
    CalmRestarted,
    /// Each failure restarts the timer `Reap`, so it never fires.
    ReapRestarted,
}

/// The health check of one instance, which is probed forever.
#[derive(Clone, Debug)]
pub struct Recovery {
    check: Check,
    planted: Option<Defect>,
}

/// The whole state.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct State {
    check: health::state::State,
    /// The result of every probe from now on, once the instance has settled.
    settled: Option<Status>,
    has_restarted: bool,
}

/// One step.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Action {
    /// A step of [`Check`]. After a restart, the check gets its last status back from the registry.
    Check(health::action::Action),
    /// The instance gives this result from now on.
    Settle(Status),
}

impl Recovery {
    /// The model with this planted defect, if any.
    pub fn new(planted: Option<Defect>) -> Self {
        let check_defect = (planted == Some(Defect::NeverRecovers)).then_some(planted::Defect::B19);
        Recovery { check: Check { falls: 2, planted: check_defect, ..Check::probing() }, planted }
    }

    /// The state of a check that has just been told of the instance.
    fn registered(&self, status: Status) -> Option<health::state::State> {
        self.check.next_state(&health::state::State::default(), Register { incarnation: 1, status })
    }

    /// Drops the part of the history that no step reads.
    fn trimmed(&self, mut check: health::state::State) -> health::state::State {
        let kept = self.check.failures.max(self.check.successes);
        let dropped = check.results.len().saturating_sub(kept.into());
        check.results.drain(..dropped);

        // The probe in flight always has the number 1.
        check.sent = if check.is_awaited { 1 } else { 0 };
        check.falls = check.falls.min(self.check.falls);
        // Steps test only whether the removal timer runs, not since when.
        check.critical_since = check.critical_since.map(|_| 0);
        check
    }
}

impl Model for Recovery {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let checks =
            [Status::Passing, Status::Critical].into_iter().filter_map(|status| self.registered(status));
        checks.map(|check| State { check, settled: None, has_restarted: false }).collect()
    }

    /// Lists the steps worth trying. Once the instance has settled, every probe has the same result.
    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        actions.extend([Probe, Calm].map(Action::Check));
        // The removal timer outlasts any temporary failure.
        if state.settled == Some(Status::Critical) {
            actions.push(Action::Check(Reap));
        }

        for result in [Status::Passing, Status::Warning, Status::Critical] {
            if state.settled.is_none_or(|settled| settled == result) {
                actions.push(Action::Check(Count { probe: Some(1), result }));
            }
        }

        if state.settled.is_none() {
            actions.extend([Status::Passing, Status::Critical].map(Action::Settle));
        }
        if !state.has_restarted {
            actions.push(Action::Check(Restart));
        }
    }

    /// A step of [`Check`] with its history trimmed. After a restart, the check gets its last status back
    /// from the registry.
    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Check(Restart) => {
                next.check = self.registered(state.check.status?)?;
                next.has_restarted = true;
            }
            Action::Check(action) => next.check = self.trimmed(self.check.next_state(&state.check, action)?),
            Action::Settle(result) => next.settled = Some(result),
        }
        Some(next)
    }
}

impl Spec for Recovery {
    fn kinds(&self) -> Vec<Kind> {
        ["Probe", "Count", "Calm", "Reap", "Restart", "Settle"].map(Kind).to_vec()
    }

    fn kind(&self, action: &Action) -> Kind {
        match action {
            Action::Check(action) => self.check.kind(action),
            Action::Settle(_) => Kind("Settle"),
        }
    }

    fn is_fault(&self, action: &Action) -> bool {
        *action == Action::Check(Restart)
    }

    fn fairness(&self) -> Vec<Fairness> {
        ["Probe", "Count", "Calm", "Reap"].map(Fairness::weak).to_vec()
    }

    /// The timers that `action` restarts. Fairness does not force a timer to fire if it is restarted again
    /// and again.
    fn postponed(&self, _: &State, action: &Action) -> Vec<Action> {
        let Action::Check(Count { result, .. }) = action else { return Vec::new() };
        let is_failure = *result == Status::Critical;

        let mut restarted_timers = Vec::new();
        if is_failure || self.planted == Some(Defect::CalmRestarted) {
            restarted_timers.push(Action::Check(Calm));
        }
        if is_failure && self.planted == Some(Defect::ReapRestarted) {
            restarted_timers.push(Action::Check(Reap));
        }
        restarted_timers
    }

    /// Adds the claims, each with its id and its statement.
    fn claims(&self, claims: &mut Claims<Self>) {
        claims
            .eventually_always(
                "RB-L1-fair",
                "readmission: an instance that stays up eventually stays passing",
                |_, state| state.check.status == Some(Status::Passing),
            )
            .because(why_not_admitted)
            .when(|_, state| state.settled == Some(Status::Passing))
            .leads_to(
                "RB-L4-fair",
                "reaping: removal is eventually requested for an instance that stays down",
                |_, state| state.settled == Some(Status::Critical),
                |_, state| state.check.is_reaped,
            )
            .because(why_not_reaped);
    }

    fn actors(&self, init: &State) -> Vec<Actor> {
        self.check.actors(&init.check)
    }

    /// The diagram of one step.
    fn picture(&self, before: &State, action: &Action, after: &State) -> Diagram {
        match action {
            Action::Check(step) => self.check.picture(&before.check, step, &after.check),
            Action::Settle(result) => Diagram {
                actor: Some("instance".to_owned()),
                kind: self.kind(action).to_string(),
                label: format!(
                    "stays {} from now on",
                    if *result == Status::Critical { "down" } else { "up" }
                ),
                ..Diagram::default()
            },
        }
    }
}

/// Explains a violation of RB-L1-fair (an instance that stays up eventually stays passing).
fn why_not_admitted(run: &Violation<Recovery>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    let held = if model.check.is_held(&state.check) { ", because its flap damping never ends" } else { "" };
    Some(format!(
        "the instance came up for good {} and passes every probe, but stays {}{held}",
        run.when(|past| past.settled.is_some()),
        health::mismatch::status(&state.check)
    ))
}

/// Explains a violation of RB-L4-fair (removal is eventually requested for an instance that stays down).
fn why_not_reaped(run: &Violation<Recovery>) -> Option<String> {
    Some(format!(
        "the instance went down for good {} and fails every probe, but its removal is never requested",
        run.when(|past| past.settled.is_some())
    ))
}
