//! Client histories: operations, their responses, and the order of both.

use crate::trace::sorting::SharedSort;
use serde::{Deserialize, Serialize};
use std::ops::Index;

mod read;

/// Identifies an operation within one history. Ids follow the order of invocation.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct OperationId(u32);

impl OperationId {
    /// The operation's index in its history, from 0.
    pub fn index(self) -> usize {
        self.0 as usize
    }
}

/// The outcome of an operation, as its client knows it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Completion<R> {
    /// The client is still waiting.
    Pending,
    /// The client received a response.
    Completed {
        /// The logical time of the response: its index among the history's events.
        at: u64,
        /// The response.
        response: R,
    },
    /// The client will never learn the outcome: it gave up, or the connection broke. The operation may have taken
    /// effect at any moment after its invocation, may still do so, or may never do so.
    Unknown,
    /// The client learned that the operation did not take effect and never will.
    Failed {
        /// The logical time of the failure: its index among the history's events.
        at: u64,
    },
}

/// One operation.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Operation<O, R> {
    /// The client. Only a label: a client may have several operations in flight.
    pub client: u64,
    /// The operation itself.
    pub asked: O,
    /// The logical time of the invocation: its index among the history's events.
    pub invoked: u64,
    /// The outcome.
    pub outcome: Completion<R>,
}

impl<O, R> Operation<O, R> {
    /// The logical time of the response, and the response, if there is one.
    pub fn response(&self) -> Option<(u64, &R)> {
        match &self.outcome {
            Completion::Completed { at, response } => Some((*at, response)),
            Completion::Pending | Completion::Unknown | Completion::Failed { .. } => None,
        }
    }

    /// The logical time at which the client learned the outcome, by a response or a failure.
    pub fn settled(&self) -> Option<u64> {
        match &self.outcome {
            Completion::Completed { at, .. } | Completion::Failed { at } => Some(*at),
            Completion::Pending | Completion::Unknown => None,
        }
    }
}

/// An error for an event that cannot be recorded, because it contradicts the history so far.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum HistoryError {
    /// The operation does not belong to this history.
    #[error("operation {} was never invoked in this history", .0.index())]
    Stranger(OperationId),
    /// The operation was answered before, or is known to have failed.
    #[error("operation {} already has a response or failure", .0.index())]
    Answered(OperationId),
}

/// A history of client operations and their responses. Record events in the order in which they happen, because
/// the recording order defines the history's logical time.
///
/// A history serializes as its operations and the number of its events. Deserialization validates the input,
/// because a checker could call an ill-formed history linearizable. A history is rejected if an operation
/// completes before it is invoked, if two events have the same time, or if a time is not below the number of
/// events. The error gives the index of the operation and the reason; `serde_json` adds line and column.
/// Operations may be listed in any order: they are sorted by invocation, and an [`OperationId`] is an index
/// in that order.
///
/// ```
/// use quorate::linear::History;
/// let text = r#"{"events": 2, "operations": [
///     {"client": 1, "asked": "write 7", "invoked": 1, "outcome": {"Completed": {"at": 0, "response": "done"}}}]}"#;
/// let refused = serde_json::from_str::<History<String, String>>(text).expect_err("expected an error");
/// let reason = "operation 0 completes at time 0, which is not after its invocation at time 1";
/// assert!(refused.to_string().starts_with(reason));
/// assert_eq!(refused.line(), 2);
/// ```
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct History<O, R> {
    operations: Vec<Operation<O, R>>,
    events: u64,
}

impl<O, R> Default for History<O, R> {
    fn default() -> Self {
        History { operations: Vec::new(), events: 0 }
    }
}

impl<O, R> History<O, R> {
    /// Records that `client` invokes an operation.
    ///
    /// # Panics
    /// After 2^32 operations.
    pub fn invoke(&mut self, client: u64, asked: O) -> OperationId {
        let id = OperationId(
            u32::try_from(self.operations.len())
                .expect("expected a history to have fewer than 2^32 operations"),
        );
        let invoked = self.tick();
        self.operations.push(Operation { client, asked, invoked, outcome: Completion::Pending });
        id
    }

    /// Records the response to `id`. This is allowed after the client gave up: a late response still shows what
    /// happened.
    ///
    /// # Errors
    /// If the operation already has a response or failure, or does not belong to this history.
    pub fn complete(&mut self, id: OperationId, response: R) -> Result<(), HistoryError> {
        let at = self.events;
        self.open(id)?.outcome = Completion::Completed { at, response };
        self.tick();
        Ok(())
    }

    /// Records that the operation did not take effect and never will: a definite failure, such as a request that was
    /// refused before it was proposed. Do not use this for a timeout; that is [`History::unknown`].
    ///
    /// # Errors
    /// If the operation already has a response or failure, or does not belong to this history.
    pub fn failed(&mut self, id: OperationId) -> Result<(), HistoryError> {
        let at = self.events;
        self.open(id)?.outcome = Completion::Failed { at };
        self.tick();
        Ok(())
    }

    /// Records that the client of `id` gives up, and will not learn whether and when the operation takes effect.
    ///
    /// # Errors
    /// If the operation already has a response or failure, or does not belong to this history.
    pub fn unknown(&mut self, id: OperationId) -> Result<(), HistoryError> {
        self.open(id)?.outcome = Completion::Unknown;
        Ok(())
    }

    /// Every operation, in the order of invocation.
    pub fn operations(&self) -> impl ExactSizeIterator<Item = (OperationId, &Operation<O, R>)> {
        self.operations.iter().enumerate().map(|(index, operation)| (OperationId(index as u32), operation))
    }

    /// The number of operations.
    pub fn len(&self) -> usize {
        self.operations.len()
    }

    /// Whether there are no operations.
    pub fn is_empty(&self) -> bool {
        self.operations.is_empty()
    }

    /// The sub-history that contains only the operations `ids`. They keep their times, but get new ids.
    ///
    /// # Panics
    /// If an operation does not belong to this history.
    pub fn only(&self, ids: &[OperationId]) -> Self
    where
        O: Clone,
        R: Clone,
    {
        let mut operations: Vec<_> = ids.iter().map(|id| self[*id].clone()).collect();
        operations.shared_sort_by_key(|operation| operation.invoked);
        History { operations, events: self.events }
    }

    fn open(&mut self, id: OperationId) -> Result<&mut Operation<O, R>, HistoryError> {
        let operation = self.operations.get_mut(id.index()).ok_or(HistoryError::Stranger(id))?;
        match operation.outcome {
            Completion::Completed { .. } | Completion::Failed { .. } => Err(HistoryError::Answered(id)),
            Completion::Pending | Completion::Unknown => Ok(operation),
        }
    }

    fn tick(&mut self) -> u64 {
        self.events += 1;
        self.events - 1
    }
}

impl<O, R> Index<OperationId> for History<O, R> {
    type Output = Operation<O, R>;

    fn index(&self, id: OperationId) -> &Operation<O, R> {
        &self.operations[id.index()]
    }
}
