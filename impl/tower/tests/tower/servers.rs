//! The balancer between real HTTP servers and a real client, on loopback.

use axum::{Router, http::StatusCode, routing::any};
use http_body_util::{BodyExt, Full};
use hyper::body::{Bytes, Incoming};
use hyper_util::{
    client::legacy::{Client, connect::HttpConnector},
    rt::TokioExecutor,
};
use quorate_core::balance::Retries;
use quorate_tower::{Balance, Config, Error, balance, core};
use std::{net::SocketAddr, time::Duration};
use tokio::{
    net::TcpListener,
    sync::mpsc,
    task::JoinSet,
    time::{self, Instant},
};
use tower::{ServiceExt, discover::ServiceList, util::BoxCloneService};

type Request = http::Request<Full<Bytes>>;
type Host = BoxCloneService<Request, http::Response<Incoming>, hyper_util::client::legacy::Error>;

/// Serves this router on a free loopback port.
async fn server(router: Router) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("expected loopback to have a port");
    let address = listener.local_addr().expect("expected the listener to have an address");
    tokio::spawn(async { axum::serve(listener, router).await });
    address
}

/// A balancer with a hyper client for each of these servers.
fn over<const N: usize>(addresses: [SocketAddr; N], config: Config) -> Balance<Host> {
    let client: Client<HttpConnector, Full<Bytes>> = Client::builder(TokioExecutor::new()).build_http();
    let hosts = addresses.map(|address| {
        client
            .clone()
            .map_request(move |mut request: Request| {
                let path = request.uri().path_and_query().map_or("/", |path| path.as_str());
                *request.uri_mut() =
                    format!("http://{address}{path}").parse().expect("expected a well-formed request");
                request
            })
            .boxed_clone()
    });
    crate::seed_picks();
    let (balance, discovery) =
        balance(ServiceList::new::<Request>(hosts), config).expect("expected a valid configuration");
    tokio::spawn(discovery.run(|never| match never {}));
    balance
}

/// Only the hanging server makes a timeout expire, by advancing tokio's clock. So a slow machine cannot.
#[tokio::test]
async fn retries_hide_servers_that_hang_fail_or_refuse_connections() {
    let says = |text: &'static str| Router::new().fallback(any(move || async move { text }));
    let hangs = Router::new().fallback(any(|| async {
        // The client's timeout cancels this handler, which must not leave the clock paused.
        tokio::spawn(async {
            time::pause();
            time::advance(Duration::from_secs(601)).await;
            time::resume();
        });
        std::future::pending::<&str>().await
    }));
    let fails = Router::new().fallback(any(|| async { StatusCode::SERVICE_UNAVAILABLE }));

    // An accepted connection keeps the other servers off the port after its listener has closed.
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("expected a free port");
    let gone = listener.local_addr().expect("expected the listener to have an address");
    let _client = tokio::net::TcpStream::connect(gone).await.expect("expected a connection");
    let _accepted = listener.accept().await.expect("expected a connection");
    drop(listener);

    let addresses = [server(says("well")).await, server(hangs).await, server(fails).await, gone];

    let mut config = Config::default();
    config.balancer.retries = Retries { burst: 1_000, percent: 0 };
    config.balancer = core::Config { panic_threshold: 0, ..config.balancer };
    config.requests.tries = 4;
    config.requests.try_ms = 600_000;
    config.requests.total_ms = 0;
    let balance = over(addresses, config);

    for number in 0..40 {
        let request = http::Request::get(format!("/{number}"))
            .body(Full::default())
            .expect("expected a well-formed request");
        let response =
            balance.clone().oneshot(request).await.expect("expected one of four servers to answer");
        let body = response.into_body().collect().await.expect("expected a complete body").to_bytes();
        assert_eq!(body, "well");
    }
}

/// The timeout is too long to expire on the real clock. The test pauses tokio's clock when only the hanging requests
/// are left, and the clock then jumps from timer to timer. So the test does not depend on the speed of the machine.
#[tokio::test]
async fn a_hanging_server_is_ejected_after_one_round_of_timeouts() {
    let (arrival, mut arrivals) = mpsc::unbounded_channel();
    let hangs = Router::new().fallback(any(move || {
        arrival.send(()).expect("expected the test's receiver to be open");
        std::future::pending::<&str>()
    }));
    let addresses = [server(Router::new().fallback(any(|| async { "well" }))).await, server(hangs).await];
    let mut config = Config { tick: Duration::from_secs(60), ..Config::default() };
    config.balancer.policy = core::Policy::RoundRobin;
    config.balancer.ejection.as_mut().expect("ejection is on by default").ticks = 30;
    (config.requests.try_ms, config.requests.total_ms) = (600_000, 0);
    let (balance, deadline) = (over(addresses, config), Duration::from_secs(600));
    // A POST is not retried, so its client sees the error.
    let post = || {
        balance
            .clone()
            .oneshot(http::Request::post("/").body(Full::default()).expect("expected a well-formed request"))
    };

    let begin = Instant::now();
    let mut calls: JoinSet<_> = (0..12).map(|_| post()).collect();
    for _ in 0..6 {
        arrivals.recv().await.expect("expected every other request to reach the server that hangs");
        assert!(matches!(calls.join_next().await, Some(Ok(Ok(_)))), "the other server answers");
    }
    time::pause();
    // Tokio rounds a timer up to the next millisecond.
    let latest = deadline + Duration::from_millis(2);
    let ends = time::timeout(latest, calls.join_all())
        .await
        .expect("expected no client to wait beyond one deadline");
    assert!(ends.iter().all(|end| matches!(end, Err(Error::Late(_)))), "{ends:?}");
    assert!(begin.elapsed() >= deadline, "the requests timed out early, after {:?}", begin.elapsed());

    // The hanging server is ejected, so no later request fails.
    time::resume();
    for _ in 0..10 {
        tokio::select! {
            response = post() => assert!(response.is_ok(), "{response:?}"),
            _ = arrivals.recv() => panic!("the server that hangs still gets requests"),
        }
    }
}
