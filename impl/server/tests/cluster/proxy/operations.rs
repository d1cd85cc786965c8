//! Configuration, reloads, draining, the registry, and what operators see.

use quorate_server_fixtures::cluster::program;
use quorate_server_fixtures::instances::entry;
use quorate_server_fixtures::operator::{assert_fails, quorated};
use quorate_server_fixtures::proxy::{Process, route, unused_address, wait_for};
use quorate_server_fixtures::wire::{GET, Wire, get, named, outcome, scripted};
use rustix::process::Signal;
use serde_json::{Value, json};

#[test]
fn an_invalid_configuration_exits_with_2_and_names_the_cause() {
    let valid = route(&[&unused_address()]);
    for (config, cause) in [
        (String::new(), "at least one [[route]]"),
        (route(&["localhost"]), "expected host:port"),
        (valid.repeat(2), "defined twice"),
        (format!("{valid}service = 'web'"), "either `service` or `instances`"),
        (format!("{valid}polcy = 'hash'"), "unknown field `polcy`"),
        (format!("{valid}host = 'a:80'"), "without a port"),
        (format!("{valid}prefix = '/api/*'"), "no wildcards"),
        (format!("{valid}panic_threshold = 101"), "at most 100"),
        (format!("{valid}check_path = 'health'"), "like /health"),
        (format!("{valid}check = {{ type = 'tcp', path = '/' }}"), "need the type http"),
        (format!("{valid}check.interval_ms = 0"), "at least 10 ms"),
        (format!("{valid}strip_prefix = true"), "needs a `prefix`"),
        (format!("{valid}tls = true"), "expected a table"),
        (format!("{valid}tls.cert_file = 'config'"), "both `cert_file` and `key_file`"),
        (format!("{valid}[tls]\ncert_file = 'config'\nkey_file = 'config'"), "expected a certificate"),
    ] {
        let mut proxy = Process::proxy(&config);
        assert!(proxy.read("log").contains(cause), "{cause}");
        assert_eq!(proxy.exit_code(), Some(2));
    }
}

#[test]
fn the_proxy_and_the_server_read_the_same_encodings() {
    let marked = "\u{feff}# saved on Windows\r\n'café' = 1\r\n";
    let read = "unknown field `café`";
    let files = [
        (marked.into(), read),
        (marked.encode_utf16().flat_map(u16::to_le_bytes).collect(), read),
        (marked.encode_utf16().flat_map(u16::to_be_bytes).collect(), read),
        (b"\n# caf\xe9".to_vec(), "line 2: expected text in UTF-8"),
    ];

    let dir = tempfile::tempdir().unwrap();
    for (bytes, expected) in files {
        std::fs::write(dir.path().join("file.toml"), bytes).unwrap();
        for command in ["--check --config file.toml", "proxy --check --config file.toml"] {
            assert_fails(quorated(dir.path(), command), expected);
        }
    }
}

#[test]
fn a_check_of_the_configuration_exits_without_listening() {
    for (config, code) in [(route(&["localhost:1"]), 0), (route(&["localhost"]), 2)] {
        let mut check = Process::spawn(
            &program(),
            "proxy --config config --check",
            &config,
            String::new(),
            String::new(),
        );
        assert_eq!(check.exit_code(), Some(code));
    }
}

#[test]
fn a_reload_keeps_requests_connections_and_ejections() {
    let ((old, accept), dead, a, b) = (scripted(), unused_address(), named("a"), named("b"));
    let proxy = Process::proxy(&(route(&[&old]) + "attempt_timeout_ms = 99000"));
    let (mut client, mut backend) = (Wire::open(&proxy.address, GET), accept());
    proxy.reload(&(route(&[&a, &dead]) + "policy = 'round-robin'\neject_s = 30"), "reloaded");
    (0..10).for_each(|_| assert_eq!(proxy.get(), "a"));
    proxy.reload(&(route(&[&b, &dead]) + "eject_s = 30"), "reloaded");
    proxy.reload("nonsense", "keeping the old configuration");
    assert_eq!(proxy.metric("instance_serving", &dead), 0);
    wait_for(|| proxy.read("log").lines().any(|line| line.contains("WARN ejected") && line.contains(&dead)));
    backend.message();
    backend.answer("old");
    assert_eq!(outcome(&client.message()), "old");
    client.send(GET);
    assert_eq!(outcome(&client.message()), "b");
}

#[test]
fn sigterm_finishes_and_logs_the_requests_in_flight() {
    let (instance, accept) = scripted();
    let mut proxy = Process::proxy(&format!(
        "access_log = 'access'\ndrain_idle_ms = 100\n{}attempt_timeout_ms = 99000",
        route(&[&instance])
    ));
    let (mut idle, mut client, mut backend) =
        (Wire::open(&proxy.address, ""), Wire::open(&proxy.address, GET), accept());
    proxy.signal(Signal::TERM);
    assert!(idle.is_closed());
    assert!(std::net::TcpStream::connect(&proxy.address).is_err());
    assert_eq!(get(&proxy.admin, "test", "/health"), "503");
    backend.message();
    backend.answer("done");
    assert_eq!((outcome(&client.message()), proxy.exit_code()), ("done", Some(0)));
    let line: Value = serde_json::from_str(&proxy.read("access")).unwrap();
    let fields = ["method", "host", "status", "bytes", "instance"].map(|key| &line[key]);
    assert_eq!(json!(fields), json!(["GET", "test", 200, 4, instance]));
}

#[test]
fn the_proxy_follows_the_registry_and_keeps_its_last_list_while_that_is_down() {
    let (registry, accept) = scripted();
    let proxy = Process::proxy(&format!(
        "[registry]\naddresses = [{:?}, {registry:?}]\ntoken = 'secret'\n\
         [[route]]\nservice = '<web>'\ntag = 'v1'\npolicy = 'smooth-round-robin'",
        unused_address()
    ));
    let answer = |after: u64, list: &[Value]| {
        let mut wire = accept();
        let query = wire.message();
        assert!(
            query.starts_with(&format!("GET /v1/health/service/%3Cweb%3E?wait=4s&tag=v1&index={after} ")),
            "{query}"
        );
        assert!(query.contains("x-consul-token: secret\n"));
        wire.send(&format!("HTTP/1.1 200 OK\nx-consul-index: 7\n\n{}", json!(list)));
    };
    let mut list = vec![entry(&named("a"), "http", "passing", ""), entry(&named("b"), "http", "warning", "")];
    // Each kind alone would cause panic mode, if it counted as down.
    for (check, output) in
        [("http", ""), ("_node_maintenance", "why"), ("_service_maintenance:x", "why")].repeat(3)
    {
        list.push(entry(&named("withheld"), check, "critical", output));
    }
    list.push(entry(&named("critical"), "http", "critical", "refused"));
    answer(0, &list);
    answer(7, &list);
    drop(accept());
    wait_for(|| proxy.metric("stale", "/") == 1);
    let mut served = [(); 8].map(|()| proxy.get());
    served.sort();
    assert_eq!((&*served.concat(), proxy.metric("responses_total", "2xx")), ("aaaaaabb", 8));
    let page = get(&proxy.admin, "test", "/ui");
    assert!(page.contains("service &lt;web&gt;") && page.contains("may be stale"), "{page}");
    let shares =
        page.split("</meter>").skip(1).map(|rest| rest.split(' ').next().unwrap().parse::<f64>().unwrap());
    assert!((60.0..90.0).contains(&shares.fold(0.0, f64::max)), "{page}");
    answer(0, &[]);
    wait_for(|| proxy.get() == "503");
}
