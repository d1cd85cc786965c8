//! The words between a request, its client, and the balancer that sends it to hosts.

use crate::balance::{HostId, Outcome, Refused};
use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};

/// The balancer, as the other party of a request.
pub const BALANCER: NodeId = NodeId(0);

/// The bounds of a request.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Config {
    /// The most tries, the first included. 0 counts as 1.
    pub tries: u8,
    /// The time that one try may take.
    pub try_ms: u32,
    /// The time for all tries together. 0: no bound but the others.
    pub total_ms: u32,
}

impl Default for Config {
    /// Three tries of at most 5 seconds, and 10 seconds in all.
    fn default() -> Config {
        Config { tries: 3, try_ms: 5_000, total_ms: 10_000 }
    }
}

/// Whether a request may be executed twice.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Repeat {
    /// It may: it only reads, or it is idempotent. It is tried again after every failure.
    Safe,
    /// It must not. It is tried again only if it has not reached its host.
    Unsafe,
}

/// News from the client. Only the first [`ClientInput::Begin`] is answered.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ClientInput {
    /// The request.
    Begin(Repeat),
    /// The client has gone away.
    Leave,
}

/// One try, on its host.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Attempt {
    /// Its number, from 1.
    pub number: u8,
    /// The host.
    pub host: HostId,
}

/// The way in which a try has failed.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize, thiserror::Error,
)]
pub enum Failure {
    /// The request has not reached the host: the connection was refused, for instance.
    #[error("the host could not be reached")]
    Unreached,
    /// The host failed after it was sent the request: it broke the connection, or answered that it is in trouble.
    #[error("the host failed")]
    Broken,
    /// The host did not answer in time.
    #[error("the host did not answer in time")]
    Late,
}

/// A message between a request and the balancer.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum AttemptMessage {
    /// To the balancer: send the request to a host that is none of these. Answered with [`AttemptMessage::Sent`] or [`AttemptMessage::Refused`],
    /// at once.
    Try {
        /// The number of the try, from 1.
        number: u8,
        /// The hosts on which the request has failed.
        tried: Vec<HostId>,
    },
    /// To the balancer: a try is over. Its [`Pick`](crate::balance::Pick) ends with this outcome, and a call that is still under
    /// way is given up.
    Over {
        /// The number of the try.
        number: u8,
        /// The end, as far as it concerns the host.
        outcome: Outcome,
    },
    /// The request is on its way to a host.
    Sent(Attempt),
    /// The request goes to no host.
    Refused {
        /// The number of the try.
        number: u8,
        /// The reason.
        why: Refused,
    },
    /// The host has answered.
    Answered(Attempt),
    /// The host has failed.
    Failed(Attempt, Failure),
}

/// The answer to the client.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Reply {
    /// The client gets the answer of this host.
    Served(Attempt),
    /// The client gets a failure.
    Failed {
        /// The last failure; `None` if the request has reached no host.
        last: Option<(Attempt, Failure)>,
        /// The reason why it is not tried again.
        why: Stop,
    },
}

/// The reason why a request is not tried again.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize, thiserror::Error,
)]
pub enum Stop {
    /// It has had all its tries.
    #[error("it was tried often enough")]
    Tries,
    /// It may have been executed, and must not be executed twice.
    #[error("it must not be executed twice")]
    Unsafe,
    /// The time for all tries is over.
    #[error("its time is over")]
    Time,
    /// The balancer has no host for it.
    #[error("{0}")]
    Refused(Refused),
}

/// The timers. [`Tries::delay_ms`](super::Attempts::delay_ms) says how long each runs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Timer {
    /// The try has taken too long.
    Try,
    /// All tries together have taken too long.
    Total,
}
