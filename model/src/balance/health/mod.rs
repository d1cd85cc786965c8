//! The model of one instance's health check, which decides the instance's status and when to remove the
//! instance.
//!
//! # The algorithm
//!
//! The registry stores the instance and its status. A check is notified of the registration, probes the
//! instance periodically, and reports changes of status. It takes several consecutive failures to make an
//! instance critical, and several consecutive successes to recover. An instance that flaps is held in
//! critical until it has not failed for a while.
//!
//! | what happens | action |
//! |---|---|
//! | the instance is registered or deregistered | `Register`, `Remove` |
//! | the server of the check restarts; the registry keeps the status | `Restart` |
//! | a probe is sent, and its result is recorded; a probe that times out has failed | `Probe`, `Count` |
//! | an instance with a TTL check reports its status, or its TTL expires | `Count` |
//! | the instance has not failed for a while | `Calm` |
//! | it was critical for too long | `Reap` |
//!
//! Sources: Consul's documentation of health checks.
//!
//! # What refines it
//!
//! `quorate_core::balance::health`, with an instance that answers late, twice or never.
//! `checks/balance/src/health/refine.rs` maps its steps to actions.
//!
//! Also the agent of `quorate_core::node`, with instances of the model for each check: see
//! `checks/node/src/agent/refine/health.rs`.
//!
//! # Properties
//!
//! | property | function | source |
//! |---|---|---|
//! | RB-S12 thresholds | [`property::honours_thresholds`] | Consul's documentation; consul#10256 |
//! | RB-S13 registering twice | [`property::registered_twice_is_once`] | |
//! | RB-S14 no stale result | [`property::no_stale_result`] | consul#4742 |
//! | RB-S15 no early reaping | [`property::reaped_in_time`] | Consul's documentation |
//! | RB-S16 no resurrection | [`property::no_resurrection`] | consul#3703 |
//! | RB-L1 readmission | [`property::admitted_in_time`] | haproxy#1234 |
//! | RB-L4 reaping | [`property::is_reaped`] | Consul's documentation |
//! | RB-R2, RB-R3, RB-R5 | [`property`] | |
//!
//! [`super::liveness::recovery`] checks RB-L1 and RB-L4 in endless runs. On the production check and catalog,
//! `checks/balance/src/health/liveness` does the same, and `checks/balance/src/health/registered.rs` checks finite runs.

pub mod action;
mod diagram;
pub(super) mod mismatch;
pub mod planted;
pub mod property;
pub mod scopes;
pub mod state;
mod step;

use action::Action;
use planted::Defect;
use quorate_spec::{Actor, Claims, Diagram, Kind, Spec};
use state::{State, Status};
use stateright::{Model, Property};

/// A check with its thresholds, and the bounds of a search.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Check {
    /// Consecutive failures after which an instance is critical (F in the property sentences).
    pub failures: u8,
    /// Consecutive failures after which a passing instance gets the status warning.
    pub warnings: u8,
    /// Consecutive successes after which an instance is no longer critical (S in the property sentences).
    pub successes: u8,
    /// The flap threshold. An instance that has become critical this many times stays critical until the
    /// action `Calm`. 0 disables flap damping.
    pub falls: u8,
    /// Whether this is a TTL check: the instance reports its own status, and is not probed.
    pub reports: bool,
    /// The maximum number of results in one run.
    pub longest: u8,
    /// The maximum number of registrations in one run.
    pub registrations: u8,
    /// The planted defect, if any.
    pub planted: Option<Defect>,
}

impl Check {
    /// A probing check. Two failures or two successes change the status. Flap damping keeps a critical
    /// instance critical until the action `Calm`.
    pub fn probing() -> Self {
        Check {
            failures: 2,
            warnings: 1,
            successes: 2,
            falls: 1,
            reports: false,
            longest: 6,
            registrations: 2,
            planted: None,
        }
    }

    /// A TTL check, in which a single report changes the status.
    pub fn reporting() -> Self {
        Check { failures: 1, successes: 1, reports: true, longest: 5, ..Check::probing() }
    }

    /// Whether flap damping currently prevents a critical instance from recovering.
    pub fn is_held(&self, state: &State) -> bool {
        self.falls > 0 && state.falls >= self.falls
    }
}

impl Model for Check {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    /// Lists the actions within the search bounds. They include duplicate notifications and stale results,
    /// which `apply` must ignore or refuse.
    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        for incarnation in 1..=self.registrations {
            let register = |status| Action::Register { incarnation, status };
            actions.extend([Status::Passing, Status::Critical].map(register));
            actions.push(Action::Remove { incarnation });
        }

        actions.extend([Action::Restart, Action::Calm, Action::Reap]);
        if !self.reports && state.sent < self.longest {
            actions.push(Action::Probe);
        }

        let results = [Status::Passing, Status::Warning, Status::Critical];
        let count = |probe| results.map(|result| Action::Count { probe, result });
        if self.reports && state.results.len() < usize::from(self.longest) {
            // A report has no probe number. A TTL deadline is numbered by the results before it.
            actions.extend(count(None));
            let ttl_expiry = |deadline| Action::Count { probe: Some(deadline), result: Status::Critical };
            actions.extend((0..=state.results.len() as u8).map(ttl_expiry));
        }
        // The result of any probe that was ever sent may arrive now.
        actions.extend((1..=state.sent).flat_map(|probe| count(Some(probe))));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        self.apply(state, action)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        crate::second_opinion::properties(self)
    }
}

impl Spec for Check {
    fn is_guarded(&self) -> bool {
        true
    }

    /// Marks the actions that liveness claims must not rely on: registry notifications and restarts may never
    /// happen.
    fn is_fault(&self, action: &Action) -> bool {
        matches!(action, Action::Register { .. } | Action::Remove { .. } | Action::Restart)
    }

    fn is_stutter(&self, before: &State, after: &State) -> bool {
        before == after
    }

    /// The kinds of action that can occur in this configuration.
    fn kinds(&self) -> Vec<Kind> {
        let mut kinds = vec!["Register", "Remove", "Restart", "Count", "Reap"];
        if !self.reports {
            kinds.push("Probe");
        }
        if self.falls > 0 {
            kinds.push("Calm");
        }
        kinds.into_iter().map(Kind).collect()
    }

    /// The name by which reports and diagrams group this action.
    fn kind(&self, action: &Action) -> Kind {
        Kind(match action {
            Action::Register { .. } => "Register",
            Action::Remove { .. } => "Remove",
            Action::Restart => "Restart",
            Action::Probe => "Probe",
            Action::Count { .. } => "Count",
            Action::Calm => "Calm",
            Action::Reap => "Reap",
        })
    }

    fn difference(&self, expected: &State, found: &State) -> Option<String> {
        mismatch::difference(self, expected, found)
    }

    fn refusal(&self, state: &State, action: &Action) -> Option<String> {
        mismatch::refusal(self, state, action)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(self, claims);
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        diagram::actors()
    }

    fn picture(&self, before: &State, action: &Action, after: &State) -> Diagram {
        diagram::picture(self, before, action, after)
    }
}
