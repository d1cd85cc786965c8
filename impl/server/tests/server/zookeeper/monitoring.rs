//! What ZooKeeper's probes and dashboards read: `mntr`, Prometheus, the listings and `/commands`.

use super::installed::ZooKeeper;
use super::words::layout;
use quorate_server_fixtures::client::*;
use quorate_server_fixtures::cluster::{Cluster, Port, Server, http_get, wait_until};
use quorate_server_fixtures::wire;
use quorate_wire::zookeeper::Operation;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;

/// A cluster that answers all words, and its admin ports.
fn start(voters: usize, observers: usize) -> (Cluster, Vec<Port>) {
    let mut cluster = Cluster::configure(voters, observers, "four_letter_words = ['*']\nsnapshot_bytes = 1");
    let mut ports = Vec::new();
    for server in &mut cluster.servers {
        let port = Port::reserve();
        server.add_args(&["--zk-admin-addr", &port.addr().to_string()]);
        ports.push(port);
    }

    cluster.start_all();
    (cluster, ports)
}

fn admin_keys(port: &Port) -> String {
    format!(
        "admin.enableServer=true\nadmin.serverAddress=127.0.0.1\nadmin.serverPort={}\n",
        port.addr().port()
    )
}

/// A client that owns and watches `/a`.
fn watcher(address: SocketAddr) -> Client {
    let mut client = Client::connect(address);
    client.ok(create("/a", b"", EPHEMERAL));
    client.ok(Operation::Exists { path: "/a", watch: true });
    client
}

fn command(port: &Port, name: &str) -> Value {
    let (status, body) = http_get(port.addr(), &format!("/commands/{name}")).unwrap();
    assert_eq!(status, 200, "{name}");
    serde_json::from_str(&body).unwrap()
}

fn monitor(server: &Server) -> BTreeMap<String, String> {
    let text = four_letters(server.zk_addr(), "mntr").unwrap();
    let pairs = text.lines().filter_map(|line| line.strip_prefix("zk_")?.split_once('\t'));
    pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
}

#[track_caller]
fn wait_for_key(server: &Server, key: &str, value: &str) {
    wait_until(&format!("{key} to be {value}"), || {
        monitor(server).get(key).is_some_and(|found| found == value)
    });
}

/// The path and the type of each value other than null. Keys that are numbers are left out of the path.
fn shape(value: &Value, path: &str) -> BTreeSet<String> {
    let kind = match value {
        Value::Object(fields) => {
            let below = |key: &str| format!("{path}.{}", key.trim_matches(char::is_numeric));
            return fields.iter().flat_map(|(key, field)| shape(field, &below(key))).collect();
        }
        Value::Array(items) => {
            return items.iter().flat_map(|item| shape(item, &format!("{path}[]"))).collect();
        }
        Value::Null => return BTreeSet::new(),
        Value::Bool(_) => "boolean",
        Value::Number(number) if number.is_f64() => "float",
        Value::Number(_) => "integer",
        Value::String(_) => "string",
    };
    BTreeSet::from([format!("{path}: {kind}")])
}

#[test]
fn commands_and_listings_have_the_shapes_of_a_zookeeper_leader() {
    let [their_admin, peers, elections] = [(); 3].map(|()| Port::reserve());
    let member = format!("server.1={}:{}", peers.addr(), elections.addr().port());
    let settings =
        format!("{}standaloneEnabled=false\ninitLimit=5\nsyncLimit=5\n{member}", admin_keys(&their_admin));
    let Some(zookeeper) = ZooKeeper::start_with(&settings) else { return };
    let (cluster, admins) = start(1, 1);
    let addresses = [cluster[0].zk_addr(), zookeeper.addr()];
    let _watchers = addresses.map(watcher);

    for path in ["/commands/ruok", "/commands/unknown"] {
        assert_eq!(http_get(admins[0].addr(), path), http_get(their_admin.addr(), path));
    }

    let complete = ["cons", "dirs", "dump", "isro", "lead", "wchc", "wchp", "wchs"];
    let partial = ["conf", "config", "env", "mntr", "srvr", "stat", "voting_view", "zabstate"];
    for name in complete.into_iter().chain(partial) {
        let answers = [&admins[0], &their_admin].map(|port| command(port, name));
        assert_eq!(answers[0]["command"], answers[1]["command"]);

        let [mut ours, theirs] = answers.map(|answer| shape(&answer, ""));
        ours.retain(|path| ![".quorated.", ".followers", ".problem"].iter().any(|own| path.starts_with(own)));
        if complete.contains(&name) {
            assert_eq!(ours, theirs, "{name}");
        } else {
            assert!(ours.len() > 3 && ours.is_subset(&theirs), "{name}: {:?}", &ours - &theirs);
        }
    }

    for word in ["wchs", "wchc", "wchp", "dirs", "dump"] {
        let [ours, theirs] = addresses.map(|address| {
            let text = four_letters(address, word).unwrap();
            let undated: Vec<&str> = text.split('\n').filter(|line| !line.contains(" expire at ")).collect();
            layout(&undated.join("\n"))
        });
        assert_eq!(ours, theirs, "{word}");
    }
}

