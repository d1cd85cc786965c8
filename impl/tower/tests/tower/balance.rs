//! Tests of the balancer with in-process services as hosts, on tokio's paused clock.

use quorate_core::balance::{Refused, Retries, requests::Stop};
use quorate_tower::{Balance, Config, Error, balance, core};
use std::{
    io,
    sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
    },
    time::Duration,
};
use tokio::{
    sync::mpsc,
    time::{Instant, advance},
};
use tokio_stream::wrappers::ReceiverStream;
use tower::{
    Service, ServiceExt,
    discover::{Change, ServiceList},
    util::BoxCloneService,
};

type Request = http::Request<&'static str>;
type Host = BoxCloneService<Request, http::Response<usize>, io::Error>;

/// The behaviour of a host.
#[derive(Clone, Copy)]
enum Behaviour {
    Answers,
    Hangs,
    Breaks,
    Refuses,
    /// The network to the host fails, perhaps after the host has received the request.
    Vanishes,
}

/// A host that counts its requests.
fn host(number: usize, behaviour: Behaviour, count: &Arc<AtomicU32>) -> Host {
    let count = Arc::clone(count);
    let serve = move |_: Request| {
        count.fetch_add(1, Ordering::Relaxed);
        async move {
            match behaviour {
                Behaviour::Answers => Ok(http::Response::new(number)),
                Behaviour::Hangs => std::future::pending().await,
                Behaviour::Breaks => Err(io::ErrorKind::ConnectionReset.into()),
                Behaviour::Refuses => Err(io::ErrorKind::ConnectionRefused.into()),
                Behaviour::Vanishes => Err(io::ErrorKind::HostUnreachable.into()),
            }
        }
    };
    tower::service_fn(serve).boxed_clone()
}

/// A balancer over hosts with these behaviours, and each host's request count.
fn over(behaviours: &[Behaviour], config: Config) -> (Balance<Host>, Vec<Arc<AtomicU32>>) {
    crate::seed_picks();
    let counts: Vec<Arc<AtomicU32>> = behaviours.iter().map(|_| Arc::default()).collect();
    let hosts = behaviours.iter().zip(&counts).enumerate();
    let hosts: Vec<Host> =
        hosts.map(|(number, (behaviour, count))| host(number, *behaviour, count)).collect();
    let (balance, discovery) =
        balance(ServiceList::new::<Request>(hosts), config).expect("expected a valid configuration");
    tokio::spawn(discovery.run(|never| match never {}));
    (balance, counts)
}

fn config() -> Config {
    let retries = Retries { burst: 1_000, percent: 0 };
    Config { balancer: core::Config { retries, ..core::Config::default() }, ..Config::default() }
}

fn get() -> Request {
    http::Request::new("")
}

fn post() -> Request {
    http::Request::post("/").body("").expect("expected a well-formed request")
}

#[tokio::test(start_paused = true)]
async fn a_request_to_a_hanging_host_fails_after_one_attempt_timeout() {
    let (mut balance, _) = over(&[Behaviour::Hangs], config());
    let (begin, deadline) = (Instant::now(), Duration::from_millis(config().requests.try_ms.into()));
    let late = balance.call(get()).await.expect_err("expected the only host to hang");
    assert!(matches!(late, Error::Late(Stop::Refused(Refused::Tried))), "{late}");
    assert!(
        (deadline..deadline + Duration::from_millis(2)).contains(&begin.elapsed()),
        "{:?}",
        begin.elapsed()
    );
}

#[tokio::test(start_paused = true)]
async fn idempotent_requests_succeed_while_one_host_is_healthy() {
    let behaviours = [Behaviour::Hangs, Behaviour::Breaks, Behaviour::Refuses, Behaviour::Answers];
    let mut config = config();
    (config.requests.tries, config.requests.total_ms) = (4, 0);
    let (balance, counts) = over(&behaviours, config);
    for _ in 0..50 {
        let response = balance.clone().oneshot(get()).await.expect("expected one of the hosts to answer");
        assert_eq!(*response.body(), 3);
    }
    let counts: Vec<u32> = counts.iter().map(|count| count.load(Ordering::Relaxed)).collect();
    assert!(
        counts[..3].iter().all(|count| (1..40).contains(count)),
        "the failing hosts must be ejected part of the time, got {counts:?}"
    );
}

#[tokio::test(start_paused = true)]
async fn round_robin_is_even_when_each_request_uses_its_own_clone() {
    let mut config = config();
    config.balancer.policy = core::Policy::RoundRobin;
    let (balance, counts) = over(&[Behaviour::Answers; 3], config);
    for _ in 0..30 {
        balance.clone().oneshot(get()).await.expect("expected the host to answer");
    }
    assert_eq!(counts.iter().map(|count| count.load(Ordering::Relaxed)).collect::<Vec<_>>(), [10; 3]);
}

