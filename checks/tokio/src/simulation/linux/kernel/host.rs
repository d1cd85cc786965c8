//! What the kernel knows of a server or a client.

use super::delay::Delay;
use crate::simulation::run::{Deviation, Millis};
use std::collections::VecDeque;
use tokio::task::Id;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Server,
    Client,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Status {
    New,
    Up,
    /// It has crashed, and its process is not freed yet.
    Dying(Deviation),
    Killed,
    PoweredOff,
}

pub(crate) struct Host {
    pub(crate) name: String,
    pub(crate) starts: u64,
    pub(crate) process: ProcessState,
    pub(super) role: Option<Role>,
    pub(super) status: Status,
    pub(super) has_finished: bool,
    pub(super) restart: Option<Delay>,
}

/// The part of a host that a crash resets.
#[derive(Default)]
pub(crate) struct ProcessState {
    pub(crate) main: Option<Id>,
    /// Each preempted task, and whether it also waits for the events of other hosts.
    pub(crate) preempted: Vec<(Id, bool)>,
    pub(crate) has_thread: bool,
    pub(crate) has_new_jobs: bool,
    /// One entry for the blocking jobs of each poll.
    pub(crate) batches: VecDeque<Delay>,
    /// When the runtime wants to wake. That may be before its next timer, to sort its timer wheel.
    pub(super) timer: Option<Millis>,
    pub(super) is_woken: bool,
    pub(super) is_stalled: bool,
}

impl Host {
    pub(super) fn new(name: &str) -> Host {
        Host {
            name: name.to_owned(),
            starts: 0,
            process: ProcessState::default(),
            role: None,
            status: Status::New,
            has_finished: false,
            restart: None,
        }
    }

    pub(super) fn is_client(&self) -> bool {
        self.role == Some(Role::Client)
    }

    pub(super) fn is_awaited(&self) -> bool {
        self.is_client() && !self.has_finished
    }

    pub(super) fn can_run(&self) -> bool {
        self.status == Status::Up && !self.process.is_stalled
    }

    pub(super) fn state(&self) -> &'static str {
        match self.status {
            Status::New | Status::Up if self.has_finished => "finished",
            Status::New | Status::Up | Status::Dying(_) => "up",
            Status::Killed => "killed",
            Status::PoweredOff => "powered off",
        }
    }
}
