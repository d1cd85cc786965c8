//! The register's specification: a total order of writes, and the prefix of it that each client knows.

use quorate_spec::words::plural;
use quorate_spec::{Claims, Diagram, Kind, Spec, Violation, property};
use serde::{Deserialize, Serialize};
use stateright::Model;

/// A write, which also serves as the written value. All writes are distinct.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Write {
    /// The client, from 0.
    pub client: u16,
    /// The client's sequence number for the write, from 1.
    pub number: u32,
}

impl std::fmt::Display for Write {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} of client {}", self.number, self.client)
    }
}

/// The state that clients can observe.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct State {
    /// The writes that took effect, in order.
    pub order: Vec<Write>,
    /// For each client, how many writes of `order` it knows to have taken effect.
    pub known: Vec<usize>,
}

/// An action on the register.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Action {
    /// A write takes effect.
    Write(Write),
    /// A client learns that its write took effect.
    Confirm(Write),
    /// A client reads the value that the register had after a given number of writes.
    Read {
        /// The client.
        client: u16,
        /// The number of writes before the value that is read.
        upto: usize,
    },
}

/// The register, with bounds on its clients and their writes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CachedRegister {
    /// How many clients there are.
    pub clients: u16,
    /// How many writes each client makes.
    pub writes: u32,
    /// A planted defect: a write may take effect again, even after later writes.
    pub forgets_writes: bool,
}

impl CachedRegister {
    /// The register without a planted defect.
    pub fn new(clients: u16, writes: u32) -> Self {
        CachedRegister { clients, writes, forgets_writes: false }
    }

    fn writes(&self) -> impl Iterator<Item = Write> + use<> {
        let (clients, writes) = (self.clients, self.writes);
        (0..clients).flat_map(move |client| (1..=writes).map(move |number| Write { client, number }))
    }

    /// Whether the write may take effect now. A client begins a write only after it has learned that its
    /// previous write took effect.
    fn may_write(&self, state: &State, write: Write) -> bool {
        let is_done = state.order.contains(&write);
        let before = Write { number: write.number - 1, ..write };
        let may_begin =
            write.number == 1 || index_of(state, before).is_some_and(|at| at < state.knows(write.client));
        may_begin && (!is_done || self.forgets_writes) && state.order.len() < self.max_len()
    }

    /// The maximum length of `State::order`. Without this bound, the planted defect could repeat writes
    /// forever.
    fn max_len(&self) -> usize {
        usize::from(self.clients) * self.writes as usize + usize::from(self.forgets_writes)
    }
}

impl State {
    fn knows(&self, client: u16) -> usize {
        self.known.get(usize::from(client)).copied().unwrap_or(0)
    }
}

/// The position of `write` in `State::order`, if the write has taken effect.
fn index_of(state: &State, write: Write) -> Option<usize> {
    state.order.iter().position(|other| *other == write)
}

impl Model for CachedRegister {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State { order: Vec::new(), known: vec![0; self.clients.into()] }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        actions.extend(self.writes().map(Action::Write));
        actions.extend(state.order.iter().copied().map(Action::Confirm));
        let reads = |client| (0..=state.order.len()).map(move |upto| Action::Read { client, upto });
        actions.extend((0..self.clients).flat_map(reads));
    }

    fn next_state(&self, before: &State, action: Action) -> Option<State> {
        let mut state = before.clone();
        match action {
            Action::Write(write) => {
                self.may_write(before, write).then_some(())?;
                state.order.push(write);
            }
            Action::Confirm(write) => {
                let known = state.known.get_mut(usize::from(write.client))?;
                *known = (*known).max(index_of(before, write)? + 1);
            }
            Action::Read { client, upto } => {
                (before.knows(client) <= upto && upto <= before.order.len()).then_some(())?;
                *state.known.get_mut(usize::from(client))? = upto;
            }
        }
        Some(state)
    }
}

fn once(_: &CachedRegister, state: &State) -> Result<(), String> {
    property::uniqueness("among the writes that took effect, write", &state.order)
}

fn in_order(_: &CachedRegister, state: &State) -> bool {
    let is_later = |write: &Write, other: &Write| other.client == write.client && other.number > write.number;
    let is_late = |at: usize| state.order[..at].iter().any(|other| is_later(&state.order[at], other));
    !(0..state.order.len()).any(is_late)
}

fn never_forgets(_: &CachedRegister, before: &State, _: &Action, after: &State) -> Result<(), String> {
    let changes =
        before.known.iter().zip(&after.known).zip(0..).map(|((old, new), client)| (client, old, new));
    property::monotonicity("the number of writes known to client", changes)
}

fn lags(_: &CachedRegister, state: &State) -> bool {
    state.known.iter().any(|known| (1..state.order.len()).contains(known))
}

impl Spec for CachedRegister {
    fn is_guarded(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        ["write", "confirm", "read"].map(Kind).to_vec()
    }

    fn kind(&self, action: &Action) -> Kind {
        Kind(match action {
            Action::Write(_) => "write",
            Action::Confirm(_) => "confirm",
            Action::Read { .. } => "read",
        })
    }

    fn picture(&self, _: &State, action: &Action, _: &State) -> Diagram {
        let label = match action {
            Action::Write(write) => format!("write {write} takes effect"),
            Action::Confirm(write) => format!("write {write} is confirmed"),
            Action::Read { client, upto } => {
                format!("client {client} reads the value after {}", plural(upto, "write"))
            }
        };
        Diagram { kind: self.kind(action).to_string(), label, ..Diagram::default() }
    }

    fn refusal(&self, state: &State, action: &Action) -> Option<String> {
        match *action {
            Action::Read { client, upto } if upto < state.knows(client) => Some(format!(
                "client {client} reads the old value from after {}, although it already knows of {}",
                plural(upto, "write"),
                plural(state.knows(client), "write")
            )),
            Action::Write(write) if state.order.contains(&write) => {
                Some(format!("write {write} takes effect a second time"))
            }
            _ => None,
        }
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims
            .always("CR-1", "no write takes effect twice", once)
            .always("CR-2", "no write takes effect after a later one of its client", in_order)
            .because(why_out_of_order)
            .always_step("CR-3", "no client reads a value older than one that it knows", never_forgets)
            .sometimes("CR-4", "a client knows a value that is no longer the newest", lags);
    }
}

fn why_out_of_order(run: &Violation<CachedRegister>) -> Option<String> {
    let state = run.last;
    state.order.iter().enumerate().find_map(|(at, write)| {
        let later =
            state.order[..at].iter().find(|it| it.client == write.client && it.number > write.number)?;
        Some(format!(
            "write {write} takes effect, although the client's later write {} took effect {}",
            later.number,
            run.when(|it| it.order.contains(later))
        ))
    })
}
