//! How the explorer draws the events of a world.
//!
//! Each node is an *actor*, with a *lane* in a sequence diagram. A *stream* is a connection between a client and a server.
//! The *uninterrupted* form of a crash during an event is that event; any other event is its own.

use crate::logs::{self, Line};
use crate::world::scope::labels::{actor_id, diagram_message, label, message_phrase, own_label, reply_label};
use crate::world::state::node::Step;
use crate::world::step::{node_input::step_of, node_step};
use crate::world::{Checkable, Envelope, Event, Ghost, Node, Observation, Scope, Shared, World};
use quorate_machine::{Labelled, Machine, NodeId};
use quorate_spec::{Actor, Diagram, Spec};

/// The actors of the sequence diagram: one for each node.
pub(crate) fn actors<M: Checkable, G: Ghost<M>>(model: &Scope<M, G>) -> Vec<Actor> {
    let mut lanes = Vec::new();
    for id in model.ids() {
        lanes.push(Actor {
            id: actor_id(model, id),
            name: model.name_of(id),
            role: model.role_of(id).name.to_owned(),
        });
    }
    lanes
}

/// The diagram of the step from `before` to `after` by `event`.
pub(crate) fn diagram<M: Checkable, G: Ghost<M>>(
    model: &Scope<M, G>,
    before: &World<M, G>,
    event: &Event<M>,
    after: &World<M, G>,
) -> Diagram {
    logs::supply(&|| logs_of_step(model, before, event));

    let mut diagram = Diagram { kind: model.kind(event).0.to_owned(), ..Diagram::default() };
    if let Event::Deliver(envelope) | Event::Duplicate(envelope) = event.uninterrupted() {
        diagram.receives = Some(diagram_message(model, envelope));
    }

    if model.is_fifo() {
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
                    let own = own_label(model, Labelled::Response(&response));
                    outcomes.push(own.unwrap_or_else(|| reply_label(&response)));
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
            format!("{} is down, and misses {}", model.name_of(sent.to), message_phrase(model, sent))
        }
        _ if before.is_starting() => label(model, event).replacen(" restarts", " starts", 1),
        _ => label(model, event),
    };

    let sender = if let Event::Deliver(sent) = event { Some(model.name_of(sent.from)) } else { None };
    add_outcomes(&mut diagram.label, sender, &outcomes);
    diagram
}

/// Takes the step once more, because the cache remembers no logs.
fn logs_of_step<M: Checkable, G: Ghost<M>>(
    model: &Scope<M, G>,
    before: &World<M, G>,
    event: &Event<M>,
) -> Vec<Line> {
    let Some((id, step, crash_point)) = step_of(model, before, event) else { return Vec::new() };
    logs::capture_step(&mut || {
        let writes = model.writes(before.left.crashes.of(id));
        node_step::perform(
            model,
            &model.cache.interner,
            id,
            Node::clone(before.node(id)),
            &step,
            writes,
            crash_point,
        );
    })
}

/// What the nodes have logged in the starts that precede the initial world.
pub(super) fn logs_of_starts<M: Checkable, G: Ghost<M>>(
    model: &Scope<M, G>,
    init: &World<M, G>,
) -> Vec<Line> {
    let mut all = Vec::new();
    for id in model.ids().filter(|id| init.is_up(*id) && !init.node(*id).is_unstarted) {
        let lines = logs::capture(&mut || {
            let node = node_step::blank(model, id, &model.first_inputs());
            let writes = model.writes(init.left.crashes.of(id));
            node_step::perform(model, &model.cache.interner, id, node, &Step::Restart, writes, None);
        });
        for mut line in lines {
            line.text = format!("{}: {}", model.name_of(id), line.text);
            all.push(line);
        }
    }
    all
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
    model: &Scope<M, G>,
    before: &World<M, G>,
    event: &Event<M>,
    after: &World<M, G>,
) -> Envelopes<M> {
    // Begin with every message that was in flight or is sent, and remove those that remain or are delivered.
    let mut lost = before.network.messages().to_vec();
    if let Some(step) = model.transition(before, event) {
        for sent in &step.sends {
            if !model.is_on_stream(&sent.message) {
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
    model: &Scope<M, G>,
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
            if model.is_on_stream(&sent.message) {
                lost.push(sent.clone());
            }
        }
    }

    let mut remaining = new.messages();
    if let Event::Deliver(delivered) = event.uninterrupted()
        && model.is_on_stream(&delivered.message)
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
