//! The messages of the reference simulator: datagrams, FIFO links, and the connections from node 1 to node 0.

use super::case::{CLOSED, Net, connection_of, on_connection};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) struct Packet {
    pub(super) from: usize,
    pub(super) to: usize,
    pub(super) message: u8,
}

impl Packet {
    pub(super) fn link(self) -> (usize, usize) {
        (self.from, self.to)
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Connection {
    pub(super) is_cut: bool,
    /// What nodes 0 and 1 have yet to read; `None` once they have stopped reading.
    pub(super) unread: [Option<VecDeque<u8>>; 2],
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Network {
    /// The datagrams in flight. On a FIFO link, each has the number of its sender's crashes since it was sent.
    packets: Vec<(Packet, u8)>,
    /// The FIFO links on which nothing has arrived since a cut, or since a crash of the receiver.
    pub(super) broken_links: BTreeSet<(usize, usize)>,
    pub(super) failed_links: BTreeSet<(usize, usize)>,
    /// One bit for each node that is apart from node 0.
    pub(super) partition: usize,
    pub(super) connections: BTreeMap<u8, Connection>,
}

impl Network {
    pub(super) fn is_blocked(&self, Packet { from, to, .. }: Packet) -> bool {
        (self.partition >> from) & 1 != (self.partition >> to) & 1 || self.failed_links.contains(&(from, to))
    }

    /// The datagrams that may come next.
    pub(super) fn heads(&self, net: Net) -> Vec<Packet> {
        let mut packets: Vec<Packet> = self.packets.iter().map(|(packet, _)| *packet).collect();
        packets.dedup_by(|later, first| later == first || (net == Net::Fifo && later.link() == first.link()));
        packets
    }

    pub(super) fn remove(&mut self, packet: Packet) {
        let Some(number) = connection_of(packet.message) else {
            let index = self.packets.iter().position(|(other, _)| *other == packet).unwrap();
            self.packets.remove(index);
            return;
        };

        let unread = &mut self.connections.get_mut(&number).unwrap().unread[packet.to];
        if unread.as_mut().unwrap().pop_front() == Some(on_connection(CLOSED, number)) {
            *unread = None;
        }
    }

    /// Loses `packet`, and all that followed it until its sender crashed. Returns their number; `None` without a crash.
    pub(super) fn lose_suffix(&mut self, packet: Packet) -> Option<usize> {
        let (_, age) = *self.packets.iter().find(|(other, age)| *other == packet && *age > 0)?;
        let lost = self.packets.extract_if(.., |(other, own)| other.link() == packet.link() && *own == age);
        Some(lost.count())
    }

    pub(super) fn send(&mut self, net: Net, packet: Packet, is_receiver_up: bool) {
        if let Some(number) = connection_of(packet.message) {
            if packet.from == 1 && self.connections.keys().all(|earlier| *earlier < number) {
                self.open(number, is_receiver_up);
            }
            return self.write(number, packet);
        }

        self.packets.push((packet, 0));
        match net {
            Net::Fifo => self.packets.sort_by_key(|(packet, _)| packet.link()),
            Net::Lossy => self.packets.sort_unstable(),
            Net::Monotone => {
                self.packets.sort_unstable();
                self.packets.dedup();
            }
        }
    }

    /// A client that opens a connection closes its earlier ones. A server that is down refuses it.
    fn open(&mut self, number: u8, is_server_up: bool) {
        for earlier in 0..number {
            self.write(earlier, Packet { from: 1, to: 0, message: on_connection(CLOSED, earlier) });
        }
        let unread = [is_server_up.then(VecDeque::new), Some(VecDeque::new())];
        self.connections.insert(number, Connection { is_cut: !is_server_up, unread });
    }

    fn write(&mut self, number: u8, Packet { from, to, message }: Packet) {
        let Some(Connection { is_cut, unread }) = self.connections.get_mut(&number) else { return };
        if !*is_cut
            && unread[from].is_some()
            && let Some(queue) = &mut unread[to]
        {
            queue.push_back(message);
        }
        if message == on_connection(CLOSED, number) {
            unread[from] = None;
        }
    }

    pub(super) fn crash(&mut self, net: Net, node: usize, nodes: usize) {
        for connection in self.connections.values_mut().filter(|_| node < 2) {
            connection.is_cut = true;
            connection.unread[node] = None;
        }

        if net == Net::Fifo {
            self.packets.retain(|(packet, _)| packet.to != node);
            self.broken_links.extend((0..nodes).map(|peer| (peer, node)));
            for (packet, age) in &mut self.packets {
                *age += u8::from(packet.from == node);
            }
        }
    }
}
