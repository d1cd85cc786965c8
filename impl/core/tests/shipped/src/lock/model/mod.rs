//! The reference model of the service: the documented rules on plain maps.
//!
//! The model has no indexes, pages or undo records. It counts by scanning, and rolls back by restoring a copy. It shares only plain data
//! types with the core.

mod locks;
mod tree;

pub use tree::{Node, allows, parent};

use quorate_core::lock::{
    Caller, Command, Entry, Error, Limits, Lock, Output, Password, ServiceEvent, ServiceOutput, SessionId,
    Zxid,
};
use quorate_machine::NodeId;
use std::collections::BTreeMap;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Session {
    pub timeout_ms: u32,
    pub password: Password,
    pub connection: u32,
    pub touches: u64,
}

#[derive(Clone)]
pub struct Model {
    /// The zxid of the last entry.
    pub zxid: Zxid,
    pub nodes: BTreeMap<String, Node>,
    pub sessions: BTreeMap<SessionId, Session>,
    pub locks: BTreeMap<String, Lock>,
    pub limits: Limits,
    pub term: u64,
    pub leader: Option<NodeId>,
    /// The events of the last entry.
    pub events: Vec<ServiceEvent>,
}

pub const DEFAULT_LIMITS: Limits = Limits {
    path_bytes: 4096,
    data_bytes: 1 << 20,
    nodes: 10_000_000,
    sessions: 100_000,
    ephemerals: 100_000,
    answer_bytes: 1 << 20,
};

impl Model {
    pub fn new() -> Model {
        Model {
            zxid: Zxid(0),
            nodes: BTreeMap::from([("/".to_owned(), Node::root())]),
            sessions: BTreeMap::new(),
            locks: BTreeMap::new(),
            limits: DEFAULT_LIMITS,
            term: 0,
            leader: None,
            events: Vec::new(),
        }
    }

    pub fn apply(&mut self, entry: &Entry) -> ServiceOutput {
        self.zxid.0 += 1;
        self.events.clear();
        self.execute(entry).unwrap_or_else(|error| ServiceOutput::Tree(Output::Refused(error)))
    }

    fn execute(&mut self, entry: &Entry) -> Result<ServiceOutput, Error> {
        Ok(match entry {
            Entry::Tree(command) => ServiceOutput::Tree(self.command(command)?),
            Entry::Lock { caller, name, request } => {
                self.hear(caller)?;
                ServiceOutput::Lock(self.request(caller.session, name, *request))
            }
            Entry::Guarded { caller, name, token, at_ms, operations } => {
                self.hear(caller)?;
                match self.token(caller.session, name) == Some(*token) {
                    true => ServiceOutput::Tree(self.write(caller, *at_ms, operations)),
                    false => ServiceOutput::NotHeld,
                }
            }
            Entry::Elapsed { name, at_ms } => {
                self.elapse(name, *at_ms);
                ServiceOutput::Tree(Output::Done)
            }
        })
    }

    fn command(&mut self, command: &Command) -> Result<Output, Error> {
        match *command {
            Command::Open { timeout_ms, password } => {
                refuse(self.sessions.len() >= self.limits.sessions as usize, Error::QuotaExceeded)?;
                let id = SessionId(self.zxid.0);
                self.sessions.insert(id, Session { timeout_ms, password, connection: 0, touches: 0 });
                return Ok(Output::Opened(id));
            }
            Command::Attach { session, password } => return self.attach(session, password),
            Command::Write { ref caller, at_ms, ref operations } => {
                self.hear(caller)?;
                return Ok(self.write(caller, at_ms, operations));
            }
            Command::Close { session } if self.sessions.contains_key(&session) => self.end(session, None),
            Command::Expire { session, term, touches, at_ms }
                if term == self.term && self.sessions.get(&session).is_some_and(|s| s.touches == touches) =>
            {
                self.end(session, Some(at_ms));
            }
            Command::Reap { ref path, at_ms } if self.is_expired(path, at_ms) => self.unlink(path),
            Command::Lead { term, leader } if term > self.term => {
                (self.term, self.leader) = (term, Some(leader))
            }
            Command::Limit(limits) => self.limits = limits,
            Command::Close { .. } | Command::Expire { .. } | Command::Reap { .. } | Command::Lead { .. } => {
                return Ok(Output::Void);
            }
        }
        Ok(Output::Done)
    }

    fn attach(&mut self, id: SessionId, password: Password) -> Result<Output, Error> {
        let session = self.sessions.get_mut(&id).ok_or(Error::SessionExpired)?;
        refuse(session.password != password, Error::AuthFailed)?;
        session.connection += 1;
        session.touches += 1;
        self.events.push(ServiceEvent::Owned { session: id, connection: Some(session.connection) });
        Ok(Output::Attached { connection: session.connection, timeout_ms: session.timeout_ms })
    }

    /// Accepts a request only from the connection that owns an open session, and counts it.
    fn hear(&mut self, caller: &Caller) -> Result<(), Error> {
        let session = self.sessions.get_mut(&caller.session).ok_or(Error::SessionExpired)?;
        refuse(session.connection != caller.connection, Error::SessionMoved)?;
        session.touches += 1;
        Ok(())
    }

    fn end(&mut self, session: SessionId, expired_ms: Option<u64>) {
        self.ephemerals(session).iter().for_each(|path| self.unlink(path));
        self.evict(session, expired_ms);
        self.sessions.remove(&session);
        self.events.push(ServiceEvent::Owned { session, connection: None });
    }
}

fn refuse(is_faulty: bool, error: Error) -> Result<(), Error> {
    if is_faulty { Err(error) } else { Ok(()) }
}
