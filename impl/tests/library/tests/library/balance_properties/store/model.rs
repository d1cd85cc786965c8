//! The reference model of the whole store, and its comparison with the real one.

use super::{filters, keys, registry};
use quorate_core::balance::{
    health::Status,
    keys::{self as kv, Refused},
    registry::{self as reg, Found, Invalid},
    store::{Answer, Command, Output, Query, Store},
};
use quorate_core_tests::kinds;
use quorate_core_tests::strategies::reach;
use quorate_machine::Replicated;
use std::collections::BTreeMap;

/// The maximum number of instances, of keys and of sessions.
pub(super) const MAX_COUNT: usize = 1_000_000;
/// The name of the service, and the folder of the keys, that fill a store and that the model does not track.
pub(super) const BALLAST: &str = "ballast";

kinds!(Command: Command::Registry(_), Command::Keys(_), Command::Sync);
kinds!(Output: Output::Registry(_), Output::Keys(_), Output::Synced);
kinds!(reg::Command:
    reg::Command::Register { .. },
    reg::Command::Deregister { incarnation: None, .. },
    reg::Command::Deregister { incarnation: Some(_), .. },
    reg::Command::Report { status: Status::Passing, .. },
    reg::Command::Report { status: Status::Warning, .. },
    reg::Command::Report { status: Status::Critical, .. },
    reg::Command::Maintain { is_on: true, .. },
    reg::Command::Maintain { is_on: false, .. },
);
kinds!(reg::Output:
    reg::Output::Registered { .. },
    reg::Output::Done,
    reg::Output::Unknown,
    reg::Output::Stale(_),
    reg::Output::Invalid(Invalid::Nameless),
    reg::Output::Invalid(Invalid::Long),
    reg::Output::Invalid(Invalid::Many),
    reg::Output::Full,
);
kinds!(kv::Command:
    kv::Command::Open { .. },
    kv::Command::End { .. },
    kv::Command::Set { seen: None, .. },
    kv::Command::Set { seen: Some(_), .. },
    kv::Command::Delete { seen: None, .. },
    kv::Command::Delete { seen: Some(_), .. },
    kv::Command::Acquire { .. },
    kv::Command::Release { .. },
);
kinds!(kv::Output:
    kv::Output::Opened(_),
    kv::Output::Done(_),
    kv::Output::Refused(Refused::Ended),
    kv::Output::Refused(Refused::Unknown),
    kv::Output::Refused(Refused::Changed(_)),
    kv::Output::Refused(Refused::Taken(_)),
    kv::Output::Refused(Refused::Delayed),
    kv::Output::Refused(Refused::NotHeld),
    kv::Output::Refused(Refused::Long),
    kv::Output::Refused(Refused::Full),
);

#[derive(Clone)]
pub(super) struct Model {
    pub(super) registry: registry::Model,
    pub(super) keys: keys::Model,
    /// The lowest index of each query that the tests make. The tombstones of other names may have raised it.
    pub(super) floors: BTreeMap<Query, u64>,
}

/// The property that a command's output belongs to.
fn property(command: &Command) -> &'static str {
    match command {
        Command::Registry(reg::Command::Register { .. }) => {
            "RB-S13-twice, RB-S16-register: only a valid, current registration takes effect, and only once"
        }
        Command::Registry(reg::Command::Deregister { .. }) => {
            "RB-S14-command: a removal affects only the incarnation that it names"
        }
        Command::Registry(reg::Command::Report { .. }) => {
            "RB-S14-report: only the newest result of a check of the current incarnation counts"
        }
        Command::Keys(kv::Command::Acquire { .. }) => {
            "RB-S19-free, RB-S19-delay, RB-S19-token: a free key is granted after its delay, with a new token"
        }
        _ => "a command has its documented output",
    }
}

impl Model {
    pub(super) fn new(queries: &[Query]) -> Model {
        Model {
            registry: registry::Model { capacity: MAX_COUNT, ..Default::default() },
            keys: keys::Model { capacity: MAX_COUNT, ..Default::default() },
            floors: queries.iter().map(|query| (query.clone(), 1)).collect(),
        }
    }

    /// Applies the log entry at `entry`, and judges the output that `store` gave for it.
    pub(super) fn apply(&mut self, entry: u64, command: &Command, output: Output, store: &Store) {
        // Index 1 means "never existed", so the first entry has index 2.
        let now = entry + 2;
        let allowed: Vec<Output> = match command {
            Command::Registry(command) => {
                reach(command);
                self.registry.apply(now, command).into_iter().map(Output::Registry).collect()
            }
            Command::Keys(command) => {
                reach(command);
                self.keys.apply(now, command).into_iter().map(Output::Keys).collect()
            }
            Command::Sync => vec![Output::Synced],
        };
        assert!(
            allowed.contains(&output),
            "{}; expected one of {allowed:?}, got {output:?}",
            property(command)
        );
        reach(command);
        reach(&output);
        match output {
            Output::Registry(output) => reach(&output),
            Output::Keys(output) => reach(&output),
            Output::Synced => {}
        }
        self.allow_collisions(now, store);
        // The store may forget a lock-delay that is over, which a slower clock would notice.
        if let Command::Keys(kv::Command::End { at_ms, .. }) = command {
            self.keys
                .delays
                .retain(|key, until_ms| !keys::is_over(*until_ms, *at_ms) || store.keys.is_resting(key));
        }
    }

