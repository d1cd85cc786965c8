//! A toy model of a lock server that forgets the lock's owner in a crash. It is small enough to enumerate by hand.

#![allow(missing_docs, reason = "the actions of a toy explain themselves")]

use quorate_spec::{Actor, Claims, Diagram, DiagramMessage, Kind, Spec};
use serde::{Deserialize, Serialize};
use stateright::Model;
use std::collections::{BTreeMap, BTreeSet};

/// The server, with or without its planted defect.
#[derive(Clone, Copy, Debug)]
pub struct Toy {
    /// Whether the server remembers its owner when it restarts.
    pub durable: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct State {
    owner: Option<u8>,
    #[serde(with = "quorate_spec::set")]
    asked: BTreeSet<u8>,
    grants: BTreeMap<u8, u32>,
    holds: Vec<bool>,
    crashes: u8,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Action {
    Ask(u8),
    Grant { client: u8 },
    Deliver { client: u8 },
    Lose { client: u8 },
    Crash,
}

impl Model for Toy {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State {
            owner: None,
            asked: BTreeSet::new(),
            grants: BTreeMap::new(),
            holds: vec![false; 2],
            crashes: 1,
        }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        actions.extend((0..2).filter(|c| !state.asked.contains(c)).map(Action::Ask));
        if state.owner.is_none() {
            actions.extend(state.asked.iter().map(|&client| Action::Grant { client }));
        }
        for &client in state.grants.keys() {
            actions.extend([Action::Deliver { client }, Action::Lose { client }]);
        }
        if state.crashes > 0 {
            actions.push(Action::Crash);
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Ask(client) => drop(next.asked.insert(client)),
            Action::Grant { client } => {
                next.owner = Some(client);
                next.grants.insert(client, 1 + u32::from(state.crashes));
            }
            Action::Deliver { client } => {
                next.grants.remove(&client)?;
                *next.holds.get_mut(usize::from(client))? = true;
            }
            Action::Lose { client } => drop(next.grants.remove(&client)?),
            Action::Crash => {
                next.crashes -= 1;
                if !self.durable {
                    next.owner = None;
                }
            }
        }
        Some(next)
    }
}

fn grant_to(client: u8) -> DiagramMessage {
    DiagramMessage {
        key: format!("grant {client}"),
        kind: "Grant".to_owned(),
        label: format!("Grant {client}"),
        from: "s".to_owned(),
        to: format!("c{client}"),
    }
}

impl Spec for Toy {
    fn kinds(&self) -> Vec<Kind> {
        ["ask", "grant", "deliver", "lose", "crash"].map(Kind).to_vec()
    }

    fn kind(&self, action: &Action) -> Kind {
        Kind(match action {
            Action::Ask(_) => "ask",
            Action::Grant { .. } => "grant",
            Action::Deliver { .. } => "deliver",
            Action::Lose { .. } => "lose",
            Action::Crash => "crash",
        })
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims
            .always("T-S1", "at most one client holds the lock", |_, s| {
                s.holds.iter().filter(|h| **h).count() < 2
            })
            .always_step("T-S2", "no client withdraws its request", |_, before, _, after| {
                before.asked.is_subset(&after.asked)
            })
            .at_end("T-S3", "every client has asked", |_, s| s.asked.len() == 2)
            .sometimes("T-R1", "a client holds the lock", |_, s| s.holds.contains(&true));
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        vec![Actor::new("s", "server", 1), Actor::new("c0", "client", 0), Actor::new("c1", "client", 1)]
    }

    fn picture(&self, _: &State, action: &Action, _: &State) -> Diagram {
        let kind = self.kind(action).to_string();
        let on =
            |actor: String, label: String| Diagram { actor: Some(actor), kind, label, ..Diagram::default() };
        match action {
            Action::Ask(client) => on(format!("c{client}"), format!("client {client} asks")),
            Action::Grant { client } => Diagram {
                sends: vec![grant_to(*client)],
                ..on("s".to_owned(), format!("the server grants to client {client}"))
            },
            Action::Deliver { client } => Diagram {
                receives: Some(grant_to(*client)),
                ..on(format!("c{client}"), format!("client {client} receives Grant"))
            },
            Action::Lose { client } => Diagram {
                drops: vec![grant_to(*client)],
                ..on("s".to_owned(), format!("Grant to client {client} is lost"))
            },
            Action::Crash => Diagram {
                fault: Some("crash".to_owned()),
                ..on("s".to_owned(), "the server crashes".to_owned())
            },
        }
    }
}
