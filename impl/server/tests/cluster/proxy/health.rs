//! Which instances get requests: health, blame and active checks.

use quorate_server_fixtures::instances::{Instance, Mode, entry, registered};
use quorate_server_fixtures::proxy::{Process, route, unused_address, wait_for, wait_past};
use quorate_server_fixtures::wire::{GET, POST, Wire, get, named, outcome, server};
use serde_json::Value;

const CHECK: &str = "check = { path = '/health', interval_ms = 50 }\n";

#[test]
fn critical_instances_get_requests_only_with_an_explicit_panic_threshold() {
    let entries = [("a", "passing"), ("b", "critical"), ("c", "critical")];
    let config = registered(&entries.map(|(name, status)| entry(&named(name), "http", status, "output")));

    assert_eq!(Process::proxy(&config).outcomes(GET, 100), ["a"]);
    assert_eq!(Process::proxy(&(config + "panic_threshold = 50")).outcomes(GET, 100), ["a", "b", "c"]);
}

#[test]
fn a_timeout_sends_no_request_to_a_critical_instance() {
    let ([a, b, c], _) = Instance::three();
    let entries = [(a, "passing"), (b, "passing"), (c, "critical")];
    let config =
        registered(&entries.map(|(instance, status)| entry(&instance.address, "http", status, "output")));
    let proxy = Process::proxy(&format!("{config}attempt_timeout_ms = 200"));
    assert_eq!(proxy.outcomes("POST /slow HTTP/1.1\nhost: test\n\n", 1), ["504"]);

    proxy.reload(&config, "reloaded");
    let outcomes = proxy.outcomes(POST, 100);
    assert!(outcomes.iter().all(|name| name == "a" || name == "b"), "{outcomes:?}");
}

#[test]
fn instances_whose_agents_are_gone_are_served_by_default() {
    let config =
        registered(&["a", "b", "c"].map(|name| entry(&named(name), "serfHealth", "critical", "gone")));

    assert_eq!(Process::proxy(&config).outcomes(GET, 100), ["a", "b", "c"]);
    assert_eq!(Process::proxy(&(config + "panic_threshold = 0")).get(), "503");
}

#[test]
fn instances_that_warm_up_in_turn_are_left_in_turn() {
    for check in ["", CHECK] {
        let ([a, b, _c], route) = Instance::three();
        let proxy = Process::proxy(&(route + check));

        for restarting in [&a, &b] {
            restarting.set(Mode::Status(503));
            wait_for(|| proxy.outcomes(POST, 50).iter().all(|name| name.len() == 1));
            restarting.set(Mode::Well);
        }
    }
}

#[test]
fn an_instance_that_cuts_every_body_is_ejected() {
    let cutting = server(|mut wire| {
        wire.message();
        wire.send("HTTP/1.1 200 OK\ncontent-length: 9\n\nhalf");
    });
    let proxy = Process::proxy(
        &(route(&[&named("a"), &named("b"), &cutting]) + "policy = 'round-robin'\neject_s = 30"),
    );

    wait_for(|| {
        Wire::open(&proxy.address, GET).message();
        !proxy.is_serving(&cutting)
    });
    assert_eq!(proxy.outcomes(GET, 10), ["a", "b"]);
}

#[test]
fn a_check_takes_out_two_instances_that_answer_500_and_brings_them_back() {
    let ([a, b, _c], route) = Instance::three();
    let proxy = Process::proxy(&(route + CHECK));
    wait_for(|| proxy.outcomes(POST, 3) == ["a", "b", "c"]);

    a.set(Mode::Status(500));
    b.set(Mode::Status(500));
    for sick in [&a, &b] {
        proxy.wait_for_line(&["critical", &sick.address, "its check fails: 500"]);
    }
    assert_eq!(proxy.outcomes(POST, 100), ["c"]);
    assert!(get(&proxy.admin, "test", "/ui").contains("its check fails: 500"));

    a.set(Mode::Well);
    b.set(Mode::Well);
    wait_for(|| proxy.outcomes(POST, 3) == ["a", "b", "c"]);
}

#[test]
fn a_url_that_fails_everywhere_does_not_shield_a_broken_instance() {
    let (instances, route) = Instance::three();
    for (broken, others) in instances.iter().zip([["b", "c"], ["a", "c"], ["a", "b"]]) {
        let proxy = Process::proxy(&route);
        assert_eq!(proxy.outcomes("GET /broken HTTP/1.1\nhost: test\n\n", 13), ["500"]);

        broken.set(Mode::Status(500));
        // Until it is ejected, the instance gets a request now and then.
        wait_for(|| proxy.outcomes(GET, 50) == others);
        broken.set(Mode::Well);
    }
}

