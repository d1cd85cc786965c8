//! A cluster whose members change, with an operator and with election timers.

use crate::node::cluster::{Client, Cluster, disk_of, set};
use quorate_core::node::{
    Config, Edit, Membership, MembershipReply, MembershipRequest, Message, Refusal, Server, Timer, Write,
};
use quorate_core::paxos::{self, ReplicaRole, TimerKind};
use quorate_machine::NodeId;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;

const NODES: u16 = 6;

/// The election timeout, in ticks.
const ELECTION_TICKS: u16 = 3;

/// The server id of a node. The two differ, so that a test notices if one is taken for the other.
pub(crate) fn id(node: u16) -> u64 {
    10 + u64::from(node)
}

pub(crate) fn voter(node: u16) -> Server {
    Server::new(id(node), true, format!("host{node}:2888"))
}

pub(crate) fn observer(node: u16) -> Server {
    Server::new(id(node), false, voter(node).peer_addr)
}

pub(crate) fn replace(node: u16, peer_addr: Option<&str>) -> Edit {
    Edit::Replace { id: id(node), peer_addr: peer_addr.map(String::from), client_addr: None }
}

pub(crate) struct Fleet {
    cluster: Cluster,
    has_joined: [bool; NODES as usize],
    ticks: u16,
    /// The number of records that become durable before a crash, and whether that takes every node or only the next writer.
    pub(crate) crash_after: Option<(usize, bool)>,
}

impl Deref for Fleet {
    type Target = Cluster;

    fn deref(&self) -> &Cluster {
        &self.cluster
    }
}

impl DerefMut for Fleet {
    fn deref_mut(&mut self) -> &mut Cluster {
        &mut self.cluster
    }
}

impl Fleet {
    /// Ready voters, led by node 0. The other nodes are down.
    pub(crate) fn new(founders: u16) -> Fleet {
        Fleet::with(founders, |_| {})
    }

    pub(crate) fn with(founders: u16, change: fn(&mut Config)) -> Fleet {
        let mut config = Config::new(founders);
        change(&mut config);
        let cluster = Cluster::started(config, vec![disk_of([]); NODES.into()]);
        let mut fleet = Fleet { cluster, has_joined: Default::default(), ticks: 0, crash_after: None };
        (0..NODES).for_each(|node| fleet.kill(node));
        (0..founders).for_each(|node| fleet.wipe(node, false));
        fleet.settle();
        fleet.elect(0);
        fleet
    }

    pub(crate) fn kill(&mut self, node: u16) {
        self.inner.crash(node, 0);
    }

    pub(crate) fn restart(&mut self, node: u16) {
        self.kill(node);
        self.inner.config.has_joined = self.has_joined[usize::from(node)];
        self.inner.restart(node);
        let founders = Membership::initial((0..self.inner.config.log.replicas).map(voter));
        self.request(node, MembershipRequest::Start(founders.into()));
    }

    /// Starts a node on a new disk.
    pub(crate) fn wipe(&mut self, node: u16, has_joined: bool) {
        let epoch = 1 + self.inner.written.len() as u64;
        self.inner.disks[usize::from(node)] = disk_of(&[Write::Log(paxos::Write::Epoch(epoch))]);
        self.has_joined[usize::from(node)] = has_joined;
        self.restart(node);
    }

    /// Starts a new node, and returns the edit that makes it a voter.
    pub(crate) fn join(&mut self, node: u16) -> Edit {
        self.wipe(node, true);
        Edit::Add(voter(node))
    }

    /// Lets time pass. An admitted follower's election timer fires only while no leader reaches it.
    pub(crate) fn run(&mut self, ticks: u16) {
        for _ in 0..ticks {
            self.ticks += 1;
            for node in self.up() {
                for timer in [Timer::Log(TimerKind::Heartbeat), Timer::Log(TimerKind::Resend), Timer::Tick] {
                    self.inner.timer(node, timer);
                }
                self.flush();
                let is_held_off = self.node(node).replica().is_admitted() && self.follows_another(node);
                if (self.ticks + node).is_multiple_of(ELECTION_TICKS) && !is_held_off {
                    self.inner.timer(node, Timer::Log(TimerKind::Election));
                    self.flush();
                }
            }
        }
    }

    fn follows_another(&self, node: u16) -> bool {
        self.up().into_iter().any(|other| {
            other != node
                && ![Some(node), Some(other)].contains(&self.isolated)
                && self.deaf != Some(node)
                && self.node(other).replica().standing() == ReplicaRole::Leader
                && self.configuration(other) == self.configuration(node)
        })
    }

    /// Delivers all messages and syncs all disks, a record at a time.
    fn flush(&mut self) {
        self.settle();
        while let Some(node) = self.inner.nodes().find(|node| self.inner.unsynced(*node) > 0) {
            match self.crash_after.take() {
                Some((0, true)) => self.up().into_iter().for_each(|node| self.restart(node)),
                Some((0, false)) => self.restart(node),
                later => {
                    self.crash_after = later.map(|(records, takes_all)| (records - 1, takes_all));
                    self.inner.sync(node, 1);
                }
            }
            self.settle();
        }
    }

    pub(crate) fn configuration(&self, node: u16) -> u64 {
        self.node(node).progress().configuration
    }

    /// Sends an operator's request. The messages that it causes are left in flight.
    pub(crate) fn request(&mut self, node: u16, request: MembershipRequest) -> Client {
        let client = self.client(node);
        self.transmit(client, Message::MembershipCall(client.on, request.into()));
        client
    }

    pub(crate) fn begin(&mut self, node: u16, edits: &[Edit]) -> Client {
        self.request(node, MembershipRequest::Change(edits.to_vec()))
    }

    /// Runs until the request is answered.
    pub(crate) fn reply(&mut self, client: Client) -> MembershipReply {
        self.flush();
        for _ in 0..100 {
            match &self.take(client)[..] {
                [] => self.run(1),
                [Message::MembershipReply(_, reply)] => return MembershipReply::clone(reply),
                other => panic!("expected one reply, got {other:?}"),
            }
        }
        panic!("node {} does not answer", client.node)
    }

    pub(crate) fn outcome(&mut self, client: Client) -> Result<Arc<Membership>, Refusal> {
        match self.reply(client) {
            MembershipReply::Changed(membership) => Ok(membership),
            MembershipReply::Refused(refusal) => Err(refusal),
            other => panic!("expected the outcome of a change, got {other:?}"),
        }
    }

    pub(crate) fn try_change(&mut self, node: u16, edits: &[Edit]) -> Result<Arc<Membership>, Refusal> {
        let client = self.begin(node, edits);
        self.outcome(client)
    }

    #[track_caller]
    pub(crate) fn change(&mut self, node: u16, edits: &[Edit]) -> Arc<Membership> {
        self.try_change(node, edits).expect("the change is made")
    }

    /// Asserts that exactly these running nodes vote, that each takes a write, and that they agree.
    #[track_caller]
    pub(crate) fn assert_voters(&mut self, voters: &[u16]) {
        self.run(3 * ELECTION_TICKS);
        let voting: Vec<u16> = self.up().into_iter().filter(|it| self.node(*it).progress().votes).collect();
        assert_eq!(voting, voters);
        for node in voters {
            let (client, _) = self.connect(*node);
            self.write_all(client, [set("/", None)]);
        }
        let state = self.node(voters[0]).state();
        for node in voters {
            assert!(self.node(*node).state() == state, "node {node} has another state");
            assert_eq!((self.node(*node).id(), self.node(*node).leader()), (NodeId(*node), state.leader()));
        }
    }
}
