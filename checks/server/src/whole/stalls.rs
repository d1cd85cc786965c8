//! A leader whose disk stalls hands over, and one whose disk has caught up stays.
//!
//! The rule sends `TimeoutNow` ahead of the disk's barriers. Random runs stall one disk at a time, so that the models'
//! claims see that happen. Three continuations of a settled cluster test when the rule must apply, when it must not,
//! and what the leader announces.

use quorate::world::{Event, Member, Observation, Step};
use quorate_checks_node::client::{Action, Client};
use quorate_checks_node::history::{History, Party};
use quorate_checks_node::members::recovery::{ELECTION_TICKS, Lasting, TICKS};
use quorate_checks_node::random::FOUNDERS;
use quorate_checks_node::server::Server;
use quorate_checks_node::sessions::on_settled_cluster;
use quorate_checks_node::start::{Model, State};
use quorate_core::node::{Body, Message, Node, Timer, Write, inspect};
use quorate_core::paxos::{self, ReplicaRole, TimerKind};
use quorate_machine::{NodeId, cluster::Cluster};
use quorate_spec::Claims;
use std::ops::Range;

const ELECTION: Timer = Timer::Log(TimerKind::Election);

/// In each period of this many requests, one disk stalls during [`STALL`].
const PERIOD: u16 = 40;
const STALL: Range<u16> = 4..34;

/// The server whose disk does not sync now. It is the leader, but in every fourth period the founders take turns.
pub(super) fn stalled(world: &State) -> Option<NodeId> {
    let requests = world.left().next_request;
    if !STALL.contains(&(requests % PERIOD)) {
        return None;
    }

    let period = requests / PERIOD;
    if period % 4 == 3 {
        return Some(NodeId(period % FOUNDERS));
    }

    let leaders = (0..FOUNDERS).filter_map(|server| node(world, NodeId(server))).filter(|node| leads(node));
    leaders.max_by_key(|leader| leader.replica().promised()).map(Node::id)
}

/// Whether the server leads, and its disk lacks an entry that the others have chosen.
pub(super) fn leads_behind_its_disk(world: &State, server: NodeId) -> bool {
    node(world, server).is_some_and(|node| leads(node) && lacks(world, server, node.replica().chosen()))
}

/// Lets a write overtake the votes that end a leader's trial, so that it is in flight when the leader hands over.
pub(super) fn weight_during_trial(world: &State, event: &Event<Party>, usual: usize) -> usize {
    let is_in_trial = || stalled(world).is_some_and(|server| awaits_noop(world, server));
    match event {
        Event::Request { request: Member::Client(Action::Write), .. } if is_in_trial() => usual * 100,
        Event::Deliver(sent) if is_vote(&sent.message) && is_in_trial() => usual.div_ceil(100),
        // A leader does not hand over to followers that take many ticks.
        Event::Timer { .. } if is_in_trial() => usual.div_ceil(20),
        Event::Timer { node, kind: Member::Server(ELECTION) } if leads_behind_its_disk(world, *node) => {
            usual * 4
        }
        _ => usual,
    }
}

fn is_vote(message: &Message) -> bool {
    matches!(message.paxos(), Some((_, paxos::Message::Accepted { .. })))
}

/// Whether the server's newest proposal is an open no-op, by which it tests its followers.
fn awaits_noop(world: &State, server: NodeId) -> bool {
    let Some(replica) = node(world, server).map(Node::replica) else { return false };
    let newest_vote = world.node(server).unsynced().iter().rev().find_map(|write| match write {
        Member::Server(Write::Log(paxos::Write::Accept { first, values, .. })) => Some((*first, values)),
        _ => None,
    });

    leads_behind_its_disk(world, server)
        && newest_vote.is_some_and(|(first, values)| {
            first >= replica.chosen() && matches!(values[..], [paxos::Value::Noop])
        })
}

