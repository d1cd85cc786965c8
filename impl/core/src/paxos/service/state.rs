//! The entries of a replica's log, and their effect on the user's state. These types are stored.

use crate::paxos::member::{Configuration, Stop};
use quorate_machine::{Replicated, Weigh};
use serde::{Deserialize, Serialize};

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Entry<C> {
    /// `bytes` is the encoded size. Paxos bounds its messages by it, and so does not depend on the user's `Weigh`.
    Command { bytes: u32, command: C },
    /// Has no effect. A replica that has applied it has applied every command that completed before it was proposed.
    ReadBarrier,
    /// Ends a configuration, and is never applied. It belongs to format 2: a release of format 1 must be unable to
    /// decode it, because it would execute the entries that follow.
    Stop(Box<Configuration>),
    /// Begins a leader's term, and is never applied. It belongs to format 3: an earlier release must be unable to decode
    /// it, because its snapshots would lack the hash of the log.
    Term,
}

impl<C> Stop for Entry<C> {
    fn stop(next: Configuration) -> Self {
        Entry::Stop(Box::new(next))
    }

    fn next(&self) -> Option<&Configuration> {
        if let Entry::Stop(next) = self { Some(next) } else { None }
    }

    fn term() -> Self {
        Entry::Term
    }

    /// The log holds a command, and so does the checkpoint that replaces the log. A query is never refused.
    fn needed_room(&self) -> u64 {
        if let Entry::Command { bytes, .. } = self { 2 * u64::from(*bytes).max(1) } else { 0 }
    }
}

impl<C> Weigh for Entry<C> {
    fn weight(&self) -> u64 {
        match self {
            Entry::Command { bytes, .. } => u64::from(*bytes),
            Entry::ReadBarrier | Entry::Stop(_) | Entry::Term => 1,
        }
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct State<A>(A);

impl<A: Replicated> Replicated for State<A> {
    type Command = Entry<A::Command>;
    /// `None` for a read barrier.
    type Output = Option<A::Output>;
    type Query = A::Query;
    type Answer = A::Answer;
    type View = A::View;
    type Chunk = A::Chunk;
    type Change = A::Change;

    fn apply(&mut self, index: u64, entry: &Self::Command) -> Self::Output {
        self.apply_noting(index, entry, &mut Vec::new())
    }

    fn apply_noting(
        &mut self,
        index: u64,
        entry: &Self::Command,
        changes: &mut Vec<A::Change>,
    ) -> Self::Output {
        match entry {
            Entry::Command { command, .. } => Some(self.0.apply_noting(index, command, changes)),
            Entry::ReadBarrier | Entry::Stop(_) | Entry::Term => None,
        }
    }

    fn query(&self, query: &A::Query) -> A::Answer {
        self.0.query(query)
    }

    fn view(&self) -> A::View {
        self.0.view()
    }

    fn chunks(view: &A::View) -> u32 {
        A::chunks(view)
    }

    fn chunk(view: &A::View, at: u32) -> A::Chunk {
        A::chunk(view, at)
    }

    fn restore(chunks: &[A::Chunk]) -> Option<Self> {
        A::restore(chunks).map(State)
    }
}
