//! Overwrites large values at one server, steadily and in bursts, and sends a delete behind them.

use crate::io::{Http, Io, Packet, Socket};
use crate::setup::SMALL_VOLUME_BYTES;
use quorate_core::catalog::{Entry, Operation, Refusal};
use quorate_core::node::{CatalogReply, CatalogRequest, Consistency, DiskSpace};
use quorate_machine::NodeId;
use std::collections::{BTreeMap, BTreeSet};

/// With the other clients' data, this many values come close to the limit of a small volume.
const KEYS: usize = 11;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Overwrite {
    key: usize,
    /// A random number, which is stored in the key's flags.
    number: u64,
    /// Whether no earlier write of this client to the key was acknowledged, so that this one may add data.
    may_be_first: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Overwriter {
    server: NodeId,
    /// The unanswered requests; `None` stands for a delete.
    requests: BTreeMap<Socket, Option<Overwrite>>,
    /// The keys of the acknowledged overwrites.
    written: BTreeSet<usize>,
    /// The numbers of the overwrites that were refused.
    pub(crate) refused: BTreeSet<u64>,
    pub(crate) refused_at: Option<u64>,
    /// When an overwrite was last acknowledged or refused.
    pub(crate) answered_at: u64,
    pub(crate) deleted_at: u64,
}

impl Overwriter {
    pub(crate) const PREFIX: &str = "large/";
    /// A value takes the same share of a small volume as one of 1 MiB takes of the smallest supported volume.
    pub(crate) const VALUE_BYTES: u64 = SMALL_VOLUME_BYTES / 64;

    pub(super) fn new(server: NodeId) -> Overwriter {
        Overwriter {
            server,
            requests: BTreeMap::new(),
            written: BTreeSet::new(),
            refused: BTreeSet::new(),
            refused_at: None,
            answered_at: 0,
            deleted_at: 0,
        }
    }

    pub(super) fn overwrite(&mut self, io: &mut Io) {
        let key = io.random.below(KEYS);
        let number = io.random.bits();
        let overwrite = Overwrite { key, number, may_be_first: !self.written.contains(&key) };

        let value = [0; Overwriter::VALUE_BYTES as usize];
        let mut entry = Entry::new(&format!("{}{key}", Overwriter::PREFIX), &value);
        entry.flags = number;
        self.send(Operation::put(entry), Some(overwrite), io);
    }

    /// The delete frees nothing, so that a full disk stays full.
    pub(super) fn delete(&mut self, io: &mut Io) {
        self.send(Operation::DeleteTree("missing/".into()), None, io);
    }

    fn send(&mut self, operation: Operation, overwrite: Option<Overwrite>, io: &mut Io) {
        let request = CatalogRequest::Execute(vec![operation].into(), Consistency::Default);
        self.requests.insert(io.request(self.server, Http::Call(request)), overwrite);
    }

    pub(super) fn receive(&mut self, packet: &Packet, io: &Io) {
        let (Packet::Response(socket, _) | Packet::Reset(socket)) = packet else { return };
        let Some(request) = self.requests.remove(socket) else { return };
        let Packet::Response(_, Some(CatalogReply::Executed(outcome))) = packet else { return };

        match (request, outcome) {
            (Some(Overwrite { key, .. }), Ok(_)) => {
                self.answered_at = io.now;
                self.written.insert(key);
            }
            (Some(Overwrite { number, may_be_first, .. }), Err(refusals)) => {
                self.answered_at = io.now;
                self.refused.insert(number);

                // The first write of a key adds data, which even a volume that nobody has filled takes only up to its limit.
                let limit = DiskSpace::new(0, SMALL_VOLUME_BYTES).limit();
                let is_at_limit = may_be_first && refusals[..] == [(0, Refusal::Quota(limit))];
                if !is_at_limit {
                    self.refused_at = Some(io.now);
                }
            }
            (None, Ok(_)) => self.deleted_at = io.now,
            (None, Err(_)) => {}
        }
    }
}
