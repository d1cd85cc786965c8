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
                let record = &mut next.records[usize::from(instance)];
                let own = record.map(|record| record.registration);
                if registration.is_some() && registration != own {
                    Reply::Unknown
                } else {
                    *record = None;
                    next.removed[usize::from(instance)] = next.now;
                    if own.is_some() { Reply::Done } else { Reply::Unknown }
                }
            }
            Action::Report { instance, registration, number, is_passing } => {
                match &mut next.records[usize::from(instance)] {
                    Some(record)
                        if record.registration == registration || self.planted == Some(Defect::B23) =>
                    {
                        if number > record.number {
                            record.number = number;
                            record.is_passing = is_passing;
                            Reply::Done
                        } else {
                            Reply::Stale
                        }
                    }
                    _ => Reply::Unknown,
                }
            }
            Action::Maintain { instance, is_on } => match &mut next.records[usize::from(instance)] {
                Some(record) => {
                    record.is_maintained = is_on;
                    Reply::Done
                }
                None => Reply::Unknown,
            },
        };
        next.reply = Some(reply);
        self.renumber(state, &mut next);
        next
    }

    fn register(&self, next: &mut State, instance: usize, is_tagged: bool, seen: Index) -> Reply {
        let now = next.now;
        let known = next.records[instance].map_or(next.removed[instance], |record| record.described);
        let is_known = seen >= known || self.planted == Some(Defect::B21);
        match &mut next.records[instance] {
            Some(record) if record.is_tagged == is_tagged => {
                if self.planted == Some(Defect::Anew) {
                    record.registration = now;
                }
            }
            _ if !is_known => return Reply::Stale,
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
                next.removed[instance] = Index(0);
            }
        }
        Reply::Registered
    }

    /// Sets the index of each changed list to the index of the current request.
    fn renumber(&self, before: &State, next: &mut State) {
        for (at, list) in LISTS.into_iter().enumerate() {
            let members = next.members(list);
            if members != before.members(list) || self.planted == Some(Defect::Crowd) {
                next.lists[at] = next.now;
            }
            if members.is_empty() && self.planted == Some(Defect::Vanished) {
                next.lists[at] = Index(1);
            }
        }
    }
}
