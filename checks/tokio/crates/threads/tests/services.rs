//! Services with threads of their own.

use crate::SECOND;
use mainline::{Dht, DhtBuilder};
use quorate_tokio::{Simulation, folder, reached};
use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::thread::{park, sleep};

#[test]
fn a_dht_of_mainline_keeps_a_value_through_a_crash() {
    // Every node names its bootstrap nodes, because the default ones are public.
    fn builder(seeds: &[&str]) -> DhtBuilder {
        Dht::builder().bootstrap(seeds).request_timeout(SECOND / 4).clone()
    }
    let simulation = Simulation::new(|sim| {
        for (name, seeds) in [("a", &[][..]), ("b", &["a:6881"][..])] {
            sim.blocking_host(name, move || {
                let _node = builder(seeds).server_mode().port(6881).build().unwrap();
                park();
            });
        }
        sim.blocking_client("app", || {
            let node = builder(&["a:6881", "b:6881"]).build().unwrap();
            let Ok(key) = node.put_immutable(b"value") else { return };
            if let Some(value) = node.get_immutable(key) {
                assert_eq!(*value, *b"value");
                reached("found");
            }
        });
    });
    simulation.deviations(1).kills(1).max_delay(SECOND / 20).sometimes("found").check();
}

#[test]
fn tiny_http_answers_a_client_that_retries() {
    fn get() -> io::Result<String> {
        let mut stream = TcpStream::connect("web:80")?;
        stream.write_all(b"GET /hello HTTP/1.0\r\n\r\n")?;
        let mut response = String::new();
        stream.read_to_string(&mut response).map(|_| response)
    }
    let simulation = Simulation::new(|sim| {
        sim.blocking_host("web", || {
            for request in tiny_http::Server::http("0.0.0.0:80").unwrap().incoming_requests() {
                let response = tiny_http::Response::from_string(request.url());
                request.respond(response).unwrap();
            }
        });
        sim.blocking_client("app", || {
            while !get().is_ok_and(|response| response.ends_with("\r\n\r\n/hello")) {
                sleep(SECOND);
            }
        });
    });
    simulation.deviations(1).kills(1).check();
}

#[test]
fn tracing_appender_writes_whole_lines_in_order() {
    let simulation = Simulation::new(|sim| {
        sim.blocking_host("app", || {
            let (mut log, _guard) =
                tracing_appender::non_blocking(tracing_appender::rolling::never(folder("app"), "log"));
            log.write_all(b"one\n").unwrap();
            log.write_all(b"two\n").unwrap();
            sleep(100 * SECOND);
        });
        sim.blocking_client("reader", || {
            sleep(200 * SECOND);
            let log = std::fs::read_to_string(folder("app").join("log")).unwrap();
            assert!(
                ["", "one\n", "one\ntwo\n"].contains(&log.strip_suffix("one\ntwo\n").unwrap_or(&log)),
                "{log:?}"
            );
        });
    });
    simulation.deviations(1).kills(1).check();
}
