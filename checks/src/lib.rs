//! Checks that our production code agrees with the models of its protocols.
//!
//! To test this crate, run `cargo test --workspace --test other-quick --test checks` in the repository.

mod protocols;

use quorate_allocator as _;

pub use quorate_checks_balance as balance;
pub use quorate_checks_lock as lock;
pub use quorate_checks_paxos as paxos;
pub use quorate_model_checks::calibration;

use quorate::registry::{Recorded, Registry};

/// The recorded results of the source mutants, written by `quorate-ci mutants --write`.
const MUTANTS: &str = include_str!("../mutants.json");

/// Everything that `quorate check` runs, in the order in which a newcomer should see it.
pub fn registry() -> Registry {
    let mut registry = Registry::new(
        "quorate",
        "Checks distributed protocols: searches their models exhaustively within stated bounds, and checks their production code against the models",
    );
    protocols::register(&mut registry);
    registry.validator("quorated", quorate_checks_recorded::validator());
    let recorded = Recorded::read(MUTANTS).expect("expected checks/mutants.json to be a list of defects");
    let again = |id: &str| format!("cargo run -p quorate-ci -- mutants {id} --trace");
    registry.record(recorded.into_iter().map(|defect| Recorded { again: again(&defect.id), ..defect }));
    registry
}
