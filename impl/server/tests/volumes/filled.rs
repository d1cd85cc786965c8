//! Volumes that another program fills.

use crate::volume::{MIB, Site, Volume};
use crate::{LARGE_BYTES, QUOTA_EXCEEDED};
use quorate_server_fixtures::client::{Client, PERSISTENT, create, delete, exists, set};
use quorate_server_fixtures::cluster::{Server, wait_until};
use quorate_server_fixtures::rest::Rest;
use std::fs::File;
use std::io::ErrorKind;
use std::thread;
use std::time::Duration;

const WARNING: &str = "quorate_problem{cause=\"disk_space\"}";
const NO_NODE: i32 = -101;
/// This many large values are too many for a snapshot in the reserve.
const VALUES: usize = 8;

/// Creates `/0` to `/7`, and waits until every server has them.
fn store_values(site: &Site) -> Client {
    let mut client = Client::connect(site.cluster[0].zk_addr());
    for number in 0..VALUES {
        client.ok(create(&format!("/{number}"), &vec![0; LARGE_BYTES], PERSISTENT));
    }

    // A session opens through the log.
    for server in &site.cluster.servers {
        Client::connect(server.zk_addr());
    }
    client
}

/// Fills all volumes until every server knows that only this much of its reserve is left. A server that notices the
/// loss of space may take a last snapshot, which frees some.
fn fill_all(site: &Site, left: u64) {
    let pairs = || site.cluster.servers.iter().zip(&site.volumes);
    wait_until("the measurements", || {
        pairs().all(|(server, volume)| {
            volume.fill_leaving(left);
            server.metric("quorate_disk_free_bytes").is_some_and(|free| free <= left + MIB / 8)
        })
    });
    wait_until("the reports", || site.cluster[0].metric("quorate_disk_quota_bytes") < Some(left));
}

fn fill_one(site: &Site, index: usize) {
    wait_until("the server to report its disk", || {
        site.volumes[index].fill();
        reports_full_disk(&site.cluster[index])
    });
}

fn reports_full_disk(server: &Server) -> bool {
    server.get("/readyz").is_some_and(|(status, body)| status == 503 && body.contains("full disk"))
}

fn wait_until_writable(server: &Server) {
    server.wait_until_ready();
    let mut client = Client::connect(server.zk_addr());
    wait_until("a write to succeed", || client.call(set("/0", &vec![0; LARGE_BYTES])).error() == 0);
}

pub(crate) fn overwrites_are_refused_while_deletes_and_elections_go_on(mut site: Site) {
    let mut client = store_values(&site);
    client.ok(create("/small", &[0; 20_000], PERSISTENT));

    // The other program goes on taking whatever becomes free.
    let error = (0..200).find_map(|_| {
        site.volumes.iter().for_each(Volume::fill);
        Some(client.call(set("/small", &[1; 20_000])).error()).filter(|error| *error != 0)
    });
    assert_eq!(error, Some(QUOTA_EXCEEDED), "the error before 4 MB were written");

    fill_all(&site, 4 * MIB);
    let leader = site.cluster.leader();
    site.cluster[leader].kill();
    site.cluster.start_all();

    for (number, server) in (1..).zip(&site.cluster.servers) {
        wait_until("the warning", || server.metric(WARNING) == Some(1));
        let mut client = Client::connect(server.zk_addr());
        wait_until("a refusal", || client.call(set("/small", &[2; 20_000])).error() == QUOTA_EXCEEDED);
        client.ok(delete(&format!("/{number}")));
        assert_eq!(server.get("/readyz").unwrap().0, 200);
    }

    site.volumes.iter().for_each(Volume::clear);
    site.cluster.servers.iter().for_each(wait_until_writable);
    site.assert_all_run();
}

pub(crate) fn deletes_pass_a_write_that_does_not_fit(mut site: Site) {
    let mut client = store_values(&site);
    fill_all(&site, 1_400_000);

    client.send(set("/0", &vec![1; LARGE_BYTES]));
    for number in 1..VALUES {
        client.send(delete(&format!("/{number}")));
    }
    let errors: Vec<i32> = (0..VALUES).map(|_| client.receive().unwrap().error()).collect();
    assert_eq!(errors, [QUOTA_EXCEEDED, 0, 0, 0, 0, 0, 0, 0]);

    // Once the data is small enough, a snapshot frees the space of the deleted values.
    client.ok(delete("/0"));
    wait_until("growth", || client.call(create("/new", &[0; 20_000], PERSISTENT)).error() == 0);
    site.assert_all_run();
}

pub(crate) fn a_refused_put_never_takes_effect(mut site: Site) {
    store_values(&site);
    let mut rest = Rest::new(site.cluster[0].http_addr());
    rest.put("kv/key", "old");
    fill_all(&site, 4 * MIB);

    let refusal = rest.call("PUT", "kv/key", "new");
    assert!(refusal.status == 500 && refusal.body.contains("no disk space"), "{refusal:?}");

    site.volumes.iter().for_each(Volume::clear);
    wait_until_writable(&site.cluster[0]);
    assert_eq!(rest.call("GET", "kv/key?raw", "").body, "old");
    site.assert_all_run();
}

