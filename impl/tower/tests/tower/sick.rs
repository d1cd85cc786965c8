//! Hosts that are sick or slow but alive, with default settings, on tokio's paused clock.

use crate::defaults::pass;
use axum::body::Body;
use http::{HeaderMap, Request, Response};
use http_body_util::BodyExt;
use quorate_tower::{
    Check, Config, GrpcTimeout, HostSettings, Hosts, HttpBalance, Policy, Replay, Unsent,
    core::{Condition, health},
};
use std::{
    future::{pending, ready},
    io::{self, ErrorKind},
    sync::{Arc, Mutex},
};
use tokio::{task::JoinSet, time::Instant};
use tower::{BoxError, Service, ServiceExt, service_fn, util::BoxService};

type Host = BoxService<Request<Replay<Body>>, Response<Body>, BoxError>;

#[derive(Clone, Copy, PartialEq, Default)]
enum Mode {
    #[default]
    Well,
    Status(u16),
    Hung,
    Unreachable(ErrorKind),
    /// Reads the next request, declines it, and is then well.
    GoingAway,
    UnavailableInHead,
    UnavailableInTrailers,
    /// Breaks the body of its response.
    Cutting,
}

#[derive(Default)]
struct Backends {
    modes: [Mode; 3],
    /// Each request that has reached a host, with that host and its body.
    received: Vec<(usize, Request<String>)>,
}

/// Three hosts. The path `/N` takes N ms, and `/bad` gives 500 everywhere.
struct Fleet {
    balance: HttpBalance<Host>,
    hosts: Hosts<Host>,
    backends: Arc<Mutex<Backends>>,
}

async fn serve(
    backends: Arc<Mutex<Backends>>,
    host: usize,
    request: Request<Replay<Body>>,
) -> Result<Response<Body>, BoxError> {
    let mode = backends.lock().unwrap().modes[host];
    if let Mode::Unreachable(kind) = mode {
        return Err(Unsent::unreached(io::Error::from(kind)).into());
    }

    let (head, body) = request.into_parts();
    let path = head.uri.path()[1..].to_owned();
    let body = String::from_utf8(axum::body::to_bytes(Body::new(body), usize::MAX).await?.into())?;
    backends.lock().unwrap().received.push((host, Request::from_parts(head, body)));
    pass(path.parse().unwrap_or(10)).await;

    let grpc = Response::builder().header("content-type", "application/grpc");
    let status = match mode {
        Mode::Hung => pending().await,
        Mode::GoingAway => {
            backends.lock().unwrap().modes[host] = Mode::Well;
            return Err(Unsent::unprocessed("GOAWAY").into());
        }
        Mode::UnavailableInHead => return Ok(grpc.header("grpc-status", 14).body(Body::empty())?),
        Mode::UnavailableInTrailers => {
            let trailers = HeaderMap::from_iter([("grpc-status".parse()?, 14.into())]);
            return Ok(grpc.body(Body::new(Body::from("message").with_trailers(ready(Some(Ok(trailers))))))?);
        }
        Mode::Cutting => {
            let chunks = tokio_stream::iter([Ok("half"), Err(io::Error::other("cut"))]);
            return Ok(Response::new(Body::from_stream(chunks)));
        }
        Mode::Status(status) => status,
        _ if path == "bad" => 500,
        _ => 200,
    };
    Ok(Response::builder().status(status).body("body".into())?)
}

fn request(method: &str, path: &str) -> Request<Body> {
    Request::builder().method(method).uri(path).body(Body::empty()).unwrap()
}

fn grpc_call(timeout: &str) -> Request<Body> {
    let call = Request::post("/").header("content-type", "application/grpc").header("grpc-timeout", timeout);
    call.body("message".into()).unwrap()
}

impl Fleet {
    fn new() -> Fleet {
        Fleet::with(|_| {})
    }

    fn with(change: fn(&mut Config)) -> Fleet {
        crate::seed_picks();
        let mut config = Config::default();
        change(&mut config);
        let (balance, hosts) = HttpBalance::new(config).unwrap();
        let fleet = Fleet { balance, hosts, backends: Arc::default() };
        fleet.list(&[Condition::Passing; 3]);
        fleet
    }

