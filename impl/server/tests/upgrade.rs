//! Rolling upgrades from the last release, and rollbacks to it.
//!
//! This is a program of its own, which only `cargo test --workspace --test upgrade` builds. It builds that release's
//! `quorated` from the git history, unless `QUORATE_RELEASED_SERVER` gives a path.

use quorate_server_fixtures::certificates::Certificates;
use quorate_server_fixtures::cluster::{Cluster, Server, program, wait_until};
use quorate_server_fixtures::ledger::{Ledger, audit};
use quorate_server_fixtures::operator::{files, run, seed};
use quorate_server_fixtures::rest::Rest;
use quorate_server_fixtures::tls_upgrade::{self, Setup};
use std::path::{Path, PathBuf};
use std::process::Command;

/// Version 0.1.17.
const RELEASE: &str = "b4539b540673c7a644b348f55cd5f967a5e0ac92";

fn main() {
    let old = &released_server();
    let new = &PathBuf::from(program());

    a_loaded_cluster_upgrades_and_rolls_back_without_losing_a_write_or_a_session(old, new);
    println!("A rolling upgrade and a rollback have lost no write and no session");

    directories_and_backups_of_the_release_open(old, new);
    the_release_opens_a_directory_that_was_closed(old);
    a_quarantine_of_the_release_lasts(old);
    println!("Directories, backups and a quarantine have crossed between the releases");

    agents_and_servers_of_both_releases_work_together(old, new);
    println!("Agents and servers of both releases have worked together");

    for setup in [
        Setup::Authority(""),
        Setup::Authority("peer_secret_file = 'secret'"),
        Setup::Authority("peer_secret_file = 'secret'\npeer_tls = 'accept'"),
        Setup::Authority("peer_secret_file = 'secret'\npeer_tls = 'dial'"),
        Setup::SharedName,
        Setup::SelfSignedStores,
        Setup::Wildcards,
    ] {
        tls_upgrade::roll(&Certificates::new().expect("this test needs openssl"), setup, old);
        println!("A rolling upgrade with TLS has kept its quorum: {setup:?}");
    }
}

fn released_server() -> PathBuf {
    if let Some(path) = std::env::var_os("QUORATE_RELEASED_SERVER") {
        return path.into();
    }

    let dir = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("release-{RELEASE:.8}"));
    let program = dir.join("quorated");
    if program.exists() {
        return program;
    }
    std::fs::create_dir_all(&dir).unwrap();

    // `git archive` takes only the folder that it runs in. The program gets its name last, so that an interrupted
    // build is repeated.
    let script = r#"git -C "$(git -C "$0" rev-parse --show-toplevel)" archive "$1" | tar -x &&
        CARGO_PROFILE_DEV_OPT_LEVEL=0 cargo build --locked --target-dir target --bin quorated &&
        cp target/debug/quorated quorated.new && mv quorated.new quorated"#;
    let arguments = ["-c", script, env!("CARGO_MANIFEST_DIR"), RELEASE];
    let status = Command::new("sh").args(arguments).current_dir(&dir).status().unwrap();
    assert!(status.success(), "cannot build commit {RELEASE}, which needs a clone with the full history");
    program
}

fn wait_until_all_vote(cluster: &Cluster) {
    cluster.servers.iter().for_each(Server::wait_until_ready);
    wait_until("all to vote", || cluster.servers.iter().all(|it| it.metric("quorate_voting") == Some(1)));
}

fn a_loaded_cluster_upgrades_and_rolls_back_without_losing_a_write_or_a_session(old: &Path, new: &Path) {
    // A server that was away catches up by snapshot, so those cross between the releases too.
    let mut cluster = Cluster::configure(3, 0, "snapshot_bytes = 1000\nretained_entries = 1");
    for server in &mut cluster.servers {
        server.spawn_with(Command::new(old));
    }
    wait_until_all_vote(&cluster);
    let ledger = Ledger::start(cluster.servers.iter().map(Server::zk_addr).collect());

    // The two releases have the same cluster format, so a rollback is allowed even after the last server.
    for program in [new, old, new] {
        for index in 0..3 {
            ledger.advance();
            if index == 1 {
                cluster[index].kill();
            } else {
                cluster[index].stop();
            }

            ledger.advance();
            cluster[index].spawn_with(Command::new(program));
            wait_until_all_vote(&cluster);
        }
    }

    let acknowledged = ledger.advance();
    ledger.stop();
    assert!(cluster.servers.iter().all(|server| audit(server.zk_addr()) >= acknowledged));
}

