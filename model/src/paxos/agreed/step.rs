//! Guard and effect of every step.

use super::Agreed;
use super::action::Action;
use super::planted::Defect;
use super::state::{Applied, Call, Client, CommandId, Entry, Index, Read, ReadId, Server, State};
use crate::guard::require;

impl Agreed {
    /// The state after `action`, or `None` if the action is not enabled or changes nothing (a stutter).
    pub fn apply(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Ask { stamp } => next.calls.entry(stamp).or_default().open += 1,
            Action::Order { stamp } => self.order(&mut next, stamp)?,
            Action::Evict { client } => evict(&mut next, client)?,
            Action::Apply { server } => self.apply_next(&mut next, server)?,
            Action::Install { server, upto } => self.install(&mut next, server, upto)?,
            Action::Restart { server, upto } => restart(&mut next, server, upto)?,
            Action::Answer { stamp, server } => self.answer(&mut next, stamp, server)?,
            Action::Lose { stamp } => self.lose(&mut next, stamp)?,
            Action::Refuse { stamp, server } => refuse(&mut next, stamp, server)?,
            Action::AskRead { read } => ask_read(&mut next, read)?,
            Action::ReadIndex { read, index } => self.read_index(&mut next, read, index)?,
            Action::Read { read, server } => self.read(&mut next, read, server)?,
        }
        (next != *state).then_some(next)
    }

    /// Every action worth trying in `state`, in a fixed order. A client only retries when it has no attempt
    /// in flight.
    pub(super) fn possible(&self, state: &State, actions: &mut Vec<Action>) {
        let servers = || (0..self.servers).map(Server);
        for stamp in self.stamps() {
            // `open` counts the command's attempts in flight.
            if state.calls.get(&stamp).is_none_or(|call| call.open == 0) {
                actions.push(Action::Ask { stamp });
            } else {
                actions.push(Action::Lose { stamp });
                actions.extend(servers().map(|server| Action::Answer { stamp, server }));
                if self.evictions > 0 {
                    actions.extend(servers().map(|server| Action::Refuse { stamp, server }));
                }
            }
            // A command may reach the log even after its attempt has ended.
            actions.push(Action::Order { stamp });
        }

        actions.extend((0..self.evictions).map(|client| Action::Evict { client: Client(client) }));
        for server in servers() {
            actions.push(Action::Apply { server });
            let indices = || (0..=state.end().0).map(Index);
            if self.snapshots {
                actions.extend(indices().map(|upto| Action::Install { server, upto }));
            }
            if server.0 < self.restarts {
                actions.extend(indices().map(|upto| Action::Restart { server, upto }));
            }
        }

        for read in (0..self.reads).map(ReadId) {
            actions.push(Action::AskRead { read });
            let indices = (0..=state.end().0).map(Index);
            actions.extend(indices.map(|index| Action::ReadIndex { read, index }));
            actions.extend(servers().map(|server| Action::Read { read, server }));
        }
    }

    /// Appends a submitted command to the log, unless the command is already there or its client has been
    /// evicted.
    ///
    /// A command that a real log has chosen twice has one entry here, whatever the server did with the
    /// duplicate. If the server executed it again, the next reply, read or snapshot reveals that.
    fn order(&self, state: &mut State, id: CommandId) -> Option<()> {
        let is_new = state.place(id).is_none() || self.planted == Some(Defect::P19);
        let is_known = !state.order.contains(&Entry::Evict(id.client))
            || (self.planted == Some(Defect::P19Evicted) && state.place(id).is_none());
        require(state.calls.contains_key(&id) && is_new && is_known)?;

        state.order.push(Entry::Command(id));
        Some(())
    }

    /// Applies the next entry of the log at `server`.
    fn apply_next(&self, state: &mut State, server: Server) -> Option<()> {
        let State { order, servers, .. } = state;
        let applied = servers.get_mut(usize::from(server.0))?;
        let next = match self.planted {
            // The defect jumps to the newest entry.
            Some(Defect::P17Skip) => order.last(),
            _ => order.get(applied.entries.len()),
        };

        applied.entries.push(*next?);
        applied.upto.0 += 1;
        Some(())
    }

    /// Installs a snapshot, which must be ahead of the server's state.
    fn install(&self, state: &mut State, server: Server, upto: Index) -> Option<()> {
        let State { order, servers, .. } = state;
        let applied = servers.get_mut(usize::from(server.0))?;
        require(upto > applied.upto || self.planted == Some(Defect::P21Older))?;

        // The defect labels the snapshot with one entry fewer than it holds.
        let contents_end = if self.planted == Some(Defect::P21Label) { Index(upto.0 + 1) } else { upto };
        *applied = Applied { upto, ..from_snapshot(order, contents_end)? };
        Some(())
    }

    /// Replies to a command. A retry gets the same reply as the first attempt.
    fn answer(&self, state: &mut State, id: CommandId, server: Server) -> Option<()> {
        let applied = state.applied(server)?;
        // A reply is the log index at which the command took effect. The defect gives the last applied index
        // instead.
        let mut reply = applied.knows(id)?;
        if self.planted == Some(Defect::P19Answer) {
            reply = Index(applied.upto.0 - 1);
        }
        end_attempt(state, id)?.answers.insert(reply);
        Some(())
    }

    /// Ends an attempt without a reply.
    fn lose(&self, state: &mut State, id: CommandId) -> Option<()> {
        end_attempt(state, id)?.lost = true;
        // The defect drops the newest entry in the leader change that lost the reply.
        if self.planted == Some(Defect::P01) {
            state.order.pop();
        }
        Some(())
    }

    /// Assigns a read index. It must cover every reply sent before the read began, and lie within the log.
    fn read_index(&self, state: &mut State, read: ReadId, index: Index) -> Option<()> {
        let end = state.end();
        let read = state.reads.get_mut(&read).filter(|read| read.index.is_none())?;
        let covers = index >= read.covers || self.planted == Some(Defect::P23Index);
        require(covers && index <= end)?;

        read.index = Some(index);
        Some(())
    }

    /// Answers a read, once `server` has applied the log up to the read index.
    fn read(&self, state: &mut State, read: ReadId, server: Server) -> Option<()> {
        let upto = state.applied(server)?.upto;
        let read = state.reads.get_mut(&read).filter(|read| read.answer.is_none())?;
        require(upto >= read.index? || self.planted == Some(Defect::P23Early))?;

        read.answer = Some(upto);
        Some(())
    }
}

