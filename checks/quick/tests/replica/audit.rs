//! The limits of the comparison of histories. No disk of these runs is reverted, so all members of a cluster have one
//! history. `checks/tests/slow/runtime` has the runs in which they do not.

use super::machine::Replica;
use super::mapping::World;
use super::property::{Model, Step};
use quorate::spec::Claims;
use quorate::world::Observation;
use quorate_core::paxos::member::{Audit, Message};
use quorate_core::paxos::server::Command;
use quorate_core::paxos::service::Entry;
use quorate_core::paxos::{self, Value};
use quorate_machine::Machine;

pub(super) fn claims(claims: &mut Claims<Model>) {
    let text = "no replica ignores a peer or stops for its history, whether either lags, has restarted, was restored from \
                a snapshot, has a new disk or was upgraded";
    claims.always("one-history", text, nobody_differs).when(has_hash);

    let text = "while a member runs a release that keeps no hash, nobody sends what that cannot decode";
    claims
        .every_step("decodable", text, |step| !has_old_member(step) || is_decodable(step))
        .on(has_old_member);
}

fn has_hash(model: &Model, world: &World) -> bool {
    model.ids().any(|node| world.node(node).durable().inner.audit != Audit::Off)
}

fn nobody_differs(model: &Model, world: &World) -> Result<(), String> {
    for node in model.ids() {
        let Some(member) = world.machine(node).map(Replica::member) else { continue };
        if member.has_diverged() {
            return Err(format!("replica {node} stops"));
        }
        if let Some(peer) = model.ids().find(|peer| member.differs_from(*peer)) {
            return Err(format!("replica {node} ignores {peer}"));
        }
    }
    Ok(())
}

fn has_old_member(step: &Step) -> bool {
    step.model.ids().any(|node| step.after.machine(node).is_some_and(|replica| replica.is_old))
}

fn is_decodable(step: &Step) -> bool {
    !step.seen().iter().any(|seen| matches!(seen, Observation::Sent { message, .. } if is_new(message)))
}

fn is_new(message: &<Replica as Machine>::Message) -> bool {
    let is_term =
        |value: &Value<_>| matches!(value, Value::Command(Command::Execute { command: Entry::Term, .. }));
    match message {
        Message::Compared { .. } | Message::Statement(_) => true,
        Message::Log(paxos::Message::Accept { values, .. })
        | Message::Tagged { message: paxos::Message::Accept { values, .. }, .. } => {
            values.iter().any(is_term)
        }
        _ => false,
    }
}
