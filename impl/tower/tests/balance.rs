//! The balancer over services in this process, in virtual time.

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
enum Habit {
    Answers,
    Hangs,
    Breaks,
    Refuses,
    /// The network to it breaks down, perhaps after it has the request.
    Vanishes,
}

/// A host that counts its requests.
fn host(number: usize, habit: Habit, count: &Arc<AtomicU32>) -> Host {
    let count = Arc::clone(count);
    let serve = move |_: Request| {
        count.fetch_add(1, Ordering::Relaxed);
        async move {
            match habit {
                Habit::Answers => Ok(http::Response::new(number)),
                Habit::Hangs => std::future::pending().await,
                Habit::Breaks => Err(io::ErrorKind::ConnectionReset.into()),
                Habit::Refuses => Err(io::ErrorKind::ConnectionRefused.into()),
                Habit::Vanishes => Err(io::ErrorKind::HostUnreachable.into()),
            }
        }
    };
    tower::service_fn(serve).boxed_clone()
}

/// A balancer over these hosts, and the number of their requests.
fn over(habits: &[Habit], config: Config) -> (Balance<Host>, Vec<Arc<AtomicU32>>) {
    let counts: Vec<Arc<AtomicU32>> = habits.iter().map(|_| Arc::default()).collect();
    let hosts = habits.iter().zip(&counts).enumerate();
    let hosts: Vec<Host> = hosts.map(|(number, (habit, count))| host(number, *habit, count)).collect();
    let (balance, discovery) = balance(ServiceList::new::<Request>(hosts), config).expect("it makes sense");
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
    http::Request::post("/").body("").expect("it is well-formed")
}

#[tokio::test(start_paused = true)]
async fn the_client_of_a_host_that_hangs_waits_for_one_deadline() {
    let (mut balance, _) = over(&[Habit::Hangs], config());
    let (begin, deadline) = (Instant::now(), Duration::from_millis(config().requests.try_ms.into()));
    let late = balance.call(get()).await.expect_err("the only host hangs");
    assert!(matches!(late, Error::Late(Stop::Refused(Refused::Tried))), "{late}");
    assert!(
        (deadline..deadline + Duration::from_millis(2)).contains(&begin.elapsed()),
        "{:?}",
        begin.elapsed()
    );
}

#[tokio::test(start_paused = true)]
async fn requests_that_may_be_repeated_are_answered_as_long_as_one_host_is_well() {
    let habits = [Habit::Hangs, Habit::Breaks, Habit::Refuses, Habit::Answers];
    let mut config = config();
    (config.requests.tries, config.requests.total_ms) = (4, 0);
    let (balance, counts) = over(&habits, config);
    for _ in 0..50 {
        let response = balance.clone().oneshot(get()).await.expect("one of them answers");
        assert_eq!(*response.body(), 3);
    }
    let counts: Vec<u32> = counts.iter().map(|count| count.load(Ordering::Relaxed)).collect();
    assert!(
        counts[..3].iter().all(|count| (1..40).contains(count)),
        "they are ejected in between: {counts:?}"
    );
}

#[tokio::test(start_paused = true)]
async fn hosts_take_turns_although_each_request_has_a_handle_of_its_own() {
    let mut config = config();
    config.balancer.policy = core::Policy::RoundRobin;
    let (balance, counts) = over(&[Habit::Answers; 3], config);
    for _ in 0..30 {
        balance.clone().oneshot(get()).await.expect("it answers");
    }
    assert_eq!(counts.iter().map(|count| count.load(Ordering::Relaxed)).collect::<Vec<_>>(), [10; 3]);
}

/// Tower's documentation tells middleware to keep the clone and call the original. Its `Retry` calls first, and then clones.
#[tokio::test(start_paused = true)]
async fn hosts_take_turns_however_middleware_clones_the_handle() {
    let mut config = config();
    config.balancer.policy = core::Policy::RoundRobin;
    for keeps_the_clone in [true, false] {
        let (mut kept, counts) = over(&[Habit::Answers; 4], config);
        for _ in 0..40 {
            let call = kept.call(get());
            let clone = kept.clone();
            call.await.expect("it answers");
            if keeps_the_clone {
                kept = clone;
            }
        }
        let counts: Vec<u32> = counts.iter().map(|count| count.load(Ordering::Relaxed)).collect();
        assert_eq!(counts, [10; 4], "the clone is kept: {keeps_the_clone}");
    }
}

