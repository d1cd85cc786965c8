//! The state of the model: the log, and each server's timer for the session.

use serde::{Deserialize, Serialize};

/// A server, numbered from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Server(pub u8);

/// An entry of the log.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Entry {
    /// The session begins.
    Open,
    /// The session performs a write.
    Write,
    /// A server begins a leader term.
    Lead(Server),
    /// A leader's proposal to expire the session.
    Expire {
        /// The proposing leader's term, given as the number of terms that had begun by then.
        #[serde(rename = "reign")]
        term: u8,
        /// How many writes of the session the leader had applied.
        known: u8,
    },
}

/// One server's progress in the log, and its timer for the session.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Watch {
    /// The number of log entries that the server has applied.
    pub applied: u8,
    /// The ticks that the server has counted, as leader, since the session's last heartbeat.
    pub quiet: u8,
    /// The ticks that have really passed since the last heartbeat. This differs from `quiet` only with a
    /// planted defect.
    pub silence: u8,
    /// Whether the server has proposed to expire the session.
    pub closing: bool,
}

/// The whole state.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct State {
    /// The log.
    pub log: Vec<Entry>,
    /// The servers.
    pub servers: Vec<Watch>,
    /// Proposed expiries that are not in the log yet.
    pub proposed: Vec<Entry>,
    /// Once the session has expired: the leader's ticks between the last heartbeat and the expiry.
    pub ended_after: Option<u8>,
}

impl State {
    /// The leaders of the terms that began in the first `upto` entries, in order.
    pub fn terms(&self, upto: u8) -> impl Iterator<Item = Server> {
        self.log[..usize::from(upto)].iter().filter_map(|entry| match entry {
            Entry::Lead(server) => Some(*server),
            _ => None,
        })
    }

    /// The number of the session's writes among the first `upto` log entries.
    pub fn writes(&self, upto: u8) -> u8 {
        self.log[..usize::from(upto)].iter().filter(|entry| **entry == Entry::Write).count() as u8
    }

    /// Is the session open after the first `upto` entries?
    pub fn is_open(&self, upto: u8) -> bool {
        // An expiry takes effect only if no term has begun, and no write was ordered, that its proposer had
        // not applied.
        let expires_session = |index: u8| match self.log[usize::from(index)] {
            Entry::Expire { term, known } => {
                self.terms(index).count() == usize::from(term) && self.writes(index) == known
            }
            _ => false,
        };
        self.log[..usize::from(upto)].contains(&Entry::Open) && !(0..upto).any(expires_session)
    }

    /// Whether the server is the leader, according to the entries that it has applied.
    pub fn leads(&self, server: Server) -> bool {
        self.terms(self.servers[usize::from(server.0)].applied).last() == Some(server)
    }
}
