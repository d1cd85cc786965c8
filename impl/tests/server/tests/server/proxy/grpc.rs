//! gRPC through the proxy. `grpc_peers.py` has the scenarios with stock clients and servers.

use crate::zookeeper::installed::succeeds;
use quorate_server_fixtures::proxy::{Process, route, unused_address};
use quorate_server_fixtures::wire::{PATIENCE, scripted};
use quorate_skip::require;
use std::process::Command;
use tokio::{net::TcpStream, time::timeout};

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
    run("unavailable", "");
}

#[test]
fn a_check_takes_out_a_server_that_is_not_serving() {
    run("check", CHECK);
}

#[tokio::test]
async fn the_proxy_ends_a_call_at_its_deadline() {
    let (silent, _accept) = scripted();
    let proxy = Process::proxy(&(route(&[&silent]) + "http2 = true"));
    let socket = TcpStream::connect(&proxy.address).await.unwrap();
    let (mut sender, connection) = h2::client::handshake(socket).await.unwrap();
    tokio::spawn(connection);

    let call = hyper::Request::post("http://test/test/Call")
        .header("content-type", "application/grpc")
        .header("grpc-timeout", "100m");
    let (response, _) = sender.send_request(call.body(()).unwrap(), true).unwrap();
    let response = timeout(PATIENCE, response).await.unwrap().unwrap();
    assert_eq!(response.headers()["grpc-status"], "4");
    assert!(response.body().is_end_stream());
}
