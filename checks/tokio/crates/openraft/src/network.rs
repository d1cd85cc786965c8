//! openraft's RPCs, as calls between hosted nodes. They travel as JSON, because their types lack `Hash` and `Ord`.

use crate::storage::Types;
use openraft::errors::{RPCError, ReplicationClosed, StreamingError};
use openraft::network::{RPCOption, RaftNetworkFactory, v2::RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, StreamAppendError, VoteRequest, VoteResponse,
};
use openraft::type_config::alias::{SnapshotOf, VoteOf};
use quorate::machine::NodeId;
use quorate_tokio::{Io, Program};
use serde::{Deserialize, Serialize};
use serde_json::{from_str, to_string};

type Answer<T> = Result<T, RPCError<Types>>;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Rpc {
    Vote(String),
    Append(String),
}

pub struct Network<P: Program>(pub Io<P>);

pub struct Peer<P: Program> {
    io: Io<P>,
    id: NodeId,
}

impl<P: Program<Message = Rpc, Answer = String>> RaftNetworkFactory<Types> for Network<P> {
    type Network = Peer<P>;

    async fn new_client(&mut self, target: u16, (): &()) -> Peer<P> {
        Peer { io: self.0.clone(), id: NodeId(target) }
    }
}

impl<P: Program<Message = Rpc, Answer = String>> RaftNetworkV2<Types> for Peer<P> {
    type SnapshotData = ();

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Answer<AppendResult<Types>> {
        let json = self.io.call(self.id, Rpc::Append(to_string(&rpc).unwrap())).await;
        Ok(from_str::<Result<_, StreamAppendError<Types>>>(&json).unwrap().map_err(Into::into))
    }

    async fn vote(&mut self, rpc: VoteRequest<Types>, _: RPCOption) -> Answer<VoteResponse<Types>> {
        Ok(from_str(&self.io.call(self.id, Rpc::Vote(to_string(&rpc).unwrap())).await).unwrap())
    }

    async fn full_snapshot(
        &mut self,
        _: VoteOf<Types>,
        _: SnapshotOf<Types, ()>,
        _: impl Future<Output = ReplicationClosed>,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        unreachable!("no log is purged")
    }
}
