//! The proxy's connections to instances: idle times, host names, `Expect` and TLS.

use crate::tls::authority::Authority;
use crate::zookeeper::installed::succeeds;
use quorate_server_fixtures::cluster::program;
use quorate_server_fixtures::proxy::{Process, route, unused_address, wait_for, wait_past};
use quorate_server_fixtures::wire::{GET, POST, Wire, get, named, outcome, scripted, server};
use quorate_skip::require;
use std::{fs, path::Path};

#[test]
fn a_connection_is_given_up_before_its_announced_idle_time() {
    // A second request on a connection crosses the instance's close.
    let instance = server(|mut wire| {
        wire.message();
        wire.send("HTTP/1.1 204 No Content\nkeep-alive: max=9, Timeout=2\n\n");
        wire.message();
    });
    let proxy = Process::proxy(&route(&[&instance]));

    assert_eq!(proxy.outcomes(POST, 1), ["204"]);
    wait_past(1_500);
    assert_eq!(proxy.outcomes(POST, 1), ["204"]);
}

#[test]
fn the_instance_decides_on_100_continue() {
    let (instance, accept) = scripted();
    let proxy = Process::proxy(&(route(&[&instance]) + "keep_alive_ms = 0"));
    let request = "POST / HTTP/1.1\nhost: test\nexpect: 100-continue\ncontent-length: 6\n\n";

    for (reply, status) in [
        ("HTTP/1.1 413 Too Large\ncontent-length: 0\n\n", "413"),
        ("HTTP/1.1 100 Continue\n\n", "100"),
        ("", "100"),
    ] {
        let mut client = Wire::open(&proxy.address, request);
        let mut backend = accept();
        assert!(backend.until("\n\n").contains("expect: 100-continue\n"));
        backend.send(reply);
        assert_eq!(outcome(&client.message()), status);

        if status == "100" {
            client.send("body\n");
            assert_eq!(backend.until("\n"), "body\n");
            backend.answer("stored");
            assert_eq!(outcome(&client.message()), "stored");
        }
    }
}

/// The manual lists this limit of the crate `http`.
#[test]
fn a_quote_in_a_query_must_be_escaped() {
    let proxy = Process::proxy(&route(&[&named("a")]));
    assert_eq!(get(&proxy.address, "test", r#"/?q={"a":1}"#), "400");
    assert_eq!(get(&proxy.address, "test", "/?q={%22a%22:1}"), "a");
}

#[test]
fn all_current_addresses_of_a_host_name_are_used() {
    let resolver = format!("/usr/lib/{}-linux-gnu/libnss_wrapper.so", std::env::consts::ARCH);
    if !require(Path::new(&resolver).exists(), "libnss-wrapper")
        || !require(succeeds("nginx", &["-v"]), "nginx")
    {
        return;
    }

    // These addresses are as private to this process as that of `unused_address`.
    let [_, high, middle, low] = std::process::id().to_be_bytes();
    let ips = [65, 128, 191].map(|offset| format!("127.{}.{middle}.{low}", high + offset));
    let listeners = ips.each_ref().map(|ip| format!("listen {ip}:18079;")).concat();
    let _nginx = Process::nginx_at(unused_address(), "", &format!("{listeners} return 200 $server_addr;"));

    let folder = tempfile::tempdir().unwrap();
    let hosts = folder.path().join("hosts");
    let point_at = |ips: &[String]| {
        let lines: Vec<_> = ips.iter().map(|ip| format!("{ip} web.test\n")).collect();
        fs::write(folder.path().join("new"), lines.concat()).unwrap();
        fs::rename(folder.path().join("new"), &hosts).unwrap();
    };

    point_at(&ips[1..]);
    let command = format!("LD_PRELOAD={resolver} NSS_WRAPPER_HOSTS={} {} proxy", hosts.display(), program());
    let proxy =
        Process::proxy_with("env", &command, &(route(&["web.test:18079"]) + "resolve_interval_ms = 200"));
    wait_for(|| get(&proxy.admin, "test", "/ui").contains(&ips[2]));
    assert_eq!(proxy.outcomes(GET, 60), ips[1..]);

    for moved in ips.chunks(1) {
        point_at(moved);
        wait_for(|| proxy.outcomes(GET, 20) == moved);
    }
}

#[test]
fn requests_and_checks_use_tls_and_verify_the_instance() {
    let Some(authority) = Authority::new("instances") else { return };
    if !require(succeeds("nginx", &["-v"]), "nginx") {
        return;
    }

    let folder = tempfile::tempdir().unwrap();
    let [ca, own] = ["ca", "own"].map(|name| folder.path().join(name));
    fs::write(&ca, authority.certificate()).unwrap();
    fs::write(&own, authority.issue("-days 2 -addext subjectAltName=DNS:web.test").concat()).unwrap();
    let directives = format!(
        "ssl_certificate {own:?}; ssl_certificate_key {own:?}; ssl_client_certificate {ca:?};
         ssl_verify_client on; return 200 $server_protocol;"
    );
    let nginx = Process::nginx_at(unused_address(), "ssl http2", &directives);

    let base = format!("{}tls.cert_file = {own:?}\ntls.key_file = {own:?}\n", route(&[&nginx.address]));
    let trusted = format!("tls.ca_file = {ca:?}\ntls.server_name = 'web.test'\n");
    let proxy = Process::proxy(&base);
    for (settings, expected) in [
        (trusted.as_str(), "HTTP/1.1"),
        (&trusted.replace("web.test", "other.test"), "502"),
        ("tls.skip_verify = true", "HTTP/1.1"),
        ("tls.server_name = 'web.test'", "502"),
    ] {
        proxy.reload(&format!("{base}{settings}"), "reloaded");
        assert_eq!(proxy.get(), expected, "{settings}");
    }
    proxy.wait_for_line(&[&nginx.address, "certificate"]);

    for (is_http2, version) in [(false, "HTTP/1.1"), (true, "HTTP/2.0")] {
        let check = "check = { path = '/health', interval_ms = 20 }";
        let proxy = Process::proxy(&format!("{base}{trusted}http2 = {is_http2}\n{check}"));
        wait_for(|| nginx.read("access").matches(&format!("/health {version}\" 200")).count() > 2);
        assert_eq!(proxy.get(), version);
    }
}
