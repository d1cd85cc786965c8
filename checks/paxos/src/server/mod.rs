//! Checks of the Paxos server under crashes, disk faults and network faults, with clients that retry at other
//! servers.
//!
//! The servers execute a [ledger](quorate::linear::Ledger), on which a command that is executed twice changes the sum.
//! [`history::History`] records the requests and responses in real time. It also executes the announced log by itself, and
//! so knows which state a server must have after each slot. The claims in [`property`] compare the servers with it.
//! This reference execution uses the production client table, so it shares any defect in that table. PX-S14 does not rely on
//! the reference: it looks for a repeated entry in the server's ledger, and compares each answer with the first.
//!
//! | file | what it holds |
//! |---|---|
//! | `core.rs` | the production server, by default with a ledger |
//! | `workload.rs`, `ledger.rs` | the trait that adapts any replicated state machine to these checks, and its implementation for the ledger |
//! | `machine.rs` | the server, in a wrapper that can inject a planted defect |
//! | `history.rs` | the history of a run, from observations alone |
//! | `history/clients.rs` | the operations of clients, and their possible next requests |
//! | `history/reference.rs` | the states after each slot of the log |
//! | `history/counts.rs` | how often each mechanism acted |
//! | `history/wrong.rs` | responses and notices that a correct server never gives; each breaks PX-S14 |
//! | `property.rs` | the claims |
//! | `scopes.rs`, `limits.rs` | the bounds of a world of servers |
//! | `steer.rs` | the choice of events in random runs |
//! | `proptest.rs` | property tests |
//! | `planted.rs` | known defects |
//! | `diagram.rs` | the intervals of a run, for the explorer |

mod bare_quorum;
pub mod core;
pub mod diagram;
pub mod history;
mod ledger;
mod limits;
pub mod machine;
pub mod planted;
pub mod property;
pub(crate) mod proptest;
pub mod scopes;
mod steer;
pub mod workload;

use super::PROTOCOL;
use history::{Model, Scope, World};
use limits::REPLICAS;
use planted::Defect;
use quorate::spec::Tier;
use quorate::{
    check::{Check, Sampling, Search},
    engine::Stop,
    judge::Expect,
    registry::Registry,
    simulate::SeededRuns,
    trace::Form,
};
use quorate_core::paxos::TimerKind;

/// The number and length of the random runs in the scope `wild`.
pub const RANDOM: SeededRuns = SeededRuns { seeds: 0..300, steps: 2_000 };

/// The number and length of the runs under `--deep`. Their seeds differ from those of [`RANDOM`].
pub const LONG: SeededRuns = SeededRuns { seeds: 1_000..6_000, steps: 2_000 };

/// The runs in which a planted defect must be caught. The check stops at the first run that catches it.
pub const PLANTED: SeededRuns = SeededRuns { seeds: 0..400, steps: 200 };

/// The `use` line for tests that are exported from these checks.
const USES: &str = "#[allow(unused_imports)]\nuse quorate_checks::paxos::server::{planted::Defect, scopes};";

/// The kinds of events that must each happen in some run.
pub const EXERCISED: &[&str] = &[
    "deliver",
    "duplicate",
    "drop",
    "partition",
    "link-down",
    "heal",
    "timer",
    "request",
    "sync",
    "crash",
    "crash-during",
    "restart",
];

/// Adds the checks of the server.
#[inline]
pub fn register(registry: &mut Registry) {
    let says =
        "clients that retry, under partitions, crashes within a step, and lost and duplicated messages";
    registry.add(random(scopes::wild(), "wild", says, RANDOM).in_tier(Tier::Full));
    let says = "clients that retry under every fault, with all optional mechanisms switched off";
    registry.add(untallied(scopes::plain_wild(), "wild-plain", says, RANDOM).in_tier(Tier::Full));
    let says = "many more runs of clients that retry under every fault";
    registry.add(random(scopes::wild(), "wild-for-long", says, LONG).deep());
    for (scope, says) in [scopes::retry(), scopes::read(), scopes::sessions()] {
        let model = format!("scopes::model(scopes::{}().0)", scope.name);
        registry.add(complete(scope, "exhaustive", says).rust(USES, &model));
    }
    planted_checks(registry);
    proptest::register(registry);
}

