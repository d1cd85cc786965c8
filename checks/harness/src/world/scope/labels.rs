//! The words for the events of a world. A value without a label of its own appears as `Debug` prints it.

use crate::world::state::node::Step;
use crate::world::{Checkable, Envelope, Event, Ghost, Partition, Role, Scope};
use quorate_machine::{Connection, Labelled, NodeId};
use quorate_spec::words::plural;
use quorate_spec::{Diagram, DiagramMessage};
use std::fmt::Debug;

/// The actor id of a node in diagrams: `r1` for replica 1, `client0` for client 0.
pub(crate) fn actor_id<M: Checkable, G: Ghost<M>>(scope: &Scope<M, G>, node: NodeId) -> String {
    let role = scope.role_of(node).name;
    let number = scope.number_of(node);
    let prefix = if role == Role::REPLICA.name { "r" } else { role };
    format!("{prefix}{number}")
}

/// The first word of a Debug text: the variant's name.
fn variant_name(value: &dyn Debug) -> String {
    let text = format!("{value:?}");
    text.split(|c: char| !c.is_alphanumeric() && c != '_').next().unwrap_or_default().to_owned()
}

/// Words of the user's own follow "is asked to".
fn request_label(request: &dyn Debug, own: Option<String>) -> String {
    let debug = format!("{request:?}");
    let text = own.as_ref().unwrap_or(&debug);
    // A `Member` passes on the `Debug` text of the request that it wraps.
    let is_debug =
        own.is_none() || ["Server", "Client"].iter().any(|role| debug.contains(&format!("{role}({text})")));

    match text.as_str() {
        "" | "()" => "gets a request".to_owned(),
        _ if !is_debug && text.starts_with(char::is_alphabetic) => format!("is asked to {text}"),
        _ => format!("gets the request {text}"),
    }
}

pub(crate) fn reply_label(response: &dyn Debug) -> String {
    match format!("{response:?}").as_str() {
        "()" => "replies".to_owned(),
        response => format!("replies {response}"),
    }
}

pub(crate) fn timer_label(kind: &dyn Debug) -> String {
    match format!("{kind:?}").as_str() {
        "()" => "the timer fires".to_owned(),
        kind => format!("{kind} timer fires"),
    }
}

/// The machine's own words for `item`.
pub(crate) fn own_label<M: Checkable, G: Ghost<M>>(
    scope: &Scope<M, G>,
    item: Labelled<'_, M>,
) -> Option<String> {
    M::trace_label(item, &|id| scope.name_of(id))
}

pub(crate) fn message_label<M: Checkable, G: Ghost<M>>(scope: &Scope<M, G>, message: &M::Message) -> String {
    match scope.call {
        Some(custom_label) => custom_label(message),
        None => own_label(scope, Labelled::Message(message)).unwrap_or_else(|| format!("{message:?}")),
    }
}

/// A message within a sentence. One without a name, such as a number or `()`, is identified by its sender.
pub(crate) fn message_phrase<M: Checkable, G: Ghost<M>>(
    scope: &Scope<M, G>,
    envelope: &Envelope<M::Message>,
) -> String {
    let label = message_label(scope, &envelope.message);
    if scope.call.is_some() || label.starts_with(char::is_alphabetic) {
        return label;
    }

    let message = if label == "()" { "a message" } else { &label };
    format!("{message} from {}", scope.name_of(envelope.from))
}

/// The arrow for a message. Its key lets the explorer match the send with a later delivery or loss.
pub(crate) fn diagram_message<M: Checkable, G: Ghost<M>>(
    scope: &Scope<M, G>,
    envelope: &Envelope<M::Message>,
) -> DiagramMessage {
    DiagramMessage {
        key: format!("{}>{} {:?}", envelope.from, envelope.to, envelope.message),
        kind: variant_name(&envelope.message),
        label: message_label(scope, &envelope.message),
        from: actor_id(scope, envelope.from),
        to: actor_id(scope, envelope.to),
    }
}

