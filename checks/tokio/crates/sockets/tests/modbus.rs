//! tokio-modbus: one late answer makes the following calls fail, and a closed connection has an arbitrary error.

use crate::{SECOND, at, delay_first_answer, listen, spawn_real};
use quorate_tokio::Simulation;
use std::future::{Ready, ready};
use std::io::ErrorKind;
use std::net::SocketAddr;
use tokio::io::AsyncReadExt;
use tokio::net::TcpListener;
use tokio::time::timeout;
use tokio_modbus::prelude::*;
use tokio_modbus::server::{Service, tcp::Server};

/// Each register holds its own address.
struct Registers;

impl Service for Registers {
    type Request = Request<'static>;
    type Response = Response;
    type Exception = ExceptionCode;
    type Future = Ready<Result<Response, ExceptionCode>>;

    fn call(&self, request: Request<'static>) -> Self::Future {
        ready(match request {
            Request::ReadHoldingRegisters(address, 1) => Ok(Response::ReadHoldingRegisters(vec![address])),
            _ => Err(ExceptionCode::IllegalFunction),
        })
    }
}

async fn serve(listener: TcpListener) {
    Server::new(listener).serve(&|stream, _| ready(Ok(Some((Registers, stream)))), drop).await.unwrap();
}

async fn poll_registers(server: SocketAddr, reconnects: bool) {
    let mut client = tcp::connect(server).await.unwrap();
    for address in 0..3 {
        match timeout(SECOND, client.read_holding_registers(address, 1)).await {
            Ok(answer) => assert_eq!(answer.unwrap(), Ok(vec![address])),
            Err(_) if reconnects => client = tcp::connect(server).await.unwrap(),
            Err(_) => {}
        }
    }
}

async fn expect_a_network_error(server: SocketAddr) {
    let Ok(mut client) = tcp::connect(server).await else { return };
    if let Err(tokio_modbus::Error::Transport(error)) = client.read_holding_registers(0, 1).await {
        let plausible = [ErrorKind::UnexpectedEof, ErrorKind::ConnectionReset, ErrorKind::BrokenPipe];
        assert!(plausible.contains(&error.kind()), "an unrelated error: {error}");
    }
}

fn simulation<F: Future<Output = ()> + 'static>(client: fn(SocketAddr) -> F) -> Simulation {
    Simulation::new(move |sim| {
        sim.host("device", || async { serve(listen("device").await).await });
        sim.client("app", client(at("device")));
    })
}

#[test]
fn a_late_answer_fails_the_next_call_unless_the_client_reconnects() {
    simulation(|server| poll_registers(server, true)).deviations(1).random_runs(0..50).check();
    simulation(|server| poll_registers(server, false)).fails_with("HeaderMismatch").check();
}

#[tokio::test]
#[should_panic = "HeaderMismatch"]
async fn a_late_answer_fails_the_next_call_on_real_sockets() {
    let server = spawn_real(serve).await;
    poll_registers(spawn_real(|listener| delay_first_answer(listener, server)).await, false).await;
}

#[test]
fn a_closed_connection_gives_an_unrelated_error() {
    simulation(expect_a_network_error).kills(1).fails_with("an unrelated error").check();
}

#[tokio::test]
#[should_panic = "an unrelated error"]
async fn a_closed_connection_gives_an_unrelated_error_on_real_sockets() {
    let close = |listener: TcpListener| async move {
        listener.accept().await.unwrap().0.read_exact(&mut [0; 12]).await.unwrap();
    };
    expect_a_network_error(spawn_real(close).await).await;
}
