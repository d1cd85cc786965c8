//! A single-threaded cluster for tests of any [`Machine`]. The test controls network, disks, timers and crashes.
//!
//! Every machine runs under its [`Driver`], and [`Machine::check_invariants`] runs after each input. Nothing happens by
//! itself: a message stays in the network until the test delivers or loses it, and a timer fires when the test says so.
//!
//! ```
//! use quorate_machine::{Effects, Input, Machine, NodeId, cluster::Cluster};
//!
//! /// Keeps the highest number that it has received, and broadcasts it once it is on disk.
//! struct Highest {
//!     nodes: u16,
//!     number: u64,
//! }
//!
//! impl Machine for Highest {
//!     type Config = u16; // How many nodes there are.
//!     type Message = u64;
//!     type Write = u64;
//!     type Durable = u64;
//!     type Request = u64;
//!     type Response = bool; // Was it higher?
//!     type Notice = u64;
//!     type TimerKind = ();
//!
//!     fn recover(nodes: &u16, _: NodeId, number: &u64) -> Self {
//!         Highest { nodes: *nodes, number: *number }
//!     }
//!
//!     fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
//!         let number = match input {
//!             Input::Message { message, .. } => message,
//!             Input::Request { id, request } => {
//!                 effects.reply(id, request > self.number);
//!                 request
//!             }
//!             Input::Start | Input::Timer(()) => return,
//!         };
//!         if number > self.number {
//!             self.number = number;
//!             effects.persist(number);
//!             effects.barrier();
//!             (0..self.nodes).for_each(|to| effects.send(NodeId(to), number));
//!         }
//!     }
//!
//!     fn persist(durable: &mut u64, write: &u64) {
//!         *durable = *write;
//!     }
//! }
//!
//! let mut cluster = Cluster::<Highest>::new(3, 3);
//! assert_eq!(cluster.answer(0, 7), true);
//! assert_eq!(cluster.machine(2).number, 7);
//!
//! // Node 0 receives 9 and crashes before it is on disk, so no other node ever receives it.
//! cluster.sync_at_once = false;
//! cluster.ask(0, 9);
//! cluster.crash(0, 0);
//! cluster.restart(0);
//! cluster.deliver_all();
//! assert_eq!([0, 1, 2].map(|node| cluster.machine(node).number), [7; 3]);
//! ```

use crate::{Driver, Machine, NodeId, Output, RequestId};
use std::collections::{BTreeMap, VecDeque};

/// A message in flight: the sender, the receiver, and the message.
pub type Envelope<M> = (NodeId, NodeId, <M as Machine>::Message);

/// An observer that a test supplies to record and check a run. [`Cluster`] calls it at each step. `()` records nothing.
pub trait History<M: Machine>: Default {
    /// Called when `node` starts or restarts, with the contents of its disk.
    fn started(&mut self, _node: u16, _disk: &M::Durable) {}

    /// Called after each step of `node`, with the notices that it published in that step.
    fn stepped(&mut self, _node: u16, _machine: &M, _notices: &[M::Notice]) {}
}

impl<M: Machine> History<M> for () {}

/// Machines, their disks, and the messages in flight. Every `node` argument is the number in a [`NodeId`].
pub struct Cluster<M: Machine, H: History<M> = ()> {
    /// The configuration of each machine.
    pub config: M::Config,
    /// Whether writes become durable immediately; true by default. If false, call [`Cluster::sync`].
    pub sync_at_once: bool,
    /// The messages in flight, in the order in which they were sent.
    pub network: VecDeque<Envelope<M>>,
    /// Every message that was ever sent, in order.
    pub sent: Vec<Envelope<M>>,
    /// Every write that became durable, in order, with its node.
    pub written: Vec<(u16, M::Write)>,
    /// Every published notice, in order, with its node.
    pub notices: Vec<(u16, M::Notice)>,
    /// Every response, by request.
    pub replies: BTreeMap<RequestId, M::Response>,
    /// The synced part of each disk: what a crash would leave.
    pub disks: Vec<M::Durable>,
    /// The test's own record of the run.
    pub history: H,
    drivers: Vec<Option<Driver<M>>>,
    unsynced: Vec<VecDeque<M::Write>>,
    requests: u64,
}

impl<M: Machine, H: History<M>> Cluster<M, H> {
    /// Starts `nodes` machines, on empty disks.
    pub fn new(config: M::Config, nodes: u16) -> Self {
        Self::on(config, vec![M::Durable::default(); nodes.into()])
    }

    /// Starts a machine on each of these disks.
    pub fn on(config: M::Config, disks: Vec<M::Durable>) -> Self {
        let nodes = disks.len();
        let mut cluster = Cluster {
            config,
            sync_at_once: true,
            network: VecDeque::new(),
            sent: Vec::new(),
            written: Vec::new(),
            notices: Vec::new(),
            replies: BTreeMap::new(),
            disks,
            history: H::default(),
            drivers: (0..nodes).map(|_| None).collect(),
            unsynced: vec![VecDeque::new(); nodes],
            requests: 0,
        };

        for node in cluster.nodes() {
            cluster.restart(node);
        }
        cluster
    }

    /// The numbers of all nodes.
    pub fn nodes(&self) -> std::ops::Range<u16> {
        0..self.disks.len() as u16
    }

    /// Whether `node` was started and has not crashed since.
    pub fn is_up(&self, node: u16) -> bool {
        self.drivers.get(usize::from(node)).is_some_and(Option::is_some)
    }

    /// The driver of `node`.
    ///
    /// # Panics
    /// If the node is down. Every method that needs a running node panics likewise.
    pub fn driver(&self, node: u16) -> &Driver<M> {
        self.drivers[usize::from(node)].as_ref().unwrap_or_else(|| panic!("node {node} is down"))
    }

