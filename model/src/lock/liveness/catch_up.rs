//! LK-L4: followers and observers catch up with the leader.
//!
//! # The algorithm
//!
//! The leader sends each committed entry to every *learner*, which is ZooKeeper's term for a follower or an observer.
//! A learner applies only its next entry, so a lost message leaves it behind. The leader therefore pings each learner,
//! which replies with the number of entries that it has. The leader then sends the next entry, or a snapshot if it has
//! compacted that entry away. These are the `DIFF` and `SNAP` of ZooKeeper's `LearnerHandler`.
//!
//! # What it abstracts
//!
//! The leader is stable, and a quorum of other followers commits its entries. An entry is only its position. Links are
//! FIFO, and the leader pings only on an empty link. Pings have no budget; there are three entries and two faults.
//!
//! The claim assumes that the leader keeps pinging each learner, and that a message arrives unless a fault loses it.

use quorate_spec::words::plural;
use quorate_spec::{Actor, Claims, Diagram, DiagramMessage, Fairness, Kind, Spec, Violation};
use serde::{Deserialize, Serialize};
use stateright::Model;

const ENTRIES: u8 = 3;
const FAULTS: u8 = 2;
const LEARNERS: [&str; 2] = ["follower", "observer"];
const OBSERVER: usize = 1;

/// A planted livelock.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Defect {
    /// The leader sends its oldest remaining entry where a snapshot is needed, and the learner rejects it every time.
    NoSnapshot,
    /// The leader tracks the progress of voters only, so it never resends an entry to an observer.
    VotersOnly,
}

/// A leader, a follower and an observer.
#[derive(Clone, Debug)]
pub struct CatchUp {
    planted: Option<Defect>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Message {
    Ping,
    /// The entry at this position, counted from 1.
    Entry(u8),
    /// The state after this many entries.
    Snapshot(u8),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Learner {
    applied: u8,
    /// The messages in flight from the leader, oldest first.
    inbox: Vec<Message>,
    /// The reply in flight to the leader: the value of `applied` at the last ping.
    reply: Option<u8>,
}

/// The whole state.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct State {
    committed: u8,
    /// The number of entries that the leader has only as a snapshot.
    compacted: u8,
    learners: [Learner; 2],
    faults: u8,
}

/// One step. Learner 0 is the follower, and learner 1 the observer.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Action {
    /// The leader commits an entry, and sends it to every learner.
    Commit,
    /// The leader replaces its oldest entry with a snapshot.
    Compact,
    /// The leader pings a learner.
    Ping(usize),
    /// A learner receives its next message.
    Receive(usize),
    /// The leader receives a learner's reply, and sends what the learner needs next.
    Repair(usize),
    /// The next message to a learner is lost.
    Lose(usize),
    /// A learner's reply is lost.
    LoseReply(usize),
    /// A learner restarts without any entries.
    Wipe(usize),
}

impl CatchUp {
    /// The model with this planted defect, if any.
    pub fn new(planted: Option<Defect>) -> Self {
        CatchUp { planted }
    }

    /// The message for a learner that has `applied` entries; `None` if it has them all.
    fn repair(&self, state: &State, learner: usize, applied: u8) -> Option<Message> {
        let is_ignored = self.planted == Some(Defect::VotersOnly) && learner == OBSERVER;
        if applied == state.committed || is_ignored {
            None
        } else if applied >= state.compacted {
            Some(Message::Entry(applied + 1))
        } else if self.planted == Some(Defect::NoSnapshot) {
            Some(Message::Entry(state.compacted + 1))
        } else {
            Some(Message::Snapshot(state.compacted))
        }
    }
}

impl Learner {
    fn take_message(&mut self) -> Option<Message> {
        if self.inbox.is_empty() { None } else { Some(self.inbox.remove(0)) }
    }

