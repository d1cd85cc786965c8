//! The client side of a native lock: acquiring and releasing a share.
//!
//! The lock's queue is part of the replicated state, and requests are idempotent. After a lost reply the client
//! repeats its request, and the reply reports the session's current status.

use super::Step;
use crate::lock::{
    message::{Operations, Zxid},
    native::{Demand, LockReply, LockRequest, WaitOutcome},
    protocol::{Body, ClientRequest},
    service::ServiceOutput,
};
use serde::{Deserialize, Serialize};

/// One client's state for one native lock.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Share {
    name: String,
    demand: Demand,
    phase: Phase,
}

/// The client's progress in acquiring or releasing the lock.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Phase {
    /// Neither holding the lock nor waiting for it.
    Idle,
    /// An acquire request is in flight.
    Asking,
    /// Waiting in the queue.
    Waiting,
    /// Holding the lock.
    Holding(Zxid),
    /// A cancel request is in flight.
    Leaving,
    /// A release request is in flight.
    Releasing(Zxid),
}

impl Share {
    pub(super) fn new(name: String, demand: Demand) -> Self {
        Share { name, demand, phase: Phase::Idle }
    }

    /// The fencing token, if the client holds the lock.
    pub(super) fn token(&self) -> Option<Zxid> {
        match self.phase {
            Phase::Holding(token) => Some(token),
            _ => None,
        }
    }

    /// Whether the client is waiting in the queue.
    pub(super) fn waits(&self) -> bool {
        self.phase == Phase::Waiting
    }

    /// Whether the client neither holds the lock nor waits for it.
    pub(super) fn is_idle(&self) -> bool {
        self.phase == Phase::Idle
    }

    /// Requests the lock.
    pub(super) fn acquire(&mut self) -> Step {
        if self.phase != Phase::Idle {
            return Step::Nothing;
        }
        self.enter(Phase::Asking)
    }

    /// Releases the lock, or leaves the queue. Does nothing while a request is in flight.
    pub(super) fn release(&mut self) -> Step {
        match self.phase {
            Phase::Holding(token) => self.enter(Phase::Releasing(token)),
            Phase::Waiting => self.enter(Phase::Leaving),
            _ => Step::Nothing,
        }
    }

    /// A write that the server applies only if the client holds the lock.
    pub(super) fn guard(&self, operations: Operations) -> Option<ClientRequest> {
        Some(ClientRequest::Guarded { name: self.name.clone(), token: self.token()?, operations })
    }

    /// Resets the state after the session has ended, which releases the lock.
    pub(super) fn forget(&mut self) {
        self.phase = Phase::Idle;
    }

    /// Continues after a reconnection. The lock may have been granted in the meantime.
    pub(super) fn resume(&mut self, wants: bool) -> Step {
        match self.phase {
            Phase::Holding(token) => Step::Holds(token),
            Phase::Asking if !wants => self.enter(Phase::Leaving),
            phase => self.enter(phase),
        }
    }

    /// Enters a phase, and returns the request that the client must send in that phase.
    fn enter(&mut self, phase: Phase) -> Step {
        self.phase = phase;
        let request = match phase {
            Phase::Idle | Phase::Holding(_) => return Step::Nothing,
            Phase::Asking | Phase::Waiting => LockRequest::Acquire(self.demand),
            Phase::Leaving => LockRequest::Cancel,
            Phase::Releasing(token) => LockRequest::Release(token),
        };
        Step::Call(ClientRequest::Lock { name: self.name.clone(), request })
    }

    /// Handles the reply to the last request.
    pub(super) fn on_reply(&mut self, body: Body) -> Step {
        let reply = match body {
            Body::Said(ServiceOutput::Lock(reply)) => reply,
            // The session has moved or ended. The server closes the connection next.
            _ => return Step::Nothing,
        };

        match (self.phase, reply) {
            (Phase::Asking | Phase::Waiting, LockReply::Holds(token)) => self.hold(token),
            (Phase::Asking, LockReply::Waits) => {
                self.phase = Phase::Waiting;
                Step::Nothing
            }
            // The lock was granted before the cancel request was applied, so release it.
            (Phase::Leaving, LockReply::Holds(token)) => self.enter(Phase::Releasing(token)),
            (Phase::Leaving | Phase::Releasing(_), LockReply::Free) => {
                self.phase = Phase::Idle;
                Step::Free
            }
            (Phase::Asking | Phase::Waiting, LockReply::Free) => {
                self.phase = Phase::Idle;
                Step::Gone
            }
            (Phase::Asking, LockReply::Unfit) => {
                self.phase = Phase::Idle;
                Step::Failed
            }
            _ => Step::Nothing,
        }
    }

    /// Handles the end of the session's wait: a grant or a timeout.
    pub(super) fn on_wait_outcome(&mut self, settled: &WaitOutcome) -> Step {
        if settled.name != self.name {
            return Step::Nothing;
        }

        match (self.phase, settled.token) {
            (Phase::Asking | Phase::Waiting, Some(token)) => self.hold(token),
            (Phase::Waiting, None) => {
                self.phase = Phase::Idle;
                Step::Gone
            }
            // Ignore the event: the reply to the request in flight reports the same outcome.
            _ => Step::Nothing,
        }
    }

    fn hold(&mut self, token: Zxid) -> Step {
        self.phase = Phase::Holding(token);
        Step::Holds(token)
    }
}
