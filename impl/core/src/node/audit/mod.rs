//! The defence against disks that forget what they have synced. [`Config::audit_nonce`](super::Config::audit_nonce) turns it on.
//!
//! An old copy of a disk is consistent in itself, so only other nodes can tell. Each node sends its peers a *statement* of its disk and
//! its history, and each peer replies with a *review*. A node takes part in the protocol with a peer only after that exchange.
//!
//! * A node whose disk has less than a peer remembers is *quarantined*. Peers remember only synced facts that never shrink, and the node
//!   compares them with its present disk. So no delay, loss or ordinary crash makes a sound disk look forgetful.
//! * Two nodes whose histories differ ignore each other. One that differs from a majority of the voters is quarantined.
//! * Apart from its log and its promise, a peer's memory ends with its process.
//!   So a voter that has just started also prefers the candidate with the newest log.
//!
//! | file | what it holds |
//! |---|---|
//! | `exchange.rs` | statements and reviews |
//! | `election.rs` | the wait for all peers after a start |
//! | `quarantine.rs` | what a node still does once it is found out |
//! | `upkeep.rs` | the leader's duties: it raises the format, and replaces emptied voters |

mod election;
mod exchange;
mod quarantine;
mod upkeep;

use super::Node;
use super::fault::Fault;
use super::statement::{PeerHealth, Statement, Synced};
use crate::paxos::{Ballot, Slot};
use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};

/// The number of slots for which the hash is kept. A peer that lags further is compared by its leader term.
const RECENT_HASHES: usize = 1 << 16;

/// The state of the audit. It stays empty while the audit is off.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Audit {
    peers: BTreeMap<NodeId, Contact>,
    /// The hash before each of the last executed slots, newest first.
    recent: VecDeque<u32>,
    /// The end of the log at the start, until the node is ready for the first time.
    recovered_end: Option<Slot>,
    /// The configuration, the vote and the fault in this node's last statements. A change is announced at once.
    announced: (u64, bool, Option<Fault>),
    /// The configuration and the ballot in which this node has proposed an `Upgrade`.
    upgrade: Option<(u64, Ballot, u32)>,
}

/// What a node knows about one peer.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Contact {
    /// The newest format that the peer can read; `None` while it is not connected.
    format: Option<u32>,
    /// Its latest statement, and the tick of the first one from that run.
    statement: Option<Statement>,
    since: u64,
    /// Whether that run has reviewed this node's. A release without the audit counts as having done so.
    has_reviewed: bool,
    /// Whether that run has another history.
    differs: bool,
    /// By epoch: the most that each of the peer's disks is known to have synced.
    remembered: BTreeMap<u64, Synced>,
    /// Whether to ask for a review at the end of this input.
    is_due: bool,
}

impl Contact {
    fn fault(&self) -> Option<Fault> {
        self.statement.as_ref()?.fault
    }

    fn has_vote(&self) -> bool {
        self.statement.as_ref().is_some_and(|statement| statement.has_vote)
    }

    fn is_trusted(&self) -> bool {
        self.has_reviewed && !self.differs && self.fault().is_none()
    }
}

impl Node {
    /// What this node knows about a connected peer; `None` before that peer's first statement.
    pub fn peer_health(&self, peer: NodeId) -> Option<PeerHealth> {
        let contact = self.audit.peers.get(&peer).filter(|contact| contact.format.is_some())?;
        let Statement { has_vote, fault, .. } = contact.statement?;
        Some(PeerHealth { votes: has_vote && fault.is_none(), differs: contact.differs, fault })
    }

    pub(super) fn connected_peers(&self) -> Vec<NodeId> {
        self.audit
            .peers
            .iter()
            .filter(|(_, contact)| contact.format.is_some())
            .map(|(peer, _)| *peer)
            .collect()
    }

    pub(super) fn is_audited(&self) -> bool {
        self.config.audit_nonce.is_some()
    }

    /// Whether this node takes part in the protocol with a peer.
    pub(super) fn trusts(&self, peer: NodeId) -> bool {
        !self.is_audited()
            || peer == self.id()
            || self.audit.peers.get(&peer).is_some_and(Contact::is_trusted)
    }

    /// Whether an earlier run may have executed entries that this one holds, but does not know to be chosen.
    pub(super) fn may_have_known_more(&self) -> bool {
        self.audit.recovered_end.is_some_and(|end| end > self.state.applied())
    }

    pub(super) fn start_audit(&mut self) {
        if self.is_audited() {
            self.audit.recovered_end = Some(self.replica.durable().end());
        }
    }

    /// Records that a peer has connected with this format, or with `None` that it has disconnected.
    pub(super) fn note_format(&mut self, peer: NodeId, format: Option<u32>) {
        if !self.is_audited() || peer == self.id() {
            return;
        }

        let contact = self.audit.peers.entry(peer).or_default();
        contact.format = format;
        contact.is_due = true;
        if format == Some(0) {
            contact.statement = None;
            contact.has_reviewed = true;
        }
    }

    /// Keeps the hash of the present state, before the next slot executes.
    pub(super) fn keep_hash(&mut self) {
        if self.is_audited() {
            self.audit.recent.truncate(RECENT_HASHES - 1);
            self.audit.recent.push_front(self.state.history.hash);
        }
    }

    /// Drops the kept hashes, because a snapshot has skipped slots.
    pub(super) fn forget_hashes(&mut self) {
        self.audit.recent.clear();
    }

    /// Schedules the statements of this tick.
    pub(super) fn tick_audit(&mut self) {
        let is_periodic = self.now.is_multiple_of(self.config.retry_ticks.into());
        let is_waiting = self.is_waiting_for_peers();

        for contact in self.audit.peers.values_mut() {
            // A peer may return with another history. Waiting for the tick lets its last messages through.
            if contact.format.is_none() {
                contact.has_reviewed = false;
            }
            contact.is_due = is_periodic || is_waiting || !contact.has_reviewed;
        }
    }

    /// Sends the statements that are due. Runs at the end of each input, so that their barrier holds nothing else back.
    pub(super) fn advance_audit(&mut self) {
        if !self.is_audited() {
            return;
        }
        if self.is_ready() {
            self.audit.recovered_end = None;
        }

        let standing = (self.cluster.configuration(), self.has_vote(), self.fault);
        let has_changed = standing != self.audit.announced;
        self.audit.announced = standing;

        let mut due = Vec::new();
        for (peer, contact) in &mut self.audit.peers {
            let is_due = std::mem::take(&mut contact.is_due);
            if (is_due || has_changed) && contact.format > Some(0) {
                due.push(*peer);
            }
        }
        for peer in due {
            self.send_statement(peer, self.statement());
        }
    }

    /// Whether the configuration gives this node's disk a vote.
    pub(super) fn has_vote(&self) -> bool {
        self.replica.is_admitted() && !self.replica.is_observer()
    }

    /// The voters of this node's configuration.
    pub(super) fn voters(&self) -> impl Iterator<Item = NodeId> {
        self.replica.config().members().voters().map(|replica| self.cluster.node_of(replica))
    }
}
