//! `--check` agrees with the start.

use super::deployment::{append, configure, spawn, start};
use crate::tls::authority::{Authority, LOOPBACK};
use quorate_server_fixtures::cluster::Server;
use quorate_server_fixtures::operator::{assert_fails, files, quorated};

fn check(server: &Server) -> Result<String, String> {
    quorated(server.dir(), &format!("--check {}", server.args.join(" ")))
}

#[track_caller]
fn assert_both_refuse(server: &mut Server, reason: &str) {
    assert_fails(check(server), reason);
    spawn(server, "");
    assert!(!server.wait_for_exit().success());
}

#[test]
fn what_cannot_start_is_refused() {
    for (file, flags, reason) in [
        ("quorated-data/photo.jpg", "", "photo.jpg"),
        ("quorated-data", "", "is not a directory"),
        ("file", "--data-dir file/data", "is not a directory"),
        ("file", "--join", "--join needs"),
        ("file", "--trace-events missing/events", "trace_events"),
        ("file", "--dns-addr CLIENTS", "zk_addr and dns_addr"),
    ] {
        let server = &mut configure(1, "")[0];
        server.write(file, "");
        let flags = flags.replace("CLIENTS", &server.zk_addr().to_string());
        server.args.extend(flags.split_whitespace().map(str::to_owned));
        assert_both_refuse(server, reason);
    }
}

#[test]
fn a_used_directory_is_verified_without_a_change() {
    let mut cluster = configure(1, "");
    let server = &mut cluster[0];
    check(server).unwrap();
    assert!(!server.data_dir().exists());

    spawn(server, "");
    server.wait_until_ready();
    check(server).unwrap();
    assert_fails(quorated(server.dir(), "--check --zoo-cfg zoo.cfg --id 2"), "server id");

    server.kill();
    let before = files(&server.data_dir());
    check(server).unwrap();
    assert!(files(&server.data_dir()) == before);

    server.write("quorated-data/segment-0000000001", "damaged");
    assert_both_refuse(server, "segment-0000000001");
}

#[test]
fn a_folder_conf_and_kerberos_keys_without_effect_are_accepted() {
    let mut cluster =
        configure(1, "kerberos.removeHostFromPrincipal=true\nkerberos.removeRealmFromPrincipal=true");
    cluster[0].add_args(&["--jaas-file", "quorated-data/conf/jaas"]);
    cluster[0].write("quorated-data/conf/jaas", "Server { Module required user_a=\"b\"; };");
    check(&cluster[0]).unwrap();
    start(&mut cluster, "");
}

#[test]
fn a_peer_certificate_needs_the_name_that_the_peers_dial() {
    let Some(authority) = Authority::new("ours") else { return };
    let lines = "sslQuorum=true\nssl.quorum.keyStore.location=own.pem\nssl.quorum.trustStore.location=ca.pem";
    let server = &configure(3, lines)[0];

    for own_line in ["", "server.1=0.0.0.0:1:2"] {
        append(server, own_line);
        authority.equip(server, "");
        assert_fails(check(server), "the common name does not count");
        authority.equip(server, LOOPBACK);
        check(server).unwrap();
    }
}
