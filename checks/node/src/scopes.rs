//! The scopes that are searched completely.
//!
//! Unless a scope says otherwise, it has three voters, and any message may be lost, repeated or overtaken. A session's timeout is four
//! ticks, the least that a node accepts: its lease ends at the third tick, and the leader expires it at the fifth.

use crate::client::Action::{self, Close, Connect, Create, Ping, Read, Sync, Watch, Write};
use crate::property::{
    Property, agreement, answered, checkpoint, close, durability, lease, monotonic, own_writes,
    reaches_batch, reaches_hole, reaches_install, reaches_restart_from_checkpoint, reaches_resume,
    reaches_sweep, replies, sync, watch, write_order,
};
use crate::server::Setup;
use crate::start::{self, Bounds, Model, Script, with_bounded_drift};
use quorate::world::{Member, Role};
use quorate_core::node::{Config, Timer};
use quorate_core::paxos::{self, TimerKind};
use quorate_machine::NodeId;
use quorate_spec::Tier::{self, Deep, Full, Quick};

/// A scope with its properties.
pub struct Checked {
    /// A sentence that describes it.
    pub says: &'static str,
    /// Its world.
    pub model: Model,
}

impl Checked {
    /// Its bounds, as text.
    pub fn bounds(&self) -> String {
        let scope = &self.model;
        let Setup { nodes, wiring, .. } = &scope.config.server;
        let log = &nodes[0].log;

        // The world counts clients as replicas, and does not see the requests in their scripts.
        let mut text = scope
            .to_string()
            .replacen(" replicas", " processes (servers and clients)", 1)
            .replace(", no requests", "")
            .replace("Server(Tick) fires", "clock ticks")
            .replace(", no cuts", ", no link is cut")
            .replace("connections, 0 cut", "client connections that never break");
        text += &format!("; voters: {}, observers: {}, server 0 is elected", log.replicas, log.observers);
        text.extend((!wiring.has_heartbeats).then_some(", nodes send no heartbeats"));
        if nodes[0].audit_nonce.is_none() {
            text += ", no audit of disks";
        } else if !wiring.repeats_statements {
            text += ", disks are audited only after a start";
        }
        text.extend(wiring.dead_link.map(|[one, other]| format!(", no link between {one} and {other}")));
        text.extend(
            nodes
                .iter()
                .position(|node| node.log.reads == 0)
                .map(|id| format!(", {id} confirms no heartbeat")),
        );
        text
    }
}

pub type Tiered = (Tier, fn() -> Checked);

/// Every scope of the lock service whose properties hold, with its tier.
pub const TIERED: &[Tiered] = &[
    (Quick, || pipeline("pipeline", 0)),
    (Full, || pipeline("pipeline-retry", 1)),
    (Full, failover),
    (Deep, confirmed_failover),
    (Quick, moved),
    (Quick, moved_multi),
    (Quick, reread),
    (Quick, || synced("sync", 1, 1)),
    (Full, || synced("sync-voters", 3, 0)),
    (Quick, deposed),
    (Quick, answers),
    (Quick, neighbours),
    (Quick, silent),
    (Full, || drift("drift", &[Ping], 7)),
    (Full, || drift_of("drift-long", unaudited(settings(1, 1)), &[Ping, Ping], 9)),
    (Full, handshake),
    (Quick, last_moment),
    (Quick, || isolated("isolated", &[], 4)),
    (Full, || isolated("isolated-ping", &[Ping], 5)),
    (Quick, crash),
    (Full, audited_crash),
    (Full, deletion),
    (Full, audited_deletion),
    (Quick, install),
    (Full, || compaction("compaction", unaudited(settings(1, 1)), |scope| scope)),
    (Quick, || compaction("compaction-audited", settings(1, 1), |scope| scope.lossy(1, 0))),
    (Quick, sweep),
];

/// Server 0 leads when a scope begins.
pub const LEADER: NodeId = NodeId(0);
/// Server 1 never leads.
pub const FOLLOWER: NodeId = NodeId(1);
/// Server 2 campaigns, in scopes that have an election.
pub const CANDIDATE: NodeId = NodeId(2);