/// Random runs of servers, with events chosen by `steer`.
#[inline]
pub fn random(scope: Scope, name: &str, says: &str, plan: SeededRuns) -> Check {
    runs(scope, plan).scope(name, says).tally(tally).into()
}

/// Like [`random`], but does not require that every mechanism is exercised, so the scope may disable some.
#[inline]
pub fn untallied(scope: Scope, name: &str, says: &str, plan: SeededRuns) -> Check {
    runs(scope, plan).scope(name, says).into()
}

#[inline]
fn runs(scope: Scope, plan: SeededRuns) -> Sampling<Model> {
    sampling(scope, plan).property("PX-S17").exercised(EXERCISED)
}

/// The complete search of a small scope.
#[inline]
pub fn complete(scope: Scope, kind: &str, says: &str) -> Search<Model> {
    let (name, bounds) = (scope.name, scope.to_string());
    let campaigns = scope.timers.get(&TimerKind::Election).copied().unwrap_or(0);
    let only = scopes::properties(name);
    Search::new(
        PROTOCOL,
        "server",
        scopes::model(scope),
        Form::serde().dotted(crate::BALLOT).marked(diagram::marks),
    )
    .uncompared(&["counts", "just_received"])
    .kind(kind)
    .scope(name, says)
    .bound("replicas", REPLICAS)
    .bound("campaigns", campaigns)
    .bound("scope", bounds)
    .only(only)
}

/// Registers the checks of the planted defects: searches of the smallest scopes that catch them, and random
/// runs.
#[inline]
fn planted_checks(registry: &mut Registry) {
    registry.add(searched(Defect::AtProposalOnly, scopes::retry().0, "p19-retry", "PX-S14", Some(11)));
    registry.add(searched(Defect::LocalRead, scopes::read().0, "p23-read", "PX-S17", Some(10)));
    registry.add(caught(Defect::AtProposalOnly, "p19-wild", "PX-S14"));
    registry.add(caught(Defect::WithoutTable, "p19-table-wild", "PX-S15"));
    registry.add(caught(Defect::LocalRead, "p23-wild", "PX-S17"));
}

#[inline]
fn searched(defect: Defect, scope: Scope, label: &str, property: &str, steps: Option<u32>) -> Check {
    let model = format!("scopes::model(scopes::planted(Defect::{defect:?}, scopes::{}().0))", scope.name);
    let search = complete(scopes::planted(defect, scope), "planted", defect.what()).rust(USES, &model);
    let search = search.planted(defect.id()).planted_at(planted::FILE, &format!("Defect::{defect:?}"));
    let search = search.scope(label, defect.what()).only(&[property]);
    search.stop(Stop::FirstViolation).expect(property, Expect::Violated { steps }).into()
}

/// The check that random runs catch `defect` as a violation of `property`.
#[inline]
pub fn caught(defect: Defect, label: &str, property: &'static str) -> Check {
    // Disable crashes in the middle of a step, which no planted defect needs. This makes trace files much
    // smaller, because each state of a trace lists all enabled events.
    let scope = Scope { crash_within: false, ..scopes::planted(defect, scopes::wild()) };
    let runs = sampling(scope, PLANTED).exercised(&[]).scope(label, defect.what());
    runs.planted(defect.id())
        .planted_at(planted::FILE, &format!("Defect::{defect:?}"))
        .violated(property)
        .into()
}

#[inline]
fn sampling(scope: Scope, plan: SeededRuns) -> Sampling<Model> {
    let has_defect = scope.config.defect.is_some();
    let model = scopes::model(scope).forgetting();
    Sampling::new(
        PROTOCOL,
        "server",
        if has_defect { model } else { model.claim(bare_quorum::claims) },
        Form::serde().dotted(crate::BALLOT).marked(diagram::marks),
    )
    .plan(plan)
    .faults(&["crash", "crash-during", "drop", "duplicate", "partition"])
    .pick(steer::pick)
}

fn tally(_: &Model, world: &World) -> Vec<(&'static str, u64)> {
    world.ghost().counts.all()
}
