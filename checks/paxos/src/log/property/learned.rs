//! Values that a replica has learned stay in its log, so that it announces the same values after a restart.

use super::{Model, World, replica};
use quorate_core::paxos::Value;
use quorate_spec::Claims;

/// Adds the claim that a learned value stays in the replica's log. *Paxos Made Simple*, section 2.3: once a
/// value is chosen, no other value can be.
pub(super) fn learned(claims: &mut Claims<Model>) {
    claims
        .always("keeps-learned", "a value that a replica has learned stays in its log", keeps_learned)
        .when(something_is_learned);
}

fn something_is_learned(_: &Model, world: &World) -> bool {
    !world.ghost().learned.is_empty()
}

fn keeps_learned(_: &Model, world: &World) -> Result<(), String> {
    for ((node, slot), value) in &world.ghost().learned {
        let Some(core) = replica(world, *node).filter(|core| *slot < core.chosen()) else { continue };
        if let Some((_, held)) = core.durable().log.get(slot.0)
            && held != value
        {
            let [value, held] = [value, held].map(|value| match value {
                Value::Noop => "the no-op".to_owned(),
                Value::Command(command) => format!("command {command}"),
            });
            return Err(format!("replica {node} learned {value} in slot {slot}, but its log has {held}"));
        }
    }
    Ok(())
}
