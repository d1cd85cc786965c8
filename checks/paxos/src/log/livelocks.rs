//! Searches of the core for livelocks. Faults have budgets and retry timers have none, so a livelock is a cycle.
//!
//! Ballots grow with each campaign, so these searches are finite only because the core stops campaigning. Where a scope
//! has a *stable leader*, only replica 0 campaigns, at most once. In the other scopes, every election timer fires without
//! limit, but only when no message can arrive.
//!
//! These scopes, whose names begin with `fair-`, have three replicas, at most one request, and at most one
//! crash or failed link. They assume that election timeouts exceed message delays. For `Server`, and for
//! requests during a leader change, other checks show only that the cluster recovers within a fixed number of
//! rounds after faults stop. The code is not shown to refine the liveness models.

use super::{
    diagram,
    history::{History, Model, Scope, World},
    labels::{message_label, request_label},
    machine::Setup,
    planted::{Defect, P31, P33, P35, P37, P43},
    property::fair,
    scopes::{new_beside_others, planted},
};
use crate::PROTOCOL;
use quorate::check::Search;
use quorate::registry::Registry;
use quorate::trace::Form;
use quorate::world::Role;
use quorate_core::paxos::{Config, Request, TimerKind};
use quorate_machine::NodeId;
use quorate_spec::Tier::{self, Full, Quick};

const FIRST: NodeId = NodeId(0);

/// The cluster of a scope of this module, with its liveness claims. A failed link need not heal.
pub fn model(scope: Scope) -> Model {
    let has_links = scope.links > 0;
    let model = fair::claims(scope);
    if has_links { model.not_assuming("heal") } else { model }
}

fn scope(name: &'static str, config: Config) -> Scope {
    let scope = Scope::new(name, 3, Setup::of(config)).no_other_timers();
    Scope { call: Some(message_label), ask: Some(request_label), ..scope }
}

fn stable_leader(name: &'static str, config: Config, request: Request<u8>) -> Scope {
    scope(name, config)
        .requests([request])
        .optional_timer(TimerKind::Election, 1)
        .roles(|_, id| Role { is_asked: id == FIRST, ..Role::REPLICA })
        .bound("only replica 0 campaigns and takes snapshots", only_the_first_leads)
}

fn only_the_first_leads(world: &World) -> bool {
    let mut others = world.nodes().iter().skip(1).filter_map(|node| Some(node.driver()?.machine().inner()));
    let captures =
        others.any(|core| core.durable().partial.as_ref().is_some_and(|part| part.upto <= core.chosen()));
    !captures && world.ghost().started.keys().all(|ballot| ballot.node == FIRST)
}

/// A stable leader resends a proposal at any time, and two messages may be lost.
pub fn fair_resend() -> Scope {
    let config = Config { resend: true, ..Config::bare(3, 1) };
    stable_leader("fair-resend", config, Request::Submit(1)).lossy(2, 0).retry_timer(TimerKind::Resend)
}

/// A stable leader with the production settings for replication, such as flow control. Two messages may be lost.
pub fn fair_flow() -> Scope {
    let config = Config { pre_vote: false, quorum_check: false, ..Config::new(3) };
    let scope = stable_leader("fair-flow", config, Request::Submit(1)).lossy(2, 0);
    scope.idle_timer(TimerKind::Resend).idle_timer(TimerKind::Heartbeat)
}

/// A stable leader repeats the probes for a read at any time, and two messages may be lost.
pub fn fair_read() -> Scope {
    let config = Config { resend: true, reads: 1, ..Config::bare(3, 1) };
    let scope =
        stable_leader("fair-read", config, Request::Confirm).lossy(2, 0).retry_timer(TimerKind::Resend);
    Scope { past: History::with_execution, ..scope }
}

/// A stable leader may compact its log into a snapshot of two chunks, and one message may be lost.
pub fn fair_snapshot() -> Scope {
    let config = Config { heartbeats: true, pin_bytes: 2 * (Config::SLOT as u32 + 1), ..Config::bare(3, 1) };
    let mut scope = stable_leader("fair-snapshot", config, Request::Submit(1)).lossy(1, 0);
    scope.config.chunks = 2;
    scope.idle_timer(TimerKind::Heartbeat).optional_timer(TimerKind::Capture, 2)
}