    fn list(&self, conditions: &[Condition]) {
        let settings = conditions.iter().map(|condition| HostSettings::default().with_condition(*condition));
        self.hosts.replace(["0", "1", "2"].map(String::from).into_iter().zip(settings), |name| {
            let backends = Arc::clone(&self.backends);
            let host = name.parse().unwrap();
            service_fn(move |request| serve(Arc::clone(&backends), host, request)).boxed()
        });
    }

    /// Probes every second, with a timeout of a second. Two results change a status.
    async fn check(&self) {
        let backends = Arc::clone(&self.backends);
        let config = health::Config { interval_ms: 1_000, timeout_ms: 1_000, ..health::Config::default() };
        self.hosts.set_check(Some(Check::new(config, move |name, _| {
            let mode = backends.lock().unwrap().modes[name.parse::<usize>().unwrap()];
            async move {
                match mode {
                    Mode::Well => Ok(()),
                    Mode::Hung => pending().await,
                    Mode::Unreachable(kind) => Err(kind.into()),
                    _ => Err(io::Error::other("sick")),
                }
            }
        })));
        pass(1).await;
    }

    fn set(&self, host: usize, mode: Mode) {
        self.backends.lock().unwrap().modes[host] = mode;
    }

    /// The status of the response, which is read to its end; `None` after an error.
    fn send(&self, request: Request<Body>) -> impl Future<Output = Option<u16>> + use<> {
        let call = self.balance.clone().call(request);
        async {
            let response = call.await.ok()?;
            let status = response.status().as_u16();
            response.collect().await.ok().map(|_| status)
        }
    }

    /// Sends POSTs one after another, and returns how many fail.
    async fn post(&self, path: &str, count: usize) -> usize {
        let mut failed = 0;
        for _ in 0..count {
            failed += usize::from(self.send(request("POST", path)).await != Some(200));
        }
        failed
    }

    fn received(&self) -> [usize; 3] {
        let backends = self.backends.lock().unwrap();
        [0, 1, 2].map(|host| backends.received.iter().filter(|(receiver, _)| *receiver == host).count())
    }

    /// The requests that a host has received, where those without one to another host between them count once.
    fn turns(&self, host: usize) -> usize {
        let backends = self.backends.lock().unwrap();
        backends.received.chunk_by(|one, next| one.0 == next.0).filter(|turn| turn[0].0 == host).count()
    }

    /// The names of the hosts that get no requests, joined.
    fn out(&self) -> String {
        self.hosts.status().into_iter().filter(|host| host.skipped.is_some()).map(|host| host.name).collect()
    }

    /// The names of the hosts that were ever ejected, joined.
    fn ejected(&self) -> String {
        self.hosts.status().into_iter().filter(|host| host.ejections > 0).map(|host| host.name).collect()
    }

    fn failures(&self) -> u64 {
        self.hosts.status().iter().map(|host| host.failures).sum()
    }
}

#[tokio::test(start_paused = true)]
async fn critical_hosts_get_requests_only_with_an_explicit_panic_threshold() {
    for (fleet, are_used) in
        [(Fleet::new(), false), (Fleet::with(|config| config.balancer.panic_threshold = 50), true)]
    {
        fleet.list(&[Condition::Failing, Condition::Failing, Condition::Passing]);
        fleet.post("/", 100).await;
        assert_eq!(fleet.received().map(|count| count > 0), [are_used, are_used, true]);
    }
}

#[tokio::test(start_paused = true)]
async fn a_slow_post_ejects_nobody_and_starts_no_panic() {
    let fleet = Fleet::new();
    fleet.list(&[Condition::Failing, Condition::Passing, Condition::Passing]);
    fleet.set(0, Mode::Status(500));

    for (path, timeouts) in [("/6000", 0), ("/61000", 1)] {
        assert_eq!(fleet.post(path, 1).await, timeouts);
        assert_eq!(fleet.out(), "0");
        assert_eq!(fleet.post("/", 100).await, 0);
    }
}

