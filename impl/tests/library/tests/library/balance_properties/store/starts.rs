//! The states from which a run starts. Ballast brings a store close to its thresholds.

use super::{
    drafts,
    keys::Opened,
    model::{BALLAST, MAX_COUNT, Model},
};
use quorate_core::balance::{
    keys::{self, SessionId},
    registry::{self, Instance, Name},
    store::{Command, Output, Query, Store},
};
use quorate_machine::Replicated;
use std::sync::{Arc, LazyLock};

/// More than two pages of 256 entries.
const CROWD: usize = 600;
/// The number of instances, keys and sessions that a store with [`Start::AlmostFull`] has room for.
const ROOM: usize = 3;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Start {
    Empty,
    /// Each table of the store has several pages, and one session holds 998 keys.
    Crowded,
    AlmostFull,
}

#[derive(Clone)]
pub(super) struct State {
    pub(super) store: Store,
    pub(super) model: Model,
    /// The position of the next log entry.
    pub(super) entry: u64,
    pub(super) queries: Arc<[Query]>,
}

impl Start {
    pub(super) fn state(self) -> State {
        static EMPTY: LazyLock<State> = LazyLock::new(State::empty);
        static CROWDED: LazyLock<State> = LazyLock::new(State::crowded);
        static ALMOST_FULL: LazyLock<State> = LazyLock::new(State::almost_full);
        match self {
            Start::Empty => EMPTY.clone(),
            Start::Crowded => CROWDED.clone(),
            Start::AlmostFull => ALMOST_FULL.clone(),
        }
    }
}

fn key(number: usize) -> String {
    format!("{BALLAST}/{number:07}")
}

fn name(number: usize) -> Name {
    Name::new(BALLAST, &format!("{number:07}"))
}

impl State {
    fn empty() -> State {
        let queries = drafts::queries();
        State { store: Store::default(), model: Model::new(&queries), entry: 0, queries: queries.into() }
    }

    /// Applies a command that the model does not see.
    fn load(&mut self, command: impl Into<Command>) -> Output {
        self.entry += 1;
        self.store.apply(self.entry - 1, &command.into())
    }

    fn open(&mut self, delay_ms: u32, deletes: bool) -> SessionId {
        match self.load(keys::Command::Open { delay_ms, deletes }) {
            Output::Keys(keys::Output::Opened(session)) => session,
            other => panic!("a session opens below the limit, got {other:?}"),
        }
    }

    /// Opens a session that holds these keys.
    fn hold(&mut self, numbers: std::ops::Range<usize>, delay_ms: u32, deletes: bool) -> SessionId {
        let session = self.open(delay_ms, deletes);
        for key in numbers.map(key) {
            self.load(keys::Command::Acquire { key, value: Arc::default(), session, at_ms: 0 });
        }
        session
    }

    fn register(&mut self, instance: Instance) {
        self.load(registry::Command::Register { instance: instance.into(), seen: u64::MAX });
    }

    fn crowded() -> State {
        let mut state = State::empty();
        for number in 0..2 * CROWD {
            state.register(Instance::new(name(number), "host", 80).tag(&number.to_string()));
        }
        for number in 0..CROWD {
            state.load(registry::Command::Deregister { name: name(2 * number), incarnation: None });
            state.open(0, false);
        }
        let session = state.hold(0..CROWD, 60_000, true);
        state.load(keys::Command::End { session, at_ms: 0 });
        let session = state.hold(CROWD..CROWD + 998, 4_321, false);
        state.model.keys.sessions.insert(session, Opened { delay_ms: 4_321, deletes: false, ballast: 998 });
        state.model.keys.ids.push(session);
        state.model.registry.capacity -= CROWD;
        state.with_ballast()
    }

    fn almost_full() -> State {
        let mut state = State::empty();
        for number in 0..MAX_COUNT - ROOM {
            state.register(Instance::new(name(number), "", 80));
            state.load(keys::Command::Set { key: key(number), value: Arc::default(), seen: None });
            state.open(0, false);
        }
        (state.model.registry.capacity, state.model.keys.capacity) = (ROOM, ROOM);
        state.with_ballast()
    }

    /// A tombstone may be too high if another name has the same hash. So the model adopts the indices that the
    /// store has while it holds only ballast.
    fn with_ballast(mut self) -> State {
        let everything = Query::Keys(keys::Query::Below(String::new()));
        self.queries = self.queries.iter().filter(|query| **query != everything).cloned().collect();
        let State { store, model, entry, queries } = &mut self;
        model.floors = queries.iter().map(|query| (query.clone(), store.index(query))).collect();
        let names = drafts::names().into_iter();
        model.registry.removed = names.map(|name| (name.clone(), store.registry.known(&name))).collect();
        let highest = model.floors.values().chain(model.registry.removed.values()).max();
        assert!(highest < Some(&(*entry + 2)), "RB-S17: no index is ahead of the log, got {highest:?}");
        self
    }
}
