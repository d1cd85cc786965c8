//! `--check`, the start and a reload test a process's own certificates.

use crate::access::certificates;
use crate::hosts::agent_of;
use quorate_server_fixtures::certificates::Certificates;
use quorate_server_fixtures::client::{Client, get};
use quorate_server_fixtures::cluster::{Cluster, Port, Server, wait_until};
use quorate_server_fixtures::operator::{assert_fails, quorated};
use quorate_server_fixtures::proxy::{Process, route};
use quorate_server_fixtures::wire::named;

const PEER_FILES: &str = "peer_cert_file = 'own.pem'\npeer_key_file = 'own.pem'\npeer_ca_file = 'ca.pem'";
const LOOPBACK: &str = "subjectAltName=IP:127.0.0.1";
const ELSEWHERE: &str = "subjectAltName=DNS:elsewhere.test";

/// Issues `sound`, and certificates with one flaw each.
fn issue_all() -> Option<Certificates> {
    let certificates = certificates()?;
    certificates.issue("sound", "ca", LOOPBACK);
    certificates.issue("elsewhere", "ca", ELSEWHERE);
    certificates.issue("client", "ca", &format!("{LOOPBACK} extendedKeyUsage=clientAuth"));
    certificates.issue("server", "ca", &format!("{LOOPBACK} extendedKeyUsage=serverAuth"));
    certificates.issue("foreign", "foreign", LOOPBACK);
    certificates.issue_for_years("expired", LOOPBACK, 2001..2002);
    certificates.issue_for_years("early", LOOPBACK, 2200..2201);
    Some(certificates)
}

fn configure(voters: usize, settings: &str, certificates: &Certificates, name: &str) -> Cluster {
    let cluster = Cluster::configure(voters, 0, settings);
    for server in &cluster.servers {
        server.write("own.pem", certificates.read(name));
        server.write("ca.pem", certificates.read("ca"));
    }
    cluster
}

fn check(server: &Server) -> Result<String, String> {
    quorated(server.dir(), "--check --config quorated.toml")
}

fn wait_for_line(server: &Server, parts: [&str; 2]) {
    let has_all = |line: &str| parts.iter().all(|part| line.contains(part));
    wait_until(&format!("a line with {parts:?}"), || server.log().lines().any(has_all));
}

#[track_caller]
fn assert_refused(server: &Server, certificate: String, reason: &str) {
    let reloads = || server.log().matches("reloaded the certificates").count();
    let before = reloads();
    server.write("own.pem", certificate);
    server.signal("HUP");
    wait_for_line(server, ["keeping the previous certificates", reason]);
    assert_eq!(reloads(), before, "{reason}");
}

#[track_caller]
fn assert_adopted(server: &Server, certificate: String) {
    let reloads = || server.log().matches("reloaded the certificates").count();
    let before = reloads();
    server.write("own.pem", certificate);
    server.signal("HUP");
    wait_until("the reload", || reloads() > before);
}

#[test]
fn an_expired_certificate_of_a_client_port_is_a_warning_and_an_unreadable_one_an_error() {
    let Some(certificates) = issue_all() else { return };
    let https = Port::reserve();
    let settings = format!(
        "https_addr = '{}'\nzk_tls_addr = '127.0.0.1:0'\ntls_cert_file = 'own.pem'\ntls_key_file = 'own.pem'\n\
         check_cert_file = 'own.pem'\ncheck_key_file = 'own.pem'",
        https.addr()
    );
    let mut cluster = configure(1, &settings, &certificates, "expired");
    check(&cluster[0]).unwrap();
    cluster.start_all();

    let server = &cluster[0];
    for port in ["port=zookeeper", "port=https", "port=checks"] {
        wait_for_line(server, ["own.pem: a certificate has expired", port]);
    }
    Client::connect(server.zk_addr()).ok(get("/"));

    let status = || quorated(server.dir(), &format!("status --addr {} --ca-file ca.pem", https.addr()));
    assert_fails(status(), "expired");
    server.write("own.pem", certificates.read("sound"));
    wait_until("the renewal", || status().is_ok());

    server.write("own.pem", "no certificate");
    assert_fails(check(server), "own.pem: expected a certificate");
}

