//! A timeout fires where it would on Linux, and nowhere else.

use crate::programs::{SECOND, call, call_once, connect, echo, pause};
use crate::simulation_of;
use quorate_tokio::{Simulation, cut_power, partition};
use std::io::{ErrorKind, Read, Write};
use std::time::{Duration, Instant};
use tokio::time::timeout;

fn against_echo<F: Future<Output = ()> + 'static>(
    client: impl Fn() -> F + Send + Sync + 'static,
) -> Simulation {
    let simulation = simulation_of(move |sim| {
        sim.host("db", echo);
        sim.client("app", client());
    });
    simulation.deviations(0)
}

#[test]
fn two_thousand_round_trips_take_no_longer_than_on_linux() {
    const ON_LINUX: Duration = Duration::from_millis(64);
    let simulation = against_echo(|| async {
        let mut stream = connect().await.unwrap();
        let calls = async {
            for _ in 0..2_000 {
                call(&mut stream, 1).await.unwrap();
            }
        };
        timeout(ON_LINUX, calls).await.unwrap();
    });
    simulation.check();

    let blocking = against_echo(|| async {
        let start = Instant::now();
        let mut stream = std::net::TcpStream::connect("db:80").unwrap();
        for _ in 0..2_000 {
            stream.write_all(&[1]).and(stream.read_exact(&mut [0])).unwrap();
        }
        assert!(start.elapsed() < ON_LINUX, "{:?}", start.elapsed());
    });
    blocking.check();
}

#[test]
fn a_loop_that_polls_or_retries_still_reaches_a_timer() {
    let polling = against_echo(|| async {
        let mut stream = connect().await.unwrap();
        let start = Instant::now();
        while start.elapsed() < SECOND / 50 {
            call(&mut stream, 1).await.unwrap();
        }
    });
    polling.check();

    let retrying = simulation_of(|sim| {
        sim.host("db", || async {
            pause(SECOND).await;
            echo().await;
        });
        sim.client("app", async { while call_once(1).await.is_err() {} });
    });
    let steps = retrying.deviations(0).check().results[0].transitions;
    assert!(steps < 20_000, "three runs have taken {steps} steps");
}

#[test]
fn a_connection_to_a_machine_that_is_down_times_out_and_the_client_fails_over() {
    let outages: [fn(); 2] = [|| cut_power("primary"), || partition("app", "primary")];
    for (outage, is_blocking) in outages.into_iter().flat_map(|outage| [(outage, false), (outage, true)]) {
        let simulation = simulation_of(move |sim| {
            sim.host("primary", echo);
            sim.host("db", echo);
            sim.client("app", async move {
                outage();
                let start = Instant::now();
                let error = if is_blocking {
                    std::net::TcpStream::connect((quorate_tokio::address("primary"), 80)).unwrap_err()
                } else {
                    tokio::net::TcpStream::connect((quorate_tokio::address("primary"), 80)).await.unwrap_err()
                };
                assert_eq!(error.raw_os_error(), Some(libc::ETIMEDOUT));
                assert!((127 * SECOND..200 * SECOND).contains(&start.elapsed()), "{:?}", start.elapsed());
                assert_eq!(call_once(1).await.unwrap(), 1);
            });
        });
        simulation.deviations(1).max_delay(SECOND).check();
    }
}

#[test]
fn unanswered_bytes_time_out_after_a_quarter_of_an_hour_or_the_sockets_own_limit() {
    for (own, seconds) in [(None, 924), (Some(10 * SECOND), 10)] {
        let simulation = against_echo(move || async move {
            let mut stream = connect().await.unwrap();
            socket2::SockRef::from(&stream).set_tcp_user_timeout(own).unwrap();
            cut_power("db");
            let start = Instant::now();
            assert_eq!(call(&mut stream, 1).await.unwrap_err().kind(), ErrorKind::TimedOut);
            assert_eq!(start.elapsed().as_secs(), seconds);
        });
        simulation.time_limit(1_000 * SECOND).check();
    }
}

#[test]
fn a_connection_that_is_only_delayed_never_times_out() {
    against_echo(|| async { assert_eq!(call_once(1).await.unwrap(), 1) })
        .deviations(1)
        .max_delay(1_000 * SECOND)
        .check();
}
