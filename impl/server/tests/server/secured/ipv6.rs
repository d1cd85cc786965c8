//! ZooKeeper clients that use IPv6.

use super::deployment::{configure, start};
use crate::network;
use quorate_server_fixtures::client::{Client, PERSISTENT, acl, create, get};
use quorate_server_fixtures::cluster::wait_until;
use quorate_skip::require;
use quorate_wire::zookeeper::{Operation, Response};
use std::net::{Ipv6Addr, TcpListener, TcpStream};

#[test]
fn an_access_list_can_name_an_ipv6_address() {
    if !require(TcpListener::bind("[::1]:0").is_ok(), "IPv6") {
        return;
    }
    let mut cluster = configure(1, "clientPortAddress=::1");
    start(&mut cluster, "");
    wait_until("format 3", || cluster[0].metric("quorate_format") >= Some(3));

    let mut client = Client::connect((Ipv6Addr::LOCALHOST, cluster[0].zk_addr().port()).into());
    assert_eq!(
        client.ok(Operation::WhoAmI).response(),
        Response::Identities(vec![("ip", "0:0:0:0:0:0:0:1")])
    );
    client.ok(create("/a", b"", PERSISTENT));
    for (range, error) in [("::1", 0), ("fd00::/8", -102)] {
        client.ok(Operation::SetAcl { path: "/a", acl: acl(31, "ip", range), version: -1 });
        assert_eq!(client.call(get("/a")).error(), error);
    }
}

#[test]
fn a_port_without_a_host_serves_both_versions_unless_that_opens_more_than_before() {
    if !require(TcpListener::bind("[::1]:0").is_ok(), "IPv6") {
        return;
    }

    let server = &mut configure(1, "clientPortAddress=")[0];
    let marker = server.data_dir().join("strict.toml");
    let mut serves = |host: &str, (name, value), args: &[&str]| {
        let mut command = network::command(server);
        command.env(name, value).args(args);
        server.kill();
        server.spawn_with(command);
        server.wait_until_ready();
        TcpStream::connect((host, server.zk_addr().port())).is_ok()
    };

    let plain = ("JAVA_OPTS", "");
    assert!(serves("::1", plain, &[]));
    assert!(serves("127.0.0.1", ("WILDCARD", "::ffff:127.0.0.1"), &[]));
    assert!(!serves("::1", ("JAVA_OPTS", "-Djava.net.preferIPv4Stack=true"), &[]));

    std::fs::remove_file(marker).unwrap();
    assert!(!serves("::1", plain, &[]));
    assert!(serves("::1", plain, &["--opt-in", "ipv6"]));
}
