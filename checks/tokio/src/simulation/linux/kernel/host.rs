//! What the kernel knows of a server or a client.

use super::delay::Delay;
use super::environment::Variables;
use super::threads::ThreadId;
use crate::simulation::run::{Bytes, HostId, Millis, Names};
use std::collections::{BTreeMap, BTreeSet};
use std::os::fd::RawFd;
use std::panic::Location;
use tokio::runtime::RuntimeMetrics;
use tokio::task::Id;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Server,
    Client,
}

/// How a process ends.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Death {
    Kill,
    PowerCut(Names, Bytes),
    /// It has written to the folder of this host, which loses power. Its own folder is not affected.
    PowerCutOf(HostId),
    Exit,
}

impl Death {
    pub(super) fn is_power_cut(self) -> bool {
        matches!(self, Death::PowerCut(..) | Death::PowerCutOf(_))
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Status {
    New,
    Up,
    /// Its threads have stopped, and its process is not freed yet. It restarts after the downtime, if it has one.
    Dying(Death, Option<Millis>),
    Down(Death),
}

pub(crate) struct Host {
    pub(crate) name: String,
    pub(crate) starts: u64,
    pub(crate) process: ProcessState,
    pub(super) role: Option<Role>,
    /// Whether it has a blocking `main`, and no runtime that the simulation has built.
    pub(super) is_blocking: bool,
    pub(super) status: Status,
    pub(super) has_finished: bool,
    pub(super) restart: Option<Delay>,
    pub(super) full_until: Millis,
    /// The other servers that have written to its folder.
    pub(super) sharers: BTreeSet<HostId>,
    /// How each of its processes has ended that has asked for a restart without a disk error.
    pub(super) exits: Vec<String>,
    /// The longest time for which one of those processes ran.
    pub(super) longest_failure: Millis,
    pub(super) started_at: Millis,
    /// Whether the search has killed it or cut its power.
    pub(super) was_crashed: bool,
    /// The id of its latest process, and whether the next one keeps it, as after `exec`.
    pub(super) process_id: i32,
    pub(super) keeps_process_id: bool,
}

/// The part of a host that a crash resets.
#[derive(Default)]
pub(crate) struct ProcessState {
    pub(crate) main: Option<Id>,
    /// The number of live tasks after the last poll.
    pub(super) task_count: usize,
    /// While the runtime rests with tasks to poll: its metrics, and how many tasks its shared queue had.
    pub(crate) busy: Option<(RuntimeMetrics, usize)>,
    /// Each live task, and where it was spawned. Only a run that is logged under `tokio_unstable` has them.
    pub(crate) tasks: Vec<(Id, &'static Location<'static>)>,
    /// Each preempted task, and whether it also waits for the events of other hosts.
    pub(crate) preempted: Vec<(Id, bool)>,
    /// The soft and the hard limit of each resource that it has set.
    pub(crate) limits: BTreeMap<u32, [u64; 2]>,
    /// The environment variables and the `umask` that it has set.
    pub(super) variables: Variables,
    pub(super) umask: Option<u32>,
    /// The thread and the `epoll` of the runtime that the simulation has built.
    pub(super) runtime: Option<ThreadId>,
    pub(super) poller: Option<RawFd>,
    /// When that runtime wants to wake. That may be before its next timer, to sort its timer wheel.
    pub(super) timer: Option<Millis>,
    pub(super) is_woken: bool,
    /// Whether the runtime has just left a sleep in `epoll_wait`.
    pub(super) has_slept: bool,
    pub(super) is_stalled: bool,
    pub(super) paused_until: Millis,
    pub(super) fails_next_write: bool,
    pub(super) dies_after_write: bool,
    /// Whether a fault has made one of its calls fail.
    pub(super) has_disk_error: bool,
    pub(super) threads_started: usize,
}

impl Host {
    pub(super) fn new(name: &str) -> Host {
        Host {
            name: name.to_owned(),
            starts: 0,
            process: ProcessState::default(),
            role: None,
            is_blocking: false,
            status: Status::New,
            has_finished: false,
            restart: None,
            full_until: 0,
            sharers: BTreeSet::new(),
            exits: Vec::new(),
            longest_failure: 0,
            started_at: 0,
            was_crashed: false,
            process_id: 0,
            keeps_process_id: false,
        }
    }

    pub(super) fn is_client(&self) -> bool {
        matches!(self.role, Some(Role::Client))
    }

    pub(super) fn is_awaited(&self) -> bool {
        self.is_client() && !self.has_finished
    }

    pub(super) fn is_new(&self) -> bool {
        matches!(self.status, Status::New)
    }

    pub(super) fn is_up(&self) -> bool {
        matches!(self.status, Status::Up)
    }

    pub(super) fn is_dying(&self) -> bool {
        matches!(self.status, Status::Dying(..))
    }

    /// Whether its process has ended of its own accord, and no restart is due.
    pub(super) fn has_exited_for_good(&self) -> bool {
        self.status == Status::Down(Death::Exit) && self.restart.is_none()
    }

    pub(super) fn is_powered_off(&self) -> bool {
        matches!(self.status, Status::Down(death) if death.is_power_cut())
    }

    pub(super) fn can_run(&self, now: Millis) -> bool {
        self.is_up() && !self.process.is_stalled && self.process.paused_until <= now
    }

    pub(super) fn state(&self, now: Millis) -> &'static str {
        match self.status {
            _ if self.has_finished => "finished",
            Status::Up if self.process.paused_until > now => "paused",
            Status::New | Status::Up | Status::Dying(..) => "up",
            Status::Down(Death::Kill) => "killed",
            Status::Down(Death::PowerCut(..) | Death::PowerCutOf(_)) => "powered off",
            Status::Down(Death::Exit) => "exited",
        }
    }
}