/// Describes `event` in a sentence.
pub(crate) fn label<M: Checkable, G: Ghost<M>>(scope: &Scope<M, G>, event: &Event<M>) -> String {
    let message_label = |envelope: &Envelope<M::Message>| message_phrase(scope, envelope);
    let name = |node: &NodeId| scope.name_of(*node);
    match event {
        Event::Deliver(envelope) => format!("{} receives {}", name(&envelope.to), message_label(envelope)),
        Event::Duplicate(envelope) => {
            format!("{} receives a copy of {}", name(&envelope.to), message_label(envelope))
        }
        Event::Drop(envelope) if scope.is_fifo() => {
            let from = name(&envelope.from);
            let to = name(&envelope.to);
            format!("the broken connection from {from} to {to} loses {}", message_label(envelope))
        }
        Event::Drop(envelope) => format!("the network loses {}", message_label(envelope)),
        Event::Partition(split) => partition_label(*split, scope.replicas, &|id| name(&id)),
        Event::LinkDown { from, to } => format!("{} no longer receives from {}", name(to), name(from)),
        Event::Heal => "the network heals".to_owned(),
        Event::Timer { node, kind } => {
            format!(
                "{}: {}",
                name(node),
                own_label(scope, Labelled::Timer(kind)).unwrap_or_else(|| timer_label(kind))
            )
        }
        Event::Request { node, request, .. } => {
            let own =
                scope.ask.map(|ask| ask(request)).or_else(|| own_label(scope, Labelled::Request(request)));
            format!("{} {}", name(node), request_label(request, own))
        }
        Event::Sync { node } => format!("{}: the disk syncs", name(node)),
        Event::Crash { node, keep: 0 } => format!("{} crashes", name(node)),
        Event::Crash { node, keep } => {
            format!("{} crashes; its disk keeps {}", name(node), plural(keep, "unsynced write"))
        }
        Event::Wipe { node } => format!("{} crashes and loses its disk", name(node)),
        Event::CrashDuring { event, outputs, keep } => {
            format!(
                "{}, and crashes after {}; its disk keeps {}",
                label(scope, event),
                plural(outputs, "output"),
                plural(keep, "unsynced write")
            )
        }
        Event::Cut { connection } => {
            format!("connection {} of {} breaks", connection.number, name(&connection.client))
        }
        Event::Close { node, connection: Connection { client, number } } if node == client => {
            format!("{} learns that its connection {number} is closed", name(node))
        }
        Event::Close { node, connection: Connection { client, number } } => {
            format!("{} learns that connection {number} of {} is closed", name(node), name(client))
        }
        Event::Restart { node } => format!("{} restarts", name(node)),
        Event::Plain { event, .. } => label(scope, event),
        Event::Tick { node: Some(node) } => format!("{}: the clock advances", name(node)),
        Event::Tick { node: None } => "all clocks advance".to_owned(),
        Event::CopyDisk { node } => format!("{}: the disk is saved", name(node)),
        Event::Rollback { node, .. } => format!("{} crashes", name(node)),
        Event::StartClone { node, .. } => format!("a clone of {} starts", name(node)),
    }
}

fn partition_label(split: Partition, replicas: u16, name: &dyn Fn(NodeId) -> String) -> String {
    let apart: Vec<_> =
        (0..replicas).map(NodeId).filter(|id| split.parts(*id, NodeId(0))).map(name).collect();
    format!("the network partitions: {} cannot reach the others", apart.join(" and "))
}

/// What can be drawn of a node's step before it is taken.
pub(crate) fn outline<M: Checkable, G: Ghost<M>>(
    scope: &Scope<M, G>,
    node: NodeId,
    step: &Step<M>,
) -> Diagram {
    let event = match step.clone() {
        Step::Message(envelope) => Event::Deliver(envelope),
        Step::Timer(kind) => Event::Timer { node, kind },
        Step::Request { id, request } => Event::Request { node, id, request },
        Step::Sync => Event::Sync { node },
        Step::Crash { keep } => Event::Crash { node, keep },
        Step::Wipe => Event::Wipe { node },
        Step::Restart => Event::Restart { node },
    };

    let receives = if let Step::Message(sent) = step { Some(diagram_message(scope, sent)) } else { None };
    Diagram {
        label: label(scope, &event),
        actor: Some(actor_id(scope, node)),
        receives,
        ..Diagram::default()
    }
}
