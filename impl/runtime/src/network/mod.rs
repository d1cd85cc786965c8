//! Carries messages between peers. A message may be lost or reordered.
//!
//! Each node dials every peer, and sends its messages on that connection. The peer sends back only keepalives. Without
//! them, a connection could stay in TCP's backoff for minutes after a partition.
//!
//! A peer reads only the newest connection of each id, since a node that has restarted cannot close its earlier one. If
//! two processes have one id, they therefore displace each other. The peer tells them, and they back off.

mod endpoint;
mod frame;
mod inbound;
mod outbound;

pub(crate) use endpoint::Endpoint;
pub(crate) use outbound::Link;

use inbound::Delivery;
use quorate_machine::{NodeId, Plain};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio::task::JoinSet;

const KEEPALIVE: Duration = Duration::from_secs(1);

/// The last byte on a connection that a newer one has replaced.
const DISPLACED: u8 = 1;

/// The longest wait for a handshake or a keepalive.
const SILENCE_LIMIT: Duration = Duration::from_secs(5);

/// No socket is read while this many deliveries wait for the machine.
const MAX_DELIVERIES: usize = 8;

pub(crate) struct Network<T> {
    links: BTreeMap<NodeId, Arc<Link>>,
    inbox: mpsc::Receiver<Delivery<T>>,
    tasks: JoinSet<()>,
}

impl<T: Plain> Network<T> {
    pub(crate) fn start(endpoint: Endpoint, listener: Option<TcpListener>) -> Network<T> {
        let endpoint = Arc::new(endpoint);
        let (sender, inbox) = mpsc::channel(MAX_DELIVERIES);
        let mut tasks = JoinSet::new();
        if let Some(listener) = listener {
            tasks.spawn(inbound::serve(listener, Arc::clone(&endpoint), sender));
        }

        let mut links = BTreeMap::new();
        let members = (0..endpoint.members.len() as u16).map(NodeId);
        for peer in members.filter(|member| *member != endpoint.id) {
            let link = Arc::new(Link::new(Arc::clone(&endpoint), peer));
            tasks.spawn(Arc::clone(&link).run());
            links.insert(peer, link);
        }
        Network { links, inbox, tasks }
    }

    pub(crate) fn links(&self) -> Vec<Arc<Link>> {
        self.links.values().cloned().collect()
    }

    pub(crate) fn send(&self, to: NodeId, message: &T) {
        match self.links.get(&to) {
            Some(link) => link.push(message),
            None => tracing::error!("dropping a message to node {to}, which is not a member"),
        }
    }

    pub(crate) fn poll_receive(&mut self, context: &mut Context<'_>) -> Poll<Vec<Delivery<T>>> {
        let mut deliveries = Vec::new();
        match self.inbox.poll_recv_many(context, &mut deliveries, MAX_DELIVERIES) {
            // The inbox of a single node is closed.
            Poll::Ready(0) | Poll::Pending => Poll::Pending,
            Poll::Ready(_) => Poll::Ready(deliveries),
        }
    }

    /// Returns once the port is free.
    pub(crate) async fn close(mut self) {
        self.tasks.shutdown().await;
    }
}
