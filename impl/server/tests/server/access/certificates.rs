//! Which certificates may issue others, and which count as a server's.

use super::certificates;
use crate::forgetting::rest;
use quorate_server_fixtures::certificates::{CA, Certificates, LEAF};
use quorate_server_fixtures::cluster::{Cluster, Port, program};
use quorate_server_fixtures::operator::{assert_fails, quorated, run};
use quorate_server_fixtures::tls_upgrade::{Setup, roll};

const LOOPBACK: &str = "subjectAltName=IP:127.0.0.1";
const PEER_FILES: &str = "peer_cert_file = 'own.pem'\npeer_key_file = 'own.pem'\npeer_ca_file = 'ca.pem'";
const RESTORE: &str = "recover --yes --backup backup --config quorated.toml";
const UNSERVED: &str = "no member serves the caller's certificate";

#[test]
fn only_an_authority_issues_certificates_to_clients_and_to_servers() {
    let Some(certificates) = certificates() else { return };
    certificates.issue("self", "self", LOOPBACK);

    for (issuer, extensions, is_authority) in [
        ("entry", CA, true),
        ("ca", "basicConstraints=critical,CA:TRUE,pathlen:0", true),
        ("entry", "", true),
        ("ca", "", false),
        ("entry", LEAF, false),
        ("ca", LEAF, false),
        ("entry", LOOPBACK, false),
    ] {
        certificates.issue("entry", issuer, extensions);
        certificates.issue("signed", "entry", LOOPBACK);
        let reference =
            run("openssl", certificates.dir(), "verify -partial_chain -trusted entry.pem signed.pem");
        assert_eq!(reference.is_ok(), is_authority, "OpenSSL, with {extensions:?} from {issuer}");

        for (server, client) in [("self", "signed"), ("signed", "self")] {
            let port = Port::reserve();
            let files =
                "tls_cert_file = 'own.pem'\ntls_key_file = 'own.pem'\nhttps_client_ca_file = 'ca.pem'";
            let mut cluster = Cluster::configure(1, 0, &format!("https_addr = '{}'\n{files}", port.addr()));
            cluster[0].write("own.pem", certificates.read(server));
            cluster[0].write("client.pem", certificates.read(client));
            cluster[0].write("ca.pem", certificates.read("entry") + &certificates.read("self"));
            cluster.start_all();

            let status = format!("status --addr {} --ca-file ca.pem --cert-file client.pem", port.addr());
            let outcome = quorated(cluster[0].dir(), &status);
            assert_eq!(
                outcome.is_ok(),
                is_authority,
                "{extensions:?} from {issuer}, for {server}: {outcome:?}"
            );
            assert_eq!(cluster[0].log().contains("\"CN=entry\" is no CA"), !is_authority);
        }
    }
}

#[test]
fn the_check_refuses_an_issuer_that_is_no_authority_until_it_is_signed_again() {
    let Some(certificates) = certificates() else { return };
    certificates.issue("old", "old", "subjectKeyIdentifier=hash");
    certificates.issue("own", "old", LOOPBACK);
    let server = &Cluster::configure(3, 0, PEER_FILES)[0];
    server.write("own.pem", certificates.read("own"));
    server.write("ca.pem", certificates.read("old"));
    assert_fails(quorated(server.dir(), "--check --config quorated.toml"), "CA:TRUE");

    std::fs::write(certificates.dir().join("ext"), CA).unwrap();
    let signed_again = certificates.openssl("x509 -in old.pem -key old.pem -days 3650 -extfile ext");
    for trusted in [signed_again, certificates.read("old") + &certificates.read("own")] {
        server.write("ca.pem", trusted);
        quorated(server.dir(), "--check --config quorated.toml").unwrap();
    }
}

#[test]
fn a_clients_certificate_is_refused_with_the_reason_as_a_peer_and_in_a_recovery() {
    const REASON: &str = "certificate is not for a member's host";
    let Some(certificates) = certificates() else { return };
    certificates.issue("own", "ca", LOOPBACK);
    certificates.issue("client", "ca", LEAF);
    let mut cluster = Cluster::configure(2, 0, PEER_FILES);
    for server in &cluster.servers {
        server.write("own.pem", certificates.read("own"));
        server.write("ca.pem", certificates.read("ca"));
    }
    cluster.start_all();

    cluster[1].kill();
    cluster[1].write("own.pem", certificates.read("client"));
    cluster[1].start();
    for server in &cluster.servers {
        server.wait_for_log(REASON);
    }
    assert_fails(quorated(cluster[1].dir(), "recover --yes --config quorated.toml"), UNSERVED);
}

/// Two servers, each with a certificate of its own. Their key `age` is `old` in the file `backup`, and then `new`.
fn start_with_backup(certificates: &Certificates) -> Cluster {
    let mut cluster = Cluster::configure(2, 0, PEER_FILES);
    for server in &cluster.servers {
        certificates.issue("own", "ca", LOOPBACK);
        server.write("own.pem", certificates.read("own"));
        server.write("ca.pem", certificates.read("ca"));
    }
    cluster.start_all();

    rest(&cluster[0]).put("kv/age", "old");
    quorated(cluster[0].dir(), &format!("snapshot save backup --addr {}", cluster[0].http_addr())).unwrap();
    rest(&cluster[0]).put("kv/age", "new");
    cluster
}

#[test]
fn an_applications_certificate_for_a_members_host_replaces_no_data() {
    let Some(certificates) = certificates() else { return };
    let cluster = start_with_backup(&certificates);

    for purpose in ["clientAuth", "clientAuth,serverAuth"] {
        certificates.issue("app", "ca", &format!("{LOOPBACK} extendedKeyUsage={purpose}"));
        cluster[0].write("app.pem", certificates.read("app"));
        let command = format!("{RESTORE} --peer-cert-file app.pem --peer-key-file app.pem");
        assert_fails(quorated(cluster[0].dir(), &command), UNSERVED);
    }
    assert_eq!(rest(&cluster[1]).get("kv/age?raw"), "new");
}

#[test]
fn a_members_certificate_recovers_just_after_its_renewal() {
    let Some(certificates) = certificates() else { return };
    let cluster = start_with_backup(&certificates);
    certificates.issue("first", "ca", LOOPBACK);
    certificates.issue("second", "ca", LOOPBACK);

    // The server reads its files again only a second after this reload.
    cluster[0].write("own.pem", certificates.read("first"));
    cluster[0].wait_for_log("reloaded the certificates");
    cluster[0].write("own.pem", certificates.read("second"));

    quorated(cluster[0].dir(), RESTORE).unwrap();
    assert_eq!(rest(&cluster[1]).get("kv/age?raw"), "old");
}

#[test]
fn a_server_rejoins_after_it_has_missed_a_change_or_has_moved() {
    let Some(certificates) = certificates() else { return };
    roll(&certificates, Setup::Wildcards, program().as_ref());
}
