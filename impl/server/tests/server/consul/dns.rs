//! DNS, as `dig` sees it.

use super::{REGISTER, start};
use crate::environment::seeded;
use crate::zookeeper::installed::succeeds;
use quorate_server_fixtures::cluster::{DEADLINE, Server};
use quorate_skip::require;
use serde_json::json;
use std::net::UdpSocket;
use std::process::Command;

pub(crate) fn has_dig() -> bool {
    require(succeeds("dig", &["-v"]), "bind9-dnsutils")
}

/// The sorted lines of the output.
pub(crate) fn dig(server: &Server, args: &str) -> Vec<String> {
    let port = server.dns_addr().port().to_string();
    let output =
        Command::new("dig").args(["-r", "@127.0.0.1", "-p", &port]).args(args.split(' ')).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    let mut lines: Vec<String> =
        text.lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect();
    lines.sort();
    lines
}

#[test]
fn names_resolve_to_the_instances_that_are_not_critical() {
    if !has_dig() {
        return;
    }
    let (cluster, mut client) = start(1, "");
    for (port, address, status) in
        [(1, "", "passing"), (2, "127.0.0.2", "warning"), (3, "127.0.0.3", "critical"), (4, "::1", "passing")]
    {
        let (check, weights) = (json!({"TTL": "1h", "Status": status}), json!({"Passing": 10, "Warning": 2}));
        let (id, tags) = (port.to_string(), [format!("Zeta.{port}")]);
        client.put(REGISTER, json!({"Name": "Billing", "ID": id, "Port": port, "Address": address, "Tags": tags, "Weights": weights, "Check": check}));
    }
    client.put(REGISTER, json!({"Name": "outside", "Address": "db.example"}));
    let v6 = format!("1 10 4 {:032}.addr.dc1.consul.", 1);
    let cases: [(&str, &[&str]); 13] = [
        ("consul NS", &["server-1.node.dc1.consul."]),
        ("-x 127.0.0.1", &["server-1.node.dc1.consul."]),
        ("-x 127.0.0.2", &["Billing.service.consul."]),
        ("-x ::1", &["Billing.service.consul."]),
        ("billing.service.consul", &["127.0.0.1", "127.0.0.2"]),
        ("BILLING.service.dc1.consul AAAA", &["::1"]),
        ("ZETA.2.billing.service.consul", &["127.0.0.2"]),
        (
            "billing.service.consul SRV",
            &["1 10 1 server-1.node.dc1.consul.", &v6, "1 2 2 7f000002.addr.dc1.consul."],
        ),
        ("_outside._tcp.service.consul SRV", &["1 1 0 db.example."]),
        ("outside.service.consul", &["db.example."]),
        ("server-1.node.consul", &["127.0.0.1"]),
        ("7f000002.addr.dc1.consul", &["127.0.0.2"]),
        ("server-1.node.consul SRV", &[]),
    ];
    for (query, expected) in cases {
        ["+tcp", "+notcp"].iter().for_each(|how| {
            assert_eq!(dig(&cluster[0], &format!("+short {how} {query}")), expected, "{query}")
        });
    }
    assert_eq!(
        dig(&cluster[0], "+noall +additional zeta.2.billing.service.consul SRV"),
        ["7f000002.addr.dc1.consul. 0 IN A 127.0.0.2"]
    );
    client.put("agent/service/maintenance/2?enable=true", "");
    for (query, status) in [
        ("zeta.2.billing.service.consul", "NXDOMAIN"),
        ("billing.service.dc2.consul", "NXDOMAIN"),
        ("billing.service.consul TYPE999", "NOERROR"),
        ("service.consul", "NOERROR"),
        ("_tcp.service.consul", "NOERROR"),
        ("_tcp.dc1.consul SRV", "NOERROR"),
        ("1.billing.service.consul", "NOERROR"),
        ("_none._tcp.service.consul", "NXDOMAIN"),
        ("-x 127.0.0.99", "REFUSED"),
        ("db.example", "REFUSED"),
    ] {
        let output = dig(&cluster[0], query).concat();
        assert!(output.contains(&format!("status: {status}")) && output.contains("ANSWER: 0"), "{output}");
    }
}