pub fn role(server: NodeId) -> Role {
    let name = match server {
        LEADER => "first leader",
        CANDIDATE => "candidate",
        _ => "follower",
    };
    Role { name, ..Role::SERVER }
}

/// Settings without the optional mechanisms of Paxos, which has its own checks for them. The audit is on, as in a server, so the
/// cluster reaches the newest format.
pub fn settings(voters: u16, observers: u16) -> Vec<Config> {
    let mut config = Config::new(voters);
    let bare = paxos::Config::bare(voters, 4);
    config.log = paxos::Config { commit_messages: true, queue: 4, reads: 4, observers, ..bare };
    (config.tick_ms, config.min_session_ms, config.max_session_ms) = (1, 4, 4);
    (config.limits.sweep, config.capture_chunks) = (1, 2);
    config.audit_nonce = Some(0);
    config.peer_wait_ticks = 0;
    vec![config; usize::from(voters + observers)]
}

/// Turns the audit off, as it is in the library's default settings. The cluster then stays in format 0.
pub fn unaudited(mut nodes: Vec<Config>) -> Vec<Config> {
    for config in &mut nodes {
        config.audit_nonce = None;
    }
    nodes
}

/// Servers exchange audit statements only after a start. The periodic statements would multiply the states.
pub fn with_quiet_audit(mut scope: Bounds) -> Bounds {
    scope.config.server.wiring.repeats_statements = false;
    scope
}

/// Makes a server take a snapshot after every entry.
pub fn snapshotting(mut nodes: Vec<Config>, server: NodeId) -> Vec<Config> {
    let config = &mut nodes[usize::from(server.0)];
    (config.snapshot_bytes, config.snapshot_percent) = (1, 0);
    nodes
}

/// Makes the candidate confirm no heartbeat once it leads, so that it sends no probes.
pub fn without_confirmations(mut nodes: Vec<Config>) -> Vec<Config> {
    nodes[usize::from(CANDIDATE.0)].log.reads = 0;
    nodes
}

/// A client that has a session at this server when the scope begins.
pub fn at(server: NodeId, within: &[Action]) -> Script<'_> {
    const CONNECT: [[Action; 1]; 3] = [[Connect(LEADER)], [Connect(FOLLOWER)], [Connect(CANDIDATE)]];
    Script { before: &CONNECT[usize::from(server.0)], within, shares_session: false }
}

/// A client that has the session of the one before it, and no connection.
fn resuming(within: &[Action]) -> Script<'_> {
    Script { before: &[], within, shares_session: true }
}

pub fn scope(name: &'static str, nodes: Vec<Config>, scripts: &[Script]) -> Bounds {
    with_quiet_audit(with_roles(start::scope(name, nodes, scripts)))
}

pub fn with_roles(scope: Bounds) -> Bounds {
    scope.roles(|members, id| {
        let role = if id.0 < members.servers { role(id) } else { Role::CLIENT };
        Role { crashes: members.server.crashing.contains(&id), ..role }
    })
}

/// The first leader and the candidate exchange no messages. Each has a quorum with the follower.
pub fn chain(mut scope: Bounds) -> Bounds {
    scope.config.server.wiring.dead_link = Some([LEADER, CANDIDATE]);
    scope
}

pub fn with_election(scope: Bounds) -> Bounds {
    scope.timer_of(role(CANDIDATE), Member::Server(Timer::Log(TimerKind::Election)), 1)
}

pub fn with_ticks(scope: Bounds, ticks: &[(NodeId, u8)]) -> Bounds {
    let tick = Member::Server(Timer::Tick);
    ticks.iter().fold(scope, |scope, (server, times)| scope.timer_of(role(*server), tick, *times))
}

/// One of these servers crashes, and its disk is slow until then.
pub(crate) fn with_crash(mut scope: Bounds, servers: &[NodeId]) -> Bounds {
    (scope.config.server.crashing, scope.foretold) = (servers.to_vec(), true);
    scope.slow_disk().crashes(1)
}

