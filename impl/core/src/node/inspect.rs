//! Read-only views of a node's private state, entries and messages, for its refinement mappings. Not a stable interface.

use super::entry::{Command, EntryKind, ProposerId};
use super::message::{Peer, PeerMessage};
use super::state::Applied;
use super::{Entry, Message, Node, State};
use crate::lock::SessionId;
use crate::paxos::{Ballot, Value};
use quorate_machine::{Effect, NodeId, Weigh};
use serde::{Deserialize, Serialize};

/// Identifies a command by the run of the node that proposed it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CommandId {
    /// The node.
    pub node: NodeId,
    /// The epoch of its disk.
    pub disk: u64,
    /// The number of its start from that disk.
    pub start: u32,
    /// The number of the run's earlier commands.
    pub sequence: u64,
}

impl CommandId {
    fn new(proposer: ProposerId, sequence: u64) -> CommandId {
        CommandId { node: proposer.node, disk: proposer.disk, start: proposer.start, sequence }
    }
}

/// What the value of the next slot asks for, and what it does.
#[derive(Debug)]
#[non_exhaustive]
pub struct Preview {
    /// The state after it.
    pub state: State,
    /// Whether it begins a term.
    pub begins_term: bool,
    /// The command that takes effect.
    pub command: Option<CommandId>,
    /// For a handshake: the negotiated timeout.
    pub timeout_ms: Option<u32>,
    /// The session that its client asks to close.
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

/// A leader whose first entry is executed.
#[derive(Debug)]
#[non_exhaustive]
pub struct Leadership {
    /// Its configuration and its ballot.
    pub term: (u64, Ballot),
    /// The sessions that have a deadline.
    pub timed: Vec<SessionId>,
    /// The number of heartbeats that it has counted.
    pub heartbeats: u64,
}

/// `None` unless the node has taken up a leader's duties.
pub fn leadership(node: &Node) -> Option<Leadership> {
    node.term.as_ref()?.leadership(node.state.configuration())
}

/// Whether a leader that has proposed so many expiries at this tick could propose another.
pub fn has_room(node: &Node, proposed: usize) -> bool {
    let expiry = Entry(EntryKind::Expire { ballot: Ballot::ZERO, session: SessionId(0), connection: 0 });
    proposed < node.config.reaps_per_tick as usize && node.replica.admit(expiry.weight()).is_ok()
}

/// Whether the node leads, and holds new commands back because its last commit was slow.
pub fn is_pacing(node: &Node) -> bool {
    node.term.as_ref().is_some_and(|term| term.pacing.is_slow)
}

/// Whether the node leads, and is ready only because its timeout has adapted. Its agent's clock stands still meanwhile.
pub fn is_overdue_leader(node: &Node) -> bool {
    node.heartbeats.is_overdue() && leadership(node).is_some()
}

/// The period of the node's clock.
pub fn tick_ms(node: &Node) -> u32 {
    node.config.tick_ms
}

/// The commands for which the node waits.
pub fn pending(node: &Node) -> Vec<CommandId> {
    node.proposer.sequences().map(|sequence| CommandId::new(node.proposer.id, sequence)).collect()
}

/// For a heartbeat: the sessions that it reports.
pub fn reported(message: &Message) -> Option<&[SessionId]> {
    match message {
        Message::Peer(PeerMessage(
            Peer::Heartbeat { sessions, .. } | Peer::QueryHeartbeat { sessions, .. },
        )) => Some(sessions),
        _ => None,
    }
}

/// For a leader that has just counted a heartbeat with these effects: the milliseconds that it says each silent session has left.
pub fn remaining<'n>(node: &'n Node, effects: &'n [Effect<Node>]) -> &'n [(SessionId, u32)] {
    if let Some(remaining) = node.term.as_ref().and_then(|term| term.newest_answers()) {
        return remaining;
    }

    // A sole voter confirms at once.
    for effect in effects {
        if let Effect::Send { message: Message::Peer(PeerMessage(message)), .. } = effect
            && let Peer::QueryConfirmed { remaining, .. } = message
        {
            return remaining;
        }
    }
    &[]
}

/// For a statement: the random number of the process that sent it.
pub fn nonce_of(message: &Message) -> Option<u64> {
    let Message::Peer(PeerMessage(Peer::Statement(statement))) = message else { return None };
    Some(statement.synced.run.nonce)
}
