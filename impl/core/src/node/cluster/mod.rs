//! Membership change. Each configuration runs its own instance of Paxos. A *stop entry* ends it, and names the members of the next one,
//! whose log continues at the next slot. So zxids go on rising, and sessions, connections and pending commands are not disturbed.
//!
//! * A node enters a configuration only once it has executed the stop entry, so it has caught up before it votes.
//! * Whatever the old instance has accepted or chosen after its stop entry is dropped, and its proposers send it again.
//! * A Paxos message counts only in the configuration that sent it. The exception is catch-up from a later configuration.
//! * The stop entry names each voter's disk. A configuration has no votes at its start, so that may be a new disk.
//!
//! Source: Lamport, Malkhi & Zhou, *Reconfiguring a State Machine* (2010).
//!
//! | file | what it holds |
//! |---|---|
//! | `mod.rs` | entering a configuration, and the routing of Paxos messages |
//! | `poll.rs` | nodes find each other's progress, and a node that has missed a stop entry catches up |
//! | `plan.rs`, `requests.rs` | whether a change is safe now; carrying it out |

mod plan;
mod poll;
mod requests;

use super::durable::{Checkpoint, Write};
use super::membership::Membership;
use super::message::{LogMessage, Message, Notice, Peer};
use super::report::Progress;
use super::{Chunk, Config, Entry, Node};
use crate::paxos;
use quorate_machine::{Connection, Effects, Input, Machine, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Marks the replica id of a node that has no place in the configuration. Such a replica only learns, and serves catch-up requests.
const OUTSIDE: u16 = Membership::MAX_NODES;

/// A node's knowledge of its cluster.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Cluster {
    /// The configuration of the replica; `None` for configuration 0.
    membership: Option<Arc<Membership>>,
    /// Configuration 0, as the program has described it.
    initial: Option<Arc<Membership>>,
    /// The connected peers whose release has no membership changes.
    pub(super) outdated: BTreeSet<NodeId>,
    /// The peers that were polled since the last tick because they are in another configuration.
    alerted: BTreeSet<NodeId>,
    source: Option<poll::Source>,
    /// While requests wait: each peer's latest reply, with the tick of its poll.
    replies: BTreeMap<NodeId, (u64, Progress)>,
    /// The requests for the list of members, each with the tick at which it arrived.
    lists: BTreeMap<Connection, u64>,
    change: Option<Box<requests::Change>>,
    /// Whether this node was removed, and the cluster no longer needs it.
    is_released: bool,
}

impl Cluster {
    pub(super) fn new(membership: Option<Arc<Membership>>) -> Cluster {
        Cluster { membership, ..Cluster::default() }
    }

    pub(super) fn configuration(&self) -> u64 {
        self.membership.as_ref().map_or(0, |membership| membership.number)
    }

    /// The settings of this configuration's Paxos instance.
    pub(super) fn log(&self, config: &Config) -> paxos::Config {
        self.membership.as_ref().map_or(config.log, |membership| membership.configure(config.log))
    }

    /// The id under which other replicas know a node.
    pub(super) fn replica_of(&self, config: &Config, node: NodeId) -> NodeId {
        let index = match &self.membership {
            Some(it) => it.members.iter().position(|member| member.node == node).map(|at| at as u16),
            None => config.log.members().contains(node).then_some(node.0),
        };
        NodeId(index.unwrap_or(OUTSIDE | node.0))
    }

    pub(super) fn node_of(&self, replica: NodeId) -> NodeId {
        let member = self.membership.as_ref().and_then(|it| it.members.get(usize::from(replica.0)));
        member.map_or(NodeId(replica.0 & !OUTSIDE), |member| member.node)
    }

    /// The id of a node's own replica. With any disk but the one that the configuration names, it stays outside.
    pub(super) fn own_replica(
        &self,
        config: &Config,
        node: NodeId,
        disk: &paxos::Durable<Entry, Chunk>,
    ) -> NodeId {
        let has_place = match &self.membership {
            Some(it) => {
                it.by_node(node).and_then(|own| own.disk).map_or(disk.may_vote(), |it| it == disk.epoch)
            }
            None => !config.has_joined,
        };
        if has_place { self.replica_of(config, node) } else { NodeId(OUTSIDE | node.0) }
    }
}

