//! The reference model of the keys and their sessions.

use quorate_core::balance::keys::{
    Answer, Command, Entry, Found, Holder, Output, Query, Refused, Session, SessionId,
};
use quorate_core_tests::strategies::reach_if;
use std::{collections::BTreeMap, sync::Arc};

pub(super) const MAX_DELAY_MS: u64 = 60_000;

pub(super) const SITUATIONS: &[&str] = &[
    "an end releases several keys",
    "an end deletes several keys",
    "a held key is deleted",
    "a holder acquires again",
    "a lock-delay has one millisecond left",
    "a lock-delay has just ended",
    "a lock-delay is too far ahead",
    "a session holds 1,000 keys",
];

#[derive(Clone, Copy)]
pub(super) struct Opened {
    pub(super) delay_ms: u32,
    pub(super) deletes: bool,
    /// The number of keys that the session holds and that the model does not track.
    pub(super) ballast: usize,
}

#[derive(Clone, Default)]
pub(super) struct Model {
    pub(super) entries: BTreeMap<String, Entry>,
    pub(super) sessions: BTreeMap<SessionId, Opened>,
    /// Every session that was ever opened.
    pub(super) ids: Vec<SessionId>,
    /// The time at which each key's lock-delay ends.
    pub(super) delays: BTreeMap<String, u64>,
    /// The index of each key's last deletion.
    pub(super) deleted: BTreeMap<String, u64>,
    /// The number of keys, and of sessions, that the store has room for.
    pub(super) capacity: usize,
}

/// Whether a lock-delay is over. One that ends more than ten maximum delays ahead was set by a wrong clock.
pub(super) fn is_over(until_ms: u64, at_ms: u64) -> bool {
    until_ms <= at_ms || until_ms - at_ms > 10 * MAX_DELAY_MS
}

/// The innermost folder of a prefix, of at most 16 levels with the root.
fn folder(prefix: &str) -> &str {
    prefix.match_indices('/').take(15).last().map_or("", |(at, _)| &prefix[..=at])
}

impl Model {
    /// Applies a command whose changes get the index `now`, and returns the outputs that would be right.
    pub(super) fn apply(&mut self, now: u64, command: &Command) -> Vec<Output> {
        let refusals: Vec<_> = self.refusals(command).into_iter().flatten().map(Output::Refused).collect();
        if !refusals.is_empty() {
            return refusals;
        }
        vec![Output::Done(match command {
            Command::Open { delay_ms, deletes } => {
                let delay_ms = (*delay_ms).min(MAX_DELAY_MS as u32);
                self.sessions.insert(SessionId(now), Opened { delay_ms, deletes: *deletes, ballast: 0 });
                self.ids.push(SessionId(now));
                return vec![Output::Opened(SessionId(now))];
            }
            Command::End { session, at_ms } => self.end(now, *session, *at_ms),
            Command::Set { key, value, .. } => self.write(now, key, value, self.holder(key)),
            Command::Delete { key, .. } => {
                reach_if(self.holder(key).is_some(), "a held key is deleted");
                self.delete(now, key)
            }
            Command::Acquire { key, value, session, at_ms } => {
                reach_if(self.holder(key).is_some(), "a holder acquires again");
                if let Some(until_ms) = self.delays.remove(key) {
                    reach_if(until_ms == *at_ms, "a lock-delay has just ended");
                    reach_if(until_ms > *at_ms, "a lock-delay is too far ahead");
                }
                let holder = self.holder(key).unwrap_or(Holder { session: *session, token: now });
                self.write(now, key, value, Some(holder));
                holder.token
            }
            Command::Release { key, value, .. } => self.write(now, key, value, None),
        })]
    }

    pub(super) fn answer(&self, query: &Query) -> Answer {
        let (index, found) = match query {
            Query::Key(key) => {
                let entry = self.entries.get(key).cloned();
                let modified = entry.as_ref().map(|entry| entry.modified);
                (modified.or(self.deleted.get(key).copied()), Found::Key(entry))
            }
            Query::Below(prefix) => {
                let matching = self.entries.iter().filter(|(key, _)| key.starts_with(prefix));
                let found: Vec<_> = matching.map(|(key, entry)| (key.clone(), entry.clone())).collect();
                (self.last_change(prefix, folder(prefix)), Found::Keys(found))
            }
        };
        Answer { index: index.unwrap_or(1), found }
    }

    /// The index of the last write below one prefix or deletion below another.
    pub(super) fn last_change(&self, written: &str, deleted: &str) -> Option<u64> {
        let writes = self.entries.iter().filter(|(key, _)| key.starts_with(written));
        let deletions = self.deleted.iter().filter(|(key, _)| key.starts_with(deleted));
        writes.map(|(_, entry)| entry.modified).chain(deletions.map(|(_, index)| *index)).max()
    }