#[test]
fn the_listings_show_the_real_watches_and_sessions() {
    let (cluster, admins) = start(1, 1);
    let mut client = watcher(cluster[1].zk_addr());
    client.ok(Operation::AddWatch { path: "/b\n0x1", mode: 1 });
    let id = client.session.session;
    let ask = |index: usize, word| four_letters(cluster[index].zk_addr(), word).unwrap();

    assert_eq!(ask(0, "wchs"), "0 connections watching 0 paths\nTotal watches:0\n");
    assert_eq!(ask(1, "wchs"), "1 connections watching 2 paths\nTotal watches:2\n");
    assert_eq!(ask(1, "wchc"), format!("{id:#x}\n\t/a\n\t/b\\n0x1\n\n"));
    assert_eq!(ask(1, "wchp"), format!("/a\n\t{id:#x}\n/b\\n0x1\n\t{id:#x}\n\n"));
    assert_eq!(command(&admins[1], "wchp")["path_to_session_ids"], json!({"/a": [id], "/b\n0x1": [id]}));

    assert!(ask(0, "dump").contains("Session Sets (1)/(1):\n1 expire at "));
    assert!(ask(0, "dump").contains(&format!("Sessions with Ephemerals (1):\n{id:#x}:\n\t/a\n")));
    assert!(ask(1, "dump").contains(&format!("Global Sessions(1):\n{id:#x}\t600000ms\n")));

    let long_path = format!("/{}", "x".repeat(100_000));
    client.ok(Operation::AddWatch { path: &long_path, mode: 0 });
    assert!(ask(1, "wchc").ends_with(&format!("\t{long_path}\n\n")));
}

#[test]
fn mntr_and_prometheus_follow_a_failover() {
    let (mut cluster, admins) = start(3, 1);
    let old = cluster.leader();
    let follower = (old + 1) % 3;
    let _watcher = watcher(cluster[old].zk_addr());

    wait_for_key(&cluster[old], "peer_state", "leading - broadcast");
    wait_for_key(&cluster[follower], "peer_state", "following - broadcast");
    wait_for_key(&cluster[3], "peer_state", "observing - broadcast");
    assert!(!monitor(&cluster[follower]).contains_key("pending_syncs"));

    let expected = [
        ("pending_syncs", 0),
        ("quorum_size", 3),
        ("learners", 3),
        ("synced_followers", 2),
        ("synced_observers", 1),
        ("znode_count", 5),
        ("watch_count", 1),
        ("ephemerals_count", 1),
    ];
    for (key, value) in expected {
        wait_for_key(&cluster[old], key, &value.to_string());
        assert_eq!(cluster[old].metric(key), Some(value), "{key}");
    }
    assert_eq!(cluster[old].metric("updatelatency_count"), Some(1));
    for name in ["fsynctime_count", "snapshottime_count", "response_bytes", "open_file_descriptor_count"] {
        wait_until(name, || cluster[old].metric(name) > Some(0));
    }

    let elections = cluster[follower].metric("election_time_count");
    cluster[old].kill();
    let new = cluster.leader();
    wait_for_key(&cluster[new], "synced_followers", "1");
    assert!(cluster[follower].metric("election_time_count") > elections);
    assert_eq!(command(&admins[follower], "leader")["leader_id"], cluster[new].id);

    cluster[new].kill();
    wait_until("the quorum to be missed", || command(&admins[3], "ruok")["error"].is_string());
    assert_eq!(command(&admins[3], "zabstate")["zabstate"], "election");
}

#[test]
fn the_admin_port_answers_before_the_founding_and_refuses_foreign_pages() {
    let admin = Port::reserve();
    let address = admin.addr().to_string();
    let mut cluster = Cluster::configure(2, 0, "");
    cluster[0].add_args(&["--zk-admin-addr", &address]);

    cluster[0].start();
    let error = "This ZooKeeper instance is not currently serving requests";
    assert_eq!(command(&admin, "ruok"), json!({"command": "ruok", "error": error}));

    cluster.start_all();
    assert_eq!(wire::get(&address, "localhost\norigin: http://foreign.test", "/commands/dump"), "403");
}

#[test]
fn a_zoo_cfg_opens_the_admin_port_but_an_existing_cluster_must_opt_in() {
    let admin = Port::reserve();
    let mut server = Server::new(1);
    let metrics =
        format!("metricsProvider.httpHost=127.0.0.1\nmetricsProvider.httpPort={}", server.http_addr().port());
    let file = format!("dataDir=quorated-data\n{metrics}\n{}", admin_keys(&admin));
    server.write("zoo.cfg", &file);
    server.add_args(&["--zoo-cfg", "zoo.cfg"]);

    server.start();
    server.wait_until_ready();
    assert_eq!(command(&admin, "ruok"), json!({"command": "ruok", "error": null}));
    assert_eq!(server.metric("znode_count"), Some(4));
    server.stop();

    // The directory of an earlier release lacks this file.
    std::fs::remove_file(server.data_dir().join("origin.toml")).unwrap();
    server.spawn();
    assert_eq!(server.wait_for_exit().code(), Some(2));
    server.wait_for_log("--opt-in admin-port");

    server.write("zoo.cfg", file + "admin.commandURL=/zk/");
    server.add_args(&["--opt-in", "admin-port"]);
    server.start();
    assert_eq!(http_get(admin.addr(), "/zk/ruok").unwrap().0, 200);
    assert!(http_get(admin.addr(), "/zk").unwrap().1.contains("href=\"/zk/monitor\""));
    for path in ["/commands/ruok", "/v1/kv/a", "/admin/v1/status"] {
        assert_eq!(http_get(admin.addr(), path).unwrap().0, 404, "{path}");
    }
}
