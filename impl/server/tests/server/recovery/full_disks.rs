//! Volumes that fill.

use crate::forgetting::{rest, wait_for_metric};
use crate::members::wait_for_list;
use quorate_server_fixtures::client::{Client, PERSISTENT, create, delete, exists, get, set};
use quorate_server_fixtures::cluster::{Cluster, Server, wait_until};
use quorate_server_fixtures::host::Host;
use std::fs;
use std::io::Write;

const MIB: u64 = 1 << 20;
const QUOTA_EXCEEDED: i32 = -125;
static VALUE: [u8; 1 << 15] = [7; 1 << 15];

fn start_on(host: &Host, cluster: &mut Cluster) {
    for server in &mut cluster.servers {
        server.kill();
        host.spawn(server);
    }
    cluster.start_all();
}

/// Sends all creations at once, and returns the paths of those that succeed.
fn fill(client: &mut Client, mib: usize) -> Vec<String> {
    let mut paths: Vec<String> = (0..32 * mib).map(|number| format!("/{number}")).collect();
    for path in &paths {
        client.send(create(path, &VALUE, PERSISTENT));
    }
    client.flush_in_background();

    paths.retain(|_| {
        let error = client.receive().unwrap().error();
        assert!([0, QUOTA_EXCEEDED].contains(&error), "{error}");
        error == 0
    });
    paths
}

fn delete_all(client: &mut Client, paths: &[String]) {
    for path in paths {
        client.send(delete(path));
    }
    for _ in paths {
        assert_eq!(client.receive().unwrap().error(), 0);
    }
}

fn used_bytes(server: &Server) -> u64 {
    server
        .data_dir()
        .read_dir()
        .unwrap()
        .map(|entry| entry.unwrap().metadata().map_or(0, |file| file.len()))
        .sum()
}

#[test]
fn equal_volumes_refuse_growth_and_serve_everything_else() {
    let host = Host::new();
    host.set_volume(8 * MIB);
    let mut cluster = Cluster::configure(3, 0, "");
    start_on(&host, &mut cluster);
    wait_until("the limit", || cluster[0].metric("quorate_disk_quota_bytes") > Some(0));
    assert_eq!(cluster[0].metric("quorate_problem{cause=\"disk_space\"}"), Some(0));

    let mut client = Client::connect(cluster[0].zk_addr());
    let paths = fill(&mut client, 9);
    assert_eq!(paths.len(), 59, "15/64 of the volume hold data");
    let refusal = rest(&cluster[0]).call("PUT", "kv/large", &"x".repeat(VALUE.len()));
    assert!(refusal.status == 500 && refusal.body.contains("warns of the disks"), "{}", refusal.body);
    wait_for_metric(&cluster[1], "quorate_problem{cause=\"disk_space\"}", 1);
    wait_for_list(&cluster[2], "low disk space");

    // These need a snapshot.
    for path in &paths[..24] {
        client.ok(set(path, &VALUE));
    }
    assert!(cluster.servers.iter_mut().all(|server| !server.has_exited()));

    start_on(&host, &mut cluster);
    let mut client = Client::connect(cluster[1].zk_addr());
    delete_all(&mut client, &paths);
    assert_eq!(fill(&mut client, 1).len(), 32);
}

#[test]
fn one_full_disk_stops_nobody_else_and_catches_up_once_the_data_fits() {
    let hosts = [(); 3].map(|()| Host::new());
    // The volume is smaller than the log that peers usually keep.
    let mut cluster = Cluster::configure(3, 0, "retained_entries = 2");
    for (host, server) in hosts.iter().zip(&mut cluster.servers) {
        host.spawn(server);
    }
    cluster.start_all();

    let small = cluster.leader();
    let other = (small + 1) % 3;
    hosts[small].set_volume(3 * MIB);
    wait_until("the measurement", || cluster[small].metric("quorate_disk_free_bytes") <= Some(3 * MIB));

    let mut client = Client::connect(cluster[other].zk_addr());
    let paths: Vec<String> = (0..112).map(|number| format!("/{number}")).collect();
    for path in &paths {
        client.ok(create(path, &VALUE, PERSISTENT));
    }
    cluster[small].wait_until_unready_with("full disk");
    wait_for_list(&cluster[other], "full disk");

    cluster[small].stop();
    hosts[small].spawn(&mut cluster[small]);
    cluster[small].wait_until_unready_with("full disk");

    delete_all(&mut client, &paths[1..]);
    cluster[small].wait_until_ready();
    Client::connect(cluster[small].zk_addr()).ok(exists("/0"));
}