pub fn checked(scope: Bounds, says: &'static str, properties: &[Property]) -> Checked {
    let model = properties.iter().fold(scope.claim(agreement), |model, add| model.claim(*add));
    Checked { says, model }
}

/// A window of three commands, and a batch of two. At a tick the follower forwards its commands again. Four
/// writes are the fewest that overflow the window.
pub fn pipeline(name: &'static str, ticks: u8) -> Checked {
    let mut nodes = settings(3, 0);
    nodes.iter_mut().for_each(|config| (config.window, config.retry_ticks, config.log.batch) = (3, 1, 2));
    let script = [Watch, Write, Write, Read, Write, Write, Read];
    checked(
        with_ticks(chain(scope(name, nodes, &[at(FOLLOWER, &script)])), &[(FOLLOWER, ticks)]),
        "a client of a follower watches the register, and pipelines four writes and two reads",
        &[write_order, replies, own_writes, monotonic, watch, durability, reaches_batch],
    )
}

/// The new leader may find the second write without the first. Two writes are the fewest that leave such a
/// hole.
pub fn failover() -> Checked {
    failover_of("failover", without_confirmations(settings(3, 0)))
}

/// As [`failover`], with the heartbeats of the new term.
fn confirmed_failover() -> Checked {
    failover_of("failover-confirmed", settings(3, 0))
}

fn failover_of(name: &'static str, nodes: Vec<Config>) -> Checked {
    checked(
        with_election(chain(scope(name, nodes, &[at(FOLLOWER, &[Write, Write])]))),
        "a client of a follower pipelines two writes, and the leader changes at any moment",
        &[write_order, replies, durability, reaches_hole],
    )
}

/// The old connection may still write while the new one is opened. Three voters put both connections on
/// followers.
pub fn moved() -> Checked {
    checked(
        scope("moved", settings(3, 0), &[at(CANDIDATE, &[Write]), resuming(&[Connect(FOLLOWER), Read])]),
        "a client writes at one follower, and resumes its session at the other to read",
        &[write_order, replies, monotonic, durability, reaches_resume],
    )
}

/// As [`moved`], with both kinds of write.
fn moved_multi() -> Checked {
    let scripts = [at(FOLLOWER, &[Create, Write]), resuming(&[Connect(LEADER), Create])];
    checked(
        scope("moved-multi", settings(1, 1), &scripts),
        "a client sends a multi and a write to an observer, and resumes its session at the leader for another multi",
        &[write_order, replies, reaches_resume],
    )
}

/// The session has only read what its new server may lack. An observer is the cheapest server that can lag.
pub fn reread() -> Checked {
    let scripts = [at(LEADER, &[Write]), at(LEADER, &[Read]), resuming(&[Connect(FOLLOWER), Read])];
    checked(
        scope("reread", settings(1, 1), &scripts),
        "a client reads another's write at the leader, and resumes its session at an observer to read again",
        &[write_order, replies, monotonic, durability, reaches_resume],
    )
}

/// A heartbeat from before the sync may be in flight. One tick sends it, and one write makes it stale.
pub fn synced(name: &'static str, voters: u16, observers: u16) -> Checked {
    let scripts = [at(LEADER, &[Write]), at(FOLLOWER, &[Sync, Read])];
    checked(
        with_ticks(scope(name, settings(voters, observers), &scripts), &[(FOLLOWER, 1)]),
        "one client writes at the leader, and another syncs and reads at another server",
        &[write_order, replies, sync, durability],
    )
}

/// The first leader never hears from its successor. That takes three voters, and one write makes its state
/// stale.
pub fn deposed() -> Checked {
    let writer = Script { before: &[Connect(CANDIDATE), Write], within: &[Write], ..Script::default() };
    let scripts = [writer, at(LEADER, &[Sync, Read])];
    checked(
        with_election(chain(scope("deposed", settings(3, 0), &scripts))),
        "a client syncs and reads at the first leader, while another writes at its successor",
        &[write_order, replies, sync, durability],
    )
}

