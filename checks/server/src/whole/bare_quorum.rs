//! ND-L12: a bare majority elects a leader and grants a free lock, while the other servers stay down or deaf.
//!
//! A voter counts towards that majority only with the disk that its configuration names. So one that has lost its disk
//! counts again once a stop entry names the new disk, and no earlier.

use quorate::world::Event;
use quorate_checks_node::client::locker::{LockAction, Locker, Plan, Stage};
use quorate_checks_node::disk::voters;
use quorate_checks_node::history::Party;
use quorate_checks_node::members::recovery::{ELECTION_TICKS, Lasting, TICKS, copy, newest_known};
use quorate_checks_node::server::Server;
use quorate_checks_node::start::{Model, State};
use quorate_core::lock::client::Timer;
use quorate_core::node::{Membership, Request};
use quorate_machine::{NodeId, cluster::Cluster};
use quorate_model_checks::ending::Healing;
use quorate_spec::Claims;

/// Above the ids of a world's clients.
const CLIENT: NodeId = NodeId(300);

/// No client of a world queues here, so this lock is free.
const FOLDER: &str = "/";

/// The ticks after which the client gives up on a handshake.
const HANDSHAKE_TICKS: u16 = 6;

pub(super) fn grants_a_lock(claims: &mut Claims<Model>) {
    let text = "on one continuation: a bare majority of the voters' disks elects a leader and grants a free lock, while the other servers stay down or deaf";
    claims
        .always_step("ND-L12", text, |model, _, event, after| match healing(event, after) {
            Some(healing) => end_with(model, after, &healing),
            None => Ok(()),
        })
        .when_step(|_, _, event, after| healing(event, after).is_some());
}

/// A random run has no end, so every sixteenth request begins one, if a majority has kept its disks.
fn healing(event: &Event<Party>, world: &State) -> Option<Healing> {
    let Event::Request { id, .. } = event else { return None };
    if id.0 % 16 != 7 {
        return None;
    }

    let membership = world.ghost().changes().newest();
    Healing::draw(voting_disks(world, membership).collect(), majority(membership), true, id.0)
}

fn voting_disks(world: &State, membership: &Membership) -> impl Iterator<Item = NodeId> {
    voters(membership)
        .filter(|(server, disk)| world.node(*server).disks_lost() == *disk)
        .map(|(server, _)| server)
}

fn majority(membership: &Membership) -> usize {
    voters(membership).count() / 2 + 1
}

fn end_with(model: &Model, world: &State, healing: &Healing) -> Result<(), String> {
    let mut cluster = copy(model, world);
    let lasting = part_with_the_others(&mut cluster, healing);
    let mut locker = Locker::in_folder(FOLDER, CLIENT, healing.quorum.clone(), u32::MAX, Plan::Manual);

    for now in 0..2 * TICKS {
        locker.act(LockAction::Acquire);
        locker.act(LockAction::Fire(Timer::Ping));
        if now % HANDSHAKE_TICKS == HANDSHAKE_TICKS - 1 {
            locker.act(LockAction::Fire(Timer::Welcome));
        }
        locker.act(LockAction::Fire(Timer::Connect));

        converse(&mut cluster, &lasting, &mut locker);
        if let Stage::Holding(_) = locker.stage {
            return Ok(());
        }
        lasting.tick(&mut cluster, now % ELECTION_TICKS);
    }

    // A change of the members may have been in progress, so that the healed servers are no majority of the
    // configuration that they have reached.
    let reached = newest_known(world, healing.quorum.iter().map(|server| cluster.machine(server.0).node()));
    let healed = voting_disks(world, reached).filter(|server| healing.quorum.contains(server));
    if healed.count() < majority(reached) {
        return Ok(());
    }

    let standings = Vec::from_iter(healing.quorum.iter().map(|server| standing(&cluster, *server)));
    Err(format!("{healing}, a client gets no free lock in {} ticks: {}", 2 * TICKS, standings.join("; ")))
}

fn standing(cluster: &Cluster<Server>, server: NodeId) -> String {
    let node = cluster.machine(server.0).node();
    let (role, slot) = (node.replica().standing(), node.replica().chosen());
    format!("server {server} is {role:?} in configuration {}, at slot {slot}", node.progress().configuration)
}

/// The peers of a server that is down see its connections close. A deaf server looks healthy.
fn part_with_the_others(cluster: &mut Cluster<Server>, healing: &Healing) -> Lasting {
    let others = Vec::from_iter(cluster.nodes().filter(|server| !healing.quorum.contains(&NodeId(*server))));
    if healing.are_others_deaf {
        return Lasting { deaf: others, hung: None };
    }

    for other in others {
        cluster.crash(other, 0);
        for server in &healing.quorum {
            cluster.ask(server.0, Request::PeerFormat(NodeId(other), None));
        }
    }
    Lasting::default()
}

/// Exchanges messages between the client and the servers, until neither side has one.
fn converse(cluster: &mut Cluster<Server>, lasting: &Lasting, locker: &mut Locker) {
    loop {
        for (server, _, message) in cluster.sent.drain(..).filter(|(_, to, _)| *to == CLIENT) {
            locker.receive(server, message);
        }
        if locker.outbox.is_empty() {
            return;
        }

        for (server, message) in locker.outbox.drain(..) {
            cluster.deliver((CLIENT, server, message));
        }
        lasting.settle(cluster);
    }
}