#[test]
fn a_long_answer_is_cut_over_udp_and_whole_over_tcp() {
    if !has_dig() {
        return;
    }
    let (cluster, mut client) = start(1, "");
    for id in 1..=200 {
        client
            .put(REGISTER, json!({"Name": "web", "ID": id.to_string(), "Address": format!("127.0.0.{id}")}));
    }
    let answer = |args| dig(&cluster[0], &format!("+short web.service.consul {args}"));
    assert_eq!(["+noedns", "+edns", "+tcp", "SRV"].map(|args| answer(args).len()), [29, 74, 200, 200]);
    assert_ne!(answer("+edns"), answer("+edns"), "each answer is a new sample");
}

#[test]
fn an_answer_over_udp_uses_the_size_that_the_client_offers() {
    if !has_dig() {
        return;
    }
    let (cluster, mut client) = start(1, "");
    for id in 1..=60 {
        client
            .put(REGISTER, json!({"Name": "web", "ID": id.to_string(), "Address": format!("127.0.0.{id}")}));
    }

    for (bytes, header) in [
        (8192, "aa rd; QUERY: 1, ANSWER: 60, AUTHORITY: 0, ADDITIONAL: 61"),
        (3000, "aa rd; QUERY: 1, ANSWER: 60,"),
        (2000, "aa tc rd;"),
    ] {
        let output = dig(&cluster[0], &format!("+ignore +bufsize={bytes} web.service.consul SRV")).concat();
        assert!(output.contains(header), "{bytes}: {output}");
    }
}

#[test]
fn host_names_within_the_domain_are_followed() {
    if !has_dig() {
        return;
    }
    let (cluster, mut client) = start(1, "");
    client.put("catalog/register", json!({"Node": "db.rack", "Address": "127.0.0.7"}));
    for (name, address) in [
        ("db", "db.rack.node.consul"),
        ("store", "DB.service.consul."),
        ("dangling", "none.node.consul"),
        ("loop", "loop.service.consul"),
    ] {
        client.put(REGISTER, json!({"Name": name, "Address": address}));
    }

    let ask = |args| dig(&cluster[0], args);
    let chain = [
        "db.rack.node.consul. 0 IN A 127.0.0.7",
        "db.service.consul. 0 IN CNAME db.rack.node.consul.",
        "store.service.consul. 0 IN CNAME db.service.consul.",
    ];
    assert_eq!(ask("+noall +answer store.service.consul"), chain);
    assert_eq!(ask("+noall +answer store.service.consul CNAME"), chain[2..]);
    assert_eq!(ask("+noall +additional db.service.consul SRV"), chain[..1]);
    assert_eq!(ask("+short dangling.service.consul"), ["none.node.consul."]);
    assert!(ask("loop.service.consul").concat().contains("status: SERVFAIL"));
    assert!(ask("rack.node.consul").concat().contains("status: NOERROR"));
}

#[test]
fn malformed_queries_are_answered_and_responses_are_not() {
    let ((cluster, _), mut rng, socket) = (start(1, ""), seeded(), UdpSocket::bind("127.0.0.1:0").unwrap());
    socket.connect(cluster[0].dns_addr()).and(socket.set_read_timeout(Some(DEADLINE))).unwrap();
    let valid = b"id\x01\0\0\x01\0\0\0\0\0\x01\x06consul\x07service\x06consul\0\0\x21\0\x01\0\0\x29\x04\0\0\0\0\0\0\0";
    for _ in 0..2000 {
        let (mut query, mut answer) = (valid.to_vec(), [0; 2048]);
        (0..rng.u8(1..4))
            .for_each(|_| query[rng.usize(3..valid.len())] = [0, 12, 0xc0, rng.u8(..)][rng.usize(..4)]);
        query.truncate(rng.usize(12..200));
        socket.send(b"no\x80\0\0\0\0\0\0\0\0\0").and(socket.send(b"no")).and(socket.send(&query)).unwrap();
        assert!(socket.recv(&mut answer).is_ok() && answer.starts_with(b"id"), "{query:?}");
    }
}
