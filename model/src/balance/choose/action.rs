//! The actions of the model.

use super::state::Host;
use serde::{Deserialize, Serialize};

/// One step. Requests are numbered from 0.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Action {
    /// A request takes a snapshot and picks the candidate hosts at random.
    Look {
        /// The request.
        request: u8,
        /// Whether the request takes the previous snapshot. That is allowed only until the newest is
        /// announced.
        is_behind: bool,
        /// The hosts, in the order in which the request reads their loads. Empty if the request is refused.
        hosts: Vec<Host>,
    },
    /// A request reads the load of its next candidate. After the last one, if the weights differ and the loads
    /// are close, it may read a random number that makes it keep only the first candidate.
    Read {
        /// The request.
        request: u8,
    },
    /// A request chooses one of its candidates.
    Decide {
        /// The request.
        request: u8,
    },
    /// The chosen host's in-flight counter is incremented.
    Count {
        /// The request.
        request: u8,
    },
    /// The host answers in time.
    Finish {
        /// The request.
        request: u8,
    },
    /// The host answers with an error, or not in time.
    Fail {
        /// The request.
        request: u8,
    },
    /// The client no longer waits for an answer.
    Abandon {
        /// The request.
        request: u8,
    },
    /// The request is cancelled, for a reason that has nothing to do with its host.
    Cancel {
        /// The request.
        request: u8,
    },
    /// The health checks of a host have a new result.
    Health {
        /// The host.
        host: Host,
    },
    /// A host begins to drain: it gets no new requests.
    Drain {
        /// The host.
        host: Host,
    },
    /// The publisher's clock ticks: hosts that failed too often are ejected, and ejected hosts are
    /// readmitted.
    Tick,
    /// The newest snapshot's version number is published, so that later picks must use that snapshot.
    Announce,
}