pub(super) fn claims(claims: &mut Claims<Model>) {
    let text =
        "a leader hands over without a request only while its disk lacks an entry that was chosen earlier";
    claims.every_step("ND-S96", text, lacks_an_entry).on(|step| yielding_leader(step).is_some());

    let text = "a leader that hands over with proposals in flight does not announce them as chosen";
    claims
        .every_step("ND-S97", text, keeps_open_slots)
        .on(|step| yields_with_open_slots(step) || continues(step));

    let text =
        "on one continuation: a leader whose disk hangs is replaced, even if that disk has filled the window";
    claims
        .always_step("ND-L13", text, |model, before, event, after| {
            if is_due(model, before, event, after) { on_settled_cluster(model, after, hang) } else { Ok(()) }
        })
        .when_step(is_due);

    let text =
        "on one continuation: a leader whose disk catches up before the followers are tested keeps leading";
    claims
        .always_step("ND-L14", text, |model, before, event, after| {
            if is_due(model, before, event, after) {
                on_settled_cluster(model, after, catch_up)
            } else {
                Ok(())
            }
        })
        .when_step(is_due);
}

fn is_due(_: &Model, _: &State, event: &Event<Party>, _: &State) -> bool {
    matches!(event, Event::Request { id, .. } if id.0 % 64 == 1)
}

fn node(world: &State, server: NodeId) -> Option<&Node> {
    match world.machine(server)? {
        Member::Server(server) => Some(server.node()),
        Member::Client(_) => None,
    }
}

fn leads(node: &Node) -> bool {
    node.replica().standing() == ReplicaRole::Leader
}

/// Whether the server's vote for a slot before `upto` is not synced.
fn lacks(world: &State, server: NodeId, upto: paxos::Slot) -> bool {
    let is_earlier_vote = |write: &Member<Write, ()>| matches!(write, Member::Server(Write::Log(paxos::Write::Accept { first, .. })) if *first < upto);
    world.node(server).unsynced().iter().any(is_earlier_vote)
}

/// The leader that sends `TimeoutNow` and steps down in this step. In a requested transfer it leads on, until its
/// successor campaigns or its configuration ends.
fn yielding_leader<'s>(step: &Step<'s, Party, History>) -> Option<&'s Node> {
    let (Event::Deliver(sent) | Event::Duplicate(sent)) = step.event else { return None };
    let before = node(step.before, sent.to).filter(|node| leads(node))?;
    let after = node(step.after, sent.to).filter(|node| !leads(node))?;

    let is_timeout_now = |seen: &Observation<Party>| match seen {
        Observation::Sent { message, .. } => {
            matches!(message.paxos(), Some((_, paxos::Message::TimeoutNow { .. })))
        }
        _ => false,
    };
    let is_same_configuration = before.progress().configuration == after.progress().configuration;
    (is_same_configuration && step.seen().iter().any(is_timeout_now)).then_some(after)
}

/// The last chosen slot may be the no-op that tests the followers.
fn lacks_an_entry(step: &Step<Party, History>) -> Result<(), String> {
    let Some(leader) = yielding_leader(step) else { return Ok(()) };
    if lacks(step.after, leader.id(), paxos::Slot(leader.replica().chosen().0 - 1)) {
        return Ok(());
    }
    Err(format!("server {} hands over, although its disk has caught up", leader.id()))
}

fn continues(step: &Step<Party, History>) -> bool {
    is_due(step.model, step.before, step.event, step.after)
}

/// A run has few such hand-overs, so a continuation adds one.
fn keeps_open_slots(step: &Step<Party, History>) -> Result<(), String> {
    announces_only_chosen(step)?;
    if continues(step) { on_settled_cluster(step.model, step.after, yield_in_flight) } else { Ok(()) }
}

fn yields_with_open_slots(step: &Step<Party, History>) -> bool {
    yielding_leader(step).is_some_and(|leader| {
        let proposed = node(step.before, leader.id()).and_then(|before| before.replica().proposed());
        proposed.is_some_and(|(_, next)| next > leader.replica().chosen())
    })
}

/// A follower would execute such a slot, and confirm a write that the next leader can overwrite.
fn announces_only_chosen(step: &Step<Party, History>) -> Result<(), String> {
    let Some(leader) = yielding_leader(step) else { return Ok(()) };
    let known = leader.replica().chosen();

    for seen in step.seen() {
        if let Observation::Sent { message, .. } = seen
            && let Some((_, paxos::Message::Commit { chosen, .. })) = message.paxos()
            && *chosen > known
        {
            return Err(format!(
                "server {} announces {chosen} slots, but only {known} are chosen",
                leader.id()
            ));
        }
    }
    Ok(())
}

