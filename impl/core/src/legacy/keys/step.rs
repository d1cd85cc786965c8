//! The effect of each command.

use super::{
    message::{Command, Output, Query, Refused, SessionId},
    state::{Entry, Holder, Keys, Session, folders},
};
use std::{collections::BTreeSet, sync::Arc};

/// The maximum lock-delay: one minute, as in Chubby and Consul, so that a faulty client cannot block a key
/// for long.
pub const MAX_DELAY_MS: u32 = 60_000;
/// The maximum length of a key, in bytes.
const MAX_KEY_BYTES: usize = 512;
/// The maximum size of a value, in bytes, as in Consul.
const MAX_VALUE_BYTES: usize = 512 << 10;
/// The maximum number of keys, and of sessions. It stops a client that creates new keys or sessions on every
/// start from exhausting memory.
const MAX_ENTRIES: usize = 1_000_000;
/// The maximum total size of keys and values, which every server keeps in memory.
const MAX_TOTAL_BYTES: u64 = 4 << 30;
/// The maximum number of keys that one session may hold.
const MAX_HELD_KEYS: usize = 1_000;

impl Keys {
    /// Performs a command. Appends a query to `changed` for every key that the command changes.
    pub(super) fn perform(&mut self, index: u64, command: &Command, changed: &mut Vec<Query>) -> Output {
        // Index 1 is reserved for keys that never existed, so the first entry gets index 2.
        let now = index + 2;
        let done = match command {
            Command::Open { delay_ms, deletes } => return self.open(now, *delay_ms, *deletes),
            Command::End { session, at_ms } => self.end(now, *session, *at_ms, changed),
            Command::Set { key, value, seen } => self.set(now, key, value, *seen),
            Command::Delete { key, seen } => self.delete(now, key, *seen),
            Command::Acquire { key, value, session, at_ms } => {
                self.acquire(now, (key, value), *session, *at_ms)
            }
            Command::Release { key, value, session } => self.release(now, (key, value), *session),
        };
        let (Command::Set { key, .. }
        | Command::Delete { key, .. }
        | Command::Acquire { key, .. }
        | Command::Release { key, .. }) = command
        else {
            return done.map_or_else(Output::Refused, Output::Done);
        };
        if done.is_ok() && self.index(&Query::Key(key.clone())) == now {
            changed.push(Query::Key(key.clone()));
        }
        done.map_or_else(Output::Refused, Output::Done)
    }

    fn open(&mut self, now: u64, delay_ms: u32, deletes: bool) -> Output {
        if self.sessions.len() >= MAX_ENTRIES {
            return Output::Refused(Refused::Full);
        }
        let session = Session { delay_ms: delay_ms.min(MAX_DELAY_MS), deletes, keys: BTreeSet::new() };
        self.sessions.insert(SessionId(now), session);
        Output::Opened(SessionId(now))
    }

    fn end(&mut self, now: u64, id: SessionId, at_ms: u64, changed: &mut Vec<Query>) -> Result<u64, Refused> {
        let session = self.sessions.remove(&id).ok_or(Refused::Ended)?;
        if is_time_to_sweep(self.resting.len() as u64, self.swept) {
            self.sweep(at_ms);
        }
        for key in session.keys {
            if session.delay_ms > 0 {
                self.resting.insert(key.clone(), at_ms.saturating_add(session.delay_ms.into()));
            }
            if session.deletes {
                self.remove(now, &key);
            } else {
                self.entries.update(&key, |entry| (entry.holder, entry.modified) = (None, now));
            }
            changed.push(Query::Key(key));
        }
        Ok(now)
    }

    /// Removes lock-delays that have ended.
    fn sweep(&mut self, at_ms: u64) {
        let over = self.resting.iter().filter(|(_, until)| is_over(**until, at_ms));
        let over: Vec<String> = over.map(|(key, _)| key.clone()).collect();
        for key in over {
            self.resting.remove(&key);
        }
        self.swept = self.resting.len() as u64;
    }

    /// Looks up a key for check-and-set. Fails if `seen` is set and differs from the key's modification
    /// index. A missing key has index 0.
    fn seen(&self, key: &String, seen: Option<u64>) -> Result<Option<&Entry>, Refused> {
        let entry = self.entries.get(key);
        let known = entry.map_or(0, |entry| entry.modified);
        if seen.is_some_and(|seen| seen != known) { Err(Refused::Changed(known)) } else { Ok(entry) }
    }

