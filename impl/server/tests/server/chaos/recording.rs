//! The servers record their runs, which are validated against the models of the log and the lock service.

use quorate::validate::{LogVerdict, Validation};
use quorate_checks_recorded::validator;
use quorate_server_fixtures::client::{Client, PERSISTENT, acl, children, create, delete, exists, get, set};
use quorate_server_fixtures::cluster::{Cluster, Server, wait_until};
use quorate_wire::zookeeper::{Operation, opcode};
use serde_json::{Value, json};
use std::fs;
use std::path::PathBuf;

/// The line of a configuration that turns the recording on.
pub(super) const SETTING: &str = "trace_events = \"events.jsonl\"";

const EPHEMERAL_SEQUENTIAL: i32 = 3;
const CONTAINER: i32 = 4;

fn file(server: &Server) -> PathBuf {
    server.dir().join("events.jsonl")
}

/// Kills the servers, and expects the models to accept their run. Otherwise its files are kept.
#[track_caller]
pub(super) fn validate(servers: &mut [Server]) -> Validation {
    let folder = tempfile::tempdir().unwrap().keep();
    let mut files = Vec::new();
    for server in servers {
        server.kill();
        let link = folder.join(format!("server-{}.jsonl", server.id));
        fs::hard_link(file(server), &link).unwrap();
        files.push(link);
    }

    let validation = quorate::test::validates(&validator(), &files);
    println!("{validation}");
    fs::remove_dir_all(folder).unwrap();
    validation
}

/// A lock is handed over, and writes of every kind succeed and fail. Then all servers are killed, and started again.
fn short_run() -> Cluster {
    let mut cluster = Cluster::start_with(3, &format!("{SETTING}\ncontainer_ms = 100"));
    let leader = cluster.leader();
    cluster.servers.swap(0, leader);

    let mut holder = Client::connect(cluster[0].zk_addr());
    let mut waiter = Client::connect(cluster[0].zk_addr());
    holder.ok(Operation::Create {
        opcode: opcode::CREATE_CONTAINER,
        path: "/private",
        data: Some(b"private data"),
        acl: acl(31, "world", "anyone"),
        mode: CONTAINER,
        ttl_ms: 0,
    });
    for client in [&mut holder, &mut waiter] {
        client.ok(create("/private/", b"", EPHEMERAL_SEQUENTIAL));
        client.ok(children("/private"));
    }
    holder.ok(Operation::CloseSession);

    waiter.ok(children("/private"));
    waiter.ok(Operation::Multi(vec![create("/4915112345678", b"", PERSISTENT), set("/private", b"private")]));
    waiter.ok(Operation::SetAcl {
        path: "/4915112345678",
        acl: acl(31, "digest", "private:hash"),
        version: -1,
    });
    for refused in
        [delete("/private"), get("/missing"), set("/4915112345678", b""), create("/a/b", b"", PERSISTENT)]
    {
        assert_ne!(waiter.call(refused).error(), 0);
    }
    waiter.ok(delete("/private/0000000001"));
    wait_until("the container to be removed", || waiter.call(exists("/private")).error() != 0);

    for server in &mut cluster.servers {
        kill_during_a_line(server);
    }
    for server in &mut cluster.servers {
        server.start();
        kill_during_a_line(server);
    }
    cluster
}

fn kill_during_a_line(server: &mut Server) {
    server.kill();
    let events = fs::read_to_string(file(server)).unwrap();
    if events.ends_with('\n') {
        fs::write(file(server), events + r#"{"action":"Sy"#).unwrap();
    }
}

/// Each patch in `impl/server/tests/defects` makes this test fail.
#[test]
fn a_short_run_with_torn_lines_is_accepted_and_holds_no_user_data() {
    let mut cluster = short_run();
    let report = validate(&mut cluster.servers).to_string();
    assert!(report.contains("Never taken: Expire."), "{report}");
    assert_eq!(report.matches("an unfinished last line").count(), 3, "{report}");

    for server in &cluster.servers {
        let events = fs::read_to_string(file(server)).unwrap();
        // The last one is "priv" as a list of bytes.
        for text in ["private", "missing", "5112345678", "112,114,105,118"] {
            assert!(!events.contains(text), "server {} has recorded {text}", server.id);
        }
    }
}

#[test]
fn the_patches_of_the_planted_defects_apply() {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/defects/run");
    assert!(std::process::Command::new(script).arg("--check").status().unwrap().success());
}

#[test]
fn a_falsified_event_is_rejected_at_its_line() {
    // The last event of this kind that has the field gets the value.
    let cases = [
        ("Execute", "/value", json!("other"), "which takes 2 votes"),
        ("Execute", "/slot", json!(999), "but its next slot is"),
        ("Execute", "/tree/Close", json!(999), ""),
        ("Sync", "/records/0/Votes/ballot/0", json!(999), "propose"),
        ("Send", "/ballot/0", json!(999), ""),
        ("Start", "/promised", json!([0, 0, 0]), "without its synced promise"),
        ("Start", "/snapshot", json!(999), "the snapshot has 999 slots"),
        ("Reply", "/xid", json!(999), "is not the next one"),
        ("Reply", "/zxid", json!(1), "the client has seen"),
        ("Reply", "/node/created", json!(1), "the model has"),
        ("Reply", "/names/0", json!("other"), "lists other children"),
        ("Reply", "/result/Done/1/Set", json!(7), "but the model's is"),
    ];

    let cluster = short_run();
    let files: Vec<PathBuf> = cluster.servers.iter().map(file).collect();
    let text = fs::read_to_string(&files[0]).unwrap();
    let recorded: Vec<Value> = text.lines().map_while(|line| serde_json::from_str(line).ok()).collect();

    for (action, field, value, reason) in cases {
        let mut events = recorded.clone();
        let index = events
            .iter()
            .rposition(|event| event["action"] == action && event.pointer(field).is_some())
            .expect(field);
        *events[index].pointer_mut(field).unwrap() = value;
        let lines: Vec<String> = events.iter().map(Value::to_string).collect();
        fs::write(&files[0], lines.join("\n")).unwrap();

        let validation = validator().validate(&files).unwrap();
        let LogVerdict::Rejected(event) = &validation.verdict else { panic!("{field}: {validation}") };
        assert_eq!((&event.file, event.line), (&files[0], index + 1), "{field}: {validation}");
        assert!(event.reason.contains(reason), "{field}: {validation}");
    }
}

#[test]
fn another_file_is_not_overwritten_and_a_late_recording_is_not_validated() {
    let mut cluster = Cluster::start(1);
    let server = &mut cluster[0];
    server.kill();
    server.add_args(&["--trace-events", "events.jsonl"]);

    server.write("events.jsonl", "notes");
    server.spawn();
    assert_eq!(server.wait_for_exit().code(), Some(1));
    server.wait_for_log("events.jsonl: the file exists, and is not a recording");
    assert_eq!(fs::read_to_string(file(server)).unwrap(), "notes");

    server.write("events.jsonl", "");
    server.start();
    server.kill();
    let error = validator().validate([file(server)]).unwrap_err().to_string();
    assert!(
        error.ends_with("events.jsonl:1: expected a recording that begins with an empty data directory"),
        "{error}"
    );
}
