//! Continues a world with only a bare quorum. Not a stable interface.
//!
//! An ending that heals everything hides a member that stalls, as long as the others can commit without it. Here only
//! a quorum is healed, and the other members stay down or deaf for good. Each member of the quorum is then needed.
//!
//! Source: the liveness mode of TigerBeetle's simulator.

use quorate::simulate::Random;
use quorate::world::{Checkable, Ghost, Scope, World};
use quorate_machine::{Driver, Machine, NodeId, Output, RequestId};
use std::collections::VecDeque;
use std::fmt;

/// A cluster that exchanges this many messages without a timer never comes to rest.
const MAX_DELIVERIES: usize = 20_000;

/// Above the ids of a world's requests.
const FIRST_REQUEST: u64 = 1 << 20;

/// The quorum whose faults end, and the faults that the other members keep.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Healing {
    /// The members that are healed, in a drawn order.
    pub quorum: Vec<NodeId>,
    /// Whether the others keep running and sending, but receive nothing. Otherwise they are down.
    pub are_others_deaf: bool,
    /// Whether the messages in flight are lost.
    loses_messages: bool,
}

impl Healing {
    /// Draws `size` of the `voters`; `None` if there are fewer.
    ///
    /// A deaf member deposes every leader unless replicas hold pre-votes, and a deaf leader stays unless it checks its
    /// quorum. So the others are deaf only if the cluster `tolerates_deafness`.
    pub fn draw(
        mut voters: Vec<NodeId>,
        size: usize,
        tolerates_deafness: bool,
        seed: u64,
    ) -> Option<Healing> {
        if voters.len() < size {
            return None;
        }

        let mut random = Random::new(seed);
        let quorum = (0..size).map(|_| voters.swap_remove(random.below(voters.len()))).collect();
        let are_others_deaf = tolerates_deafness && random.below(2) == 0;
        Some(Healing { quorum, are_others_deaf, loses_messages: random.below(2) == 0 })
    }
}

impl fmt::Display for Healing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let quorum = Vec::from_iter(self.quorum.iter().map(|node| node.0));
        let others = if self.are_others_deaf { "deaf" } else { "down" };
        write!(f, "if only the members {quorum:?} are healed, and the others stay {others}")
    }
}

/// The machines of a world, on fast disks and links.
pub struct Ending<M: Machine> {
    quorum: Vec<NodeId>,
    /// By node id; `None` for a node that is down.
    drivers: Vec<Option<Driver<M>>>,
    network: VecDeque<(NodeId, NodeId, M::Message)>,
    replies: Vec<(RequestId, M::Response)>,
    requests: u64,
    election: M::TimerKind,
    /// By node id: whether a restart of its election timer cancels its next turn.
    is_held_off: Vec<bool>,
    rounds: usize,
}

impl<M: Checkable> Ending<M> {
    /// Heals the quorum. A member that is down restarts from its disk, and so does one that `has_stopped`.
    pub fn new<G: Ghost<M>>(
        model: &Scope<M, G>,
        world: &World<M, G>,
        healing: &Healing,
        election: M::TimerKind,
        has_stopped: fn(&M) -> bool,
    ) -> Self {
        let nodes = world.nodes().len();
        let mut ending = Ending {
            quorum: healing.quorum.clone(),
            drivers: vec![None; nodes],
            network: VecDeque::new(),
            replies: Vec::new(),
            requests: FIRST_REQUEST,
            election,
            is_held_off: vec![false; nodes],
            rounds: 0,
        };

        if !healing.loses_messages {
            let in_flight = world.network().messages().iter();
            ending.network.extend(in_flight.map(|sent| (sent.from, sent.to, sent.message.clone())));
        }

        for id in model.ids().filter(|id| healing.are_others_deaf || healing.quorum.contains(id)) {
            let node = world.node(id);
            let mut outputs = Vec::new();
            ending.drivers[usize::from(id.0)] = Some(match node.driver() {
                Some(driver) if !has_stopped(driver.machine()) => driver.clone(),
                _ => Driver::<M>::start_checked(&model.config, id, node.durable(), &mut outputs),
            });
            ending.perform(id, outputs);
        }
        ending
    }

    /// The machines of the quorum.
    pub fn quorum(&self) -> impl Iterator<Item = &M> {
        self.quorum.iter().filter_map(|id| Some(self.drivers[usize::from(id.0)].as_ref()?.machine()))
    }

    /// Sends a request, and waits until no message is in flight.
    pub fn ask(&mut self, node: NodeId, request: M::Request) -> RequestId {
        let id = RequestId(self.requests);
        self.requests += 1;
        self.step(node, |driver, outputs| driver.request(id, request, outputs));
        self.deliver_all();
        id
    }

    /// The response to a request, if there is one yet.
    pub fn reply(&self, id: RequestId) -> Option<&M::Response> {
        self.replies.iter().find(|(answered, _)| *answered == id).map(|(_, response)| response)
    }

    /// Fires each armed timer once, but the election timer of only one node. That misses its turn if it was restarted
    /// since its last one, so heartbeats hold it off.
    ///
    /// A node has two turns in a row, as random timeouts give it sooner or later. In strict alternation, two candidates
    /// without pre-votes would outbid each other for ever.
    pub fn round(&mut self) {
        self.deliver_all();

        for index in 0..self.drivers.len() {
            let Some(driver) = &self.drivers[index] else { continue };
            let armed = Vec::from_iter(driver.armed().iter().copied().filter(|kind| *kind != self.election));
            for kind in armed {
                self.fire(index, kind);
            }
        }

        let turn = self.rounds / 2 % self.drivers.len();
        if !self.is_held_off[turn] {
            self.fire(turn, self.election);
        }
        self.is_held_off[turn] = false;
        self.rounds += 1;
    }

    fn fire(&mut self, index: usize, kind: M::TimerKind) {
        self.step(NodeId(index as u16), |driver, outputs| driver.timer(kind, outputs));
        self.deliver_all();
    }

    /// # Panics
    /// If the messages never end.
    fn deliver_all(&mut self) {
        for _ in 0..MAX_DELIVERIES {
            let Some((from, to, message)) = self.network.pop_front() else { return };
            if self.quorum.contains(&to) {
                self.step(to, |driver, outputs| driver.message(from, message, outputs));
            }
        }
        panic!("a bare quorum exchanges more than {MAX_DELIVERIES} messages without a timer");
    }

    fn step(&mut self, node: NodeId, act: impl FnOnce(&mut Driver<M>, &mut Vec<Output<M>>)) {
        let Some(driver) = &mut self.drivers[usize::from(node.0)] else { return };
        let mut outputs = Vec::new();
        act(driver, &mut outputs);
        self.perform(node, outputs);
    }

    /// Syncs the node's disk, and performs these outputs and those that the sync releases. No node crashes any more, so
    /// the writes need not be kept.
    fn perform(&mut self, node: NodeId, mut outputs: Vec<Output<M>>) {
        let index = usize::from(node.0);
        while let Some(driver) = &mut self.drivers[index]
            && driver.unsynced() > 0
        {
            driver.persisted(driver.unsynced(), &mut outputs);
        }

        for output in outputs {
            match output {
                Output::Send { to, message } => self.network.push_back((node, to, message)),
                Output::Reply { id, response } => self.replies.push((id, response)),
                Output::SetTimer(kind) => self.is_held_off[index] |= kind == self.election,
                Output::Write(_) | Output::Publish(_) | Output::CancelTimer(_) => {}
            }
        }
    }
}
