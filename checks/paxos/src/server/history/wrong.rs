//! Responses and notices that a correct server never gives in these scopes.

use quorate_core::paxos::server::clients::{ClientId, Sequence};
use quorate_machine::RequestId;
use serde::Serialize;
use std::fmt;

/// One wrong response or notice of a server. Only the claim PX-S14 checks for it. `O` is the output of a
/// command.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub enum Wrong<O> {
    /// A command gets a different answer than it got the first time.
    Answer {
        /// The client.
        client: ClientId,
        /// The sequence number of the command.
        sequence: Sequence,
        /// The first answer.
        first: O,
        /// The later answer.
        now: O,
    },
    /// A response without a pending request: either a second response, or one to an unknown id.
    Unasked(RequestId),
    /// A response that does not fit the kind of its request.
    Unfit(RequestId),
    /// A command is refused although no reason for a refusal applies.
    Refusal(ClientId, Sequence),
    /// A new session gets an id that another client has.
    Taken(ClientId),
    /// A static client, which is never evicted, is refused as evicted.
    Evicted(ClientId),
    /// A notice that no server should publish in these scopes.
    Notice,
}

impl<O: fmt::Debug> fmt::Display for Wrong<O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Wrong::Answer { client, sequence, first, now } => {
                let (client, sequence) = (client.0, sequence.0);
                write!(
                    f,
                    "client {client} retried its command number {sequence}: an earlier attempt was answered \
                     with {first:?}, and this one with {now:?}"
                )
            }
            Wrong::Unasked(id) => write!(f, "request {} gets a response, but is not waiting for one", id.0),
            Wrong::Unfit(id) => {
                write!(f, "request {} gets a response that does not fit its kind", id.0)
            }
            Wrong::Refusal(client, sequence) => {
                write!(f, "command {} of client {} is refused without a reason", sequence.0, client.0)
            }
            Wrong::Taken(client) => {
                write!(f, "a new session gets the id {}, which another client has", client.0)
            }
            Wrong::Evicted(client) => {
                write!(f, "client {} is refused as evicted, but static clients are never evicted", client.0)
            }
            Wrong::Notice => write!(f, "the server publishes a notice that is impossible in this scope"),
        }
    }
}
