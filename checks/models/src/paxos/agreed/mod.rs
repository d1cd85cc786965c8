//! Logs on which a service can run: that each of them refines the agreed log.
//!
//! | file | what it holds |
//! |---|---|
//! | `history.rs` | the history of a run, the same for every log, and what must be said of a log for it |
//! | `mapping.rs` | the mapping from the history to the model |
//! | `sequencer.rs` | the harness's sequencer: the meaning of its observations, and its scope |
//!
//! A service is searched on the sequencer. That the result holds for one on the Paxos server rests on both refining one
//! model, within the bounds of their scopes. The Paxos server's half needs the production core, and is in
//! `checks/src/paxos/refine/agreed`.

pub mod history;
mod mapping;
mod sequencer;

pub use mapping::RefinesAgreed;

use super::PROTOCOL;
use history::{History, LogReader};
use quorate::{
    engine::Stop,
    refine::{OnWorld, Refinement, Refines, Waiver},
    registry::{Expect, Registry, Search},
    trace::Form,
    world::{Scope, WorldModel},
};
use quorate_spec::{Spec, Tier};
use serde::Serialize;

/// A log in a world, with the claim that it refines the agreed log.
pub type Refining<R> = Refinement<OnWorld<RefinesAgreed<R>>>;

/// A scope with its purpose.
pub struct Named<R: LogReader> {
    /// The scope.
    pub scope: Scope<R::Log, History<R>>,
    /// Its purpose, in one sentence.
    pub says: &'static str,
    /// The model's actions that it cannot reach.
    pub waived: Vec<Waiver>,
    /// The properties that it triggers.
    pub properties: &'static [&'static str],
}

/// Adds the sequencer, and a known-wrong one.
#[inline]
pub fn register(registry: &mut Registry) {
    registry.add(complete(sequencer::scope(), "sequencer").in_tier(Tier::Full));
    let stale = "a server that lags answers a read from what it has";
    registry.add(planted("P23", sequencer::stale_reads(), "sequencer", stale, 2));
}

/// The claim that logs that `R` reads refine the agreed log in `scope`.
pub fn refining<R: LogReader>(scope: Scope<R::Log, History<R>>, waived: &[Waiver]) -> Refining<R> {
    let servers = u8::try_from(scope.replicas).expect("a scope has fewer than 256 servers");
    Refinement::new(WorldModel::new(scope), OnWorld(RefinesAgreed::new(servers, waived)))
}

/// The search of a log that must refine the model.
pub fn complete<R: LogReader<Log: Serialize>>(named: Named<R>, model: &str) -> Search<Refining<R>> {
    let Named { scope, says, waived, properties } = named;
    search(scope, model, says, &waived).kind("refinement").only(properties)
}

/// A log with the known defect `id`. Which actions it performs beside that is not the question: each is waived.
pub fn planted<R: LogReader<Log: Serialize>>(
    id: &str,
    scope: Scope<R::Log, History<R>>,
    model: &str,
    says: &str,
    steps: u32,
) -> Search<Refining<R>> {
    let mapping = RefinesAgreed::<R>::new(1, &[]);
    let waive = |kind| Waiver { kind, reason: "a defect is planted" };
    let waived: Vec<_> = mapping.specification().kinds().into_iter().map(waive).collect();
    let search = search(scope, model, says, &waived).planted(id).only(&["refines"]);
    search.stop(Stop::FirstViolation).expect("refines", Expect::Violated { steps: Some(steps) })
}

fn search<R: LogReader<Log: Serialize>>(
    scope: Scope<R::Log, History<R>>,
    model: &str,
    says: &str,
    waived: &[Waiver],
) -> Search<Refining<R>> {
    let (name, servers, bounds) = (scope.name, scope.replicas, scope.to_string());
    Search::new(PROTOCOL, model, refining(scope, waived), Form::serde().beside_specification())
        .scope(name, says)
        .bound("servers", servers)
        .bound("scope", bounds)
}
