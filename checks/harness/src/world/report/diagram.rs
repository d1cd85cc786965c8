//! How the explorer draws the events of a world.
//!
//! Each node is an *actor*, with a *lane* in a sequence diagram. A *stream* is a connection between a client and a server.
//! The *uninterrupted* form of a crash during an event is that event; any other event is its own.

use crate::plural::plural;
use crate::world::state::network::Envelope;
use crate::world::{Checkable, Event, Ghost, Observation, Partition, Role, Shared, World, WorldModel};
use quorate_machine::{Connection, Labelled, Machine, NodeId};
use quorate_spec::{Actor, Diagram, DiagramMessage, Spec};
use std::fmt::Debug;

/// The actor id of a node in diagrams: `r1` for replica 1, `client0` for client 0.
pub(crate) fn actor_id<M: Checkable, G: Ghost<M>>(model: &WorldModel<M, G>, node: NodeId) -> String {
    let role = model.scope().role_of(node).name;
    let number = model.scope().number_of(node);
    let prefix = if role == Role::REPLICA.name { "r" } else { role };
    format!("{prefix}{number}")
}

/// The first word of a Debug text: the variant's name.
fn variant_name(value: &dyn Debug) -> String {
    let text = format!("{value:?}");
    text.split(|c: char| !c.is_alphanumeric() && c != '_').next().unwrap_or_default().to_owned()
}

/// Formats `Submit(1)` as `submit 1`. A request with named fields is left unchanged.
pub(crate) fn request_label(request: &dyn Debug) -> String {
    let text = format!("{request:?}");
    if text.contains('{') { text } else { text.to_lowercase().replace(['(', ')'], " ").trim().to_owned() }
}

pub(crate) fn timer_label(kind: &dyn Debug) -> String {
    match format!("{kind:?}").as_str() {
        "()" => "the timer fires".to_owned(),
        kind => format!("{kind} timer fires"),
    }
}

/// The machine's own words for `item`.
fn own_label<M: Checkable, G: Ghost<M>>(model: &WorldModel<M, G>, item: Labelled<'_, M>) -> Option<String> {
    M::trace_label(item, &|id| model.scope().name_of(id))
}

pub(crate) fn message_label<M: Checkable, G: Ghost<M>>(
    model: &WorldModel<M, G>,
    message: &M::Message,
) -> String {
    match model.scope().call {
        Some(custom_label) => custom_label(message),
        None => own_label(model, Labelled::Message(message)).unwrap_or_else(|| format!("{message:?}")),
    }
}

/// A message within a sentence. One without a name, such as a number or `()`, is identified by its sender.
fn message_phrase<M: Checkable, G: Ghost<M>>(
    model: &WorldModel<M, G>,
    envelope: &Envelope<M::Message>,
) -> String {
    let label = message_label(model, &envelope.message);
    if model.scope().call.is_some() || label.starts_with(char::is_alphabetic) {
        return label;
    }

    let message = if label == "()" { "a message" } else { &label };
    format!("{message} from {}", model.scope().name_of(envelope.from))
}

/// The arrow for a message. Its key lets the explorer match the send with a later delivery or loss.
pub(crate) fn diagram_message<M: Checkable, G: Ghost<M>>(
    model: &WorldModel<M, G>,
    envelope: &Envelope<M::Message>,
) -> DiagramMessage {
    DiagramMessage {
        key: format!("{}>{} {:?}", envelope.from, envelope.to, envelope.message),
        kind: variant_name(&envelope.message),
        label: message_label(model, &envelope.message),
        from: actor_id(model, envelope.from),
        to: actor_id(model, envelope.to),
    }
}

/// The actors of the sequence diagram: one for each node.
pub(crate) fn actors<M: Checkable, G: Ghost<M>>(model: &WorldModel<M, G>) -> Vec<Actor> {
    let scope = model.scope();
    let mut lanes = Vec::new();
    for id in model.ids() {
        lanes.push(Actor {
            id: actor_id(model, id),
            name: scope.name_of(id),
            role: scope.role_of(id).name.to_owned(),
        });
    }
    lanes
}

