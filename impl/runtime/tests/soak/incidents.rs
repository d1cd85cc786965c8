//! Strangers, lost exports, twins, and slow or reverted disks, as real processes. The simulated scenarios in `checks/tests/slow/runtime`
//! have more variants.

use super::console::Console;
use super::relay::Relay;
use super::{ELECTION_TIMEOUT, Store};
use quorate_runtime::{Config, Replica};
use quorate_server_fixtures::cluster::{Port, wait_until};
use quorate_server_fixtures::slow_disk::SlowDisk;
use std::fs;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tempfile::TempDir;
use tokio::runtime::Runtime;

pub(super) fn run() {
    let runtime = Runtime::new().unwrap();
    the_command_of_a_stranger_does_not_run(&runtime);
    a_restored_cluster_replaces_every_disk_without_its_file();
    a_restored_cluster_outlasts_its_own_export_and_the_setting();
    a_replica_that_hears_nobody_shows_no_leader(&runtime);
    an_unused_connection_is_displaced_without_a_warning();
    twins_seldom_displace_each_other_and_say_why(&runtime);
    the_vote_follows_an_address_that_has_moved(&runtime);
    a_follower_with_a_slow_disk_serves_its_callers();
    a_replica_that_restarts_alone_has_its_last_state();
    after_a_reverted_volume_the_outvoted_replica_stops();
    println!("incidents: all passed");
}

/// Also returns the reservations.
pub(super) fn addresses<const N: usize>() -> ([SocketAddr; N], [Port; N]) {
    let ports = [(); N].map(|()| Port::reserve());
    (ports.each_ref().map(Port::addr), ports)
}

fn relay(runtime: &Runtime, address: SocketAddr, target: SocketAddr) -> Arc<Relay> {
    runtime.block_on(Relay::start(address.to_string(), target.to_string(), Duration::ZERO))
}

fn start_voters(members: &[SocketAddr], export: Option<&Path>) -> [Console; 3] {
    let mut voters = [0, 1, 2].map(|id| Console::start(id, members[id], members, export));
    for voter in &mut voters {
        voter.wait_for("voting-peers", "2");
        wait_until("the first stop entry", || voter.ask("applied") != "0");
    }
    voters
}

fn the_command_of_a_stranger_does_not_run(runtime: &Runtime) {
    let (members, _members) = addresses::<4>();
    let ([a, b, c, own, nowhere], _others) = addresses();
    let outbound = [(a, 0), (b, 1), (c, 2)].map(|(address, id)| relay(runtime, address, members[id]));
    let inbound = relay(runtime, members[3], own);
    let mut observer = Console::start(3, own, &[a, b, c, members[3]], None);
    let mut voters = start_voters(&members, None);
    assert_eq!(observer.ask("put"), "1");
    let old_leader = observer.ask("leader");

    for relay in outbound.iter().chain([&inbound]) {
        relay.redirect(nowhere.to_string());
    }

    // The observer forwards only to the leader that it knows, so clusters are formed until that id leads one.
    loop {
        drop(voters);
        voters = start_voters(&members, None);
        assert_eq!(voters[0].ask("put"), "1");
        if voters[0].ask("leader") == old_leader {
            break;
        }
    }

    for (relay, member) in outbound.iter().zip(members) {
        relay.redirect(member.to_string());
    }
    let healed = Instant::now();
    let mut has_called = false;
    while healed.elapsed() < ELECTION_TIMEOUT * 30 {
        // A command is sent only once on each link that stays silent, so the link must be up first.
        if !has_called && healed.elapsed() > ELECTION_TIMEOUT * 20 {
            has_called = true;
            observer.ask("begin-put");
        }
        assert_eq!(voters[1].ask("version"), "1");
    }
    assert_eq!(voters[0].ask("put"), "2");

    inbound.redirect(own.to_string());
    let end = observer.ask("stopped");
    assert!(end.contains("Mismatch"), "{end}");
}

