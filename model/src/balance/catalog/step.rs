//! The effect of every operation. One that returns `None` is refused, and has changed nothing.

use super::Catalog;
use super::action::Operation;
use super::planted::Defect;
use super::state::{Id, Query, State, Timer, Value};

impl Catalog {
    /// The state after a transaction.
    pub(super) fn apply(&self, state: &State, operations: &[Operation]) -> State {
        let mut next = State { now: state.now + 1, refused: Vec::new(), ..state.clone() };
        for (at, operation) in (0..).zip(operations) {
            let before = next.clone();
            if self.perform(&mut next, *operation).is_none() {
                next.refused.push(at);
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
        State { now: next.now, refused: next.refused, ..state.clone() }
    }

    fn has(&self, defect: Defect) -> bool {
        self.planted == Some(defect)
    }

    fn perform(&self, next: &mut State, operation: Operation) -> Option<()> {
        match operation {
            Operation::Register(id, value) => self.register(next, id, value)?,
            Operation::Report(check, status) => {
                self.renew(next, check)?;
                self.set_status(next, check, status);
            }
            Operation::Renew(session) => self.renew(next, Id::Session(session))?,
            Operation::Set(key, seen) => {
                let index = next.get(Id::Key(key)).map_or(0, |_| next.indexes[&Query::Key(key)]);
                seen.is_none_or(|seen| seen == index).then_some(())?;
                next.records.insert(Id::Key(key), Value::Entry(1, next.lock(key).0, 0));
            }
            Operation::Acquire(key, session) => {
                let (holder, count) = next.lock(key);
                let is_free = holder.is_none_or(|holder| holder == session) || self.has(Defect::Stolen);
                next.get(Id::Session(session))
                    .filter(|_| is_free && !next.timers.contains_key(&Timer::LockDelay(key)))?;
                next.records.insert(
                    Id::Key(key),
                    Value::Entry(0, Some(session), count + u64::from(holder.is_none())),
                );
            }
            Operation::Release(key, session) => {
                let (holder, count) = next.lock(key);
                holder.filter(|holder| *holder == session)?;
                next.records.insert(Id::Key(key), Value::Entry(0, None, count));
            }
            Operation::Delete(id) => self.remove(next, id),
            Operation::DeleteTree => next.records.retain(|id, _| !matches!(id, Id::Key(_))),
            Operation::Elapse(timer, since) => self.elapse(next, timer, since),
        }
        Some(())
    }

    fn register(&self, next: &mut State, id: Id, value: Value) -> Option<()> {
        if let Some(parent) = id.parent(value) {
            next.get(parent).filter(|parent| *parent != Value::Critical)?;
        }
        match id {
            Id::Session(_) if next.get(id).is_some() => return None,
            Id::NodeCheck(_) | Id::InstanceCheck(_) => {
                stop_timers(next, id);
                self.set_status(next, id, next.get(id).unwrap_or(value));
            }
            _ => _ = next.records.insert(id, value),
        }
        if matches!(id, Id::Node(_) | Id::Instance(_)) { Some(()) } else { self.renew(next, id) }
    }

    fn renew(&self, next: &mut State, id: Id) -> Option<()> {
        next.get(id)?;
        if !self.has(Defect::Unrenewed) {
            next.timers.insert(Timer::Ttl(id), next.now);
        }
        Some(())
    }

    fn set_status(&self, next: &mut State, check: Id, status: Value) {
        next.records.insert(check, status);
        if status == Value::Critical && !self.has(Defect::Survivor) {
            self.remove_children(next, check);
        }

        let Id::InstanceCheck(node) = check else { return };
        if status == Value::Critical {
            next.timers.entry(Timer::Deregister(node)).or_insert(next.now);
        } else if !self.has(Defect::Unforgiven) {
            next.timers.remove(&Timer::Deregister(node));
        }
    }

    fn remove(&self, next: &mut State, id: Id) {
        next.records.remove(&id);
        stop_timers(next, id);
        self.remove_children(next, id);
        for key in (0..2).filter(|_| !self.has(Defect::Outlives)) {
            if let Some(Value::Entry(value, Some(holder), count)) = next.get(Id::Key(key))
                && id == Id::Session(holder)
            {
                next.records.remove(&Id::Key(key));
                next.records
                    .extend((holder == 0).then_some((Id::Key(key), Value::Entry(value, None, count))));
                next.timers
                    .extend((!self.has(Defect::Undelayed)).then_some((Timer::LockDelay(key), next.now)));
            }
        }
    }

    fn remove_children(&self, next: &mut State, parent: Id) {
        while let Some((&child, _)) =
            next.records.iter().find(|(id, value)| id.parent(**value) == Some(parent))
        {
            self.remove(next, child);
        }
    }

    fn elapse(&self, next: &mut State, timer: Timer, since: u64) {
        if next.timers.get(&timer) != Some(&since) && !self.has(Defect::LateExpiry) {
            return;
        }

        next.timers.remove(&timer);
        match timer {
            Timer::Ttl(session @ Id::Session(_)) => self.remove(next, session),
            Timer::Ttl(check) => self.set_status(next, check, Value::Critical),
            Timer::Deregister(node) => self.remove(next, Id::Instance(node)),
            Timer::LockDelay(_) => {}
        }
    }
}

fn stop_timers(next: &mut State, id: Id) {
    next.timers.remove(&Timer::Ttl(id));
    if let Id::InstanceCheck(node) = id {
        next.timers.remove(&Timer::Deregister(node));
    }
}