/// Nothing is known of its latency, and it may hang.
#[tokio::test(start_paused = true)]
async fn a_host_that_has_never_answered_gets_one_request_at_a_time() {
    let mut config = config();
    config.balancer.policy = core::Policy::PeakEwma { decay_ms: 10_000 };
    let (balance, counts) = over(&[Habit::Answers, Habit::Hangs], config);
    for _ in 0..30 {
        // Clients that go away after a moment.
        let call = tokio::time::timeout(Duration::from_millis(1), balance.clone().oneshot(get()));
        drop(call.await);
    }
    let waiting: Vec<_> = (0..30).map(|_| tokio::spawn(balance.clone().oneshot(get()))).collect();
    tokio::task::yield_now().await;
    let before = counts[1].load(Ordering::Relaxed);
    for call in waiting {
        call.await.expect("it does not panic").expect("the other host answers in the end");
    }
    assert!(counts[1].load(Ordering::Relaxed) <= before + 1 && before < 32, "{before}");
}

#[tokio::test(start_paused = true)]
async fn hosts_that_are_there_at_the_start_are_all_found_within_a_task() {
    let (changes, hosts) = mpsc::channel::<Result<Change<usize, Host>, io::Error>>(1_000);
    let counts: Vec<Arc<AtomicU32>> = (0..500).map(|_| Arc::default()).collect();
    for (number, count) in counts.iter().enumerate() {
        let insert = Change::Insert(number, host(number, Habit::Answers, count));
        changes.try_send(Ok(insert)).expect("there is room");
    }
    let (balance, _discovery) = balance(
        ReceiverStream::new(hosts),
        Config {
            balancer: core::Config { policy: core::Policy::RoundRobin, ..config().balancer },
            ..config()
        },
    )
    .expect("it makes sense");
    for _ in 0..500 {
        balance.clone().oneshot(get()).await.expect("it answers");
    }
    assert!(counts.iter().all(|count| count.load(Ordering::Relaxed) == 1));
}

#[tokio::test(start_paused = true)]
async fn a_request_that_must_not_be_repeated_reaches_one_host() {
    for habit in [Habit::Breaks, Habit::Vanishes] {
        let (balance, counts) = over(&[habit, habit], config());
        let broken = balance.clone().oneshot(post()).await.expect_err("both fail");
        assert!(matches!(broken, Error::Host(_, Stop::Unsafe)), "{broken}");
        assert_eq!(counts.iter().map(|count| count.load(Ordering::Relaxed)).sum::<u32>(), 1);
    }

    let (balance, counts) = over(&[Habit::Refuses, Habit::Answers], config());
    for _ in 0..20 {
        balance.clone().oneshot(post()).await.expect("what was not sent is sent elsewhere");
    }
    assert_eq!(counts[1].load(Ordering::Relaxed), 20);
}

#[tokio::test(start_paused = true)]
async fn the_budget_bounds_the_retries_of_all_handles_together() {
    let mut config = config();
    config.balancer.retries = Retries { burst: 2, percent: 10 };
    config.balancer.ejection = None;
    let (balance, counts) = over(&[Habit::Breaks, Habit::Breaks, Habit::Breaks], config);
    for _ in 0..100 {
        balance.clone().oneshot(get()).await.expect_err("all hosts fail");
    }
    let sent: u32 = counts.iter().map(|count| count.load(Ordering::Relaxed)).sum();
    assert!((110..=112).contains(&sent), "{sent} tries of 100 requests");
}

