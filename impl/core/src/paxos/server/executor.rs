//! The replicated state: the client table and the state machine, always at the same slot.
//!
//! `applied` is the next slot to execute. A `stamp` is the id by which the client table recognises a repeated
//! command.

use super::clients::{Client, CommandId, CommandStatus, Limits, Opened, Refusal, Table};
use super::command::{Command, ServerChunk};
use super::terms;
use crate::paxos::history::{LogHash, RunningHash};
use crate::paxos::message::{Slot, Value};
use crate::paxos::state::Snapshot;
use quorate_machine::Replicated;
use serde::{Deserialize, Serialize};

/// A chunk of a snapshot of `A` and its client table.
pub(super) type ChunkOf<A> = ServerChunk<<A as Replicated>::Output, <A as Replicated>::Chunk>;

/// The state machine and the client table. Both have always executed the same slots.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound = "")]
pub(super) struct Executor<A: Replicated> {
    pub(super) state: A,
    pub(super) clients: Table<A::Output>,
    /// Every slot before this one is executed.
    pub(super) applied: Slot,
    pub(super) hash: Option<Box<RunningHash>>,
}

/// Receives the result of each executed log entry. `O` is a command's output, and `D` is a change.
pub(super) trait Listener<O, D> {
    /// The command at this slot made these changes. Called before `done`.
    fn changed(&mut self, slot: Slot, changes: Vec<D>);
    /// The command at this slot was executed, now or earlier.
    fn done(&mut self, slot: Slot, output: &O);
    /// The command at this slot opened a session.
    fn opened(&mut self, slot: Slot, opened: Opened);
    /// The command at this slot was refused.
    fn refused(&mut self, slot: Slot, refusal: Refusal);
}

impl<A: Replicated> Executor<A> {
    /// The state before any command.
    pub(super) fn new(limits: Limits) -> Self {
        Executor { state: A::default(), clients: Table::new(limits), applied: Slot(0), hash: None }
    }

    /// Restores the state from a snapshot; `None` if the state machine cannot read it.
    pub(super) fn restore(limits: Limits, snapshot: &Snapshot<ChunkOf<A>>) -> Option<Self> {
        let sessions = snapshot.chunks.iter().flat_map(|chunk| match chunk {
            ServerChunk::Sessions(sessions) => &**sessions,
            ServerChunk::State(_) | ServerChunk::Hash(_) => &[],
        });
        let clients = Table::restore(limits, sessions);

        let chunks = snapshot.chunks.iter().filter_map(|chunk| match chunk {
            ServerChunk::Sessions(_) | ServerChunk::Hash(_) => None,
            ServerChunk::State(chunk) => Some(chunk.clone()),
        });
        let state = A::restore(&chunks.collect::<Vec<_>>())?;

        let hash = match snapshot.chunks.last() {
            Some(ServerChunk::Hash(log)) => Some(Box::new(RunningHash::new(log.clone(), snapshot.upto))),
            _ => None,
        };
        Some(Executor { state, clients, applied: snapshot.upto, hash })
    }

    /// Executes the values chosen at the next slots, and reports each result to the listener.
    #[inline]
    pub(super) fn execute(
        &mut self,
        values: &[Value<Command<A::Command>>],
        listener: &mut impl Listener<A::Output, A::Change>,
    ) {
        let Executor { state, clients, applied, hash } = self;
        let mut changes = Vec::new();

        for value in values {
            let slot = *applied;
            *applied = slot.after(1);
            if hash.is_some() || terms::begins_term(value) {
                let hash = hash.get_or_insert_with(|| Box::new(RunningHash::new(LogHash::default(), slot)));
                terms::append(hash, value);
            }

            match value {
                Value::Command(Command::Execute { stamp, command }) => {
                    // The table calls this only for a command's first execution.
                    let run = || state.apply_noting(slot.0, command, &mut changes);
                    match clients.execute(slot.0, stamp, run) {
                        Ok(output) => {
                            if !changes.is_empty() {
                                listener.changed(slot, std::mem::take(&mut changes));
                            }
                            listener.done(slot, output);
                        }
                        Err(refusal) => listener.refused(slot, refusal),
                    }
                }
                Value::Command(Command::Open) => match clients.open(slot.0) {
                    Ok(opened) => listener.opened(slot, opened),
                    Err(refusal) => listener.refused(slot, refusal),
                },
                Value::Noop => {}
            }
        }
    }

    /// The status of a command, without executing it.
    #[inline(always)]
    pub(super) fn known(&self, stamp: &CommandId) -> CommandStatus<'_, A::Output> {
        self.clients.known(stamp)
    }
}

/// A snapshot in progress. It captures the state as it was at one slot, one chunk at a time.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound = "")]
pub(super) struct Capture<A: Replicated> {
    /// The snapshot covers exactly the slots before this one.
    pub(super) upto: Slot,
    /// The index of the next chunk.
    pub(super) at: u32,
    clients: Table<A::Output>,
    state: A::View,
    hash: Option<Box<LogHash>>,
}

impl<A: Replicated> Capture<A> {
    /// Starts a capture of the current state.
    pub(super) fn new(executor: &mut Executor<A>) -> Self {
        let clients = executor.clients.view();
        let state = executor.state.view();
        let hash = executor.hash.as_ref().map(|hash| Box::new(hash.log.clone()));
        Capture { upto: executor.applied, at: 0, clients, state, hash }
    }

    /// The total number of chunks.
    pub(super) fn chunks(&self) -> u32 {
        self.clients
            .chunks()
            .saturating_add(A::chunks(&self.state))
            .saturating_add(self.hash.is_some().into())
    }

    /// The next chunk.
    pub(super) fn next_chunk(&self) -> ChunkOf<A> {
        let table_chunks = self.clients.chunks();
        if self.at < table_chunks {
            let clients: Vec<Client<_>> = self.clients.chunk(self.at).cloned().collect();
            ServerChunk::Sessions(clients.into())
        } else if let Some(hash) = &self.hash
            && self.at + 1 == self.chunks()
        {
            ServerChunk::Hash(LogHash::clone(hash))
        } else {
            ServerChunk::State(A::chunk(&self.state, self.at - table_chunks))
        }
    }
}
