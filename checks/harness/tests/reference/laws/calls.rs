//! A call to a method of a scope, as a value.

use std::mem::{Discriminant, discriminant};

#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Call {
    /// Replaces another machine by the drawn one.
    Config,
    Ghost,
    Following,
    Claim(Claimed),
    NotAssuming(&'static str),

    Requests(u8),
    Clients {
        times: u8,
        offers_any: bool,
    },
    /// Only a node in an even phase gets a request.
    Asking,
    Roles(Roles),
    AfterStart,
    /// Node 0 stays below its last phase.
    Bound,

    Timer {
        kind: u8,
        times: u8,
    },
    TimerOfClient {
        kind: u8,
        times: u8,
    },
    NoOtherTimers,
    RetryTimer {
        kind: u8,
    },
    IdleTimer {
        kind: u8,
    },
    OptionalTimer {
        kind: u8,
        times: u8,
    },
    /// Timer 0 outlasts timer 1.
    Outlasts,
    Choices,
    Clock {
        drift: u8,
    },

    Crashes(u8),
    CrashesBetweenOutputs,
    RestartsLater,
    AtomicWrites,
    SlowDisk,
    DiskFaults {
        truncations: u8,
        reverts: u8,
        clones: u8,
    },
    Marking,
    ThroughBytes,

    Lossy {
        lost: u8,
        repeated: u8,
    },
    Fifo(u8),
    Partitions(u8),
    Links(u8),
    Connections(u8),

    Forgetting,
    Repeats(u8),
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Claimed {
    Invariant,
    Step,
    End,
    Liveness,
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Roles {
    /// Node 1 is a client.
    OneClient,
    NobodyCrashes,
    NobodyIsAsked,
}

/// What a call sets. By the manual, a call replaces an earlier one with the same setting.
#[derive(PartialEq)]
pub(super) enum Setting {
    Disk,
    Timer(u8),
    TimerOfClient(u8),
    Claim(Claimed),
    /// A thing that only this method sets.
    Own(Discriminant<Call>),
}

impl Call {
    pub(super) fn setting(self) -> Setting {
        match self {
            Call::AtomicWrites | Call::SlowDisk => Setting::Disk,
            Call::Timer { kind, .. }
            | Call::RetryTimer { kind }
            | Call::IdleTimer { kind }
            | Call::OptionalTimer { kind, .. } => Setting::Timer(kind),
            Call::TimerOfClient { kind, .. } => Setting::TimerOfClient(kind),
            Call::Claim(claimed) => Setting::Claim(claimed),
            _ => Setting::Own(discriminant(&self)),
        }
    }
}
