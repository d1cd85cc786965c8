//! The effect of every request.

use super::Registry;
use super::action::Action;
use super::planted::Defect;
use super::state::{Index, LISTS, Number, Record, Reply, State};

impl Registry {
    /// The state after a request. Every request takes a log position and gets a reply.
    pub fn apply(&self, state: &State, action: Action) -> State {
        let mut next = state.clone();
        next.now.0 += 1;

        let reply = match action {
            Action::Register { instance, is_tagged, seen } => {
                self.register(&mut next, instance.into(), is_tagged, seen)
            }
            Action::Deregister { instance, registration } => {
                deregister(&mut next, instance.into(), registration)
            }
            Action::Report { instance, registration, number, is_passing } => {
                self.report(&mut next, instance.into(), registration, number, is_passing)
            }
            Action::Maintain { instance, is_on } => set_maintenance(&mut next, instance.into(), is_on),
        };

        next.reply = Some(reply);
        self.update_list_indexes(state, &mut next);
        next
    }

    /// Records the result of a health check, unless it is for another registration or not newer than the
    /// last.
    fn report(
        &self,
        next: &mut State,
        instance: usize,
        registration: Index,
        number: Number,
        is_passing: bool,
    ) -> Reply {
        let Some(record) = &mut next.records[instance] else { return Reply::Unknown };
        if record.registration != registration && self.planted != Some(Defect::B23) {
            return Reply::Unknown;
        }
        if number <= record.number {
            return Reply::Stale;
        }

        record.number = number;
        record.is_passing = is_passing;
        Reply::Done
    }

    /// Registers or updates an instance. A change is refused if its sender had not seen the instance's last
    /// change.
    fn register(&self, next: &mut State, instance: usize, is_tagged: bool, seen: Index) -> Reply {
        let now = next.now;
        let last_change = next.records[instance].map_or(next.removed[instance], |record| record.described);
        let is_current = seen >= last_change || self.planted == Some(Defect::B21);

        match &mut next.records[instance] {
            // A repeated request changes nothing, so it succeeds even if it is stale.
            Some(record) if record.is_tagged == is_tagged => {
                if self.planted == Some(Defect::Anew) {
                    record.registration = now;
                }
            }
            _ if !is_current => return Reply::Stale,
            Some(record) => {
                record.described = now;
                record.is_tagged = is_tagged;
            }
            record => {
                *record = Some(Record {
                    registration: now,
                    described: now,
                    is_tagged,
                    is_passing: self.planted == Some(Defect::Unchecked),
                    number: Number(0),
                    is_maintained: false,
                });
                // Clear the tombstone.
                next.removed[instance] = Index(0);
            }
        }
        Reply::Registered
    }

    /// Sets the index of each changed list to the index of the current request.
    fn update_list_indexes(&self, before: &State, next: &mut State) {
        for (position, list) in LISTS.into_iter().enumerate() {
            let members = next.members(list);
            if members != before.members(list) || self.planted == Some(Defect::Crowd) {
                next.lists[position] = next.now;
            }
            if members.is_empty() && self.planted == Some(Defect::Vanished) {
                next.lists[position] = Index(1);
            }
        }
    }
}

/// Removes an instance, and leaves a tombstone even if it was not registered. If `registration` is given, it
/// must be the current one.
fn deregister(next: &mut State, instance: usize, registration: Option<Index>) -> Reply {
    let current = next.records[instance].map(|record| record.registration);
    if registration.is_some() && registration != current {
        return Reply::Unknown;
    }

    next.records[instance] = None;
    next.removed[instance] = next.now;
    if current.is_some() { Reply::Done } else { Reply::Unknown }
}

fn set_maintenance(next: &mut State, instance: usize, is_on: bool) -> Reply {
    let Some(record) = &mut next.records[instance] else { return Reply::Unknown };
    record.is_maintained = is_on;
    Reply::Done
}
