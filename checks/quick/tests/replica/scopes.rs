//! The complete searches. One voter and an observer are the fewest replicas that forward a command and lag.

use super::machine::{Config, Disk, Replica};
use super::mapping::{self, Asked, Ghost, Reader, World};
use super::property::{self, Model};
use quorate::check::Search;
use quorate::refine::{OnWorld, Refinement, Waiver};
use quorate::registry::Registry;
use quorate::spec::Kind;
use quorate::trace::Form;
use quorate::world::Scope;
use quorate_core::paxos::member::{Settings, Timer};
use quorate_core::paxos::server::{self, clients::Limits};
use quorate_core::paxos::service::{Read, Request};
use quorate_core::paxos::{self, TimerKind};
use quorate_model_checks::paxos::PROTOCOL;
use quorate_model_checks::paxos::agreed::{RefinesAgreed, Refining};

pub(super) const MODEL: &str = "replica";

/// The world with its mapping. The runs need not take the model's actions of the kinds `absent`.
pub(super) fn refining(world: Model, absent: &[&'static str]) -> Refining<Reader> {
    let waiver = |reason| move |kind: &&'static str| Waiver { kind: Kind(kind), reason };
    let mut waived = Vec::from_iter(absent.iter().map(waiver("the property test `paxos-replica` takes it")));
    waived.extend(["Evict", "Refuse"].iter().map(waiver("a request of an evicted session counts as lost")));

    let mapping = RefinesAgreed::new(world.replicas as u8, &waived);
    Refinement::new(world.claim(property::refusals), OnWorld(mapping))
}

fn scope(name: &'static str) -> Scope<Replica, Ghost> {
    let log = paxos::Config {
        observers: 1,
        heartbeats: true,
        commit_messages: true,
        queue: 4,
        ..paxos::Config::bare(1, 2)
    };
    let clients = Limits { residents: 0, sessions: 4, pipeline: 4 };
    let settings = Settings::new(server::Config { log, clients, compact_every: 0 }, log.quorums, 0);

    let scope = Scope::new(name, 2, Config { settings, twin: None, old: None })
        .no_other_timers()
        .fifo(0)
        .after_start();
    // The observer forwards nothing until a heartbeat has named the leader.
    let scope = scope.timer(Timer::Log(TimerKind::Heartbeat), 1);
    Scope { disk: Disk::admitted::<2>, ..scope.timer(Timer::Log(TimerKind::Election), 1) }
}

fn command_or_query(world: &World, requests: &mut Vec<Asked>) {
    requests.extend([mapping::command(world), Request::Read(Read::Query(()))]);
}

pub(super) fn register(registry: &mut Registry) {
    let scopes = [
        (
            scope("replica-barrier").clients(3, command_or_query),
            "three commands or queries at either replica, so that a query can arrive behind a read barrier",
            &["Lose", "Install", "Restart"][..],
        ),
        (
            scope("replica-restart").clients(2, command_or_query).crashes(1).atomic_writes(),
            "two commands or queries, and a replica that restarts while its messages are in flight",
            &["Install"][..],
        ),
        (
            scope("replica-retry").clients(2, command_or_query).timer(Timer::Retry, 1),
            "two commands or queries, and an observer that forwards them again",
            &["Lose", "Install", "Restart"][..],
        ),
    ];

    for (scope, says, absent) in scopes {
        let name = scope.name;
        let search =
            Search::new(PROTOCOL, MODEL, refining(scope.claim(property::forwards), absent), Form::debug());
        let search = search.scope(name, says).kind("refinement");
        registry.add(search.only(&["refines", "refusals", "forwarded", "PX-S13", "PX-S14", "PX-S17"]));
    }
}
