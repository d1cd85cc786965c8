//! The program of a node.

use crate::network::{Network, Rpc};
use crate::storage::{Defect, Disk, Notice, Store, Types, Write};
use openraft::{Config, Raft, ServerState, async_runtime::WatchReceiver, raft::StreamAppendError};
use quorate_tokio::{Io, Program, Responder};
use serde_json::{from_str, to_string};
use std::sync::Arc;
use std::time::Duration;

type Handle = Raft<Types, Store<Node>>;

#[derive(Clone, Debug)]
pub struct Node(pub Option<Defect>);

impl Program for Node {
    type Message = Rpc;
    type Answer = String;
    type Write = Write;
    type Durable = Disk;
    type Request = u8;
    /// The value, if it is committed.
    type Response = Option<u8>;
    type Notice = Notice;

    /// One election timeout, and one RPC timeout, which is the heartbeat interval. A leader's lease needs another tick.
    const TICK: Duration = Duration::from_secs(12);

    fn persist(disk: &mut Disk, write: &Write) {
        disk.apply(write);
    }

    async fn main(self, io: Io<Self>, disk: Disk) {
        let config = Config {
            election_timeout_min: 10_000,
            election_timeout_max: 11_000,
            heartbeat_interval: 7_000,
            enable_heartbeat: false,
            ..Config::default()
        };
        let store = Store { io: io.clone(), defect: self.0, cache: Arc::new(disk.into()) };
        let raft =
            Raft::new(io.id().0, config.into(), Network(io.clone()), store.clone(), store).await.unwrap();
        tokio::spawn(announce_terms(raft.clone(), io.clone()));

        loop {
            let raft = raft.clone();
            tokio::select! {
                (_, rpc, caller) = io.next_call() => tokio::spawn(serve(raft, rpc, caller)),
                (value, client) = io.next_request() => tokio::spawn(async move {
                    client.send(raft.client_write(value).await.is_ok().then_some(value));
                }),
            };
        }
    }
}

async fn serve(raft: Handle, rpc: Rpc, caller: Responder<String>) {
    let answer = match rpc {
        Rpc::Vote(json) => to_string(&raft.vote(from_str(&json).unwrap()).await.unwrap()),
        Rpc::Append(json) => {
            let result = raft.append_entries(from_str(&json).unwrap()).await.unwrap();
            to_string(&result.map_err(StreamAppendError::from))
        }
    };
    caller.send(answer.unwrap());
}

async fn announce_terms(raft: Handle, io: Io<Node>) {
    let mut watch = raft.server_metrics();
    loop {
        let metrics = watch.borrow_watched().clone();
        if metrics.state == ServerState::Leader {
            io.publish(Notice::Leads { term: metrics.vote.leader_id.term });
        }
        watch.changed().await.expect("expected openraft to keep running");
    }
}
