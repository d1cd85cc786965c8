//! A TCP proxy on loopback for each ordered pair of servers. A server sends messages only on connections that it dialed, so cutting one
//! proxy is a one-way partition.

use quorate_server_fixtures::cluster::{Cluster, wait_until};
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Cut {
    /// Nothing passes, not even the end of a connection. As with TCP, the bytes arrive late once the cut is healed.
    BlackHole,
    /// Every connection is reset, and loses the bytes in flight.
    Reset,
}

/// Dropping it ends the proxies.
pub(super) struct Network {
    links: Vec<Link>,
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
    pub(super) fn interpose(cluster: &Cluster) -> Network {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build().unwrap();
        let (mut links, mut proxies) = (Vec::new(), Vec::new());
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
                };
                proxies.push(runtime.spawn(route.accept(listener)));
                links.push(link);
            }
            server.write("quorated.toml", config);
        }
        std::thread::spawn(move || proxies.into_iter().for_each(|proxy| runtime.block_on(proxy).unwrap()));
        Network { links }
    }

    /// Cuts the links that `selects` names by sender and receiver, and waits until that has affected a connection on each.
    pub(super) fn cut(&self, cut: Cut, selects: impl Fn(usize, usize) -> bool) {
        let links = self.links.iter().filter(|link| selects(link.from, link.to));
        let before: Vec<(&Link, u64)> = links.map(|link| (link, link.hits.load(SeqCst))).collect();
        before.iter().for_each(|(link, _)| _ = link.cut.send_replace(Some(cut)));
        wait_until("the cut to take effect", || {
            before.iter().all(|(link, hits)| link.hits.load(SeqCst) > *hits)
        });
    }

    pub(super) fn heal(&self) {
        self.links.iter().for_each(|link| _ = link.cut.send_replace(None));
    }
}

/// The proxy's side of a [`Link`].
#[derive(Clone)]
struct Route {
    target: SocketAddr,
    cut: watch::Receiver<Option<Cut>>,
    hits: Arc<AtomicU64>,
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
        let mut copy = pin!(async move {
            let mut peer = TcpStream::connect(target).await?;
            for stream in [&dialer, &peer] {
                stream.set_nodelay(true)?;
                // Dropping the stream then sends a reset.
                stream.set_zero_linger()?;
            }
            tokio::io::copy_bidirectional(&mut dialer, &mut peer).await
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
                ended = &mut copy, if cut.is_none() => return ended.map(drop),
            }
        }
    }
}
