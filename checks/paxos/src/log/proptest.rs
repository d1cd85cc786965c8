//! Property tests of the replica against the model `log`, in clusters that proptest draws.

use super::history::Scope;
use super::refine::claim::{Refining, form, refining};
use super::scopes;
use crate::PROTOCOL;
use quorate::proptest::prelude::{Strategy, any};
use quorate::registry::{ProptestCheck, Registry};
use quorate_core::paxos::Config;

/// The steps that would otherwise leave a leader no time to decide anything.
const RARE: &[&str] = &["timer", "request", "crash", "drop", "duplicate"];

const UNTESTED: &[(&str, &str)] = &[
    ("PX-R5", "too rare for proptest's runs; larger checks reach it"),
    ("full", "too rare for proptest's runs; larger checks reach it"),
    ("read-index", "proptest sends the replica no reads"),
    ("PX-S20", "proptest sends the replica no reads"),
];

#[derive(Clone, Debug)]
struct Cluster {
    voters: u16,
    window: u32,
    batch: u32,
    has_pre_vote: bool,
}

fn clusters() -> impl Strategy<Value = Cluster> {
    (3..=5_u16, 2..=4_u32, 1..=2_u32, any::<bool>())
        .prop_map(|(voters, window, batch, has_pre_vote)| Cluster { voters, window, batch, has_pre_vote })
}

fn model(Cluster { voters, window, batch, has_pre_vote }: Cluster) -> Refining {
    let mut scope = Scope { replicas: voters, crash_within: false, ..scopes::wild() };
    let quorums = Config::new(voters).quorums;
    scope.config.core =
        Config { replicas: voters, quorums, window, batch, pre_vote: has_pre_vote, ..scope.config.core };
    refining(scope)
}

#[inline]
pub(super) fn register(registry: &mut Registry) {
    let says =
        "3 to 5 voters, with up to 12 elections, 4 crashes, slow disks, and lost and repeated messages";
    let check = ProptestCheck::drawn(PROTOCOL, "core", clusters(), model, form());
    registry.add(check.scope("paxos-voters", says).cases(100).steps(400).rare(RARE).untested(UNTESTED));
}
