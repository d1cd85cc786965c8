//! The effect of every operation. One that returns `None` is refused, and has changed nothing.

use super::Catalog;
use super::action::Operation;
use super::planted::Defect;
use super::state::{Id, KEYS, Query, State, Timer, Value};
use crate::guard::require;

impl Catalog {
    /// The state after a transaction. Each query whose result changes gets the transaction's index. The
    /// operations after a refused one are still tried, so that `refused` lists them all.
    pub(super) fn apply(&self, state: &State, operations: &[Operation]) -> State {
        let mut next = State { now: state.now + 1, refused: Vec::new(), ..state.clone() };
        for (position, operation) in (0..).zip(operations) {
            let before = next.clone();
            if self.perform(&mut next, *operation).is_none() {
                next.refused.push(position);
            }

            for query in Query::ALL {
                let is_unnoticed = self.has(Defect::NoTombstone) && next.result(query).next().is_none();
                if before.result(query).ne(next.result(query)) && !is_unnoticed {
                    next.indexes.insert(query, next.now);
                }
            }
        }

        if next.refused.is_empty() || self.has(Defect::NoRollback) {
            return next;
        }

        // A refused operation rolls the transaction back.
        State { now: next.now, refused: next.refused, ..state.clone() }
    }

    fn has(&self, defect: Defect) -> bool {
        self.planted == Some(defect)
    }

    /// Performs one operation. Returns `None` if it is refused.
    fn perform(&self, next: &mut State, operation: Operation) -> Option<()> {
        match operation {
            Operation::Register(id, value) => self.register(next, id, value)?,
            Operation::Report(check, status) => {
                self.renew(next, check)?;
                self.set_status(next, check, status);
            }
            Operation::Renew(session) => self.renew(next, Id::Session(session))?,
            Operation::Set(key, expected_index) => set(next, key, expected_index)?,
            Operation::Acquire(key, session) => self.acquire(next, key, session)?,
            Operation::Release(key, session) => release(next, key, session)?,
            Operation::Delete(id) => self.remove(next, id),
            Operation::DeleteTree => next.records.retain(|id, _| !matches!(id, Id::Key(_))),
            Operation::Elapse(timer, since) => self.elapse(next, timer, since),
        }
        Some(())
    }

    /// Gives a key to a session, and writes the value 0. Refused if the session has ended, another session
    /// holds the key, or its lock-delay is running.
    fn acquire(&self, next: &mut State, key: u8, session: u8) -> Option<()> {
        let holder = next.holder(key);
        require(next.records.contains_key(&Id::Session(session)))?;
        require(holder.is_none_or(|holder| holder == session) || self.has(Defect::Stolen))?;
        require(!next.timers.contains_key(&Timer::LockDelay(key)))?;

        // The lock index counts acquisitions. A holder that repeats its request does not add one.
        let mut lock_index = next.lock_index(key);
        if holder.is_none() {
            lock_index += 1;
        }
        next.records.insert(Id::Key(key), Value::Entry(0, Some(session), lock_index));
        Some(())
    }

    /// Writes a record, and starts the TTL of a session or a check. Refused if the parent is missing or is a
    /// critical check, or if the record is a session that already exists.
    fn register(&self, next: &mut State, id: Id, value: Value) -> Option<()> {
        if let Some(parent) = id.parent(value) {
            require(next.get(parent)? != Value::Critical)?;
        }

        match id {
            Id::Session(_) if next.get(id).is_some() => return None,
            Id::NodeCheck(_) | Id::InstanceCheck(_) => {
                // An existing check keeps its status.
                let status = next.get(id).unwrap_or(value);
                // Its timers start afresh: `set_status` starts deregistration, and `renew` the TTL.
                stop_timers(next, id);
                self.set_status(next, id, status);
            }
            _ => {
                next.records.insert(id, value);
            }
        }

        let has_ttl = !matches!(id, Id::Node(_) | Id::Instance(_));
        if has_ttl {
            // This is never refused, because the record was just written.
            self.renew(next, id)?;
        }
        Some(())
    }