#[tokio::test(start_paused = true)]
async fn a_host_that_warms_up_is_left_although_the_previous_one_is_still_ejected() {
    for count in [2, 3] {
        for fleet in [Fleet::new(), Fleet::with(|config| config.balancer.policy = Policy::RoundRobin)] {
            fleet.list(&[Condition::Passing; 3][..count]);
            let mut failed = 0;
            for host in 0..count {
                fleet.set(host, Mode::Status(503));
                failed += fleet.post("/", 800).await;
                fleet.set(host, Mode::Well);
            }
            assert!(failed < count * 800 / 50, "{failed} failed on {count} hosts");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_host_that_cuts_every_body_is_ejected_and_one_that_cuts_one_is_not() {
    let fleet = Fleet::with(|config| config.balancer.policy = Policy::RoundRobin);
    for _ in 0..6 {
        fleet.set(0, Mode::Cutting);
        assert_eq!(fleet.post("/", 3).await, 1);
        fleet.set(0, Mode::Well);
        assert_eq!(fleet.post("/", 3).await, 0);
    }
    assert_eq!(fleet.out(), "");

    let fleet = Fleet::new();
    fleet.set(0, Mode::Cutting);
    assert!(fleet.post("/", 1_500).await < 10);
    assert_eq!(fleet.ejected() == "0", fleet.turns(0) >= 5);

    // If chance has put its first five errors into one turn, the other four turns are trials, 4 s apart.
    assert!(fleet.post("/", 500).await < 3);
    assert_eq!(fleet.ejected(), "0");
    assert_eq!(fleet.hosts.status()[0].last_failure.as_deref(), Some("the response broke off"));
}

#[tokio::test(start_paused = true)]
async fn one_client_that_abandons_many_urls_on_an_answering_host_does_not_eject_it() {
    let fleet = Fleet::new();
    fleet.list(&[Condition::Passing]);
    let mut clients: JoinSet<_> =
        (0..9).map(|id| fleet.send(request("GET", &format!("/9000?{id}")))).collect();
    fleet.post("/", 10).await;

    fleet.list(&[Condition::Passing; 3]);
    fleet.post("/", 10).await;
    clients.shutdown().await;
    assert_eq!(fleet.out(), "");
}

#[tokio::test(start_paused = true)]
async fn the_only_host_is_given_up_at_once_if_it_is_sick_and_later_if_it_is_silent() {
    for (mode, out_at_first) in [(Mode::Status(404), "0"), (Mode::Hung, "")] {
        let fleet = Fleet::new();
        fleet.list(&[Condition::Passing]);
        fleet.check().await;
        fleet.post("/", 1).await;
        let answered = tokio::spawn(fleet.send(request("GET", "/5000")));
        pass(1).await;

        fleet.set(0, mode);
        pass(4_500).await;
        assert_eq!(fleet.out(), out_at_first);
        assert_eq!(answered.await.unwrap(), Some(200));
        assert_eq!(fleet.out(), out_at_first, "an answer refutes no reported failure");
        pass(15_000).await;
        assert_eq!(fleet.out(), "0");
    }
}

#[tokio::test(start_paused = true)]
async fn two_unavailable_hosts_cost_no_get() {
    let fleet = Fleet::new();
    fleet.set(0, Mode::Status(503));
    fleet.set(1, Mode::Status(503));
    for _ in 0..300 {
        assert_eq!(fleet.send(request("GET", "/")).await, Some(200));
    }
}

#[tokio::test(start_paused = true)]
async fn checks_take_two_erring_hosts_out_and_bring_them_back_despite_an_ejection() {
    let fleet = Fleet::new();
    fleet.check().await;
    fleet.set(0, Mode::Status(500));
    fleet.set(1, Mode::Status(500));

    // These take as long as two probes.
    fleet.post("/", 201).await;
    assert_eq!(fleet.post("/", 200).await, 0);
    let status = &fleet.hosts.status()[0];
    assert_eq!(status.last_failure.as_deref(), Some("status 500"));
    assert_eq!(status.check_failure.as_deref(), Some("sick"));

    fleet.set(0, Mode::Well);
    fleet.check().await;
    assert_eq!(fleet.out(), "01", "a replaced check keeps the statuses and the thresholds");
    pass(1_100).await;
    assert_eq!(fleet.out(), "1");
    fleet.hosts.set_check(None);
    assert_eq!(fleet.out(), "");
}

#[tokio::test(start_paused = true)]
async fn a_new_host_gets_no_request_before_its_first_probe_passes() {
    let fleet = Fleet::new();
    fleet.list(&[Condition::Passing]);
    fleet.check().await;
    fleet.set(1, Mode::Hung);
    fleet.list(&[Condition::Passing; 3]);

    assert_eq!(fleet.post("/", 60).await, 0);
    assert_eq!(fleet.received().map(|count| count > 0), [true, false, true]);
}

#[tokio::test(start_paused = true)]
async fn after_a_url_that_fails_everywhere_only_a_broken_host_is_out() {
    for broken in 0..3 {
        let fleet = Fleet::new();
        assert_eq!(fleet.post("/bad", 13).await, 13);
        fleet.set(broken, Mode::Status(500));
        // Until the errors of the bad URL have faded, they excuse those of the broken host.
        assert!(fleet.post("/", 200).await < 35);
        assert!(fleet.post("/", 1_800).await < 10);
        assert_eq!(fleet.ejected(), broken.to_string());
    }

    let fleet = Fleet::with(|config| config.balancer.policy = Policy::RoundRobin);
    fleet.post("/bad", 60).await;
    assert_eq!(fleet.out(), "");
}

#[tokio::test(start_paused = true)]
async fn errors_that_all_hosts_had_cost_none_of_them_its_share() {
    let fleet = Fleet::new();
    fleet.post("/bad", 60).await;
    fleet.post("/", 900).await;
    assert!(fleet.received().iter().all(|count| *count > 240), "{:?}", fleet.received());
}

#[tokio::test(start_paused = true)]
async fn clients_that_cancel_together_eject_nobody() {
    let fleet = Fleet::new();
    fleet.post("/", 10).await;
    for _ in 0..10 {
        let mut clients: JoinSet<_> = (0..20).map(|_| fleet.send(request("GET", "/3000"))).collect();
        pass(500).await;
        clients.shutdown().await;
        assert_eq!(fleet.out(), "");
    }
    assert_eq!(fleet.failures(), 0);
}

#[tokio::test(start_paused = true)]
async fn hosts_whose_agents_are_gone_serve_when_no_other_can() {
    let fleet = Fleet::new();
    let gone = Condition::of_check("serfHealth", "critical", "Agent not live or unreachable");
    fleet.set(0, Mode::Unreachable(ErrorKind::ConnectionRefused));

    for (first, out) in [(gone, ""), (Condition::Failing, "0"), (Condition::Passing, "12")] {
        fleet.list(&[first, gone, gone]);
        assert_eq!(fleet.out(), out);
        assert_eq!(fleet.post("/", 30).await, 0);
    }
}

#[tokio::test(start_paused = true)]
async fn a_grpc_host_that_is_always_unavailable_is_ejected() {
    for mode in [Mode::UnavailableInHead, Mode::UnavailableInTrailers] {
        let fleet = Fleet::new();
        fleet.set(0, mode);
        for _ in 0..150 {
            fleet.send(grpc_call("1S")).await;
        }
        assert_eq!(fleet.received()[0], 5);
        assert_eq!(fleet.hosts.status()[0].last_failure.as_deref(), Some("gRPC status 14"));

        drop(fleet.balance.clone().call(grpc_call("1S")).await);
        let answers: u64 = fleet.hosts.status().iter().map(|host| host.answers).sum();
        assert_eq!(answers, 146, "a stream that its client ends counts as answered");
    }
}

#[tokio::test(start_paused = true)]
async fn a_grpc_call_ends_at_its_deadline_without_blame() {
    for (timeout, seconds, is_blamed) in [("2S", 2, false), ("99999999H", 60, true), ("soon", 60, true)] {
        let fleet = Fleet::new();
        fleet.list(&[Condition::Passing]);
        fleet.set(0, Mode::Hung);

        let began = Instant::now();
        let mut failed = Vec::new();
        let result = fleet
            .balance
            .send(grpc_call(timeout), |attempt| failed.push((attempt.host, attempt.is_blamed)))
            .await;
        assert!(matches!(result, Err(quorate_tower::Error::Late(_))));
        assert_eq!(began.elapsed().as_secs(), seconds);
        assert_eq!(failed, [("0".to_owned(), is_blamed)]);
    }
}

#[tokio::test(start_paused = true)]
async fn a_grpc_call_may_be_allowed_to_outlast_the_timeouts() {
    for (path, timeout, status, seconds) in [
        ("/65000", "120S", Some(200), 65),
        ("/200000", "99999999H", Some(200), 200),
        ("/200000", "120S", None, 120),
    ] {
        let fleet = Fleet::new();
        let mut call = grpc_call(timeout);
        *call.uri_mut() = path.parse().unwrap();
        let allowed = GrpcTimeout::of(call.headers()).unwrap();
        call.extensions_mut().insert(allowed);

        let began = Instant::now();
        assert_eq!(fleet.send(call).await, status);
        assert_eq!(began.elapsed().as_secs(), seconds);
        assert_eq!(fleet.failures(), 0);
    }
}

#[tokio::test(start_paused = true)]
async fn the_time_in_the_queue_is_deducted_from_a_grpc_timeout() {
    let fleet = Fleet::with(|config| config.balancer.limit = 1);
    fleet.list(&[Condition::Passing]);
    tokio::join!(fleet.send(request("POST", "/3000")), fleet.send(grpc_call("6S")));

    let (_, queued) = fleet.backends.lock().unwrap().received.pop().unwrap();
    assert_eq!(queued.headers()["grpc-timeout"], "3000000u");
}

#[tokio::test(start_paused = true)]
async fn an_unprocessed_call_is_sent_again_with_its_body_and_the_remaining_time() {
    let fleet = Fleet::with(|config| config.requests.tries = 1);
    fleet.list(&[Condition::Passing]);
    for _ in 0..30 {
        fleet.set(0, Mode::GoingAway);
        assert_eq!(fleet.send(grpc_call("1S")).await, Some(200));

        let (_, again) = fleet.backends.lock().unwrap().received.pop().unwrap();
        assert_eq!(again.body(), "message");
        assert_eq!(again.headers()["grpc-timeout"], "990000u");
    }
    assert_eq!(fleet.failures(), 0);
}

#[tokio::test(start_paused = true)]
async fn a_failed_connection_counts_against_its_host_unless_the_fault_is_local() {
    for (kind, out) in [(ErrorKind::AddrNotAvailable, ""), (ErrorKind::TimedOut, "0")] {
        let fleet = Fleet::new();
        fleet.check().await;
        fleet.set(0, Mode::Unreachable(kind));
        assert_eq!(fleet.post("/", 95).await, 0);
        assert_eq!(fleet.out(), out);

        // The same holds for probes, after any ejection has ended.
        pass(40_000).await;
        assert_eq!(fleet.out(), out);
    }
}

#[tokio::test(start_paused = true)]
async fn slow_requests_and_writes_that_time_out_run_once() {
    for (method, path, status) in [
        ("GET", "/6000", Some(200)),
        ("GET", "/25000", Some(200)),
        ("PUT", "/7000", Some(200)),
        ("PUT", "/61000", None),
        ("DELETE", "/61000", None),
    ] {
        let fleet = Fleet::new();
        assert_eq!(fleet.send(request(method, path)).await, status, "{method} {path}");
        assert_eq!(fleet.received().iter().sum::<usize>(), 1, "{method} {path}");
    }
}

#[tokio::test(start_paused = true)]
async fn two_hung_hosts_cost_no_get_and_checks_shorten_the_delay_within_the_budget() {
    for (has_checks, count, seconds) in [(false, 100, 60..=120), (true, 15, 0..=4), (true, 100, 60..=60)] {
        let fleet = Fleet::new();
        if has_checks {
            fleet.check().await;
        }
        fleet.set(0, Mode::Hung);
        fleet.set(1, Mode::Hung);

        let began = Instant::now();
        let clients: JoinSet<_> = (0..count).map(|_| fleet.send(request("GET", "/"))).collect();
        assert_eq!(clients.join_all().await, vec![Some(200); count]);
        assert!(seconds.contains(&began.elapsed().as_secs()), "{:?}", began.elapsed());
    }
}

#[tokio::test(start_paused = true)]
async fn a_write_or_a_read_without_another_host_stays_on_a_hung_host() {
    for (method, other) in [("PUT", Condition::Passing), ("GET", Condition::Failing)] {
        let fleet = Fleet::new();
        fleet.list(&[Condition::Passing]);
        fleet.check().await;
        let slow = tokio::spawn(fleet.send(request(method, "/20000")));
        pass(1).await;

        fleet.set(0, Mode::Hung);
        fleet.list(&[Condition::Passing, other]);
        assert_eq!(slow.await.unwrap(), Some(200));
        assert_eq!(fleet.received(), [1, 0, 0]);
    }
}

#[tokio::test(start_paused = true)]
async fn a_request_behind_an_endless_body_ends_at_the_total_timeout() {
    let mut fleet = Fleet::with(|config| config.balancer.limit = 1);
    fleet.list(&[Condition::Passing]);
    let streaming = fleet.balance.call(request("GET", "/")).await.unwrap();

    for _ in 0..2 {
        let began = Instant::now();
        let error = (&mut fleet.balance).oneshot(request("GET", "/")).await.unwrap_err();
        assert!(error.to_string().contains("at its limit"), "{error}");
        assert_eq!(began.elapsed().as_secs(), 180);
    }

    drop(streaming);
    assert!(fleet.balance.oneshot(request("GET", "/")).await.is_ok());
}

#[tokio::test(start_paused = true)]
async fn bad_urls_between_good_requests_cost_no_good_one_and_keep_no_host_out() {
    for fleet in [Fleet::new(), Fleet::with(|config| config.balancer.policy = Policy::RoundRobin)] {
        fleet.list(&[Condition::Passing; 2]);
        for id in 0..6 {
            assert_eq!(fleet.post("/", 1).await, 0);
            assert_eq!(fleet.post(&format!("/bad?id={id}"), 1).await, 1);
        }
        pass(1_000).await;
        assert_eq!(fleet.out(), "");
    }
}

#[tokio::test(start_paused = true)]
async fn reads_on_a_hung_host_use_the_retry_budget_as_it_returns() {
    let fleet = Fleet::new();
    fleet.list(&[Condition::Passing]);
    fleet.check().await;
    fleet.set(0, Mode::Hung);
    let _waiting: JoinSet<_> = (0..200).map(|_| fleet.send(request("GET", "/"))).collect();
    fleet.list(&[Condition::Passing; 2]);
    pass(6_000).await;
    assert_eq!(fleet.received(), [200, 10, 0]);

    // Within a second, these earn ten times as many retries as the budget can hold.
    fleet.post("/2", 500).await;
    assert_eq!(fleet.received(), [200, 10 + 500 + 100, 0]);
}

#[tokio::test(start_paused = true)]
async fn a_host_that_is_too_busy_for_probes_is_given_up_once_its_clients_give_up() {
    let fleet = Fleet::new();
    fleet.list(&[Condition::Passing]);
    fleet.check().await;
    fleet.post("/", 1).await;
    fleet.set(0, Mode::Hung);

    for (clients, wait_ms, out) in [(1, 4_100, ""), (2, 100, "0")] {
        let mut clients: JoinSet<_> = (0..clients).map(|_| fleet.send(request("GET", "/"))).collect();
        pass(wait_ms).await;
        clients.shutdown().await;
        assert_eq!(fleet.out(), out);
    }
}

#[tokio::test(start_paused = true)]
async fn repeated_ejections_are_announced_once_and_end_with_an_answer_or_in_silence() {
    let fleet = Fleet::new();
    let (sender, events) = std::sync::mpsc::channel();
    fleet.hosts.on_ejection(move |name, cause| drop(sender.send(format!("{name} {}", cause.is_some()))));

    for (requests, idle_ms) in [(600, 0), (0, 31_000)] {
        fleet.set(0, Mode::Unreachable(ErrorKind::ConnectionRefused));
        fleet.post("/100", 600).await;
        fleet.set(0, Mode::Well);
        fleet.post("/", requests).await;
        pass(idle_ms).await;
        assert_eq!(Vec::from_iter(events.try_iter()), ["0 true", "0 false"]);
    }
}

#[tokio::test(start_paused = true)]
async fn a_host_gets_no_copy_soon_after_its_own_probes_timed_out() {
    let fleet = Fleet::new();
    fleet.list(&[Condition::Passing; 2]);
    fleet.set(1, Mode::Hung);
    fleet.check().await;
    fleet.set(0, Mode::Hung);
    fleet.set(1, Mode::Well);

    let began = Instant::now();
    assert_eq!(fleet.send(request("GET", "/")).await, Some(200));
    assert!((10..13).contains(&began.elapsed().as_secs()), "{:?}", began.elapsed());
}