    /// An empty list may share its tombstone with another list. The lists that the tests query share none with
    /// each other, so their indices are exact unless an entry changes one of the other lists.
    fn allow_collisions(&mut self, now: u64, store: &Store) {
        let is_queried =
            |set: &reg::Set| self.floors.contains_key(&reg::Query::Instances(set.clone()).into());
        if self.registry.lists.iter().all(|(set, index)| *index < now || is_queried(set)) {
            return;
        }
        for (query, floor) in &mut self.floors {
            if let Query::Registry(reg::Query::Instances(set)) = query
                && self.registry.members(set).is_empty()
                && store.index(query) == now
            {
                *floor = now;
            }
        }
    }

    pub(super) fn answer(&self, query: &Query) -> Answer {
        let floor = || self.floors.get(query).copied().unwrap_or(1);
        match query {
            Query::Keys(query) => {
                let kv::Answer { index, found } = self.keys.answer(query);
                Answer::Keys(kv::Answer { index: index.max(floor()), found })
            }
            Query::Registry(reg::Query::Services) => {
                let (index, found) = (self.registry.services.max(floor()), self.registry.catalog());
                Answer::Registry(reg::Answer { index, found })
            }
            Query::Registry(reg::Query::Instances(set) | reg::Query::Filtered(set, _)) => {
                let floor = self.floors.get(&reg::Query::Instances(set.clone()).into());
                let index = self.registry.lists.get(set).max(floor).copied().unwrap_or(1);
                let mut members = self.registry.members(set);
                if let Query::Registry(reg::Query::Filtered(_, filter)) = query {
                    members.retain(|record| filters::holds(filter, record));
                }
                Answer::Registry(reg::Answer { index, found: Found::Instances(members) })
            }
        }
    }

    /// The index of the last change that wakes a query. A prefix's own index also counts deletions in its folder.
    pub(super) fn last_change(&self, query: &Query) -> u64 {
        match query {
            Query::Keys(kv::Query::Below(prefix)) => self.keys.last_change(prefix, prefix).unwrap_or(1),
            Query::Registry(reg::Query::Instances(set) | reg::Query::Filtered(set, _)) => {
                self.registry.lists.get(set).copied().unwrap_or(1)
            }
            _ => self.answer(query).index(),
        }
    }

    /// Compares the store's answer to a query with the model's.
    pub(super) fn compare_answer(&self, store: &Store, query: &Query) {
        let (expected, mut actual) = (self.answer(query), store.query(query));
        if let Answer::Registry(reg::Answer { found: Found::Services(services), .. }) = &mut actual {
            services.remove(BALLAST);
        }
        let (content, index) = match query {
            Query::Registry(_) => (
                "RB-S13-checked: a list has exactly the instances with its service, tag, health and filter",
                "RB-S17, RB-S17-change: a list has the index of its last change",
            ),
            Query::Keys(_) => (
                "RB-S19-free: keys have the values and holders that the log gave them",
                "RB-S17-key: keys have the index of their last change",
            ),
        };
        let has_content = match (&actual, &expected) {
            (Answer::Registry(actual), Answer::Registry(expected)) => actual.found == expected.found,
            (Answer::Keys(actual), Answer::Keys(expected)) => actual.found == expected.found,
            _ => false,
        };
        assert!(
            has_content,
            "{content}; for {query:?}, expected {}, got {}",
            brief(&expected),
            brief(&actual)
        );
        assert_eq!([actual.index(), store.index(query)], [expected.index(); 2], "{index}; for {query:?}");
    }

    /// Compares the records of the instances, which queries show only in part.
    pub(super) fn compare_instances(&self, store: &Store) {
        for (name, record) in &self.registry.records {
            assert_eq!(store.registry.instance(name), Some(record), "a record is as the log left it");
            let status = registry::status(record);
            assert_eq!(record.status(), status, "RB-S13-checked: an instance has its worst check's status");
        }
        for name in self.registry.removed.keys().chain(self.registry.records.keys()) {
            let known = self.registry.known(name);
            assert_eq!(store.registry.known(name), known, "RB-S16-register: the last change of {name:?}");
        }
        let count = MAX_COUNT - self.registry.capacity + self.registry.records.len();
        assert_eq!(store.registry.len(), count, "the registry has only the registered instances");
    }

    pub(super) fn compare_sessions(&self, store: &Store) {
        for id in &self.keys.ids {
            let actual = store.keys.session(*id).map(|session| {
                // The ballast's keys sort between those of the drafts.
                let (from, to) = (format!("{BALLAST}/"), format!("{BALLAST}0"));
                let keys = session.keys.range(..from).chain(session.keys.range(to..)).cloned().collect();
                kv::Session { keys, delay_ms: session.delay_ms, deletes: session.deletes }
            });
            assert_eq!(
                actual,
                self.keys.session(*id),
                "RB-S19-free, RB-S19-delay: a session has its keys and its lock-delay"
            );
        }
    }
}

/// The beginning of an answer, because a value may have 512 KiB.
pub(super) fn brief(answer: &Answer) -> String {
    format!("{answer:?}").chars().take(2_000).collect()
}
