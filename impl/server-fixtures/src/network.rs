//! A TCP proxy on loopback for each ordered pair of servers. A server sends messages only on connections that it dialed, so cutting one
//! proxy is a one-way partition.

use crate::cluster::{Cluster, wait_until};
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::time::MissedTickBehavior;

/// A connection with a limited rate gets its bytes in this many portions a second.
const PORTIONS: u32 = 100;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Cut {
    /// Nothing passes, not even the end of a connection. As with TCP, the bytes arrive late once the cut is healed.
    BlackHole,
    /// Every connection is reset, and loses the bytes in flight.
    Reset,
}

/// Dropping it ends the proxies.
pub struct Network {
    links: Vec<Link>,
    /// The bytes per second of each new connection; 0 for no limit.
    rate: Arc<AtomicU64>,
}

struct Link {
    from: usize,
    to: usize,
    cut: watch::Sender<Option<Cut>>,
    /// The number of times that a connection has met a cut.
    hits: Arc<AtomicU64>,
}

impl Network {
    /// Rewrites the configuration of each server, so that it dials its peers through proxies.
    pub fn interpose(cluster: &Cluster) -> Network {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let mut links = Vec::new();
        let mut proxies = Vec::new();
        let rate = Arc::default();

        for (from, server) in cluster.servers.iter().enumerate() {
            let mut config = std::fs::read_to_string(server.dir().join("quorated.toml")).unwrap();
            for (to, peer) in cluster.servers.iter().enumerate().filter(|(to, _)| *to != from) {
                let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
                let [direct, proxied] =
                    [peer.peer_addr(), listener.local_addr().unwrap()].map(|it| format!("\"{it}\""));
                config = config.replace(&direct, &proxied);
                let link = Link { from, to, cut: watch::Sender::new(None), hits: Arc::default() };
                let route = Route {
                    target: peer.peer_addr(),
                    cut: link.cut.subscribe(),
                    hits: Arc::clone(&link.hits),
                    rate: Arc::clone(&rate),
                };
                proxies.push(runtime.spawn(route.accept(listener)));
                links.push(link);
            }
            server.write("quorated.toml", config);
        }
        std::thread::spawn(move || proxies.into_iter().for_each(|proxy| runtime.block_on(proxy).unwrap()));
        Network { links, rate }
    }

    /// Cuts the links that `selects` names by sender and receiver, and waits until that has affected a connection on each.
    pub fn cut(&self, cut: Cut, selects: impl Fn(usize, usize) -> bool) {
        let links = self.links.iter().filter(|link| selects(link.from, link.to));
        let before: Vec<(&Link, u64)> = links.map(|link| (link, link.hits.load(SeqCst))).collect();
        before.iter().for_each(|(link, _)| _ = link.cut.send_replace(Some(cut)));
        wait_until("the cut to take effect", || {
            before.iter().all(|(link, hits)| link.hits.load(SeqCst) > *hits)
        });
    }

    /// Limits each connection that is opened from here on.
    pub fn limit_rate(&self, bytes_per_second: u64) {
        self.rate.store(bytes_per_second, SeqCst);
    }

    pub fn heal(&self) {
        self.links.iter().for_each(|link| _ = link.cut.send_replace(None));
    }
}

/// The proxy's side of a [`Link`].
#[derive(Clone)]
struct Route {
    target: SocketAddr,
    cut: watch::Receiver<Option<Cut>>,
    hits: Arc<AtomicU64>,
    rate: Arc<AtomicU64>,
}

impl Route {
    async fn accept(mut self, listener: TcpListener) {
        loop {
            tokio::select! {
                accepted = listener.accept() => drop(tokio::spawn(self.clone().relay(accepted.unwrap().0))),
                changed = self.cut.changed() => if changed.is_err() { return },
            }
        }
    }

    async fn relay(mut self, mut dialer: TcpStream) -> std::io::Result<()> {
        let target = self.target;
        let rate = self.rate.load(SeqCst);
        let mut copy = pin!(async move {
            let mut peer = TcpStream::connect(target).await?;
            for stream in [&dialer, &peer] {
                stream.set_nodelay(true)?;
                // Dropping the stream then sends a reset.
                stream.set_zero_linger()?;
            }
            match rate {
                0 => tokio::io::copy_bidirectional(&mut dialer, &mut peer).await.map(drop),
                _ => copy_slowly(dialer, peer, rate).await,
            }
        });
        loop {
            let cut = *self.cut.borrow_and_update();
            self.hits.fetch_add(cut.is_some().into(), SeqCst);
            if cut == Some(Cut::Reset) {
                return Ok(());
            }
            tokio::select! {
                biased;
                changed = self.cut.changed() => changed.map_err(std::io::Error::other)?,
                ended = &mut copy, if cut.is_none() => return ended,
            }
        }
    }
}

/// Copies in both directions, and limits that from the dialer.
async fn copy_slowly(
    mut dialer: TcpStream,
    mut peer: TcpStream,
    bytes_per_second: u64,
) -> std::io::Result<()> {
    let (mut from_dialer, mut to_dialer) = dialer.split();
    let (mut from_peer, mut to_peer) = peer.split();

    let forward = async {
        let mut portion = vec![0; (bytes_per_second / u64::from(PORTIONS)) as usize];
        let mut pace = tokio::time::interval(Duration::from_secs(1) / PORTIONS);
        pace.set_missed_tick_behavior(MissedTickBehavior::Skip);

        loop {
            pace.tick().await;
            match from_dialer.read(&mut portion).await? {
                0 => return Ok(()),
                count => to_peer.write_all(&portion[..count]).await?,
            }
        }
    };

    tokio::select! {
        ended = forward => ended,
        ended = tokio::io::copy(&mut from_peer, &mut to_dialer) => ended.map(drop),
    }
}
