//! bb8: `connection_timeout` cancels `is_valid`, and the connection returns to the pool with an answer outstanding.

use crate::{SECOND, at, delay_first_answer, listen, spawn_real};
use quorate_tokio::Simulation;
use std::io;
use std::net::SocketAddr;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

struct Connection {
    stream: TcpStream,
    awaits_answer: bool,
}

impl Connection {
    async fn call(&mut self, request: u8) -> io::Result<u8> {
        self.awaits_answer = true;
        self.stream.write_u8(request).await?;
        let answer = self.stream.read_u8().await?;
        self.awaits_answer = false;
        Ok(answer)
    }
}

struct Connector {
    server: SocketAddr,
    notices_cancellation: bool,
}

impl bb8::ManageConnection for Connector {
    type Connection = Connection;
    type Error = io::Error;

    async fn connect(&self) -> io::Result<Connection> {
        Ok(Connection { stream: TcpStream::connect(self.server).await?, awaits_answer: false })
    }

    async fn is_valid(&self, connection: &mut Connection) -> io::Result<()> {
        if connection.call(0).await? == 0 { Ok(()) } else { Err(io::ErrorKind::InvalidData.into()) }
    }

    fn has_broken(&self, connection: &mut Connection) -> bool {
        self.notices_cancellation && connection.awaits_answer
    }
}

async fn echo(listener: TcpListener) {
    while let Ok((stream, _)) = listener.accept().await {
        let (mut reader, mut writer) = stream.into_split();
        tokio::spawn(async move { tokio::io::copy(&mut reader, &mut writer).await });
    }
}

async fn two_calls(connector: Connector) {
    let pool = bb8::Pool::builder().max_size(1).connection_timeout(SECOND).build(connector).await.unwrap();
    for request in [1, 2] {
        if let Ok(mut connection) = pool.get().await {
            assert_eq!(connection.call(request).await.unwrap(), request, "the answer to another request");
        }
    }
}

fn simulation(notices_cancellation: bool) -> Simulation {
    Simulation::new(move |sim| {
        sim.host("db", || async { echo(listen("db").await).await });
        sim.client("app", two_calls(Connector { server: at("db"), notices_cancellation }));
    })
}

#[test]
fn a_cancelled_validation_leaves_its_answer_to_the_next_user() {
    simulation(false).fails_with("the answer to another request").check();
}

#[test]
fn has_broken_can_prevent_it() {
    simulation(true).deviations(1).random_runs(0..100).check();
}

#[tokio::test]
#[should_panic = "the answer to another request"]
async fn it_happens_on_real_sockets() {
    let server = spawn_real(echo).await;
    let server = spawn_real(|listener| delay_first_answer(listener, server)).await;
    two_calls(Connector { server, notices_cancellation: false }).await;
}