#[test]
fn a_client_port_keeps_its_certificate_if_clients_would_refuse_the_new_one() {
    let Some(certificates) = issue_all() else { return };
    let settings = "https_addr = '127.0.0.1:0'\ntls_cert_file = 'own.pem'\ntls_key_file = 'own.pem'";
    let mut cluster = configure(1, settings, &certificates, "sound");
    cluster.start_all();

    for (name, reason) in [("expired", "has expired"), ("early", "not valid yet"), ("client", "server use")] {
        assert_refused(&cluster[0], certificates.read(name), reason);
    }
    // Only the clients know their authorities, and the names that they dial.
    for name in ["foreign", "elsewhere", "server"] {
        assert_adopted(&cluster[0], certificates.read(name));
    }
}

#[test]
fn a_server_keeps_its_certificate_if_its_peers_would_refuse_the_new_one() {
    let Some(certificates) = issue_all() else { return };
    let mut cluster = configure(2, PEER_FILES, &certificates, "sound");
    cluster.start_all();

    for (name, reason) in [
        ("elsewhere", "not valid for 127.0.0.1"),
        ("client", "not valid for server use"),
        ("server", "not valid for client use"),
        ("foreign", "UnknownIssuer"),
        ("expired", "has expired"),
    ] {
        assert_refused(&cluster[0], certificates.read(name), reason);
        assert_fails(check(&cluster[0]), reason);
    }
    assert_refused(&cluster[0], certificates.read("early"), "not valid yet");
    check(&cluster[0]).unwrap();

    // New connections get the old certificate.
    cluster[1].stop();
    cluster.start_all();
}

#[test]
fn a_server_starts_with_a_warning_and_takes_a_renewal_that_is_no_worse() {
    let Some(certificates) = issue_all() else { return };
    for (name, extensions, reason) in [
        ("elsewhere", ELSEWHERE.to_owned(), "not valid for 127.0.0.1"),
        ("client", format!("{LOOPBACK} extendedKeyUsage=clientAuth"), "not valid for server use"),
    ] {
        let server = &mut configure(2, PEER_FILES, &certificates, name)[0];
        server.spawn();
        wait_for_line(server, ["WARN", reason]);
        wait_until("the HTTP port", || server.get("/healthz").is_some());

        certificates.issue("renewed", "ca", &extensions);
        assert_adopted(server, certificates.read("renewed"));
        assert_adopted(server, certificates.read("sound"));
        assert_refused(server, certificates.read("renewed"), reason);
    }
}

#[test]
fn an_expired_certificate_that_the_chain_does_not_need_stops_no_peer() {
    let Some(certificates) = issue_all() else { return };
    let mut cluster = configure(2, PEER_FILES, &certificates, "sound");
    cluster[0].write("own.pem", certificates.read("sound") + &certificates.openssl("x509 -in expired.pem"));
    cluster.start_all();
}

#[test]
fn the_agent_and_the_proxy_warn_of_their_own_certificates() {
    let Some(certificates) = issue_all() else { return };
    let server = Port::reserve();
    let mut agent = agent_of(&server.addr().to_string(), 1, "--check --cert-file own.pem");
    agent.write("own.pem", certificates.read("server"));
    agent.spawn();
    assert!(agent.wait_for_exit().success());
    assert!(agent.log().contains("not valid for client use"));

    let file = certificates.dir().join("expired.pem");
    let proxy = Process::proxy(&format!(
        "[tls]\ncert_file = {file:?}\nkey_file = {file:?}\n{}",
        route(&[&named("a")])
    ));
    proxy.wait_for_line(&["expired.pem: a certificate has expired"]);
}