    pub(super) fn holder(&self, key: &str) -> Option<Holder> {
        self.entries.get(key)?.holder
    }

    pub(super) fn session(&self, id: SessionId) -> Option<Session> {
        let Opened { delay_ms, deletes, .. } = *self.sessions.get(&id)?;
        let is_held = |entry: &Entry| entry.holder.is_some_and(|holder| holder.session == id);
        let keys = self.entries.iter().filter(|(_, entry)| is_held(entry)).map(|(key, _)| key.clone());
        Some(Session { delay_ms, deletes, keys: keys.collect() })
    }

    /// Every reason to refuse a command. The documentation does not say which one is reported.
    fn refusals(&self, command: &Command) -> Vec<Option<Refused>> {
        let ended = |session| (!self.sessions.contains_key(session)).then_some(Refused::Ended);
        let long = |key: &str, value: &[u8]| {
            (key.is_empty() || key.len() > 512 || value.len() > 512 * 1_024).then_some(Refused::Long)
        };
        let unknown = |key: &str| (!self.entries.contains_key(key)).then_some(Refused::Unknown);
        let full =
            |key| (unknown(key).is_some() && self.entries.len() == self.capacity).then_some(Refused::Full);
        let changed = |key: &str, seen: &Option<u64>| {
            let index = self.entries.get(key).map_or(0, |entry| entry.modified);
            seen.is_some_and(|seen| seen != index).then_some(Refused::Changed(index))
        };
        match command {
            Command::Open { .. } => vec![(self.sessions.len() == self.capacity).then_some(Refused::Full)],
            Command::End { session, .. } => vec![ended(session)],
            Command::Set { key, value, seen } => vec![long(key, value), changed(key, seen), full(key)],
            Command::Delete { key, seen } => vec![unknown(key), changed(key, seen)],
            Command::Acquire { key, value, session, at_ms } => {
                let too_many = self.holds_too_many(key, *session).then_some(Refused::Full);
                vec![
                    ended(session),
                    long(key, value),
                    full(key),
                    too_many,
                    self.lock_refusal(key, *session, *at_ms),
                ]
            }
            Command::Release { key, value, session } => {
                let is_held = self.holder(key).is_some_and(|holder| holder.session == *session);
                vec![ended(session), long(key, value), unknown(key), (!is_held).then_some(Refused::NotHeld)]
            }
        }
    }

    fn lock_refusal(&self, key: &str, session: SessionId, at_ms: u64) -> Option<Refused> {
        if let Some(holder) = self.holder(key) {
            return (holder.session != session).then_some(Refused::Taken(holder.session));
        }
        let until_ms = *self.delays.get(key)?;
        reach_if(until_ms.checked_sub(at_ms) == Some(1), "a lock-delay has one millisecond left");
        (!is_over(until_ms, at_ms)).then_some(Refused::Delayed)
    }

    fn holds_too_many(&self, key: &str, id: SessionId) -> bool {
        let Some(Session { keys, .. }) = self.session(id) else { return false };
        let is_at_limit = keys.len() + self.sessions[&id].ballast == 1_000 && !keys.contains(key);
        reach_if(is_at_limit, "a session holds 1,000 keys");
        is_at_limit
    }

    fn end(&mut self, now: u64, id: SessionId, at_ms: u64) -> u64 {
        let Session { delay_ms, deletes, keys } = self.session(id).expect("the session is open");
        self.sessions.remove(&id);
        reach_if(keys.len() > 1 && !deletes, "an end releases several keys");
        reach_if(keys.len() > 1 && deletes, "an end deletes several keys");
        for key in keys {
            if deletes {
                self.delete(now, &key);
            } else {
                self.write(now, &key, &Arc::clone(&self.entries[&key].value), None);
            }
            if delay_ms > 0 {
                self.delays.insert(key, at_ms.saturating_add(delay_ms.into()));
            }
        }
        now
    }

    fn delete(&mut self, now: u64, key: &str) -> u64 {
        self.entries.remove(key);
        self.deleted.insert(key.to_owned(), now);
        now
    }

    /// Returns the key's modification index, which stays if the write changes nothing.
    fn write(&mut self, now: u64, key: &str, value: &Arc<[u8]>, holder: Option<Holder>) -> u64 {
        let new = Entry { value: Arc::clone(value), created: now, modified: now, holder };
        let entry = self.entries.entry(key.to_owned()).or_insert(new.clone());
        if (&entry.value, entry.holder) != (value, holder) {
            *entry = Entry { created: entry.created, ..new };
        }
        entry.modified
    }
}
