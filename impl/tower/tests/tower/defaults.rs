//! What users expect of the default settings, with in-process hosts on tokio's paused clock.

use axum::body::Body;
use bytes::Bytes;
use http::{Request, Response};
use http_body_util::BodyExt;
use quorate_tower::{Config, HostSettings, Hosts, HttpBalance, Policy, Replay, balance, balance_http, core};
use std::{
    collections::BTreeMap,
    io::{self, ErrorKind},
    sync::{
        Arc, Mutex,
        atomic::{AtomicU32, Ordering},
    },
    time::Duration,
};
use tokio::{
    sync::mpsc,
    task::JoinSet,
    time::{Instant, sleep_until},
};
use tokio_stream::wrappers::UnboundedReceiverStream;
use tower::{
    BoxError, Service, ServiceExt, buffer::Buffer, discover::Change, limit::ConcurrencyLimit, service_fn,
    timeout::Timeout, util::BoxService,
};

/// It is not `Clone`, and its error does not implement `Error`.
type Host = BoxService<Request<Replay<Body>>, Response<Body>, BoxError>;

pub(crate) async fn pass(ms: u64) {
    sleep_until(Instant::now() + Duration::from_millis(ms)).await;
}

/// A host that behaves as the first word of its name says. It answers after 10 ms with its name and the body.
fn host(name: &str) -> Host {
    let (name, born, calls) = (name.to_owned(), Instant::now(), AtomicU32::new(0));
    let capacity = if name == "unready" {
        0
    } else if name == "narrow" {
        1
    } else {
        10_000
    };
    let serve = move |request: Request<Replay<Body>>| {
        let (name, is_first) = (name.clone(), calls.fetch_add(1, Ordering::Relaxed) == 0);
        async move {
            let is_dead = || name.starts_with("dies") && born.elapsed().as_millis() > 105;
            if is_dead() {
                return Err(BoxError::from(io::Error::from(ErrorKind::ConnectionRefused)));
            }
            let body = axum::body::to_bytes(Body::new(request.into_body()), usize::MAX).await?;
            pass(if name == "hangs" { 1 << 20 } else { 10 }).await;
            if is_dead() || (name == "closes" && is_first) {
                return Err(io::Error::from(ErrorKind::ConnectionReset).into());
            }
            let response = Response::builder().status(name.parse().unwrap_or(200));
            Ok(response.body(Body::from([name.as_bytes(), &body].concat()))?)
        }
    };
    Timeout::new(ConcurrencyLimit::new(service_fn(serve), capacity), Duration::from_secs(600)).boxed()
}

fn list(names: &[&str]) -> Vec<(String, HostSettings)> {
    names.iter().map(|name| (name.to_string(), HostSettings::default())).collect()
}

fn over(names: &[&str], change: fn(&mut core::Config)) -> (HttpBalance<Host>, Hosts<Host>) {
    crate::seed_picks();
    let mut config = Config::default();
    change(&mut config.balancer);
    let (balance, hosts) = HttpBalance::new(config).unwrap();
    hosts.replace(list(names), host);
    (balance, hosts)
}

fn get() -> Request<Body> {
    Request::new(Body::empty())
}

/// The body of the response, or the error.
fn send(balance: &HttpBalance<Host>, request: Request<Body>) -> impl Future<Output = String> + use<> {
    let call = balance.clone().call(request);
    async {
        match call.await {
            Ok(response) => String::from_utf8(response.collect().await.unwrap().to_bytes().into()).unwrap(),
            Err(error) => format!("error: {error}"),
        }
    }
}

/// How often each result occurs if each client sends this many requests in a row.
async fn load(balance: &HttpBalance<Host>, clients: usize, each: usize) -> BTreeMap<String, usize> {
    let counts = Arc::new(Mutex::new(BTreeMap::new()));
    let client = |_| {
        let (balance, counts) = (balance.clone(), Arc::clone(&counts));
        async move {
            for _ in 0..each {
                let result = send(&balance, get()).await;
                *counts.lock().unwrap().entry(result).or_default() += 1;
            }
        }
    };
    JoinSet::from_iter((0..clients).map(client)).join_all().await;
    counts.lock().unwrap().clone()
}

fn is_ejected(hosts: &Hosts<Host>, name: &str) -> bool {
    hosts
        .status()
        .iter()
        .any(|it| it.name == name && matches!(it.skipped, Some(core::SkipReason::Ejected { .. })))
}

