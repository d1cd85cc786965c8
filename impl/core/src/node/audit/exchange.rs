//! The audit's message exchange. A node sends a *statement* about its disk and history, and the peer replies
//! with a *review* of that statement. The reply may in turn ask the first node to review the peer.
//!
//! Of two nodes, only the one that has executed more entries can compare their histories. A reply carries
//! both the result of the peer's comparison, and the peer's own log position and history hash. So after one
//! round trip, the first node knows whether the histories differ, whichever node is ahead.

use super::Contact;
use crate::node::Node;
use crate::node::entry::{Entry, EntryKind, ProposerId};
use crate::node::fault::Fault;
use crate::node::message::{LogMessage, Peer};
use crate::node::statement::{Review, Run, Statement, Synced};
use crate::paxos::history::Position;
use crate::paxos::{self, Ballot, Slot, Value};
use quorate_machine::{Effects, NodeId};

impl Contact {
    /// Records the peer's audit statement (a description of its disk and history), which has arrived at the
    /// tick `now`.
    fn record(&mut self, statement: Statement, now: u64) {
        let synced = statement.synced;
        if self.statement.is_none_or(|earlier| earlier.synced.run != synced.run) {
            self.since = now;
            self.has_reviewed = false;
            self.differs = false;
        }
        self.statement = Some(statement);

        // Do not remember the disk state of a quarantined peer. Such a peer increments its count of process
        // starts without persisting it. After its next restart, its disk would seem to have lost that write.
        if statement.fault.is_none() {
            let remembered = self.remembered.entry(synced.run.disk).or_insert(synced);
            if synced.follows(remembered) {
                *remembered = synced;
            }
        }
    }

    /// Records that the peer has synced a promise for the ballot `promised`, and its log up to the slot
    /// `end`. Paxos messages do not name the sender's disk, so the values are recorded for the disk in the
    /// peer's latest audit statement. That is safe if the statement shows that the peer votes in
    /// `configuration`, because a voter that replaces its disk cannot vote again until a later configuration.
    fn witness(&mut self, configuration: u64, promised: Ballot, end: Slot) {
        if let Some(Statement { synced, has_vote: true, .. }) = &self.statement
            && synced.configuration == configuration
            && let Some(remembered) = self.remembered.get_mut(&synced.run.disk)
            && remembered.configuration == configuration
        {
            remembered.promised = remembered.promised.max(promised);
            remembered.end = remembered.end.max(end);
        }
    }
}

impl Node {
    /// Builds the audit message that describes this node's disk and history, and asks the receiver to check
    /// them.
    pub(super) fn statement(&self) -> Statement {
        Statement {
            synced: self.synced(),
            position: self.state.history.position(self.state.applied()),
            tail: self.tail(),
            has_vote: self.has_vote(),
            wants_vote: self.wants_vote(),
            fault: self.fault,
            review: None,
            wants_reply: true,
        }
    }

    /// The state that this node's disk will have once all writes issued so far are durable.
    fn synced(&self) -> Synced {
        let id = self.proposer.id;
        let disk = self.replica.durable();
        Synced {
            run: Run { disk: id.disk, start: id.start, nonce: self.config.audit_nonce.unwrap_or_default() },
            configuration: self.cluster.configuration(),
            promised: disk.promised,
            end: disk.end().max(disk.chosen),
        }
    }

    pub(super) fn send_statement(&mut self, to: NodeId, statement: Statement) {
        self.deferred.barrier();
        self.deferred.send(to, Peer::Statement(Box::new(statement)).into());
    }

    /// Records the ballot and log position from a peer's Paxos `Promise` or `Accepted` message. The peer
    /// sends these messages only after a sync, so they prove what its disk must contain.
    pub(in crate::node) fn witness(&mut self, from: NodeId, message: &LogMessage) {
        let (promised, end) = match message {
            paxos::Message::Promise { ballot, .. } => (*ballot, Slot(0)),
            paxos::Message::Accepted { ballot, upto } => (*ballot, *upto),
            _ => return,
        };
        if let Some(contact) = self.audit.peers.get_mut(&from) {
            contact.witness(self.cluster.configuration(), promised, end);
        }
    }

