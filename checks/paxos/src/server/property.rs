//! The claims about a cluster of Paxos servers.
//!
//! A client must not be able to tell the cluster from one server that never fails: each of its commands takes effect once
//! (PX-S14; Liskov and Cowling, *Viewstamped Replication Revisited*, section 4.1), and all responses fit one order
//! (PX-S17; Herlihy and Wing, *Linearizability*, section 2). The other claims are the reasons why that is so, and show a
//! defect earlier: the servers execute the same log (PX-S13; *Paxos Made Moderately Complex*, section 2.1), snapshots
//! contain exactly their slots (PX-S15; *Paxos Made Live*, section 5.5), and an answered command is on the disks of a quorum
//! (PX-S16; *Paxos Made Simple*, section 2.5). PX-L7 adds that requests are answered at all.

mod reason;

use super::{
    core::{Chunk, Command, Core, Disk},
    history::{History, Model, State, Step, World},
    limits::{LIMITS, REPLICAS},
    machine::{Event, Observation, Wrapped, operation},
    workload::Workload,
};
use quorate::world::{LivenessTimers, Shared};
use quorate_core::{
    paxos::quorum::Quorums,
    paxos::server::ServerChunk,
    paxos::server::clients::{ClientId, CommandId, Sequence, Table},
    paxos::{ReplicaRole, Slot, Snapshot, TimerKind, Value},
};
use quorate_machine::{Machine, NodeId, Replicated};
use quorate_spec::{Claims, Reason};
use stateright::Model as _;

/// The maximum number of search states that one linearizability check may examine.
const BUDGET: u64 = 400_000;

/// Adds every safety claim. The claims that locate a defect most precisely come first.
pub fn claims<A: Workload>(claims: &mut Claims<Model<A>>) {
    claims
        .always("PX-S1", "agreement: no two servers ever announce different values for one slot", agree)
        .because(reason::agree)
        .when(something_is_chosen)
        .every_step(
            "PX-S14",
            "exactly once: a command takes effect at most once, and every reply to it is the same",
            takes_effect_once,
        )
        .every_step(
            "PX-S15",
            "exact snapshots: a snapshot at slot i is the state after i slots, client table included",
            snapshot_is_exact,
        )
        .because(reason::snapshot_is_exact)
        .on(has_another_snapshot)
        .every_step(
            "PX-S13",
            "executed prefix: each server's state is the result of the chosen slots that it has executed",
            executes_the_prefix,
        )
        .because(reason::executes_the_prefix)
        .on(executes)
        .always(
            "PX-S24",
            "no session in use is evicted while at least an eighth of all sessions were never used",
            is_fair,
        )
        .because(reason::is_fair)
        .when(has_a_choice)
        .every_step("PX-S16", "durability: a quorum holds every acknowledged command on disk", is_durable)
        .because(reason::is_durable)
        .on(a_client_is_answered)
        .every_step("PX-S17", "client histories are linearizable", is_linearizable)
        .on(a_client_is_answered);
}

/// Adds the claim that the servers recover once faults stop.
pub fn at_last<A: Workload>(claims: &mut Claims<Model<A>>) {
    claims
        .every_step(
            "PX-L7",
            "every request is answered: once faults stop, a leader is elected and fills its open slots, and all servers catch up",
            settles,
        )
        .because(reason::settles)
        .on(network_heals);
}

/// The trigger of PX-L7: a network partition heals. To save time, only about one such event in four counts.
/// Worlds with a stopped server are skipped, because that server cannot lead until it restarts.
fn network_heals<A: Workload>(step: &Step<A>) -> bool {
    let ids = || (0..REPLICAS).map(NodeId);
    let is_stopped =
        ids().any(|id| server(step.after, id).is_some_and(|server| server.replica().is_stopped()));
    matches!(step.event, Event::Heal) && step.after.ghost().counts.told.is_multiple_of(4) && !is_stopped
}

/// The settings for continuing a run without faults.
fn fault_free<A: Workload>() -> LivenessTimers<Wrapped<A>, History<A>> {
    LivenessTimers { rounds: ROUNDS, seldom: TimerKind::Election, links_stay_down: false, is_settled }
}

fn settles<A: Workload>(step: &Step<A>) -> bool {
    let fault_free = fault_free();
    if !network_heals(step) {
        return true;
    }
    step.model
        .settled(step.after, &fault_free)
        .is_some_and(|settled| answers_a_client(step.model, &settled, &fault_free))
}