/// Every message arrives once, in any order. Without losses, each request must be answered in the end.
pub fn answers() -> Checked {
    checked(
        chain(scope("answers", settings(3, 0), &[at(FOLLOWER, &[Write, Sync, Read, Sync, Close])]))
            .lossy(0, 0),
        "a client of a follower writes, syncs, reads and closes, and no message is lost",
        &[write_order, replies, own_writes, monotonic, close, answered],
    )
}

/// The sessions share their server's heartbeats and its window of commands. Links keep their order, because the leader drops a
/// command that overtakes another, and only a tick repeats it.
fn neighbours() -> Checked {
    let scripts = [at(FOLLOWER, &[Ping, Close]), at(FOLLOWER, &[Sync, Write, Sync, Read])];
    checked(
        scope("neighbours", settings(1, 1), &scripts).fifo(0),
        "one client of an observer pings and closes, while another pipelines a write between two syncs",
        &[replies, answered],
    )
}

/// One voter and an observer: the fewest nodes of which one can lose touch with its leader. The observer ticks twice less than the leader.
fn observed(name: &'static str, scripts: &[Script], leader_ticks: u8) -> Bounds {
    with_ticks(scope(name, settings(1, 1), scripts), &[(LEADER, leader_ticks), (FOLLOWER, leader_ticks - 2)])
}

/// The lease from the handshake, and one renewal. Six ticks outlast the timeout.
pub fn silent() -> Checked {
    checked(
        with_bounded_drift(observed("silent", &[at(FOLLOWER, &[])], 6)),
        "the client of an observer is silent until its session expires, and the clocks drift within their bound",
        &[lease],
    )
}

/// As [`silent`], without the assumption about clocks. The lease is refuted.
pub fn paused() -> Checked {
    checked(
        observed("paused", &[at(FOLLOWER, &[])], 6),
        "the server of a silent client may pause: then the client stays connected after its session has expired",
        &[lease],
    )
}

/// Renewals of the lease, which may be late or out of order. The leader's ticks must outlast a renewed
/// timeout.
pub fn drift(name: &'static str, pings: &[Action], leader_ticks: u8) -> Checked {
    drift_of(name, settings(1, 1), pings, leader_ticks)
}

fn drift_of(name: &'static str, nodes: Vec<Config>, pings: &[Action], leader_ticks: u8) -> Checked {
    let ticks = [(LEADER, leader_ticks), (FOLLOWER, leader_ticks - 2)];
    checked(
        with_bounded_drift(with_ticks(scope(name, nodes, &[at(FOLLOWER, pings)]), &ticks)),
        "the client of an observer pings before its session expires, and the clocks drift within their bound",
        &[lease],
    )
}

/// The first lease counts from the proposal of the handshake, whose answer may be late. Six ticks outlast the
/// timeout.
pub fn handshake() -> Checked {
    checked(
        with_bounded_drift(observed("handshake", &[at(LEADER, &[]), resuming(&[Connect(FOLLOWER)])], 6)),
        "a client resumes its session at an observer, and the session expires",
        &[lease, reaches_resume],
    )
}

/// With two voters, the leader may propose the expiry while the entry that resumes the session is not yet chosen.
pub fn last_moment() -> Checked {
    let scope = scope("last-moment", settings(2, 0), &[at(LEADER, &[]), resuming(&[Connect(FOLLOWER)])]);
    checked(
        with_bounded_drift(with_ticks(scope, &[(LEADER, 6)])),
        "a client resumes its session at a follower while the leader is about to expire it",
        &[lease, reaches_resume],
    )
}

/// The first leader may renew the lease only while the follower has promised nothing higher. The successor
/// needs five ticks to expire the session.
pub fn isolated(name: &'static str, pings: &[Action], leader_ticks: u8) -> Checked {
    let scope =
        with_election(chain(scope(name, without_confirmations(settings(3, 0)), &[at(LEADER, pings)])));
    checked(
        with_bounded_drift(with_ticks(scope, &[(LEADER, leader_ticks), (CANDIDATE, 5)])),
        "a leader with a client is cut off from its successor, which expires the session",
        &[lease],
    )
}

