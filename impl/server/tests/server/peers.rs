//! The handshake between servers, and the peer port under bad input.

use quorate_server_fixtures::cluster::{Cluster, DEADLINE, Server, wait_until};
use std::io::{ErrorKind, Read, Write};
use std::net::TcpStream;

fn give_secret(server: &mut Server, secret: &str) {
    server.write("secret", secret);
    server.add_args(&["--peer-secret-file", "secret"]);
}

/// Starts the first two servers. Each must log its reason both as dialer and as acceptor, and stay unready.
#[track_caller]
fn assert_refusal(mut cluster: Cluster, reasons: [&str; 2]) {
    cluster[0].start();
    cluster[1].start();
    for (server, reason) in cluster.servers.iter().zip(reasons) {
        for side in ["no connection to a peer", "on the peer port"] {
            let is_logged = || server.log().lines().any(|line| line.contains(side) && line.contains(reason));
            wait_until(&format!("{side:?} with {reason:?}"), is_logged);
        }
        assert_eq!(server.get("/readyz").unwrap().0, 503);
        assert_eq!(server.metric(&format!("quorate_peer_connected{{peer=\"{}\"}}", 3 - server.id)), Some(0));
    }
}

#[test]
fn servers_with_the_same_secret_form_a_cluster() {
    let mut cluster = Cluster::configure(2, 0, "");
    give_secret(&mut cluster[0], "a secret of the cluster");
    give_secret(&mut cluster[1], "a secret of the cluster\r\n");
    cluster.start_all();
    assert_eq!(cluster[0].metric("quorate_peer_connected{peer=\"2\"}"), Some(1));
}

#[test]
fn another_secret_is_refused() {
    let mut cluster = Cluster::configure(2, 0, "");
    give_secret(&mut cluster[0], "a secret of the cluster");
    give_secret(&mut cluster[1], "a secret of another one");
    assert_refusal(cluster, ["the peer secrets differ"; 2]);
}

#[test]
fn a_missing_secret_is_refused() {
    let mut cluster = Cluster::configure(2, 0, "insecure_peers = true");
    give_secret(&mut cluster[0], "a secret of the cluster");
    assert_refusal(cluster, ["secret is set here, but none there", "secret is set there, but none here"]);
}

#[test]
fn another_cluster_id_is_refused() {
    let mut cluster = Cluster::configure(2, 0, "cluster_id = 'production'");
    cluster[1].add_args(&["--cluster-id", "staging"]);
    assert_refusal(cluster, ["the cluster id is"; 2]);
}

#[test]
fn another_membership_is_refused() {
    let cluster = Cluster::configure(2, 1, "");
    cluster[1].edit_config(|text| text.replace("observer = true", ""));
    let (two, three) = ("voters [1, 2] and observers [3]", "voters [1, 2, 3] and observers []");
    assert_refusal(
        cluster,
        [&format!("is {two} here, but {three} there"), &format!("is {three} here, but {two} there")],
    );
}

#[test]
fn another_tick_is_refused() {
    let mut cluster = Cluster::configure(2, 0, "");
    cluster[1].add_args(&["--min-session-timeout-ms", "500"]);
    assert_refusal(
        cluster,
        ["session timeout) is 100 here, but 50 there", "session timeout) is 50 here, but 100 there"],
    );
}

#[test]
fn the_wrong_server_at_an_address_is_refused() {
    let mut cluster = Cluster::configure(3, 0, "cluster_id = 'a'");
    let [second, third] = [1, 2].map(|at| format!("\"{}\"", cluster[at].peer_addr()));
    cluster[0].edit_config(|text| text.replace(&second, "@").replace(&third, &second).replace('@', &third));
    cluster[0].start();
    cluster[1].start();
    cluster[0].wait_for_log("expected server 3 at its address, but found server 2");
    cluster[1].wait_for_log("it expects server 3 at this address, but this is server 2");
}

#[test]
fn a_cluster_keeps_its_derived_id_when_a_server_moves() {
    let mut cluster = Cluster::start(2);
    let port = quorate_server_fixtures::cluster::Port::reserve();
    let [old, new] = [cluster[1].peer_addr(), port.addr()].map(|addr| format!("\"{addr}\""));
    cluster[0].stop();
    cluster[1].stop();
    // The files now differ, so that each server would derive another id.
    cluster[0].edit_config(|text| text.replace(&old, &new));
    cluster[1].add_args(&["--peer-addr", &port.addr().to_string()]);
    cluster.start_all();
    assert_eq!(cluster[0].metric("quorate_peer_connected{peer=\"2\"}"), Some(1));
}

#[test]
fn garbage_and_idle_connections_are_closed_and_lock_no_peer_out() {
    let mut cluster = Cluster::configure(2, 0, "");
    send_garbage_and_start_all(&mut cluster);

    // A server with a data directory accepts its peers in another task than an empty one.
    cluster.servers.iter_mut().for_each(Server::kill);
    cluster[0].write("stderr", "");
    send_garbage_and_start_all(&mut cluster);
}

fn send_garbage_and_start_all(cluster: &mut Cluster) {
    cluster[0].start();
    let connect = |bytes: &[u8]| {
        let mut stream = TcpStream::connect(cluster[0].peer_addr()).unwrap();
        stream.set_read_timeout(Some(DEADLINE)).unwrap();
        stream.write_all(bytes).unwrap();
        stream
    };
    let mut streams = vec![connect(b"GET / HTTP/1.0\r\n\r\n")];
    cluster[0].wait_for_log("does not speak quorated's peer protocol");
    streams.extend((0..150).map(|count| connect(&[40, 0, 0, 0, 0, 0, 0, 0, b'q'][..count % 10])));
    cluster.start_all();
    for mut stream in streams {
        let end = stream.read_to_end(&mut Vec::new()).map_err(|error| error.kind());
        assert!(matches!(end, Ok(_) | Err(ErrorKind::ConnectionReset)), "{end:?}");
    }
}
