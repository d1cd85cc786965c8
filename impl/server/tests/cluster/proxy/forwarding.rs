//! Routes, headers, streams and protocols.

use quorate_server_fixtures::proxy::{Process, route, wait_for};
use quorate_server_fixtures::wire::{Wire, get, named, outcome, scripted};
use std::collections::BTreeSet;

#[test]
fn the_most_specific_host_and_then_the_longest_prefix_wins() {
    let routes =
        [("", "/api/", "api"), ("", "/api/v2", "v2"), ("*.shop.test", "/", "any"), ("A.shop.test", "", "a")];
    let routes = routes.map(|(host, prefix, name)| {
        format!("{}host = {host:?}\nprefix = {prefix:?}\n", route(&[&named(name)]))
    });
    let proxy = Process::proxy(&routes.concat());
    for (host, path, expected) in [
        ("x", "/api", "api"),
        ("x", "/api/v22?q", "api"),
        ("x", "/api/v2/y", "v2"),
        ("x", "/apis", "404"),
        ("a.SHOP.test:80", "/api", "a"),
        ("b.shop.test", "/api", "any"),
        ("shop.test", "/", "404"),
        ("x", "http://a.shop.test/", "a"),
    ] {
        assert_eq!(get(&proxy.address, host, path), expected, "{host} {path}");
    }
}

#[test]
fn hop_by_hop_headers_are_removed_and_forwarding_headers_are_added() {
    for (is_trusted, chain, scheme) in [(false, "127.0.0.1", "http"), (true, "192.0.2.1, 127.0.0.1", "https")]
    {
        let (instance, accept) = scripted();
        let proxy = Process::proxy(&format!("trust_forwarded = {is_trusted}\n{}", route(&[&instance])));
        let hop = "connection: Secret, upgrade\nsecret: 1\nkeep-alive: 5\nupgrade: h2c\nproxy-connection: x\nkept: 1";
        let claims = "x-forwarded-for: 192.0.2.1\nx-forwarded-proto: https\nmax-forwards: 2\nte: gzip";
        let mut client =
            Wire::open(&proxy.address, &format!("OPTIONS /a?b HTTP/1.1\nhost: test\n{hop}\n{claims}\n\n"));
        let mut backend = accept();
        let expected = format!(
            "OPTIONS /a?b HTTP/1.1\nhost: test\nkept: 1\nmax-forwards: 1\nvia: 1.1 quorated\n\
             x-forwarded-for: {chain}\nx-forwarded-proto: {scheme}\n\n"
        );
        let lines = |text: &str| BTreeSet::from_iter(text.lines().map(str::to_owned));
        assert_eq!(lines(&backend.message()), lines(&expected));
        backend.send(&format!("HTTP/1.1 204 No Content\ndate: now\n{hop}\n\n"));
        assert_eq!(lines(&client.message()), lines("HTTP/1.1 204 No Content\ndate: now\nkept: 1\n\n"));
    }
}

#[test]
fn bodies_and_trailers_stream_in_both_directions_at_once() {
    let (instance, accept) = scripted();
    let proxy = Process::proxy(&route(&[&instance]));
    let chunked = "transfer-encoding: chunked\ntrailer: sum\n\n";
    let mut client =
        Wire::open(&proxy.address, &format!("POST / HTTP/1.1\nhost: test\nte: trailers\n{chunked}2\nup\n"));
    let mut backend = accept();
    assert!(backend.until("up\n").ends_with("\n2\nup\n"));
    backend.send(&format!("HTTP/1.1 200 OK\n{chunked}4\ndown\n"));
    assert!(client.until("down\n").ends_with("\n4\ndown\n"));
    assert_eq!(proxy.metric("instance_in_flight", &instance), 1);
    client.send("0\nsum: 1\n\n");
    assert_eq!(backend.until("\n\n"), "0\nsum: 1\n\n");
    backend.send("0\nsum: 2\n\n");
    assert_eq!(client.until("\n\n"), "0\nsum: 2\n\n");
}

#[test]
fn a_websocket_carries_bytes_both_ways_and_counts_until_it_closes() {
    let (instance, accept) = scripted();
    let proxy = Process::proxy(&route(&[&instance]));
    let upgrade = "connection: Upgrade\nupgrade: websocket\n\n";
    let (mut client, mut backend) =
        (Wire::open(&proxy.address, &format!("GET / HTTP/1.1\nhost: test\n{upgrade}")), accept());
    assert!(backend.message().contains("upgrade: websocket\n"));
    backend.send(&format!("HTTP/1.1 101 Switching Protocols\n{upgrade}ping\n"));
    assert_eq!((outcome(&client.message()), &*client.until("\n")), ("101", "ping\n"));
    client.send("pong\n");
    assert_eq!(backend.until("\n"), "pong\n");
    assert_eq!(proxy.metric("instance_in_flight", &instance), 1);
    drop(client);
    assert!(backend.is_closed());
    drop(backend);
    wait_for(|| proxy.metric("instance_in_flight", &instance) == 0);
}

#[test]
fn two_proxies_send_each_value_of_the_hash_header_to_the_same_instance() {
    let [a, b, c] = ["a", "b", "c"].map(named);
    let [one, other] = [([&*a, &b, &c], "/one"), ([&c, &b, &a], "/other")].map(|(instances, path)| {
        let proxy = Process::proxy(&(route(&instances) + "policy = 'hash'\nhash_header = 'User'"));
        Vec::from_iter((0..60).map(|user| get(&proxy.address, &format!("test\nuser: {user}"), path)))
    });
    assert_eq!(one, other);
    assert_eq!(Vec::from_iter(BTreeSet::from_iter(one)), ["a", "b", "c"]);
}
