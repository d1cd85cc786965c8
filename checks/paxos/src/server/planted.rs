//! Known defects, injected by a layer that wraps the production server. The layer alters incoming requests
//! and outgoing snapshots.

use super::core::{Answer, Asked, Chunk, Core, Disk};
use quorate::wrapper::Layer;
use quorate_core::{
    paxos::server::clients::{CommandId, Sequence},
    paxos::{
        self, ReplicaRole,
        server::{Config, Request, Response, ServerChunk},
    },
};
use quorate_flat::Set;
use quorate_machine::{Effect, Effects, Input, Machine, NodeId, Replicated};
use serde::Serialize;

/// The file that the traces of a defect link to.
pub(super) const FILE: &str = file!();

/// A known defect.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub enum Defect {
    /// No defect: inputs and effects pass through the layer unchanged. This is the control for the other
    /// defects.
    Nothing,
    /// P19-proposal, an incomplete fix of P19: retries are deduplicated only by the leader, when it proposes
    /// them. Every attempt gets its own sequence number, so no server detects a duplicate at execution.
    AtProposalOnly,
    /// P19-table: a snapshot lacks the client table. A server that restores it executes every retry as a new command.
    WithoutTable,
    /// P23: a server that believes that it leads answers a read at once, from its own state.
    LocalRead,
}

impl Defect {
    /// The defect's id. The table in `model/src/paxos/mod.rs` explains the numbers.
    pub fn id(self) -> &'static str {
        match self {
            Defect::Nothing => "nothing",
            Defect::AtProposalOnly => "P19-proposal",
            Defect::WithoutTable => "P19-table",
            Defect::LocalRead => "P23",
        }
    }

    /// A short description of the defect.
    pub fn what(self) -> &'static str {
        match self {
            Defect::Nothing => "nothing is wrong",
            Defect::AtProposalOnly => "a retry is recognised when it is proposed, not when it is executed",
            Defect::WithoutTable => "the client table is left out of snapshots",
            Defect::LocalRead => "a leader answers reads from its own state",
        }
    }
}

/// The configuration of a server and of the layer that injects a defect into it.
#[derive(Clone, Debug)]
pub struct Setup {
    /// The configuration of the server.
    pub server: Config,
    /// The planted defect, if any.
    pub defect: Option<Defect>,
}

/// The layer that adds a defect to a server.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct Planted {
    defect: Option<Defect>,
    /// The commands that this server has proposed. Used only by [`Defect::AtProposalOnly`].
    seen: Set<(u64, Sequence)>,
}

impl Layer<Core> for Planted {
    type Config = Setup;

    fn recover(setup: &Setup, id: NodeId, durable: &Disk) -> (Core, Planted) {
        let planted = Planted { defect: setup.defect, seen: Set::new() };
        (Core::recover(&setup.server, id, durable), planted)
    }

    fn handle(&mut self, server: &mut Core, input: Input<Core>, effects: &mut Effects<Core>) {
        let input = match input {
            Input::Request { id, request } => match self.request(server, request) {
                Ok(request) => Input::Request { id, request },
                Err(response) => return effects.reply(id, response),
            },
            input => input,
        };
        if !matches!(self.defect, Some(Defect::WithoutTable | Defect::Nothing)) {
            return server.handle(input, effects);
        }
        let mut right = Effects::default();
        server.handle(input, &mut right);
        let is_spoiled = self.defect == Some(Defect::WithoutTable);
        let spoil = |effect| if is_spoiled { without_table(effect) } else { effect };
        right.drain().for_each(|effect| effects.push(spoil(effect)));
    }

    fn check_invariants(&self, server: &Core) {
        // A defect may break the server's own invariants. The claims must detect it without those invariants.
        if matches!(self.defect, None | Some(Defect::Nothing)) {
            server.check_invariants();
        }
    }

    fn is_bare(&self) -> bool {
        self.defect.is_none()
    }
}

/// The modulus that recovers a command's original sequence number from the sequence number of an attempt.
const ATTEMPTS: u64 = 1 << 20;

/// Recovers the original command's request id from the request id of one of its attempts.
pub(super) fn command_of(attempt: &CommandId) -> CommandId {
    let sequence = Sequence(attempt.sequence.0 % ATTEMPTS);
    CommandId { sequence, acknowledged: attempt.acknowledged.min(sequence), ..*attempt }
}

impl Planted {
    /// Returns the request to pass to the server, or in `Err` a response that bypasses the server.
    fn request(&mut self, server: &Core, request: Asked) -> Result<Asked, Answer> {
        let leads = server.replica().standing() == ReplicaRole::Leader;
        match (self.defect, request) {
            (Some(Defect::AtProposalOnly), Request::Execute { stamp, command }) => {
                if !leads {
                    return Err(Response::NotLeader { leader: None });
                }
                if !self.seen.insert((stamp.client.0, stamp.sequence)) {
                    return Err(Response::Full);
                }
                Ok(Request::Execute { stamp: self.attempt(server, stamp), command })
            }
            (Some(Defect::LocalRead), Request::Read { query: () }) if leads => {
                Err(Response::Answer { answer: server.state().query(&()), index: server.applied() })
            }
            (_, request) => Ok(request),
        }
    }

    /// Makes a new request id for an attempt. Its sequence number is higher for a higher ballot, and within a
    /// ballot for a later command.
    fn attempt(&self, server: &Core, stamp: CommandId) -> CommandId {
        let ballot = server.replica().promised();
        let attempt = (ballot.round << 16 | u64::from(ballot.node.0) << 12) + self.seen.len() as u64;
        let attempt = Sequence(attempt * ATTEMPTS + stamp.sequence.0);
        CommandId { sequence: attempt, acknowledged: attempt, ..stamp }
    }
}

/// Empties the client table in the snapshot chunk that `effect` sends or writes. Other effects and other
/// chunks are returned unchanged.
fn without_table(effect: Effect<Core>) -> Effect<Core> {
    let empty = |chunk: Chunk| match chunk {
        ServerChunk::Sessions(_) => ServerChunk::Sessions(Vec::new().into()),
        chunk => chunk,
    };
    match effect {
        Effect::Send { to, message: paxos::Message::Snapshot { upto, at, of, chunk } } => {
            Effect::Send { to, message: paxos::Message::Snapshot { upto, at, of, chunk: empty(chunk) } }
        }
        Effect::Persist(paxos::Write::Chunk { upto, at, of, chunk }) => {
            Effect::Persist(paxos::Write::Chunk { upto, at, of, chunk: empty(chunk) })
        }
        effect => effect,
    }
}
