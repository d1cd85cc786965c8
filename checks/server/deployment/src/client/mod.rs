//! The computer from which the cluster is used and operated.

mod filler;
mod operator;
mod overwriter;
mod stock;
mod writer;

pub(crate) use overwriter::Overwriter;

use crate::io::{Io, Note, Order, Packet, Program};
use crate::setup::{Disks, LONG_SESSION_MS, SHORT_SESSION_MS, Setup};
use filler::Filler;
use operator::Operator;
use quorate_machine::NodeId;
use stock::StockClient;
use writer::Writer;

const LARGE_VALUE_BYTES: usize = 500_000;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Client {
    pub(crate) setup: Setup,
    /// By server.
    pub(crate) writers: Vec<Writer>,
    /// By server, if the disks are strained.
    pub(crate) overwriters: Vec<Overwriter>,
    pub(crate) stock: Vec<StockClient>,
    pub(crate) operator: Operator,
    filler: Filler,
    value_bytes: usize,
    seconds: u64,
    writes: u64,
}

impl Client {
    pub(crate) fn new(setup: Setup) -> Client {
        let strained = setup.servers().filter(|_| setup.disks == Disks::Strained);
        Client {
            setup,
            writers: setup.servers().map(Writer::new).collect(),
            overwriters: strained.map(Overwriter::new).collect(),
            stock: if setup.has_stock_clients { stock_clients(setup) } else { Vec::new() },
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

        for overwriter in &mut self.overwriters {
            overwriter.overwrite(io);
            overwriter.delete(io);
        }

        let server = self.operator.voters[io.random.below(self.operator.voters.len())];
        self.filler.send(server, io);
        self.operator.advance(server, io);
    }
}

/// One client with each timeout begins at each server.
fn stock_clients(setup: Setup) -> Vec<StockClient> {
    let mut servers: Vec<NodeId> = setup.servers().collect();
    let mut clients = Vec::new();
    for _ in setup.servers() {
        for timeout_ms in [SHORT_SESSION_MS, LONG_SESSION_MS] {
            let id = NodeId(0xf100 + clients.len() as u16);
            clients.push(StockClient::new(id, servers.clone(), timeout_ms));
        }
        servers.rotate_left(1);
    }
    clients
}

impl Program for Client {
    fn receive(&mut self, from: NodeId, packet: Packet, io: &mut Io) {
        self.writers[usize::from(from.0)].receive(&packet, io);
        if let Some(overwriter) = self.overwriters.get_mut(usize::from(from.0)) {
            overwriter.receive(&packet, io);
        }
        self.filler.receive(from, &packet, io);
        self.operator.receive(&packet, io);
        for client in &mut self.stock {
            client.receive(&packet, io);
        }
    }

    fn obey(&mut self, order: Order, io: &mut Io) {
        match order {
            Order::Fill => self.filler = Filler::filling(),
            Order::DeleteFill => self.filler = Filler::deleting(),
            Order::LargeWrites(are_large) => self.value_bytes = if are_large { LARGE_VALUE_BYTES } else { 0 },
            Order::Burst(count) => {
                for overwriter in &mut self.overwriters {
                    (0..count).for_each(|_| overwriter.overwrite(io));
                }
            }
            Order::AddServer(node) | Order::RemoveServer(node) => self.operator.changes.push_back(node),
            other => unreachable!("the client cannot {other:?}"),
        }
    }

    fn advance(&mut self, io: &mut Io) -> u64 {
        if io.now >= self.seconds * 1_000 {
            self.begin_second(io);
        }
        self.writes += io.packets.len() as u64;

        // These come after the count, because a ping is no write.
        self.stock.iter_mut().map(|client| client.advance(io)).fold(self.seconds * 1_000, u64::min)
    }
}
