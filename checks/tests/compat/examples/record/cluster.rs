//! Three replicas under a fixed schedule of faults, in which one of them votes, catches up, restarts and leads.

use quorate_compat::RECORDED;
use quorate_core::paxos::{Durable, TimerKind};
use quorate_machine::cluster::Cluster;
use quorate_machine::{Machine, Plain};

pub(crate) struct Replicas<M: Machine> {
    cluster: Cluster<M>,
    timer: fn(TimerKind) -> M::TimerKind,
    leader: u16,
    responses: Vec<M::Response>,
}

impl<M: Machine> Replicas<M> {
    /// Starts the replicas on new disks, and elects the first. `disk` and `timer` wrap those of Paxos for `M`.
    pub(crate) fn new<C: Plain, S: Plain>(
        config: M::Config,
        disk: fn(Durable<C, S>) -> M::Durable,
        timer: fn(TimerKind) -> M::TimerKind,
    ) -> Self {
        let disks = [701, 702, 703].map(|epoch| disk(Durable::blank(epoch)));
        let mut replicas =
            Replicas { cluster: Cluster::on(config, disks.into()), timer, leader: 0, responses: Vec::new() };
        replicas.cluster.deliver_all();
        replicas.fire(0, TimerKind::Election);
        replicas
    }

    /// Sends a request to the leader. Depending on its number, the recorded replica misses it, restarts or takes over.
    pub(crate) fn submit(&mut self, request: M::Request) -> M::Response {
        let number = self.responses.len();
        if number == 10 {
            self.cluster.crash(RECORDED, 0);
            self.cluster.restart(RECORDED);
        }
        if number == 20 {
            self.leader = RECORDED;
            self.fire(RECORDED, TimerKind::Election);
        }
        let id = self.cluster.ask(self.leader, request);
        if number == 4 {
            self.cluster.deliver_among(&[0, 2]);
            self.cluster.lose_all();
        }
        self.cluster.deliver_all();
        self.fire(self.leader, TimerKind::Heartbeat);
        for node in self.cluster.nodes() {
            while self.cluster.driver(node).armed().contains(&(self.timer)(TimerKind::Capture)) {
                self.fire(node, TimerKind::Capture);
            }
        }
        let response =
            self.cluster.reply(id).unwrap_or_else(|| panic!("request {number} has no response")).clone();
        self.responses.push(response.clone());
        response
    }

    /// The log of the recorded replica, and the responses to all requests.
    pub(crate) fn finish(self) -> (Vec<M::Write>, Vec<M::Response>) {
        let own = self.cluster.written.into_iter().filter(|(node, _)| *node == RECORDED);
        (own.map(|(_, record)| record).collect(), self.responses)
    }

    fn fire(&mut self, node: u16, kind: TimerKind) {
        self.cluster.timer(node, (self.timer)(kind));
        self.cluster.deliver_all();
    }
}