impl Node {
    /// The id of this node. Unlike that of its replica, it is the same in every configuration.
    pub fn id(&self) -> NodeId {
        self.proposer.id.node
    }

    /// The node that this node's replica follows.
    pub fn leader(&self) -> Option<NodeId> {
        self.replica.leader().map(|replica| self.cluster.node_of(replica))
    }

    /// Whether this node was removed, and the cluster no longer needs it.
    pub fn is_released(&self) -> bool {
        self.cluster.is_released
    }

    pub(super) fn is_member(&self, node: NodeId) -> bool {
        self.cluster.replica_of(&self.config, node).0 < OUTSIDE
    }

    fn is_removed(&self) -> bool {
        self.cluster.membership.as_ref().is_some_and(|membership| membership.has_removed(self.id()))
    }

    /// Whether the state has passed the stop entry of the replica's configuration. Never true between inputs.
    pub(super) fn is_sealed(&self) -> bool {
        self.state.configuration() > self.cluster.configuration()
    }

    /// Replaces the replica by one of the state's configuration.
    pub(super) fn enter_configuration(&mut self, effects: &mut Effects<Node>) {
        let membership = self.state.membership.clone().expect("a stop entry sets the membership");
        // One node campaigns at once, so that writes do not wait for an election timeout: the leader, or else the first voter.
        let heir = self.leader().filter(|_| !self.is_behind()).map(|leader| {
            membership.voters().find(|it| it.node == leader).unwrap_or(&membership.members[0]).node
        });
        self.cluster.membership = Some(Arc::clone(&membership));

        let upto = self.state.applied();
        let was_stopped = self.replica.is_stopped();
        let old = self.replica.durable();
        let log = self.cluster.log(&self.config);
        let id = self.cluster.own_replica(&self.config, self.id(), old);
        let admitted = log.members().votes(id);
        let disk = old.successor(upto, admitted);

        // A snapshot of the new configuration must never be on the disk together with votes of the old one.
        self.deferred.persist(if disk.snapshot_upto() == upto {
            Write::Checkpoint(Box::new(Checkpoint::of(&disk, self.proposer.id.start)))
        } else {
            Write::Configured { upto, admitted, membership: Arc::clone(&membership) }
        });
        self.replica.succeed(&log, id, &disk, &mut self.from_log);
        if was_stopped {
            self.ask_log(paxos::Request::Stop);
        } else if heir == Some(self.id()) {
            self.replica.campaign(&mut self.from_log);
        }

        self.term = None;
        // A checkpoint takes its configuration from its snapshot.
        if self.capture.take().is_some() {
            self.begin_capture();
        }

        self.continue_catch_up();
        effects.publish(Notice::Reconfigured(membership));
    }

    pub(super) fn send_for_log(&mut self, to: NodeId, message: LogMessage) {
        let message = match self.cluster.configuration() {
            0 => Message::Paxos(message),
            configuration => Peer::Paxos(configuration, Box::new(message)).into(),
        };
        self.deferred.send(self.cluster.node_of(to), message);
    }

    pub(super) fn receive_for_log(
        &mut self,
        sender: NodeId,
        configuration: u64,
        message: LogMessage,
        effects: &mut Effects<Node>,
    ) {
        let from = self.cluster.replica_of(&self.config, sender);
        let own = self.cluster.configuration();
        if configuration == own {
            self.replica.handle(Input::Message { from, message }, &mut self.from_log);
        } else if (configuration < own && message.requests_catch_up())
            || (configuration > own && message.answers_catch_up() && self.hear_source(sender))
        {
            self.replica.receive_across(from, message, &mut self.from_log);
        } else {
            self.alert(sender, effects);
        }
    }
}
