//! A node tests its own certificate at the start. This is a program of its own, because it reads the process's log.

use quorate_runtime::machine::{Effects, Input, Machine, NodeId};
use quorate_runtime::{Config, Node};
use quorate_server_fixtures::certificates::Certificates;
use quorate_server_fixtures::cluster::Port;
use std::fs::{self, File};

include!("../snippets/sum.rs");

const LOOPBACK: &str = "subjectAltName=IP:127.0.0.1";

#[tokio::test]
async fn the_start_says_why_peers_will_refuse_a_certificate() {
    let Some(certificates) = Certificates::new() else { return quorate_skip::skip("OpenSSL") };
    certificates.issue("sound", "ca", LOOPBACK);
    certificates.issue("server", "ca", &format!("{LOOPBACK} extendedKeyUsage=serverAuth"));
    certificates.issue("client", "ca", &format!("{LOOPBACK} extendedKeyUsage=clientAuth"));
    certificates.issue("foreign", "foreign", LOOPBACK);
    certificates.issue("elsewhere", "ca", "subjectAltName=DNS:elsewhere.test");
    certificates.issue_for_years("expired", LOOPBACK, 2001..2002);

    let log = certificates.dir().join("log");
    tracing_subscriber::fmt().with_writer(File::create(&log).unwrap()).init();

    let start = async |name: &str| {
        let file = |name| certificates.dir().join(format!("{name}.pem"));
        let ports = [Port::reserve(), Port::reserve()];
        let config = Config::new("test", certificates.dir().join(name))
            .members(0, ports.each_ref().map(Port::addr))
            .tls(file(name), file(name), file("ca"));
        Node::<Sum>::builder(()).start(config).await
    };

    drop(start("sound").await.unwrap());
    assert!(!fs::read_to_string(&log).unwrap().contains("sound.pem"));

    for (name, reason) in [
        ("server", "the certificate is not valid for client use"),
        ("client", "the certificate is not valid for server use"),
        ("foreign", "the certificate is not valid for client use (clientAuth): invalid peer certificate"),
        ("expired", "a certificate has expired"),
    ] {
        drop(start(name).await.unwrap());
        let text = fs::read_to_string(&log).unwrap();
        assert!(text.contains(&format!("{name}.pem: {reason}")), "{name}: {text}");
    }

    let error = start("elsewhere").await.unwrap_err();
    assert!(error.to_string().contains("the certificate is not valid for 127.0.0.1"), "{error}");
}
