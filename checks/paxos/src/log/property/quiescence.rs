//! Claims about quiescent worlds: the log has no hole below a chosen slot (PX-L2), and no request stays
//! unanswered (PX-L7).
//!
//! A leader must fill gaps in the log (*Paxos Made Simple*, section 3), and any server must answer its
//! clients. A safety claim cannot check this, because a core that does nothing is safe.
//!
//! A world is quiescent if its run has ended, because no enabled event changes it: all messages
//! are delivered, everything is synced, and each timer is disarmed or has used up its budget. With a larger
//! budget the protocol might go on, so the claims do not require anything that needs another timer to fire.

use super::keeps_execution;
use super::{Claims, Model, QUORUM, World, execution, replica};
use crate::log::history::{Scope, VOTERS, Waiting};
use quorate::world::NetworkKind;
use quorate_core::paxos::{Ballot, ReplicaRole, Request, Slot, TimerKind};
use quorate_machine::NodeId;
use quorate_spec::Violation;

/// Whether the runs of the scope end only after all that the protocol can do: it loses no message, and has no crash.
pub(super) fn is_small(scope: &Scope) -> bool {
    let is_plain = scope.network == NetworkKind::Monotone && scope.crashes == 0;
    is_plain && scope.replicas == VOTERS && (keeps_execution(scope) || !scope.config.core.commit_messages)
}

pub(super) fn progress(claims: &mut Claims<Model>) {
    claims
        .at_end(
            "PX-L2",
            "holes are filled: at quiescence, the last leader has learned every slot up to the last chosen",
            no_hole,
        )
        .when(has_a_leader);
}

fn has_a_leader(_: &Model, world: &World) -> bool {
    first_unchosen(world).is_some()
}

/// The first unchosen slot of the replica with the highest promise, if that replica leads.
fn first_unchosen(world: &World) -> Option<Slot> {
    let replicas = world.nodes().iter().filter_map(|node| Some(node.driver()?.machine().inner()));
    let highest = replicas.max_by_key(|replica| replica.promised())?;
    (highest.standing() == ReplicaRole::Leader).then(|| highest.chosen())
}

/// PX-L2: the last leader has learned every slot up to the highest chosen one. A slot is chosen if a quorum
/// voted for it at one ballot.
fn no_hole(_: &Model, world: &World) -> Result<(), String> {
    let Some(chosen) = first_unchosen(world) else { return Ok(()) };
    let votes = &world.ghost().votes;
    let beyond = votes.keys().find(|(_, slot, ballot)| {
        let voters = votes.keys().filter(|(_, other, at)| (other, at) == (slot, ballot)).count();
        voters >= QUORUM && *slot >= chosen
    });
    beyond.map_or(Ok(()), |(_, slot, _)| {
        let (hole, slot) = (chosen.0, slot.0);
        Err(format!(
            "slot {slot} has a quorum's votes, but the last leader has learned nothing in slot {hole}, \
             and no message in flight changes that"
        ))
    })
}

/// PX-L7. In a quiescent world, a request may be unanswered for two reasons only:
/// * A majority has promised a ballot above that of the leader that received the request. The scope has no
///   `Reject` messages, so the leader never finds out.
/// * The request is a transfer, and the election timer, which would abort it, has used up its budget.
///
/// The core answers a command at once with the slot assigned to it. Such a command counts as answered when
/// the leader knows that slot to be chosen.
pub(super) fn requests_are_answered(claims: &mut Claims<Model>) {
    claims
        .at_end(
            "PX-L7",
            "every request is answered: at quiescence, if it went to a leader with a majority",
            is_answered,
        )
        .because(why_not_answered)
        .when(has_a_request);
}

fn has_a_request(_: &Model, world: &World) -> bool {
    world.left().next_request > 0
}

fn is_answered(model: &Model, world: &World) -> bool {
    let Some(execution) = execution(world) else { return true };
    let answered = |(id, asked): (&u64, &Waiting)| {
        let by_timer = is_transfer(model, *id) && !may_fire(model, world, TimerKind::Election);
        by_timer || is_deserted(model, world, asked.ballot)
    };
    let chosen = |(ballot, end): (&Ballot, &Slot)| {
        let leader = replica(world, ballot.node);
        let leads =
            |core: &&super::Core| core.promised() == *ballot && core.standing() == ReplicaRole::Leader;
        leader.filter(leads).is_none_or(|core| core.chosen() >= *end) || is_deserted(model, world, *ballot)
    };
    execution.waiting.iter().all(answered) && execution.queued.iter().all(chosen)
}

/// Whether request `id` in the scope's fixed list of requests is a leadership transfer.
pub(super) fn is_transfer(model: &Model, id: u64) -> bool {
    let request = usize::try_from(id).ok().and_then(|id| model.requests.get(id));
    matches!(request, Some(Request::Transfer { .. }))
}

fn may_fire(model: &Model, world: &World, kind: TimerKind) -> bool {
    let index = model.timers.keys().position(|known| *known == kind);
    index.is_some_and(|index| world.left().timers[index] > 0)
}

/// Whether a majority has promised a ballot above `ballot` while `Reject` messages are disabled. The leader
/// of `ballot` then cannot get anything chosen, and never learns that it is deposed.
fn is_deserted(model: &Model, world: &World, ballot: Ballot) -> bool {
    let voters = (0..VOTERS).map(NodeId).filter_map(|node| replica(world, node));
    let followers = voters.filter(|core| core.promised() <= ballot).count();
    followers < QUORUM && !model.config.core.rejects
}

fn why_not_answered(run: &Violation<Model>) -> Option<String> {
    let world = run.last;
    Some(format!("no step changes anything any more, and {}", super::pending(world)?))
}
