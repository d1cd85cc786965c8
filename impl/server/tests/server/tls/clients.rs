//! Stock clients over TLS, and the reloading of certificates.

use super::authority::{Authority, LOOPBACK};
use crate::zookeeper::installed::{QUICK_JVM, ZOOKEEPER_JAR, class_path_with_tls, succeeds};
use quorate_server_fixtures::client::{Client, four_letters, get, new_session};
use quorate_server_fixtures::cluster::{Cluster, Port, Server, wait_until};
use quorate_server_fixtures::operator::{assert_fails, quorated, run};
use quorate_server_fixtures::{proxy::Process, rest::Rest, wire::named};
use quorate_skip::require;
use serde_json::json;
use std::net::SocketAddr;
use std::time::SystemTime;

/// A server whose `zoo.cfg` has a secure port.
fn start_zookeeper(more: &str) -> Option<(Server, Port)> {
    let (mut server, secure) = (Server::new(1), Port::reserve());
    Authority::new("ours")?.equip(&server, LOOPBACK);
    let config = format!(
        "dataDir=data\nclientPortAddress=127.0.0.1\nclientPort={}\nsecureClientPortAddress=127.0.0.1\nsecureClientPort={}\n\
         ssl.keyStore.location=own.pem\nssl.keyStore.type=PEM\nssl.trustStore.location=ca.pem\nssl.protocol=TLSv1.2\n\
         4lw.commands.whitelist=conf\n{more}",
        server.zk_addr().port(),
        secure.addr().port()
    );
    server.write("zoo.cfg", config);
    server.add_args(&["--zoo-cfg", "zoo.cfg"]);
    assert!(server.start().contains(&format!("zookeeper-tls={}", secure.addr())));
    Client::connect(server.zk_addr());
    Some((server, secure))
}

#[test]
fn the_secure_port_serves_kazoo_and_refuses_clients_without_a_certificate() {
    let Some((server, secure)) = start_zookeeper("") else { return };
    let port = secure.addr().port();
    assert!(four_letters(server.zk_addr(), "conf").unwrap().contains(&format!("secureClientPort={port}\n")));
    let _ = run("openssl", server.dir(), &format!("s_client -ign_eof -connect {}", secure.addr()));
    server.wait_for_log("peer sent no certificates");
    assert!(Client::try_connect(secure.addr(), &new_session()).is_err());
    let python = ["python3", "/usr/bin/python3"].into_iter().find(|it| succeeds(it, &["-c", "import kazoo"]));
    if require(python.is_some(), "python3-kazoo") {
        server.write("client.py", include_str!("client.py"));
        run(python.unwrap(), server.dir(), &format!("client.py {port}")).unwrap();
    }
}

#[test]
fn the_lock_command_uses_the_secure_port_only_if_it_trusts_the_certificate() {
    let Some((server, secure)) = start_zookeeper("") else { return };
    let lock = |flags| {
        quorated(server.dir(), &format!("lock /job --servers {} {flags} -- echo held", secure.addr()))
    };

    assert_eq!(lock("--ca-file ca.pem --cert-file own.pem").unwrap().trim(), "held");
    assert_fails(lock("--cert-file own.pem"), "UnknownIssuer");
}

#[test]
fn a_unified_port_serves_the_java_client_with_tls_and_others_without() {
    if !require(std::path::Path::new(ZOOKEEPER_JAR).exists(), "zookeeper") {
        return;
    }
    let Some((server, _secure)) = start_zookeeper("client.portUnification=true") else { return };
    let class_path = class_path_with_tls();
    let args = format!(
        "{} -cp {class_path} -Dzookeeper.client.secure=true \
         -Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty -Dzookeeper.ssl.keyStore.location=own.pem \
         -Dzookeeper.ssl.trustStore.location=ca.pem org.apache.zookeeper.ZooKeeperMain -server {} create /java secure",
        QUICK_JVM.join(" "),
        server.zk_addr()
    );
    run("java", server.dir(), &args).unwrap();
    assert_eq!(Client::connect(server.zk_addr()).ok(get("/java")).data(), Some(&b"secure"[..]));
}

