//! The guard of the admin API.

use quorate_server_fixtures::cluster::{Cluster, Server};
use quorate_server_fixtures::operator::{assert_fails, quorated};
use quorate_server_fixtures::rest::Rest;

fn start(settings: &str) -> Cluster {
    let mut cluster = Cluster::configure(1, 0, settings);
    cluster[0].write("admin", "the-token-of-operators\n");
    cluster[0].write("consul", "the-token-of-applications\n");
    cluster.start_all();
    cluster
}

fn command(server: &Server, args: &str) -> Result<String, String> {
    quorated(server.dir(), &format!("{args} --addr {}", server.http_addr()))
}

fn status_code(server: &Server, method: &str, path: &str, headers: &str) -> u16 {
    let mut client = Rest::new(server.http_addr());
    client.send(&format!("{method} /admin/v1/{path} HTTP/1.1\r\n{headers}\r\n\r\n")).unwrap();
    client.receive().unwrap().status
}

#[test]
fn a_configured_token_is_required_on_every_path_even_on_loopback() {
    let server = &start("admin_token_file = 'admin'\nhttp_token_file = 'consul'\ninsecure_http = true")[0];
    assert_fails(command(server, "status"), "the admin token is required");
    assert_fails(command(server, "status --token-file consul"), "the admin token is wrong");
    assert!(command(server, "status --token-file admin").unwrap().starts_with("server 1 is ready: leader"));
    assert_fails(command(server, "snapshot save backup"), "the admin token is required");
    assert!(!server.dir().join("backup").exists());
    command(server, "snapshot save backup --token-file admin").unwrap();
    for path in ["members", "members/1", "snapshot", "unknown"] {
        let codes =
            ["GET", "POST", "PUT", "DELETE"].map(|it| status_code(server, it, path, "Host: localhost"));
        assert_eq!(codes, [403; 4], "{path}");
    }
}

#[test]
fn the_admin_api_does_not_bypass_the_token_of_consuls_api() {
    let server = &start("http_token_file = 'consul'\ninsecure_http = true")[0];
    assert_fails(command(server, "status"), "the admin API is off");
    assert_fails(command(server, "status --token-file consul"), "the admin API is off");
}

#[test]
fn without_a_token_local_programs_are_served_and_browsers_are_not() {
    let server = &start("")[0];
    command(server, "status").unwrap();
    let cases = [
        ("Host: localhost", 200),
        ("Host: [::1]:1", 200),
        ("Host: localhost\r\nOrigin: null", 403),
        ("Host: localhost\r\nSec-Fetch-Site: cross-site", 403),
        ("Host: localhost\r\nX-Forwarded-For: 192.0.2.1", 403),
        ("Host: localhost.rebound.test:1", 403),
        ("Host: 0.0.0.0:1", 403),
    ];
    for (headers, expected) in cases {
        assert_eq!(status_code(server, "GET", "status", headers), expected, "{headers}");
    }
}

#[test]
fn status_fails_unless_the_server_is_ready() {
    let mut cluster = Cluster::configure(3, 0, "");
    assert_fails(command(&cluster[0], "status"), "Connection refused");
    cluster[0].start();
    assert_fails(command(&cluster[0], "status"), "server 1 is not ready: ");

    cluster[0].signal("STOP");
    assert_fails(command(&cluster[0], "status --timeout-ms 50"), "no answer within 50ms");
    assert_fails(command(&cluster[0], "status"), "no answer within 10s");
    assert_fails(command(&cluster[0], "member list"), "no answer within 10s");
}
