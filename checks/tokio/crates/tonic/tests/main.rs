//! Searches a gRPC server and two clients.

mod tickets;

use quorate::engine::Stop;
use quorate::prelude::*;
use quorate_tokio::{Hosted, Tick};
use std::collections::BTreeSet;
use tickets::{SERVER, Tickets};

quorate_tokio::intercept_system!();

type History = Calls<(), Option<u32>>;
type Service = Scope<Hosted<Tickets>, History>;

fn issued(history: &History) -> impl Iterator<Item = u32> {
    history.iter().filter_map(|(_, response)| *response?)
}

fn unique(claims: &mut Claims<Service>) {
    claims.always("unique", "no ticket is issued twice", |_, world| {
        let mut seen = BTreeSet::new();
        issued(world.ghost()).all(|ticket| seen.insert(ticket))
    });
}

fn scope(name: &'static str, variant: Tickets) -> Scope<Hosted<Tickets>, History> {
    let scope = Scope::new(name, 3, variant).fifo(0).slow_disk();
    scope.roles(|_, id| Role { is_asked: id != SERVER, crashes: id == SERVER, ..Role::REPLICA })
}

fn two_calls(variant: Tickets) -> Service {
    scope("two-calls", variant).requests([(); 2]).timer(Tick, 0).claim(unique)
}

fn faults(variant: Tickets) -> Service {
    scope("faults", variant).requests([(); 3]).timer(Tick, 1).crashes(1).claim(unique)
}

fn refuted(defect: &str, service: Service) -> Search<Service> {
    let search = Search::new("tonic", "tickets", service, Form::debug());
    search.planted(defect).violated("unique", None).stop(Stop::FirstViolation)
}

#[test]
fn two_calls_get_different_tickets() {
    quorate::test::complete(two_calls(Tickets::Correct).claim(|claims| {
        claims.at_end("served", "both calls get a ticket", |_, world| issued(world.ghost()).count() == 2);
    }));
}

#[test]
fn tickets_stay_unique_across_a_timeout_and_a_crash() {
    let service = faults(Tickets::Correct).claim(|claims| {
        claims.sometimes("recovered", "one call fails, and two get tickets", |_, world| {
            world.ghost().iter().any(|(_, response)| response == Some(&None))
                && issued(world.ghost()).count() == 2
        });
    });
    quorate::test::within_deviations(service, 2);
}

#[test]
fn a_lock_that_is_released_across_an_await_is_found() {
    quorate::test::check(refuted("releases-lock", two_calls(Tickets::ReleasesLock)));
}

#[test]
fn an_answer_before_the_sync_is_found() {
    quorate::test::check(refuted("skips-sync", faults(Tickets::SkipsSync)).deviations(2));
}
