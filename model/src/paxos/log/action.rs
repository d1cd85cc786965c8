//! The actions, named as in the papers.

use serde::{Deserialize, Serialize};

use super::state::{Acceptor, Ballot, Incarnation, Learner, Replica, Slot, Value};

/// One step.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Action {
    /// A client submits a command.
    Submit {
        /// The command.
        command: u8,
    },
    /// Phase 1a: a proposer starts a ballot, for all slots.
    Prepare {
        /// The ballot.
        ballot: Ballot,
        /// The proposer that starts it.
        owner: Incarnation,
    },
    /// Phase 1b: an acceptor promises a ballot and reports its votes.
    Promise {
        /// The acceptor.
        acceptor: Acceptor,
        /// The ballot.
        ballot: Ballot,
    },
    /// Phase 2a: the owner of a ballot proposes a value in a slot.
    Propose {
        /// The ballot.
        ballot: Ballot,
        /// The slot.
        slot: Slot,
        /// The value.
        value: Value,
    },
    /// Phase 2b: an acceptor votes for the value proposed in a slot at a ballot.
    Accept {
        /// The acceptor.
        acceptor: Acceptor,
        /// The ballot.
        ballot: Ballot,
        /// The slot.
        slot: Slot,
    },
    /// A learner finds that a quorum has voted for a value.
    Learn {
        /// The learner.
        learner: Learner,
        /// The slot.
        slot: Slot,
        /// The value.
        value: Value,
    },
    /// An acceptor syncs its disk: everything that it has written becomes durable.
    Sync {
        /// The acceptor.
        acceptor: Acceptor,
    },
    /// An acceptor sends its promises and votes to the others.
    Tell {
        /// The acceptor.
        acceptor: Acceptor,
    },
    /// A replica and its acceptor crash, and restart with their durable state.
    Restart {
        /// The replica.
        replica: Replica,
    },
    /// The leader of a ballot, as distinguished learner, finds that a quorum has voted, and informs the replicas.
    Decide {
        /// The ballot.
        ballot: Ballot,
        /// The slot.
        slot: Slot,
    },
    /// A replica executes the decided value of a slot.
    Execute {
        /// The replica.
        replica: Replica,
        /// The slot.
        slot: Slot,
    },
    /// A replica answers the client whose command is in a slot, from its client table.
    Answer {
        /// The replica.
        replica: Replica,
        /// The slot.
        slot: Slot,
    },
    /// A replica takes a snapshot of its current state.
    Capture {
        /// The replica.
        replica: Replica,
    },
    /// A replica replaces its state by a snapshot that is ahead of it.
    Install {
        /// The replica.
        replica: Replica,
        /// The first slot that is not executed in the snapshot.
        upto: Slot,
    },
    /// A replica's acceptor forgets its votes below a slot.
    Compact {
        /// The replica.
        replica: Replica,
        /// The first slot whose votes it keeps.
        upto: Slot,
    },
    /// The leader of a ballot begins a read: it notes an index that covers every slot that may have been decided.
    ReadIndex {
        /// The read.
        read: u8,
        /// The ballot.
        ballot: Ballot,
        /// The first slot that need not be executed.
        index: Slot,
    },
    /// An acceptor confirms to a leader that began a read that it has promised no ballot above the leader's.
    Confirm {
        /// The read.
        read: u8,
        /// The acceptor.
        acceptor: Acceptor,
    },
    /// A replica answers a read from its own state.
    Read {
        /// The read.
        read: u8,
        /// The replica.
        replica: Replica,
    },
}
