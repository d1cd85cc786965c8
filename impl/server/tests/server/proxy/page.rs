//! The page `/ui` is green only while requests succeed.

use quorate_server_fixtures::instances::{Instance, Mode, entry, registered};
use quorate_server_fixtures::proxy::{Process, route, unused_address, wait_for};
use quorate_server_fixtures::wire::{GET, get, named, server};
use rustix::process::Signal;

fn page(proxy: &Process) -> String {
    get(&proxy.admin, "test", "/ui")
}

#[track_caller]
fn assert_shows(proxy: &Process, texts: &[&str]) {
    let page = page(proxy);
    assert!(texts.iter().all(|text| page.contains(text)), "expected {texts:?} in {page}");
}

#[test]
fn a_route_to_a_closed_port_is_never_green() {
    let proxy = Process::proxy(&route(&[&unused_address()]));
    assert_shows(&proxy, &["1 route is untried", "0 of 1 serving"]);

    assert_eq!(proxy.outcomes(GET, 30), ["502"]);
    assert_shows(&proxy, &["1 route is down", "0 of 1 serving", "fails 100 %", "502 Bad Gateway: 30<"]);
}

#[test]
fn the_last_instance_is_shown_failing_until_it_recovers() {
    let instance = Instance::start("a");
    let proxy = Process::proxy(&route(&[&instance.address]));

    instance.set(Mode::Status(503));
    assert_eq!(proxy.outcomes(GET, 3), ["503"]);
    assert_shows(&proxy, &["1 route is down"]);
    assert_eq!(proxy.metric("own_responses_total", "503"), 0);

    instance.set(Mode::Well);
    assert_eq!(proxy.get(), "a");
    assert_shows(&proxy, &["1 route is degraded"]);

    instance.set(Mode::Status(404));
    assert_eq!(proxy.outcomes(GET, 100), ["404"]);
    assert_shows(&proxy, &["No problems", "1 of 1 serving"]);
}

#[test]
fn an_instance_that_returns_from_an_ejection_is_on_trial_until_it_answers() {
    let instance = Instance::start("a");
    let proxy = Process::proxy(&(route(&[&instance.address, &named("b")]) + "eject_s = 1"));
    wait_for(|| !proxy.get().is_empty() && instance.count("GET") > 50);
    assert_shows(&proxy, &["No problems"]);

    instance.set(Mode::Status(503));
    wait_for(|| !proxy.get().is_empty() && proxy.read("log").contains("ejected"));
    wait_for(|| page(&proxy).contains("on trial"));
    assert_shows(&proxy, &["1 route is degraded"]);

    instance.set(Mode::Well);
    wait_for(|| proxy.get() == "a");
    assert!(!page(&proxy).contains("on trial"));
}

#[test]
fn one_bad_url_leaves_the_instances_serving() {
    let (instances, config) = Instance::three();
    let proxy = Process::proxy(&config);
    wait_for(|| !proxy.get().is_empty() && instances.iter().all(|instance| instance.count("GET") > 0));

    assert_eq!(proxy.outcomes(&GET.replacen('/', "/broken", 1), 150), ["500"]);
    assert_shows(&proxy, &["1 route is degraded", "3 of 3 serving", "status 500 are all for /broken<"]);

    for instance in &instances {
        instance.set(Mode::Status(500));
    }
    assert_eq!(proxy.outcomes(GET, 150), ["500"]);
    assert_shows(&proxy, &["1 route is down", "0 of 3 serving"]);
}

#[test]
fn a_url_with_another_server_error_is_named_too() {
    let instance = server(|mut wire| {
        loop {
            match wire.message() {
                request if request.is_empty() => break,
                request if request.contains("/full") => wire.answer_status(507),
                _ => wire.answer("ok"),
            }
        }
    });
    let proxy = Process::proxy(&route(&[&instance]));
    assert_eq!(proxy.get(), "ok");

    assert_eq!(proxy.outcomes(&GET.replacen('/', "/full", 1), 50), ["507"]);
    assert_shows(&proxy, &["1 route is degraded", "status 507 are all for /full<"]);
}

#[test]
fn an_instance_that_has_only_ever_answered_500_is_down() {
    let instance = Instance::start("a");
    instance.set(Mode::Status(500));
    let proxy = Process::proxy(&route(&[&instance.address]));

    assert_eq!(proxy.outcomes(GET, 3), ["500"]);
    assert_shows(&proxy, &["1 route is down"]);
}

#[test]
fn a_last_resort_that_fails_is_down() {
    let proxy = Process::proxy(&registered(&[entry(&unused_address(), "serfHealth", "critical", "gone")]));
    wait_for(|| page(&proxy).contains("used as a last resort"));

    assert_eq!(proxy.outcomes(GET, 3), ["502"]);
    assert_shows(&proxy, &["1 route is down", "0 of 1 serving"]);
}

#[test]
fn the_proxys_own_503s_are_counted() {
    let proxy = Process::proxy(&registered(&[]));
    assert_eq!(proxy.outcomes(GET, 37), ["503"]);

    assert_shows(&proxy, &["503 Service Unavailable: 37<"]);
    assert_eq!(proxy.metric("own_responses_total", "503"), 37);
}

#[test]
fn a_response_that_breaks_off_degrades_its_route() {
    let instance = server(|mut wire| {
        wire.message();
        wire.send("HTTP/1.1 200 OK\ncontent-length: 9\n\nhalf");
    });
    let proxy = Process::proxy(&route(&[&instance]));
    proxy.get();

    assert_shows(&proxy, &["1 route is degraded", "broke off: 1<"]);
    assert_eq!(proxy.metric("broken_responses_total", "/"), 1);
}

#[test]
fn a_shutdown_is_shown() {
    let proxy = Process::proxy(&format!("drain_delay_ms = 99000\n{}", route(&[&named("a")])));
    proxy.signal(Signal::TERM);
    wait_for(|| page(&proxy).contains("Shutting down"));
}

#[test]
fn links_are_relative() {
    let proxy = Process::proxy(&route(&[&named("a")]));
    for (path, script) in [("/", "./ui/proxy.js"), ("/ui", "./ui/proxy.js"), ("/ui/", "../ui/proxy.js")] {
        let page = get(&proxy.admin, "test", path);
        assert!(page.contains(&format!("src={script:?}")) && !page.contains("=\"/"), "{page}");
    }
}