#[tokio::test(start_paused = true)]
async fn no_request_is_lost_when_hosts_die_or_when_their_ejections_end() {
    for names in [["a", "b", "dies"], ["a", "dies", "dies too"]] {
        for clients in [1, 8, 100] {
            let (balance, _) = over(&names, |_| {});
            for _ in 0..3 {
                let results = load(&balance, clients, 15).await;
                assert!(results.keys().all(|result| names.contains(&result.as_str())), "{results:?}");
                pass(31_000).await;
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_host_that_answers_500_is_ejected_and_its_requests_are_not_retried() {
    let (balance, hosts) = over(&["a", "b", "500"], |_| {});
    assert_eq!(load(&balance, 1, 200).await["500"], 5);
    assert_eq!(hosts.status()[0].failures, 5);
    load(&balance, 1, 3_000).await;
    assert!(hosts.status()[0].failures < 15 && hosts.status()[0].ejections > 0, "{hosts:?}");
}

#[tokio::test(start_paused = true)]
async fn other_server_errors_count_like_500_unless_any_client_can_provoke_them() {
    for (status, is_failure) in [("507", true), ("520", true), ("999", true), ("501", false), ("505", false)]
    {
        let (balance, hosts) = over(&["a", "b", status], |_| {});
        // A host without blame gets a third of the requests. 800 of 2,000 is six standard deviations more.
        let (requests, limit) = if is_failure { (200, 5) } else { (2_000, 800) };
        let responses = load(&balance, 1, requests).await[status];
        let failures: u64 = hosts.status().iter().map(|host| host.failures).sum();

        assert_eq!(failures, if is_failure { responses as u64 } else { 0 }, "status {status}");
        assert!(responses <= limit, "{responses} responses with status {status}");
    }
}

#[test]
fn only_ok_is_a_success_in_grpc() {
    assert_eq!(
        Vec::from_iter((0..100).filter(|code| core::Ending::of_grpc_status(*code) == core::Ending::Answered)),
        [0]
    );
}

#[tokio::test(start_paused = true)]
async fn an_explicit_number_of_failures_ejects_at_exactly_that_number() {
    for failures in [2, 20] {
        let (balance, hosts) = over(&["a", "b", "500"], |_| {});
        let mut config = Config::default();
        config.balancer.policy = Policy::Random;
        config.balancer.ejection.as_mut().unwrap().failures = failures;
        hosts.reload(config).unwrap();

        assert_eq!(load(&balance, 1, 200).await["500"], failures as usize);
        assert!(is_ejected(&hosts, "500"));
    }
}

#[tokio::test(start_paused = true)]
async fn a_hanging_host_that_keeps_its_turn_is_ejected_within_a_second_of_the_attempt_timeout() {
    for gap_ms in [40, 1] {
        let (balance, hosts) = over(&["a", "b", "hangs"], |_| {});
        fastrand::seed(gap_ms);
        let mut requests = JoinSet::new();
        let mut config = Config::default();
        config.requests.try_ms = 5_000;
        config.balancer.policy = Policy::RoundRobin;
        hosts.reload(config).unwrap();

        let began = Instant::now();
        while began.elapsed() < Duration::from_secs(6) {
            requests.spawn(send(&balance, get()));
            pass(gap_ms).await;
        }
        assert!(is_ejected(&hosts, "hangs"));
        assert!(requests.join_all().await.iter().all(|result| result == "a" || result == "b"));
    }
}

#[tokio::test(start_paused = true)]
async fn an_outer_timeout_ejects_a_hanging_host_and_hasty_clients_eject_none() {
    for (ms, expected) in [(80, [false, true]), (2, [false, false])] {
        let (balance, hosts) = over(&["a", "hangs"], |config| config.policy = Policy::RoundRobin);
        for _ in 0..100 {
            drop(Timeout::new(balance.clone(), Duration::from_millis(ms)).oneshot(get()).await);
        }
        assert_eq!(["a", "hangs"].map(|name| is_ejected(&hosts, name)), expected);
    }
}

#[tokio::test(start_paused = true)]
async fn a_hanging_host_costs_few_requests_under_an_outer_timeout() {
    let (balance, _) = over(&["a", "hangs"], |_| {});
    let mut failed = 0;
    for _ in 0..1_000 {
        failed +=
            u32::from(Timeout::new(balance.clone(), Duration::from_millis(80)).oneshot(get()).await.is_err());
    }
    assert!(failed < 10, "{failed} failed");
}

#[tokio::test(start_paused = true)]
async fn balancers_that_discover_hosts_in_opposite_orders_agree_on_every_key() {
    let owners = async |names: [&'static str; 4], is_gradual: bool| {
        let (mut config, (changes, stream)) = (Config::default(), mpsc::unbounded_channel());
        config.balancer.policy = Policy::Hash { points: 64, bound: 125 };
        let (balance, discovery) = balance(UnboundedReceiverStream::new(stream), config).unwrap();
        tokio::spawn(if is_gradual { discovery.hash_keys() } else { discovery }.run(drop));
        for name in names {
            let host = service_fn(move |_| std::future::ready(io::Result::Ok(Response::new(name))));
            changes.send(io::Result::Ok(Change::Insert(name, host))).unwrap();
            if is_gradual {
                pass(1).await;
            }
        }
        let mut owners = Vec::new();
        for key in 0..400 {
            let request = Request::get(format!("/{key}")).body(()).unwrap();
            owners.push(balance.clone().oneshot(request).await.unwrap().into_body());
        }
        assert!(names.iter().all(|name| owners.contains(name)));
        owners
    };
    for is_gradual in [false, true] {
        assert_eq!(
            owners(["a", "b", "c", "d"], is_gradual).await,
            owners(["d", "c", "b", "a"], is_gradual).await
        );
    }
}

#[tokio::test(start_paused = true)]
async fn weights_zones_and_health_come_from_a_table_at_run_time() {
    crate::seed_picks();
    let (mut config, plain) = (Config::default(), HostSettings::default());
    config.balancer.near = Some(core::ZonePreference { zone: 7, threshold: 50 });
    let hosts = ["canary", "main"].map(|name| io::Result::Ok(Change::Insert(name, host(name))));
    let (balance, discovery) = balance_http(tokio_stream::iter(hosts), config).unwrap();
    let table = Arc::new(Mutex::new(BTreeMap::from([("canary", plain), ("main", plain.with_weight(99))])));
    let read = Arc::clone(&table);
    let running = discovery.describe(move |name| read.lock().unwrap()[name]).run(drop);
    let checks = async {
        let results = load(&balance, 4, 1_000).await;
        assert!(
            (8..85).contains(&results["canary"]),
            "expected about 40 requests for the canary, got {results:?}"
        );
        for (settings, expected) in
            [(plain.with_zone(7), "canary"), (plain.with_zone(7).with_health(false), "main")]
        {
            table.lock().unwrap().insert("canary", settings);
            pass(1_100).await;
            assert_eq!(load(&balance, 4, 10).await[expected], 40);
        }
        drop(balance);
    };
    tokio::join!(running, checks);
}

#[tokio::test(start_paused = true)]
async fn a_post_goes_to_the_host_that_is_ready() {
    let (balance, _) = over(&["unready", "a"], |_| {});
    for _ in 0..30 {
        assert_eq!(send(&balance, Request::post("/").body("!".into()).unwrap()).await, "a!");
    }
}

#[tokio::test(start_paused = true)]
async fn a_request_waits_for_the_first_list_but_not_for_a_later_one() {
    let (balance, hosts) = HttpBalance::new(Config::default()).unwrap();
    let early = tokio::spawn(send(&balance, get()));
    pass(5).await;
    hosts.replace(list(&["a"]), host);
    assert_eq!(early.await.unwrap(), "a");
    hosts.replace([], host);
    let began = Instant::now();
    assert!(send(&balance, get()).await.contains("no host"));
    assert_eq!(began.elapsed(), Duration::ZERO);
}

#[tokio::test(start_paused = true)]
async fn requests_wait_for_hosts_that_are_unready_or_at_their_limit() {
    for (balance, _) in [over(&["a"], |config| config.limit = 1), over(&["narrow"], |_| {})] {
        let (buffer, began) = (Buffer::new(balance.clone(), 32), Instant::now());
        let mut calls = JoinSet::new();
        for _ in 0..20 {
            let call = buffer.clone().map_response(drop).map_err(|error: BoxError| error.to_string());
            calls.spawn(call.boxed().oneshot(get()));
        }
        assert_eq!(calls.join_all().await, vec![Ok(()); 20]);
        assert!(load(&balance, 20, 1).await.keys().all(|result| !result.starts_with("error")));
        assert!((400..500).contains(&began.elapsed().as_millis()), "{:?}", began.elapsed());
    }
}

#[tokio::test(start_paused = true)]
async fn a_single_host_that_closes_a_connection_gets_only_a_replayable_request_again() {
    for (method, bytes, is_retried) in
        [("GET", 0, true), ("PUT", 65_536, true), ("PUT", 65_537, false), ("POST", 0, false)]
    {
        let ((balance, _), body) = (over(&["closes"], |_| {}), "x".repeat(bytes));
        let result =
            send(&balance, Request::builder().method(method).body(body.clone().into()).unwrap()).await;
        assert!(
            if is_retried { result == format!("closes{body}") } else { result.starts_with("error") },
            "{method} {bytes}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn a_response_counts_until_its_body_ends() {
    let (mut balance, hosts) = over(&["a"], |config| config.limit = 1);
    let mut body = balance.call(get()).await.unwrap().into_body();
    assert!(tokio::time::timeout(Duration::from_secs(1), balance.ready()).await.is_err());
    assert!(send(&balance, get()).await.contains("at its limit"));
    while body.frame().await.is_some() {}
    assert_eq!(hosts.status()[0].in_flight, 0);
}

#[tokio::test(start_paused = true)]
async fn a_slow_or_broken_upload_is_not_the_fault_of_its_host() {
    let (balance, hosts) = over(&["a"], |_| {});
    for (last, expected) in [(Ok(Bytes::from("2")), "a12"), (Err(io::Error::other("gone")), "gone")] {
        let (chunks, stream) = mpsc::unbounded_channel();
        let request =
            Request::put("/").body(Body::from_stream(UnboundedReceiverStream::new(stream))).unwrap();
        let result = tokio::spawn(send(&balance, request));
        for chunk in [Ok("1".into()), last] {
            pass(200_000).await;
            chunks.send(chunk).unwrap();
        }
        drop(chunks);
        assert!(result.await.unwrap().ends_with(expected));
    }
    assert_eq!(hosts.status()[0].failures, 0);
}
