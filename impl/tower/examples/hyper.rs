//! A hyper client for three servers, of which one hangs: `cargo run -p quorate-tower --example hyper`.

use http::{Request, Response};
use http_body_util::{BodyExt, Full};
use hyper::{body::Bytes, server::conn::http1, service::service_fn};
use hyper_util::{
    client::legacy::Client,
    rt::{TokioExecutor, TokioIo},
};
use quorate_tower::{Config, balance};
use std::convert::Infallible;
use tokio::net::TcpListener;
use tower::{ServiceExt, discover::ServiceList};

/// A body that can be cloned, so that a request can be retried.
type Body = Full<Bytes>;

/// Starts three servers, and sends six requests through a balancer over them.
#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    // All hosts share one connection pool. Each host's service puts that host's address into the request's URI.
    let client = Client::builder(TokioExecutor::new()).build_http::<Body>();
    let mut hosts = Vec::new();
    for number in 1..=3 {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?;
        tokio::spawn(serve(listener, number));

        hosts.push(client.clone().map_request(move |mut request: Request<Body>| {
            let path = request.uri().path_and_query().map_or("/", |path| path.as_str());
            *request.uri_mut() = format!("http://{address}{path}").parse().expect("both parts are valid");
            request
        }));
    }

    let mut config = Config::default();
    // After half a second at the hanging server, a request moves to another.
    config.requests.try_ms = 500;
    let (balance, discovery) = balance(ServiceList::new::<Request<Body>>(hosts), config)?;
    tokio::spawn(discovery.run(|never| match never {}));

    for _ in 0..6 {
        let request = Request::get("/").body(Body::default())?;
        let response = balance.clone().oneshot(request).await?;
        let body = response.into_body().collect().await?.to_bytes();
        println!("{}", str::from_utf8(&body)?);
    }
    Ok(())
}

/// Runs one backend server. The server with number 1 accepts requests and never answers.
async fn serve(listener: TcpListener, number: u8) {
    let answer = service_fn(move |_| async move {
        if number == 1 {
            std::future::pending::<()>().await;
        }
        Ok::<_, Infallible>(Response::new(Body::from(format!("hello from server {number}"))))
    });

    while let Ok((stream, _)) = listener.accept().await {
        tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), answer));
    }
}

#[test]
fn the_example_runs() {
    main().expect("expected every request to be answered");
}
