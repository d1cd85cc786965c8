//! The claims on each mechanism of the core that agreement does not need.
//!
//! Agreement itself is claimed by the specification, which the core refines (`refine/`). The specification has no windows,
//! pre-votes or transfers, so a refinement would accept any behaviour of these that does not break agreement. Each
//! mechanism therefore has claims of its own here, with the paper that they come from.
//!
//! Most of them are claims on steps. The trigger of such a claim is that the mechanism acts, so the number of triggers
//! says how often it did. A claim uses what can be seen from outside (messages, disks, timers, the history) rather than
//! the core's own bookkeeping, which may be what is wrong.

mod admission;
mod answers;
mod contact;
mod ends;
pub mod faults;
mod hand_over;
mod kept;
mod rest;
mod sizes;
mod timers;

use super::{
    core::Core,
    history::{Execution, Model, QUORUM, Scope, Step, World},
    machine::{Event, Observation},
};
use quorate::world::{NetworkKind, Persistence};
use quorate_core::paxos::{Ballot, Config, Message, Notice, Request, Response, Slot, TimerKind, Write};
use quorate_machine::NodeId;
use quorate_spec::Claims;

type Claiming = fn(&mut Claims<Model>);

/// Adds the claims on the mechanisms that are switched on in the model's scope.
///
/// # Panics
///
/// If the scope has timer budgets for single roles.
pub fn claims(mut model: Model) -> Model {
    let scope = model.scope();
    assert!(scope.role_timers.is_empty(), "the claims on the log know one budget for each kind of timer");
    let executes = keeps_execution(scope);
    let Config { reads, observers, peer_window, pre_vote, heartbeats, quorum_check, .. } = scope.config.core;
    let Config { message_bytes, pin_bytes, .. } = scope.config.core;
    let has_one_sender = scope.crashes == 0 && scope.timers.get(&TimerKind::Election) == Some(&1);
    let asks = |wanted: fn(&Request<u8>) -> bool| scope.requests.iter().any(wanted);
    let hands_over = asks(|request| matches!(request, Request::Transfer { .. }));
    let stops = asks(|request| *request == Request::Stop);
    let tells_disks_apart = (scope.disk)(NodeId(0), 0).epoch > 0;
    let (keeps_pins, loses) = (u64::from(pin_bytes) > Config::SLOT, scope.network != NetworkKind::Monotone);
    let wanted: [(bool, Claiming); 21] = [
        (rest::is_small(scope) && !executes, rest::progress),
        (rest::is_small(scope) && executes, rest::answers_at_last),
        (executes, answers::owed_by_leaders),
        (heartbeats || reads > 0, timers::rearms),
        (reads > 0, answers::confirms),
        (tells_disks_apart, admission::admits_one_disk),
        (observers > 0, observes),
        (peer_window > 0, within_window),
        (pre_vote, asks_first),
        (quorum_check, contact::checks_quorum),
        (quorum_check && executes && ends::has_links(scope), ends::around_links),
        (message_bytes > 0, sizes::within_weight),
        (pin_bytes > 0, sizes::keeps_little),
        (keeps_pins && has_one_sender, sizes::finishes),
        (keeps_pins && has_one_sender && loses && executes, ends::of_snapshots),
        (hands_over || stops, hand_over::when_done),
        (hands_over, hand_over::gives_up),
        (stops, hand_over::stops_for_good),
        (loses, turns_away),
        (scope.crashes > 0 && executes, resumes),
        (scope.crashes > 0 && scope.config.core.commit_messages, kept::learned),
    ];
    for (is_wanted, claims) in wanted {
        if is_wanted {
            model = model.claim(claims);
        }
    }
    if model.scope().crashes > 0 {
        model = model.claim(faults::claims)
    }
    model
}

/// Whether the scope's history includes an [`Execution`].
pub fn keeps_execution(scope: &Scope) -> bool {
    (scope.past)().execution.is_some()
}

/// The core of replica `node`, unless it is down.
fn replica(world: &World, node: NodeId) -> Option<&Core> {
    Some(world.node(node).driver()?.machine().inner())
}

fn execution(world: &World) -> Option<&Execution> {
    world.ghost().execution.as_ref()
}

/// An observer is a learner and nothing else (*Paxos Made Simple*, section 2.3): it learns the log and passes it on, and
/// never votes.
fn observes(claims: &mut Claims<Model>) {
    claims
        .every_step("observes", "an observer learns and teaches, and does nothing else", only_learns)
        .on(observer_learns);
}

/// The observer at which `event` happens, if it is one.
fn observer(model: &Model, event: &Event) -> Option<NodeId> {
    event.node().filter(|node| !model.scope().config.core.members().votes(*node))
}

fn observer_learns(step: &Step) -> bool {
    let learns = |seen: &Observation| {
        matches!(seen, Observation::Published(Notice::Chosen { .. } | Notice::Installed { .. }))
    };
    observer(step.model, step.event).is_some() && step.seen().iter().any(learns)
}

