//! Performs the outputs of the driver.

use super::timers::Timers;
use crate::error::Error;
use crate::network::Network;
use crate::storage::Storage;
use quorate_core::channel::{Receiver, Status};
use quorate_machine::{Machine, NodeId, Output, RequestId, Shell};
use std::fmt::Debug;
use std::ops::RangeInclusive;
use std::time::Duration;

pub(super) type Durations<K> = Box<dyn FnMut(K) -> RangeInclusive<Duration> + Send>;

pub(super) type OnNotice<N> = Box<dyn FnMut(N) + Send>;

/// An error stops the node, or refuses its start.
pub(super) type CheckNotice<N> = Box<dyn Fn(&N) -> Result<(), Error> + Send>;

/// Makes the request that tells the machine how many more bytes its directory can take.
pub(super) type RoomRequest<R> = fn(u64) -> R;

pub(super) struct SystemShell<M: Machine> {
    pub(super) storage: Storage<M>,
    pub(super) network: Network<M::Message>,
    pub(super) calls: Receiver<NoStatus, M::Request, M::Response>,
    pub(super) room_request: Option<RoomRequest<M::Request>>,
    pub(super) timers: Timers<M::TimerKind>,
    pub(super) durations: Option<Durations<M::TimerKind>>,
    pub(super) on_notice: OnNotice<M::Notice>,
    pub(super) check_notice: CheckNotice<M::Notice>,
    /// Once this is set, nothing more is committed.
    pub(super) failure: Option<Error>,
}

impl<M: Machine + 'static> SystemShell<M> {
    pub(super) fn perform(&mut self, output: Output<M>) {
        match output {
            Output::Send { to, message } => self.send(to, message),
            Output::Write(write) => self.write(write),
            Output::Reply { id, response } => self.reply(id, response),
            Output::Publish(notice) => self.publish(notice),
            Output::SetTimer(kind) => self.set_timer(kind),
            Output::CancelTimer(kind) => self.cancel_timer(kind),
        }
    }
}

impl<M: Machine + 'static> Shell<M> for SystemShell<M> {
    fn send(&mut self, to: NodeId, message: M::Message) {
        self.network.send(to, &message);
    }

    fn write(&mut self, write: M::Write) {
        if let Err(error) = self.storage.push(write) {
            self.failure = Some(error);
        }
    }

    fn reply(&mut self, id: RequestId, response: M::Response) {
        self.calls.settle(id, response);
    }

    fn publish(&mut self, notice: M::Notice) {
        match (self.check_notice)(&notice) {
            Ok(()) => (self.on_notice)(notice),
            Err(error) => self.failure = Some(error),
        }
    }

    fn set_timer(&mut self, kind: M::TimerKind) {
        if let Some(durations) = &mut self.durations {
            self.timers.set(kind, durations(kind));
        } else {
            self.failure = Some(no_duration(kind));
        }
    }

    fn cancel_timer(&mut self, kind: M::TimerKind) {
        self.timers.cancel(kind);
    }
}

pub(super) fn no_duration(kind: impl Debug) -> Error {
    Error::invalid(format_args!("the timer {kind:?} has no duration: call `NodeBuilder::timers`"))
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