#[test]
fn clients_that_leave_together_eject_nobody() {
    let (instances, route) = Instance::three();
    let proxy = Process::proxy(&route);

    let clients = [(); 20].map(|()| Wire::open(&proxy.address, "GET /slow HTTP/1.1\nhost: test\n\n"));
    wait_for(|| instances.iter().map(|instance| instance.count("/slow")).sum::<usize>() == 20);
    wait_past(500);
    drop(clients);

    wait_for(|| instances.iter().all(|instance| proxy.metric("instance_in_flight", &instance.address) == 0));
    assert_eq!(proxy.outcomes(GET, 3), ["a", "b", "c"]);
}

#[test]
fn the_page_warns_of_an_instance_on_which_every_client_gives_up() {
    let instance = Instance::start("a");
    let proxy = Process::proxy(&route(&[&instance.address]));
    let page = || get(&proxy.admin, "test", "/ui");
    assert_eq!(proxy.get(), "a");

    instance.set(Mode::Hung);
    let clients = [(); 6].map(|()| Wire::open(&proxy.address, GET));
    wait_for(|| instance.count("GET / ") == 7);
    wait_past(1_200);
    drop(clients);

    wait_for(|| proxy.metric("instance_abandoned_total", &instance.address) == 6);
    for text in ["1 route is degraded", "the last 6 clients gave up", "Abandoned by their clients: 6<"] {
        assert!(page().contains(text), "expected {text:?} in {}", page());
    }
    assert!(proxy.is_serving(&instance.address));

    instance.set(Mode::Well);
    assert_eq!(proxy.get(), "a");
    assert!(page().contains("No problems"));
}

/// The clients give up long before the attempts would time out.
#[test]
fn a_check_moves_the_gets_that_wait_on_a_hung_instance() {
    let ([a, _b, _c], route) = Instance::three();
    let proxy = Process::proxy(&(route + "check_path = '/health'"));
    wait_for(|| proxy.outcomes(POST, 3) == ["a", "b", "c"]);

    a.set(Mode::Hung);
    let clients = [(); 9].map(|()| Wire::open(&proxy.address, GET));
    wait_for(|| a.count("GET / ") == 3);

    for mut client in clients {
        assert!(matches!(outcome(&client.message()), "b" | "c"));
    }
    proxy.wait_for_line(&[&a.address, "the health check timed out"]);
}

#[test]
fn a_tcp_check_finds_a_dead_instance_of_a_service_without_a_request() {
    let dead = unused_address();
    let config = registered(&[&named("a"), &dead].map(|address| entry(address, "ttl", "passing", "")));
    let proxy = Process::proxy(&(config + "check = { type = 'tcp' }"));

    proxy.wait_for_line(&["critical", &dead, "refused"]);
    assert_eq!(proxy.outcomes(GET, 20), ["a"]);
    assert_eq!(proxy.metric("instance_failures_total", &dead), 0);
}

#[test]
fn a_check_may_have_its_own_port_and_host_and_a_redirect_passes() {
    let monitor = Instance::start("monitor");
    monitor.set(Mode::Status(302));
    let (_, port) = monitor.address.split_once(':').unwrap();
    let check = format!("check = {{ port = {port}, host = 'a.test', interval_ms = 10 }}");
    let proxy = Process::proxy(&(route(&[&named("a")]) + &check));

    wait_for(|| monitor.count("host: a.test") > 3);
    assert_eq!(proxy.get(), "a");

    monitor.set(Mode::Status(404));
    wait_for(|| proxy.get() == "503");
}

#[test]
fn both_logs_and_the_page_name_the_instance_and_the_cause_of_a_failure() {
    let hung = Instance::start("hung");
    hung.set(Mode::Hung);
    let sick = Instance::start("sick");
    sick.set(Mode::Status(500));

    for (instance, cause) in [(unused_address(), "refused"), (hung.address, "within"), (sick.address, "500")]
    {
        let proxy = Process::proxy(&format!(
            "access_log = 'access'\n{}attempts = 1\nattempt_timeout_ms = 1000",
            route(&[&instance])
        ));
        proxy.get();
        wait_for(|| proxy.read("access").ends_with('\n'));

        let line: Value = serde_json::from_str(&proxy.read("access")).unwrap();
        let logged = line["failures"][0]["cause"].as_str().unwrap();
        assert!(logged.contains(cause), "{line}");
        assert_eq!(line["failures"][0]["instance"], instance);
        assert_eq!(line["instance"], instance);

        proxy.wait_for_line(&["an attempt failed", &instance, logged]);
        assert!(get(&proxy.admin, "test", "/ui").contains(&format!("Last failure: {logged}")));
    }
}
