//! What a batch must reach. A deep batch must reach everything. A short batch evaluates the same claims, but must reach only what
//! most runs do, so that it passes on any seeds.

use quorate_checks_node::refine::Refining;
use quorate_checks_node::start::State;

pub(super) const RARE: &str = "a few runs may miss it; the deep tier requires it";

/// The events that a short batch must have.
pub(super) const EVENTS: &[&str] = &["deliver", "request", "sync", "timer"];

/// The actions of the models that a short batch must take.
pub(super) const ACTIONS: &[&str] = &[
    "Order", "Apply", "Tick", "Hear", "Ask", "Answer", "Join", "Create", "List", "Look", "Register", "Probe",
    "Count", "Vote", "Execute",
];

/// The claims that a short batch need not trigger.
pub(super) const RARE_CLAIMS: &[(&str, &str)] = &[
    ("LK-S2", RARE),
    ("LK-S3", RARE),
    ("LK-S5", RARE),
    ("LK-S6", RARE),
    ("LK-S8", RARE),
    ("LK-S10", RARE),
    ("LK-S14", RARE),
    ("PX-S17", RARE),
    ("PX-S25", RARE),
    ("ND-S4", RARE),
    ("ND-S5", RARE),
    ("ND-S6", RARE),
    ("ND-S7", RARE),
    ("ND-S9", RARE),
    ("ND-S11", RARE),
    ("ND-S19", RARE),
    ("ND-S20", RARE),
    ("ND-S21", RARE),
    ("ND-S52", RARE),
    ("ND-S57", RARE),
    ("ND-L2", RARE),
    ("ND-L5", RARE),
    ("ND-L6", RARE),
    ("ND-L10", RARE),
    ("ND-L11", RARE),
];

/// The mechanisms that a deep batch must exercise.
pub(super) fn tally(_: &Refining, world: &State) -> Vec<(&'static str, u64)> {
    use quorate_checks_node::history::Mechanism::{Checkpoint, Expiry, Failover, Install, Promotion};

    let mechanisms = [
        ("runs with a new leader", Failover),
        ("runs with an expired session", Expiry),
        ("runs with a checkpoint", Checkpoint),
        ("runs with an installed snapshot", Install),
        ("runs with a new voter", Promotion),
    ];
    mechanisms.map(|(name, mechanism)| (name, world.ghost().verdicts.has_exercised(mechanism).into())).into()
}
