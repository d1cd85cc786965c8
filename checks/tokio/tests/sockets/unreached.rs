//! A check does not pass merely because no request ever arrives.

use crate::programs::{SECOND, connect, echo, listen, pause};
use crate::{assert_gap, simulation_of};
use quorate_tokio::{Simulation, kill};
use std::future::pending;
use tokio::net::{TcpListener, UdpSocket};

/// The client tolerates every error.
fn with_server<F: Future<Output = ()> + 'static>(server: fn() -> F) -> Simulation {
    let simulation = simulation_of(move |sim| {
        sim.host("db", server);
        sim.client("app", async {
            drop(connect().await);
            pause(2 * SECOND).await;
        });
    });
    simulation.deviations(1)
}

async fn never_accept(address: &str) {
    let _listener = TcpListener::bind(address).await.unwrap();
    pending().await
}

#[test]
fn a_server_on_its_own_loopback_is_a_gap() {
    let simulation = with_server(|| never_accept("127.0.0.1:80")).power_cuts(1).allow_shared_statics();
    let why = "no client reaches db in any run: app dials 192.0.2.1:80, but db listens only on 127.0.0.1:80";
    assert_gap(simulation.clone(), "calls to db", why);
    assert_gap(simulation.clone().allow_unreached("another"), "calls to db", why);
    simulation.allow_unreached("db").check();
}

#[test]
fn so_is_a_server_of_datagrams() {
    let simulation = |address: &'static str| {
        simulation_of(move |sim| {
            sim.host("db", move || async move {
                UdpSocket::bind(address).await.unwrap().recv(&mut [0]).await.unwrap();
            });
            sim.blocking_client("app", || {
                std::net::UdpSocket::bind("0.0.0.0:0").unwrap().send_to(&[1], "db:80").unwrap();
            });
        })
    };
    assert_gap(simulation("127.0.0.1:80"), "calls to db", "db listens only on 127.0.0.1:80");
    simulation("0.0.0.0:80").check();
}

#[test]
fn a_late_server_is_a_gap_unless_some_run_reaches_it() {
    let late = with_server(|| async {
        pause(SECOND).await;
        echo().await;
    });
    assert_gap(late.clone().deviations(0), "calls to db", "listens there only earlier or later");
    assert_gap(
        with_server(|| async { drop(listen().await) }),
        "calls to db",
        "listens there only earlier or later",
    );
    late.check();
}

#[test]
fn an_absent_a_silent_and_a_killed_server_pass() {
    with_server(pending).check();
    with_server(|| never_accept("0.0.0.0:81")).check();
    with_server(|| never_accept("0.0.0.0:80")).check();

    let killed = simulation_of(|sim| {
        sim.host("db", echo);
        sim.client("app", async {
            kill("db");
            assert!(connect().await.is_err());
        });
    });
    killed.deviations(1).allow_shared_statics().check();
}
