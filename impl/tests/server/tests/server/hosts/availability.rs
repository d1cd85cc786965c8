//! Stalled links, slow disks and a full cluster, with the default timeouts.

use super::{REGISTER, current_server, holder, lock, passing, reporting, start_agent};
use quorate_server_fixtures::cluster::{Cluster, wait_for};
use quorate_server_fixtures::network::{Cut, Network};
use quorate_server_fixtures::proxy::wait_past;
use quorate_server_fixtures::rest::Rest;
use serde_json::json;

#[test]
fn a_host_loses_nothing_to_a_follower_whose_links_stall_ever_longer() {
    let mut cluster = Cluster::configure(3, 0, "cluster_id = 'stalls'");
    let network = Network::interpose(&cluster);
    cluster.start_all();

    let mut id = 0;
    let (_agent, mut client, used) = wait_for("an agent at a follower", || {
        id += 1;
        let (agent, mut client) = start_agent(&cluster, id, "");
        let used = current_server(&cluster, &mut client);
        (used != cluster.leader()).then_some((agent, client, used))
    });
    client.put(REGISTER, reporting("web", "1h"));
    let session = lock(&mut client, json!({}));

    for stall_ms in [1_700, 3_800, 11_000] {
        network.heal();
        wait_past(1_000);
        network.cut(Cut::BlackHole, |from, to| from == used || to == used);
        wait_past(stall_ms);
    }

    let mut sound = Rest::new(cluster[(used + 1) % 3].http_addr());
    assert_eq!(holder(&mut sound, "lock"), session);
    assert_eq!(passing(&mut sound, "web"), 1);
}
