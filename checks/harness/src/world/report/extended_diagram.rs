//! How the explorer draws choices, ticks and disk faults.

use crate::world::extended::disks::{CLONE, COPY_DISK};
use crate::world::extended::{Rollback, clock::TICK};
use crate::world::report::diagram::diagram;
use crate::world::scope::labels::{actor_id, diagram_message, label};
use crate::world::{Checkable, Event, Ghost, Scope, World};
use quorate_machine::NodeId;
use quorate_spec::Diagram;
use quorate_spec::words::plural;

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// `None` for an event that a scope without these extensions has too.
    pub(crate) fn extended_diagram(
        &self,
        before: &World<M, G>,
        event: &Event<M>,
        after: &World<M, G>,
    ) -> Option<Diagram> {
        let of_node = |kind: String, node: Option<NodeId>, detail: String| Diagram {
            kind,
            label: label(self, event) + &detail,
            actor: node.map(|id| actor_id(self, id)),
            ..Diagram::default()
        };

        Some(match event {
            Event::Plain { choices, .. } | Event::Rollback { choices, .. } => {
                let Some((before, plain)) = self.machine_step(before, event) else {
                    return Some(Diagram::default());
                };
                let mut drawn = diagram(self, &before, &plain, after);
                if let Event::Rollback { to, .. } = event {
                    drawn = rollback_diagram(drawn, *to);
                }
                drawn.label += &choice_label(choices, &self.asked(&before, &plain));
                drawn
            }
            Event::Tick { node } => {
                let detail = match node {
                    Some(id) => format!(" to {:?}", after.now(*id)),
                    None => {
                        format!(" by {:?}", self.settings.clock.map(|clock| clock.tick).unwrap_or_default())
                    }
                };
                of_node(TICK.to_string(), *node, detail)
            }
            Event::CopyDisk { node } => {
                let copy = before.node(*node).past.copies().len();
                of_node(COPY_DISK.to_string(), Some(*node), format!(" as copy {copy}"))
            }
            Event::StartClone { node, choices } => {
                let start = self.start_clone(before, *node, choices);
                Diagram {
                    fault: Some("cloned".to_owned()),
                    sends: start.sends.iter().map(|sent| diagram_message(self, sent)).collect(),
                    ..of_node(CLONE.to_string(), Some(*node), choice_label(choices, &start.asked))
                }
            }
            _ => return None,
        })
    }
}

/// Adds what becomes of the disk to the diagram of a crash.
fn rollback_diagram(crash: Diagram, to: Rollback) -> Diagram {
    let (fault, effect) = match to {
        Rollback::Truncate { writes } => {
            ("disk truncated", format!("loses {}", plural(writes, "synced write")))
        }
        Rollback::Revert { copy } => ("disk reverted", format!("is replaced by copy {copy}")),
    };
    Diagram {
        kind: to.kind().to_string(),
        label: format!("{}; its disk {effect}", crash.label),
        fault: crash.fault.map(|crash| format!("{crash}, {fault}")),
        ..crash
    }
}

/// The end of a step's label, such as `; it chooses 1 of 0..3`.
fn choice_label(choices: &[usize], asked: &[usize]) -> String {
    let parts: Vec<_> =
        choices.iter().zip(asked).map(|(choice, options)| format!("{choice} of 0..{options}")).collect();
    if parts.is_empty() { String::new() } else { format!("; it chooses {}", parts.join(", then ")) }
}
