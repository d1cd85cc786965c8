//! Checks of the data tree and its sessions. They cover every short sequence of writes, and long random
//! sequences.
//!
//! | file | what it holds |
//! |---|---|
//! | `scopes.rs` | the writes on offer |
//! | `property.rs` | the claims in addition to those of the specification |
//! | `planted.rs` | known defects |

pub mod planted;
pub mod property;
pub mod scopes;

use super::{PROTOCOL, refine::tree::refining};
use quorate::spec::Tier;
use quorate::{
    check::{ProptestCheck, Search},
    engine::Stop,
    judge::Expect,
    registry::Registry,
    trace::Form,
};
use quorate_core::lock::Tree;

/// Sequences of writes to the tree.
pub type Sequences = quorate::replicated::Sequences<Tree>;

/// The maximum number of writes in one run of the quick tier (`check --quick`).
const QUICK_WRITES: u64 = 5;

/// The maximum number of writes in one case of a property test.
const DRAWN_WRITES: usize = 80;

/// Registers the exhaustive searches and the planted defects of the data tree.
#[inline]
pub fn register(registry: &mut Registry) {
    let says = "the data tree refines its model in every sequence of writes; 2 sessions, 14 kinds of write";
    registry.add(
        search(scopes::writes(scopes::MAX_WRITES), "writes", says).kind("refinement").in_tier(Tier::Full),
    );
    let says =
        "the data tree refines its model in every short sequence of writes; 2 sessions, 14 kinds of write";
    registry.add(search(scopes::writes(QUICK_WRITES), "few-writes", says).kind("refinement"));
    for planted in planted::all() {
        let scope = Sequences { apply: Some(planted.apply), ..scopes::writes(planted.steps.into()) };
        let search = search(scope, planted.id, planted.says).planted(planted.id).only(&["refines"]);
        let search = search.planted_at(planted::FILE, &format!("fn {}(", planted.function));
        let expect = Expect::Violated { steps: Some(planted.steps) };
        registry.add(search.stop(Stop::FirstViolation).expect("refines", expect));
    }
}

/// Registers the property test of the data tree.
#[inline]
pub(crate) fn register_drawn(registry: &mut Registry) {
    let model = refining(scopes::at_random(DRAWN_WRITES as u64), scopes::unused());
    let check = ProptestCheck::new(PROTOCOL, "data tree", model, Form::serde().beside_specification());
    let says = "long sequences of every kind of write, by many sessions, on a tree of several levels";
    registry.add(check.kind("proptest").scope("lock-tree", says).cases(300).steps(DRAWN_WRITES).rare(&[]));
}

#[inline]
fn search(sequences: Sequences, name: &str, says: &str) -> Search<super::refine::tree::Refining> {
    let longest = sequences.longest;
    let model = refining(sequences, scopes::unused());
    Search::new(PROTOCOL, "data tree", model, Form::serde().beside_specification())
        .scope(name, says)
        .bound("writes", longest)
        .bound("sessions", 2)
}
