//! gRPC through the proxy. `grpc_peers.py` has the scenarios with stock clients and servers.

use super::{http2::Scripted, http2_client::Client};
use crate::environment::is_full_tier;
use crate::zookeeper::installed::succeeds;
use h2::{Reason, SendStream, client::ResponseFuture, server::SendResponse};
use hyper::{HeaderMap, Request, Response, body::Bytes, http::request};
use quorate_server_fixtures::proxy::{Process, route, unused_address, wait_past};
use quorate_server_fixtures::wire::scripted;
use quorate_skip::require;
use std::process::Command;

const CHECK: &str = "check = { type = 'grpc', service = 'test', interval_ms = 200 }";

fn run(scenario: &str, settings: &str) {
    let python =
        ["python3", "/usr/bin/python3"].into_iter().find(|python| succeeds(python, &["-c", "import grpc"]));
    if !require(python.is_some(), "python3-grpcio") {
        return;
    }

    let [a, b, c] = [(); 3].map(|()| unused_address());
    let proxy = Process::proxy(&format!("{}http2 = true\n{settings}", route(&[&a, &b, &c])));
    let arguments = ["-c", include_str!("grpc_peers.py"), scenario, &proxy.address, &proxy.admin, &a, &b, &c];
    let output = Command::new(python.unwrap()).args(arguments).output().unwrap();

    print!("{}", String::from_utf8_lossy(&output.stdout));
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
fn no_call_or_stream_fails_during_a_rolling_restart() {
    run("restart", CHECK);
}

#[test]
fn a_server_that_answers_unavailable_is_ejected() {
    run("unavailable", "policy = 'round-robin'\neject_s = 30");
}

#[test]
fn a_check_takes_out_a_server_that_is_not_serving() {
    run("check", CHECK);
}

fn call(timeout: &str) -> request::Builder {
    Request::post("http://test/test/Call")
        .header("content-type", "application/grpc")
        .header("grpc-timeout", timeout)
}

fn begin(mut respond: SendResponse<Bytes>) -> SendStream<Bytes> {
    let head = Response::builder().header("content-type", "application/grpc");
    respond.send_response(head.body(()).unwrap(), false).unwrap()
}

fn succeed(mut stream: SendStream<Bytes>) {
    stream.send_trailers(HeaderMap::from_iter([("grpc-status".parse().unwrap(), 0.into())])).unwrap();
}

fn status(client: &Client, response: ResponseFuture) -> Result<String, h2::Error> {
    let (head, mut body) = client.wait(response)?.into_parts();
    client.read(&mut body)?;
    let fields = client.wait(body.trailers())?.unwrap_or(head.headers);
    Ok(fields["grpc-status"].to_str().unwrap().to_owned())
}

#[test]
fn the_proxy_ends_a_call_at_its_deadline_or_at_an_explicit_timeout() {
    let (silent, _accept) = scripted();
    for (timeout, setting) in
        [("100m", ""), ("1H", "attempt_timeout_ms = 100"), ("1H", "total_timeout_ms = 100")]
    {
        let proxy = Process::proxy(&format!("{}http2 = true\n{setting}", route(&[&silent])));
        let client = Client::connect(&proxy.address);

        let response = client.wait(client.send(call(timeout))).unwrap();
        assert_eq!(response.headers()["grpc-status"], "4", "{setting}");
        assert!(response.body().is_end_stream());
    }
}

#[test]
fn an_explicit_body_timeout_ends_a_silent_call() {
    let server = Scripted::with(100, |route| format!("body_timeout_ms = 100\n{route}"));
    let client = Client::connect(&server.proxy.address);
    let response = client.send(call("1H"));
    let _silent = begin(server.accept().1);

    assert!(status(&client, response).is_err());
}

/// Only the full tier waits for longer than the default timeouts.
#[test]
fn a_call_may_be_silent_until_its_deadline_before_or_after_the_head() {
    let server = Scripted::with(100, |route| route);
    let clients = [(); 2].map(|()| Client::connect(&server.proxy.address));
    let unary = clients[0].send(call("120S"));
    let (_request, unanswered) = server.accept();
    let streaming = clients[1].send(call("120S"));
    let begun = begin(server.accept().1);

    let seconds = if is_full_tier() { 65 } else { 1 };
    for _ in 0..seconds {
        wait_past(1_000);
    }

    succeed(begin(unanswered));
    succeed(begun);
    assert_eq!(status(&clients[0], unary).unwrap(), "0");
    assert_eq!(status(&clients[1], streaming).unwrap(), "0");
}

#[test]
fn a_queued_call_is_forwarded_with_its_remaining_time() {
    let server = Scripted::with(100, |route| route + "prefix = '/test'\nmax_requests = 1");
    let client = Client::connect(&server.proxy.address);
    let _running = client.send(call("60S"));
    let running = begin(server.accept().1);

    // The answer to a later request shows that the call has arrived.
    let _queued = client.send(call("60S"));
    client.wait(client.send(Request::get("http://test/unrouted"))).unwrap();
    wait_past(1_000);
    succeed(running);

    let (queued, _) = server.accept();
    let timeout = queued.headers()["grpc-timeout"].to_str().unwrap();
    let left_us: u64 = timeout.strip_suffix('u').expect(timeout).parse().unwrap();
    assert!((30_000_000..59_900_000).contains(&left_us), "{timeout}");
}

#[test]
fn a_stream_whose_instance_dies_ends_as_unavailable_and_a_reset_is_passed_on() {
    let server = Scripted::with(100, |route| route);
    let client = Client::connect(&server.proxy.address);
    let open = |request| {
        let response = client.send(request);
        let stream = begin(server.accept().1);
        (client.wait(response).unwrap().into_body(), stream)
    };

    let (mut body, mut stream) = open(call("1H"));
    stream.send_reset(Reason::CANCEL);
    assert_eq!(client.read(&mut body).unwrap_err().reason(), Some(Reason::CANCEL));

    let download = client.send(Request::get("http://test/"));
    let _download = server.accept().1.send_response(Response::new(()), false).unwrap();
    let mut download = client.wait(download).unwrap().into_body();

    let (mut body, _stream) = open(call("1H"));
    drop(server.runtime);
    assert_eq!(client.wait(body.trailers()).unwrap().unwrap()["grpc-status"], "14");
    assert!(client.read(&mut download).is_err(), "a response that is not gRPC must not seem complete");
}
