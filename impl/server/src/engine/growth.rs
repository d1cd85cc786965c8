//! Estimates how much a connection's pending writes enlarge the replies to the reads behind them.
//!
//! The node weighs a read in its present state, but answers it after those writes.

use super::replies::SMALL_BYTES;
use quorate_core::node::{ClientRequest, Message, Node, Read};
use quorate_machine::{Connection, Weigh};
use std::collections::BTreeMap;

/// The growth that a connection's reads may risk without waiting. Most of them read other nodes than the written ones.
const ALLOWANCE_BYTES: u64 = 1 << 20;

#[derive(Default)]
pub(super) struct Growth {
    pipelines: BTreeMap<Connection, Pipeline>,
}

/// The requests that the node has got since it last owed the connection no reply.
#[derive(Default)]
struct Pipeline {
    largest_write: u64,
    risked_bytes: u64,
}

impl Pipeline {
    /// The growth of the reply if the largest write is what the request reads; 0 if that is small.
    fn risk(&self, request: &ClientRequest) -> u64 {
        let reads = match request {
            ClientRequest::Read { read, .. } if *read != Read::Exists => 1,
            ClientRequest::MultiRead(reads) => reads.len() as u64,
            _ => 0,
        };

        let bytes = reads * self.largest_write;
        if bytes > SMALL_BYTES { bytes } else { 0 }
    }

    fn add(&mut self, request: &ClientRequest) {
        self.risked_bytes += self.risk(request);
        self.largest_write = self.largest_write.max(written_bytes(request));
    }

    fn excess(&self, request: &ClientRequest) -> u64 {
        let bytes = self.risk(request);
        if self.risked_bytes + bytes > ALLOWANCE_BYTES { bytes } else { 0 }
    }
}

fn written_bytes(request: &ClientRequest) -> u64 {
    match request {
        ClientRequest::Write(operation) => operation.weight(),
        ClientRequest::Multi(operations) => operations.iter().map(Weigh::weight).sum(),
        _ => 0,
    }
}

impl Growth {
    /// Records a message that the node is about to get.
    pub(super) fn record(&mut self, message: &Message, node: &Node) {
        let Message::Call { on, request, .. } = message else { return };

        if let Some(pipeline) = self.pipelines.get_mut(on) {
            if !node.would_queue_read(*on) {
                *pipeline = Pipeline::default();
            }
            pipeline.add(request);
        } else if written_bytes(request) > 0 {
            self.pipelines.entry(*on).or_default().add(request);
        }
    }

    /// The bytes to add to a read's weight. It is 0 within the allowance, and once the writes have executed.
    pub(super) fn excess(&self, connection: Connection, request: &ClientRequest, node: &Node) -> u64 {
        let bytes = self.pipelines.get(&connection).map_or(0, |pipeline| pipeline.excess(request));
        if bytes > 0 && node.would_queue_read(connection) { bytes } else { 0 }
    }

    /// Forgets the connections that are idle or closed.
    pub(super) fn prune(&mut self, node: &Node) {
        self.pipelines.retain(|connection, _| node.would_queue_read(*connection));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_core::node::Operation;

    /// How many of 10,000 pairs of a write and a read pass before a read must wait.
    fn pairs_without_waiting(value_bytes: usize) -> usize {
        let write =
            ClientRequest::Write(Operation::set("/a".into(), Some(vec![0_u8; value_bytes].into()), None));
        let read = ClientRequest::Read { read: Read::Data, path: "/b".into(), watch: false };

        let mut pipeline = Pipeline::default();
        for pairs in 0..10_000 {
            pipeline.add(&write);
            if pipeline.excess(&read) > 0 {
                return pairs;
            }
            pipeline.add(&read);
        }
        10_000
    }

    #[test]
    fn only_large_writes_interrupt_a_mixed_pipeline() {
        assert_eq!([100, 16_000, 100_000, 1_000_000].map(pairs_without_waiting), [10_000, 10_000, 10, 1]);
    }
}
