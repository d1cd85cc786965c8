//! The diagram of one step: which actor acts, and which messages are received, sent and lost.
//!
//! A trace draws a run as lanes (actors) and arrows (messages). Only the model knows which part of an action is a
//! message, so the model describes it here, in readable words: "acceptor 2", `Promise`, "2.1".

use std::fmt::Debug;

/// An actor: one lane of the explorer's sequence diagram.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Actor {
    /// A short id, unique within the model: `a1`.
    pub id: String,
    /// The display name: `acceptor 1`.
    pub name: String,
    /// The role: `acceptor`.
    pub role: String,
}

impl Actor {
    /// An actor with this id and role, displayed as "role number".
    pub fn new(id: impl Into<String>, role: &str, number: impl std::fmt::Display) -> Self {
        Actor { id: id.into(), name: format!("{role} {number}"), role: role.to_owned() }
    }
}

/// One message, as sent or as received.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct DiagramMessage {
    /// Matches a receive with its send: equal keys are the same message. Sending again with the same key makes a new
    /// copy of it. For a broadcast, give each receiver's copy its own key.
    pub key: String,
    /// The kind: `Promise`.
    pub kind: String,
    /// A short label: the message's kind and its most relevant field, such as `Promise 2.1`.
    pub label: String,
    /// The id of the actor that sent it.
    pub from: String,
    /// The id of the actor that receives it.
    pub to: String,
}

/// The diagram of one step.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Diagram {
    /// The id of the actor whose lane the step is on; `None` for a step of the whole system.
    pub actor: Option<String>,
    /// The name of the step's [`crate::Kind`].
    pub kind: String,
    /// A short description: "acceptor 1 receives Prepare 2.1".
    pub label: String,
    /// The message that the step consumes.
    pub receives: Option<DiagramMessage>,
    /// Other messages that the step uses besides `receives`, such as a quorum of promises. Those still in
    /// flight are drawn as arriving in this step. The rest were delivered earlier or never sent, and get no new
    /// arrow.
    pub reads: Vec<DiagramMessage>,
    /// The messages that the step sends.
    pub sends: Vec<DiagramMessage>,
    /// The messages that are lost in this step.
    pub drops: Vec<DiagramMessage>,
    /// The kind of fault, if the step is one: `crash`, `restart`, `loss`.
    pub fault: Option<String>,
    /// For a step of code under refinement: the specification's actions that the step performs, `stutter`, or the
    /// reason why the specification does not allow it.
    pub refines: Option<String>,
}

/// The longest label that [`short`] makes, in characters.
const SHORT: usize = 60;

/// The Debug text of `value` on one line, cut to 60 characters.
pub fn short(value: &impl Debug) -> String {
    cut(format!("{value:?}"))
}

fn cut(text: String) -> String {
    if text.chars().count() <= SHORT {
        return text;
    }
    text.chars().take(SHORT - 1).chain(['…']).collect()
}
