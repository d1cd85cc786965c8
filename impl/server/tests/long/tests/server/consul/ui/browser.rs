//! Starts the processes for `checks/explorer/test/console/pages.mjs`, which tests both pages in Chromium.

use super::scene;
use crate::consul::{REGISTER, session};
use crate::zookeeper::installed::succeeds;
use quorate_server_fixtures::client::{Client, PERSISTENT, create};
use quorate_server_fixtures::instances::Instance;
use quorate_server_fixtures::proxy::{Process, route, unused_address};
use quorate_server_fixtures::rest::Rest;
use quorate_skip::require;
use serde_json::json;
use std::path::Path;
use std::process::Command;

fn markup(name: &str) -> String {
    format!("<i id={name}>")
}

fn add_markup(consul: &mut Rest, zookeeper: &mut Client) {
    let service = json!({
        "Name": markup("service"),
        "ID": markup("instance"),
        "Tags": [markup("tag")],
        "Meta": {"key": markup("meta")},
        "Check": {"TTL": "1h", "Status": "warning", "Notes": markup("notes")},
    });
    consul.put(REGISTER, service);

    let id = session(consul, json!({"Name": markup("session")}));
    consul.put(&format!("kv/%3Ci%20id=key%3E?acquire={id}"), markup("value"));

    let lock = format!("/{}", markup("lock"));
    zookeeper.ok(create(&lock, "long".repeat(100).as_bytes(), PERSISTENT));
    zookeeper.ok(create(&format!("{lock}/lock-"), markup("holder").as_bytes(), scene::EPHEMERAL_SEQUENTIAL));
}

#[test]
fn the_pages_work_in_a_browser() {
    let explorer = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../../checks/explorer");
    let browser = std::env::var("CHROMIUM").unwrap_or("/usr/bin/chromium".to_owned());
    let has_driver = succeeds("node", &["--version"]) && explorer.join("node_modules").exists();
    if !require(
        has_driver && succeeds(&browser, &["--version"]),
        "chromium, node and the explorer's packages",
    ) {
        return;
    }

    let cluster = scene::cluster_with_a_lost_vote();
    let mut client = Rest::new(cluster[0].http_addr());
    scene::add_services(&mut client);
    scene::add_failing_host(&mut client);
    scene::add_keys(&mut client);
    let mut contenders = scene::add_lock(&cluster[0]);
    add_markup(&mut client, &mut contenders[0]);

    let instance = Instance::start("a");
    let dead_route = route(&[&unused_address()]) + "prefix = '/reports'\ncheck_path = '/health'\n";
    let proxy = Process::proxy(&(route(&[&instance.address]) + &dead_route));
    let server = cluster[0].http_addr().to_string();
    let prefixed = Process::proxy(&(route(&[&server]) + "prefix = '/consul'\nstrip_prefix = true\n"));

    let output = Command::new("node")
        .arg(explorer.join("test/console/pages.mjs"))
        .args([&browser, &server, &proxy.admin, &proxy.address, &prefixed.address])
        .output()
        .unwrap();
    let report = [output.stdout, output.stderr].concat();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&report));
}