/// Whether a cluster that has recovered from its faults answers one more command, new or retried. Without
/// this test, a server that refuses every request would pass. The client may need several attempts, because a
/// late election can lose its answer.
fn answers_a_client<A: Workload>(
    model: &Model<A>,
    settled: &World<A>,
    fault_free: &LivenessTimers<Wrapped<A>, History<A>>,
) -> bool {
    let mut world = settled.clone();
    for _ in 0..MAX_ATTEMPTS {
        let Some((node, request)) = next_request(model, &world) else { return false };
        let (id, on_offer) = model.asks(&world);
        if !on_offer.contains(&request) {
            // The clients have used up the scope's budget of requests.
            return true;
        }
        let asked = model.next_state(&world, Event::Request { node, id, request });
        let Some(next) = asked.and_then(|asked| model.settled(&asked, fault_free)) else { return false };
        if next.ghost().counts.told > world.ghost().counts.told {
            return true;
        }
        world = next;
    }
    false
}

/// The current leader, and the next request that client 0 sends to it.
fn next_request<A: Workload>(
    model: &Model<A>,
    world: &World<A>,
) -> Option<(NodeId, <Wrapped<A> as Machine>::Request)> {
    let leads = |id: &NodeId| {
        server(world, *id).is_some_and(|server| server.replica().standing() == ReplicaRole::Leader)
    };
    let leaders = model.ids().filter(leads);
    let leader = leaders.max_by_key(|id| server(world, *id).map(|server| server.replica().promised()))?;
    let (clients, client) = (&world.ghost().clients, ClientId(0));
    Some((leader, clients.next(client).or_else(|| clients.again(client).last())?))
}

/// The maximum number of attempts that a client may need to get an answer after the cluster has recovered.
const MAX_ATTEMPTS: usize = 3;

/// The number of timer rounds after which the servers must have recovered.
const ROUNDS: usize = 40;

/// Whether all servers are up, follow one leader and have executed every chosen slot, and no request or proposal is
/// pending.
fn is_settled<A: Workload>(model: &Model<A>, world: &World<A>) -> bool {
    let all: Option<Vec<_>> = model.ids().map(|id| server(world, id)).collect();
    let Some(all) = all else { return false };
    let leader = all.iter().filter(|server| server.replica().standing() == ReplicaRole::Leader);
    let Some(leader) = leader.max_by_key(|server| server.replica().promised()) else { return false };
    let (ballot, chosen) = (leader.replica().promised(), leader.replica().chosen());
    let follows = |server: &&Core<A>| server.replica().promised() <= ballot && server.applied() == chosen;
    // No client waits for the slots that a new leader proposes again, but they may fill its window.
    let has_open_slots = leader.replica().proposed().is_some_and(|(_, next)| chosen < next);
    world.ghost().is_quiet() && !has_open_slots && all.iter().all(follows)
}

fn something_is_chosen<A: Workload>(_: &Model<A>, world: &World<A>) -> bool {
    !world.ghost().log.is_empty()
}

fn agree<A: Workload>(_: &Model<A>, world: &World<A>) -> bool {
    !world.ghost().log.disagreed
}

fn has_a_choice<A: Workload>(_: &Model<A>, world: &World<A>) -> bool {
    world.ghost().log.choices > 0
}

fn is_fair<A: Workload>(_: &Model<A>, world: &World<A>) -> bool {
    !world.ghost().log.unfair
}

fn server<A: Workload>(world: &World<A>, id: NodeId) -> Option<&Core<A>> {
    world.node(id).driver().map(|driver| driver.machine().inner())
}

/// PX-S14. The claim fails in three cases:
///
/// * The server's state shows a command twice (`Workload::executed_twice`).
/// * An answer differs from the first answer to the same command. `history.rs` records that as `Wrong::Answer`.
/// * A server gives any other response or notice that `history/wrong.rs` lists. No other claim checks those.
fn takes_effect_once<A: Workload>(step: &Step<A>) -> Result<(), String> {
    if let Some(wrong) = &step.after.ghost().wrong {
        return Err(wrong.to_string());
    }
    if !executes(step) {
        return Ok(());
    }
    let Some(server) = step.event.node().and_then(|id| server(step.after, id)) else { return Ok(()) };
    server.state().executed_twice().map_or(Ok(()), |command| {
        Err(format!(
            "{command} took effect twice: after this step, the state of this server contains it twice"
        ))
    })
}

