//! Membership change. Each configuration runs its own instance of Paxos. A *stop entry* in the log ends the
//! configuration, and names the members of the next one, whose log continues at the next slot. So zxids keep
//! rising, and sessions, connections and pending commands are not disturbed.
//!
//! * A node enters a configuration only once it has executed the stop entry, so it has caught up before it
//!   votes.
//! * Commands that the old instance accepted or chose after its stop entry are dropped, and their proposers
//!   resend them.
//! * A Paxos message is accepted only in the configuration in which it was sent. The exception is catch-up:
//!   a lagging node may fetch entries from a peer that is already in a later configuration.
//! * The stop entry records the unique id of each voter's disk, and a server may vote only while it has that
//!   disk. The entry can safely name the replacement for a lost disk, because a new Paxos instance starts
//!   without promises or votes.
//!
//! Source: Lamport, Malkhi & Zhou, *Reconfiguring a State Machine* (2010).
//!
//! | file | what it holds |
//! |---|---|
//! | `mod.rs` | entering a configuration, and the routing of Paxos messages |
//! | `poll.rs` | nodes find each other's progress, and a node that has missed a stop entry catches up |
//! | `plan.rs`, `requests.rs` | whether a change is safe now; carrying it out |
//! | `listing.rs` | a node corrects its stored client address |

mod listing;
mod plan;
mod poll;
mod requests;

use super::durable::{Checkpoint, Write};
use super::membership::Membership;
use super::message::{LogMessage, Message, Notice, Peer};
use super::report::Progress;
use super::{Chunk, Config, Entry, Node};
use crate::paxos;
use crate::paxos::succession::{CatchUp, Route};
use quorate_machine::{Connection, Effect, Effects, Input, Machine, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The bit that is set in a node's Paxos replica id if the node is outside the configuration. Either the node
/// is not a member, or its disk's id differs from the id that the configuration records, as it does after the
/// loss of a disk. Such a replica never votes: it only learns entries and serves catch-up requests.
const OUTSIDE: u16 = Membership::MAX_NODES;

/// A node's knowledge of its cluster.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Cluster {
    /// The membership with which this node's Paxos replica runs; `None` while that is still the initial
    /// membership (configuration 0).
    membership: Option<Arc<Membership>>,
    /// The initial membership (configuration 0), as given by `MembershipRequest::Start`.
    initial: Option<Arc<Membership>>,
    /// The connected peers that run an old release without support for membership changes.
    pub(super) outdated: BTreeSet<NodeId>,
    /// The peers that `poll_once` has asked for their progress since the last tick. This limits such polls to
    /// one per peer and tick.
    alerted: BTreeSet<NodeId>,
    source: CatchUp,
    /// The sources that the catch-up has given up. Their answers may still be on a slow link.
    #[serde(default)]
    expired_sources: BTreeSet<NodeId>,
    /// Whether such an answer has arrived.
    #[serde(default)]
    has_slow_source: bool,
    /// Each peer's latest reply to a progress poll, with the tick at which the poll was sent. Replies are
    /// kept only while a membership request needs them.
    replies: BTreeMap<NodeId, (u64, Progress)>,
    /// The requests for the list of members, each with the tick at which it arrived.
    lists: BTreeMap<Connection, u64>,
    change: Option<Box<requests::Change>>,
    /// Whether this node was removed, and the new configuration has committed an entry without it.
    is_released: bool,
    /// Whether the node has found, since it started, that its client address in the replicated membership
    /// needs no correction. If so, it does not check the address again.
    #[serde(default)]
    is_listed: bool,
}

impl Cluster {
    pub(super) fn new(membership: Option<Arc<Membership>>) -> Cluster {
        Cluster { membership, ..Cluster::default() }
    }

    pub(super) fn configuration(&self) -> u64 {
        self.membership.as_ref().map_or(0, |membership| membership.number)
    }

    /// The settings of this configuration's Paxos instance.
    pub(super) fn log_config(&self, config: &Config) -> paxos::Config {
        self.membership.as_ref().map_or(config.log, |membership| membership.configure(config.log))
    }

    /// A node's Paxos replica id: its index among the members. A non-member gets its node id with the bit
    /// [`OUTSIDE`] set.
    pub(super) fn replica_of(&self, config: &Config, node: NodeId) -> NodeId {
        let index = match &self.membership {
            Some(membership) => {
                membership.members.iter().position(|member| member.node == node).map(|index| index as u16)
            }
            None => config.log.members().contains(node).then_some(node.0),
        };
        NodeId(index.unwrap_or(OUTSIDE | node.0))
    }

    /// The inverse of [`Cluster::replica_of`].
    pub(super) fn node_of(&self, replica: NodeId) -> NodeId {
        if let Some(membership) = &self.membership
            && let Some(member) = membership.members.get(usize::from(replica.0))
        {
            return member.node;
        }
        NodeId(replica.0 & !OUTSIDE)
    }

    /// The Paxos replica id of this node. If this node's disk is not the one that the configuration expects,
    /// the node gets a non-member's replica id, and so cannot vote.
    pub(super) fn own_replica(
        &self,
        config: &Config,
        node: NodeId,
        disk: &paxos::Durable<Entry, Chunk>,
    ) -> NodeId {
        let has_expected_disk = match &self.membership {
            Some(membership) => match membership.by_node(node).and_then(|member| member.disk) {
                Some(epoch) => epoch == disk.epoch,
                // The configuration records no disk id for this node. So the node may vote only if its peers
                // already accepted its current disk in the initial configuration.
                None => disk.may_vote(),
            },
            // A node that was set up to join a running cluster never votes in the initial configuration.
            None => !config.has_joined,
        };

        if has_expected_disk { self.replica_of(config, node) } else { NodeId(OUTSIDE | node.0) }
    }
}

