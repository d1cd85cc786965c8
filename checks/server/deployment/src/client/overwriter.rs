//! Overwrites large values at one server, steadily and in bursts, and sends a delete behind them.

use crate::io::{Http, Io, Packet, Socket};
use crate::setup::SMALL_VOLUME_BYTES;
use quorate_core::catalog::{Entry, Operation, Refusal};
use quorate_core::node::{CatalogReply, CatalogRequest, Consistency, DiskSpace};
use quorate_machine::NodeId;
use std::collections::{BTreeMap, BTreeSet};

/// A value takes the same share of a small volume as one of 1 MiB takes of the smallest supported volume.
const VALUE_BYTES: u64 = SMALL_VOLUME_BYTES / 64;
/// With the other clients' data, this many values come close to the limit of a small volume.
const KEYS: usize = 11;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Overwriter {
    server: NodeId,
    /// The unanswered requests. An overwrite has a random number, which it stores in the key's flags.
    requests: BTreeMap<Socket, Option<u64>>,
    /// The numbers of the overwrites that were refused.
    pub(crate) refused: BTreeSet<u64>,
    pub(crate) refused_at: Option<u64>,
    /// When an overwrite was last acknowledged or refused.
    pub(crate) answered_at: u64,
    pub(crate) deleted_at: u64,
}

impl Overwriter {
    pub(crate) const PREFIX: &str = "large/";

    pub(super) fn new(server: NodeId) -> Overwriter {
        Overwriter {
            server,
            requests: BTreeMap::new(),
            refused: BTreeSet::new(),
            refused_at: None,
            answered_at: 0,
            deleted_at: 0,
        }
    }

    pub(super) fn overwrite(&mut self, io: &mut Io) {
        let key = format!("{}{}", Overwriter::PREFIX, io.random.below(KEYS));
        let number = io.random.bits();
        let mut entry = Entry::new(&key, &[0; VALUE_BYTES as usize]);
        entry.flags = number;
        self.send(Operation::put(entry), Some(number), io);
    }

    /// The delete frees nothing, so that a full disk stays full.
    pub(super) fn delete(&mut self, io: &mut Io) {
        self.send(Operation::DeleteTree("missing/".into()), None, io);
    }

    fn send(&mut self, operation: Operation, number: Option<u64>, io: &mut Io) {
        let request = CatalogRequest::Execute(vec![operation].into(), Consistency::Default);
        self.requests.insert(io.request(self.server, Http::Call(request)), number);
    }

    pub(super) fn receive(&mut self, packet: &Packet, io: &Io) {
        let (Packet::Response(socket, _) | Packet::Reset(socket)) = packet else { return };
        let Some(request) = self.requests.remove(socket) else { return };
        let Packet::Response(_, Some(CatalogReply::Executed(outcome))) = packet else { return };

        match (request, outcome) {
            (Some(_), Ok(_)) => self.answered_at = io.now,
            (Some(number), Err(refusals)) => {
                self.answered_at = io.now;
                self.refused.insert(number);

                // The first write of a key adds data, which even a volume that nobody has filled takes only up to its limit.
                let limit = DiskSpace::new(0, SMALL_VOLUME_BYTES).limit();
                if refusals[..] != [(0, Refusal::Quota(limit))] {
                    self.refused_at = Some(io.now);
                }
            }
            (None, Ok(_)) => self.deleted_at = io.now,
            (None, Err(_)) => {}
        }
    }
}