fn start_https(authority: &Authority, more: &str) -> (Server, Port) {
    let port = Port::reserve();
    let settings = format!(
        "https_addr = '{}'\ntls_cert_file = 'own.pem'\ntls_key_file = 'own.pem'\n{more}",
        port.addr()
    );
    let mut cluster = Cluster::configure(1, 0, &settings);
    authority.equip(&cluster[0], LOOPBACK);
    cluster.start_all();
    (cluster.servers.remove(0), port)
}

#[test]
fn https_serves_curl_and_admin_commands_that_have_a_certificate() {
    let Some(authority) = Authority::new("ours") else { return };
    let (server, port) = start_https(&authority, "https_client_ca_file = 'ca.pem'");
    let status = |flags| quorated(server.dir(), &format!("status --addr https://{} {flags}", port.addr()));
    status("--ca-file ca.pem --cert-file own.pem").unwrap();
    status("--ca-file ca.pem").unwrap_err();
    assert_fails(status("--cert-file own.pem"), "UnknownIssuer");
    if require(succeeds("curl", &["--version"]), "curl") {
        let flags = "-fsS --noproxy * --cacert ca.pem --cert own.pem";
        let curl = |rest| {
            run("curl", server.dir(), &format!("{flags} https://{}/v1/kv/{rest}", port.addr())).unwrap()
        };
        let value = "0123456789".repeat(40_000);
        server.write("value", &value);
        curl("key -X PUT -d @value");
        assert!(curl("key?raw") == value);
    }
}

#[test]
fn the_proxy_follows_a_registry_over_https_only_if_it_trusts_the_certificate() {
    let Some((ours, other)) = Authority::new("ours").zip(Authority::new("other")) else { return };
    let (server, port) = start_https(&ours, "");
    server.write("other.pem", other.certificate());

    let instance: SocketAddr = named("a").parse().unwrap();
    let service = json!({"Name": "web", "Address": instance.ip(), "Port": instance.port()});
    Rest::new(server.http_addr()).put("agent/service/register", service);

    let start_proxy = |ca_file: &str| {
        let registry = format!("addresses = ['{}']\nca_file = {:?}", port.addr(), server.dir().join(ca_file));
        Process::proxy(&format!("[registry]\n{registry}\n[[route]]\nservice = 'web'"))
    };

    let trusting = start_proxy("ca.pem");
    wait_until("the instance to answer", || trusting.get() == "a");

    let distrusting = start_proxy("other.pem");
    wait_until("the certificate to be refused", || distrusting.read("log").contains("UnknownIssuer"));
}

#[test]
fn a_new_certificate_is_used_without_a_restart_and_an_invalid_one_is_not() {
    let Some((old, new)) = Authority::new("old").zip(Authority::new("new")) else { return };
    let (server, port) = start_https(&old, "");
    let status = || quorated(server.dir(), &format!("status --addr {} --ca-file ca.pem", port.addr()));
    let has_failed = || server.metric("quorate_tls_reload_failed{port=\"https\"}") == Some(1);
    let days_left = || {
        let expiry = server.metric("quorate_tls_expiry_timestamp_seconds{port=\"https\",file=\"cert\"}");
        (expiry.unwrap() - SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs()).div_ceil(86_400)
    };
    // A date after 2049 has another encoding.
    let [key, cert] = new.issue("-days 20000 -addext subjectAltName=IP:127.0.0.1");
    server.write("own.pem", &cert);
    server.signal("HUP");
    wait_until("the reload to fail", has_failed);
    status().unwrap();
    assert_eq!(days_left(), 2);

    server.write("own.pem", key + &cert);
    wait_until("the reload to succeed", || !has_failed());
    assert_eq!(days_left(), 20_000);
    assert_fails(status(), "UnknownIssuer");
    server.write("ca.pem", new.certificate());
    status().unwrap();
}