    /// Records a peer's audit statement (a description of its disk and history), and replies if the peer asks
    /// this node to check the statement. Quarantines this node if the message shows that this node's disk has
    /// lost writes, or if a majority now has a different history.
    pub(in crate::node) fn receive_statement(
        &mut self,
        from: NodeId,
        theirs: Statement,
        effects: &mut Effects<Node>,
    ) {
        if !self.is_audited() || from == self.id() {
            return;
        }

        let own = self.synced();
        let review = theirs.review.filter(|review| review.run == own.run);
        let differs = self.contradicts(&theirs.position) || review.is_some_and(|review| review.differs);

        let contact = self.audit.peers.entry(from).or_default();
        contact.record(Statement { review: None, wants_reply: false, ..theirs }, self.now);
        contact.has_reviewed |= review.is_some();
        contact.differs |= differs;

        // If this node has promised one of the peer's ballots, the peer must have synced that ballot before
        // using it. The promise is on this node's disk, so this evidence survives a restart of this node.
        if self.cluster.node_of(own.promised.node) == from {
            contact.witness(own.configuration, own.promised, Slot(0));
        }

        let wants_reply = !contact.has_reviewed && theirs.review.is_none();
        if contact.differs {
            contact.remembered.clear();
            self.yield_to_majority(effects);
        } else if review.is_some_and(|review| self.has_forgotten(&review)) {
            self.quarantine(Fault::Forgotten(from), effects);
        }

        if theirs.wants_reply {
            let review = Some(self.review(from, theirs.synced.run));
            self.send_statement(from, Statement { review, wants_reply, ..self.statement() });
        }
    }

    /// Builds the reply to a peer's audit statement. `run` identifies the incarnation of the peer that sent
    /// the statement. The reply says whether the two nodes' histories differ, and what this node remembers
    /// about the peer's disk.
    fn review(&self, peer: NodeId, run: Run) -> Review {
        let Contact { differs, remembered, .. } = &self.audit.peers[&peer];

        // Report no evidence about the peer's disk if the histories differ, or if this node's history differs
        // from the majority's. Ballots and log positions from another history prove nothing about the peer's
        // disk, and could wrongly quarantine a voter that the majority needs.
        if *differs || self.fault == Some(Fault::Diverged) {
            return Review { run, differs: *differs, remembered: None, commands: Some(0) };
        }

        let commands = self.commands_of(ProposerId { node: peer, disk: run.disk, start: run.start });
        Review { run, differs: false, remembered: remembered.get(&run.disk).copied(), commands }
    }

    /// Counts the commands of the proposer `id` in this node's log, for [`Review::commands`]. If the count is
    /// higher than the proposer itself remembers, the proposer's disk was rolled back. Unexecuted entries are
    /// included, so that the proposer detects the rollback before it votes.
    fn commands_of(&self, id: ProposerId) -> Option<u64> {
        let mut count = self.state.next_sequence(id)?;

        let log = &self.replica.durable().log;
        for run in log.runs(self.state.applied().0..log.end()) {
            for value in run.values.iter() {
                let Value::Command(Entry(EntryKind::Client { proposal, .. })) = value else { continue };
                let ProposerId { node, disk, start } = proposal.proposer;
                if proposal.proposer == id {
                    count = count.max(proposal.sequence.saturating_add(1));
                } else if node == id.node && disk == id.disk && start > id.start {
                    return None;
                }
            }
        }
        Some(count)
    }

    /// Whether `review`, which says what a peer remembers about this node, proves that this node's disk has
    /// lost synced writes.
    fn has_forgotten(&self, review: &Review) -> bool {
        let has_shrunk = review.remembered.is_some_and(|earlier| !self.synced().follows(&earlier));
        has_shrunk || !self.proposer.has_proposed(review.commands)
    }

    /// Whether this node's history differs from a peer's at the position `theirs`. Returns false if the peer
    /// is ahead, because this node then cannot compare them.
    fn contradicts(&self, theirs: &Position) -> bool {
        let history = &self.state.history;
        let own_hash = match self.state.applied().0.checked_sub(theirs.applied.0) {
            None => return false,
            Some(0) => Some(&history.hash),
            Some(lag) => usize::try_from(lag - 1).ok().and_then(|index| self.audit.recent.get(index)),
        };

        match own_hash {
            Some(hash) => *hash != theirs.hash,
            None => history.contradicts(theirs),
        }
    }

    /// Quarantines this node if a majority of the voters has a different history. A voter that has lost its
    /// disk and not yet regained its right to vote is not counted, because it has only copied its history
    /// from another node.
    fn yield_to_majority(&mut self, effects: &mut Effects<Node>) {
        let contacts = self.voters().filter_map(|voter| self.audit.peers.get(&voter));
        let opposed = contacts.filter(|contact| contact.differs && contact.has_vote()).count();

        if opposed * 2 > self.voters().count() {
            self.quarantine(Fault::Diverged, effects);
        }
    }
}