impl Node {
    /// The id of this node. It is the same in every configuration, whereas its Paxos replica id can change.
    pub fn id(&self) -> NodeId {
        self.proposer.id.node
    }

    /// The node id of the leader, according to this node's Paxos replica.
    pub fn leader(&self) -> Option<NodeId> {
        self.replica.leader().map(|replica| self.cluster.node_of(replica))
    }

    /// Whether this node was removed, and the new configuration has committed an entry without it. The node
    /// may then be stopped.
    pub fn is_released(&self) -> bool {
        self.cluster.is_released
    }

    pub(super) fn is_member(&self, node: NodeId) -> bool {
        self.cluster.replica_of(&self.config, node).0 < OUTSIDE
    }

    fn is_removed(&self) -> bool {
        self.cluster.membership.as_ref().is_some_and(|membership| membership.has_removed(self.id()))
    }

    /// Whether a stop entry (a membership change) has been executed, but the Paxos replica still belongs to
    /// the old configuration. This state is brief: the node switches configurations before it handles its
    /// next input.
    pub(super) fn is_sealed(&self) -> bool {
        self.state.configuration() > self.cluster.configuration()
    }

    /// Switches to the next configuration, after the log entry that changes the membership (the stop entry)
    /// has been executed. Records the new configuration on disk, and replaces the Paxos replica with one for
    /// the new members.
    pub(super) fn enter_configuration(&mut self, effects: &mut Effects<Node>) {
        let membership = self.state.membership.clone().expect("a stop entry sets the membership");
        let first_candidate = self.first_candidate(&membership);
        self.cluster.membership = Some(Arc::clone(&membership));

        let upto = self.state.applied();
        let old_disk = self.replica.durable();
        let log_config = self.cluster.log_config(&self.config);
        let replica_id = self.cluster.own_replica(&self.config, self.id(), old_disk);
        let admitted = log_config.members().votes(replica_id);
        let disk = old_disk.successor(upto, admitted);

        // If the latest snapshot includes the stop entry, that snapshot already belongs to the new
        // configuration. In that case, write a checkpoint record, which installs the snapshot and drops the
        // old configuration's votes in one atomic step. The disk must never hold both that snapshot and those
        // votes.
        let record = if disk.snapshot_upto() == upto {
            Write::Checkpoint(Box::new(Checkpoint::of(&disk, self.proposer.id.start)))
        } else {
            Write::Configured { upto, admitted, membership: Arc::clone(&membership) }
        };
        self.deferred.persist(record);

        self.replica.succeed(&log_config, replica_id, &disk, &mut self.from_log);
        if first_candidate == Some(self.id()) && self.may_elect(self.id()) {
            self.replica.campaign(&mut self.from_log);
        }
        self.term = None;

        // Restart any snapshot in progress. Recovery reads the configuration from the snapshot, so a snapshot
        // from before the stop entry would restore the old configuration.
        if self.capture.take().is_some() {
            self.begin_capture();
        }

        self.continue_catch_up();
        effects.publish(Notice::Reconfigured(membership));
    }

    /// The node that campaigns as soon as it enters the configuration `next`, so that writes need not wait
    /// for an election timeout. It is the current leader if that node is still a voter, and otherwise the
    /// first voter.
    fn first_candidate(&self, next: &Membership) -> Option<NodeId> {
        // Do not campaign if this node is catching up with an even later configuration, because `next` has
        // then already been replaced.
        if self.is_behind() {
            return None;
        }

        let leader = self.leader()?;
        let still_votes = next.voters().any(|voter| voter.node == leader);
        Some(if still_votes { leader } else { next.members[0].node })
    }

    /// Sends a Paxos message to the replica `to`, tagged with the number of this node's configuration.
    pub(super) fn send_paxos(&mut self, to: NodeId, message: LogMessage) {
        let message = self.tag_paxos(message);
        self.deferred.push(Effect::Send { to: self.cluster.node_of(to), message });
    }

    pub(super) fn tag_paxos(&self, message: LogMessage) -> Message {
        match self.cluster.configuration() {
            0 => Message::Paxos(message),
            configuration => Peer::Paxos(configuration, Box::new(message)).into(),
        }
    }

    /// Passes a Paxos message to the replica if the sender is in the same configuration. From another
    /// configuration, only catch-up messages are passed on.
    pub(super) fn receive_paxos(
        &mut self,
        sender: NodeId,
        configuration: u64,
        mut message: LogMessage,
        effects: &mut Effects<Node>,
    ) {
        if !self.trusts(sender) || self.abstains_from(sender, &message) {
            return;
        }
        if !self.take_space_or_hold(sender, configuration, &mut message) {
            return;
        }

        self.resume_slow_source(sender, configuration, &message);

        let from = self.cluster.replica_of(&self.config, sender);
        let current = self.cluster.configuration();
        match self.cluster.source.route(current, sender, configuration, &message) {
            Route::Within => {
                self.witness(sender, &message);
                self.resume_at_gap(sender, &message);
                self.replica.handle(Input::Message { from, message }, &mut self.from_log);
            }
            Route::Across => self.replica.receive_across(from, message, &mut self.from_log),
            Route::Dropped => self.poll_once(sender, effects),
        }
    }
}