/// Ends one attempt of a command, and returns the command's record. Returns `None` if no attempt is in
/// flight.
fn end_attempt(state: &mut State, id: CommandId) -> Option<&mut Call> {
    let call = state.calls.get_mut(&id)?;
    call.open = call.open.checked_sub(1)?;
    Some(call)
}

fn evict(state: &mut State, client: Client) -> Option<()> {
    require(!state.order.contains(&Entry::Evict(client)))?;
    state.order.push(Entry::Evict(client));
    Some(())
}

/// Restarts `server` from its snapshot at `upto`.
fn restart(state: &mut State, server: Server, upto: Index) -> Option<()> {
    let State { order, servers, .. } = state;
    let applied = servers.get_mut(usize::from(server.0))?;
    require(upto <= applied.upto)?;
    *applied = from_snapshot(order, upto)?;
    Some(())
}

/// Refuses a command whose client `server` has evicted.
fn refuse(state: &mut State, id: CommandId, server: Server) -> Option<()> {
    require(state.applied(server)?.has_evicted(id.client))?;
    end_attempt(state, id)?.refused = true;
    Some(())
}

/// Begins a read, and records how much of the log earlier replies have revealed. The read must see at least
/// that much.
fn ask_read(state: &mut State, read: ReadId) -> Option<()> {
    let covers = state.shown();
    require(!state.reads.contains_key(&read))?;
    state.reads.insert(read, Read { covers, ..Read::default() });
    Some(())
}

/// The state that a snapshot at `upto` holds; `None` if `upto` is past the end of the log.
fn from_snapshot(order: &[Entry], upto: Index) -> Option<Applied> {
    let entries = order.get(..usize::try_from(upto.0).ok()?)?.to_vec();
    Some(Applied { upto, entries, installed: upto })
}
