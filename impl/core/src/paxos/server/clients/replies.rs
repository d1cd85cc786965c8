//! Client and command ids, and the cached replies of one client.

use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::fmt;

/// Identifies a client. An id is never reused.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct ClientId(pub u64);

/// The sequence number of a client's command, from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Sequence(pub u64);

impl fmt::Display for ClientId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Identifies one command of one client.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct CommandId {
    /// The client that sent the command.
    pub client: ClientId,
    /// The command's sequence number. The same in every retry.
    pub sequence: Sequence,
    /// The lowest sequence number whose reply the client still needs. At most `sequence`.
    pub acknowledged: Sequence,
}

/// Why a command was not executed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Refusal {
    /// The client has already acknowledged this command's reply, so the reply was discarded. The table no
    /// longer shows whether the command took effect.
    Stale,
    /// The client has no session: it never opened one, or the session was evicted.
    NoSession,
    /// The command's sequence number exceeds the client's lowest unacknowledged one by
    /// [`Limits::pipeline`](super::Limits::pipeline) or more.
    TooFar,
}

/// What the client table knows about an incoming command, which may be a retry.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CommandStatus<'a, O> {
    /// The table has no record of the command.
    New,
    /// The command was executed, with this reply.
    Executed(&'a O),
    /// The command's reply was acknowledged and discarded.
    Stale,
}

/// One client's entry in the client table.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Client<O> {
    pub(super) id: ClientId,
    /// The log index of the client's latest activity.
    pub(super) active: u64,
    acknowledged: Sequence,
    /// The reply to the command with sequence number `acknowledged`, if that command was executed. It is
    /// stored inline, so that a client with one command in flight needs no allocation.
    first: Option<O>,
    /// The replies to the commands after `acknowledged`. Together with `first`, at most `Limits::pipeline` entries.
    rest: VecDeque<Option<O>>,
}

impl<O> Client<O> {
    pub(super) fn new(id: ClientId, active: u64) -> Self {
        Client { id, active, acknowledged: Sequence(0), first: None, rest: VecDeque::new() }
    }

    /// Looks up the cached reply to a command. The cache begins at `acknowledged`: with `first`, and then `rest`.
    #[inline(always)]
    pub(super) fn known(&self, sequence: Sequence) -> CommandStatus<'_, O> {
        let reply = match sequence.0.checked_sub(self.acknowledged.0) {
            None => return CommandStatus::Stale,
            Some(0) => self.first.as_ref(),
            Some(offset) => {
                usize::try_from(offset - 1).ok().and_then(|offset| self.rest.get(offset)?.as_ref())
            }
        };
        reply.map_or(CommandStatus::New, CommandStatus::Executed)
    }

    /// Forgets the replies below `acknowledged`.
    #[inline(always)]
    pub(super) fn acknowledge(&mut self, acknowledged: Sequence) {
        let discarded = acknowledged.0.saturating_sub(self.acknowledged.0);
        if discarded == 0 {
            return;
        }

        self.acknowledged = acknowledged;
        self.first = None;
        if !self.rest.is_empty() {
            // One of the discarded replies was `first`.
            self.advance(discarded - 1);
        }
    }

    /// Advances the cached replies: discards the first `skipped` entries of `rest`, and moves the next entry
    /// to `first`.
    fn advance(&mut self, skipped: u64) {
        let discarded = usize::try_from(skipped).unwrap_or(usize::MAX).min(self.rest.len());
        self.rest.drain(..discarded);
        self.first = self.rest.pop_front().flatten();
    }

    /// The cache entry for the reply to `sequence`; it is `None` if the command has not been executed.
    #[inline(always)]
    pub(super) fn reply_of(&mut self, sequence: Sequence, pipeline: u32) -> Result<&mut Option<O>, Refusal> {
        let offset = sequence.0.checked_sub(self.acknowledged.0).ok_or(Refusal::Stale)?;
        if offset >= u64::from(pipeline) {
            return Err(Refusal::TooFar);
        }

        if offset == 0 { Ok(&mut self.first) } else { Ok(self.rest_entry(offset as usize - 1)) }
    }

    /// The entry at index `offset` of `rest`, which grows as needed.
    fn rest_entry(&mut self, offset: usize) -> &mut Option<O> {
        while self.rest.len() <= offset {
            self.rest.push_back(None);
        }
        &mut self.rest[offset]
    }

    /// Whether the cached replies fit within the pipeline limit.
    pub(super) fn fits(&self, pipeline: u32) -> bool {
        self.rest.len() < (pipeline as usize).max(1)
    }
}
