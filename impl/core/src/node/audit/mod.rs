//! The audit, which detects disks that have lost synced writes. Setting
//! [`Config::audit_nonce`](super::Config::audit_nonce) enables it.
//!
//! A disk that was rolled back to an old copy is internally consistent, so only other nodes can detect the
//! loss. Each node sends its peers a *statement* about its disk and its history, and each peer replies with a
//! *review*. A node exchanges protocol messages with a peer only after that peer has reviewed it.
//!
//! * A node is *quarantined* if its disk lacks something that a peer remembers. Peers remember only values
//!   that the node has synced and that never decrease, such as its promised ballot. The node compares those
//!   values with its current disk. So message delay, message loss and ordinary crashes never cause a false
//!   alarm.
//! * Two nodes whose histories differ ignore each other. A node whose history differs from that of a majority
//!   of the voters is quarantined.
//! * A peer that restarts forgets what it knew about other disks, apart from what its own log and promise
//!   show. A loss can then go undetected. As a defence against that case, a voter that has just started
//!   prefers the candidate with the most up-to-date log.
//!
//! | file | what it holds |
//! |---|---|
//! | `exchange.rs` | statements and reviews |
//! | `election.rs` | the wait for all peers after a start |
//! | `quarantine.rs` | the behaviour of a quarantined node |
//! | `upkeep.rs` | the leader's duties: raising the format, and restoring the votes of voters with new disks |

mod election;
mod exchange;
mod quarantine;
mod upkeep;

use super::Node;
use super::fault::Fault;
use super::statement::{PeerHealth, Statement, Synced};
use crate::paxos::history::RECENT_HASHES;
use crate::paxos::{Ballot, Slot};
use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};

/// The state of the audit. It stays empty while the audit is off.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Audit {
    peers: BTreeMap<NodeId, Contact>,
    /// For each recently executed slot, the hash of all log entries before that slot. The newest slot is
    /// first.
    recent: VecDeque<u32>,
    /// The end of the log that was recovered from disk at startup. It is cleared when the node first becomes
    /// ready.
    recovered_end: Option<Slot>,
    /// What this node last told its peers: its configuration number, whether it may vote, and the reason for
    /// its quarantine, if any. If any of these changes, the node sends every peer a new audit statement at
    /// once.
    announced: (u64, bool, Option<Fault>),
    /// The configuration number, ballot and format of the last `Upgrade` entry that this node proposed. It
    /// prevents duplicate proposals.
    upgrade: Option<(u64, Ballot, u32)>,
}

/// What a node knows about one peer.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Contact {
    /// The newest version of the log format that the peer can read; `None` while it is not connected.
    format: Option<u32>,
    /// The peer's latest audit statement, which describes its disk and history. `since` is the tick at which
    /// the first statement of the peer's current incarnation arrived.
    statement: Option<Statement>,
    since: u64,
    /// Whether the peer has checked this node's disk state and replied, since either node last restarted. A
    /// peer that runs a release from before the disk audit was added counts as having replied.
    has_reviewed: bool,
    /// Whether the peer's current incarnation has a different history from this node.
    differs: bool,
    /// The newest state that the peer is known to have synced, for each disk that it has used. The key is the
    /// epoch number that identifies the disk.
    remembered: BTreeMap<u64, Synced>,
    /// Whether to send the peer an audit statement (this node's disk state and history hash) at the end of
    /// this input.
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
    /// What this node knows about a connected peer; `None` before that peer's first audit message.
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

    /// Whether this node exchanges protocol messages with `peer`. With the audit on, the peer must have
    /// checked this node's disk state, have the same history, and not be quarantined.
    pub(super) fn trusts(&self, peer: NodeId) -> bool {
        !self.is_audited()
            || peer == self.id()
            || self.audit.peers.get(&peer).is_some_and(Contact::is_trusted)
    }

    /// Whether this node may have executed more entries before its restart than it has executed now. That is
    /// possible while the log that it recovered from disk has entries that are not yet known to be chosen.
    pub(super) fn may_have_known_more(&self) -> bool {
        self.audit.recovered_end.is_some_and(|end| end > self.state.applied())
    }

    pub(super) fn start_audit(&mut self) {
        if self.is_audited() {
            self.audit.recovered_end = Some(self.replica.durable().end());
        }
    }

    /// Records that a peer has connected and can read log formats up to version `format`. A `format` of
    /// `None` records that the peer has disconnected.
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

    /// Saves the current history hash for comparisons with lagging peers. Called before each slot is
    /// executed.
    pub(super) fn keep_hash(&mut self) {
        if self.is_audited() {
            self.audit.recent.truncate(RECENT_HASHES - 1);
            self.audit.recent.push_front(self.state.history.hash);
        }
    }

    /// Drops the saved history hashes. Called after installing a snapshot, which skips slots.
    pub(super) fn forget_hashes(&mut self) {
        self.audit.recent.clear();
    }

    /// Decides which peers get an audit statement at this tick.
    pub(super) fn tick_audit(&mut self) {
        let is_periodic = self.now.is_multiple_of(self.config.retry_ticks.into());
        let is_waiting = self.is_waiting_for_peers();

        for contact in self.audit.peers.values_mut() {
            // Stop trusting a disconnected peer until the audit exchange is repeated, because the peer may
            // return with a different history. Do this at the tick, not at the disconnect, so that the peer's
            // last messages are still accepted.
            if contact.format.is_none() {
                contact.has_reviewed = false;
            }
            contact.is_due = is_periodic || is_waiting || !contact.has_reviewed;
        }
    }

    /// Sends the pending audit statements, which describe this node's disk and history to its peers. A
    /// statement is sent only after all earlier disk writes are synced, and any effect queued after it must
    /// wait too. So this function runs at the end of each input.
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

    /// Whether this node may vote in the current configuration. An observer may not. Nor may a node that has
    /// lost its disk, until a membership change admits its new disk.
    pub(super) fn has_vote(&self) -> bool {
        self.replica.is_admitted() && !self.replica.is_observer()
    }

    /// The voters of this node's configuration.
    pub(super) fn voters(&self) -> impl Iterator<Item = NodeId> {
        self.replica.config().members().voters().map(|replica| self.cluster.node_of(replica))
    }
}