    /// Restarts the TTL of a session or a check.
    fn renew(&self, next: &mut State, id: Id) -> Option<()> {
        require(next.records.contains_key(&id))?;
        if !self.has(Defect::Unrenewed) {
            next.timers.insert(Timer::Ttl(id), next.now);
        }
        Some(())
    }

    /// Sets the status of a check. A critical check ends the sessions that are bound to it, and starts the
    /// timer that deregisters its instance.
    fn set_status(&self, next: &mut State, check: Id, status: Value) {
        next.records.insert(check, status);
        if status == Value::Critical && !self.has(Defect::Survivor) {
            self.remove_children(next, check);
        }

        let Id::InstanceCheck(node) = check else { return };
        if status == Value::Critical {
            // A repeated failure must not postpone the deregistration.
            next.timers.entry(Timer::Deregister(node)).or_insert(next.now);
        } else if !self.has(Defect::Unforgiven) {
            next.timers.remove(&Timer::Deregister(node));
        }
    }

    /// Removes a record with all that depends on it.
    fn remove(&self, next: &mut State, id: Id) {
        next.records.remove(&id);
        stop_timers(next, id);
        self.remove_children(next, id);
        if let Id::Session(session) = id
            && !self.has(Defect::Outlives)
        {
            self.free_keys(next, session);
        }
    }

    /// Frees the keys of a session that has ended, and starts their lock-delays.
    fn free_keys(&self, next: &mut State, session: u8) {
        for key in 0..KEYS {
            let Some(Value::Entry(value, holder, lock_index)) = next.get(Id::Key(key)) else { continue };
            if holder != Some(session) {
                continue;
            }

            // Session 0 releases its keys, and session 1 deletes them.
            if session == 0 {
                next.records.insert(Id::Key(key), Value::Entry(value, None, lock_index));
            } else {
                next.records.remove(&Id::Key(key));
            }

            if !self.has(Defect::Undelayed) {
                next.timers.insert(Timer::LockDelay(key), next.now);
            }
        }
    }

    /// Removes each child of `parent` with all that depends on it. That may end sessions and free their keys.
    fn remove_children(&self, next: &mut State, parent: Id) {
        while let Some((&child, _)) =
            next.records.iter().find(|(id, value)| id.parent(**value) == Some(parent))
        {
            self.remove(next, child);
        }
    }

    /// Fires a timer, unless it was stopped or restarted after the index `since`.
    fn elapse(&self, next: &mut State, timer: Timer, since: u64) {
        if next.timers.get(&timer) != Some(&since) && !self.has(Defect::LateExpiry) {
            return;
        }

        next.timers.remove(&timer);
        match timer {
            Timer::Ttl(session @ Id::Session(_)) => self.remove(next, session),
            Timer::Ttl(check) => self.set_status(next, check, Value::Critical),
            Timer::Deregister(node) => self.remove(next, Id::Instance(node)),
            // The key is blocked only while this timer exists.
            Timer::LockDelay(_) => {}
        }
    }
}

/// Sets a key to 1. With `expected_index`, this is a compare-and-set, in which a missing key has the index 0.
fn set(next: &mut State, key: u8, expected_index: Option<u64>) -> Option<()> {
    let index = if next.records.contains_key(&Id::Key(key)) { next.indexes[&Query::Key(key)] } else { 0 };
    require(expected_index.is_none_or(|expected| expected == index))?;

    // A plain write keeps the holder, but resets the lock index.
    let lock_index = 0;
    next.records.insert(Id::Key(key), Value::Entry(1, next.holder(key), lock_index));
    Some(())
}

/// Frees a key without a lock-delay, and writes the value 0. Refused unless `session` holds the key.
fn release(next: &mut State, key: u8, session: u8) -> Option<()> {
    require(next.holder(key) == Some(session))?;

    next.records.insert(Id::Key(key), Value::Entry(0, None, next.lock_index(key)));
    Some(())
}

fn stop_timers(next: &mut State, id: Id) {
    next.timers.remove(&Timer::Ttl(id));
    if let Id::InstanceCheck(node) = id {
        next.timers.remove(&Timer::Deregister(node));
    }
}
