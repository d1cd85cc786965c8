//! A share of a lock of one round trip, as one client takes it and gives it back.
//!
//! The lock's queue is part of the replicated state, so there is nothing to look for after a lost answer: the same request again is
//! answered with what the session has.

use super::Step;
use crate::lock::{
    frontend::{Body, ClientRequest},
    message::{Operations, Zxid},
    native::{Demand, LockReply, LockRequest, WaitOutcome},
    service::ServiceOutput,
};
use serde::{Deserialize, Serialize};

/// One client at one lock.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Share {
    name: String,
    demand: Demand,
    phase: Phase,
}

/// How far it is.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Phase {
    /// It neither has the lock nor wants it.
    Idle,
    /// It has asked for the lock.
    Asking,
    /// It is in the queue.
    Waiting,
    /// It holds the lock.
    Holding(Zxid),
    /// It leaves the queue.
    Leaving,
    /// It gives the lock back.
    Releasing(Zxid),
}

impl Share {
    pub(super) fn new(name: String, demand: Demand) -> Self {
        Share { name, demand, phase: Phase::Idle }
    }

    /// The token with which it holds the lock.
    pub(super) fn token(&self) -> Option<Zxid> {
        match self.phase {
            Phase::Holding(token) => Some(token),
            _ => None,
        }
    }

    /// Is it in the queue?
    pub(super) fn waits(&self) -> bool {
        self.phase == Phase::Waiting
    }

    /// Does it neither have the lock nor want it?
    pub(super) fn is_idle(&self) -> bool {
        self.phase == Phase::Idle
    }

    /// Asks for the lock.
    pub(super) fn acquire(&mut self) -> Step {
        if self.phase != Phase::Idle {
            return Step::Nothing;
        }
        self.enter(Phase::Asking)
    }

    /// Gives the lock back, or leaves the queue. What is under way must be answered first.
    pub(super) fn release(&mut self) -> Step {
        match self.phase {
            Phase::Holding(token) => self.enter(Phase::Releasing(token)),
            Phase::Waiting => self.enter(Phase::Leaving),
            _ => Step::Nothing,
        }
    }

    /// These operations, which the server performs only for the holder of the lock.
    pub(super) fn guard(&self, operations: Operations) -> Option<ClientRequest> {
        Some(ClientRequest::Guarded { name: self.name.clone(), token: self.token()?, operations })
    }

    /// The session is gone, and the lock with it.
    pub(super) fn forget(&mut self) {
        self.phase = Phase::Idle;
    }

    /// The client is back after its connection broke. It may have been granted the lock meanwhile.
    pub(super) fn resume(&mut self, wants: bool) -> Step {
        match self.phase {
            Phase::Holding(token) => Step::Holds(token),
            Phase::Asking if !wants => self.enter(Phase::Leaving),
            phase => self.enter(phase),
        }
    }

    /// Enters a phase, with the request that belongs to it.
    fn enter(&mut self, phase: Phase) -> Step {
        self.phase = phase;
        let ask = match phase {
            Phase::Idle | Phase::Holding(_) => return Step::Nothing,
            Phase::Asking | Phase::Waiting => LockRequest::Acquire(self.demand),
            Phase::Leaving => LockRequest::Cancel,
            Phase::Releasing(token) => LockRequest::Release(token),
        };
        Step::Call(ClientRequest::Lock { name: self.name.clone(), ask })
    }

    /// The answer to the last request.
    pub(super) fn hear(&mut self, body: Body) -> Step {
        let told = match body {
            Body::Said(ServiceOutput::Lock(told)) => told,
            // Its session has moved or ended, which the server says next.
            _ => return Step::Nothing,
        };
        match (self.phase, told) {
            (Phase::Asking | Phase::Waiting, LockReply::Holds(token)) => self.hold(token),
            (Phase::Asking, LockReply::Waits) => {
                self.phase = Phase::Waiting;
                Step::Nothing
            }
            // It was granted the lock before it could leave the queue.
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

    /// The wait of a session is over.
    pub(super) fn settle(&mut self, settled: &WaitOutcome) -> Step {
        match (self.phase, settled.token) {
            _ if settled.name != self.name => Step::Nothing,
            (Phase::Asking | Phase::Waiting, Some(token)) => self.hold(token),
            (Phase::Waiting, None) => {
                self.phase = Phase::Idle;
                Step::Gone
            }
            // The answer to a request that is under way says the same.
            _ => Step::Nothing,
        }
    }

    fn hold(&mut self, token: Zxid) -> Step {
        self.phase = Phase::Holding(token);
        Step::Holds(token)
    }
}