fn elections(name: &'static str) -> Scope {
    let config =
        Config { heartbeats: true, pre_vote: true, quorum_check: true, rejects: true, ..Config::bare(3, 1) };
    let scope =
        scope(name, config).lossy(0, 0).idle_timer(TimerKind::Election).idle_timer(TimerKind::Heartbeat);
    scope.outlasts(TimerKind::Election, TimerKind::Heartbeat)
}

/// Any replica may be elected. Replica 0 may crash at any time, whether it leads or not, and stays down.
pub fn fair_failover() -> Scope {
    let role = |_: &Setup, id| Role { crashes: id == FIRST, comes_back: false, ..Role::REPLICA };
    elections("fair-failover").crashes(1).atomic_writes().roles(role)
}

/// Any replica may be elected. The link from replica 1 to replica 0 may fail at any time, and stays down.
pub fn fair_one_way() -> Scope {
    elections("fair-one-way")
        .links(1)
        .bound("only the link from replica 1 to replica 0 fails, for good", |world| {
            world.left().links == 1 || world.down().is_down(NodeId(1), FIRST)
        })
}

/// Replica 1 joins two established replicas with a new disk. One message may be lost, such as its request to vote.
pub fn fair_admission() -> Scope {
    Scope { disk: new_beside_others, ..elections("fair-admission").lossy(1, 0) }
}

/// A planted livelock, and each property that it violates, with the length of its lasso.
type Livelock = (&'static dyn Defect, &'static [(&'static str, u32)]);

/// Adds the search of each scope, and of the livelocks that are planted in it.
#[inline]
pub fn register(registry: &mut Registry) {
    let says = "a stable leader resends without limit, until its command is chosen";
    add(registry, Quick, fair_resend(), says, &[(&P31, &[("PX-L1-fair", 16)])]);
    let says = "with flow control, a command is chosen and every replica learns it";
    add(registry, Full, fair_flow(), says, &[]);
    let says = "a stable leader probes without limit, until a read is confirmed";
    add(registry, Quick, fair_read(), says, &[(&P33, &[("PX-L7-fair", 15)])]);
    let says = "a replica that missed a compacted slot catches up by snapshot";
    let livelocks: [Livelock; 2] = [(&P35, &[("PX-L3", 21)]), (&P37, &[("PX-L3", 20), ("PX-L6-fair", 20)])];
    add(registry, Quick, fair_snapshot(), says, &livelocks);
    let says = "the replicas settle on a leader, although one of them crashes and stays down";
    add(registry, Quick, fair_failover(), says, &[(&P43, &[("PX-L5-fair", 22), ("LK-L3", 22)])]);
    let says = "the replicas settle on a leader, although a link works in only one direction";
    add(registry, Full, fair_one_way(), says, &[]);
    let says = "a replica with a new disk gets its vote, although a leader's heartbeats keep coming";
    add(registry, Quick, fair_admission(), says, &[]);
}

#[inline]
fn add(registry: &mut Registry, tier: Tier, scope: Scope, says: &str, livelocks: &[Livelock]) {
    // Each scope is a function of the same name, from which an exported test rebuilds the model.
    let function = format!("livelocks::{}()", scope.name.replace('-', "_"));
    let correct = search(scope.clone(), &function).scope(scope.name, says).in_tier(tier);
    registry.add(match (scope.crashes, scope.links) {
        (0, 0) => correct,
        (_, 0) => correct.waive("restart", "the crashed replica stays down"),
        _ => correct.waive("heal", "the failed link stays down"),
    });
    for (defect, violated) in livelocks {
        let (id, name) = (defect.id(), format!("{}-{}", defect.id().to_lowercase(), scope.name));
        let properties: Vec<&str> = violated.iter().map(|(property, _)| *property).collect();
        let check = search(planted(*defect, scope.clone()), &format!("scopes::planted(&{id}, {function})"));
        let (file, text) = defect.source();
        let check = check.planted(id).planted_at(file, &text);
        let check = check.scope(&name, defect.what()).only(&properties).in_tier(tier);
        registry
            .add(violated.iter().fold(check, |check, (property, steps)| check.violated(property, *steps)));
    }
}

#[inline]
fn search(scope: Scope, expression: &str) -> Search<Model> {
    let uses = "use quorate_checks::paxos::log::{livelocks, planted::*, scopes};";
    search_of(model(scope)).rust(uses, &format!("livelocks::model({expression})"))
}

#[inline]
pub(super) fn search_of(model: Model) -> Search<Model> {
    Search::new(PROTOCOL, "core", model, Form::serde().dotted(crate::BALLOT)).marked(diagram::marks)
}