fn a_restored_cluster_replaces_every_disk_without_its_file() {
    let (members, _members) = addresses::<3>();
    let folder = TempDir::new().unwrap();
    let file = folder.path().join("backup");
    let mut voters = start_voters(&members, None);
    assert_eq!(voters[0].ask("put"), "1");
    voters[0].ask(&format!("export {}", file.display()));
    drop(voters);

    let mut voters = Vec::from(start_voters(&members, Some(&file)));
    assert_eq!(voters[0].ask("put"), "2");
    fs::remove_file(&file).unwrap();
    for id in 0..3 {
        voters.remove(id);
        voters.insert(id, Console::start(id, members[id], &members, Some(&file)));
        voters[id].wait_for("votes", "true");
        assert_eq!(voters[id].ask("put"), (3 + id).to_string());
    }
}

fn a_restored_cluster_outlasts_its_own_export_and_the_setting() {
    let (members, _members) = addresses::<3>();
    let folder = TempDir::new().unwrap();
    let file = folder.path().join("backup");
    let export = format!("export {}", file.display());
    start_voters(&members, None)[0].ask(&export);

    let mut voters = start_voters(&members, Some(&file));
    assert_eq!(voters[0].ask("put"), "1");
    fs::remove_file(&file).unwrap();
    voters[0].ask(&export);

    let [mut first, _second, third] = voters.map(Console::restart);
    assert_eq!(first.ask("put"), "2");
    assert!(first.log().contains("it is an export of this cluster"), "{}", first.log());

    drop(third);
    let mut wiped = Console::join(2, &members, "restored");
    wiped.wait_for("votes", "true");
    assert_eq!(wiped.restart().ask("put"), "3");
}

fn a_replica_that_hears_nobody_shows_no_leader(runtime: &Runtime) {
    let ([a, b, c, own, nowhere], _ports) = addresses();
    let address = relay(runtime, c, own);
    let [_first, _second, mut replica] =
        [(0, a), (1, b), (2, own)].map(|(id, at)| Console::start(id, at, &[a, b, c], None));
    assert_eq!(replica.ask("put"), "1");

    address.redirect(nowhere.to_string());
    replica.wait_for("leader", "None");
    assert_eq!(replica.ask("local-version"), "1");
    let mut replica = replica.restart();
    assert_eq!(replica.ask("leader"), "None");

    address.redirect(own.to_string());
    wait_until("a leader", || replica.ask("leader") != "None");
}

/// Such connections wait at the port of a replica that starts slowly.
fn an_unused_connection_is_displaced_without_a_warning() {
    let ([a, b, c, own], _ports) = addresses();
    let port = TcpListener::bind(a).unwrap();
    let peer = Console::start(1, b, &[a, b, c], None);
    let mut hello = Vec::new();
    port.accept().unwrap().0.read_to_end(&mut hello).unwrap();
    drop(peer);

    let mut replica = Console::start(0, own, &[a, b, c], None);
    replica.ask("leader");
    let [mut older, _newer] = [(); 2].map(|()| {
        let mut stream = TcpStream::connect(own).unwrap();
        stream.write_all(&hello).unwrap();
        stream
    });

    older.read_to_end(&mut Vec::new()).unwrap();
    assert!(!replica.log().contains("two processes"), "{}", replica.log());
}

fn twins_seldom_displace_each_other_and_say_why(runtime: &Runtime) {
    let ([a, b, c, relayed, spare], _ports) = addresses();
    let mut voters = start_voters(&[a, b, c], None);
    assert_eq!(voters[0].ask("put"), "1");

    let relay = relay(runtime, relayed, a);
    let twin = Console::start(2, spare, &[relayed, b, c], None);
    let started = Instant::now();
    let mut connections = 0;
    wait_until("five connections of the twin", || {
        voters[0].ask("put");
        connections += relay.take_connections();
        connections >= 5
    });

    // Each displacement costs two election timeouts of these replicas.
    assert!(started.elapsed() > ELECTION_TIMEOUT * 4 * 3, "{:?}", started.elapsed());
    for process in [&twin, &voters[2]] {
        let log = process.log();
        assert!(log.contains("another process has connected to it with the id 2"), "{log}");
    }
    assert!(voters[0].log().contains("two processes have that id"), "{}", voters[0].log());
}