fn only_learns(step: &Step) -> bool {
    let learner = |seen: &Observation| match seen {
        Observation::Sent { message, .. } => matches!(
            message,
            Message::CatchUp { .. }
                | Message::Fetch { .. }
                | Message::Learn { .. }
                | Message::Snapshot { .. }
        ),
        Observation::Durable(write) => !matches!(write, Write::Promise(_) | Write::Accept { .. }),
        Observation::Published(notice) => !matches!(notice, Notice::Role(_)),
        Observation::Requested { .. }
        | Observation::Replied { .. }
        | Observation::Crashed
        | Observation::DiskLost(_)
        | Observation::Restarted => true,
    };
    observer(step.model, step.event).is_none() || step.seen().iter().all(learner)
}

/// Flow control: a leader must not send a slow replica proposals without limit. A proposal that is the next one for the
/// replica may always be sent. Any other must end within `peer_window` slots after the first slot that the replica lacks.
fn within_window(claims: &mut Claims<Model>) {
    claims
        .every_step(
            "window",
            "no replica is sent proposals more than a window beyond the slots that it has",
            in_window,
        )
        .on(proposes);
}

/// A proposal is sent. Proposals that are held back cannot be the trigger: whether they are is the claim.
fn proposes(step: &Step) -> bool {
    let is_accept =
        |seen: &Observation| matches!(seen, Observation::Sent { message: Message::Accept { .. }, .. });
    step.seen().iter().any(is_accept)
}

fn in_window(step: &Step) -> bool {
    let window = u64::from(step.model.scope().config.core.peer_window);
    // A leader counts from the floor of its ballot. The slots below are chosen, and it does not know who has them.
    let has = |node: NodeId, floor: Slot| {
        let disk = step.after.node(node).durable();
        let held = (disk.log.offset().max(floor.0)..).map(Slot).find(|slot| disk.entry(*slot).is_none());
        let taught =
            execution(step.after).and_then(|execution| execution.replica(node)).map(|replica| replica.taught);
        held.max(taught).unwrap_or(floor)
    };
    step.seen().iter().all(|seen| match seen {
        Observation::Sent { to, message: Message::Accept { floor, first, values, .. } } => {
            let has = has(*to, *floor);
            *first <= has || first.after(values.len()).since(has) <= window
        }
        _ => true,
    })
}

/// Pre-votes: a replica that was cut off and returns must not depose a leader that the others still hear (Ongaro,
/// *Consensus: Bridging Theory and Practice*, section 9.6). A successor in a transfer may skip them.
fn asks_first(claims: &mut Claims<Model>) {
    claims
        .every_step(
            "pre-vote",
            "a replica campaigns only if a quorum misses a leader, or if its leader asked it to",
            is_granted,
        )
        .on(campaigns);
}

/// The ballot that a replica starts in this step.
fn started(step: &Step) -> Option<Ballot> {
    step.seen().iter().find_map(|seen| match seen {
        Observation::Sent { message: Message::Prepare { ballot, .. }, .. } => Some(*ballot),
        _ => None,
    })
}

fn campaigns(step: &Step) -> bool {
    started(step).is_some()
}

fn is_granted(step: &Step) -> bool {
    let (Some(ballot), Some(execution)) = (started(step), execution(step.after)) else {
        return true;
    };
    // A replica stops missing a leader when it promises another's ballot. With slow disks the history learns of that
    // promise late, so there a grant counts whether or not the history says that its sender missed a leader.
    let is_late = step.model.scope().persistence == Persistence::Asynchronous;
    let others = execution.granted.get(&ballot);
    let others = others.map_or(0, |granted| granted.values().filter(|misses| is_late || **misses).count());
    others + 1 >= QUORUM || execution.successors.contains(&ballot.node)
}

/// Back pressure: a client that is told `Full` may ask again without risk, because its request left no trace.
fn turns_away(claims: &mut Claims<Model>) {
    claims
        .every_step("full", "a request that is refused for lack of room changes nothing", changes_nothing)
        .on(is_full);
}

fn is_full(step: &Step) -> bool {
    let full = |seen: &Observation| matches!(seen, Observation::Replied { response: Response::Full, .. });
    matches!(step.event, Event::Request { .. }) && step.seen().iter().any(full)
}

fn changes_nothing(step: &Step) -> bool {
    let Some(node) = step.event.node() else { return true };
    !is_full(step) || step.before.node(node).digest() == step.after.node(node).digest()
}

fn resumes(claims: &mut Claims<Model>) {
    claims.sometimes("PX-R4", "an acceptor restarts between promise and vote", votes_after_restart);
}

fn votes_after_restart(_: &Model, world: &World) -> bool {
    execution(world).is_some_and(|execution| execution.resumed)
}