/// Replies leave ahead of the barriers of Paxos. One write and one crash show a reply that left too early.
pub fn crash() -> Checked {
    crash_in(scope("crash", unaudited(settings(3, 0)), &[at(FOLLOWER, &[Write, Read])]))
}

/// As [`crash`], with the audit. Only one message is repeated, because each copy of an audit statement gets a reply of its own.
fn audited_crash() -> Checked {
    crash_in(scope("crash-audited", settings(3, 0), &[at(FOLLOWER, &[Write, Read])]).lossy(0, 1))
}

fn crash_in(scope: Bounds) -> Checked {
    checked(
        with_crash(chain(scope), &[LEADER, FOLLOWER]),
        "a client writes, and its server or the leader crashes before its disk has everything",
        &[write_order, replies, own_writes, monotonic, durability],
    )
}

/// Votes and a promise arrive between the chunks of a snapshot. One write and one election supply them.
pub fn deletion() -> Checked {
    deletion_in("deletion", unaudited(settings(3, 0)), |scope| scope)
}

/// As [`deletion`], with the audit, on links that keep their order.
fn audited_deletion() -> Checked {
    deletion_in("deletion-audited", settings(3, 0), |scope| scope.fifo(0))
}

fn deletion_in(name: &'static str, nodes: Vec<Config>, network: fn(Bounds) -> Bounds) -> Checked {
    let nodes = snapshotting(without_confirmations(nodes), FOLLOWER);
    let scope = network(with_election(chain(scope(name, nodes, &[at(FOLLOWER, &[Write])]))));
    checked(
        with_crash(scope, &[FOLLOWER]),
        "a follower with a slow disk takes a snapshot after every entry and crashes, and the leader changes",
        &[write_order, replies, durability, checkpoint, reaches_restart_from_checkpoint],
    )
}

/// The snapshot may contain the client's write, and the change that it watches. One heartbeat tells the
/// observer that it lags.
pub fn install() -> Checked {
    let mut nodes = snapshotting(settings(1, 1), LEADER);
    for config in &mut nodes {
        config.log.heartbeats = true;
    }

    let again = Script { within: &[Connect(FOLLOWER)], ..Script::default() };
    let scope = scope("install", nodes, &[at(FOLLOWER, &[Watch, Write, Read]), again]);
    checked(
        scope.timer(Member::Server(Timer::Log(TimerKind::Heartbeat)), 1),
        "the leader takes a snapshot after every entry, so an observer with clients may have to install one",
        &[write_order, replies, own_writes, monotonic, watch, durability, checkpoint, reaches_install],
    )
}

/// The leader's snapshot is only in memory, so its disk has the whole log. One write causes a compaction, and
/// one crash loses it.
fn compaction(name: &'static str, mut nodes: Vec<Config>, network: fn(Bounds) -> Bounds) -> Checked {
    for config in &mut nodes {
        config.log.heartbeats = true;
        config.compaction_bytes = 1;
    }

    let scope = network(scope(name, nodes, &[at(FOLLOWER, &[Write])]));
    let scope = scope.timer(Member::Server(Timer::Log(TimerKind::Heartbeat)), 1);
    checked(
        with_crash(scope, &[LEADER, FOLLOWER]),
        "servers compact their logs in memory after every entry, an observer may install such a snapshot, and one crashes",
        &[write_order, replies, durability, reaches_install],
    )
}

/// One entry removes one ephemeral node. So two nodes let the election fall within the close.
pub fn sweep() -> Checked {
    let script =
        Script { before: &[Connect(FOLLOWER), Create, Create], within: &[Close], ..Script::default() };
    checked(
        with_election(chain(scope("sweep", settings(3, 0), &[script]))),
        "a client closes a session with two ephemeral nodes, and the leader changes at any moment",
        &[write_order, replies, durability, close, reaches_sweep],
    )
}
