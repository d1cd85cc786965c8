//! The steps that decide a slot, execute it, and answer its client.

use crate::guard::require;
use crate::paxos::log::Log;
use crate::paxos::log::planted::Defect;
use crate::paxos::log::state::{Ballot, Decision, Object, Operation, Replica, Slot, State, Value};

impl Log {
    /// Marks `slot` as decided, if the leader of `ballot` has received a quorum of votes for it.
    pub(super) fn decide(&self, state: &State, ballot: Ballot, slot: Slot) -> Option<State> {
        let value = *state.proposed.get(&(ballot, slot))?;
        require(!state.decided.contains_key(&slot))?;
        require(self.has_vote_quorum(state, ballot, slot))?;

        let mut next = state.clone();
        next.decided.insert(slot, Decision { ballot, value });
        Some(next)
    }

    /// `replica` executes `slot`, the first that it has not executed.
    pub(super) fn execute(&self, state: &State, replica: Replica, slot: Slot) -> Option<State> {
        let executed = state.replicas.get(&replica)?.executed;
        let decision = state.decided.get(&slot)?;
        require(slot >= executed)?;
        self.require(slot == executed, Defect::SkipsSlots)?;

        let mut next = state.clone();
        let execution = next.replicas.get_mut(&replica)?;
        execution.executed = Slot(slot.0 + 1);
        if let Value::Command(command) = decision.value {
            self.run(&mut execution.object, command);
        }
        Some(next)
    }

    /// Executes `command`, unless the client table shows that it has already been executed.
    fn run(&self, object: &mut Object, command: u8) {
        if object.table.contains_key(&command) && !self.has(Defect::ExecutesDuplicates) {
            return;
        }
        self.plant_in_table(object);

        // The reply to a command is the number of commands before it.
        object.table.insert(command, object.applied.len() as u64);
        object.applied.push(command);
    }
}

/// `replica` answers the client whose command is in `slot`, which it has executed.
pub(super) fn answer(state: &State, replica: Replica, slot: Slot) -> Option<State> {
    let execution = state.replicas.get(&replica)?;
    let Value::Command(command) = state.decided.get(&slot)?.value else { return None };
    let operation = Operation::Command(command);
    let call = state.calls.get(&operation)?;
    require(slot < execution.executed)?;
    require(!call.answers.contains_key(&slot))?;

    let reply = *execution.object.table.get(&command)?;
    let mut next = state.clone();
    next.calls.get_mut(&operation)?.answers.insert(slot, reply);
    Some(next)
}
