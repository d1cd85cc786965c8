//! The properties of the node. Each function adds one; a scope lists those that it triggers.

use crate::disk::{Disk, voters};
use crate::history::{Mechanism, Rule};
use crate::start::{Model, State};
use quorate_core::paxos::Slot;
use quorate_machine::NodeId;
use quorate_spec::Claims;

/// A function that adds a property.
pub type Property = fn(&mut Claims<Model>);

pub fn agreement(claims: &mut Claims<Model>) {
    let text = "all servers execute the same entries and reach the same state, also from a snapshot";
    claims.always("ND-S1", text, |_, world| world.ghost().verdicts.on(Rule::Agreement));
}

pub fn write_order(claims: &mut Claims<Model>) {
    let text =
        "a session's writes take effect in the order in which they were sent, without gaps, and at most once";
    claims
        .always("ND-S2", text, |_, world| world.ghost().verdicts.on(Rule::WriteOrder))
        .when(|_, world| world.ghost().verdicts.was_applied(Rule::WriteOrder));
}

pub fn replies(claims: &mut Claims<Model>) {
    let text = "replies come in the order of their requests, and match the log";
    claims
        .always("ND-S3", text, |_, world| world.ghost().verdicts.on(Rule::Replies))
        .when(|_, world| world.ghost().verdicts.was_applied(Rule::Replies));
}

pub fn own_writes(claims: &mut Claims<Model>) {
    let text = "a read sees the earlier writes of its connection, and none of the later ones";
    claims
        .always("ND-S4", text, |_, world| world.ghost().verdicts.on(Rule::OwnWrites))
        .when(|_, world| world.ghost().verdicts.was_applied(Rule::OwnWrites));
}

pub fn monotonic(claims: &mut Claims<Model>) {
    let text = "a session's reads never go back, also after it moves to another server";
    claims
        .always("ND-S5", text, |_, world| world.ghost().verdicts.on(Rule::Monotonic))
        .when(|_, world| world.ghost().verdicts.was_applied(Rule::Monotonic));
}

pub fn sync(claims: &mut Claims<Model>) {
    let text = "a read after a sync sees every write that was acknowledged before the sync";
    claims
        .always("ND-S6", text, |_, world| world.ghost().verdicts.on(Rule::Sync))
        .when(|_, world| world.ghost().verdicts.was_applied(Rule::Sync));
}

pub fn watch(claims: &mut Claims<Model>) {
    let text = "a watch fires once, and its event precedes every reply that shows the change";
    claims
        .always("ND-S7", text, |_, world| world.ghost().verdicts.on(Rule::Watch))
        .when(|_, world| world.ghost().verdicts.was_applied(Rule::Watch));
}

pub fn durability(claims: &mut Claims<Model>) {
    let text = "an acknowledged write, and every entry before it, stays on the disks of a quorum";
    claims
        .always("ND-S8", text, is_on_a_quorum)
        .when(|_, world| world.ghost().connections.acknowledged.0 > 0);
}

pub fn lease(claims: &mut Claims<Model>) {
    let text = "a server closes a connection before its session expires on any server";
    claims
        .always("ND-S9", text, no_expired_session_is_connected)
        .when(|_, world| !world.ghost().expired.is_empty());
}

pub(crate) fn checkpoint(claims: &mut Claims<Model>) {
    let text = "deleting everything before a checkpoint loses no promise, vote or entry";
    claims
        .always("ND-S10", text, |model, world| {
            disks(model, world).try_for_each(|(id, disk)| {
                disk.lacks_nothing().map_err(|fault| format!("the disk of server {id}: {fault}"))
            })
        })
        .when(|model, world| disks(model, world).any(|(_, disk)| disk.has_checkpoint()));
}

pub(crate) fn close(claims: &mut Claims<Model>) {
    let text = "the reply to a close comes after the session's last ephemeral node is gone";
    claims
        .always("ND-S11", text, |_, world| world.ghost().verdicts.on(Rule::Close))
        .when(|_, world| world.ghost().verdicts.was_applied(Rule::Close));
}