/// Middleware clones a service in two ways. Tower's documentation says to keep the clone and call the
/// original. Tower's own `Retry` layer calls the service first, and then clones it.
#[tokio::test(start_paused = true)]
async fn round_robin_stays_even_regardless_of_how_middleware_clones_the_service() {
    let mut config = config();
    config.balancer.policy = core::Policy::RoundRobin;
    for keeps_the_clone in [true, false] {
        let (mut kept, counts) = over(&[Behaviour::Answers; 4], config);
        for _ in 0..40 {
            let call = kept.call(get());
            let clone = kept.clone();
            call.await.expect("expected the host to answer");
            if keeps_the_clone {
                kept = clone;
            }
        }
        let counts: Vec<u32> = counts.iter().map(|count| count.load(Ordering::Relaxed)).collect();
        assert_eq!(counts, [10; 4], "the clone is kept: {keeps_the_clone}");
    }
}

/// With peak EWMA, a host that has never answered has no known latency, and may be hanging.
#[tokio::test(start_paused = true)]
async fn a_host_that_has_never_answered_gets_one_request_at_a_time() {
    let mut config = config();
    config.balancer.policy = core::Policy::PeakEwma { decay_ms: 10_000 };
    let (balance, counts) = over(&[Behaviour::Answers, Behaviour::Hangs], config);
    for _ in 0..30 {
        // Each of these clients gives up after one millisecond.
        let call = tokio::time::timeout(Duration::from_millis(1), balance.clone().oneshot(get()));
        drop(call.await);
    }
    let waiting: Vec<_> = (0..30).map(|_| tokio::spawn(balance.clone().oneshot(get()))).collect();
    tokio::task::yield_now().await;
    let before = counts[1].load(Ordering::Relaxed);
    for call in waiting {
        call.await
            .expect("expected the task not to panic")
            .expect("expected the other host to answer in the end");
    }
    assert!(counts[1].load(Ordering::Relaxed) <= before + 1 && before < 32, "{before}");
}

#[tokio::test(start_paused = true)]
async fn all_initial_hosts_are_found_despite_tokios_coop_budget() {
    let (changes, hosts) = mpsc::channel::<Result<Change<usize, Host>, io::Error>>(1_000);
    let counts: Vec<Arc<AtomicU32>> = (0..500).map(|_| Arc::default()).collect();
    for (number, count) in counts.iter().enumerate() {
        let insert = Change::Insert(number, host(number, Behaviour::Answers, count));
        changes.try_send(Ok(insert)).expect("expected the channel to have capacity");
    }
    let (balance, _discovery) = balance(
        ReceiverStream::new(hosts),
        Config {
            balancer: core::Config { policy: core::Policy::RoundRobin, ..config().balancer },
            ..config()
        },
    )
    .expect("expected a valid configuration");
    for _ in 0..500 {
        balance.clone().oneshot(get()).await.expect("expected the host to answer");
    }
    assert!(counts.iter().all(|count| count.load(Ordering::Relaxed) == 1));
}

#[tokio::test(start_paused = true)]
async fn a_non_idempotent_request_reaches_at_most_one_host() {
    for behaviour in [Behaviour::Breaks, Behaviour::Vanishes] {
        let (balance, counts) = over(&[behaviour, behaviour], config());
        let broken =
            balance.clone().oneshot(post()).await.expect_err("expected an error, because both hosts fail");
        assert!(matches!(broken, Error::Host(_, Stop::Unsafe)), "{broken}");
        assert_eq!(counts.iter().map(|count| count.load(Ordering::Relaxed)).sum::<u32>(), 1);
    }

    let (balance, counts) = over(&[Behaviour::Refuses, Behaviour::Answers], config());
    for _ in 0..20 {
        balance
            .clone()
            .oneshot(post())
            .await
            .expect("expected a POST to be retried after a refused connection");
    }
    assert_eq!(counts[1].load(Ordering::Relaxed), 20);
}

#[tokio::test(start_paused = true)]
async fn the_budget_bounds_the_retries_of_all_handles_together() {
    let mut config = config();
    config.balancer.retries = Retries { burst: 2, percent: 10 };
    config.balancer.ejection = None;
    let (balance, counts) = over(&[Behaviour::Breaks, Behaviour::Breaks, Behaviour::Breaks], config);
    for _ in 0..100 {
        balance.clone().oneshot(get()).await.expect_err("expected all hosts to fail");
    }
    let sent: u32 = counts.iter().map(|count| count.load(Ordering::Relaxed)).sum();
    assert!((110..=112).contains(&sent), "expected 110 to 112 attempts for 100 requests, got {sent}");
}

