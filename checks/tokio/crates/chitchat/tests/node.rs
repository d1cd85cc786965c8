//! A node of chitchat, with its own server task, timers and wire format. Only the socket is ours.

use async_trait::async_trait;
use chitchat::transport::{Socket, Transport};
use chitchat::{
    ChitchatConfig, ChitchatId, ChitchatMessage, Deserializable, FailureDetectorConfig, NodeState,
    Serializable, spawn_chitchat,
};
use quorate::prelude::*;
use quorate_tokio::{Io, Program};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use tokio::sync::Notify;

/// The node that changes its keys. It is also the seed of the others.
pub(crate) const OWNER: NodeId = NodeId(0);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Change {
    Set(char, u8),
    Delete(char),
}

/// What a node knows of the owner's latest generation.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct Replica {
    pub(crate) generation: u64,
    pub(crate) version: u64,
    /// The version up to which tombstones are gone.
    pub(crate) collected: u64,
    pub(crate) keys: BTreeMap<String, String>,
}

impl Replica {
    fn of(state: &NodeState) -> Replica {
        Replica {
            generation: state.chitchat_id().generation_id,
            version: state.max_version(),
            collected: state.last_gc_version(),
            keys: state.key_values().map(|(key, value)| (key.to_owned(), value.to_owned())).collect(),
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Node {
    /// A planted defect: chitchat requires a new generation after each restart.
    pub(crate) reuses_generation: bool,
}

impl Program for Node {
    type Message = Vec<u8>;
    type Answer = ();
    type Write = u64;
    type Durable = u64;
    type Request = Change;
    type Response = ();
    type Notice = Replica;

    fn persist(generation: &mut u64, write: &u64) {
        *generation = *write;
    }

    async fn main(self, io: Io<Self>, generation: u64) {
        if !self.reuses_generation {
            io.write(generation + 1);
            io.sync().await;
        }

        let socket = Datagrams { io: io.clone(), idle: Arc::default() };
        let server = spawn_chitchat(config(io.id(), generation), Vec::new(), &socket).await.unwrap();
        let chitchat = server.chitchat();

        loop {
            tokio::select! {
                () = socket.idle.notified() => {}
                (change, _) = io.next_request() => match change {
                    Change::Set(key, value) => chitchat.lock().await.self_node_state().set(key, value),
                    Change::Delete(key) => chitchat.lock().await.self_node_state().delete(&key.to_string()),
                },
            }

            let chitchat = chitchat.lock().await;
            if let Some((_, state)) =
                chitchat.node_states().iter().rfind(|(id, _)| id.gossip_advertise_addr == address(OWNER))
            {
                io.publish(Replica::of(state));
            }
        }
    }
}

/// Each tick starts a round of gossip, and collects all tombstones.
fn config(id: NodeId, generation: u64) -> ChitchatConfig {
    ChitchatConfig {
        chitchat_id: ChitchatId::new(id.to_string(), generation, address(id)),
        cluster_id: "cluster".to_owned(),
        gossip_interval: Node::TICK,
        listen_addr: address(id),
        seed_nodes: vec![address(OWNER).to_string()],
        failure_detector_config: FailureDetectorConfig::default(),
        marked_for_deletion_grace_period: Node::TICK / 2,
        catchup_callback: None,
        extra_liveness_predicate: None,
    }
}

/// Only a name: nothing listens there.
fn address(id: NodeId) -> SocketAddr {
    (Ipv4Addr::LOCALHOST, id.0).into()
}

#[derive(Clone)]
struct Datagrams {
    io: Io<Node>,
    /// Signalled whenever the server task has finished its work, and waits again.
    idle: Arc<Notify>,
}

#[async_trait]
impl Transport for Datagrams {
    async fn open(&self, _: SocketAddr) -> anyhow::Result<Box<dyn Socket>> {
        Ok(Box::new(self.clone()))
    }
}

#[async_trait]
impl Socket for Datagrams {
    async fn send(&mut self, to: SocketAddr, message: ChitchatMessage) -> anyhow::Result<()> {
        self.io.send(NodeId(to.port()), message.serialize_to_vec());
        Ok(())
    }

    async fn recv(&mut self) -> anyhow::Result<(SocketAddr, ChitchatMessage)> {
        self.idle.notify_one();

        let (from, bytes) = self.io.next_message().await;
        let message = ChitchatMessage::deserialize(&mut &bytes[..]).expect("expected a valid packet");
        Ok((address(from), message))
    }
}