fn directories_and_backups_of_the_release_open(old: &Path, new: &Path) {
    let server = &mut Cluster::configure(1, 0, "")[0];
    server.spawn_with(Command::new(old));
    server.wait_until_ready();
    Rest::new(server.http_addr()).put("kv/kept", "1");

    let online = format!("snapshot save online --addr {}", server.http_addr());
    run(old.to_str().unwrap(), server.dir(), &online).unwrap();
    server.kill();
    run(new.to_str().unwrap(), server.dir(), "snapshot save offline --data-dir quorated-data").unwrap();

    for name in ["online", "offline"] {
        let mut restored = Cluster::configure(1, 0, "");
        seed(&restored.servers, &format!("snapshot restore {}", server.dir().join(name).display()));
        restored.start_all();
        assert_eq!(Rest::new(restored[0].http_addr()).get("kv/kept?raw"), 1, "{name}");
    }

    server.start();
    server.wait_until_ready();
    assert_eq!(Rest::new(server.http_addr()).get("kv/kept?raw"), 1);
}

/// Each of the two changes its release while the other runs on. The agent has enough services to append to its file.
fn agents_and_servers_of_both_releases_work_together(old: &Path, new: &Path) {
    let server = &mut Cluster::configure(1, 0, "")[0];
    let agent = &mut Server::new(1);
    let flags = format!(
        "agent --servers {} --node-name host --http-addr {} --dns-addr 127.0.0.1:0",
        server.http_addr(),
        agent.http_addr()
    );
    agent.args = flags.split(' ').map(String::from).collect();
    for process in [&mut *server, &mut *agent] {
        process.spawn_with(Command::new(old));
        process.wait_until_ready();
    }

    let mut registered = 0;
    let steps = [(true, new), (false, new), (false, old), (false, new), (true, old), (true, new)];
    for (is_agent, program) in steps {
        let process = if is_agent { &mut *agent } else { &mut *server };
        process.stop();
        process.spawn_with(Command::new(program));
        server.wait_until_ready();
        agent.wait_until_ready();

        let mut client = Rest::new(agent.http_addr());
        for _ in 0..30 {
            registered += 1;
            let service = format!(r#"{{"Name": "web", "ID": "{registered}", "Check": {{"TTL": "1h"}}}}"#);
            client.put("agent/service/register", service);
            client.put(&format!("agent/check/pass/service:{registered}"), "");
        }

        let mut catalog = Rest::new(server.http_addr());
        let mut passing = || catalog.get("health/service/web?passing").as_array().unwrap().len();
        wait_until("all instances to pass", || passing() == registered);
    }
}

/// Such a log ends in a mark although it is sealed, which the release must not take for a torn batch.
fn the_release_opens_a_directory_that_was_closed(old: &Path) {
    let server = &mut Cluster::configure(1, 0, "")[0];
    server.start();
    server.wait_until_ready();
    Rest::new(server.http_addr()).put("kv/kept", "1");
    server.stop();

    server.spawn_with(Command::new(old));
    server.wait_until_ready();
    assert_eq!(Rest::new(server.http_addr()).get("kv/kept?raw"), 1);
    assert!(!server.log().contains("cutting the last batch"), "{}", server.log());
}

fn a_quarantine_of_the_release_lasts(old: &Path) {
    let mut cluster = Cluster::configure(3, 0, "");
    for server in &mut cluster.servers {
        server.spawn_with(Command::new(old));
    }
    wait_until_all_vote(&cluster);

    let server = &mut cluster[0];
    server.stop();
    let copy = files(&server.data_dir());
    server.spawn_with(Command::new(old));
    server.wait_until_ready();
    Rest::new(server.http_addr()).put("kv/kept", "1");

    server.wipe();
    std::fs::create_dir(server.data_dir()).unwrap();
    for (path, bytes) in copy {
        std::fs::write(path, bytes).unwrap();
    }
    server.spawn_with(Command::new(old));
    wait_until("the quarantine", || server.metric("quorate_forgotten") == Some(1));

    // Without its peers, the server can learn of the quarantine only from its disk.
    for server in &mut cluster.servers {
        server.stop();
    }
    cluster[0].spawn();
    cluster[0].wait_until_unready_with("quarantined");
}
