//! Where the lock client begins. The server's tests take real locks.

use quorate_runtime::lock::Client;
use quorate_wire::zookeeper::{Connected, frame};
use std::time::Duration;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpListener;
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};

/// A server that reports each connection. It opens a session unless it is paused, and answers nothing else.
async fn serve(name: &'static str, dialed: UnboundedSender<&'static str>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    tokio::spawn(async move {
        let mut streams = Vec::new();
        while let Ok((mut stream, _)) = listener.accept().await {
            let _ = dialed.send(name);
            if name != "paused" {
                let opened =
                    Connected { timeout_ms: 1_000, session: 1, password: vec![0; 16], read_only: false };
                let _ = stream.write_all(&frame(&opened)).await;
            }
            streams.push(stream);
        }
    });
    address
}

#[tokio::test]
async fn only_the_first_call_waits_for_a_paused_server() {
    let (sender, mut dialed) = unbounded_channel();
    let mut servers = Vec::new();
    for name in ["paused", "second", "third"] {
        servers.push(serve(name, sender.clone()).await);
    }

    let client = Client::new(&servers.join(",")).unwrap().with_session_timeout(Duration::from_secs(1));
    let mut first_dialed = async || {
        while dialed.try_recv().is_ok() {}
        client.clone().try_lock("/a", Duration::from_millis(100)).await.unwrap_err();
        dialed.recv().await.unwrap()
    };
    assert_eq!(first_dialed().await, "paused");
    assert_eq!(first_dialed().await, "second");
    assert_eq!(first_dialed().await, "second", "a server that has answered stays first");
}
