//! One client: how its commands are named, and the replies that are kept for it.

use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::fmt;

/// Names a client, and no other ever.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct ClientId(pub u64);

/// Numbers a client's commands, from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Sequence(pub u64);

impl fmt::Display for ClientId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Names one command of one client.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct CommandId {
    /// The client that sent the command.
    pub client: ClientId,
    /// Its number. The same in every attempt.
    pub sequence: Sequence,
    /// The lowest number whose reply the client still wants; it has those of all before. Not above `sequence`.
    pub acknowledged: Sequence,
}

/// Why a command was not executed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Refusal {
    /// The client said that it needs the reply no more, and so it is gone. Whether the command took effect is unknown.
    Stale,
    /// The client has no session, or no longer: it was evicted.
    NoSession,
    /// The number is [`Limits::pipeline`](super::Limits::pipeline) or more above the lowest that the client still wants.
    TooFar,
}

/// The table's knowledge of a command that arrives, perhaps again.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CommandStatus<'a, O> {
    /// Nothing.
    New,
    /// It was executed, and this was the reply.
    Executed(&'a O),
    /// Its reply was acknowledged and is gone.
    Stale,
}

/// The table's memory of one client while its session lasts.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Client<O> {
    pub(super) id: ClientId,
    /// The index of its newest command.
    pub(super) active: u64,
    acknowledged: Sequence,
    /// The reply to the number `acknowledged`, if it was executed. A client that has one command under way needs no
    /// other place, and no other memory.
    first: Option<O>,
    /// The replies to the numbers after it, likewise. With `first`, never longer than the pipeline.
    rest: VecDeque<Option<O>>,
}

impl<O> Client<O> {
    pub(super) fn new(id: ClientId, active: u64) -> Self {
        Client { id, active, acknowledged: Sequence(0), first: None, rest: VecDeque::new() }
    }

    #[inline(always)]
    pub(super) fn known(&self, sequence: Sequence) -> CommandStatus<'_, O> {
        let reply = match sequence.0.checked_sub(self.acknowledged.0) {
            None => return CommandStatus::Stale,
            Some(0) => self.first.as_ref(),
            Some(nth) => usize::try_from(nth - 1).ok().and_then(|nth| self.rest.get(nth)?.as_ref()),
        };
        reply.map_or(CommandStatus::New, CommandStatus::Executed)
    }

    /// Forgets the replies below `acknowledged`.
    #[inline(always)]
    pub(super) fn acknowledge(&mut self, acknowledged: Sequence) {
        let gone = acknowledged.0.saturating_sub(self.acknowledged.0);
        if gone == 0 {
            return;
        }
        self.acknowledged = acknowledged;
        self.first = None;
        if !self.rest.is_empty() {
            self.advance(gone - 1);
        }
    }

    /// Slides the window: the reply `between + 1` places on becomes `first`.
    fn advance(&mut self, between: u64) {
        let gone = usize::try_from(between).unwrap_or(usize::MAX).min(self.rest.len());
        self.rest.drain(..gone);
        self.first = self.rest.pop_front().flatten();
    }

    /// The place of the reply to `sequence`, which may not be there yet.
    #[inline(always)]
    pub(super) fn reply_of(&mut self, sequence: Sequence, pipeline: u32) -> Result<&mut Option<O>, Refusal> {
        let nth = sequence.0.checked_sub(self.acknowledged.0).ok_or(Refusal::Stale)?;
        if nth >= u64::from(pipeline) {
            return Err(Refusal::TooFar);
        }
        let Some(nth) = (nth as usize).checked_sub(1) else { return Ok(&mut self.first) };
        Ok(self.later(nth))
    }

    /// A place that is not the first.
    fn later(&mut self, nth: usize) -> &mut Option<O> {
        while self.rest.len() <= nth {
            self.rest.push_back(None);
        }
        &mut self.rest[nth]
    }

    /// Whether it remembers no more than a pipeline's replies.
    pub(super) fn fits(&self, pipeline: u32) -> bool {
        self.rest.len() < (pipeline as usize).max(1)
    }
}
