//! Adequacy is the coverage of a refinement check: it counts which actions of the specification the code
//! performs.

use quorate_spec::words::plural;
use quorate_spec::{Demand, Gap, Kind, Need};
use std::{
    cell::Cell,
    fmt,
    sync::atomic::{AtomicU64, AtomicUsize, Ordering},
};

/// Exempts one kind of specification action from the rule that the code must perform every kind, and gives the
/// reason.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Waiver {
    /// The kind of action.
    pub kind: Kind,
    /// Why the code cannot perform this kind of action in the scope.
    pub reason: &'static str,
}

/// The part of the specification that a refinement check exercised.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Adequacy {
    /// For each kind of specification action, how often a step of the code performed it.
    pub hits: Vec<(Kind, u64)>,
    /// The number of code steps that performed no action of the specification.
    pub stutters: u64,
    /// The total number of concrete steps.
    pub steps: u64,
    /// The number of different abstract states reached.
    pub image: u64,
    /// The kinds of action that the code is not required to perform, each with the reason.
    pub waived: Vec<Waiver>,
}

impl Adequacy {
    /// The kinds that were neither performed nor waived. If there are any, the check fails.
    pub fn missed(&self) -> Vec<Kind> {
        let waived = |kind: &Kind| self.waived.iter().any(|waiver| waiver.kind == *kind);
        let unhit = self.hits.iter().filter(|(kind, hits)| *hits == 0 && !waived(kind));
        unhit.map(|(kind, _)| *kind).collect()
    }

    /// That the code performs each kind of action.
    pub(super) fn demands(&self) -> impl Iterator<Item = Demand> {
        self.hits.iter().map(|&(kind, count)| {
            let waiver = self.waived.iter().find(|waiver| waiver.kind == kind);
            let need = waiver.map_or(Need::Required, |waiver| Need::Waived(waiver.reason));
            Demand { gap: Gap::Unperformed(kind), count, need }
        })
    }

    /// The share of steps that are stutters, from 0 to 1.
    pub fn stutter_share(&self) -> f64 {
        if self.steps == 0 { 0.0 } else { self.stutters as f64 / self.steps as f64 }
    }
}

impl fmt::Display for Adequacy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hit = self.hits.iter().filter(|(_, hits)| *hits > 0).count();
        write!(f, "{hit} of {} hit", plural(self.hits.len(), "action"))?;

        let is_hit = |kind| self.hits.iter().any(|(known, hits)| *known == kind && *hits > 0);
        for waiver in self.waived.iter().filter(|waiver| !is_hit(waiver.kind)) {
            write!(f, ", {} waived ({})", waiver.kind, waiver.reason)?;
        }
        for kind in self.missed() {
            write!(f, ", {kind} NEVER HIT")?;
        }

        write!(f, ", image {}, {:.0} % stutters", plural(self.image, "state"), 100.0 * self.stutter_share())
    }
}

/// Sharded counters that many threads can increment with little contention: each thread uses one of a few
/// shards.
pub(super) struct Tally {
    shards: Vec<Shard>,
}

#[repr(align(128))]
struct Shard(Vec<AtomicU64>);

const SHARDS: usize = 16;

thread_local! {
    static SHARD: Cell<usize> = const { Cell::new(usize::MAX) };
}

static NEXT_SHARD: AtomicUsize = AtomicUsize::new(0);

impl Tally {
    pub(super) fn new(counters: usize) -> Self {
        let shard = |_| Shard((0..counters).map(|_| AtomicU64::new(0)).collect());
        Tally { shards: (0..SHARDS).map(shard).collect() }
    }

    /// Adds 1 to a counter in this thread's shard.
    pub(super) fn raise(&self, counter: usize) {
        let shard = SHARD.with(|shard| {
            // A thread gets its shard on first use, in round-robin order.
            if shard.get() == usize::MAX {
                shard.set(NEXT_SHARD.fetch_add(1, Ordering::Relaxed) % SHARDS);
            }
            shard.get()
        });

        // In a distributed search, the coordinator must see the first hit of each counter.
        if self.shards[shard].0[counter].fetch_add(1, Ordering::Relaxed) == 0 {
            crate::distributed::note_evidence();
        }
    }

    pub(super) fn reset(&self) {
        for counter in self.shards.iter().flat_map(|shard| &shard.0) {
            counter.store(0, Ordering::Relaxed);
        }
    }

    pub(super) fn total(&self, counter: usize) -> u64 {
        self.shards.iter().map(|shard| shard.0[counter].load(Ordering::Relaxed)).sum()
    }
}
