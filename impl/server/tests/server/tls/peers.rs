//! Mutual TLS between servers.

use super::authority::{Authority, LOOPBACK};
use crate::environment::is_full_tier;
use quorate_server_fixtures::client::{Client, EPHEMERAL, PERSISTENT, create, get, set};
use quorate_server_fixtures::cluster::{Cluster, Server, wait_until};
use quorate_server_fixtures::operator::run;
use quorate_wire::zookeeper::Operation;

const FILES: [&str; 3] = ["--peer-cert-file=own.pem", "--peer-key-file=own.pem", "--peer-ca-file=ca.pem"];

fn start(authority: &Authority, options: &str, settings: &str) -> Cluster {
    let mut cluster = Cluster::configure(3, 0, settings);
    for server in &mut cluster.servers {
        authority.equip(server, options);
        server.add_args(&FILES);
    }
    cluster.start_all();
    wait_until_connected(&cluster);
    cluster
}

fn is_connected(from: &Server, to: &Server) -> bool {
    from.metric(&format!("quorate_peer_connected{{peer=\"{}\"}}", to.id)) == Some(1)
}

fn wait_until_connected(cluster: &Cluster) {
    for (from, to) in [(0, 1), (0, 2), (1, 0), (1, 2), (2, 0), (2, 1)] {
        wait_until("a connection", || is_connected(&cluster[from], &cluster[to]));
        wait_until("a vote", || cluster[from].metric("quorate_voting") == Some(1));
    }
}

/// Starts the third server, which the first must reject with this reason.
#[track_caller]
fn assert_excluded(cluster: &mut Cluster, reason: &str) {
    cluster[2].start();
    wait_until(reason, || {
        cluster[0].log().lines().any(|it| it.contains("rejected a connection") && it.contains(reason))
    });
    assert!(!is_connected(&cluster[0], &cluster[2]) && !is_connected(&cluster[2], &cluster[0]));
    assert_eq!(cluster[2].metric("quorate_has_leader"), Some(0));
    cluster[2].kill();
}

#[test]
fn no_server_joins_without_a_certificate_of_the_clusters_authority() {
    let Some((ours, other)) = Authority::new("ours").zip(Authority::new("other")) else { return };
    let mut cluster = start(&ours, LOOPBACK, "snapshot_bytes = 1000\nretained_entries = 1");
    cluster[2].kill();
    let mut client = Client::connect(cluster[0].zk_addr());
    let data = vec![7; if is_full_tier() { 500_000 } else { 100_000 }];
    (0..8).for_each(|at| drop(client.ok(create(&format!("/{at}"), &data, PERSISTENT))));

    cluster[2].args.truncate(2);
    assert_excluded(&mut cluster, "this port requires TLS");
    cluster[2].add_args(&FILES);
    other.equip(&cluster[2], LOOPBACK);
    cluster[2].write("ca.pem", ours.certificate() + &other.certificate());
    assert_excluded(&mut cluster, "UnknownIssuer");
    let _ =
        run("openssl", cluster[2].dir(), &format!("s_client -ign_eof -connect {}", cluster[0].peer_addr()));
    cluster[0].wait_for_log("peer sent no certificates");

    ours.equip(&cluster[2], LOOPBACK);
    cluster.start_all();
    assert!(Client::connect(cluster[2].zk_addr()).ok(get("/7")).data() == Some(&data));
}

#[test]
fn a_peer_name_excludes_other_certificates_of_the_same_authority() {
    let Some(authority) = Authority::new("shared") else { return };
    let mut cluster =
        start(&authority, "-addext subjectAltName=DNS:peer.test", "peer_tls_name = 'peer.test'");
    cluster[2].kill();
    authority.equip(&cluster[2], LOOPBACK);
    assert_excluded(&mut cluster, "not valid for name \"peer.test\"");
}

#[test]
fn a_running_cluster_adopts_tls_and_then_another_authority() {
    let Some((old, new)) = Authority::new("old").zip(Authority::new("new")) else { return };
    let mut cluster = Cluster::start(3);
    wait_until_connected(&cluster);
    let mut client = Client::connect(cluster[0].zk_addr());
    client.ok(create("/count", b"", EPHEMERAL));
    cluster.servers.iter().for_each(|server| old.equip(server, LOOPBACK));
    for stage in ["accept", "dial", "require"] {
        for at in 0..3 {
            cluster[at].stop();
            client = Client::connect_with(cluster[(at + 1) % 3].zk_addr(), &client.resumption());
            client.ok(set("/count", stage.as_bytes()));
            cluster[at].args.truncate(2);
            cluster[at].add_args(&[&FILES[..], &["--peer-tls", stage]].concat());
            cluster.start_all();
            wait_until_connected(&cluster);
        }
    }
    cluster.servers.iter().for_each(|server| new.equip(server, LOOPBACK));
    cluster.servers.iter().for_each(|server| server.wait_for_log("reloaded the certificates"));
    cluster[2].stop();
    cluster.start_all();
    wait_until_connected(&cluster);
    client.ok(Operation::Sync("/"));
    assert_eq!(client.ok(get("/count")).stat().version, 9);
}

#[test]
fn unusable_certificates_are_refused_at_the_start() {
    let Some((ours, other)) = Authority::new("ours").zip(Authority::new("other")) else { return };
    let ([key, cert], foreign) = (ours.issue(LOOPBACK), other.issue(LOOPBACK));
    let cases = [
        (cert.clone(), "own.pem: expected a private key in PEM format"),
        (key, "own.pem: expected a certificate in PEM format"),
        (cert + &foreign[0], "own.pem: this is not the key of the first certificate"),
        (foreign.concat(), "own.pem: expected a certificate of an authority in peer_ca_file"),
        (ours.issue("-addext extendedKeyUsage=serverAuth").concat(), "for serverAuth and clientAuth"),
    ];
    for (contents, message) in cases {
        let server = &mut Cluster::configure(2, 0, "")[0];
        server.write("own.pem", contents);
        server.write("ca.pem", ours.certificate());
        server.add_args(&FILES);
        server.spawn();
        assert_eq!(server.wait_for_exit().code(), Some(2));
        assert!(server.log().contains(message), "{message}");
    }
}
