//! Remarks on promises and votes that are not durable.

use super::Step;
use crate::paxos::log::state::{Acceptor, Ballot, Replica, Slot};
use quorate_spec::words::list;

impl Step<'_> {
    pub(super) fn sent_unsynced(&self, acceptor: Acceptor) -> Option<String> {
        let sent = &self.after.disk(acceptor)?.sent;
        let votes =
            sent.votes.iter().filter(|(slot, ballot)| self.after.vote(acceptor, *slot, *ballot).is_none());

        let writes = self.unsynced(acceptor, sent.promised, votes)?;
        Some(format!("although it has not synced {writes} to disk"))
    }

    pub(super) fn lost_writes(&self, replica: Replica) -> Option<String> {
        let acceptor = Acceptor(replica.0);
        let disk = self.before.disk(acceptor)?;

        let writes = self.unsynced(acceptor, disk.promised, disk.unsynced.keys())?;
        Some(format!("and loses {writes}"))
    }

    pub(super) fn uncovered_votes(&self, replica: Replica, upto: Slot) -> Option<String> {
        match &self.before.replicas.get(&replica)?.snapshot {
            None => Some("although it has no snapshot".to_owned()),
            Some(snapshot) if snapshot.upto < upto => {
                Some(format!("although its snapshot ends below slot {}", snapshot.upto.0))
            }
            Some(_) => None,
        }
    }

    /// Names `votes`, and the promise of `promised` unless it is on disk. `None` if that leaves nothing.
    fn unsynced<'v>(
        &self,
        acceptor: Acceptor,
        promised: Ballot,
        votes: impl Iterator<Item = &'v (Slot, Ballot)>,
    ) -> Option<String> {
        let mut writes = Vec::new();
        if promised > self.after.promised(acceptor) {
            writes.push(format!("its promise of ballot {}", promised.0));
        }
        for (slot, _) in votes {
            writes.push(format!("its vote in slot {}", slot.0));
        }
        (!writes.is_empty()).then(|| list(writes))
    }
}
