//! Fills the small quota with ever smaller keys, and deletes them again.

use crate::io::{Http, Io, Packet, Socket};
use crate::setup::QUOTA_BYTES;
use quorate_core::catalog::{Entry, Operation};
use quorate_core::node::timed::QUORUM_TIMEOUT_MS;
use quorate_core::node::{CatalogReply, CatalogRequest, Consistency};
use quorate_machine::NodeId;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Filler {
    /// The size of the next write in bytes, or 0 if no write is pending.
    bytes: u64,
    must_delete: bool,
    socket: Option<Socket>,
    repeats_at: u64,
    /// When the last request was answered.
    answered_at: Option<u64>,
}

impl Filler {
    pub(super) fn filling() -> Filler {
        Filler { bytes: QUOTA_BYTES / 2, ..Filler::default() }
    }

    pub(super) fn deleting() -> Filler {
        Filler { must_delete: true, ..Filler::default() }
    }

    pub(super) fn is_busy(&self) -> bool {
        self.must_delete || self.bytes > 0
    }

    pub(super) fn was_busy_since(&self, ms: u64) -> bool {
        self.is_busy() || self.answered_at.is_some_and(|answered_at| answered_at > ms)
    }

    /// Sends the next request, or repeats the last once it has timed out.
    pub(super) fn send(&mut self, server: NodeId, io: &mut Io) {
        let operation = match self.bytes {
            _ if io.now < self.repeats_at => return,
            0 if self.must_delete => Operation::DeleteTree("fill/".into()),
            0 => return,
            bytes => Operation::put(Entry::new(&format!("fill/{bytes}"), &vec![0; bytes as usize])),
        };
        let request = CatalogRequest::Execute(vec![operation].into(), Consistency::Default);
        self.repeats_at = io.now + QUORUM_TIMEOUT_MS;
        self.socket = Some(io.request(server, Http::Call(request)));
    }

    pub(super) fn receive(&mut self, from: NodeId, packet: &Packet, io: &mut Io) {
        if matches!(packet, Packet::Response(socket, Some(CatalogReply::Executed(_))) if self.socket == Some(*socket))
        {
            self.bytes /= 2;
            self.repeats_at = 0;
            self.answered_at = Some(io.now);
            self.must_delete = false;
            self.send(from, io);
        }
    }
}
