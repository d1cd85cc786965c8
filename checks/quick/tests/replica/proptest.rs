//! A property test of whole clusters, from their founding, with the settings and faults that proptest draws.

use super::case::{Case, Fault, cases};
use super::incidents::Incident;
use super::machine::{Config, Disk};
use super::mapping::{self, Asked, Reader, World};
use super::property;
use super::scopes::{MODEL, refining};
use super::steering::{allows, propose};
use super::{audit, bare_quorum, membership};
use quorate::check::ProptestCheck;
use quorate::registry::Registry;
use quorate::simulate::Steering;
use quorate::trace::Form;
use quorate::world::{CrashLoss, Scope};
use quorate_core::paxos::TimerKind;
use quorate_core::paxos::member::Timer;
use quorate_core::paxos::service::{Read, Request};
use quorate_machine::NodeId;
use quorate_model_checks::paxos::PROTOCOL;
use quorate_model_checks::paxos::agreed::Refining;

const UNTESTED: &[(&str, &str)] = &[
    ("PX-R8", "a replica retries by itself, so no caller does"),
    ("PX-R9", "a request of an evicted session counts as lost"),
    ("PX-S25", "a request of an evicted session counts as lost"),
];

fn model(case: Case) -> Refining<Reader> {
    let budget = |fault, times| if case.has(fault) { times } else { 0 };
    let twin = case.has_twin().then_some(NodeId(case.members()));
    let old = case.has(Fault::Upgrade).then_some(NodeId(case.members() - 1));
    let mut config = Config { settings: case.settings(), twin, old };
    // Each start replaces it.
    config.settings.nonce = Some(0);
    let loses_connections = case.loses_majority() || case.incident == Some(Incident::MovedAddress);
    let mut scope = Scope::new("drawn", case.processes(), config)
        .clients(u16::MAX, requests)
        .lossy(if loses_connections { u8::MAX } else { budget(Fault::Losses, 60) }, budget(Fault::Losses, 20))
        .partitions(budget(Fault::Partitions, 4))
        .links(if case.has_twin() { 3 } else { budget(Fault::OneWayLinks, 4) })
        .crashes(12)
        .atomic_writes()
        .restarts_later();
    if case.has(Fault::SlowDisks) {
        scope = scope.slow_disk();
    }
    if case.sizes.is_some_and(|sizes| sizes.is_cramped) {
        scope = scope.through_bytes();
    }

    let of_log = [TimerKind::Election, TimerKind::Heartbeat, TimerKind::Resend, TimerKind::Capture];
    for timer in of_log.map(Timer::Log).into_iter().chain([Timer::Retry, Timer::Tick]) {
        scope = scope.timer(timer, u8::MAX);
    }

    let scope = Scope { crash_takes: CrashLoss::Either, disk: Disk::blank, reduced: false, ..scope };
    let world = scope.forgetting().claim(property::answers).claim(bare_quorum::claims);
    refining(world.claim(membership::claims).claim(audit::claims), &[])
}

fn steering(case: &Case) -> Steering<Refining<Reader>> {
    let (case, premises) = (case.clone(), case.clone());
    Steering::new(move |model: &Refining<Reader>, world, random| {
        propose(&case, model.concrete(), world, random)
    })
    .allowing(move |model, world, event| allows(&premises, model.concrete(), world, event))
}

fn requests(world: &World, requests: &mut Vec<Asked>) {
    requests.extend([mapping::command(world), Request::Read(Read::Query(())), Request::Read(Read::View)]);
    requests.extend([Request::Status, Request::Drain]);
}

pub(super) fn register(registry: &mut Registry) {
    let says = "commands, queries and drains in a new cluster; each case draws its size, limits and faults";
    let check = ProptestCheck::drawn(PROTOCOL, MODEL, cases(), model, Form::debug()).steering_by(steering);
    let check = check.scope("paxos-replica", says).cases(140).steps(1_500).rare(&[]).untested(UNTESTED);
    registry.add(check.exercised(&[
        "deliver",
        "request",
        "timer",
        "sync",
        "crash",
        "drop",
        "wipe",
        "link-down",
    ]));
}
