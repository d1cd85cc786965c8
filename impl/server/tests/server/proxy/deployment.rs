//! Readiness, the registry's outages, successors, and the limit on connections.

use quorate_server_fixtures::cluster::{Cluster, program};
use quorate_server_fixtures::instances::{Instance, entry};
use quorate_server_fixtures::proxy::{Process, route, wait_for, wait_past};
use quorate_server_fixtures::rest::Rest;
use quorate_server_fixtures::wire::{GET, POST, Wire, get, named, outcome, scripted};
use rustix::process::Signal;
use serde_json::json;

fn readiness(proxy: &Process) -> String {
    get(&proxy.admin, "test", "/ready").trim().to_owned()
}

#[test]
fn routes_to_one_service_share_a_watch_and_are_ready_with_its_first_list() {
    let (registry, accept) = scripted();
    let mut config = format!("[registry]\naddresses = [{registry:?}]\n");
    for number in 0..250 {
        config += &format!("[[route]]\nprefix = '/{number}'\nservice = 'web'\ntag = 'v{}'\n", number % 2);
    }
    let list = ["v0", "V1"].map(|tag| {
        let mut entry = entry(&named(tag), "http", "passing", "");
        entry["Service"]["Tags"] = json!([tag]);
        entry
    });

    let proxy = Process::proxy(&config);
    assert_eq!(readiness(&proxy), "503");

    // Only a watch that has a list sends a blocking query.
    let mut answers = 0;
    while let mut query = accept()
        && query.message().contains("index=0")
    {
        query.send(&format!("HTTP/1.1 200 OK\nx-consul-index: 7\n\n{}", json!(list)));
        answers += 1;
    }
    assert!(answers <= 3, "{answers} first queries");

    wait_for(|| readiness(&proxy) == "ok");
    for number in 0..250 {
        assert_eq!(get(&proxy.address, "test", &format!("/{number}")), ["v0", "V1"][number % 2]);
    }
}

#[test]
fn a_proxy_starts_without_a_quorum_and_never_serves_a_replaced_service() {
    let mut cluster = Cluster::start(3);
    let registry = cluster.servers[0].http_addr();
    let port = named("web").parse::<std::net::SocketAddr>().unwrap().port();
    Rest::new(registry)
        .put("agent/service/register", json!({ "Name": "web", "Address": "127.0.0.1", "Port": port }));
    cluster.servers[1].kill();
    cluster.servers[2].kill();
    wait_for(|| {
        cluster.servers[0].get("/v1/status/leader").is_some_and(|(_, leader)| leader.trim() == "\"\"")
    });

    let config = format!("[registry]\naddresses = ['{registry}']\n[[route]]\n");
    let proxy = Process::proxy(&format!("{config}service = 'web'"));
    assert_eq!(proxy.get(), "web");
    assert_eq!(readiness(&proxy), "ok");

    cluster.servers[0].kill();
    proxy.reload(&format!("{config}service = 'web'\nhost = 'test'"), "reloaded");
    assert_eq!(proxy.get(), "web");

    proxy.reload(&format!("{config}service = 'other'\nhost = 'test'\ntotal_timeout_ms = 100"), "reloaded");
    assert_eq!(proxy.get(), "503");
    assert_eq!(readiness(&proxy), "503");
}

#[test]
fn a_successor_takes_both_ports_while_the_old_process_drains() {
    for overlaps in [false, true] {
        let config = |instance: &str| format!("reuse_port = {overlaps}\n{}", route(&[instance]));
        let (instance, accept) = scripted();
        let mut old = Process::proxy(&config(&instance));
        let mut client = Wire::open(&old.address, GET);
        let mut backend = accept();

        if !overlaps {
            old.signal(Signal::TERM);
            wait_for(|| readiness(&old) == "503");
        }
        let flags = format!("proxy --config config --listen {} --admin {}", old.address, old.admin);
        let new = Process::spawn(
            &program(),
            &flags,
            &config(&named("new")),
            old.address.clone(),
            old.admin.clone(),
        );
        new.wait_for_line(&["listening"]);
        if overlaps {
            old.signal(Signal::TERM);
        }

        old.wait_for_line(&["successor"]);
        wait_for(|| (0..10).all(|_| readiness(&new) == "ok"));
        assert_eq!(new.get(), "new");

        backend.message();
        backend.answer("old");
        assert_eq!(outcome(&client.message()), "old");
        assert_eq!(old.exit_code(), Some(0));
    }
}