    fn set(&mut self, now: u64, key: &String, value: &Arc<[u8]>, seen: Option<u64>) -> Result<u64, Refused> {
        let holder = self.seen(key, seen)?.and_then(|entry| entry.holder);
        self.write(now, (key, value), holder)
    }

    fn delete(&mut self, now: u64, key: &String, seen: Option<u64>) -> Result<u64, Refused> {
        let holder = self.seen(key, seen)?.ok_or(Refused::Unknown)?.holder;
        self.remove(now, key);
        if let Some(holder) = holder {
            self.sessions.update(&holder.session, |session| session.keys.remove(key));
        }
        Ok(now)
    }

    /// Removes a key, and records tombstones for it and its folders.
    fn remove(&mut self, now: u64, key: &String) {
        self.entries.remove(key);
        self.deleted.record([&**key], now);
        folders(key).for_each(|folder| self.deleted.record([folder, ""], now));
    }

    fn acquire(
        &mut self,
        now: u64,
        (key, value): (&String, &Arc<[u8]>),
        session: SessionId,
        at_ms: u64,
    ) -> Result<u64, Refused> {
        let held = self.sessions.get(&session).ok_or(Refused::Ended)?.keys.len();
        let holder = match self.entries.get(key).and_then(|entry| entry.holder) {
            Some(holder) if holder.session == session => holder,
            Some(holder) => return Err(Refused::Taken(holder.session)),
            None if self.resting.get(key).is_some_and(|until| !is_over(*until, at_ms)) => {
                return Err(Refused::Delayed);
            }
            None if held >= MAX_HELD_KEYS || self.resting.len() >= MAX_ENTRIES => return Err(Refused::Full),
            None => Holder { session, token: now },
        };
        self.write(now, (key, value), Some(holder))?;
        self.resting.remove(key);
        self.sessions.update(&session, |session| session.keys.insert(key.clone()));
        Ok(holder.token)
    }

    fn release(
        &mut self,
        now: u64,
        (key, value): (&String, &Arc<[u8]>),
        session: SessionId,
    ) -> Result<u64, Refused> {
        let holder = self.entries.get(key).ok_or(Refused::Unknown)?.holder;
        holder.filter(|holder| holder.session == session).ok_or(Refused::NotHeld)?;
        self.write(now, (key, value), None)?;
        self.sessions.update(&session, |session| session.keys.remove(key));
        Ok(now)
    }

    fn write(
        &mut self,
        now: u64,
        (key, value): (&String, &Arc<[u8]>),
        holder: Option<Holder>,
    ) -> Result<u64, Refused> {
        if key.is_empty() || key.len() > MAX_KEY_BYTES || value.len() > MAX_VALUE_BYTES {
            return Err(Refused::Long);
        }
        let before = self.entries.get(key);
        // A write that changes nothing must not wake blocking queries.
        if let Some(same) = before.filter(|entry| entry.value == *value && entry.holder == holder) {
            return Ok(same.modified);
        }
        let created = before.map(|entry| entry.created);
        // The size limits apply only to writes that grow the store, so releasing a key with its current value succeeds.
        let grows = before.is_none_or(|entry| entry.value.len() < value.len());
        let is_full = grows && self.entries.weight() + value.len() as u64 > MAX_TOTAL_BYTES;
        if is_full || (created.is_none() && self.entries.len() >= MAX_ENTRIES) {
            return Err(Refused::Full);
        }
        let entry =
            Entry { value: Arc::clone(value), created: created.unwrap_or(now), modified: now, holder };
        self.entries.insert(key.clone(), entry);
        Ok(now)
    }
}

/// Whether a lock-delay that lasts until `until_ms` has ended at `at_ms`.
///
/// A deadline more than ten maximum delays ahead was set by a wrong clock, and counts as ended. The margin
/// allows for clock skew, and for a command that has waited for a leader since `at_ms`.
fn is_over(until_ms: u64, at_ms: u64) -> bool {
    until_ms <= at_ms || until_ms > at_ms.saturating_add(10 * u64::from(MAX_DELAY_MS))
}

