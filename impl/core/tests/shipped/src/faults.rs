//! Random steps of the network, the disks and the timers of a cluster.

use crate::runner::{Draw, Record};
use quorate_machine::Machine;
use quorate_machine::cluster::{Cluster, Envelope};

/// A cluster that sends more messages than this without a timer or a request is in a loop.
const MAX_MESSAGES: usize = 20_000;

/// The partition of a cluster. The default has none.
#[derive(Default)]
pub struct Faults {
    /// The node that exchanges no messages with the others.
    pub isolated: Option<u16>,
}

impl Faults {
    /// Delivers, reorders, repeats or loses messages, fires a timer, stalls or syncs disks, or changes the partition.
    pub fn step<M: Machine>(&mut self, cluster: &mut Cluster<M>, record: &Record, draw: &mut Draw<'_>) {
        let (node, at) = (draw.below(cluster.disks.len()) as u16, draw.below(cluster.network.len()));
        let kinds = [
            (8, "deliver"),
            (7, "settle"),
            (3, "reorder"),
            (2, "repeat"),
            (2, "lose"),
            (6, "timer"),
            (2, "sync"),
            (1, "stall"),
            (1, "cut"),
        ];
        let kind = draw.weighted(&kinds);
        record.log(format_args!("{kind}: node {node}, message {at}"));
        match kind {
            "deliver" => (0..=draw.below(6)).for_each(|_| self.deliver_at(cluster, 0)),
            "settle" => self.settle(cluster),
            "reorder" => self.deliver_at(cluster, at),
            "repeat" => {
                let earlier = cluster.sent.iter().rev().nth(draw.below(60)).cloned();
                earlier.into_iter().for_each(|message| self.deliver(cluster, message));
            }
            "lose" => drop(cluster.network.remove(at)),
            "timer" => {
                let timer = draw.among(cluster.driver(node).armed().iter().copied());
                timer.into_iter().for_each(|timer| cluster.timer(node, timer));
            }
            "sync" => cluster.sync(node, cluster.unsynced(node).saturating_sub(draw.below(2))),
            "stall" => cluster.sync_at_once = !draw.one_in(3),
            _ => self.isolated = self.isolated.xor(Some(node)),
        }
    }

    /// Syncs the disks and delivers messages until none is left.
    pub fn settle<M: Machine>(&self, cluster: &mut Cluster<M>) {
        cluster.nodes().for_each(|node| cluster.sync(node, cluster.unsynced(node)));
        for _ in 0..MAX_MESSAGES {
            let Some(message) = cluster.network.pop_front() else { return };
            self.deliver(cluster, message);
        }
        panic!("the nodes exchange messages for ever: {:?}", cluster.network.front());
    }

    /// Fires these timers on every node, and settles.
    pub fn fire<M: Machine>(&self, cluster: &mut Cluster<M>, timers: &[M::TimerKind]) {
        cluster.nodes().for_each(|node| timers.iter().for_each(|timer| cluster.timer(node, *timer)));
        self.settle(cluster);
    }

    fn deliver_at<M: Machine>(&self, cluster: &mut Cluster<M>, at: usize) {
        cluster.network.remove(at).into_iter().for_each(|message| self.deliver(cluster, message));
    }

    fn deliver<M: Machine>(&self, cluster: &mut Cluster<M>, (from, to, message): Envelope<M>) {
        if cluster.is_up(to.0) && ![Some(from.0), Some(to.0)].contains(&self.isolated) {
            cluster.deliver((from, to, message));
        }
    }
}
