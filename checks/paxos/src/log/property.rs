//! The claims about the Paxos core's mechanisms other than agreement, such as flow control and pre-votes.
//!
//! Agreement itself is claimed by the specification, which the core refines (`mapping.rs`). The specification has no windows,
//! pre-votes or transfers, so a refinement would accept any behaviour of these that does not break agreement. Each
//! mechanism therefore has claims of its own here, with the paper that they come from.
//!
//! Most of them are step claims. Such a claim is triggered when the mechanism acts, so its trigger count says
//! how often the mechanism acted. A claim uses externally observable behaviour (messages, disks, timers, the
//! history) rather than the core's own bookkeeping, which could itself be wrong.

mod admission;
mod answers;
pub(crate) mod bare_quorum;
pub(super) mod fair;
pub mod faults;
mod hand_over;
mod learned;
mod liveness;
mod pre_vote;
mod quiescence;
mod quorum_check;
mod sizes;
mod timers;

use super::{
    core::Core,
    history::{Execution, Model, QUORUM, Scope, Step, World},
    machine::{Event, Observation},
};
use quorate::world::NetworkKind;
use quorate_core::paxos::{Config, Message, Notice, Request, Response, Slot, TimerKind, Write};
use quorate_machine::NodeId;
use quorate_spec::words::list;
use quorate_spec::{Claims, Violation};

type AddClaims = fn(&mut Claims<Model>);

/// Adds the claims on the mechanisms that are switched on in the model's scope.
///
/// # Panics
///
/// If the scope has per-role timer budgets.
pub fn claims(mut model: Model) -> Model {
    let scope = &model;
    assert!(
        scope.role_timers.is_empty(),
        "expected one budget for each kind of timer, found per-role budgets"
    );
    let executes = keeps_execution(scope);
    let Config { reads, observers, peer_window, pre_vote, heartbeats, quorum_check, .. } = scope.config.core;
    let Config { message_bytes, pin_bytes, .. } = scope.config.core;
    let has_one_sender = scope.crashes == 0 && scope.timers.get(&TimerKind::Election) == Some(&1);
    let asks = |wanted: fn(&Request<u8>) -> bool| scope.requests.iter().any(wanted);
    let hands_over = asks(|request| matches!(request, Request::Transfer { .. }));
    let stops = asks(|request| *request == Request::Stop);
    let has_disk_epochs = (scope.disk)(NodeId(0), 0).epoch > 0;
    let (keeps_pins, loses) = (u64::from(pin_bytes) > Config::SLOT, scope.network != NetworkKind::Monotone);
    let wanted: [(bool, AddClaims); 21] = [
        (quiescence::is_small(scope) && !executes, quiescence::progress),
        (quiescence::is_small(scope) && executes, quiescence::requests_are_answered),
        (executes, answers::owed_by_leaders),
        (heartbeats || reads > 0, timers::rearms),
        (reads > 0, answers::confirms),
        (has_disk_epochs, admission::admits_one_disk),
        (observers > 0, observes),
        (peer_window > 0, within_window),
        (pre_vote, pre_vote::claims),
        (quorum_check, quorum_check::checks_quorum),
        (quorum_check && executes && liveness::has_links(scope), liveness::with_failed_links),
        (message_bytes > 0, sizes::within_weight),
        (pin_bytes > 0, sizes::pins_within_limit),
        (keeps_pins && has_one_sender, sizes::finishes),
        (keeps_pins && has_one_sender && loses && executes, liveness::of_snapshots),
        (hands_over || stops, hand_over::when_done),
        (hands_over, hand_over::gives_up),
        (stops, hand_over::stops_for_good),
        (loses, back_pressure),
        (scope.crashes > 0 && executes, resumes),
        (scope.crashes > 0 && scope.config.core.commit_messages, learned::learned),
    ];
    for (is_wanted, claims) in wanted {
        if is_wanted {
            model = model.claim(claims);
        }
    }
    if model.crashes > 0 {
        model = model.claim(faults::claims)
    }
    model
}

/// Whether the scope's history includes an [`Execution`].
pub fn keeps_execution(scope: &Scope) -> bool {
    (scope.past)().execution.is_some()
}

/// The core of replica `node`, unless it is down.
pub(super) fn replica(world: &World, node: NodeId) -> Option<&Core> {
    Some(world.node(node).driver()?.machine().inner())
}

pub(super) fn execution(world: &World) -> Option<&Execution> {
    world.ghost().execution.as_ref()
}

/// Adds the claim that an observer is only a learner (*Paxos Made Simple*, section 2.3): it learns the log
/// and helps others catch up, but never votes.
fn observes(claims: &mut Claims<Model>) {
    claims
        .every_step("observes", "an observer only learns the log and helps others catch up", only_learns)
        .because(why_no_observer)
        .on(observer_learns);
}