/// Whether to remove expired lock-delays now, given how many are stored (`resting`) and how many the last
/// sweep left (`swept`). Sweeping when their number has doubled keeps the amortised cost constant. A sweep is
/// also due before their number reaches `MAX_ENTRIES`, because no key could be acquired at that limit.
fn is_time_to_sweep(resting: u64, swept: u64) -> bool {
    resting > 64 + 2 * swept || resting >= (swept + MAX_ENTRIES as u64) / 2
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_machine::Replicated;

    fn acquire(key: &str, session: SessionId, at_ms: u64) -> Command {
        Command::Acquire { key: key.to_owned(), value: Arc::default(), session, at_ms }
    }

    fn open(keys: &mut Keys, index: u64) -> SessionId {
        match keys.apply(index, &Command::Open { delay_ms: MAX_DELAY_MS, deletes: true }) {
            Output::Opened(session) => session,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn the_maximum_lock_delay_holds_against_a_slow_clock() {
        let mut keys = Keys::default();
        let (one, two) = (open(&mut keys, 0), open(&mut keys, 1));
        keys.apply(2, &acquire("leader", one, 1_000));
        keys.apply(3, &Command::End { session: one, at_ms: 1_000 });
        assert_eq!(keys.apply(4, &acquire("leader", two, 999)), Output::Refused(Refused::Delayed));
        assert_eq!(keys.apply(5, &acquire("leader", two, 61_000)), Output::Done(7));
    }

    #[test]
    fn ended_lock_delays_are_swept() {
        let mut keys = Keys::default();
        for number in 0..1_000 {
            let (index, at_ms) = (3 * number, number * 1_000);
            let session = open(&mut keys, index);
            keys.apply(index + 1, &acquire(&number.to_string(), session, at_ms));
            keys.apply(index + 2, &Command::End { session, at_ms });
            keys.check_invariants();
            // 60 lock-delays are active at a time.
            assert!(
                keys.resting.len() <= 64 + 2 * 61 + 1,
                "{} lock-delays are still stored",
                keys.resting.len()
            );
        }
    }

    /// Applies pseudo-random writes and deletions to keys in three folders.
    #[test]
    fn an_answers_index_grows_exactly_when_the_answer_changes() {
        let mut keys = Keys::default();
        let names = ["a", "b", "x/a", "x/b", "x/y/a", "z/a"];
        let folders = ["", "x/", "x/y/", "z/", "none/"].map(|folder| Query::Below(folder.to_owned()));
        let parts = ["x/y", "x/a"].map(|start| Query::Below(start.to_owned()));
        let queries = names.map(|key| Query::Key(key.to_owned())).into_iter().chain(folders);
        let exact: Vec<Query> = queries.collect();
        let (mut random, mut changes) = (7_u64, 0);
        for index in 0..2_000 {
            random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            let key = names[(random >> 33) as usize % names.len()].to_owned();
            let command = match random >> 60 {
                0..8 => Command::Delete { key, seen: None },
                bits => Command::Set { key, value: [bits as u8 % 2].as_slice().into(), seen: None },
            };
            let answers = |keys: &Keys, queries: &[Query]| -> Vec<_> {
                queries.iter().map(|query| keys.answer(query)).collect()
            };
            let before = (answers(&keys, &exact), answers(&keys, &parts));
            keys.apply(index, &command);
            for (before, after) in before.0.iter().zip(answers(&keys, &exact)) {
                let is_changed = before.found != after.found;
                changes += u32::from(is_changed);
                let wanted = if is_changed { index + 2 } else { before.index };
                assert_eq!(after.index, wanted, "{command:?} at {index}: {before:?}");
            }
            for (before, after) in before.1.iter().zip(answers(&keys, &parts)) {
                assert!(after.index == index + 2 || *before == after, "{command:?} at {index}: {before:?}");
            }
        }
        assert!(changes > 2_000, "expected more than 2,000 changes, got {changes}");
    }

    #[test]
    fn a_write_that_changes_nothing_reports_no_change() {
        let mut keys = Keys::default();
        let session = open(&mut keys, 0);
        let mut changed = Vec::new();
        keys.apply_noting(1, &acquire("leader", session, 0), &mut changed);
        keys.apply_noting(2, &acquire("leader", session, 0), &mut changed);
        assert_eq!(changed, [Query::Key("leader".to_owned())]);
    }

    #[test]
    fn a_sweep_is_always_due_at_the_limit_on_lock_delays() {
        assert!([0, 60, 1_000].iter().all(|count| !is_time_to_sweep(*count, *count)));
        let most = MAX_ENTRIES as u64;
        assert!((0..=most + 1_000).step_by(997).all(|swept| is_time_to_sweep(swept.max(most), swept)));
    }
}
