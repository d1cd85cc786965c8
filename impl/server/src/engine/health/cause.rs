//! The named causes of poor health.

/// What is wrong with a member.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Cause {
    Unreachable,
    Stopping,
    Forgotten,
    Diverged,
    Removed,
    HungDisk,
    FullDisk,
    CatchingUp,
    NoQuorum,
    NoLeader,
    NoVote,
    SlowDisk,
    Quota,
    DiskSpace,
}

impl Cause {
    /// The causes that a server can find in itself.
    pub(crate) const OWN: [Cause; 13] = [
        Cause::Stopping,
        Cause::Forgotten,
        Cause::Diverged,
        Cause::Removed,
        Cause::HungDisk,
        Cause::FullDisk,
        Cause::CatchingUp,
        Cause::NoQuorum,
        Cause::NoLeader,
        Cause::NoVote,
        Cause::SlowDisk,
        Cause::Quota,
        Cause::DiskSpace,
    ];

    /// The stable name in metrics and JSON.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Cause::Unreachable => "unreachable",
            Cause::Stopping => "stopping",
            Cause::Forgotten => "forgotten",
            Cause::Diverged => "diverged",
            Cause::Removed => "removed",
            Cause::HungDisk => "hung_disk",
            Cause::CatchingUp => "catching_up",
            Cause::NoQuorum => "no_quorum",
            Cause::NoLeader => "no_leader",
            Cause::NoVote => "no_vote",
            Cause::SlowDisk => "slow_disk",
            Cause::FullDisk => "full_disk",
            Cause::DiskSpace => "disk_space",
            Cause::Quota => "quota",
        }
    }

    /// Whether a member stays ready despite it.
    pub(crate) fn is_warning(self) -> bool {
        matches!(self, Cause::SlowDisk | Cause::Quota | Cause::DiskSpace)
    }

    /// Whether no quorum can count on such a member, even if it has a vote.
    pub(super) fn is_outage(self) -> bool {
        matches!(
            self,
            Cause::Unreachable
                | Cause::Stopping
                | Cause::Forgotten
                | Cause::Diverged
                | Cause::HungDisk
                | Cause::FullDisk
        )
    }
}

/// A cause, with its details in one line.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Problem {
    pub(crate) cause: Cause,
    pub(crate) text: String,
}

impl Problem {
    pub(super) fn new(cause: Cause, text: impl Into<String>) -> Problem {
        Problem { cause, text: text.into() }
    }
}