    /// Handles the oldest message in flight; `None` if there is none.
    fn receive(&mut self) -> Option<()> {
        match self.take_message()? {
            Message::Ping => self.reply = Some(self.applied),
            Message::Entry(position) if position == self.applied + 1 => self.applied = position,
            // A duplicate, or an entry after a gap. The reply to the next ping gets the gap repaired.
            Message::Entry(_) => {}
            Message::Snapshot(length) => self.applied = self.applied.max(length),
        }
        Some(())
    }
}

impl Model for CatchUp {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    /// Lists the actions within the bounds on entries and faults.
    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        if state.committed < ENTRIES {
            actions.push(Action::Commit);
        }
        // The leader keeps its last entry.
        if state.compacted + 1 < state.committed {
            actions.push(Action::Compact);
        }

        for (id, learner) in state.learners.iter().enumerate() {
            // Pinging only on an empty link keeps the number of messages finite.
            if learner.inbox.is_empty() && learner.reply.is_none() {
                actions.push(Action::Ping(id));
            }
            actions.extend([Action::Receive(id), Action::Repair(id)]);
            if state.faults < FAULTS {
                actions.extend([Action::Lose(id), Action::LoseReply(id), Action::Wipe(id)]);
            }
        }
    }

    /// The state after `action`; `None` if it needs a message or reply that is not in flight.
    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        if self.is_fault(&action) {
            next.faults += 1;
        }

        match action {
            Action::Commit => {
                next.committed += 1;
                for learner in &mut next.learners {
                    learner.inbox.push(Message::Entry(next.committed));
                }
            }
            Action::Compact => next.compacted += 1,
            Action::Ping(id) => next.learners[id].inbox.push(Message::Ping),
            Action::Receive(id) => next.learners[id].receive()?,
            Action::Repair(id) => {
                let applied = next.learners[id].reply.take()?;
                if let Some(message) = self.repair(state, id, applied) {
                    next.learners[id].inbox.push(message);
                }
            }
            Action::Lose(id) => {
                next.learners[id].take_message()?;
            }
            Action::LoseReply(id) => {
                next.learners[id].reply.take()?;
            }
            Action::Wipe(id) => next.learners[id].applied = 0,
        }
        Some(next)
    }
}

impl Spec for CatchUp {
    fn kinds(&self) -> Vec<Kind> {
        ["Commit", "Compact", "Ping", "Receive", "Repair", "Lose", "Wipe"].map(Kind).to_vec()
    }

    /// The name by which reports and diagrams group this action.
    fn kind(&self, action: &Action) -> Kind {
        Kind(match action {
            Action::Commit => "Commit",
            Action::Compact => "Compact",
            Action::Ping(_) => "Ping",
            Action::Receive(_) => "Receive",
            Action::Repair(_) => "Repair",
            Action::Lose(_) | Action::LoseReply(_) => "Lose",
            Action::Wipe(_) => "Wipe",
        })
    }

    fn is_fault(&self, action: &Action) -> bool {
        matches!(action, Action::Lose(_) | Action::LoseReply(_) | Action::Wipe(_))
    }

    fn fairness(&self) -> Vec<Fairness> {
        ["Ping", "Receive", "Repair"].map(|kind| Fairness::weak(kind).per("learner")).to_vec()
    }

    fn owner(&self, action: &Action) -> Option<u64> {
        let (Action::Ping(id) | Action::Receive(id) | Action::Repair(id)) = action else { return None };
        Some(*id as u64)
    }

    /// Adds the claims, each with its id and its statement.
    fn claims(&self, claims: &mut Claims<Self>) {
        claims
            .eventually_always(
                "LK-L4-fair",
                "catch-up: once writes stop, every follower and observer applies the whole log",
                |_, state| state.learners.iter().all(|learner| learner.applied == state.committed),
            )
            .because(why_behind);
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        let lane = |name: &str| Actor { id: name.to_owned(), name: name.to_owned(), role: name.to_owned() };
        ["leader"].into_iter().chain(LEARNERS).map(lane).collect()
    }

