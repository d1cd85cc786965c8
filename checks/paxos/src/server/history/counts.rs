//! Counts how often each mechanism of the server was exercised in a run.

use serde::Serialize;
use std::hash::{Hash, Hasher};

macro_rules! mechanisms {
    ($($variant:ident $name:literal,)*) => {
        /// A mechanism of the server, or a situation that it must handle.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub enum Mechanism {
            $(#[doc = $name] $variant,)*
        }

        /// The names of the mechanisms, in order.
        pub(super) const NAMES: &[&str] = &[$($name,)*];
    };
}

mechanisms! {
    Answered "command answered",
    Repeated "repeated command recognised at execution",
    FromTable "retry answered from the client table (PX-R8)",
    Read "read index confirmed",
    Full "queue full",
    NotLeader "client redirected to the leader",
    Elected "leader elected",
    SteppedDown "leader stepped down",
    LedAgain "stepped down and leads again (PX-R7)",
    PreVote "pre-vote requested",
    Noop "hole filled with a no-op (PX-R5)",
    Capturing "snapshot begun",
    Captured "snapshot captured",
    Installed "snapshot installed (PX-R6)",
    Resumed "install resumed after a restart",
    Observed "observer learned",
    Transferred "leadership transferred",
    NotTransferred "transfer aborted",
    Stopped "stopped gracefully",
    Opened "session opened",
    Evicted "session evicted",
    NoSession "evicted session refused",
    Stale "retry of an acknowledged command refused",
}

/// The counts of a run so far. Equality and hashing ignore them, so they do not make two states distinct.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Counts {
    counts: Vec<u32>,
    /// The number of responses to commands and reads.
    pub told: u32,
    /// Whether equality tells apart counts with different sets of mechanisms.
    #[serde(skip)]
    is_compared: bool,
}

impl Counts {
    /// Counts that a claim may read. A world keeps its old history if the new one is equal, so the default ones miss a
    /// step that changes nothing else.
    pub(crate) fn compared() -> Counts {
        Counts { is_compared: true, ..Counts::default() }
    }

    /// A bit for each mechanism that has acted, or 0 if these counts are not compared.
    fn identity(&self) -> u32 {
        if !self.is_compared {
            return 0;
        }
        self.counts.iter().rev().fold(0, |bits, count| bits << 1 | u32::from(*count > 0))
    }

    /// Adds one to the count of `mechanism`.
    pub fn note(&mut self, mechanism: Mechanism) {
        self.note_many(mechanism, 1);
    }

    /// Adds `times` to the count of `mechanism`.
    pub fn note_many(&mut self, mechanism: Mechanism, times: u32) {
        self.counts.resize(NAMES.len(), 0);
        self.counts[mechanism as usize] += times;
    }

    /// Whether `mechanism` was exercised.
    pub(crate) fn has(&self, mechanism: Mechanism) -> bool {
        self.counts.get(mechanism as usize).is_some_and(|count| *count > 0)
    }

    /// The name and count of every mechanism.
    pub fn all(&self) -> Vec<(&'static str, u64)> {
        let count = |at: usize| self.counts.get(at).copied().unwrap_or(0).into();
        NAMES.iter().enumerate().map(|(at, name)| (*name, count(at))).collect()
    }
}

impl PartialEq for Counts {
    fn eq(&self, other: &Self) -> bool {
        self.identity() == other.identity()
    }
}

impl Eq for Counts {}

impl Hash for Counts {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        if self.is_compared {
            self.identity().hash(hasher);
        }
    }
}