#[test]
fn kept_connections_lose_no_post_in_six_handovers() {
    let config = format!("reuse_port = true\ndrain_idle_ms = 30000\n{}", route(&[&named("a")]));
    let mut old = Process::proxy(&config);
    let address = old.address.clone();
    let flags = format!("proxy --config config --listen {address} --admin {}", old.admin);

    let mut clients = [(); 60].map(|()| Wire::open(&address, ""));
    let mut post_on_each = || {
        for client in &mut clients {
            client.send(POST);
            let response = client.message();
            assert_eq!(outcome(&response), "a");
            if response.contains("connection: close") {
                *client = Wire::open(&address, "");
            }
        }
    };

    for _ in 0..6 {
        post_on_each();
        let new = Process::spawn(&program(), &flags, &config, address.clone(), old.admin.clone());
        new.wait_for_line(&["listening"]);
        old.signal(Signal::TERM);
        old.wait_for_line(&["draining"]);

        // Each connection notices the drain meanwhile.
        wait_past(600);
        post_on_each();
        assert_eq!(old.exit_code(), Some(0));
        old = new;
    }
}

#[test]
fn readiness_fails_while_the_port_is_still_open() {
    let mut proxy = Process::proxy(&format!("drain_delay_ms = 99000\n{}", route(&[&named("a")])));
    proxy.signal(Signal::TERM);
    wait_for(|| readiness(&proxy) == "503");
    assert_eq!(proxy.outcomes(POST, 3), ["a"]);

    proxy.signal(Signal::TERM);
    assert_eq!(proxy.exit_code(), Some(0));
}

#[test]
fn at_the_limit_the_longest_idle_connection_makes_room() {
    let instance = Instance::start("a");
    let proxy = Process::proxy(&format!("max_connections = 3\n{}", route(&[&instance.address])));
    let _busy = Wire::open(&proxy.address, "GET /slow HTTP/1.1\nhost: test\n\n");
    let [mut older, mut newer] = [(); 2].map(|()| {
        let mut client = Wire::open(&proxy.address, GET);
        assert_eq!(outcome(&client.message()), "a");
        client
    });

    assert_eq!(proxy.get(), "a");
    assert!(older.is_closed());
    newer.send(GET);
    assert_eq!(outcome(&newer.message()), "a");
    wait_for(|| proxy.metric("instance_in_flight", &instance.address) == 1);
}

#[test]
fn a_prefix_is_stripped_and_forwarded_in_a_header() {
    let instance = Instance::start("a");
    let proxy = Process::proxy(&(route(&[&instance.address]) + "prefix = '/api/'\nstrip_prefix = true"));

    for (target, forwarded) in
        [("/api", "/"), ("/api?q", "/?q"), ("/api/api/x?q", "/api/x?q"), ("http://test/api/y", "/y")]
    {
        assert_eq!(get(&proxy.address, "test\nx-forwarded-prefix: /claimed", target), "a");
        assert_eq!(instance.count(&format!("GET {forwarded} ")), 1, "{target}");
    }
    assert_eq!(instance.count("x-forwarded-prefix: /api\n"), 4);
}

/// The tests of `quorate-tower` have the exact times.
#[test]
fn a_hung_registry_server_is_left() {
    let (first, accept_first) = scripted();
    let (second, accept_second) = scripted();
    let proxy =
        Process::proxy(&format!("[registry]\naddresses = {:?}\n[[route]]\nservice = 'web'", [first, second]));

    for (accept, name) in [(&accept_first, "old"), (&accept_second, "new")] {
        let mut query = accept();
        assert!(query.message().contains("wait=4s"));
        let list = json!([entry(&named(name), "http", "passing", "")]);
        query.send(&format!("HTTP/1.1 200 OK\nx-consul-index: 7\n\n{list}"));
        drop(query);

        wait_for(|| proxy.get() == name);
    }
}