/// The leader and one of its followers, if the followers are a quorum by themselves.
fn leader_and_follower(cluster: &Cluster<Server>) -> Option<(u16, NodeId)> {
    let nodes = || cluster.nodes().map(|server| cluster.machine(server).node());
    let leader = nodes().filter(|node| inspect::leadership(node).is_some()).max_by_key(|node| node.zxid())?;

    let follows = |node: &&Node| {
        node.id() != leader.id() && node.progress().votes && node.is_ready() && node.zxid() == leader.zxid()
    };
    let followers = Vec::from_iter(nodes().filter(follows).map(Node::id));
    let quorum = usize::from(leader.replica().config().quorums.accept);
    followers.first().filter(|_| followers.len() >= quorum).map(|follower| (leader.id().0, *follower))
}

fn hang(cluster: &mut Cluster<Server>) -> Result<(), String> {
    let Some((leader, follower)) = leader_and_follower(cluster) else { return Ok(()) };
    let lasting = Lasting { hung: Some(leader), deaf: Vec::new() };
    cluster.sync_at_once = false;

    let window = cluster.machine(leader).node().replica().config().window as u16;
    for attempt in 0..window {
        lasting.reply_to(cluster, follower, attempt, Action::Write);
    }

    for now in 0..TICKS {
        lasting.tick(cluster, now % ELECTION_TICKS);
        if !leads(cluster.machine(leader).node())
            && let Some(Body::Written(_)) = lasting.reply_to(cluster, follower, window + now, Action::Write)
        {
            return Ok(());
        }
    }
    Err(format!(
        "no write succeeds within {TICKS} ticks after the disk of the leader, server {leader}, hangs"
    ))
}

/// Hangs the leader's disk, until the leader has proposed the no-op of its trial.
fn begin_trial(cluster: &mut Cluster<Server>, leader: u16, follower: NodeId) {
    let lasting = Lasting { hung: Some(leader), deaf: Vec::new() };
    cluster.sync_at_once = false;
    lasting.reply_to(cluster, follower, 0, Action::Write);

    // The first period makes the write due, and the second ends with the no-op.
    for _ in 0..2 {
        cluster.timer(leader, Timer::Log(TimerKind::Heartbeat));
        lasting.settle(cluster);
        cluster.timer(leader, ELECTION);
    }
}

/// The leader proposes a new session just before the votes for its no-op arrive. No disk syncs that proposal.
fn yield_in_flight(cluster: &mut Cluster<Server>) -> Result<(), String> {
    let Some((leader, follower)) = leader_and_follower(cluster) else { return Ok(()) };
    begin_trial(cluster, leader, follower);

    cluster.deliver_where(|(_, to, _)| to.0 != leader);
    for server in cluster.nodes().filter(|server| *server != leader) {
        if cluster.is_up(server) && cluster.unsynced(server) > 0 {
            cluster.sync(server, cluster.unsynced(server));
        }
    }

    let client = NodeId(200);
    if let Some((to, message)) = Client::new(client, 0).act(Action::Connect(NodeId(leader))) {
        cluster.deliver((client, to, message));
    }
    cluster.deliver_all();

    let chosen = |server: u16| cluster.machine(server).node().replica().chosen();
    match cluster.nodes().find(|server| cluster.is_up(*server) && chosen(*server) > chosen(leader)) {
        Some(server) => {
            Err(format!("server {server} executes a slot that was open when server {leader} handed over"))
        }
        None => Ok(()),
    }
}

fn catch_up(cluster: &mut Cluster<Server>) -> Result<(), String> {
    let Some((leader, follower)) = leader_and_follower(cluster) else { return Ok(()) };
    let ballot = cluster.machine(leader).node().replica().promised();
    begin_trial(cluster, leader, follower);

    cluster.sync(leader, cluster.unsynced(leader));
    Lasting::default().settle(cluster);

    let node = cluster.machine(leader).node();
    if leads(node) && node.replica().promised() == ballot {
        return Ok(());
    }
    Err(format!("server {leader} stops leading, although its disk has caught up"))
}