fn the_vote_follows_an_address_that_has_moved(runtime: &Runtime) {
    let ([a, b, c, old, new], _ports) = addresses();
    let members = [a, b, c];
    let address = relay(runtime, c, old);
    let mut voters =
        Vec::from([(0, a), (1, b), (2, old)].map(|(id, at)| Console::start(id, at, &members, None)));
    assert_eq!(voters[2].ask("put"), "1");
    voters[0].wait_for("voting-peers", "2");

    address.redirect(new.to_string());
    voters[0].wait_for("voting-peers", "1");
    let mut moved = Console::start(2, new, &members, None);
    moved.wait_for("votes", "true");
    assert_eq!(moved.ask("put"), "2");

    voters.remove(0);
    assert_eq!(moved.ask("put"), "3");
}

fn a_follower_with_a_slow_disk_serves_its_callers() {
    let (members, _members) = addresses::<3>();
    let mut voters = Vec::from(start_voters(&members, None));
    voters[0].ask("put");
    let follower = usize::from(voters[0].ask("leader") == "Some(0)");

    let disk = SlowDisk::new();
    let mut follower = voters.remove(follower).restart_on(&disk);
    follower.ask("put");
    disk.delay(Duration::from_secs(5));

    let end = Instant::now() + Duration::from_secs(12);
    let mut longest = Duration::ZERO;
    while Instant::now() < end {
        // Under load, an entry is committed by the proposal of the next one.
        for voter in &mut voters {
            voter.ask("begin-put");
        }
        for question in ["put", "versions 8"] {
            let start = Instant::now();
            follower.ask(question);
            longest = longest.max(start.elapsed());
        }
    }

    println!("the longest call at a follower with syncs of 5 s took {longest:?}");
    assert!(longest < Duration::from_millis(2_500));
}

fn a_replica_that_restarts_alone_has_its_last_state() {
    let (members, _members) = addresses::<3>();
    let mut voters = start_voters(&members, None);
    for _ in 0..300 {
        voters[0].ask("put");
    }
    for voter in &mut voters {
        voter.wait_for("local-version", "300");
    }
    for voter in &mut voters {
        assert_eq!(voter.ask("stop"), "Ok(())");
    }

    for voter in voters {
        assert_eq!(voter.restart().ask("local-version"), "300");
    }
}

fn after_a_reverted_volume_the_outvoted_replica_stops() {
    let (members, _members) = addresses::<3>();
    let volumes = [(); 3].map(|()| TempDir::new().unwrap());
    let start = |id: usize| Console::on_volume(id, &members, volumes[id].path());
    let [mut a, mut b, mut c] = [0, 1, 2].map(start);
    for replica in [&mut a, &mut b, &mut c] {
        replica.wait_for("voting-peers", "2");
        replica.ask("put");
    }
    assert_eq!(b.ask("version"), "3");
    drop((b, c));

    let files = ["log", "seal"].map(|name| volumes[1].path().join("data").join(name));
    let copy = files.each_ref().map(|file| fs::read(file).unwrap());
    let b = start(1);
    for _ in 0..1_000 {
        a.ask("put");
    }
    drop((a, b));
    for (file, contents) in files.iter().zip(copy) {
        fs::write(file, contents).unwrap();
    }

    let [mut b, mut c] = [1, 2].map(start);
    for _ in 0..20 {
        b.ask("put");
    }
    let mut a = start(0);
    let answer = a.ask("try-get key");
    assert!(answer.contains("differs from that of a majority"), "{answer}");
    assert!(a.ask("stopped").contains("Diverged"));
    assert_eq!([a.ask("diverged"), b.ask("version"), c.ask("version")], ["true", "23", "23"]);
    assert!(a.log().contains("node 0 stops") && a.log().contains("differs"), "{}", a.log());
    wait_until("a warning", || b.log().contains("ignoring node 0"));

    let mut a = a.restart();
    assert!(a.ask("version").starts_with("Diverged"));
    assert!(a.log().contains("does not start"), "{}", a.log());
    drop(a);

    let file = volumes[0].path().join("export");
    let export =
        Replica::<Store>::export_directory(Config::new("first", volumes[0].path().join("data")), &file);
    Runtime::new().unwrap().block_on(export).unwrap();
    assert_eq!(Console::start(0, members[0], &members[..1], Some(&file)).ask("version"), "1003");
}
