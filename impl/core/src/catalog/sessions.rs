//! The writes of keys, and of the sessions that hold them.

use super::operation::{Refusal, Requirement, Timer};
use super::record::{Entry, Name, Record, Session, Target};
use super::row::Table;
use super::writer::Writer;
use crate::balance::health::Status;
use smol_str::StrExt;
use std::sync::Arc;

const MAX_LOCK_DELAY_MS: u64 = 60_000;

/// Consul ends a session after twice its TTL, and clients such as Patroni halve their TTL for that. This much of the second half is left
/// for the timer's rounding and for the commit.
const EXPIRY_MARGIN_MS: u64 = 250;

fn expiry(session: &Session) -> Timer {
    Timer::Session(session.id.to_ascii_lowercase_smolstr())
}

/// The lock of a key.
#[derive(Default)]
struct Lock {
    /// The session that holds it; empty if it is free.
    holder: Name,
    /// See [`Entry::lock_index`].
    index: u64,
}

impl Writer<'_> {
    fn lock_of(&self, key: &str) -> Lock {
        match self.catalog.entry(key) {
            Some(entry) => Lock { holder: entry.session.clone(), index: entry.lock_index },
            None => Lock::default(),
        }
    }

    fn store_entry(&mut self, entry: &Entry, session: Name, lock_index: u64) -> Result<Record, Refusal> {
        if entry.key.is_empty() {
            return Err(Refusal::Unnamed);
        }
        Ok(self.store(Entry { session, lock_index, ..entry.clone() }.into()))
    }

    /// Locks are advisory, so anybody may write a held key. As in Consul, that resets its lock index.
    pub(super) fn put_entry(&mut self, entry: &Entry) -> Result<Record, Refusal> {
        self.store_entry(entry, self.lock_of(&entry.key).holder, 0)
    }

    /// Writes a key and locks it for the session `id`.
    pub(super) fn acquire(&mut self, entry: &Entry, id: &Name) -> Result<Record, Refusal> {
        if self.catalog.countdown(&Timer::LockDelay(entry.key.clone())).is_some() {
            return Err(Refusal::Delayed);
        }

        let id = self.existing_session(id)?.id.clone();
        let lock = self.lock_of(&entry.key);
        if lock.holder.is_empty() {
            self.store_entry(entry, id, lock.index.saturating_add(1))
        } else if lock.holder == id {
            // Acquiring a key again is no new acquisition, so the lock index stays.
            self.store_entry(entry, id, lock.index)
        } else {
            Err(Refusal::Holder(lock.holder))
        }
    }

    /// Writes a key and unlocks it, if the session `id` holds it.
    pub(super) fn release(&mut self, entry: &Entry, id: &str) -> Result<Record, Refusal> {
        let Lock { holder, index } = self.lock_of(&entry.key);
        if holder.is_empty() || !holder.eq_ignore_ascii_case(id) {
            return Err(Refusal::Holder(holder));
        }
        self.store_entry(entry, Name::default(), index)
    }

    /// Tests a requirement on a key, and returns the entry if there is one.
    pub(super) fn require(&self, key: &Name, requirement: &Requirement) -> Result<Vec<Record>, Refusal> {
        match (requirement, self.catalog.entry(key)) {
            (Requirement::Missing, None) => Ok(Vec::new()),
            (Requirement::Missing, Some(_)) => Err(Refusal::Exists),
            (_, None) => Err(Refusal::Missing(Target::Entry(key.clone()))),
            (Requirement::Index(index), Some(entry)) if entry.indexes.modified != *index => {
                Err(Refusal::Index(entry.indexes.modified))
            }
            (Requirement::Holder(id), Some(entry)) if !entry.session.eq_ignore_ascii_case(id) => {
                Err(Refusal::Holder(entry.session.clone()))
            }
            (_, Some(entry)) => Ok(vec![Record::Entry(Arc::clone(entry))]),
        }
    }

    /// Creates a session. Its node and its checks must exist, and no check may be critical.
    pub(super) fn open(&mut self, session: &Arc<Session>) -> Result<Record, Refusal> {
        if session.id.is_empty() {
            return Err(Refusal::Unnamed);
        }
        if self.catalog.session(&session.id).is_some() {
            return Err(Refusal::Exists);
        }

        self.get(Target::Node(session.node.clone()))?;
        for id in session.all_checks() {
            let check = self.get(Target::Check(session.node.clone(), id.clone()))?;
            if check.as_check().is_some_and(|check| check.status == Status::Critical) {
                return Err(Refusal::Critical(id.clone()));
            }
        }

        self.store(Record::Session(Arc::clone(session)));
        // The first renewal starts the TTL.
        self.renew(&session.id)
    }

    /// Restarts a session's TTL.
    pub(super) fn renew(&mut self, id: &Name) -> Result<Record, Refusal> {
        let session = self.existing_session(id)?;
        // The session lasts for almost twice its TTL: see `EXPIRY_MARGIN_MS`.
        let grace_ms = session.ttl_ms.saturating_sub(EXPIRY_MARGIN_MS);
        self.set_timer(expiry(&session), session.ttl_ms.saturating_add(grace_ms));
        Ok(Record::Session(session))
    }

    fn existing_session(&self, id: &Name) -> Result<Arc<Session>, Refusal> {
        self.catalog.session(id).cloned().ok_or_else(|| Refusal::Missing(Target::Session(id.clone())))
    }

    /// Takes the keys from a session that ends, and starts their lock-delays.
    pub(super) fn invalidate(&mut self, session: &Session) {
        self.stop_timer(expiry(session));
        let delay_ms = session.lock_delay_ns.div_ceil(1_000_000).min(MAX_LOCK_DELAY_MS);
        let held = self.list(Table::EntryByHolder.key(&[&session.id]));
        for entry in held.iter().filter_map(Record::as_entry) {
            self.set_timer(Timer::LockDelay(entry.key.clone()), delay_ms);
            if session.deletes {
                self.erase(&Record::Entry(Arc::clone(entry)));
            } else {
                self.store(Entry { session: Name::default(), ..Entry::clone(entry) }.into());
            }
        }
    }
}
