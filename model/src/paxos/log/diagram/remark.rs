//! The clauses that end a label with what is unusual about its step, so that a run can be read without its states.
//!
//! They follow from the two states alone, never from the planted defect, and so also describe the steps of code. Most
//! steps have none. A remark is no verdict: some, such as a proposal that leaves a slot open, occur in correct runs.

mod agreement;
mod durability;
mod execution;

use crate::paxos::log::Log;
use crate::paxos::log::action::Action;
use crate::paxos::log::state::State;

/// A step. The submodules give it a method for the remarks on each action.
struct Step<'a> {
    model: &'a Log,
    before: &'a State,
    after: &'a State,
}

/// The remarks on the step that `action` takes from `before` to `after`.
pub(super) fn all(model: &Log, before: &State, action: Action, after: &State) -> Vec<String> {
    let step = Step { model, before, after };
    let remarks = match action {
        Action::Promise { acceptor, ballot } => vec![step.lowered_promise(acceptor, ballot)],
        Action::Propose { ballot, slot, value } => {
            vec![
                step.few_promises(ballot),
                step.overruled_report(ballot, slot, value),
                step.open_slot(ballot, slot),
            ]
        }
        Action::Learn { slot, value, .. } => vec![step.few_votes(slot, value)],
        Action::Decide { ballot, slot } => {
            vec![before.proposed.get(&(ballot, slot)).and_then(|value| step.few_votes(slot, *value))]
        }
        Action::Tell { acceptor } => vec![step.sent_unsynced(acceptor)],
        Action::Restart { replica } => vec![step.lost_writes(replica)],
        Action::Compact { replica, upto } => vec![step.uncovered_votes(replica, upto)],
        Action::Execute { replica, slot } => {
            vec![
                step.skipped_slot(replica, slot),
                step.repeated_command(replica, slot),
                step.dropped_reply(replica),
            ]
        }
        Action::Capture { replica } => vec![step.faulty_snapshot(replica)],
        Action::Install { replica, upto } => vec![step.older_snapshot(replica, upto)],
        Action::ReadIndex { ballot, index, .. } => vec![step.low_index(ballot, index)],
        Action::Read { read, replica } => vec![step.unconfirmed_read(read), step.early_read(read, replica)],
        Action::Submit { .. }
        | Action::Prepare { .. }
        | Action::Accept { .. }
        | Action::Sync { .. }
        | Action::Answer { .. }
        | Action::Confirm { .. } => Vec::new(),
    };
    remarks.into_iter().flatten().collect()
}