pub(crate) fn answered(claims: &mut Claims<Model>) {
    let text = "if no message is lost, every request is answered without a timer";
    claims.at_end("ND-L1", text, |_, world| world.ghost().connections.is_all_answered()).because(|run| {
        let (on, xid) = run.last.ghost().connections.unanswered()?;
        Some(format!(
            "no further step is possible, and request {xid} of {} has no reply",
            run.model.name_of(on.client)
        ))
    });
}

pub(crate) fn reaches_batch(claims: &mut Claims<Model>) {
    let text = "pipelined writes share a batch";
    claims
        .sometimes("ND-R1", text, |_, world| has_exercised(world, &[Mechanism::Pipeline, Mechanism::Batch]));
}

pub(crate) fn reaches_hole(claims: &mut Claims<Model>) {
    claims.sometimes(
        "ND-R2",
        "every write is answered although a new leader found a hole in the log",
        |_, world| {
            let connections = &world.ghost().connections;
            has_exercised(world, &[Mechanism::Hole]) && connections.is_all_answered()
        },
    );
}

pub fn reaches_resume(claims: &mut Claims<Model>) {
    let text = "a session moves to another connection";
    claims.sometimes("ND-R3", text, |_, world| has_exercised(world, &[Mechanism::Resume]));
}

pub(crate) fn reaches_restart_from_checkpoint(claims: &mut Claims<Model>) {
    claims.sometimes(
        "ND-R4",
        "a server has restarted, and has entries behind its checkpoint",
        |model, world| {
            disks(model, world).any(|(_, disk)| disk.kept.starts() > 1 && disk.has_entry_beyond_snapshot())
        },
    );
}

pub fn reaches_install(claims: &mut Claims<Model>) {
    let text = "a server installs a peer's snapshot";
    claims.sometimes("ND-R5", text, |_, world| has_exercised(world, &[Mechanism::Install]));
}

pub(crate) fn reaches_sweep(claims: &mut Claims<Model>) {
    let text = "a session ends over several entries, and the leader changes";
    claims
        .sometimes("ND-R6", text, |_, world| has_exercised(world, &[Mechanism::Sweep, Mechanism::Failover]));
}

fn has_exercised(world: &State, mechanisms: &[Mechanism]) -> bool {
    mechanisms.iter().all(|mechanism| world.ghost().verdicts.has_exercised(*mechanism))
}

fn disks<'w>(model: &Model, world: &'w State) -> impl Iterator<Item = (NodeId, &'w Disk)> + use<'w> {
    (0..model.config.servers).map(NodeId).map(|id| (id, &world.node(id).durable().0))
}

/// The quorum is one of the configuration that decided the slot. A disk that was lost since then counts.
fn is_on_a_quorum(model: &Model, world: &State) -> Result<(), String> {
    let history = world.ghost();
    let config = &model.config.server.nodes[0].log;
    let first = disks(model, world).map(|(_, disk)| disk.kept.log().snapshot_upto().0).min().unwrap_or(0);
    for slot in (first..history.connections.acknowledged.0).map(Slot) {
        let holds = |(server, named): &(NodeId, u8)| {
            let disk = &world.node(*server).durable().0;
            disk.number() != *named
                || slot < disk.kept.log().snapshot_upto()
                || disk.kept.log().log.get(slot.0).map(|(_, value)| value) == history.log.value(slot)
        };
        let (holders, quorum) = match history.changes.as_ref().map(|changes| changes.deciding(slot.0)) {
            Some(it) => (voters(it).filter(holds).count(), voters(it).count() as u16 / 2 + 1),
            None => {
                ((0..config.replicas).map(|id| (NodeId(id), 0)).filter(holds).count(), config.quorums.accept)
            }
        };
        if holders < quorum.into() {
            return Err(format!("expected slot {slot} on {quorum} disks, found it on {holders}"));
        }
    }
    Ok(())
}

fn no_expired_session_is_connected(model: &Model, world: &State) -> Result<(), String> {
    let history = world.ghost();
    match history.connections.open().find(|(_, session)| history.expired.contains(session)) {
        Some((on, session)) => Err(format!(
            "the leader has expired session {} of {} for lack of heartbeats, but {} has not timed it out, and \
             keeps the client's connection open",
            session.0,
            model.name_of(on.client),
            history.connections.server(on).map_or_else(String::new, |server| model.name_of(server))
        )),
        None => Ok(()),
    }
}