/// Whether the server at which the event happens executes a slot, or restores state that was executed
/// earlier.
fn executes<A: Workload>(step: &Step<A>) -> bool {
    let Some(id) = step.event.node() else { return false };
    let applied = |world| server(world, id).map(Core::applied);
    applied(step.after).is_some_and(|now| now > Slot(0)) && applied(step.before) != applied(step.after)
}

fn executes_the_prefix<A: Workload>(step: &Step<A>) -> bool {
    let Some(server) = step.event.node().and_then(|id| server(step.after, id)) else { return true };
    let Some(state) = step.after.ghost().log.state(server.applied()) else { return false };
    state.machine == *server.state() && state.clients == *server.clients()
}

fn has_another_snapshot<A: Workload>(step: &Step<A>) -> bool {
    let Some(id) = step.event.node() else { return false };
    let upto = |world: &World<A>| world.node(id).durable().snapshot_upto();
    upto(step.before) != upto(step.after)
}

fn snapshot_is_exact<A: Workload>(step: &Step<A>) -> bool {
    let Some(disk) = step.event.node().map(|id| step.after.node(id).durable()) else { return true };
    let Some(snapshot) = &disk.snapshot else { return false };
    restored(snapshot).is_some_and(|state| step.after.ghost().log.state(snapshot.upto) == Some(&state))
}

/// The state that a snapshot holds.
fn restored<A: Workload>(snapshot: &Snapshot<Chunk<A>>) -> Option<State<A>> {
    let (mut sessions, mut chunks) = (Vec::new(), Vec::new());
    for chunk in &snapshot.chunks {
        match chunk {
            ServerChunk::Sessions(some) => sessions.extend(some.iter()),
            ServerChunk::State(chunk) => chunks.push(chunk.clone()),
            ServerChunk::Hash(_) => {}
        }
    }
    Some(State { machine: Replicated::restore(&chunks)?, clients: Table::restore(LIMITS, sessions) })
}

fn a_client_is_answered<A: Workload>(step: &Step<A>) -> bool {
    step.before.ghost().counts.told != step.after.ghost().counts.told
}

fn is_durable<A: Workload>(step: &Step<A>) -> bool {
    let Some(command) = step.after.ghost().last else { return true };
    let (log, quorum) = (&step.after.ghost().log, usize::from(Quorums::majority(REPLICAS).accept));
    let disks = || (0..REPLICAS).map(|id| step.after.node(NodeId(id)).durable());
    let is_held = |slot: Slot, value: &Value<Command<A>>| {
        let has = |disk: &&Shared<Disk<A>>| {
            disk.snapshot_upto() > slot || disk.entry(slot).is_some_and(|entry| entry.value == *value)
        };
        disks().filter(has).count() >= quorum
    };
    if let Some((slot, value)) = log.slot(&command).and_then(|slot| Some((slot, log.value(slot)?))) {
        return is_held(slot, value);
    }
    // The server that answered crashed before it announced the slot. Look for the command in the slots on disk.
    disks().any(|disk| {
        let slots = (disk.log.offset()..disk.end().0).map(Slot);
        let held = slots.filter_map(|slot| Some((slot, disk.entry(slot)?.value)));
        held.into_iter().any(|(slot, value)| {
            is_command::<A>(&value, command, step.after.ghost().meaning()) && is_held(slot, &value)
        })
    })
}

fn is_command<A: Workload>(
    value: &Value<Command<A>>,
    (client, sequence): (ClientId, Sequence),
    meaning: fn(&CommandId) -> CommandId,
) -> bool {
    let Value::Command(Command::<A>::Execute { stamp, .. }) = value else { return false };
    let stamp = meaning(stamp);
    (stamp.client, stamp.sequence) == (client, sequence)
}

/// Checks that the client history is linearizable. If the check runs out of budget, that counts as a
/// violation.
fn is_linearizable<A: Workload>(step: &Step<A>) -> Result<(), Reason> {
    step.after.ghost().clients.linearizable(BUDGET).map_err(|why| {
        let answered = step.seen().into_iter().filter_map(|seen| match seen {
            Observation::Replied { id, .. } => Some(id),
            _ => None,
        });
        let legend = if why.contains("Add(") { "; an Add returns the sum before it" } else { "" };
        answered.fold(Reason::new(why + legend), |reason, id| reason.refuses(operation(id)))
    })
}
