//! Objects from the literature, each as a sequential specification.

use quorate::linear::{History, OperationId, Sequential};
use std::collections::VecDeque;

/// A register, 0 at first.
pub(crate) struct Register;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Access {
    Write(u8),
    Read,
    /// Compare-and-set, from the first value to the second.
    Cas(u8, u8),
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Reply {
    Done,
    Value(u8),
    Swapped(bool),
}

impl Register {
    pub(crate) fn invoke(state: u8, access: Access) -> (u8, Reply) {
        match access {
            Access::Write(value) => (value, Reply::Done),
            Access::Read => (state, Reply::Value(state)),
            Access::Cas(from, to) if from == state => (to, Reply::Swapped(true)),
            Access::Cas(..) => (state, Reply::Swapped(false)),
        }
    }
}

impl Sequential for Register {
    type State = u8;
    type Operation = Access;
    type Response = Reply;
    type Key = ();

    fn init(&self) -> u8 {
        0
    }

    fn step(&self, state: &u8, access: &Access, reply: Option<&Reply>) -> impl IntoIterator<Item = u8> {
        let (after, response) = Register::invoke(*state, *access);
        reply.is_none_or(|reply| *reply == response).then_some(after)
    }
}

/// Adds to a counter, and returns its previous value.
pub(crate) struct FetchAdd;

impl Sequential for FetchAdd {
    type State = u32;
    type Operation = u32;
    type Response = u32;
    type Key = ();

    fn init(&self) -> u32 {
        0
    }

    fn step(&self, state: &u32, add: &u32, reply: Option<&u32>) -> impl IntoIterator<Item = u32> {
        reply.is_none_or(|reply| reply == state).then_some(state + add)
    }
}

/// A queue, first in first out.
pub(crate) struct Queue;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Turn {
    Enqueue(char),
    Dequeue,
}

impl Sequential for Queue {
    type State = VecDeque<char>;
    type Operation = Turn;
    /// The dequeued item; `None` for an enqueue, and for an empty queue.
    type Response = Option<char>;
    type Key = ();

    fn init(&self) -> VecDeque<char> {
        VecDeque::new()
    }

    fn step(
        &self,
        state: &VecDeque<char>,
        turn: &Turn,
        reply: Option<&Option<char>>,
    ) -> impl IntoIterator<Item = VecDeque<char>> {
        let mut after = state.clone();
        let response = match turn {
            Turn::Enqueue(item) => {
                after.push_back(*item);
                None
            }
            Turn::Dequeue => after.pop_front(),
        };
        reply.is_none_or(|reply| *reply == response).then_some(after)
    }
}

/// A bag that returns any of its members: not deterministic.
pub(crate) struct Bag;

impl Sequential for Bag {
    type State = Vec<char>;
    type Operation = Turn;
    type Response = Option<char>;
    type Key = ();

    fn init(&self) -> Vec<char> {
        Vec::new()
    }

    fn step(
        &self,
        state: &Vec<char>,
        turn: &Turn,
        reply: Option<&Option<char>>,
    ) -> impl IntoIterator<Item = Vec<char>> {
        let with = |item| {
            let mut after = state.clone();
            after.push(item);
            after.sort_unstable();
            after
        };
        let without = |at: usize| {
            let mut after = state.clone();
            (Some(after.remove(at)), after)
        };
        let outcomes: Vec<(Option<char>, Vec<char>)> = match turn {
            Turn::Enqueue(item) => vec![(None, with(*item))],
            Turn::Dequeue if state.is_empty() => vec![(None, Vec::new())],
            Turn::Dequeue => (0..state.len()).map(without).collect(),
        };
        outcomes
            .into_iter()
            .filter(move |(response, _)| reply.is_none_or(|reply| reply == response))
            .map(|(_, after)| after)
    }
}

/// A store of named registers. If `split` is set, each register is checked separately.
pub(crate) struct Store {
    pub(crate) split: bool,
}

impl Sequential for Store {
    type State = std::collections::BTreeMap<u8, u8>;
    type Operation = (u8, Access);
    type Response = Reply;
    type Key = u8;

    fn init(&self) -> Self::State {
        Self::State::new()
    }

    fn step(
        &self,
        state: &Self::State,
        (name, access): &(u8, Access),
        reply: Option<&Reply>,
    ) -> impl IntoIterator<Item = Self::State> {
        let (after, response) = Register::invoke(state.get(name).copied().unwrap_or(0), *access);
        let mut states = state.clone();
        states.insert(*name, after);
        reply.is_none_or(|reply| *reply == response).then_some(states)
    }

    fn key(&self, (name, _): &(u8, Access)) -> Option<u8> {
        self.split.then_some(*name)
    }
}

/// An operation with its response and its interval in time, as papers draw it.
pub(crate) struct Bar<O, R> {
    client: u64,
    asked: O,
    reply: Option<R>,
    from: u32,
    to: u32,
}

/// An operation of `client` that is invoked at `from` and answered at `to`.
pub(crate) fn bar<O, R>(client: u64, from: u32, to: u32, asked: O, reply: R) -> Bar<O, R> {
    Bar { client, asked, reply: Some(reply), from, to }
}

/// An operation of `client` that is invoked at `from`, with unknown outcome.
pub(crate) fn open<O, R>(client: u64, from: u32, asked: O) -> Bar<O, R> {
    Bar { client, asked, reply: None, from, to: u32::MAX }
}

/// Builds the history from the intervals. Events at the same time happen in the order of the list, responses
/// last.
pub(crate) fn history<O: Clone, R: Clone>(bars: &[Bar<O, R>]) -> History<O, R> {
    let mut events: Vec<(u32, bool, usize)> = Vec::new();
    for (number, bar) in bars.iter().enumerate() {
        events.push((bar.from, false, number));
        events.push((bar.to, true, number));
    }
    events.sort_unstable();
    let mut history = History::default();
    let mut ids: Vec<Option<OperationId>> = vec![None; bars.len()];
    for (_, ends, number) in events {
        let bar = &bars[number];
        match (ids[number], &bar.reply) {
            (None, _) => ids[number] = Some(history.invoke(bar.client, bar.asked.clone())),
            (Some(id), Some(reply)) if ends => {
                history.complete(id, reply.clone()).expect("expected an open operation")
            }
            (Some(id), _) => history.unknown(id).expect("expected an open operation"),
        }
    }
    history
}
