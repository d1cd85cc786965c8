//! Property tests of the server, with the mechanisms, thresholds and faults that proptest draws.

use super::history::{History, Model, World, counts::Mechanism};
use super::machine::Event;
use super::{bare_quorum, scopes, steer};
use crate::PROTOCOL;
use crate::cases::{Case, cases};
use quorate::check::ProptestCheck;
use quorate::proptest::sample::select;
use quorate::registry::Registry;
use quorate::simulate::Random;
use quorate::simulate::Steering;
use quorate::spec::{Claims, Counterpart, Spec};
use quorate::trace::Form;
use quorate_core::paxos::server::Request;
use quorate_machine::NodeId;
use std::ops::Range;

/// The events among which a step is chosen.
const PROPOSALS: usize = 3;

/// Bounds the search for enabled events.
const MAX_PICKS: usize = 200;

/// Random outages are too short for a server to need a snapshot. In a long one, [`ABSENT`] misses these requests.
const OUTAGE: Range<u16> = 5..40;

const ABSENT: NodeId = NodeId(2);

#[inline]
fn model((case, compact_every, log_bytes): (Case, u32, u32)) -> Model {
    let mut scope = scopes::wild();
    let server = &mut scope.config.server;
    server.log = case.config(server.log);
    server.log.log_bytes = log_bytes;
    server.compact_every = if case.has_snapshots { compact_every } else { 0 };
    scope.replicas = server.log.replicas + server.log.observers;
    case.limit_faults(&mut scope);
    // An outage begins with a crash, also in a case without others.
    scope.crashes = scope.crashes.max(case.has_long_outages.into());

    scope.past = History::with_compared_counts;

    scopes::model(scope).forgetting().claim(bare_quorum::claims).claim(reached)
}

fn steering((case, ..): &(Case, u32, u32)) -> Steering<Model> {
    let (case, premises) = (case.clone(), case.clone());
    Steering::new(move |model, world, random| propose(&case, model, world, random)).allowing(
        move |model, world, event| match outage_crash(&premises, model, world) {
            Some(crash) => *event == crash,
            None => allows(&premises, world, event),
        },
    )
}

/// The cases must reach the mechanisms that trigger no claim of their own.
fn reached(claims: &mut Claims<Model>) {
    claims
        .sometimes("installs", "a server installs a snapshot", |_, world| has(world, Mechanism::Installed))
        .sometimes("transfers", "a leader hands over", |_, world| has(world, Mechanism::Transferred))
        .sometimes("reads", "a read is answered", |_, world| has(world, Mechanism::Read))
        .sometimes("learns", "an observer learns a slot", |_, world| has(world, Mechanism::Observed))
        .sometimes("evicts", "a session is evicted", |_, world| has(world, Mechanism::Evicted));
}

fn has(world: &World, mechanism: Mechanism) -> bool {
    world.ghost().counts.has(mechanism)
}

fn propose(case: &Case, model: &Model, world: &World, random: &mut Random) -> Vec<Event> {
    if let Some(crash) = outage_crash(case, model, world) {
        return vec![crash];
    }

    let picks = (0..MAX_PICKS).filter_map(|_| steer::pick(model, world, random));
    picks
        .filter(|event| allows(case, world, event) && is_enabled(model, world, event))
        .take(PROPOSALS)
        .collect()
}

fn is_enabled(model: &Model, world: &World, event: &Event) -> bool {
    matches!(model.again(world, event), Counterpart::Here(_))
}

fn is_outage(case: &Case, world: &World) -> bool {
    case.has_long_outages && OUTAGE.contains(&world.left().next_request)
}

/// The crash with which the outage begins, if that is due.
fn outage_crash(case: &Case, model: &Model, world: &World) -> Option<Event> {
    let crash = Event::Crash { node: ABSENT, keep: 0 };
    (is_outage(case, world) && is_enabled(model, world, &crash)).then_some(crash)
}

fn allows(case: &Case, world: &World, event: &Event) -> bool {
    match event {
        Event::CrashDuring { event, .. } => allows(case, world, event),
        Event::Restart { node: ABSENT } => !is_outage(case, world),
        Event::Request { request: Request::Read { .. }, .. } => case.has_reads,
        Event::Request { request: Request::Transfer { .. }, .. } => case.has_transfers,
        Event::Request { request: Request::Stop, .. } => case.has_stop,
        _ => true,
    }
}

#[inline]
pub(crate) fn register(registry: &mut Registry) {
    let says = "clients that retry; each case draws its mechanisms, thresholds and faults";
    let cases = (cases(), select(vec![1, 3, 8]), select(vec![0, 300]));
    let form = Form::serde().dotted(crate::BALLOT);
    let check = ProptestCheck::drawn(PROTOCOL, "server", cases, model, form).steering_by(steering);
    registry.add(check.scope("paxos-server", says).property("PX-S17").cases(400).steps(1_500).rare(&[]));
}