pub(crate) fn one_full_disk_blocks_nothing_and_its_failed_put_replaces_no_newer_value(mut site: Site) {
    store_values(&site);
    let full = site.cluster.leader();
    let [mut here, mut elsewhere] = [full, (full + 1) % 3].map(|at| Rest::new(site.cluster[at].http_addr()));
    here.put("kv/key", "first");

    fill_one(&site, full);
    assert_eq!(here.call("PUT", "kv/key", "stale").status, 500);
    elsewhere.put("kv/key", "newer");
    wait_until_writable(&site.cluster[(full + 2) % 3]);

    site.volumes[full].clear();
    wait_until_writable(&site.cluster[full]);
    assert_eq!(here.call("GET", "kv/key?raw", "").body, "newer");
    site.assert_all_run();
}

/// More is in flight than the reserve holds, so the servers may have to wait for space.
pub(crate) fn a_fill_during_a_burst_stops_no_server_and_is_reported(mut site: Site) {
    let mut observer = store_values(&site);
    let servers = &site.cluster.servers;
    let probes = Vec::from_iter(servers.iter().map(|server| Client::connect(server.zk_addr()).resumption()));

    let clients = servers.iter().cycle().take(12).map(|server| Client::connect(server.zk_addr()));
    let writers: Vec<_> = clients.map(|client| thread::spawn(|| overwrite_until_refused(client))).collect();
    wait_until("the burst", || observer.ok(exists("/0")).stat().version > 20);

    for (server, handshake) in servers.iter().zip(&probes) {
        let commits_a_delete = || {
            let mut client = Client::try_connect(server.zk_addr(), handshake).ok()?;
            client.stream.get_ref().set_read_timeout(Some(Duration::from_secs(1))).unwrap();
            (client.try_call(delete("/missing")).ok()?.error() == NO_NODE).then_some(())
        };
        wait_until("a server to report its disk, or to go on", || {
            site.volumes.iter().for_each(Volume::fill);
            let has_burst_ended = writers.iter().all(|writer| writer.is_finished());
            reports_full_disk(server)
                || ((has_burst_ended || servers.iter().any(reports_full_disk))
                    && commits_a_delete().is_some())
        });
    }
    site.assert_all_run();

    site.volumes.iter().for_each(Volume::clear);
    let confirmed = writers.into_iter().map(|writer| writer.join().unwrap()).max().unwrap();
    site.cluster.servers.iter().for_each(wait_until_writable);
    site.assert_all_run();

    site.cluster.servers.iter_mut().for_each(Server::kill);
    site.cluster.start_all();
    for server in &site.cluster.servers {
        assert!(Client::connect(server.zk_addr()).ok(exists("/0")).stat().version > confirmed);
    }
}

/// Returns the last version that was confirmed. It also ends with the connection, and after 30 overwrites.
fn overwrite_until_refused(mut client: Client) -> i32 {
    let overwrite = |_| {
        let answer = client.try_call(set("/0", &vec![1; LARGE_BYTES])).ok()?;
        (answer.error() == 0).then(|| answer.stat().version)
    };
    (0..30).map_while(overwrite).last().unwrap_or(0)
}

pub(crate) fn a_full_follower_of_an_idle_cluster_lets_its_client_go(mut site: Site) {
    store_values(&site);
    let full = (site.cluster.leader() + 1) % 3;
    let mut client = Client::connect(site.cluster[full].zk_addr());

    fill_one(&site, full);
    assert_eq!(client.try_call(delete("/0")).unwrap_err().kind(), ErrorKind::UnexpectedEof);
    site.assert_all_run();
}

pub(crate) fn a_server_is_unready_once_deletes_have_used_up_the_reserve(mut site: Site) {
    let mut client = store_values(&site);
    fill_all(&site, MIB / 4);

    // Long paths use the space up, and short ones what is left then.
    for bytes in [20_000, 1_000, 50] {
        let path = format!("/{}", "x".repeat(bytes));
        let error = (0..10_000).map(|_| client.call(delete(&path)).error()).find(|error| *error != NO_NODE);
        assert_eq!(error, Some(QUOTA_EXCEEDED));
    }
    site.cluster[0].wait_until_unready_with("full disk");

    site.volumes.iter().for_each(Volume::clear);
    site.cluster.servers.iter().for_each(wait_until_writable);
    site.assert_all_run();
}

pub(crate) fn a_lack_of_inodes_raises_the_warning(mut site: Site) {
    let server = &site.cluster[0];
    assert_eq!(server.metric(WARNING), Some(0));

    let paths = (0..).map(|number| site.volumes[0].path(&format!("file-{number}")));
    let created: Vec<_> = paths.take_while(|path| File::create(path).is_ok()).collect();
    wait_until("the warning", || server.metric(WARNING) == Some(1));
    server.wait_for_log("few inodes");

    for path in created {
        std::fs::remove_file(path).unwrap();
    }
    wait_until("the warning to end", || server.metric(WARNING) == Some(0));
    site.assert_all_run();
}
