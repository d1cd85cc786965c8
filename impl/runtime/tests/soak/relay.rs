// A relay at a member's address, which measures, slows or redirects the connections to that member.

use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Notify;
use tokio::time::sleep;

pub(super) struct Relay {
    target: Mutex<String>,
    redirected: Notify,
    /// The time that each byte takes on a connection.
    byte_time: Duration,
    bytes: AtomicUsize,
    connections: AtomicUsize,
}

impl Relay {
    pub(super) async fn start(address: String, target: String, byte_time: Duration) -> Arc<Relay> {
        let listener = TcpListener::bind(address).await.unwrap();
        let relay = Arc::new(Relay {
            target: target.into(),
            redirected: Notify::new(),
            byte_time,
            bytes: 0.into(),
            connections: 0.into(),
        });
        let shared = Arc::clone(&relay);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(Arc::clone(&shared).carry(stream));
            }
        });
        relay
    }

    /// Also closes the open connections.
    pub(super) fn redirect(&self, target: String) {
        *self.target.lock().unwrap() = target;
        self.redirected.notify_waiters();
    }

    /// The bytes that have passed towards the member since the last call.
    pub(super) fn take_bytes(&self) -> usize {
        self.bytes.swap(0, Relaxed)
    }

    /// The connections that were opened since the last call.
    pub(super) fn take_connections(&self) -> usize {
        self.connections.swap(0, Relaxed)
    }

    async fn carry(self: Arc<Self>, mut dialer: TcpStream) -> std::io::Result<()> {
        self.connections.fetch_add(1, Relaxed);
        let redirected = self.redirected.notified();
        let target = self.target.lock().unwrap().clone();
        let mut member = TcpStream::connect(target).await?;
        let (mut from_dialer, mut to_dialer) = dialer.split();
        let (mut from_member, mut to_member) = member.split();

        let forth = async {
            let mut buffer = vec![0; 64 << 10];
            while let count @ 1.. = from_dialer.read(&mut buffer).await? {
                if !self.byte_time.is_zero() {
                    sleep(self.byte_time * count as u32).await;
                }
                self.bytes.fetch_add(count, Relaxed);
                to_member.write_all(&buffer[..count]).await?;
            }
            Ok(())
        };
        tokio::select! {
            biased;
            () = redirected => Ok(()),
            result = forth => result,
            result = tokio::io::copy(&mut from_member, &mut to_dialer) => result.map(drop),
        }
    }
}