    /// The machine of `node`.
    pub fn machine(&self, node: u16) -> &M {
        self.driver(node).machine()
    }

    /// Starts `node` from its disk.
    pub fn restart(&mut self, node: u16) {
        let disk = &self.disks[usize::from(node)];
        let mut out = Vec::new();
        self.history.started(node, disk);
        let driver = Driver::start_checked(&self.config, NodeId(node), disk, &mut out);
        self.drivers[usize::from(node)] = Some(driver);
        self.perform(node, out);
    }

    /// Crashes `node`. It loses its memory, and all unsynced writes except the oldest `kept`.
    pub fn crash(&mut self, node: u16, kept: usize) {
        self.make_durable(node, kept.min(self.unsynced(node)));
        self.unsynced[usize::from(node)].clear();
        self.drivers[usize::from(node)] = None;
    }

    /// Fires the timer `kind` of `node`, if it is armed.
    pub fn timer(&mut self, node: u16, kind: M::TimerKind) {
        self.with(node, |driver, out| driver.timer(kind, out));
    }

    /// Sends a request to `node`. The response may come later: see [`Cluster::reply`].
    pub fn ask(&mut self, node: u16, request: M::Request) -> RequestId {
        let id = RequestId(self.requests);
        self.requests += 1;
        self.with(node, |driver, out| driver.request(id, request, out));
        id
    }

    /// The response to a request, if there is one yet.
    pub fn reply(&self, id: RequestId) -> Option<&M::Response> {
        self.replies.get(&id)
    }

    /// The number of requests without a response.
    pub fn unanswered(&self) -> usize {
        self.requests as usize - self.replies.len()
    }

    /// Sends a request, delivers all messages, and returns the response.
    ///
    /// # Panics
    /// If there is no response after that.
    pub fn answer(&mut self, node: u16, request: M::Request) -> M::Response {
        let id = self.ask(node, request);
        self.deliver_all();
        self.reply(id)
            .cloned()
            .unwrap_or_else(|| panic!("expected a response to {id:?} from node {node}, got none"))
    }

    /// How many writes of `node` are not durable.
    pub fn unsynced(&self, node: u16) -> usize {
        self.unsynced[usize::from(node)].len()
    }

    /// Makes the oldest `writes` unsynced writes of `node` durable.
    pub fn sync(&mut self, node: u16, writes: usize) {
        self.make_durable(node, writes);
        self.with(node, |driver, out| driver.persisted(writes, out));
    }

    /// Delivers the given message. The test may invent the message: no node needs to have sent it.
    pub fn deliver(&mut self, (from, to, message): Envelope<M>) {
        self.with(to.0, |driver, out| driver.message(from, message, out));
    }

    /// Delivers the messages that match `wanted`, in order, including matching messages that those deliveries
    /// cause. Other messages stay in flight. Messages to a node that is down are dropped.
    pub fn deliver_where(&mut self, wanted: impl Fn(&Envelope<M>) -> bool) {
        let mut kept = VecDeque::new();
        while let Some(envelope) = self.network.pop_front() {
            if !self.is_up(envelope.1.0) {
                continue;
            }
            if wanted(&envelope) {
                self.deliver(envelope);
            } else {
                kept.push_back(envelope);
            }
        }
        self.network = kept;
    }

    /// Delivers every message, including the messages that those deliveries cause.
    pub fn deliver_all(&mut self) {
        self.deliver_where(|_| true);
    }

    /// Delivers the messages between these nodes. Other messages stay in flight.
    pub fn deliver_among(&mut self, nodes: &[u16]) {
        self.deliver_where(|(from, to, _)| nodes.contains(&from.0) && nodes.contains(&to.0));
    }

    /// Drops every message in flight.
    pub fn lose_all(&mut self) {
        self.network.clear();
    }

    fn with(&mut self, node: u16, act: impl FnOnce(&mut Driver<M>, &mut Vec<Output<M>>)) {
        let mut out = Vec::new();
        let driver = self.drivers[usize::from(node)].as_mut();
        act(driver.unwrap_or_else(|| panic!("node {node} is down")), &mut out);
        self.perform(node, out);
    }

    fn perform(&mut self, node: u16, out: Vec<Output<M>>) {
        let mut notices = Vec::new();
        for output in out {
            match output {
                Output::Send { to, message } => {
                    self.sent.push((NodeId(node), to, message.clone()));
                    self.network.push_back((NodeId(node), to, message));
                }
                Output::Write(write) => self.unsynced[usize::from(node)].push_back(write),
                Output::Reply { id, response } => self.record_reply(node, id, response),
                Output::Publish(notice) => notices.push(notice),
                Output::SetTimer(_) | Output::CancelTimer(_) => {}
            }
        }

        if let Some(driver) = &self.drivers[usize::from(node)] {
            self.history.stepped(node, driver.machine(), &notices);
        }
        self.notices.extend(notices.into_iter().map(|notice| (node, notice)));

        let writes = self.unsynced(node);
        if self.sync_at_once && writes > 0 {
            self.sync(node, writes);
        }
    }

    fn record_reply(&mut self, node: u16, id: RequestId, response: M::Response) {
        assert!(id.0 < self.requests, "node {node} replied to {id:?}, but no such request was sent");
        let earlier = self.replies.insert(id, response);
        assert!(earlier.is_none(), "node {node} replied to {id:?} twice; the first reply was {earlier:?}");
    }

    fn make_durable(&mut self, node: u16, writes: usize) {
        for write in self.unsynced[usize::from(node)].drain(..writes) {
            M::persist(&mut self.disks[usize::from(node)], &write);
            self.written.push((node, write));
        }
    }
}