    /// The diagram of one step.
    fn picture(&self, before: &State, action: &Action, after: &State) -> Diagram {
        let mut diagram =
            Diagram { kind: self.kind(action).to_string(), sends: sent(before, after), ..Diagram::default() };
        let next_message =
            |id: usize| before.learners[id].inbox.first().map(|message| to_learner(id, *message));
        let reply = |id: usize| before.learners[id].reply.map(|applied| to_leader(id, applied));
        let name = |message: Option<DiagramMessage>| message.map_or(String::new(), |message| message.label);

        let (actor, label) = match *action {
            Action::Commit => ("leader", format!("commits entry {}", after.committed)),
            Action::Compact => ("leader", format!("compacts entry {}", after.compacted)),
            Action::Ping(id) => ("leader", format!("pings the {}", LEARNERS[id])),
            Action::Receive(id) => {
                diagram.receives = next_message(id);
                let applied = after.learners[id].applied;
                (LEARNERS[id], format!("receives {}; has applied {applied}", name(next_message(id))))
            }
            Action::Repair(id) => {
                diagram.receives = reply(id);
                ("leader", format!("receives {} from the {}", name(reply(id)), LEARNERS[id]))
            }
            Action::Lose(id) => {
                diagram.drops = Vec::from_iter(next_message(id));
                diagram.fault = Some("loss".to_owned());
                (LEARNERS[id], format!("misses {}", name(next_message(id))))
            }
            Action::LoseReply(id) => {
                diagram.drops = Vec::from_iter(reply(id));
                diagram.fault = Some("loss".to_owned());
                ("leader", format!("misses the reply of the {}", LEARNERS[id]))
            }
            Action::Wipe(id) => {
                diagram.fault = Some("restart".to_owned());
                (LEARNERS[id], "restarts without any entries".to_owned())
            }
        };
        Diagram { actor: Some(actor.to_owned()), label, ..diagram }
    }
}

/// The messages that a step sends.
fn sent(before: &State, after: &State) -> Vec<DiagramMessage> {
    let mut sent = Vec::new();
    for (id, (old, new)) in before.learners.iter().zip(&after.learners).enumerate() {
        for message in new.inbox.iter().skip(old.inbox.len()) {
            sent.push(to_learner(id, *message));
        }
        if old.reply.is_none()
            && let Some(applied) = new.reply
        {
            sent.push(to_leader(id, applied));
        }
    }
    sent
}

/// The arrow of a message from the leader to the learner `id`.
fn to_learner(id: usize, message: Message) -> DiagramMessage {
    let (kind, label) = match message {
        Message::Ping => ("Ping", "Ping".to_owned()),
        Message::Entry(position) => ("Entry", format!("Entry {position}")),
        Message::Snapshot(length) => ("Snapshot", format!("Snapshot {length}")),
    };
    arrow(kind, label, "leader", LEARNERS[id])
}

fn to_leader(id: usize, applied: u8) -> DiagramMessage {
    arrow("Applied", format!("Applied {applied}"), LEARNERS[id], "leader")
}

fn arrow(kind: &str, label: String, from: &str, to: &str) -> DiagramMessage {
    let key = format!("{from} {to} {label}");
    DiagramMessage { key, kind: kind.to_owned(), label, from: from.to_owned(), to: to.to_owned() }
}

/// Explains a violation of LK-L4-fair (once writes stop, every follower and observer applies the whole log).
fn why_behind(run: &Violation<CatchUp>) -> Option<String> {
    let state = run.last;
    let (name, learner) =
        LEARNERS.iter().zip(&state.learners).find(|(_, learner)| learner.applied != state.committed)?;
    Some(format!(
        "the leader has committed {}, but the {name} stays at {}, because entry {} never reaches it",
        plural(state.committed, "entry"),
        learner.applied,
        learner.applied + 1
    ))
}
