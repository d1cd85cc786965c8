//! Checks that our production code agrees with the models of its protocols.

use quorate_allocator as _;

pub mod together;

pub use quorate_checks_balance::balance;
pub use quorate_checks_lock::lock;
pub use quorate_checks_paxos::paxos;
pub use quorate_model_checks::calibration;

use quorate::registry::{Recorded, Registry};

/// The results of the defects that are planted in the source of the core, from `quorate-ci kills --write`.
const KILLS: &str = include_str!("../kills/kills.json");

#[cfg(doctest)]
#[doc = include_str!("../../README.md")]
struct FirstPage;

/// Everything that `quorate check` runs, in the order in which a newcomer should see it.
pub fn registry() -> Registry {
    let mut registry = Registry::new(
        "quorate",
        "Checks distributed protocols: their models completely within printed bounds, and their production code against the models",
    );
    paxos::register(&mut registry);
    lock::register(&mut registry);
    together::register_lock(&mut registry);
    balance::register(&mut registry);
    together::register_balance(&mut registry);
    calibration::register(&mut registry);
    let recorded = Recorded::read(KILLS).expect("checks/kills/kills.json is a list of defects");
    let again = |id: &str| format!("cargo run -p quorate-ci -- kills {id} --trace");
    registry.record(recorded.into_iter().map(|defect| Recorded { again: again(&defect.id), ..defect }));
    registry
}
