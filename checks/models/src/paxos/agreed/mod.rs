//! Checks that each log implementation refines the model of the agreed log.
//!
//! | file | what it holds |
//! |---|---|
//! | `history.rs` | the history of a run, the same for every log, and the trait that a log implements to provide it |
//! | `mapping.rs` | the mapping from the history to the model |
//! | `sequencer.rs` | the harness's sequencer: the meaning of its observations, and its scope |
//!
//! Services are searched on the sequencer. The results carry over to the Paxos server because both logs
//! refine the same model, within the bounds of their scopes. The check of the Paxos server needs the
//! production core, and is in `checks/paxos/src/refine/agreed`.

pub mod history;
mod mapping;
mod sequencer;

pub use mapping::RefinesAgreed;

use super::PROTOCOL;
use history::{History, LogReader};
use quorate::{
    check::Search,
    engine::Stop,
    judge::Expect,
    refine::{OnWorld, Refinement, Refines, Waiver},
    registry::Registry,
    trace::{Form, Mark},
    world::{Event, Observation, Scope, World},
};
use quorate_spec::{Spec, Tier};
use serde::Serialize;

/// The world of a log implementation, with the claim that it refines the agreed log.
pub type Refining<R> = Refinement<OnWorld<RefinesAgreed<R>>>;

/// A scope, and a description of what it checks.
pub struct Named<R: LogReader> {
    /// The scope.
    pub scope: Scope<R::Log, History<R>>,
    /// The purpose of the scope, in one sentence.
    pub says: &'static str,
    /// The model's actions that the scope cannot reach.
    pub waived: Vec<Waiver>,
    /// The properties that the scope triggers.
    pub properties: &'static [&'static str],
}

/// Adds the refinement check of the sequencer, and of a variant with a planted defect.
#[inline]
pub fn register(registry: &mut Registry) {
    registry.add(complete(sequencer::scope(), "sequencer").in_tier(Tier::Full));
    let stale = "a lagging server answers a read from its stale state";
    let search = planted("P23", sequencer::stale_reads(), "sequencer", stale, 2);
    registry.add(search.planted_at(sequencer::FILE, "fn stale_reads("));
}

/// The claim that the log implementation `R::Log` refines the agreed log within `scope`.
pub fn refining<R: LogReader>(scope: Scope<R::Log, History<R>>, waived: &[Waiver]) -> Refining<R> {
    let servers = u8::try_from(scope.replicas).expect("a scope must have fewer than 256 servers");
    Refinement::new(scope, OnWorld(RefinesAgreed::new(servers, waived)))
}

/// The complete search of a log that must refine the model.
pub fn complete<R: LogReader<Log: Serialize>>(named: Named<R>, model: &str) -> Search<Refining<R>> {
    let Named { scope, says, waived, properties } = named;
    search(scope, model, says, &waived).kind("refinement").only(properties)
}

/// The search of a log with the planted defect `id`. Action coverage does not matter here, so every action is
/// waived.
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
    Search::new(PROTOCOL, model, refining(scope, waived), Form::serde().beside_specification().marked(marks))
        .scope(name, says)
        .bound("servers", servers)
        .bound("scope", bounds)
}

/// Draws each request from its arrival until its reply.
fn marks<R: LogReader>(
    model: &Refining<R>,
    before: &World<R::Log, History<R>>,
    event: &Event<R::Log>,
    _: &World<R::Log, History<R>>,
) -> Vec<Mark> {
    let Some(node) = event.node() else { return Vec::new() };
    let mark = |seen| match seen {
        Observation::Requested { id, .. } => {
            let id = format!("request {}", id.0);
            Some(Mark::Called { label: id.clone(), id, actor: format!("r{node}") })
        }
        Observation::Replied { id, response } => {
            let variant: String =
                format!("{response:?}").chars().take_while(char::is_ascii_alphabetic).collect();
            Some(Mark::Returned { id: format!("request {}", id.0), result: format!("replies {variant}") })
        }
        _ => None,
    };
    model.concrete().observations(before, event).into_iter().filter_map(mark).collect()
}
