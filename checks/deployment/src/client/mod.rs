//! The computer from which the cluster is used and operated.

mod filler;
mod operator;
mod writer;

use crate::io::{Io, Note, Order, Packet, Program};
use crate::setup::Setup;
use filler::Filler;
use operator::Operator;
use quorate_machine::NodeId;
use writer::Writer;

const LARGE_VALUE_BYTES: usize = 500_000;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Client {
    pub(crate) setup: Setup,
    /// By server.
    pub(crate) writers: Vec<Writer>,
    pub(crate) operator: Operator,
    filler: Filler,
    value_bytes: usize,
    seconds: u64,
    writes: u64,
}

impl Client {
    pub(crate) fn new(setup: Setup) -> Client {
        Client {
            setup,
            writers: setup.servers().map(Writer::new).collect(),
            operator: Operator::new(setup.founders),
            filler: Filler::default(),
            value_bytes: 0,
            seconds: 0,
            writes: 0,
        }
    }

    pub(crate) fn is_filling_or_deleting(&self) -> bool {
        self.filler.is_busy()
    }

    pub(crate) fn has_filled_or_deleted_since(&self, ms: u64) -> bool {
        self.filler.was_busy_since(ms)
    }

    fn begin_second(&mut self, io: &mut Io) {
        self.seconds += 1;
        io.notes.push(Note::Second { writes: self.writes });

        for writer in &mut self.writers {
            if self.seconds.is_multiple_of(2) {
                writer.write_key(self.value_bytes, io);
            } else {
                writer.write_znode(io);
            }
        }

        let server = self.operator.voters[io.random.below(self.operator.voters.len())];
        self.filler.send(server, io);
        self.operator.advance(server, io);
    }
}

impl Program for Client {
    fn receive(&mut self, from: NodeId, packet: Packet, io: &mut Io) {
        self.writers[usize::from(from.0)].receive(&packet, io);
        self.filler.receive(from, &packet, io);
        self.operator.receive(&packet, io);
    }

    fn obey(&mut self, order: Order, _: &mut Io) {
        match order {
            Order::Fill => self.filler = Filler::filling(),
            Order::DeleteFill => self.filler = Filler::deleting(),
            Order::LargeWrites(are_large) => self.value_bytes = if are_large { LARGE_VALUE_BYTES } else { 0 },
            Order::AddServer(node) | Order::RemoveServer(node) => self.operator.changes.push_back(node),
            other => unreachable!("the client cannot {other:?}"),
        }
    }

    fn advance(&mut self, io: &mut Io) -> u64 {
        if io.now >= self.seconds * 1_000 {
            self.begin_second(io);
        }
        self.writes += io.packets.len() as u64;
        self.seconds * 1_000
    }
}