/// The node at which `event` happens, if that node is an observer.
fn observer(model: &Model, event: &Event) -> Option<NodeId> {
    event.node().filter(|node| !model.config.core.members().votes(*node))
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

/// Adds the claim of flow control: a leader must not send unlimited proposals to a slow replica. It may
/// always send the next proposal that the replica needs. Any other proposal must end within `peer_window`
/// slots of the first slot that the replica lacks. The exception is the one proposal with which the resend timer asks for
/// a lost report.
fn within_window(claims: &mut Claims<Model>) {
    claims
        .every_step(
            "window",
            "no replica is sent proposals more than a window beyond the slots that it has: a leader that has compacted its log may resend the first unchosen proposal, or else the last one",
            in_window,
        )
        .on(proposes);
}

/// The trigger of the claim `window`: the step sends a proposal. "A proposal is held back" would be a
/// circular trigger, because the claim checks exactly that.
fn proposes(step: &Step) -> bool {
    let is_accept =
        |seen: &Observation| matches!(seen, Observation::Sent { message: Message::Accept { .. }, .. });
    step.seen().iter().any(is_accept)
}

fn in_window(step: &Step) -> Result<(), String> {
    let window = u64::from(step.model.config.core.peer_window);
    // The window starts no lower than `floor`, the first slot that the ballot proposes. Earlier slots are
    // chosen, and the leader does not know which replicas have them.
    let has = |node: NodeId, floor: Slot| {
        let disk = step.after.node(node).durable();
        let held = (disk.log.offset().max(floor.0)..).map(Slot).find(|slot| disk.entry(*slot).is_none());
        let caught_up =
            execution(step.after).and_then(|execution| execution.replica(node)).map(|replica| replica.taught);
        held.max(caught_up).unwrap_or(floor)
    };
    for seen in step.seen() {
        let Observation::Sent { to, message: Message::Accept { floor, first, values, chosen, .. } } = seen
        else {
            continue;
        };
        if first <= chosen && resends_after_compaction(step, floor) {
            continue;
        }

        let (has, end) = (has(to, floor), first.after(values.len()));
        if first > has && end.since(has) > window {
            return Err(format!(
                "replica {to} lacks slot {has}, but is sent the slots up to {end} with a window of {window}"
            ));
        }
    }
    Ok(())
}

/// Whether the resend timer fires at a leader that has compacted some of its own proposals, which begin at `floor`.
fn resends_after_compaction(step: &Step, floor: Slot) -> bool {
    let Event::Timer { node, kind: TimerKind::Resend } = *uninterrupted(step.event) else { return false };
    replica(step.before, node).is_some_and(|core| core.durable().log.offset() > floor.0)
}

/// The event that a crash interrupts, or else the event itself.
fn uninterrupted(event: &Event) -> &Event {
    match event {
        Event::CrashDuring { event, .. } => event,
        event => event,
    }
}

/// Back pressure: a client that gets `Full` may retry safely, because its request changed nothing.
fn back_pressure(claims: &mut Claims<Model>) {
    claims
        .every_step("full", "a request that is refused as `Full` changes nothing", changes_nothing)
        .because(why_changed)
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

/// What the replica of the last step sends and stores, for a claim that it must not vote.
fn activity(step: &Step) -> String {
    let acts = step.seen().into_iter().filter_map(|seen| match seen {
        Observation::Sent { to, message } => {
            Some(format!("sends {} to replica {to}", step.model.call?(&message)))
        }
        Observation::Durable(Write::Promise(ballot)) => Some(format!("promises ballot {ballot}")),
        Observation::Durable(Write::Accept { ballot, .. }) => Some(format!("votes at ballot {ballot}")),
        Observation::Published(Notice::Role(_)) => Some("changes its role".to_owned()),
        _ => None,
    });
    list(acts)
}

/// The requests that wait for a reply, and the leaders that wait for a slot.
fn pending(world: &World) -> Option<String> {
    let execution = execution(world)?;
    let requests = execution
        .waiting
        .iter()
        .map(|(id, asked)| format!("replica {} never answers request {id}", asked.at));
    let slots = execution.queued.iter().filter_map(|(ballot, end)| {
        let core =
            replica(world, ballot.node).filter(|core| core.promised() == *ballot && core.chosen() < *end)?;
        Some(format!("replica {} never gets its command in slot {} chosen", ballot.node, core.chosen()))
    });
    Some(list(requests.chain(slots)))
}

fn why_no_observer(run: &Violation<Model>) -> Option<String> {
    let step = &run.step()?;
    Some(format!("replica {} is an observer, but {}", step.event.node()?, activity(step)))
}

fn why_changed(run: &Violation<Model>) -> Option<String> {
    let event = run.step()?.event;
    Some(format!("replica {} refuses the request as full, but its state changes", event.node()?))
}
