//! Published crates with their own sockets. Each finding is also shown on real ones.

mod gossip;
mod http;
mod modbus;
mod pool;
mod redis;

use std::net::SocketAddr;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

// SAFETY: no reference into a static leaves its host.
quorate_tokio::intercept_io!(unsafe fresh_statics);

const SECOND: Duration = Duration::from_secs(1);

fn at(host: &str) -> SocketAddr {
    (quorate_tokio::address(host), 80).into()
}

async fn listen(host: &str) -> TcpListener {
    TcpListener::bind(at(host)).await.unwrap()
}

/// Starts a server on the real loopback.
async fn spawn_real<F>(serve: impl FnOnce(TcpListener) -> F) -> SocketAddr
where
    F: Future<Output = ()> + Send + 'static,
{
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(serve(listener));
    address
}

/// Relays one connection, and holds the first answer back until the client sends its second request.
async fn delay_first_answer(listener: TcpListener, server: SocketAddr) {
    let (mut client, _) = listener.accept().await.unwrap();
    let mut server = TcpStream::connect(server).await.unwrap();
    let mut buffer = [0; 256];

    let length = client.read(&mut buffer).await.unwrap();
    server.write_all(&buffer[..length]).await.unwrap();
    client.peek(&mut buffer).await.unwrap();
    let _ = tokio::io::copy_bidirectional(&mut client, &mut server).await;
}
