//! A socket that dials a free local port may connect to itself. `network.c` makes that happen every time.

use quorate_server_fixtures::cluster::{Cluster, wait_for};
use quorate_server_fixtures::proxy::{self, unused_address};
use quorate_server_fixtures::rest::Rest;
use serde_json::{Value, json};
use std::net::{SocketAddr, TcpListener};

/// Registers a TCP check, and returns its first result.
fn probe(client: &mut Rest, name: &str, address: SocketAddr) -> Value {
    client.put("agent/check/register", json!({"Name": name, "TCP": address, "Interval": "1s"}));

    wait_for("the first probe", || {
        let check = client.get("agent/checks")[name].take();
        (check["Output"] != "").then_some(check)
    })
}

#[test]
fn a_probe_that_connects_to_itself_fails_and_leaves_the_port_to_the_service() {
    let address: SocketAddr = unused_address().parse().unwrap();
    let server = &mut Cluster::configure(1, 0, "")[0];
    let mut command = super::command(server);
    command.env("SELF_CONNECT", address.ip().to_string());
    server.spawn_with(command);
    server.wait_until_ready();
    let mut client = Rest::new(server.http_addr());

    let check = probe(&mut client, "dead", address);
    assert_eq!(check["Status"], "critical");
    assert!(check["Output"].as_str().unwrap().contains("connected to itself"), "{check}");

    // Each probe holds the port for a moment. TIME_WAIT would hold it for a minute, and this wait ends after 30 s.
    let mut service = None;
    proxy::wait_for(|| {
        service = TcpListener::bind(address).ok();
        service.is_some()
    });
    assert_eq!(probe(&mut client, "alive", address)["Status"], "passing");
}
