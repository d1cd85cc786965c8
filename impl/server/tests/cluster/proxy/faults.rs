//! Instances that die or hang, and clients that misbehave.

use quorate_server_fixtures::proxy::{Process, route, unused_address, wait_for};
use quorate_server_fixtures::wire::{GET, Wire, named, outcome, scripted, server};
use std::sync::mpsc;

#[test]
fn a_post_is_sent_exactly_once_although_instances_refuse_crash_or_are_unavailable() {
    let (sender, received) = mpsc::channel();
    let [crashes, unavailable] = ["", "HTTP/1.1 503 Unavailable\nconnection: close\n\n"].map(|response| {
        let sender = sender.clone();
        server(move |mut wire| {
            sender.send(wire.message()).unwrap();
            wire.send(response);
        })
    });
    let proxy = Process::proxy(&route(&[&crashes, &unavailable, &unused_address()]));
    for body in ["", "pay"].repeat(15) {
        let request = format!("POST / HTTP/1.1\nhost: test\ncontent-length: {}\n\n{body}", body.len());
        assert!(matches!(outcome(&Wire::open(&proxy.address, &request).message()), "502" | "503"));
        assert_eq!(Vec::from_iter(received.try_iter().map(|it| it.ends_with(body))), [true]);
    }
}

#[test]
fn a_get_is_retried_when_the_only_instance_closes_a_pooled_connection() {
    let instance = server(|mut wire| {
        wire.message();
        wire.answer("once");
        wire.message();
    });
    let proxy = Process::proxy(&format!("threads = 1\n{}", route(&[&instance])));
    (0..5).for_each(|_| assert_eq!(proxy.get(), "once"));
    assert!(proxy.metric("instance_failures_total", &instance) > 0, "no connection was reused");
}

#[test]
fn each_deadline_gives_504() {
    let (instance, _accept) = scripted();
    for timeouts in
        ["attempt_timeout_ms = 50\ntotal_timeout_ms = 0", "attempt_timeout_ms = 99000\ntotal_timeout_ms = 50"]
    {
        assert_eq!(Process::proxy(&(route(&[&instance]) + timeouts)).get(), "504");
    }
}

#[test]
fn malformed_oversized_and_slow_requests_are_refused_while_a_healthy_client_is_served() {
    let instance = named("a");
    let proxy =
        Process::proxy(&format!("header_timeout_ms = 2000\nbody_timeout_ms = 2000\n{}", route(&[&instance])));
    let post = |rest: &str| format!("POST / HTTP/1.1\nhost: test\n{rest}");
    let mut slow_heads = ["", "GET / HTTP/1.1\nhost: te", GET].map(|text| Wire::open(&proxy.address, text));
    assert_eq!(outcome(&slow_heads[2].message()), "a");
    slow_heads[2].send("GET /second HT");
    for (request, status) in [
        (post("content-length: 1\ncontent-length: 2\n\nab"), "400"),
        (post("Content-Length: 5\ntransfer-encoding: chunked\n\n0\n\n"), "400"),
        (post("transfer-encoding: chunked\ncontent-length: 5\n\n0\n\n"), "400"),
        (post("transfer-encoding: gzip, chunked\n\n0\n\n"), "501"),
        (post(&format!("large: {}\n\n", "x".repeat(66_000))), "431"),
        (post(&format!("large: {}\n\n", "x".repeat(60_000))), "a"),
        (post(&("many: x\n".repeat(101) + "\n")), "431"),
        (post(&("via: 1.1 quorated\n".repeat(8) + "\n")), "508"),
        (post("host: other\n\n"), "400"),
        (post("content-length: 9\n\nslow"), "408"),
        ("GET / HTTP/1.1\n\n".to_owned(), "400"),
        ("GET /a/%2E./b HTTP/1.1\nhost: test\n\n".to_owned(), "400"),
        ("CONNECT test:80 HTTP/1.1\nhost: test\n\n".to_owned(), "501"),
    ] {
        let mut wire = Wire::open(&proxy.address, &request);
        assert_eq!(proxy.get(), "a");
        assert_eq!(outcome(&wire.message()), status, "{request:.99}");
    }
    assert!(slow_heads.iter_mut().all(Wire::is_closed));
    assert_eq!(proxy.metric("instance_failures_total", &instance), 0);
}

#[test]
fn a_stalled_response_and_an_idle_connection_are_closed() {
    let (instance, accept) = scripted();
    let proxy =
        Process::proxy(&format!("body_timeout_ms = 100\nidle_timeout_ms = 100\n{}", route(&[&instance])));
    for length in [9, 4] {
        let (mut client, mut backend) = (Wire::open(&proxy.address, GET), accept());
        backend.message();
        backend.send(&format!("HTTP/1.1 200 OK\ncontent-length: {length}\n\nhalf"));
        assert_eq!(outcome(&client.message()), "half");
        assert!(client.is_closed());
        wait_for(|| proxy.metric("instance_in_flight", &instance) == 0);
    }
}
