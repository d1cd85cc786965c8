//! The explorer's view of a run: which answer each client has and when, and labels for messages and requests.

use super::{history::History, machine::Party};
use quorate::{
    trace::Mark,
    world::{
        Event, Member, World, WorldModel,
        sequencer::{Entry, Message},
    },
};
use quorate_core::balance::{
    keys,
    queries::{QueryMessage, Reply, ServerRequest},
    registry,
    store::Command,
};
use quorate_spec::words;
use std::fmt::Debug;

/// The intervals on the explorer's timeline that begin or end with `event`.
#[inline]
pub fn marks(
    model: &WorldModel<Party, History>,
    _: &World<Party, History>,
    event: &Event<Party>,
    after: &World<Party, History>,
) -> Vec<Mark> {
    let Some(node) = event.node() else { return Vec::new() };
    let Some(Member::Client(client)) = after.node(node).driver().map(|driver| driver.machine()) else {
        return Vec::new();
    };
    let actor = format!("client{}", node.0 - model.scope().config.servers);
    let known = client.inner().known();
    let what = (known > 0).then(|| format!("has answer {known}"));
    vec![Mark::Becomes { actor, what }]
}

/// The label of a message.
pub fn call<M: Debug>(message: &QueryMessage<M>) -> String {
    match message {
        QueryMessage::Log(message) => first_word(message),
        QueryMessage::Ask(_, ask) => format!("Query for a result after index {}", ask.after),
        QueryMessage::Reply(_, Reply::Changed { answer, .. }) => {
            format!("Answer with index {}", answer.index())
        }
        QueryMessage::Reply(_, Reply::Unchanged) => "Unchanged".to_owned(),
        QueryMessage::Reply(_, Reply::Behind) => "Behind".to_owned(),
        QueryMessage::Closed(_) => "Closed".to_owned(),
        QueryMessage::Born => "Born".to_owned(),
    }
}

/// Like [`call`], and names the commands in the messages of a sequencer.
pub(super) fn call_with_commands<O: Debug, K: Debug>(
    message: &QueryMessage<Message<Command, O, K>>,
) -> String {
    match message {
        QueryMessage::Log(Message::Propose { command, .. }) => format!("Propose ({})", describe(command)),
        QueryMessage::Log(Message::Entries { entries, .. }) => {
            let contents = entries.iter().map(|entry| match entry {
                Entry::Command { command, .. } => describe(command),
                other => first_word(other).to_lowercase(),
            });
            format!("Entries ({})", words::list(contents))
        }
        other => call(other),
    }
}

/// The label of a request that a server gets from its host process.
#[inline]
pub fn ask(request: &Member<ServerRequest, ()>) -> String {
    match request {
        Member::Server(ServerRequest::Execute(command)) => describe(command),
        Member::Server(ServerRequest::Time(ms)) => format!("advance its clock to {ms} ms"),
        Member::Client(()) => "act".to_owned(),
    }
}

#[inline]
fn describe(command: &Command) -> String {
    match command {
        Command::Registry(command) => match command {
            registry::Command::Register { instance, .. } => format!("register {}", instance.name.service),
            registry::Command::Deregister { name, .. } => format!("remove {}", name.service),
            other => first_word(other).to_lowercase(),
        },
        Command::Keys(command) => match command {
            keys::Command::Set { key, .. } => format!("set {key}"),
            keys::Command::Delete { key, .. } => format!("delete {key}"),
            other => first_word(other).to_lowercase(),
        },
        Command::Sync => "sync".to_owned(),
    }
}

/// The name of an enum variant: the first word of its `Debug` output.
#[inline]
fn first_word(value: &impl Debug) -> String {
    let text = format!("{value:?}");
    text.split(|c: char| !c.is_alphanumeric()).next().unwrap_or_default().to_owned()
}
