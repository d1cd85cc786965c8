//! The names, labels and types of the metrics, on which dashboards and alerts depend. The files beside this one list
//! them: lines may be added, but none may change.

use crate::tls::authority::{Authority, LOOPBACK};
use quorate_server_fixtures::cluster::Cluster;
use quorate_server_fixtures::proxy::{Process, route};
use quorate_server_fixtures::wire::{Wire, get, named, outcome};

fn scrape(address: &str) -> String {
    let mut wire = Wire::open(address, "GET /metrics HTTP/1.1\nhost: test\nconnection: close\n\n");
    let response = wire.until("the end of the connection");

    let content_type = "\ncontent-type: text/plain; version=0.0.4; charset=utf-8\n";
    assert!(response.to_lowercase().contains(content_type), "{response}");
    outcome(&response).to_owned()
}

/// Compares a page, without its help texts and values.
#[track_caller]
fn assert_has_series(page: &str, expected: &str) {
    let mut found = String::new();
    for line in page.lines() {
        if line.starts_with("# TYPE") {
            found += &format!("{line}\n");
        } else if !line.starts_with('#') {
            let (series, _value) = line.rsplit_once(' ').unwrap();
            found += &format!("{series}\n");
        }
    }

    let difference = expected.lines().zip(found.lines()).find(|(expected, found)| expected != found);
    assert!(found == expected, "first difference: {difference:?}; the page has:\n{found}");
}

#[test]
fn the_server_keeps_its_metrics() {
    let Some(authority) = Authority::new("ours") else { return };
    let settings = "peer_cert_file = 'own.pem'\npeer_key_file = 'own.pem'\npeer_ca_file = 'ca.pem'";
    let mut cluster = Cluster::configure(3, 0, settings);
    for server in &cluster.servers {
        authority.equip(server, LOOPBACK);
    }
    cluster.start_all();

    let page = scrape(&cluster[0].http_addr().to_string());
    // ZooKeeper's names follow. They depend on the role, and are compared with `mntr` elsewhere.
    let (page, _) = page.split_once("# HELP avg_latency").unwrap();
    assert_has_series(&page.replace(env!("CARGO_PKG_VERSION"), "VERSION"), include_str!("server.txt"));
}

#[test]
fn the_proxy_keeps_its_metrics() {
    let instance = named("a");
    let proxy = Process::proxy(&route(&[&instance]));
    assert_eq!(get(&proxy.address, "test", "/"), "a");

    let page = scrape(&proxy.admin);
    assert_has_series(&page.replace(&instance, "INSTANCE"), include_str!("proxy.txt"));
    assert_eq!(proxy.metric("response_seconds_bucket", "10"), 1);
    assert_eq!(proxy.metric("response_seconds_count", "/"), 1);
}

#[test]
fn label_values_are_escaped() {
    let proxy = Process::proxy(&(route(&[&named("a")]) + r#"prefix = '/a"b\c'"#));

    let page = scrape(&proxy.admin);
    assert!(page.contains(r#"quorated_proxy_stale{route="/a\"b\\c"} 0"#), "{page}");
}
