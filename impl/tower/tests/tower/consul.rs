//! When a watch leaves a server of the registry, on tokio's paused clock.

use crate::defaults::pass;
use quorate_tower::consul::Watch;
use std::future::pending;
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader, DuplexStream, duplex},
    time::Instant,
};

/// Holds a blocking query for its wait and the largest jitter, or for ever.
async fn serve(mut stream: DuplexStream, hangs: bool) {
    let query = BufReader::new(&mut stream).lines().next_line().await.unwrap().unwrap();
    if !query.contains("index=0") {
        let (_, wait) = query.split_once("wait=").unwrap();
        let (seconds, _) = wait.split_once('s').unwrap();
        pass(seconds.parse::<u64>().unwrap() * 1_063).await;

        if hangs {
            pending::<()>().await;
        }
    }
    stream.write_all(b"HTTP/1.1 200 OK\r\nx-consul-index: 7\r\n\r\n[]").await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_hung_server_is_left_within_ten_seconds_and_a_quiet_one_is_kept() {
    let mut watch = Watch::new(["hung", "quiet"], "web").with_connector(|name| async move {
        let (client, server) = duplex(1_024);
        tokio::spawn(serve(server, name == "hung"));
        Ok(client)
    });
    watch.next().await.unwrap();

    let began = Instant::now();
    assert!(watch.next().await.is_err());
    watch.next().await.unwrap();
    assert_eq!(began.elapsed().as_secs(), 9);

    for _ in 0..3 {
        watch.next().await.unwrap();
    }
}
