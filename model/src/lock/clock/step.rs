//! Guard and effect of every step.

use super::Sessions;
use super::action::Action;
use super::planted::Defect;
use super::state::{Entry, Server, State, Watch};

impl Sessions {
    /// The state after `action`, or `None` if the action is not enabled.
    pub fn apply(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Order(entry) => self.order(&mut next, entry)?,
            Action::Apply(server) => self.catch_up(&mut next, server)?,
            Action::Tick(server) => {
                let is_due = self.is_due(state, server);
                let watch = leader_watch(&mut next, server)?;
                (!is_due).then(|| (watch.quiet, watch.silence) = (watch.quiet + 1, watch.silence + 1))?;
            }
            Action::Hear(server) => {
                let upto = state.servers[usize::from(server.0)].applied;
                let watch = leader_watch(&mut next, server)?;
                let may_live =
                    state.is_open(upto) && (!watch.closing || self.planted == Some(Defect::Closing));
                may_live.then(|| (watch.quiet, watch.silence) = (0, 0))?;
            }
            Action::Propose(server) => {
                self.is_due(state, server).then_some(())?;
                let watch = leader_watch(&mut next, server)?;
                watch.closing = true;
                let applied = watch.applied;
                let reign = state.reigns(applied).count() as u8;
                let known = state.writes(applied);
                next.proposed.push(Entry::Expire { reign, known });
            }
        }
        Some(next)
    }

    /// Whether the server must propose the session's expiry before its clock ticks again.
    fn is_due(&self, state: &State, server: Server) -> bool {
        let watch = state.servers[usize::from(server.0)];
        // Wait for one tick beyond the timeout, because the last heartbeat may have arrived just before a
        // tick.
        let limit = self.timeout - u8::from(self.planted == Some(Defect::Early));
        watch.quiet > limit && !watch.closing && state.is_open(watch.applied)
    }

    fn order(&self, state: &mut State, entry: Entry) -> Option<()> {
        let end = state.log.len() as u8;
        match entry {
            Entry::Open => (!state.log.contains(&entry)).then_some(())?,
            Entry::Write => state.is_open(end).then_some(())?,
            Entry::Lead(_) => {}
            Entry::Expire { .. } => {
                let at = state.proposed.iter().position(|other| *other == entry)?;
                state.proposed.remove(at);
                self.record_silence(state, entry);
            }
        }

        state.log.push(entry);
        Some(())
    }

    /// If `entry` expires the session, records the leader's ticks since the session's last heartbeat.
    fn record_silence(&self, state: &mut State, entry: Entry) {
        let end = state.log.len() as u8;
        let leader = state.reigns(end).last();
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

fn leader_watch(state: &mut State, server: Server) -> Option<&mut Watch> {
    let leads = state.leads(server);
    state.servers.get_mut(usize::from(server.0)).filter(|_| leads)
}
