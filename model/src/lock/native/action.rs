//! The requests, which are the actions of the model.

use super::state::{Client, Patience, Token};
use serde::{Deserialize, Serialize};

/// One request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Action {
    /// A client requests a share of the lock.
    Acquire {
        /// The client.
        client: Client,
        /// The share of the capacity that it requests.
        share: u8,
        /// How long it is willing to wait.
        patience: Patience,
        /// Whether a lock-delay applies: the share stays taken for a while if the session expires.
        is_delayed: bool,
    },
    /// A client releases the lock.
    Release {
        /// The client.
        client: Client,
        /// The token that it was granted.
        token: Token,
    },
    /// A client cancels its wait.
    Cancel {
        /// The client.
        client: Client,
    },
    /// A client ends its session.
    Close {
        /// The client.
        client: Client,
    },
    /// A client's session expires for lack of heartbeats.
    Expire {
        /// The client.
        client: Client,
    },
    /// Time has passed.
    Elapsed {
        /// Whether every limited wait and every lock-delay has timed out.
        is_over: bool,
    },
}
