//! The token, and the refusal of bad requests.

use super::{REGISTER, block, start};
use quorate_server_fixtures::client::{dial, expect_end};
use quorate_server_fixtures::cluster::Cluster;
use quorate_server_fixtures::rest::Rest;
use serde_json::json;

pub(super) const TOKEN: &str = "0123456789-abcdef";

pub(super) fn with_token(voters: usize) -> Cluster {
    let mut cluster = Cluster::configure(voters, 0, "http_token_file = 'token'\ndns_addr = '127.0.0.1:0'");
    cluster.servers.iter().for_each(|server| server.write("token", format!("{TOKEN}\r\n")));
    cluster.start_all();
    cluster
}

#[test]
fn without_the_token_nothing_is_read_or_written() {
    let cluster = with_token(1);
    let mut client = Rest::new(cluster[0].http_addr());
    client.put(&format!("kv/k?token={TOKEN}"), "secret");
    for header in ["X-Consul-Token:", "Authorization: Bearer"] {
        client.headers = format!("{header} {TOKEN}\r\n");
        assert_eq!(client.get("kv/k?raw"), "secret");
    }
    let before = cluster[0].metric("quorate_zxid");
    for headers in ["", "X-Consul-Token:\r\n", "X-Consul-Token: 0123456789-abcde\r\n"] {
        client.headers = headers.to_owned();
        for path in [
            "kv/k?raw",
            "kv/k?token=",
            "%6bv/k",
            "txn",
            "agent/self",
            "catalog/datacenters",
            "catalog/nodes",
            "session/create",
            "health/state/any",
        ] {
            ["GET", "PUT", "DELETE"]
                .iter()
                .for_each(|method| assert_eq!(client.call(method, path, "").status, 403, "{method} {path}"));
        }
    }
    assert_eq!(cluster[0].get("/ui/state").unwrap().0, 403);
    assert_eq!(cluster[0].metric("quorate_zxid"), before);
}

/// `127.1` is a name for the loopback address that the server does not take for one.
#[test]
fn another_address_than_loopback_needs_a_token_or_a_waiver() {
    for (settings, status, text) in
        [("", 403, "--http-token-file"), ("insecure_http = true", 200, "server-1")]
    {
        let mut cluster = Cluster::configure(1, 0, settings);
        let address = format!("127.1:{}", cluster[0].http_addr().port());
        cluster[0].add_args(&["--http-addr", &address]);
        cluster.start_all();
        for path in ["/v1/catalog/nodes", "/ui/state"] {
            let found = cluster[0].get(path).unwrap();
            assert!(found.0 == status && found.1.contains(text), "{found:?}");
        }
    }
}

#[test]
fn invalid_settings_are_named() {
    for (setting, text) in [
        ("http_token_file = 'short'", "at least 16"),
        ("node_name = 'a b'", "node_name"),
        ("server_timeout_ms = 1", "at least 3000"),
    ] {
        let mut cluster = Cluster::configure(1, 0, setting);
        cluster[0].write("short", "\n");
        cluster[0].spawn();
        assert!(cluster[0].wait_for_exit().code() == Some(2) && cluster[0].log().contains(text), "{setting}");
    }
}

#[test]
fn bad_requests_get_their_reason_while_others_are_served() {
    let (cluster, mut healthy) = start(1, "frame_timeout_ms = 3000");
    let [mut slow, mut bad] = [(); 2].map(|()| Rest::new(cluster[0].http_addr()));
    slow.send("PUT /v1/kv/slow HTTP/1.1\r\nContent-Length: 2\r\n\r\nx").unwrap();
    healthy.put("kv/largest", "x".repeat(512 << 10));
    let check = |check| json!({"Name": "a", "Check": check}).to_string();
    let cases = [
        ("PUT", REGISTER, "{\"Name\": ", 400, "line 1 column 9"),
        ("PUT", REGISTER, &"[".repeat(100_000), 400, "recursion limit"),
        ("PUT", REGISTER, r#"{"Name": "a", "port": "80"}"#, 400, "integer from 0 to 65535 for port"),
        ("PUT", REGISTER, r#"{"Name": "a", "Kind": "connect-proxy"}"#, 400, "Connect is not supported"),
        ("PUT", REGISTER, &check(json!({"Args": ["true"], "Interval": "1s"})), 400, "Args is set"),
        (
            "PUT",
            REGISTER,
            &check(json!({"HTTP": "localhost/health", "Interval": "1s"})),
            400,
            "begins with http://",
        ),
        (
            "PUT",
            REGISTER,
            &check(json!({"HTTP": "http://localhost", "Header": {"a": ["b\r\nc: d"]}, "Interval": "1s"})),
            400,
            "header",
        ),
        (
            "PUT",
            REGISTER,
            &check(json!({"URL": "http://localhost", "Interval": "1s"})),
            400,
            "unknown field \"URL\"",
        ),
        ("PUT", REGISTER, &check(json!({"TTL": 10})), 400, "TTL is 10 nanoseconds"),
        ("PUT", "kv/larger", &"x".repeat((512 << 10) + 1), 413, "max size: 524288"),
        ("PUT", "txn", &json!(vec![json!({}); 129]).to_string(), 413, "129 > 128"),
        ("GET", &format!("catalog/nodes?filter={}", "(".repeat(10_000)), "", 500, "more than 64 parentheses"),
        (
            "GET",
            "catalog/nodes?filter=Node+matches+%22(a%7Cb)*a(a%7Cb)%7B30%7D%22",
            "",
            500,
            "too many states",
        ),
        ("GET", "catalog/nodes?index=999&filter=Name==a", "", 500, "known selector: ID, Node"),
        ("GET", "kv/%ff", "", 400, "UTF-8"),
        ("GET", "acl/tokens", "", 404, "unsupported endpoint"),
    ];
    for (method, path, body, status, text) in cases {
        let response = bad.call(method, path, body);
        assert!(response.status == status && response.body.contains(text), "{path:.80}: {response:?}");
        assert_eq!(healthy.get("kv/?keys"), json!(["largest"]));
    }
    bad.send("PUT /v1/kv/huge HTTP/1.1\r\nContent-Length: 99999999999\r\n\r\n").unwrap();
    assert_eq!([bad, slow].map(|mut client| client.receive().unwrap().status), [413, 408]);
    assert_eq!(healthy.get("agent/services"), json!({}));
}

#[test]
fn idle_connections_displace_no_blocking_query() {
    let (cluster, mut client) = start(1, "max_http_connections = 8");
    let mut watcher = block(&cluster[0], "kv/k?raw", 1);
    let mut idle: Vec<_> = (0..50).map(|_| dial(cluster[0].http_addr()).unwrap()).collect();
    expect_end(&mut idle[40]);
    client.put("kv/k", "v");
    assert_eq!(watcher.receive().unwrap().body, "v");
}

#[test]
fn users_text_is_neither_a_page_nor_a_header() {
    let (_cluster, mut client) = start(1, "");
    client.put("kv/k", "<html><script>");
    for response in ["kv/k?raw", "agent/health/service/id/a%0d%0aForged:%201?format=text"]
        .map(|path| client.call("GET", path, ""))
    {
        let headers = ["Content-Type", "X-Content-Type-Options", "Forged"].map(|name| response.header(name));
        assert_eq!(headers, [Some("text/plain; charset=utf-8"), Some("nosniff"), None]);
    }
}