#[tokio::test(start_paused = true)]
async fn discovery_adds_and_removes_hosts_and_survives_errors() {
    let (changes, hosts) = mpsc::channel::<Result<Change<&str, Host>, io::Error>>(10);
    changes.try_send(Err(io::ErrorKind::NotFound.into())).expect("expected the channel to have capacity");
    let (balance, discovery) =
        balance(ReceiverStream::new(hosts), config()).expect("expected a valid configuration");
    let complaints = Arc::new(AtomicU32::new(0));
    let counter = Arc::clone(&complaints);
    let running = tokio::spawn(discovery.run(move |_| {
        counter.fetch_add(1, Ordering::Relaxed);
    }));
    let refused =
        balance.clone().oneshot(get()).await.expect_err("expected an error, because there is no host yet");
    assert!(matches!(refused, Error::Refused(Refused::NoHosts)), "{refused}");

    let count = Arc::default();
    // Each change is applied within a tick, even after an error.
    let send = async |change| {
        changes.send(change).await.expect("expected a running discovery task");
        for _ in 0..3 {
            advance(Duration::from_secs(1)).await;
        }
    };
    send(Ok(Change::Insert("one", host(1, Behaviour::Answers, &count)))).await;
    assert_eq!(*balance.clone().oneshot(get()).await.expect("expected the host to answer").body(), 1);
    send(Err(io::ErrorKind::TimedOut.into())).await;
    send(Ok(Change::Insert("two", host(2, Behaviour::Answers, &count)))).await;
    send(Ok(Change::Remove("one"))).await;
    for _ in 0..10 {
        assert_eq!(*balance.clone().oneshot(get()).await.expect("expected the host to answer").body(), 2);
    }
    assert_eq!(complaints.load(Ordering::Relaxed), 2, "expected the initial error and the later one");
    drop(balance);
    running.await.expect("expected the discovery task to end when the last handle is dropped");
}

/// If the request's task is delayed, both the response and the timeout are ready when the task is next polled.
#[tokio::test(start_paused = true)]
async fn a_response_that_arrives_at_the_deadline_is_accepted() {
    let time = Duration::from_millis(config().requests.try_ms.into());
    let slow = move |_: Request| async move {
        tokio::time::sleep_until(Instant::now() + time).await;
        Ok::<_, io::Error>(http::Response::new(0_usize))
    };
    let hosts: Vec<Host> = vec![tower::service_fn(slow).boxed_clone()];
    let (balance, discovery) =
        balance(ServiceList::new::<Request>(hosts), config()).expect("expected a valid configuration");
    tokio::spawn(discovery.run(|never| match never {}));
    for _ in 0..50 {
        assert!(balance.clone().oneshot(post()).await.is_ok());
    }
}

#[tokio::test]
async fn hashing_keeps_a_path_on_one_host_and_spreads_different_paths() {
    let policy = core::Policy::Hash { points: 64, bound: 125 };
    let mut config = config();
    config.balancer.policy = policy;
    let (balance, counts) = over(&[Behaviour::Answers; 4], config);
    for path in 0..200 {
        let request =
            || http::Request::get(format!("/{path}")).body("").expect("expected a well-formed request");
        let first = balance.clone().oneshot(request()).await.expect("expected an answer").into_body();
        assert_eq!(balance.clone().oneshot(request()).await.expect("expected an answer").into_body(), first);
    }
    assert!(counts.iter().all(|count| count.load(Ordering::Relaxed) > 40), "{counts:?}");
}

#[tokio::test(start_paused = true)]
async fn a_reloaded_request_limit_counts_the_requests_already_in_flight() {
    let count = Arc::default();
    let hosts = ServiceList::new::<Request>([host(0, Behaviour::Hangs, &count)]);
    let (balance, discovery) = balance(hosts, config()).expect("expected a valid configuration");
    let reloader = discovery.reloader();
    assert!(reloader.reload(core::Config { panic_threshold: 101, ..config().balancer }).is_err());
    tokio::spawn(discovery.run(|never| match never {}));
    // The first new configuration is sent before the discovery task has started.
    for limit in [1, 3] {
        reloader.reload(core::Config { limit, ..config().balancer }).expect("expected a valid configuration");
        advance(Duration::from_millis(1)).await;
        (0..5).for_each(|_| drop(tokio::spawn(balance.clone().oneshot(get()))));
        advance(Duration::from_millis(1)).await;
        for _ in 0..5 {
            tokio::task::yield_now().await;
        }
        assert_eq!(count.load(Ordering::Relaxed), limit);
    }
}
