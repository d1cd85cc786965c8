//! Remarks on executed slots, snapshots and reads.

use super::Step;
use crate::paxos::log::diagram::voter;
use crate::paxos::log::state::{Ballot, Replica, Slot, Value};
use quorate_spec::words::plural;

impl Step<'_> {
    pub(super) fn skipped_slot(&self, replica: Replica, slot: Slot) -> Option<String> {
        let next = self.before.replicas.get(&replica)?.executed;
        (next < slot).then(|| format!("although it has not executed slot {}", next.0))
    }

    pub(super) fn repeated_command(&self, replica: Replica, slot: Slot) -> Option<String> {
        let Value::Command(command) = self.before.decided.get(&slot)?.value else { return None };
        let old = &self.before.replicas.get(&replica)?.object;
        let new = &self.after.replicas.get(&replica)?.object;
        if !old.applied.contains(&command) {
            return None;
        }

        let remark = if old.applied == new.applied {
            "a duplicate that has no effect"
        } else if old.table.contains_key(&command) {
            "which takes effect a second time, although its client table has the command"
        } else {
            "which takes effect a second time, because its client table lacks the command"
        };
        Some(remark.to_owned())
    }

    pub(super) fn dropped_reply(&self, replica: Replica) -> Option<String> {
        let old = &self.before.replicas.get(&replica)?.object.table;
        let new = &self.after.replicas.get(&replica)?.object.table;
        let command = old.keys().find(|command| !new.contains_key(*command))?;
        Some(format!("and drops command {command} from its client table"))
    }

    /// How the new snapshot differs from the replica's state.
    pub(super) fn faulty_snapshot(&self, replica: Replica) -> Option<String> {
        let execution = self.after.replicas.get(&replica)?;
        let snapshot = execution.snapshot.as_ref()?;

        if snapshot.upto != execution.executed {
            let claimed = plural(snapshot.upto.0, "slot");
            Some(format!("which claims to cover {claimed}, but has the effects of {}", execution.executed.0))
        } else if snapshot.object.table != execution.object.table {
            Some("which lacks its client table".to_owned())
        } else {
            None
        }
    }

    pub(super) fn older_snapshot(&self, replica: Replica, upto: Slot) -> Option<String> {
        let executed = self.before.replicas.get(&replica)?.executed;
        (upto < executed).then(|| format!("although it has already executed {}", plural(executed.0, "slot")))
    }

    pub(super) fn low_index(&self, ballot: Ballot, index: Slot) -> Option<String> {
        self.before.promisers(ballot).find_map(|acceptor| {
            let mut votes = self.before.votes[usize::from(acceptor.0)].keys();
            let (slot, _) = votes.find(|(slot, voted_at)| *slot >= index && *voted_at < ballot)?;
            Some(format!("although {} reports a vote in slot {}", voter(self.model, acceptor), slot.0))
        })
    }

    pub(super) fn unconfirmed_read(&self, read: u8) -> Option<String> {
        let begun = self.before.reads.get(&read)?;
        let confirmed = begun.confirmed.len();
        (confirmed < usize::from(self.model.phase1)).then(|| {
            let acceptors = self.model.acceptors;
            format!(
                "although {confirmed} of {acceptors} acceptors have confirmed that ballot {} still leads",
                begun.ballot.0
            )
        })
    }

    pub(super) fn early_read(&self, read: u8, replica: Replica) -> Option<String> {
        let index = self.before.reads.get(&read)?.index;
        let executed = self.before.replicas.get(&replica)?.executed;
        (executed < index).then(|| {
            format!(
                "although it has executed {}, and the read index is {}",
                plural(executed.0, "slot"),
                index.0
            )
        })
    }
}
