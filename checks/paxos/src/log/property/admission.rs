//! PX-S23: a replica that has lost its disk may not rejoin the cluster under its old id.
//!
//! A replica that loses its disk loses its promises and votes. If it voted again, a second value could be
//! chosen in a slot that its old vote had decided (*Paxos Made Live*, section 5.1). So every disk has an
//! epoch, and the other replicas admit at most one disk of each replica. Until its disk is admitted, a
//! replica sends no vote and no other message that counts towards a quorum.

use super::{Claims, Event, Message, Model, Observation, Step, World, Write, replica};
use quorate_machine::NodeId;
use quorate_spec::Violation;

pub(super) fn admits_one_disk(claims: &mut Claims<Model>) {
    claims
        .always(
            "PX-S23",
            "at most one of the disks that a replica has had is ever admitted",
            one_was_admitted,
        )
        .when(a_disk_is_lost)
        .every_step(
            "non-voter",
            "a replica that is not admitted does not vote, campaign or lead",
            is_no_voter,
        )
        .because(why_a_voter)
        .on(is_not_admitted)
        .sometimes("admitted", "a replica is admitted", a_replica_is_admitted)
        .sometimes("refused", "a replica that lost its disk is refused", is_refused);
}

fn a_disk_is_lost(_: &Model, world: &World) -> bool {
    world.nodes().iter().any(|node| node.disks_lost() > 0)
}

fn one_was_admitted(model: &Model, world: &World) -> Result<(), String> {
    model.ids().try_for_each(|id| {
        let first = (model.disk)(id, 0);
        let later = world.ghost().disks.admitted.get(&id).into_iter().flatten();
        let others = later.filter(|epoch| !first.admitted || **epoch != first.epoch).count();
        match others + usize::from(first.admitted) {
            0 | 1 => Ok(()),
            disks => Err(format!("replica {id} has been admitted with {disks} different disks")),
        }
    })
}

/// The replica at which `event` happens, if its disk has not been admitted to the cluster yet.
fn newcomer(before: &World, event: &Event) -> Option<NodeId> {
    event.node().filter(|node| replica(before, *node).is_some_and(|core| !core.is_admitted()))
}

fn is_not_admitted(step: &Step) -> bool {
    newcomer(step.before, step.event).is_some()
}

fn is_no_voter(step: &Step) -> bool {
    let votes = |seen: &Observation| match seen {
        Observation::Sent { message, .. } => matches!(
            message,
            Message::Promise { .. }
                | Message::Accepted { .. }
                | Message::Alive { .. }
                | Message::PreGrant { .. }
                | Message::Prepare { .. }
                | Message::PreVote { .. }
                | Message::Accept { .. }
        ),
        Observation::Durable(write) => matches!(write, Write::Promise(_) | Write::Accept { .. }),
        _ => false,
    };
    newcomer(step.before, step.event).is_none() || !step.seen().iter().any(votes)
}

fn a_replica_is_admitted(_: &Model, world: &World) -> bool {
    !world.ghost().disks.admitted.is_empty()
}

fn is_refused(model: &Model, world: &World) -> bool {
    model.ids().any(|id| replica(world, id).is_some_and(|core| core.is_refused()))
}

fn why_a_voter(run: &Violation<Model>) -> Option<String> {
    let step = &run.step()?;
    Some(format!("replica {} is not admitted, but {}", step.event.node()?, super::activity(step)))
}
