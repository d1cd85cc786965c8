//! HAProxy finds instances by their SRV records.

use super::{REGISTER, start};
use crate::environment::is_full_tier;
use crate::zookeeper::installed::succeeds;
use quorate_server_fixtures::cluster::{http_get, wait_until};
use quorate_server_fixtures::proxy::{Process, unused_address, wait_past};
use quorate_skip::require;
use serde_json::json;
use std::time::{Duration, Instant};

const INSTANCES: usize = 60;

/// HAProxy sends no checks and no requests, so the instances need not listen.
#[test]
fn a_server_template_keeps_every_instance() {
    if !require(succeeds("haproxy", &["-v"]), "haproxy") {
        return;
    }
    let (cluster, mut client) = start(1, "");
    for id in 0..INSTANCES {
        // Some instances share an address, and two have that of their node.
        let address = format!("127.0.0.{}", 1 + id % 50);
        client.put(
            REGISTER,
            json!({"Name": "web", "ID": id.to_string(), "Address": address, "Port": 9000 + id}),
        );
    }

    let address = unused_address();
    let dns = cluster[0].dns_addr();
    let config = format!(
        "global
         nbthread 1
         maxconn 100
         resolvers consul
         nameserver local {dns}
         accepted_payload_size 8192
         listen web
         bind {address}
         mode http
         http-request return status 200 content-type text/plain lf-string %[nbsrv(web)]
         default-server resolvers consul resolve-prefer ipv4 resolve-opts allow-dup-ip init-addr none
         server-template web {INSTANCES} _web._tcp.service.consul\n"
    );
    let haproxy = Process::spawn("haproxy", "-f config", &config, address, String::new());
    let usable = || http_get(haproxy.address.parse().unwrap(), "/")?.1.parse::<usize>().ok();
    wait_until("HAProxy to find every instance", || usable() == Some(INSTANCES));

    let began = Instant::now();
    while began.elapsed() < Duration::from_secs(if is_full_tier() { 60 } else { 3 }) {
        assert_eq!(usable(), Some(INSTANCES), "after {:?}", began.elapsed());
        wait_past(100);
    }

    client.put("agent/service/deregister/20", "");
    wait_until("HAProxy to drop a removed instance", || usable() == Some(INSTANCES - 1));
}
