//! Servers that start without their data, and what follows.

use super::command::{aside, recover_all};
use crate::forgetting::{copy, rest, revert, start, wait_for_metric};
use crate::members::wait_for_list;
use quorate_server_fixtures::client::{Client, four_letters, get};
use quorate_server_fixtures::cluster::{Cluster, Port, Server, http_get, wait_until};
use quorate_server_fixtures::operator::member;

fn probes(server: &Server, admin: &Port) -> [bool; 7] {
    let word = |word, sign| four_letters(server.zk_addr(), word).is_ok_and(|answer| answer.contains(sign));
    [
        word("ruok", "imok"),
        word("srvr", "Mode"),
        word("mntr", "zk_server_state"),
        word("isro", "rw"),
        http_get(admin.addr(), "/commands/ruok").is_some_and(|(_, body)| body.contains("\"error\" : null")),
        server.get("/v1/status/leader").is_some_and(|(_, body)| body.contains(':')),
        server.get("/readyz").is_some_and(|(status, _)| status == 200),
    ]
}

#[test]
fn no_probe_passes_before_an_emptied_server_votes() {
    let (mut cluster, [a, b, _]) = start("no_auto_replace = true");
    let admin = Port::reserve();
    cluster[b].wipe();
    cluster[b].add_args(&["--zk-admin-addr", &admin.addr().to_string()]);
    cluster[b].spawn();

    wait_until("the server to catch up", || {
        let has_caught_up = cluster[b].metric("quorate_ready") == Some(1);
        assert_eq!(probes(&cluster[b], &admin), [false; 7]);
        has_caught_up
    });
    assert_eq!(cluster[b].get("/healthz").unwrap().0, 200);

    member(&cluster[a], &format!("replace {}", b + 1)).unwrap();
    wait_until("every probe to pass", || probes(&cluster[b], &admin) == [true; 7]);
}

#[test]
fn servers_that_were_emptied_too_fast_are_recovered() {
    let (mut cluster, [a, b, c]) = start("no_auto_replace = true");
    cluster[b].wipe();
    cluster[b].start();
    wait_for_metric(&cluster[b], "quorate_ready", 1);
    cluster[c].wipe();
    cluster[c].start();

    wait_for_list(&cluster[a], "run `quorated recover`");
    cluster[a].wait_until_unready_with("run `quorated recover`");
    recover_all(&mut cluster, "");
    assert_eq!(rest(&cluster[c]).get("kv/common?raw"), "kept");
}

#[test]
fn a_volume_that_returns_is_put_aside_only_while_a_majority_serves() {
    let (mut cluster, [a, b, c]) = start("");
    let volume = copy(&mut cluster[b]);
    cluster[b].wipe();
    cluster.start_all();
    wait_for_list(&cluster[a], "configuration 1: 3 of 3");

    cluster[c].stop();
    revert(&mut cluster[b], &volume);
    cluster[b].spawn();
    cluster[b].wait_until_unready_with("rejoins once a majority serves");
    assert_eq!(cluster[b].get("/healthz").unwrap().0, 200);
    cluster[b].stop();
    assert_eq!(aside(&cluster[b]), None);

    cluster.start_all();
    wait_for_list(&cluster[a], "configuration 2: 3 of 3");
    assert!(aside(&cluster[b]).unwrap().join("manifest").exists());
}

#[test]
fn edited_client_ports_count_after_an_automatic_replacement() {
    let mut cluster = Cluster::configure(3, 0, "");
    for server in &cluster.servers {
        for listed in &cluster.servers {
            let line = format!("peer_addr = \"{}\"\n", listed.peer_addr());
            server.edit_config(|text| {
                text.replace(&line, &format!("{line}zk_addr = \"{}\"\n", listed.zk_addr()))
            });
        }
    }
    cluster.start_all();
    cluster[2].wipe();
    cluster.start_all();

    let port = Port::reserve();
    let [old, new] = [cluster[1].zk_addr(), port.addr()].map(|address| address.to_string());
    for index in 0..3 {
        cluster[index].stop();
        cluster[index].edit_config(|text| text.replace(&old, &new));
        cluster.start_all();
    }

    let mut client = Client::connect(port.addr());
    wait_until("the new port", || {
        String::from_utf8_lossy(client.ok(get("/zookeeper/config")).data().unwrap()).contains(&new)
    });
    wait_for_list(&cluster[0], "configuration 2: 3 of 3");
}
