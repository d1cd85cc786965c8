//! Searches the unmodified tower layer: every order of requests, answers, timeouts and departures within a scope.

mod program;

use program::{Balancer, Client, Event};
use quorate::prelude::*;
use quorate_tokio::{Hosted, Tick};
use quorate_tower::Config;

const TRY_MS: u32 = 900;
const TOTAL_MS: u32 = 1_500;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, serde::Serialize)]
struct Log(Vec<(Client, Event)>);

impl Ghost<Hosted<Balancer>> for Log {
    fn observe(&mut self, _: NodeId, seen: &Observation<Hosted<Balancer>>) {
        if let Observation::Published(notice) = seen {
            self.0.push(*notice);
        }
    }
}

impl Log {
    fn count(&self, client: Client, event: Event) -> usize {
        self.0.iter().filter(|entry| **entry == (client, event)).count()
    }

    /// The status and the duration of a request that is over.
    fn result(&self, client: Client) -> Option<(Option<u16>, u32)> {
        self.0.iter().find_map(|entry| match *entry {
            (who, Event::Done { status, ms, .. }) if who == client => Some((status, ms)),
            _ => None,
        })
    }

    fn is_served(&self, client: Client) -> bool {
        matches!(self.result(client), Some((Some(200), _)))
    }

    /// Whether `holds` is true of each event, with the clients of the attempts that are in flight after it.
    fn all(&self, holds: impl Fn(Client, Event, &[Client]) -> bool) -> bool {
        let mut running = Vec::new();
        self.0.iter().all(|&(client, event)| {
            match event {
                Event::Began => running.push(client),
                Event::Ended(_) => _ = running.remove(running.iter().position(|it| *it == client).unwrap()),
                _ => {}
            }
            holds(client, event, &running)
        })
    }
}

fn scope(balancer: Balancer, clients: &[Client], ticks: u8) -> Scope<Hosted<Balancer>, Log> {
    let roles = |_: &Balancer, id| Role { is_asked: id == NodeId(0), ..Role::REPLICA };
    let scope: Scope<Hosted<Balancer>, Log> = Scope::new("balancer", 2, balancer);

    scope.roles(roles).requests(clients.to_vec()).timer(Tick, ticks)
}

/// The claims that hold under all settings.
fn general(claims: &mut Claims<Scope<Hosted<Balancer>, Log>>) {
    claims.always("released", "a request that is over leaves no attempt and no load", |_, world| {
        world.ghost().all(|client, event, running| match event {
            Event::Done { load, .. } => load == running.len() && !running.contains(&client),
            _ => true,
        })
    });
    claims.always("first", "the first answer goes to its client at once", |_, world| {
        let log = world.ghost();
        log.all(|client, event, _| event != Event::Ended(Some(200)) || log.is_served(client))
    });
    claims
        .named("ends", "every request ends")
        .at_end(|_, world| world.ghost().all(|client, _, _| world.ghost().result(client).is_some()));
}

#[test]
fn a_waiting_request_gets_the_place_of_one_that_ends_or_leaves() {
    let mut config = Config::default();
    config.balancer.limit = 1;
    let balancer = Balancer { config, statuses: &[200], has_hang: false };

    quorate::test::complete(scope(balancer, &[Client::Reader, Client::Leaver, Client::Writer], 0).claim(
        |claims| {
            general(claims);
            claims.always("limit", "the host has one request at a time", |_, world| {
                world.ghost().all(|_, _, running| running.len() <= 1)
            });
            claims.named("served", "the clients that stay are served").at_end(|_, world| {
                world.ghost().all(|client, _, _| client == Client::Leaver || world.ghost().is_served(client))
            });
            claims.sometimes("left", "a client leaves the queue", |_, world| {
                world.ghost().result(Client::Leaver).is_some()
                    && world.ghost().count(Client::Leaver, Event::Began) == 0
            });
        },
    ));
}

#[test]
fn timeouts_are_neither_early_nor_late_and_repeat_no_write() {
    let mut config = Config::default();
    config.requests.try_ms = TRY_MS;
    config.requests.total_ms = TOTAL_MS;
    config.balancer.limit = 1;
    let balancer = Balancer { config, statuses: &[200, 200], has_hang: false };

    quorate::test::complete(scope(balancer, &[Client::Reader, Client::Writer], 2).claim(|claims| {
        general(claims);
        claims.always(
            "timely",
            "a request fails only by a timeout, and ends within the total one",
            |_, world| {
                world.ghost().all(|_, event, _| match event {
                    Event::Done { status, ms, .. } => ms <= TOTAL_MS && (status.is_some() || ms >= TRY_MS),
                    _ => true,
                })
            },
        );
        claims.always("once", "a write has one attempt", |_, world| {
            world.ghost().count(Client::Writer, Event::Began) <= 1
        });
        claims.sometimes("late", "a read reaches the total timeout", |_, world| {
            world.ghost().result(Client::Reader) == Some((None, TOTAL_MS))
        });
    }));
}

#[test]
fn a_read_on_a_hung_host_gets_one_copy_and_the_first_answer_wins() {
    for statuses in [&[200, 200, 200][..], &[200, 503], &[503, 200]] {
        let balancer = Balancer { config: Config::default(), statuses, has_hang: true };

        quorate::test::complete(scope(balancer, &[Client::Reader], 2).claim(|claims| {
            general(claims);
            claims.always("twice", "a read runs at most twice", |_, world| {
                world.ghost().count(Client::Reader, Event::Began) <= 2
            });
            claims.always("kept", "only an answer cancels an attempt", |_, world| {
                world.ghost().count(Client::Reader, Event::Ended(None)) == 0
                    || world.ghost().is_served(Client::Reader)
            });
            claims.sometimes("copied", "two attempts run at once", |_, world| {
                !world.ghost().all(|_, _, running| running.len() < 2)
            });
        }));
    }
}

#[test]
fn a_client_that_leaves_cancels_its_attempt_and_the_copy() {
    let balancer = Balancer { config: Config::default(), statuses: &[200, 200], has_hang: true };
    quorate::test::complete(scope(balancer, &[Client::Leaver], 1).claim(|claims| {
        general(claims);
        claims.sometimes("both", "two attempts are cancelled", |_, world| {
            world.ghost().count(Client::Leaver, Event::Ended(None)) == 2
        });
    }));
}
