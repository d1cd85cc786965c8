//! The explorer's view of a run: labels for messages, and what each client has cached.

use super::{
    message::{ClientRequest, Message},
    model::Write,
    refine::{History, Party, RefinesRegister},
};
use quorate::{
    refine::{OnWorld, Refinement},
    trace::Mark,
    world::{Event, Member, World, sequencer},
};

/// The label of a message.
pub(super) fn label(message: &Message) -> String {
    match message {
        Message::Ask(ClientRequest { write: Some(write), .. }) => format!("Write {}", write.number),
        Message::Ask(_) => "Read".to_owned(),
        Message::Value(_, value) => format!("Value: {}", value_label(*value)),
        Message::Changed(_) => "Changed".to_owned(),
        Message::Written(_, write) => format!("Written {}", write.number),
        Message::Closed(_) => "Closed".to_owned(),
        Message::Log(sequencer::Message::Propose { command, .. }) => {
            format!("Propose write {}", command.number)
        }
        Message::Log(sequencer::Message::Entries { first, .. }) => format!("Log entry {first}"),
        Message::Log(sequencer::Message::Snapshot { .. }) => "Snapshot".to_owned(),
        Message::Log(sequencer::Message::AskIndex { .. }) => "Ask for read index".to_owned(),
        Message::Log(sequencer::Message::Index { index, .. }) => format!("Read index {index}"),
    }
}

fn value_label(value: Option<Write>) -> String {
    value.map_or_else(|| "no write yet".to_owned(), |write| format!("write {write}"))
}

/// The intervals on the explorer's timeline that begin or end with `event`.
pub(crate) fn marks(
    model: &Refinement<OnWorld<RefinesRegister>>,
    _: &World<Party, History>,
    event: &Event<Party>,
    after: &World<Party, History>,
) -> Vec<Mark> {
    let Some(node) = event.node() else { return Vec::new() };
    let Some(Member::Client(client)) = after.machine(node) else { return Vec::new() };
    let actor = format!("client{}", node.0 - model.concrete().config.servers);
    let what = client.cached().map(|value| format!("cached: {}", value_label(value)));
    vec![Mark::Becomes { actor, what }]
}