/// The diagram of the step from `before` to `after` by `event`.
pub(crate) fn diagram<M: Checkable, G: Ghost<M>>(
    model: &WorldModel<M, G>,
    before: &World<M, G>,
    event: &Event<M>,
    after: &World<M, G>,
) -> Diagram {
    let mut diagram = Diagram { kind: model.kind(event).0.to_owned(), ..Diagram::default() };
    if let Event::Deliver(envelope) | Event::Duplicate(envelope) = event.uninterrupted() {
        diagram.receives = Some(diagram_message(model, envelope));
    }

    if model.scope().is_fifo() {
        let lost = lost_on_links(model, before, event, after);
        diagram.drops.extend(lost.iter().map(|envelope| diagram_message(model, envelope)));
    } else if let Event::Drop(envelope) = event {
        diagram.drops.push(diagram_message(model, envelope));
    }

    let mut outcomes = Vec::new();
    if let Some(node) = event.node() {
        diagram.actor = Some(actor_id(model, node));
        for seen in model.observations(before, event) {
            match seen {
                Observation::Sent { to, message } => {
                    diagram.sends.push(diagram_message(model, &Envelope { to, from: node, message }));
                }
                Observation::Replied { response, .. } => {
                    outcomes.extend(own_label(model, Labelled::Response(&response)))
                }
                Observation::Published(notice) => {
                    outcomes.extend(own_label(model, Labelled::Notice(&notice)))
                }
                _ => {}
            }
        }

        let (closing, lost) = on_connections(model, before, event, after);
        for envelope in &closing {
            diagram.sends.push(diagram_message(model, envelope));
        }
        for envelope in &lost {
            diagram.drops.push(diagram_message(model, envelope));
        }
    }

    // A node's first start is a `Restart` event, but is neither marked nor worded as one.
    if !before.is_starting() || model.is_fault(event) {
        diagram.fault = fault_label(event, after).map(str::to_owned);
    }

    let is_down =
        |id: NodeId| before.nodes.get(usize::from(id.0)).is_some_and(|node| node.driver().is_none());
    diagram.label = match event {
        Event::Deliver(sent) if is_down(sent.to) => {
            format!("{} is down, and misses {}", model.scope().name_of(sent.to), message_phrase(model, sent))
        }
        _ if before.is_starting() => label(model, event).replacen(" restarts", " starts", 1),
        _ => label(model, event),
    };

    let sender = if let Event::Deliver(sent) = event { Some(model.scope().name_of(sent.from)) } else { None };
    add_outcomes(&mut diagram.label, sender, &outcomes);
    diagram
}

/// Continues a label with what its step achieves. The sender, which the explorer would add at the end, goes before that.
fn add_outcomes(label: &mut String, sender: Option<String>, outcomes: &[String]) {
    if outcomes.is_empty() {
        return;
    }
    if let Some(from) = sender.map(|sender| format!(" from {sender}")).filter(|from| !label.ends_with(from)) {
        *label += &from;
    }
    *label += &format!("; {}", outcomes.join("; "));
}

/// The name under which a diagram marks `event` as a fault; `None` if it does not.
fn fault_label<M: Checkable, G>(event: &Event<M>, after: &World<M, G>) -> Option<&'static str> {
    match event {
        Event::Crash { .. } | Event::CrashDuring { .. } => {
            let has_restarted = event.node().is_some_and(|node| after.is_up(node));
            Some(if has_restarted { "crash and restart" } else { "crash" })
        }
        Event::Wipe { .. } => Some("disk lost"),
        Event::Restart { .. } => Some("restart"),
        Event::Drop(_) => Some("loss"),
        Event::Partition(_) => Some("partition"),
        Event::LinkDown { .. } => Some("link"),
        Event::Cut { .. } => Some("cut"),
        _ => None,
    }
}

type Envelopes<M> = Vec<Shared<Envelope<<M as Machine>::Message>>>;

