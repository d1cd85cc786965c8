//! The queue of waiting requests, on real threads. loom cannot see inside tokio's types, on which it is built.

use http::{Request, Response};
use quorate_tower::{Config, HostSettings, HttpBalance, Replay};
use std::{
    io,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::SeqCst},
    },
    time::Duration,
};
use tokio::{
    sync::{Barrier, Semaphore},
    task::{JoinSet, yield_now},
    time::timeout,
};
use tower::{ServiceExt, service_fn, util::BoxService};

const CLIENTS: usize = 12;
const ROUNDS: usize = 150;

type Host = BoxService<Request<Replay<String>>, Response<String>, io::Error>;

/// A host that echoes the path, and panics if it gets two requests at a time.
fn host(calls: Arc<AtomicU64>) -> Host {
    let worker = Arc::new(Semaphore::new(1));
    let serve = move |request: Request<Replay<String>>| {
        let worker = Arc::clone(&worker);
        calls.fetch_add(u64::from(request.uri() != "/cancelled"), SeqCst);
        async move {
            let _busy = worker.try_acquire().expect("expected the limit to hold");
            yield_now().await;
            Ok(Response::new(request.uri().to_string()))
        }
    };
    service_fn(serve).boxed()
}

/// A client waits in the queue, waits in `poll_ready`, or leaves early, depending on its number.
async fn run_client(number: usize, balance: HttpBalance<Host>, barrier: Arc<Barrier>) {
    let post = |path: &str| Request::post(path).body(String::new()).unwrap();
    for round in 0..ROUNDS {
        // The queue empties in each round, so no later request makes up for a lost wake-up.
        barrier.wait().await;
        let path = format!("/{number}/{round}");
        let response = match number % 3 {
            0 => balance.send(post(&path), drop).await.unwrap(),
            1 => balance.clone().oneshot(post(&path)).await.unwrap(),
            _ => tokio::select! {
                _ = balance.send(post("/cancelled"), drop) => continue,
                () = yield_now() => continue,
            },
        };
        assert_eq!(*response.body().get_ref(), path);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn each_waiting_request_runs_once_within_the_limit_while_others_are_cancelled() {
    // A tick would wake the waiting requests too.
    let mut config = Config { tick: Duration::MAX, ..Config::default() };
    config.balancer.limit = 1;
    config.balancer.ejection = None;
    let (balance, hosts) = HttpBalance::new(config).unwrap();
    let calls = Arc::new(AtomicU64::new(0));
    let barrier = Arc::new(Barrier::new(CLIENTS));

    let clients: JoinSet<_> =
        (0..CLIENTS).map(|number| run_client(number, balance.clone(), Arc::clone(&barrier))).collect();
    hosts.replace(["a", "b"].map(|name| (name.to_owned(), HostSettings::default())), |_| {
        host(Arc::clone(&calls))
    });
    timeout(Duration::from_secs(60), clients.join_all())
        .await
        .expect("expected every waiting request to be woken");

    assert_eq!(calls.load(SeqCst) as usize, CLIENTS / 3 * 2 * ROUNDS);
    assert!(hosts.status().iter().all(|host| host.in_flight == 0 && host.answers > 0), "{hosts:?}");
}
