//! Random runs in scopes that are too large for an exhaustive search, and the lockstep test of the core
//! against its specification.

use super::{history::Scope, scopes};
use crate::{
    PROTOCOL,
    log::{
        mapping::RefinesLog,
        mapping::claim::{Refining, executing, form, refining, sampled},
    },
};
use quorate::spec::Tier;
use quorate::{
    check::{Check, LockstepTest, Sampling},
    lockstep::Reach,
    registry::Registry,
    simulate::SeededRuns,
};

/// The number and length of the random runs in the scope `wild`.
pub const RANDOM: SeededRuns = SeededRuns { seeds: 0..300, steps: 300 };

/// The number and length of the random runs with every mechanism enabled. Many runs are needed, because each
/// mechanism must be exercised in at least one.
pub const RANDOM_MECHANISMS: SeededRuns = SeededRuns { seeds: 0..600, steps: 450 };

/// The number and length of the runs under `--deep`. Their seeds differ from those of the shorter runs.
pub const LONG: SeededRuns = SeededRuns { seeds: 1_000..6_000, steps: 2_000 };

/// The kinds of events that must each happen in some run.
pub const EXERCISED: &[&str] =
    &["deliver", "duplicate", "drop", "timer", "request", "sync", "crash", "crash-during"];

/// The claims that the runs in the scope `wild` need not trigger, each with the reason.
pub const WILD: &[(&str, &str)] = &[
    ("PX-R5", "rare in such short runs; the random runs of the server count the chosen no-ops"),
    (
        "PX-R7",
        "rare in such short runs; covered by the scope `transfer` and by the random runs of the server",
    ),
    ("read-index", "this scope has no reads; the scope `wild-mechanisms` has them"),
    ("PX-S20", "this scope has no reads; the scope `wild-mechanisms` has them"),
];

/// The claims that the runs in the scope `wild-mechanisms` need not trigger, each with the reason.
pub const WILD_MECHANISMS: &[(&str, &str)] = &[
    ("PX-R5", "rare in such short runs; the random runs of the server count the chosen no-ops"),
    (
        "PX-R7",
        "a deposed leader is re-elected in only one run of 200; covered by the scope `transfer` and by the server's random runs",
    ),
    ("gives-up", "a transfer times out in only one run of 500; covered by the scope `transfer`"),
];

/// Adds the random runs and the lockstep check.
#[inline]
pub fn register(registry: &mut Registry) {
    let says = "crashes (also between two effects), message loss and duplication, batches, encoded messages";
    registry.add(random(scopes::wild(), RANDOM).untested(WILD).scope("wild", says).in_tier(Tier::Full));
    let says = "more and longer runs with crashes, message loss and duplication, and batches";
    registry.add(random(scopes::wild(), LONG).untested(WILD).scope("wild-for-long", says).deep());
    let says = "crashes and message faults, with snapshots, an observer, reads, pre-votes, transfers, a stop and flow control";
    let random = mechanisms(scopes::wild_mechanisms(1), RANDOM_MECHANISMS);
    registry.add(random.untested(WILD_MECHANISMS).scope("wild-mechanisms", says).in_tier(Tier::Full));
    let says = "more and longer runs with crashes, message faults and every mechanism";
    let long = mechanisms(scopes::wild_mechanisms(6), LONG);
    registry.add(long.untested(WILD_MECHANISMS).scope("wild-mechanisms-for-long", says).deep());
    registry.add(following());
}

/// Random runs in `scope`.
#[inline]
pub fn random(scope: Scope, plan: SeededRuns) -> Sampling<Refining> {
    sampling(refining(scope), plan)
}

#[inline]
fn sampling(model: Refining, plan: SeededRuns) -> Sampling<Refining> {
    Sampling::new(PROTOCOL, "core", model, form())
        .plan(plan)
        .faults(&["crash", "crash-during", "drop", "duplicate"])
        .exercised(EXERCISED)
}

/// Random runs with every mechanism enabled. Together, the runs must also cover every action of the
/// specification.
#[inline]
pub fn mechanisms(scope: Scope, plan: SeededRuns) -> Sampling<Refining> {
    let mapping = executing(&scope, RefinesLog::new(scope.replicas, scope.crashes)).without_clients();
    sampling(sampled(scope, mapping), plan)
}

/// The lockstep test: picks random sequences of the specification's actions, which the core must perform.
#[inline]
pub fn following() -> Check {
    LockstepTest::new(PROTOCOL, "core", refining(scopes::persistent_holes()))
        .scope("holes", "the core must perform random sequences of the specification's actions")
        .form(form())
        .seeds(0..30)
        .steps(14)
        .reach(Reach { events: 6, states: 2_000 })
        .waive("PX-R5", "it needs more steps; the searches reach it")
        .waive("PX-R7", "it needs more steps; the searches reach it")
        .waive("PX-L2", "no walk gets to an end; the searches decide it")
        .into()
}
