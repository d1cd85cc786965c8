//! An axum server that balances its requests over three backend servers, one of which hangs. Run
//! `cargo run -p quorate-tower --example axum`, and then `curl localhost:3000`.

use axum::{
    Router,
    body::Body,
    extract::State,
    http::StatusCode,
    response::{IntoResponse, Response},
    routing::get,
};
use hyper_util::{client::legacy::Client, rt::TokioExecutor};
use quorate_tower::{Config, HttpBalance, Replay, balance_http};
use std::net::SocketAddr;
use tokio::net::TcpListener;
use tower::{ServiceExt, discover::ServiceList, util::BoxService};

type Request = http::Request<Replay<Body>>;
type Server = BoxService<Request, Response<hyper::body::Incoming>, hyper_util::client::legacy::Error>;

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let listener = TcpListener::bind("127.0.0.1:3000").await?;
    println!("curl http://{}", listener.local_addr()?);
    axum::serve(listener, router().await?).await?;
    Ok(())
}

/// Starts one backend server. The server with number 1 accepts requests and never answers.
async fn start_backend(number: u8) -> std::io::Result<SocketAddr> {
    let handler = move || async move {
        if number == 1 {
            std::future::pending::<()>().await;
        }
        format!("hello from server {number}\n")
    };

    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?;
    tokio::spawn(async move { axum::serve(listener, Router::new().route("/", get(handler))).await });
    Ok(address)
}

/// Starts the three backends, and returns a router that balances over them.
async fn router() -> Result<Router, Box<dyn std::error::Error>> {
    let mut addresses = Vec::new();
    for number in 1..=3 {
        addresses.push(start_backend(number).await?);
    }

    // One client per backend, and a balancer over them.
    let client = Client::builder(TokioExecutor::new()).build_http();
    let servers = addresses.into_iter().map(move |address| {
        let to_server = move |mut request: Request| {
            *request.uri_mut() =
                format!("http://{address}/").parse().expect("expected the address to form a valid URI");
            request
        };
        client.clone().map_request(to_server).boxed()
    });

    let mut config = Config::default();
    // After half a second at the hanging server, a request moves to another.
    config.requests.try_ms = 500;
    let (balance, discovery) = balance_http(ServiceList::new::<Request>(servers), config)?;
    tokio::spawn(discovery.run(|never| match never {}));

    Ok(Router::new().route("/", get(forward)).with_state(balance))
}

/// Streams the request to a backend, and the response back.
async fn forward(State(balance): State<HttpBalance<Server>>, request: axum::extract::Request) -> Response {
    match balance.oneshot(request).await {
        Ok(response) => response.into_response(),
        Err(error) => (StatusCode::BAD_GATEWAY, error.to_string()).into_response(),
    }
}

#[tokio::test]
async fn every_request_is_answered() {
    let router = router().await.expect("expected the servers to start");
    for _ in 0..6 {
        let Ok(response) = router.clone().oneshot(http::Request::new(Body::empty())).await;
        assert_eq!(response.status(), StatusCode::OK);
    }
}