/// Finds the messages that a step loses on FIFO links. A crash, or the loss of a suffix after it, may
/// lose several.
fn lost_on_links<M: Checkable, G: Ghost<M>>(
    model: &WorldModel<M, G>,
    before: &World<M, G>,
    event: &Event<M>,
    after: &World<M, G>,
) -> Envelopes<M> {
    // Begin with every message that was in flight or is sent, and remove those that remain or are delivered.
    let mut lost = before.network.messages().to_vec();
    if let Some(step) = model.transition(before, event) {
        for sent in &step.sends {
            if !model.scope().is_on_stream(&sent.message) {
                lost.push(sent.clone());
            }
        }
    }

    let delivered = match event.uninterrupted() {
        Event::Deliver(envelope) => Some(envelope),
        _ => None,
    };
    for survivor in after.network.messages().iter().chain(delivered) {
        if let Some(index) = lost.iter().position(|sent| sent == survivor) {
            lost.remove(index);
        }
    }
    lost
}

/// Finds the messages that a step implicitly sends or loses on connections. The implicit sends are the close
/// messages for connections that a client abandoned. The losses are messages that were sent after a cut, or
/// whose receiver stopped reading.
fn on_connections<M: Checkable, G: Ghost<M>>(
    model: &WorldModel<M, G>,
    before: &World<M, G>,
    event: &Event<M>,
    after: &World<M, G>,
) -> (Envelopes<M>, Envelopes<M>) {
    let (Some(old), Some(new)) = (before.connections(), after.connections()) else {
        return (Vec::new(), Vec::new());
    };

    // Begin with every message that was in flight or is sent, and remove those that remain or are delivered.
    let mut lost = Vec::new();
    for sent in old.messages() {
        lost.push(sent.clone());
    }

    if let Some(step) = model.transition(before, event) {
        for sent in &step.sends {
            if model.scope().is_on_stream(&sent.message) {
                lost.push(sent.clone());
            }
        }
    }

    let mut remaining = new.messages();
    if let Event::Deliver(delivered) = event.uninterrupted()
        && model.scope().is_on_stream(&delivered.message)
    {
        remaining.push(delivered);
    }

    let mut closing = Vec::new();
    for survivor in remaining {
        if let Some(index) = lost.iter().position(|sent| sent == survivor) {
            lost.remove(index);
        } else {
            closing.push(survivor.clone());
        }
    }
    (closing, lost)
}

/// Describes `event` in a sentence.
fn label<M: Checkable, G: Ghost<M>>(model: &WorldModel<M, G>, event: &Event<M>) -> String {
    let message_label = |envelope: &Envelope<M::Message>| message_phrase(model, envelope);
    let name = |node: &NodeId| model.scope().name_of(*node);
    match event {
        Event::Deliver(envelope) => format!("{} receives {}", name(&envelope.to), message_label(envelope)),
        Event::Duplicate(envelope) => {
            format!("{} receives a copy of {}", name(&envelope.to), message_label(envelope))
        }
        Event::Drop(envelope) if model.scope().is_fifo() => {
            let from = name(&envelope.from);
            let to = name(&envelope.to);
            format!("the broken connection from {from} to {to} loses {}", message_label(envelope))
        }
        Event::Drop(envelope) => format!("the network loses {}", message_label(envelope)),
        Event::Partition(split) => partition_label(*split, model.scope().replicas, &|id| name(&id)),
        Event::LinkDown { from, to } => format!("{} no longer receives from {}", name(to), name(from)),
        Event::Heal => "the network heals".to_owned(),
        Event::Timer { node, kind } => {
            format!(
                "{}: {}",
                name(node),
                own_label(model, Labelled::Timer(kind)).unwrap_or_else(|| timer_label(kind))
            )
        }
        Event::Request { node, request, .. } => {
            let asked = match model.scope().ask {
                Some(custom_label) => custom_label(request),
                None => {
                    own_label(model, Labelled::Request(request)).unwrap_or_else(|| request_label(request))
                }
            };
            if asked.is_empty() {
                format!("{} gets a request", name(node))
            } else if asked.starts_with(char::is_alphabetic) {
                format!("{} is asked to {asked}", name(node))
            } else {
                format!("{} gets the request {asked}", name(node))
            }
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
                label(model, event),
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
    }
}

fn partition_label(split: Partition, replicas: u16, name: &dyn Fn(NodeId) -> String) -> String {
    let apart: Vec<_> =
        (0..replicas).map(NodeId).filter(|id| split.parts(*id, NodeId(0))).map(name).collect();
    format!("the network partitions: {} cannot reach the others", apart.join(" and "))
}
