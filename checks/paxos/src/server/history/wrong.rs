//! Things that a server said although a correct one never says them here.

use quorate_core::paxos::server::clients::{ClientId, Sequence};
use quorate_machine::RequestId;
use serde::Serialize;
use std::fmt;

/// One wrong thing that a server said. Only the claim PX-S14 looks at it. `O` is the output of a command.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub enum Wrong<O> {
    /// A command has another answer than the first time.
    Answer {
        /// The client.
        client: ClientId,
        /// The number of its command.
        sequence: Sequence,
        /// The first answer.
        first: O,
        /// This one.
        now: O,
    },
    /// Nobody waits for this response: it is the second, or to no request.
    Unasked(RequestId),
    /// A response that is not one to this kind of request here.
    Unfit(RequestId),
    /// A refusal of a command, without a reason for it.
    Refusal(ClientId, Sequence),
    /// A new session gets an id that another client has.
    Taken(ClientId),
    /// A session is refused that is never evicted.
    Evicted(ClientId),
    /// A notice that no server has a reason for here.
    Notice,
}

impl<O: fmt::Debug> fmt::Display for Wrong<O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Wrong::Answer { client, sequence, first, now } => {
                let (client, sequence) = (client.0, sequence.0);
                write!(
                    f,
                    "command {sequence} of client {client} was first answered with {first:?}, and now with {now:?}"
                )
            }
            Wrong::Unasked(id) => write!(f, "request {} is answered, and nobody waits for that", id.0),
            Wrong::Unfit(id) => {
                write!(f, "request {} gets a response that its kind of request cannot have here", id.0)
            }
            Wrong::Refusal(client, sequence) => {
                write!(f, "command {} of client {} is refused without a reason", sequence.0, client.0)
            }
            Wrong::Taken(client) => {
                write!(f, "a new session gets the id {}, which another client has", client.0)
            }
            Wrong::Evicted(client) => {
                write!(f, "session {} is refused, although it is never evicted", client.0)
            }
            Wrong::Notice => write!(f, "the server announces what cannot happen here"),
        }
    }
}
