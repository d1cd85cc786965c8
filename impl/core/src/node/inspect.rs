//! Read-only views of a node's private state, entries and messages, for the refinement mappings of the model
//! checks. Not a stable interface.

pub mod label;

use super::entry::{Command, EntryKind, ProposerId};
use super::message::{Peer, PeerMessage};
use super::state::Applied;
use super::{Entry, Message, Node, State};
use crate::lock::SessionId;
use crate::paxos::{Ballot, Value};
use quorate_machine::{Effect, NodeId, Weigh};
use serde::{Deserialize, Serialize};

/// Identifies a command by the node incarnation that proposed it, and by its sequence number.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CommandId {
    /// The node that proposed the command.
    pub node: NodeId,
    /// The unique id (epoch) of that node's disk.
    pub disk: u64,
    /// The node's start counter, which counts how often the node has started with that disk.
    pub start: u32,
    /// The command's sequence number, which restarts at 0 each time the node starts.
    pub sequence: u64,
}

impl CommandId {
    fn new(proposer: ProposerId, sequence: u64) -> CommandId {
        CommandId { node: proposer.node, disk: proposer.disk, start: proposer.start, sequence }
    }
}

/// The id of an entry's command; `None` if the entry is a leader's own, which has no sequence number.
pub fn command_of(Entry(entry): &Entry) -> Option<CommandId> {
    let EntryKind::Client { proposal, .. } = entry else { return None };
    Some(CommandId::new(proposal.proposer, proposal.sequence))
}

/// The result of executing the next slot's value on a copy of the state.
#[derive(Debug)]
#[non_exhaustive]
pub struct Preview {
    /// The state after the value is executed.
    pub state: State,
    /// Whether the value begins a leader's term.
    pub begins_term: bool,
    /// The id of the client command that was executed. `None` if the value is not a client command, or if the
    /// command was skipped as a duplicate or as out of order.
    pub command: Option<CommandId>,
    /// The negotiated session timeout, if the command opens or resumes a session.
    pub timeout_ms: Option<u32>,
    /// For a close command: the session to close.
    pub closes: Option<SessionId>,
}

/// Executes a value on a copy of the state.
pub fn preview(before: &State, value: &Value<Entry>) -> Preview {
    let mut state = before.clone();
    let applied = state.execute(value, &mut Vec::new());
    let begins_term = matches!(applied, Applied::Led(_));
    let mut preview = Preview { state, begins_term, command: None, timeout_ms: None, closes: None };

    let Value::Command(Entry(EntryKind::Client { proposal, .. })) = value else { return preview };
    let is_counted =
        before.next_sequence(proposal.proposer) != preview.state.next_sequence(proposal.proposer);
    if is_counted || applied != Applied::Nothing {
        preview.command = Some(CommandId::new(proposal.proposer, proposal.sequence));
    }

    match *proposal.command {
        Command::Open { timeout_ms, .. } | Command::Attach { timeout_ms, .. } => {
            preview.timeout_ms = Some(timeout_ms)
        }
        Command::Close { session, .. } => preview.closes = Some(session),
        _ => {}
    }
    preview
}

/// The state of a leader that has executed the first entry of its term, as the model checks see it.
#[derive(Debug)]
#[non_exhaustive]
pub struct Leadership {
    /// The leader's configuration number and ballot.
    pub term: (u64, Ballot),
    /// The sessions for which the leader has an expiry deadline.
    pub timed: Vec<SessionId>,
    /// The number of heartbeats that the leader has accepted in this term.
    pub heartbeats: u64,
}

/// A view of the node's leadership; `None` unless the node leads and has executed its term's first entry.
pub fn leadership(node: &Node) -> Option<Leadership> {
    node.term.as_ref()?.leadership(node.state.configuration())
}

/// Whether a leader that has already proposed `proposed` session expiries in this tick could propose another.
pub fn has_room(node: &Node, proposed: usize) -> bool {
    let expiry = Entry(EntryKind::Expire { ballot: Ballot::ZERO, session: SessionId(0), connection: 0 });
    proposed < node.config.reaps_per_tick as usize && node.replica.admit(expiry.weight()).is_ok()
}

/// Whether the node is the leader, and is delaying new commands to batch them because its last commit was
/// slow.
pub fn is_pacing(node: &Node) -> bool {
    node.term.as_ref().is_some_and(|term| term.pacing.is_slow)
}

/// Whether the node is a leader whose contact with a quorum is overdue: no quorum has confirmed its
/// leadership for `ready_ticks`. Such a node still counts as ready, because it waits longer while round trips
/// are slow. The catalog's timers are paused in this state.
pub fn is_overdue_leader(node: &Node) -> bool {
    node.heartbeats.is_overdue() && leadership(node).is_some()
}

/// The duration of one tick, in milliseconds.
pub fn tick_ms(node: &Node) -> u32 {
    node.config.tick_ms
}

/// The node's own commands that are not yet executed.
pub fn pending(node: &Node) -> Vec<CommandId> {
    node.proposer.sequences().map(|sequence| CommandId::new(node.proposer.id, sequence)).collect()
}

/// The active sessions that a heartbeat reports; `None` for any other message.
pub fn reported(message: &Message) -> Option<&[SessionId]> {
    match message {
        Message::Peer(PeerMessage(
            Peer::Heartbeat { sessions, .. } | Peer::QueryHeartbeat { sessions, .. },
        )) => Some(sessions),
        _ => None,
    }
}

/// The leader's answer to a heartbeat that asked about idle sessions: the milliseconds until each of them
/// expires. `node` must be the leader and must have just handled that heartbeat, producing `effects`.
pub fn remaining<'n>(node: &'n Node, effects: &'n [Effect<Node>]) -> &'n [(SessionId, u32)] {
    if let Some(remaining) = node.term.as_ref().and_then(|term| term.newest_answers()) {
        return remaining;
    }

    // A leader that is the only voter confirms a heartbeat at once, so its answer is already in `effects`.
    for effect in effects {
        if let Effect::Send { message: Message::Peer(PeerMessage(message)), .. } = effect
            && let Peer::QueryConfirmed { remaining, .. } = message
        {
            return remaining;
        }
    }
    &[]
}

/// The random number that identifies the sender's process (`Config::audit_nonce`), if the message is a
/// `Peer::Statement`.
pub fn nonce_of(message: &Message) -> Option<u64> {
    let Message::Peer(PeerMessage(Peer::Statement(statement))) = message else { return None };
    Some(statement.synced.run.nonce)
}

/// Whether the message starts a new audit with a peer that this node already trusts. In an audit, two nodes
/// exchange descriptions of their disks (statements) to detect lost writes.
pub fn reopens_audit(node: &Node, peer: NodeId, message: &Message) -> bool {
    let Message::Peer(PeerMessage(Peer::Statement(statement))) = message else { return false };
    statement.review.is_none() && node.trusts(peer)
}

/// Whether the node accepts the commands and heartbeats of this peer: it is a member, and has passed the audit.
pub fn listens_to(node: &Node, peer: NodeId) -> bool {
    node.is_member(peer) && node.trusts(peer)
}
