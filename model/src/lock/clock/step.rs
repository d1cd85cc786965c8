//! Guard and effect of every step.
//!
//! The model has one session. A step returns `None` if it is not enabled, which is what a failed `require` causes.
//! A `Watch` is one server's position in the log and its timer for the session.
//! `is_open(n)`, `terms(n)` and `writes(n)` look at the first `n` log entries.

use super::Sessions;
use super::action::Action;
use super::planted::Defect;
use super::state::{Entry, Server, State, Watch};
use crate::guard::require;

impl Sessions {
    /// The state after `action`, or `None` if the action is not enabled.
    pub fn apply(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Order(entry) => self.order(&mut next, entry)?,
            Action::Apply(server) => self.catch_up(&mut next, server)?,
            Action::Tick(server) => self.tick(&mut next, server)?,
            Action::Hear(server) => self.receive_heartbeat(&mut next, server)?,
            Action::Propose(server) => self.propose_expiry(&mut next, server)?,
        }
        Some(next)
    }

    /// Advances a leader's clock. Not enabled while an expiry is due, because the leader proposes that first.
    fn tick(&self, state: &mut State, server: Server) -> Option<()> {
        require(!self.is_due(state, server))?;

        let watch = leader_watch(state, server)?;
        // `quiet` is the leader's own count of ticks, and `silence` the true one, which the claims read.
        watch.quiet += 1;
        watch.silence += 1;
        Some(())
    }

    /// Restarts the leader's timer. Not enabled if the session is not open at that leader, or its expiry is
    /// already proposed.
    fn receive_heartbeat(&self, state: &mut State, server: Server) -> Option<()> {
        let applied = state.servers[usize::from(server.0)].applied;
        require(state.is_open(applied))?;
        let watch = leader_watch(state, server)?;
        require(!watch.closing || self.planted == Some(Defect::Closing))?;

        watch.quiet = 0;
        watch.silence = 0;
        Some(())
    }

    /// The leader proposes the expiry that is due. The proposal names the leader's term and the writes that
    /// it has applied, so that a later term or write voids it.
    fn propose_expiry(&self, state: &mut State, server: Server) -> Option<()> {
        require(self.is_due(state, server))?;
        let watch = leader_watch(state, server)?;
        watch.closing = true;

        let applied = watch.applied;
        let term = state.terms(applied).count() as u8;
        let writes = state.writes(applied);
        state.proposed.push(Entry::Expire { term, known: writes });
        Some(())
    }

    /// Whether the server must propose the session's expiry before its clock ticks again.
    fn is_due(&self, state: &State, server: Server) -> bool {
        let watch = state.servers[usize::from(server.0)];
        // Wait for one tick beyond the timeout, because the last heartbeat may have arrived just before a
        // tick.
        let limit = if self.planted == Some(Defect::Early) { self.timeout - 1 } else { self.timeout };
        watch.quiet > limit && !watch.closing && state.is_open(watch.applied)
    }

    /// Appends `entry` to the log. The session opens once and writes only while it is open. An expiry must
    /// have been proposed.
    ///
    /// This step stands for consensus, which gives the entry its place in the log. Servers apply it in later steps.
    fn order(&self, state: &mut State, entry: Entry) -> Option<()> {
        let end = state.log.len() as u8;
        match entry {
            Entry::Open => require(!state.log.contains(&entry))?,
            Entry::Write => require(state.is_open(end))?,
            // Any server may begin a term at any time.
            Entry::Lead(_) => {}
            Entry::Expire { .. } => {
                // The expiry moves from the pending proposals into the log.
                let index = state.proposed.iter().position(|other| *other == entry)?;
                state.proposed.remove(index);
                self.record_silence(state, entry);
            }
        }

        state.log.push(entry);
        Some(())
    }

    /// If `entry` expires the session, records the leader's ticks since the session's last heartbeat.
    ///
    /// Call it before `entry` is appended. The count goes into `ended_after`, which shows whether the expiry came
    /// too early.
    fn record_silence(&self, state: &mut State, entry: Entry) {
        let end = state.log.len() as u8;
        // The leader of the newest term in the log.
        let leader = state.terms(end).last();
        // Try the entry on a copy: an expiry is void after a term or write that its proposer had not applied.
        let mut after = state.clone();
        after.log.push(entry);
        if state.is_open(end) && !after.is_open(end + 1) {
            state.ended_after = leader.map(|leader| state.servers[usize::from(leader.0)].silence);
        }
    }

    /// Applies the next entry. A new term, or a write of the session, restarts the server's timer.
    fn catch_up(&self, state: &mut State, server: Server) -> Option<()> {
        let watch = &mut state.servers[usize::from(server.0)];
        let entry = *state.log.get(usize::from(watch.applied))?;
        watch.applied += 1;
        match entry {
            // The defect inherits a deadline that is about to pass, although no time has passed in this term.
            Entry::Lead(leader) if leader == server && self.planted == Some(Defect::L15) => {
                watch.quiet = self.timeout;
                watch.silence = 0;
            }
            Entry::Open | Entry::Write | Entry::Lead(_) => {
                *watch = Watch { applied: watch.applied, ..Watch::default() };
            }
            Entry::Expire { .. } => {}
        }
        Some(())
    }
}

/// The timer of `server`, if it considers itself the leader.
fn leader_watch(state: &mut State, server: Server) -> Option<&mut Watch> {
    require(state.leads(server))?;
    state.servers.get_mut(usize::from(server.0))
}
