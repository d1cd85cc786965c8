//! Starts the processes for the files of `checks/harness/explorer/test/console`, which test the pages in Chromium.

use super::scene;
use crate::consul::{REGISTER, session, start};
use crate::reference;
use crate::tls::authority::{Authority, LOOPBACK};
use crate::zookeeper::installed::{self, succeeds};
use crate::zookeeper::stock::{Program, curator, kazoo};
use quorate_server_fixtures::client::{Client, PERSISTENT, create};
use quorate_server_fixtures::cluster::{Cluster, Port, wait_until};
use quorate_server_fixtures::instances::Instance;
use quorate_server_fixtures::proxy::{Process, route, unused_address};
use quorate_server_fixtures::rest::Rest;
use quorate_skip::require;
use serde_json::json;
use std::path::Path;
use std::process::{Command, Stdio};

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

/// The command that runs a file of browser tests.
fn browser_tests(file: &str) -> Option<Command> {
    let explorer = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../checks/harness/explorer");
    let browser = std::env::var("CHROMIUM").unwrap_or("/usr/bin/chromium".to_owned());
    let has_driver = succeeds("node", &["--version"]) && explorer.join("node_modules").exists();
    let is_installed = has_driver && succeeds(&browser, &["--version"]);
    require(is_installed, "chromium, node and the explorer's packages").then_some(())?;

    let mut command = Command::new("node");
    command.arg(explorer.join("test/console").join(file)).arg(browser);
    Some(command)
}

#[track_caller]
fn assert_passes(tests: &mut Command) {
    let output = tests.output().unwrap();
    let report = [output.stdout, output.stderr].concat();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&report));
}

#[test]
fn the_pages_work_in_a_browser() {
    let Some(mut tests) = browser_tests("pages.mjs") else { return };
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

    assert_passes(tests.args([&server, &proxy.admin, &proxy.address, &prefixed.address]));
}

#[test]
fn the_console_says_what_a_token_hides_also_over_https() {
    const ROOT: &str = "root-0123456789abcdef";
    const TOKENS: &str = "[tokens.operator]\nsecret = 'operator-0123456789abcdef'\noperator = 'read'\n\
                          [tokens.web]\nsecret = 'web-0123456789abcdef'\nkey_prefix = { 'web/' = 'read' }\n\
                          service = { web = 'read' }\nnode = { host = 'read' }";
    let Some(mut tests) = browser_tests("tokens.mjs") else { return };
    let Some(authority) = Authority::new("ours") else { return };

    let https = Port::reserve();
    let settings = format!(
        "acl_file = 'acl.toml'\nhttp_token_file = 'root'\n\
         https_addr = '{}'\ntls_cert_file = 'own.pem'\ntls_key_file = 'own.pem'",
        https.addr()
    );
    let mut cluster = Cluster::configure(1, 0, &settings);
    authority.equip(&cluster[0], LOOPBACK);
    cluster[0].write("acl.toml", TOKENS);
    cluster[0].write("root", ROOT);
    cluster.start_all();

    let mut client = Rest::new(cluster[0].http_addr());
    client.headers = format!("X-Consul-Token: {ROOT}\r\n");
    scene::register(&mut client, "web", "web", "passing");
    scene::register(&mut client, "payments", "payments", "critical");

    assert_passes(tests.arg(https.addr().to_string()));
}

#[test]
fn the_console_shows_neither_absent_nor_old_data_as_present() {
    let Some(mut tests) = browser_tests("freshness.mjs") else { return };
    let (empty, _) = start(1, "");
    let (large, mut client) = start(1, "");
    scene::add_bulk(&mut client, "bulk/k");
    let _contenders = scene::add_lock(&large[0]);

    for server in [&empty[0], &large[0]] {
        tests.args([server.http_addr().to_string(), server.pid().to_string()]);
    }
    assert_passes(&mut tests);
}

#[test]
fn the_console_shows_the_locks_of_stock_clients_and_no_semaphore_as_a_lock() {
    let Some(mut tests) = browser_tests("locks.mjs") else { return };
    let (Some(kazoo), Some(curator)) = (kazoo(), curator()) else { return };
    if !require(reference::version().is_some(), "consul") {
        return;
    }

    let (cluster, mut client) = start(1, "max_session_timeout_ms = 120000");
    let server = &cluster[0];
    let programs = [kazoo, curator]
        .map(|mut command| Program::start(command.arg(server.zk_addr().to_string()).arg("held")));
    let _commands = ["lock -pass-stdin job cat", "lock -pass-stdin -n 2 pool cat"].map(|args| {
        let mut command = reference::program();
        command.env("CONSUL_HTTP_ADDR", server.http_addr().to_string()).args(args.split(' '));
        installed::Process(command.stdin(Stdio::piped()).spawn().unwrap())
    });

    for program in &programs {
        program.expect("held");
    }
    for key in ["kv/job/.lock", "kv/pool/.lock"] {
        wait_until("Consul's commands", || client.call("GET", key, "").status == 200);
    }
    assert_passes(tests.arg(server.http_addr().to_string()));
}