#[tokio::test(start_paused = true)]
async fn hosts_come_and_go() {
    let (changes, hosts) = mpsc::channel::<Result<Change<&str, Host>, io::Error>>(10);
    changes.try_send(Err(io::ErrorKind::NotFound.into())).expect("there is room");
    let (balance, discovery) = balance(ReceiverStream::new(hosts), config()).expect("it makes sense");
    let complaints = Arc::new(AtomicU32::new(0));
    let told = Arc::clone(&complaints);
    let running = tokio::spawn(discovery.run(move |_| {
        told.fetch_add(1, Ordering::Relaxed);
    }));
    let refused = balance.clone().oneshot(get()).await.expect_err("there is no host yet");
    assert!(matches!(refused, Error::Refused(Refused::NoHosts)), "{refused}");

    let count = Arc::default();
    // Each is followed within a tick, also after an error.
    let tell = async |change| {
        changes.send(change).await.expect("it is followed");
        for _ in 0..3 {
            advance(Duration::from_secs(1)).await;
        }
    };
    tell(Ok(Change::Insert("one", host(1, Habit::Answers, &count)))).await;
    assert_eq!(*balance.clone().oneshot(get()).await.expect("it answers").body(), 1);
    tell(Err(io::ErrorKind::TimedOut.into())).await;
    tell(Ok(Change::Insert("two", host(2, Habit::Answers, &count)))).await;
    tell(Ok(Change::Remove("one"))).await;
    for _ in 0..10 {
        assert_eq!(*balance.clone().oneshot(get()).await.expect("it answers").body(), 2);
    }
    assert_eq!(complaints.load(Ordering::Relaxed), 2, "one error was there at the start");
    drop(balance);
    running.await.expect("it ends with the last handle");
}

/// A task that was held up finds the answer and the end of its time together.
#[tokio::test(start_paused = true)]
async fn an_answer_that_comes_with_the_deadline_counts() {
    let time = Duration::from_millis(config().requests.try_ms.into());
    let slow = move |_: Request| async move {
        tokio::time::sleep_until(Instant::now() + time).await;
        Ok::<_, io::Error>(http::Response::new(0_usize))
    };
    let hosts: Vec<Host> = vec![tower::service_fn(slow).boxed_clone()];
    let (balance, discovery) = balance(ServiceList::new::<Request>(hosts), config()).expect("it makes sense");
    tokio::spawn(discovery.run(|never| match never {}));
    for _ in 0..50 {
        assert!(balance.clone().oneshot(post()).await.is_ok());
    }
}

#[tokio::test]
async fn a_path_keeps_its_host_and_other_paths_go_elsewhere() {
    let policy = core::Policy::Hash { points: 64, bound: 125 };
    let mut config = config();
    config.balancer.policy = policy;
    let (balance, counts) = over(&[Habit::Answers; 4], config);
    for path in 0..200 {
        let request = || http::Request::get(format!("/{path}")).body("").expect("it is well-formed");
        let first = balance.clone().oneshot(request()).await.expect("an answer").into_body();
        assert_eq!(balance.clone().oneshot(request()).await.expect("an answer").into_body(), first);
    }
    assert!(counts.iter().all(|count| count.load(Ordering::Relaxed) > 40), "{counts:?}");
}

#[tokio::test(start_paused = true)]
async fn a_new_limit_counts_the_requests_in_flight() {
    let count = Arc::default();
    let hosts = ServiceList::new::<Request>([host(0, Habit::Hangs, &count)]);
    let (balance, discovery) = balance(hosts, config()).expect("it makes sense");
    let reloader = discovery.reloader();
    assert!(reloader.reload(core::Config { panic_threshold: 101, ..config().balancer }).is_err());
    tokio::spawn(discovery.run(|never| match never {}));
    // The first configuration comes before the task has begun.
    for limit in [1, 3] {
        reloader.reload(core::Config { limit, ..config().balancer }).expect("it makes sense");
        advance(Duration::from_millis(1)).await;
        (0..5).for_each(|_| drop(tokio::spawn(balance.clone().oneshot(get()))));
        advance(Duration::from_millis(1)).await;
        assert_eq!(count.load(Ordering::Relaxed), limit);
    }
}
