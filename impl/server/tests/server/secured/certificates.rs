//! Stores as `keytool` and OpenSSL write them, protocol versions, and unusable certificates.

use super::deployment::{
    SECRET, append, assert_needs_opt_in, assert_refused, assert_shows_no_secret, configure, make_oldest,
    start,
};
use crate::tls::authority::{Authority, LOOPBACK};
use crate::zookeeper::installed::succeeds;
use quorate_server_fixtures::client::{Client, acl};
use quorate_server_fixtures::cluster::{Cluster, Server};
use quorate_server_fixtures::operator::{quorated, run};
use quorate_skip::require;
use quorate_wire::zookeeper::Operation;

/// A server that is not started, whose client port also takes TLS.
fn with_tls(lines: &str) -> Option<Cluster> {
    let stores = "ssl.keyStore.location=own.pem\nssl.trustStore.location=ca.pem";
    let cluster = configure(1, &format!("client.portUnification=true\n{stores}\n{lines}"));
    Authority::new("ours")?.equip(&cluster[0], LOOPBACK);
    Some(cluster)
}

fn openssl(server: &Server, args: &str) {
    run("openssl", server.dir(), args).unwrap();
}

fn completes_handshake(server: &Server, options: &str) -> bool {
    run("openssl", server.dir(), &format!("s_client -connect {} {options}", server.zk_addr())).is_ok()
}

#[test]
fn stores_serve_clients_and_peers_in_each_format() {
    let Some(authority) = Authority::new("ours") else { return };
    if !require(succeeds("keytool", &["-help"]), "default-jdk-headless") {
        return;
    }

    let mut cluster = configure(3, "client.portUnification=true\nsslQuorum=true");
    for (server, format) in cluster.servers.iter().zip(["PKCS12", "JKS", "legacy"]) {
        authority.equip(server, LOOPBACK);
        let export = format!("pkcs12 -export -legacy -passout pass:{SECRET}");
        openssl(server, &format!("{export} -in own.pem -certfile ca.pem -out keys.legacy"));
        openssl(server, &format!("{export} -in ca.pem -nokeys -out trusted.legacy"));

        if format != "legacy" {
            let keys =
                format!("-importkeystore -srckeystore keys.legacy -srcstorepass {SECRET} -keystore keys");
            for command in [&keys, "-importcert -file ca.pem -keystore trusted"] {
                let args = format!(
                    "{command}.{format} -storetype {format} -storepass {SECRET} -noprompt -J-XX:TieredStopAtLevel=1"
                );
                run("keytool", server.dir(), &args).unwrap();
            }
        }

        server.write("password", format!("{SECRET}\n"));
        for prefix in ["ssl", "ssl.quorum"] {
            append(
                server,
                &format!("{prefix}.keyStore.location=keys.{format}\n{prefix}.keyStore.password={SECRET}"),
            );
            append(
                server,
                &format!(
                    "{prefix}.trustStore.location=trusted.{format}\n{prefix}.trustStore.passwordPath=password"
                ),
            );
        }
    }
    start(&mut cluster, "");

    for server in &cluster.servers {
        let lock =
            format!("lock /job --servers {} --ca-file ca.pem --cert-file own.pem -- true", server.zk_addr());
        quorated(server.dir(), &lock).unwrap();
        assert_shows_no_secret(server);
    }
    for server in &mut cluster.servers {
        server.kill();
        server.write("wrong", format!("{SECRET}-wrong"));
        server.add_args(&["--store-password-file", "wrong"]);
        assert_refused(server, "", "the store's password is wrong");
    }
}

#[test]
fn ssl_protocol_can_exclude_tls_1_2() {
    let Some(mut cluster) = with_tls("ssl.protocol=TLSv1.3") else { return };
    start(&mut cluster, "");

    assert!(completes_handshake(&cluster[0], "-cert own.pem -tls1_3"));
    assert!(!completes_handshake(&cluster[0], "-cert own.pem -tls1_2"));
}

#[test]
fn a_wanted_certificate_is_optional_but_verified() {
    let Some((mut cluster, other)) = with_tls("ssl.clientAuth=want").zip(Authority::new("other")) else {
        return;
    };
    cluster[0].write("other.pem", other.issue(LOOPBACK).concat());
    start(&mut cluster, "");

    assert!(completes_handshake(&cluster[0], "-tls1_2"));
    assert!(completes_handshake(&cluster[0], "-tls1_2 -cert own.pem"));
    assert!(!completes_handshake(&cluster[0], "-tls1_2 -cert other.pem"));
    cluster[0].wait_for_log("Add its authority");
}

