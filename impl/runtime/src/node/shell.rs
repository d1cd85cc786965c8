//! Performs the outputs of the driver.

use super::timers::Timers;
use crate::error::Error;
use crate::network::Network;
use crate::storage::{Storage, checked_size};
use quorate_core::channel::{Receiver, Status};
use quorate_machine::{Machine, NodeId, RequestId, Shell};
use std::ops::RangeInclusive;
use std::time::Duration;

pub(super) type Durations<K> = Box<dyn FnMut(K) -> RangeInclusive<Duration> + Send>;

/// An error stops the node.
pub(super) type OnNotice<N> = Box<dyn FnMut(N) -> Result<(), Error> + Send>;

pub(super) struct SystemShell<M: Machine> {
    pub(super) storage: Storage<M>,
    pub(super) network: Network<M::Message>,
    pub(super) calls: Receiver<NoStatus, M::Request, M::Response>,
    pub(super) timers: Timers<M::TimerKind>,
    pub(super) durations: Option<Durations<M::TimerKind>>,
    pub(super) on_notice: OnNotice<M::Notice>,
    /// Once this is set, nothing more is committed.
    pub(super) failure: Option<Error>,
}

impl<M: Machine> Shell<M> for SystemShell<M> {
    fn send(&mut self, to: NodeId, message: M::Message) {
        self.network.send(to, &message);
    }

    fn write(&mut self, write: M::Write) {
        // A type that cannot be decoded would otherwise show only at the next start.
        match checked_size(&write) {
            Ok(_) => self.storage.push(write),
            Err(error) => self.failure = Some(error),
        }
    }

    fn reply(&mut self, id: RequestId, response: M::Response) {
        self.calls.settle(id, response);
    }

    fn publish(&mut self, notice: M::Notice) {
        if let Err(error) = (self.on_notice)(notice) {
            self.failure = Some(error);
        }
    }

    fn set_timer(&mut self, kind: M::TimerKind) {
        if let Some(durations) = &mut self.durations {
            self.timers.set(kind, durations(kind));
        } else {
            let message = format!("the timer {kind:?} has no duration: call `NodeBuilder::timers`");
            self.failure = Some(Error::invalid(message));
        }
    }

    fn cancel_timer(&mut self, kind: M::TimerKind) {
        self.timers.cancel(kind);
    }
}

#[derive(Clone, Copy)]
pub(super) struct NoStatus;

impl Status for NoStatus {
    type Words = [u64; 0];

    fn to_words(self) -> [u64; 0] {
        []
    }

    fn from_words([]: [u64; 0]) -> NoStatus {
        NoStatus
    }
}
