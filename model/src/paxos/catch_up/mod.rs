//! A follower catches up with a leader whose log keeps growing, and which keeps compacting it.
//!
//! # The algorithm
//!
//! On each heartbeat the follower asks for what it lacks. The leader sends the rest of its log, or the first chunk of a
//! snapshot if it has compacted the slots. The follower fetches one chunk after another. Meanwhile the leader may take
//! newer snapshots. So it *pins* the one that is being fetched: it keeps that snapshot, and the log after it.
//!
//! Source: Chandra, Griesemer and Redstone, *Paxos Made Live* (2007), section 5.5.
//!
//! # The model
//!
//! There are a stable leader and one follower. The leader's quorum is elsewhere, so it may get commands chosen and take
//! snapshots at any time, without bound. A snapshot has two chunks. A pin may keep any amount of log, whereas
//! production code has a limit, beyond which a transfer starts again.
//!
//! The leader keeps no record of the follower's progress, and never needs its vote. So no lost report can stall it
//! here. `checks/paxos/src/log/pairs.rs` searches the production code, which has such a record, for that livelock.
//!
//! The leader sends a heartbeat whenever no message is in flight. Two faults may happen: a message is lost, a heartbeat
//! is sent early, or the leader restarts and forgets its pin.
//!
//! Log positions grow forever, so after each step they are replaced by their ranks. The transitions only copy and compare
//! positions, and a new end of the log is above all others. So a state and its normal form have the same steps, which a
//! unit test confirms for the first positions. In a trace, position 2 is the third lowest position in the state.
//!
//! # Properties
//!
//! Fairness is weak, for heartbeats and for delivery as a whole. A follower may never reach the end of a log that keeps
//! growing. So PX-L3 says that it reaches every position at which the log has ever ended.
//!
//! | property | source | planted livelock |
//! |---|---|---|
//! | PX-L3 a lagging replica catches up, from the log or a snapshot | *Paxos Made Live* §5.5 | [`Defect::P35`] |
//! | PX-L6-fair a snapshot transfer finishes, however often it is overtaken | *Paxos Made Live* §5.5 | [`Defect::P37`] |

mod action;
mod diagram;
mod planted;
mod property;
mod state;
mod step;

pub use action::Action;
pub use planted::Defect;
pub use state::State;

use quorate_spec::{Actor, Claims, Diagram, Fairness, Kind, Spec};
use stateright::Model;

/// A leader with an endless log, and a follower. The default has no defect.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct CatchUp {
    planted: Option<Defect>,
}

impl CatchUp {
    /// The model with a planted defect.
    pub fn with(defect: Defect) -> CatchUp {
        CatchUp { planted: Some(defect) }
    }
}

impl Model for CatchUp {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::new()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        step::possible(state, actions);
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        self.apply(state, action).map(State::normalised)
    }
}

impl Spec for CatchUp {
    /// The kinds of action that can occur in this configuration.
    fn kinds(&self) -> Vec<Kind> {
        let mut kinds =
            ["Choose", "Compact", "Heartbeat", "Deliver", "Lose", "EarlyHeartbeat"].map(Kind).to_vec();
        // A restart only loses the pin.
        if self.planted.is_none() {
            kinds.push(Kind("Restart"));
        }
        kinds
    }

    fn kind(&self, action: &Action) -> Kind {
        action.kind()
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(claims);
    }

    fn is_fault(&self, action: &Action) -> bool {
        matches!(action, Action::Lose { .. } | Action::EarlyHeartbeat | Action::Restart)
    }

    fn fairness(&self) -> Vec<Fairness> {
        vec![Fairness::weak("Heartbeat"), Fairness::weak("Deliver")]
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        diagram::actors()
    }

    fn picture(&self, before: &State, action: &Action, _: &State) -> Diagram {
        diagram::picture(self, before, *action)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::paxos::ranks::assert_bisimulation;
    use property::{has_reached_target, is_receiving};

    #[test]
    fn normalising_positions_preserves_every_step_and_the_goals() {
        let view =
            |model: &CatchUp, state: &State| (has_reached_target(model, state), is_receiving(model, state));
        assert_bisimulation(
            &CatchUp::default(),
            CatchUp::apply,
            State::normalised,
            |state| state.end < 4,
            view,
        );
    }

    #[test]
    #[should_panic(expected = "the steps of")]
    fn a_normal_form_that_loses_information_is_no_bisimulation() {
        let without_pin = |state: State| State { pin: None, ..state }.normalised();
        assert_bisimulation(
            &CatchUp::default(),
            CatchUp::apply,
            without_pin,
            |state| state.end < 4,
            |_, _| (),
        );
    }
}
