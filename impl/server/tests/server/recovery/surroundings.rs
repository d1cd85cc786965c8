//! DNS, clocks, secrets and memory that change around a sound cluster.

use crate::forgetting::{rest, wait_for_metric};
use crate::members::wait_for_list;
use crate::tls::authority::{Authority, LOOPBACK};
use quorate_server_fixtures::cluster::{Cluster, Port, program, wait_until};
use quorate_server_fixtures::host::Host;
use quorate_server_fixtures::network::{Cut, Network};
use std::process::Command;

#[test]
fn peers_reconnect_at_their_last_known_addresses_while_dns_is_down() {
    let host = Host::new();
    let mut cluster = Cluster::configure(3, 0, "cluster_id = 'test'\ninsecure_peers = true");
    let network = Network::interpose(&cluster);
    for server in &mut cluster.servers {
        server.edit_config(|text| text.replace("peer_addr = \"127.0.0.1", "peer_addr = \"peer.test"));
        host.spawn(server);
    }

    cluster[0].wait_until_unready_with("to resolve to this machine");
    assert_eq!(cluster[0].get("/healthz").unwrap().0, 200);
    cluster[0].stop();
    host.spawn(&mut cluster[0]);
    host.set_name("peer.test", Some("127.0.0.1"));
    cluster.start_all();

    host.set_name("peer.test", None);
    network.cut(Cut::Reset, |_, _| true);
    cluster[0].wait_until_unready_with("no quorum");
    network.heal();
    cluster.start_all();
}

#[test]
fn a_certificate_that_is_not_valid_yet_heals_with_the_clock() {
    let Some(authority) = Authority::new("ours") else { return };
    let host = Host::new();
    host.set_1970(true);
    let mut cluster = Cluster::configure(
        2,
        0,
        "peer_cert_file = 'own.pem'\npeer_key_file = 'own.pem'\npeer_ca_file = 'ca.pem'",
    );
    for server in &mut cluster.servers {
        authority.equip(server, LOOPBACK);
        host.spawn(server);
    }

    cluster[0].wait_until_unready_with("check the clocks");
    host.set_1970(false);
    cluster.start_all();
}

#[test]
fn a_joining_server_waits_while_the_members_name_different_clusters() {
    let mut ours = Cluster::start(3);
    let theirs = Cluster::start(3);
    rest(&ours[0]).put("kv/owner", "ours");

    let [right, stale] = [&ours, &theirs].map(|cluster| cluster[1].peer_addr().to_string());
    let server = &mut ours[2];
    server.wipe();
    server.edit_config(|text| text.replace(&right, &stale));
    server.add_args(&["--join"]);
    server.spawn();

    server.wait_until_unready_with("servers 1 and 2 belong to different clusters");
    assert_eq!(server.get("/healthz").unwrap().0, 200);
    server.stop();
    assert!(!server.data_dir().exists());

    server.edit_config(|text| text.replace(&stale, &right));
    ours.start_all();
    assert_eq!(rest(&ours[2]).get("kv/owner?raw"), "ours");
}

#[test]
fn a_new_peer_secret_is_rolled_out_one_server_at_a_time() {
    const OLD: &str = "the-old-secret-of-the-cluster\n";
    const NEW: &str = "the-new-secret-of-the-cluster\n";
    let mut cluster = Cluster::configure(3, 0, "peer_secret_file = 'secret'");
    for server in &cluster.servers {
        server.write("secret", OLD);
    }
    cluster.start_all();

    for secrets in [&format!("{NEW}{OLD}"), NEW] {
        for index in 0..3 {
            cluster[index].stop();
            cluster[index].write("secret", secrets);
            cluster.start_all();
            wait_for_list(&cluster[index], "3 of 3 voters vote");
        }
    }

    cluster[0].stop();
    cluster[0].write("secret", OLD);
    cluster[0].start();
    cluster[0].wait_until_unready_with("the peer secrets differ");
}

#[test]
fn a_leader_with_less_memory_keeps_the_quota() {
    let mut cluster = Cluster::configure(1, 0, "");
    for mib in [1024, 160] {
        let mut command = Command::new("sh");
        command.args(["-c", &format!("ulimit -d {} && exec \"$0\" \"$@\"", mib * 1024), &program()]);
        cluster[0].spawn_with(command);
        cluster.start_all();

        rest(&cluster[0]).put("kv/after-the-election", "");
        wait_for_metric(&cluster[0], "quorate_quota_bytes", 224 << 20);
        cluster[0].stop();
    }
}

#[test]
fn a_restarted_server_probes_without_waiting_for_the_interval() {
    let mut cluster = Cluster::start(3);
    let dead = Port::reserve();
    let mut client = rest(&cluster[0]);
    let check = serde_json::json!({"TCP": dead.addr(), "Interval": "1h", "Status": "passing"});
    for number in 0..8 {
        client.put(
            "agent/service/register",
            format!(r#"{{"Name": "web", "ID": "{number}", "Check": {check}}}"#),
        );
    }

    cluster[0].kill();
    cluster.start_all();
    wait_until("the probes", || client.get("health/service/web?passing&stale") == serde_json::json!([]));
}
