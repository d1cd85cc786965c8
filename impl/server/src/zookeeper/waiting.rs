//! The ZooKeeper port of a server that waits to start. It answers four-letter words, and closes other connections.

use super::words;
use crate::engine::Status;
use crate::system::files::Files;
use crate::system::tls::Acceptor;
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

/// The longest life of a connection.
const TIMEOUT: Duration = Duration::from_secs(5);

/// `is_founding` says whether the server waits for a new cluster, and so is not missing from any quorum.
pub(crate) async fn serve(
    mut listener: TcpListener,
    acceptor: Acceptor,
    allowed: Vec<String>,
    files: Files,
    is_founding: impl Fn() -> bool,
) {
    loop {
        let (stream, _) = axum::serve::Listener::accept(&mut listener).await;
        let Some(file) = files.take() else { continue };

        let answer = answer(stream, acceptor.clone(), allowed.clone(), is_founding());
        tokio::spawn(async move {
            let _ = tokio::time::timeout(TIMEOUT, answer).await;
            drop(file);
        });
    }
}

async fn answer(
    stream: TcpStream,
    acceptor: Acceptor,
    allowed: Vec<String>,
    is_founding: bool,
) -> io::Result<()> {
    let mut stream = acceptor.accept(stream).await?;
    let mut prefix = [0; 4];
    stream.read_exact(&mut prefix).await?;

    let mut status = Status::default();
    status.is_voter = !is_founding;
    if let Some(word) = words::known(prefix)
        && let Some(answer) = words::basic_answer(word, &allowed, &status)
    {
        stream.write_all(answer.as_bytes()).await?;
    }

    // Closing a socket with unread input would reset it, and could destroy the answer.
    stream.shutdown().await?;
    tokio::io::copy(&mut stream, &mut tokio::io::sink()).await?;
    Ok(())
}
