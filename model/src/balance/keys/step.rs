//! The effect of every request.

use super::Keys;
use super::action::Action;
use super::planted::Defect;
use super::state::{Entry, Holder, Index, Refusal, Reply, State};

impl Keys {
    /// The state after a request. Every request takes a log position and gets a reply.
    pub fn apply(&self, state: &State, action: Action) -> State {
        let mut next = state.clone();
        next.now.0 += 1;

        let outcome = match action {
            Action::Set { value, seen } => set(&mut next, value, seen),
            Action::Delete { seen } => self.delete(&mut next, seen),
            Action::Acquire { session, is_late } => self.acquire(&mut next, session, is_late),
            Action::Release { session } => release(&mut next, session),
            Action::End { session } => self.end(&mut next, session),
        };

        next.reply = Some(outcome.map_or_else(Reply::Refused, Reply::Done));
        next
    }

    fn delete(&self, next: &mut State, seen: Option<Index>) -> Result<Index, Refusal> {
        check_index(next, seen)?;
        next.entry.take().ok_or(Refusal::Unknown)?;
        next.deleted = if self.planted == Some(Defect::Vanished) { Index(0) } else { next.now };
        Ok(next.now)
    }

    /// Gives the key to a session, writes the value 0, and returns the fencing token. A holder that repeats
    /// its request keeps its token. `is_late` says that any lock-delay is over.
    fn acquire(&self, next: &mut State, session: u8, is_late: bool) -> Result<Index, Refusal> {
        if !next.open[usize::from(session)] {
            return Err(Refusal::Ended);
        }

        let holder = match next.holder() {
            Some(holder) if holder.session == session => holder,
            Some(_) if self.planted != Some(Defect::Stolen) => return Err(Refusal::Taken),
            _ if next.is_resting && !is_late => return Err(Refusal::Delayed),
            _ if self.planted == Some(Defect::Token) => Holder { session, token: Index(1) },
            _ => Holder { session, token: next.now },
        };

        write(next, 0, Some(holder));
        next.is_resting = false;
        Ok(holder.token)
    }

    /// Ends a session, and frees the key if the session holds it.
    fn end(&self, next: &mut State, session: u8) -> Result<Index, Refusal> {
        let open = &mut next.open[usize::from(session)];
        if !*open {
            return Err(Refusal::Ended);
        }
        *open = false;

        let holds_key = next.holder().is_some_and(|holder| holder.session == session);
        if !holds_key || self.planted == Some(Defect::Outlives) {
            return Ok(next.now);
        }

        // Start the lock-delay.
        next.is_resting = self.planted != Some(Defect::Undelayed);

        // The last session deletes the key, and the others release it.
        if session + 1 == self.sessions {
            next.entry = None;
            next.deleted = next.now;
        } else {
            next.entry = next.entry.map(|entry| Entry { modified: next.now, holder: None, ..entry });
        }
        Ok(next.now)
    }
}

/// Checks a compare-and-set condition: `seen`, if given, must be the key's index.
fn check_index(state: &State, seen: Option<Index>) -> Result<(), Refusal> {
    let known = state.entry.map_or(Index(0), |entry| entry.modified);
    if seen.is_some_and(|seen| seen != known) { Err(Refusal::Changed) } else { Ok(()) }
}

/// Writes the key. Its index changes only if its value or its holder does.
fn write(next: &mut State, value: u8, holder: Option<Holder>) -> Index {
    let modified = match next.entry {
        Some(entry) if entry.value == value && entry.holder == holder => entry.modified,
        _ => next.now,
    };
    next.entry = Some(Entry { value, modified, holder });
    next.deleted = Index(0);
    modified
}

fn set(next: &mut State, value: u8, seen: Option<Index>) -> Result<Index, Refusal> {
    check_index(next, seen)?;
    Ok(write(next, value, next.holder()))
}

fn release(next: &mut State, session: u8) -> Result<Index, Refusal> {
    let holder = next.entry.ok_or(Refusal::Unknown)?.holder;
    if holder.is_none_or(|holder| holder.session != session) {
        return Err(Refusal::NotHeld);
    }
    Ok(write(next, 0, None))
}
