//! The state of one lock: its holders and its waiters.

use serde::{Deserialize, Serialize};

/// A client with its session, from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Client(pub u8);

/// The position of a request in the log. The position of the request that grants the lock is the fencing
/// token.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Token(pub u64);

/// How long a client is willing to wait.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Patience {
    /// Until it has the lock.
    Endless,
    /// Until a timeout.
    Limited,
    /// Not at all.
    None,
}

/// A client that holds the lock.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Hold {
    /// The client.
    pub client: Client,
    /// Its token.
    pub token: Token,
    /// Its share of the capacity.
    pub share: u8,
    /// Whether a lock-delay applies: the share stays taken for a while if the session expires.
    pub is_delayed: bool,
}

/// A client that waits for the lock.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Wait {
    /// The client.
    pub client: Client,
    /// The share of the capacity that it requests.
    pub share: u8,
    /// Whether the wait can time out.
    pub is_limited: bool,
    /// Whether a lock-delay will apply to the share if the session expires.
    pub is_delayed: bool,
}

/// The reply to a request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Reply {
    /// The client holds the lock, with this token.
    Holds(Token),
    /// The client is in the queue.
    Waits,
    /// The client neither holds the lock nor waits for it.
    Free,
    /// The client already holds, or waits for, a different share than the one that it requests.
    Unfit,
    /// The session has ended.
    Expired,
    /// The action needs no reply: a session ended, or time passed.
    Nothing,
}

/// The whole state.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct State {
    /// The position of the last request.
    pub now: Token,
    /// The clients whose sessions are open.
    pub open: Vec<Client>,
    /// The holders, oldest first.
    pub holders: Vec<Hold>,
    /// The waiters, oldest first.
    pub queue: Vec<Wait>,
    /// The capacity that expired sessions held and that is still blocked by a lock-delay.
    pub delayed: u8,
    /// The reply to the last request.
    pub reply: Option<Reply>,
}

impl State {
    /// The status of a client: it holds the lock, waits for it, or neither.
    pub fn standing(&self, client: Client) -> Reply {
        match self.holders.iter().find(|hold| hold.client == client) {
            Some(hold) => Reply::Holds(hold.token),
            None if self.queue.iter().any(|wait| wait.client == client) => Reply::Waits,
            None => Reply::Free,
        }
    }

    /// The share that a client has or waits for.
    pub fn share(&self, client: Client) -> Option<u8> {
        let held = self.holders.iter().find(|hold| hold.client == client).map(|hold| hold.share);
        held.or_else(|| self.queue.iter().find(|wait| wait.client == client).map(|wait| wait.share))
    }

    /// The part of the capacity that is taken.
    pub fn taken(&self) -> u8 {
        self.delayed + self.holders.iter().map(|hold| hold.share).sum::<u8>()
    }
}
