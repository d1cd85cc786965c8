//! RB-L3 and RB-L5: once updates stop, every replica has the whole log and every watcher has the last result.
//!
//! The states and steps are those of [`Queries`]. Watchers may abandon their queries and move between replicas
//! forever.
//!
//! The claims assume that replicas apply entries and that idle watchers ask again. They also assume that a watcher does
//! not abandon every query before it is evaluated, or before its answer arrives. They do not assume that a query times
//! out, because a timeout would hide a lost wake-up.

use crate::balance::queries::{
    Queries,
    action::Action,
    planted, property,
    state::{Call, Index, State},
};
use quorate_spec::{Actor, Claims, Diagram, Fairness, Kind, Spec, Violation};
use stateright::Model;

/// A planted defect.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Defect {
    /// A replica installs snapshots that are older than its state, and so loses its progress again and again.
    Rewound,
    /// A waiting client is not woken by a change. The run stops, unless a timeout hides the defect.
    LostWake,
    /// A blocking query waits for the next change without first comparing the indices. No timeout repairs that, so
    /// with this defect the model assumes that queries do time out.
    Uncompared,
}

/// Two replicas and two watchers of one list, with two updates.
#[derive(Clone, Debug)]
pub struct Convergence {
    queries: Queries,
    planted: Option<Defect>,
}

impl Convergence {
    /// The model with this planted defect, if any.
    pub fn new(planted: Option<Defect>) -> Self {
        // `Queries` implements two of the defects, and `next_state` the third.
        let inner = match planted {
            Some(Defect::Rewound) => Some(planted::Defect::Rewound),
            Some(Defect::LostWake) => Some(planted::Defect::LostWake),
            Some(Defect::Uncompared) | None => None,
        };
        // One watcher is enough for each defect, and keeps its counterexample short.
        let watchers = if planted.is_some() { 1 } else { 2 };
        let updates = 2;
        Convergence { queries: Queries { planted: inner, ..Queries::new(watchers, updates) }, planted }
    }

    fn assumes_timeouts(&self) -> bool {
        self.planted == Some(Defect::Uncompared)
    }
}

impl Model for Convergence {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        self.queries.init_states()
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        self.queries.actions(state, actions);
    }

    /// A step of [`Queries`]. With `Uncompared`, a watcher that already has a result waits without having its
    /// query evaluated.
    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = self.queries.next_state(state, action)?;
        if self.planted == Some(Defect::Uncompared)
            && let Action::Ask { watcher, replica } = action
        {
            let watcher = &mut next.watchers[usize::from(watcher)];
            if watcher.known > Index(0) {
                watcher.call = Call::Waiting(replica);
            }
        }
        Some(next)
    }
}

impl Spec for Convergence {
    fn kinds(&self) -> Vec<Kind> {
        self.queries.kinds()
    }

    fn kind(&self, action: &Action) -> Kind {
        self.queries.kind(action)
    }

    /// `Look` and `Hear` need strong fairness, because a watcher disables them each time it abandons its
    /// query.
    fn fairness(&self) -> Vec<Fairness> {
        let mut fairness = vec![
            Fairness::weak("Apply").per("replica"),
            Fairness::weak("Ask").per("watcher"),
            Fairness::strong("Look").per("watcher"),
            Fairness::strong("Hear").per("watcher"),
        ];
        if self.assumes_timeouts() {
            fairness.push(Fairness::weak("Leave").per("watcher"));
        }
        fairness
    }

    /// The replica or watcher that takes the step. Fairness applies to each separately.
    fn owner(&self, action: &Action) -> Option<u64> {
        match *action {
            Action::Append { .. } => None,
            Action::Apply { replica } | Action::Install { replica, .. } => Some(replica.into()),
            Action::Ask { watcher, .. }
            | Action::Look { watcher }
            | Action::Hear { watcher }
            | Action::Leave { watcher } => Some(watcher.into()),
        }
    }

    /// Adds the claims, each with its id and its statement.
    fn claims(&self, claims: &mut Claims<Self>) {
        claims
            .eventually_always(
                "RB-L3-fair",
                "convergence: once updates stop, every replica eventually keeps the whole log",
                |model, state| property::replicas_converge(&model.queries, state),
            )
            .because(why_behind)
            .eventually_always(
                "RB-L5-fair",
                "no lost wake-up: once updates stop, every watcher eventually keeps the latest result",
                |model, state| property::watchers_have_the_last_answer(&model.queries, state),
            )
            .because(why_outdated);
    }

    fn actors(&self, init: &State) -> Vec<Actor> {
        self.queries.actors(init)
    }

    fn picture(&self, before: &State, action: &Action, after: &State) -> Diagram {
        self.queries.picture(before, action, after)
    }
}

/// Explains a violation of RB-L3-fair (once updates stop, every replica eventually keeps the whole log).
fn why_behind(run: &Violation<Convergence>) -> Option<String> {
    property::reason::replicas_converge(&run.in_model(&run.model.queries, &run.states(), None))
}

/// Explains a violation of RB-L5-fair (once updates stop, every watcher eventually keeps the latest result).
fn why_outdated(run: &Violation<Convergence>) -> Option<String> {
    property::reason::watchers_have_the_last_answer(&run.in_model(&run.model.queries, &run.states(), None))
}
