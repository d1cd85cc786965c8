//! Sessions: how they are opened, resumed on a new connection, closed and expired.

use super::{
    error::Error,
    message::{Caller, Output, Password, SessionId, Zxid},
    state::{Session, Tree},
    write::Noted,
};
use quorate_machine::NodeId;

impl Tree {
    /// Opens a session. Its id is `now`, the zxid of the log entry that is being applied.
    pub(crate) fn open(&mut self, now: Zxid, timeout_ms: u32, password: Password) -> Output {
        if self.sessions.len() >= self.limits.sessions as usize {
            return Output::Refused(Error::QuotaExceeded);
        }

        let id = SessionId(now.0);
        self.sessions.insert(id, Session { timeout_ms, connection: 0, touches: 0, ephemerals: 0, password });
        Output::Opened(id)
    }

    /// Moves the session to a new connection if the password matches. Earlier connections can no longer write.
    pub(crate) fn attach(&mut self, id: SessionId, password: &Password) -> Output {
        let Some(session) = self.session(id) else { return Output::Refused(Error::SessionExpired) };
        if session.password != *password {
            return Output::Refused(Error::AuthFailed);
        }

        let take_over = |session: &mut Session| {
            session.touches += 1;
            session.connection = session.connection.wrapping_add(1);
            Output::Attached { connection: session.connection, timeout_ms: session.timeout_ms }
        };
        // The session was found above, so the update cannot miss.
        self.sessions.update(&id, take_over).unwrap_or(Output::Void)
    }

    /// Checks that the caller's session is open and owned by the caller's connection. Counts the request as a
    /// heartbeat.
    pub(super) fn admit(&mut self, caller: &Caller) -> Result<(), Error> {
        let session = self.session(caller.session).ok_or(Error::SessionExpired)?;
        if session.connection != caller.connection {
            return Err(Error::SessionMoved);
        }

        self.sessions.update(&caller.session, |session| session.touches += 1);
        Ok(())
    }

    /// Ends the session and deletes its ephemeral nodes, atomically.
    pub(crate) fn end(&mut self, now: Zxid, id: SessionId, changes: &mut Vec<Noted>) -> Output {
        if !self.sessions.contains(&id) {
            return Output::Void;
        }

        self.remove_ephemerals(now, id, changes);
        self.sessions.remove(&id);
        Output::Done
    }

    pub(crate) fn erase_passwords(&mut self) {
        let ids: Vec<SessionId> = self.sessions.iter().map(|(id, _)| *id).collect();
        for id in ids {
            self.sessions.update(&id, |session| session.password = Password::default());
        }
    }

    /// Starts a leader term. A term that is not newer than the current one has no effect.
    pub(super) fn lead(&mut self, term: u64, leader: NodeId) -> Output {
        if term <= self.term {
            return Output::Void;
        }

        self.term = term;
        self.leader = Some(leader);
        Output::Done
    }

    /// Ends a session that has timed out. Does nothing if the leader term has changed, or if the session has
    /// sent a log entry that the proposing leader had not seen.
    pub(super) fn expire(
        &mut self,
        now: Zxid,
        id: SessionId,
        term: u64,
        touches: u64,
        changes: &mut Vec<Noted>,
    ) -> Output {
        let is_silent = self.session(id).is_some_and(|session| session.touches == touches);
        if term != self.term || !is_silent {
            return Output::Void;
        }
        self.end(now, id, changes)
    }
}