#[test]
fn a_server_whose_disk_others_have_filled_starts_and_shrinks() {
    let host = Host::new();
    let mut cluster = Cluster::start(1);
    let paths = fill(&mut Client::connect(cluster[0].zk_addr()), 7);
    cluster[0].stop();
    host.set_volume(used_bytes(&cluster[0]));

    start_on(&host, &mut cluster);
    let mut client = Client::connect(cluster[0].zk_addr());
    assert_eq!(client.call(create("/more", b"", PERSISTENT)).error(), QUOTA_EXCEEDED);
    assert_eq!(client.call(set(&paths[0], &VALUE)).error(), QUOTA_EXCEEDED);
    delete_all(&mut client, &paths);
    wait_until("the files to shrink", || cluster[0].metric("quorate_disk_free_bytes") > Some(7 * MIB));
    client.ok(create("/more", b"", PERSISTENT));
}

#[test]
fn a_server_without_any_space_waits_for_some_or_takes_that_of_a_torn_write() {
    let host = Host::new();
    let server = &mut Cluster::start(1)[0];
    server.stop();
    fs::remove_file(server.data_dir().join(".reserve")).unwrap();
    host.set_volume(0);

    host.spawn(server);
    server.wait_until_unready_with("starts once there is space");
    assert_eq!(server.get("/healthz").unwrap().0, 200);
    host.set_volume(MIB);
    server.wait_until_ready();

    // The write that fills a disk is torn, and there is no room for its copy.
    server.stop();
    let mut log =
        fs::File::options().append(true).open(server.data_dir().join("segment-0000000001")).unwrap();
    log.write_all(&VALUE.repeat(4)).unwrap();
    host.set_volume(used_bytes(server));
    host.spawn(server);
    server.wait_until_ready();
}

#[test]
fn a_volume_that_another_program_fills_raises_the_warning() {
    let host = Host::new();
    host.set_volume(1000 * MIB);
    let mut cluster = Cluster::configure(1, 0, "");
    start_on(&host, &mut cluster);

    let foreign = fs::File::create(cluster[0].data_dir().join(".foreign")).unwrap();
    for (mib, warnings) in [(986, 1), (900, 0)] {
        foreign.set_len(mib * MIB).unwrap();
        wait_for_metric(&cluster[0], "quorate_problem{cause=\"disk_space\"}", warnings);
        rest(&cluster[0]).put("kv/served", "");
    }
}

#[test]
fn a_write_that_meets_a_sudden_fill_waits_for_space_and_its_server_says_so() {
    let host = Host::new();
    host.set_volume(64 * MIB);
    let mut cluster = Cluster::configure(1, 0, "");
    start_on(&host, &mut cluster);
    let server = &mut cluster[0];
    let mut client = Client::connect(server.zk_addr());
    client.ok(create("/kept", &VALUE, PERSISTENT));

    // Not even the reserve frees anything. If a measurement comes first, the write is refused, and the seal of the log waits.
    host.set_volume(0);
    client.send(set("/kept", &VALUE.repeat(16)));
    client.flush().unwrap();
    server.wait_for_log("waiting for space");
    server.wait_until_unready_with("full disk");

    host.set_volume(64 * MIB);
    server.wait_until_ready();
    let mut client = Client::connect(server.zk_addr());
    wait_until("a write", || client.call(set("/kept", &VALUE)).error() == 0);

    server.kill();
    server.start();
    assert_eq!(Client::connect(server.zk_addr()).ok(get("/kept")).data(), Some(&VALUE[..]));
}