#[test]
fn a_version_1_certificate_is_served_and_is_refused_with_the_remedy_where_it_must_be_verified() {
    const REMEDY: &str = "version 1 certificate. Issue it again";
    let Some(mut cluster) = with_tls("ssl.keyStore.location=v1.pem") else { return };
    let server = &cluster[0];

    // OpenSSL 3.2 and later issue version 1 only on request.
    openssl(server, "req -new -key own.pem -subj /CN=old -out request");
    if run("openssl", server.dir(), "req -x509v1 -config /dev/null -in request -key own.pem -out v1").is_err()
    {
        openssl(server, "x509 -req -in request -key own.pem -out v1");
    }
    let parts = ["pkey -in own.pem", "x509 -in v1"].map(|args| run("openssl", server.dir(), args).unwrap());
    server.write("v1.pem", parts.concat());
    start(&mut cluster, "");

    let server = &mut cluster[0];
    assert!(completes_handshake(server, "-tls1_2 -cert own.pem -CAfile v1 -verify_return_error"));
    assert!(!completes_handshake(server, "-tls1_2 -cert v1.pem"));
    server.wait_for_log(REMEDY);

    server.kill();
    server.write("stderr", "");
    append(server, "sslQuorum=true\nssl.quorum.keyStore.location=v1.pem\nssl.quorum.trustStore.location=v1");
    assert_refused(server, "", REMEDY);
}

#[test]
fn an_old_cluster_has_the_scheme_x509_only_after_opting_in() {
    let Some(mut cluster) = with_tls("") else { return };
    start(&mut cluster, "");
    cluster[0].kill();
    make_oldest(&cluster[0]);
    assert_needs_opt_in(&mut cluster[0], "", "x509");

    cluster[0].add_args(&["--opt-in", "x509"]);
    start(&mut cluster, "");
    let request = Operation::SetAcl { path: "/", acl: acl(31, "x509", "CN=leaf"), version: -1 };
    Client::connect(cluster[0].zk_addr()).ok(request);
}

#[test]
fn only_the_listed_cipher_suites_are_accepted() {
    let Some(mut cluster) = with_tls("ssl.ciphersuites=TLS_RSA_WITH_AES_128_CBC_SHA") else { return };
    assert_refused(&mut cluster[0], "", "expected at least one of");

    append(
        &cluster[0],
        "ssl.ciphersuites=OTHER, TLS_AES_256_GCM_SHA384,TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
    );
    start(&mut cluster, "");
    for (options, is_accepted) in [
        ("-tls1_3 -ciphersuites TLS_AES_256_GCM_SHA384 -cert own.pem", true),
        ("-tls1_3 -ciphersuites TLS_AES_128_GCM_SHA256 -cert own.pem", false),
        ("-tls1_2 -cipher AES256 -cert own.pem", true),
        ("-tls1_2 -cipher AES128 -cert own.pem", false),
        ("-tls1_2 -cipher AES256", false),
    ] {
        assert_eq!(completes_handshake(&cluster[0], options), is_accepted, "{options}");
    }
}

#[test]
fn a_pem_key_may_have_a_password() {
    for algorithm in ["-v2 aes256", "-v1 PBE-SHA1-3DES"] {
        let Some(mut cluster) = with_tls("ssl.keyStore.location=locked.pem\nssl.keyStore.password=wrong")
        else {
            return;
        };
        let server = &mut cluster[0];
        let encrypt = format!("pkcs8 -topk8 {algorithm} -in own.pem -passout pass:{SECRET}");
        let parts = [&encrypt, "x509 -in own.pem"].map(|args| run("openssl", server.dir(), args).unwrap());
        server.write("locked.pem", parts.concat());
        assert_refused(server, "", "locked.pem: ");

        append(server, &format!("ssl.keyStore.password={SECRET}"));
        start(&mut cluster, "");
        assert!(completes_handshake(&cluster[0], "-tls1_2 -cert own.pem"));
    }
}

#[test]
fn a_trust_store_admits_the_clients_that_it_lists_and_an_older_cluster_must_opt_in() {
    let Some((mut cluster, other)) = with_tls("").zip(Authority::new("other")) else { return };
    let [listed, misused, sibling] =
        ["", "-addext extendedKeyUsage=serverAuth", ""].map(|options| other.issue(options).concat());
    cluster[0].write("ca.pem", format!("{listed}{misused}"));
    let admits = |server: &Server, pem: &String| {
        server.write("client.pem", pem);
        completes_handshake(server, "-tls1_2 -cert client.pem")
    };

    start(&mut cluster, "");
    assert_eq!([&listed, &misused, &sibling].map(|pem| admits(&cluster[0], pem)), [true, false, false]);

    cluster[0].kill();
    std::fs::remove_file(cluster[0].data_dir().join("strict.toml")).unwrap();
    assert_needs_opt_in(&mut cluster[0], "", "listed-clients");

    cluster[0].add_args(&["--opt-in", "listed-clients"]);
    start(&mut cluster, "");
    assert!(admits(&cluster[0], &listed));
}
