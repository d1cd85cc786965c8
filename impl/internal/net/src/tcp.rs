//! Outgoing TCP connections.
//!
//! If nothing listens on a local port in the ephemeral range, the kernel may choose that same port as the source of a
//! connection to it. The socket then connects to itself: a dead service seems alive, and cannot bind its port again.

use socket2::SockRef;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::time::Duration;
use tokio::net::{TcpStream, ToSocketAddrs, lookup_host};

/// Like [`TcpStream::connect`], but a socket that connects to itself counts as refused.
pub async fn connect(addresses: impl ToSocketAddrs) -> io::Result<TcpStream> {
    let mut last_error = None;
    for address in lookup_host(addresses).await? {
        match connect_to(address).await {
            Ok(stream) => return Ok(stream),
            Err(error) => last_error = Some(error),
        }
    }

    Err(last_error.unwrap_or_else(|| io::Error::new(ErrorKind::InvalidInput, "the host has no address")))
}

async fn connect_to(address: SocketAddr) -> io::Result<TcpStream> {
    let stream = TcpStream::connect(address).await?;

    // A connection that a real peer has already reset has no peer address.
    if let (Ok(local), Ok(peer)) = (stream.local_addr(), stream.peer_addr())
        && local == peer
    {
        // An orderly close would hold the port in TIME_WAIT.
        SockRef::from(&stream).set_linger(Some(Duration::ZERO))?;
        return Err(io::Error::new(
            ErrorKind::ConnectionRefused,
            "Connection refused (the socket connected to itself)",
        ));
    }

    Ok(stream)
}
