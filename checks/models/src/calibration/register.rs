//! Registers the calibration models as checks.

use super::cached_register::{
    diagram,
    model::CachedRegister,
    scopes::{self, Refining, hoarding, moved, refining, renamed, shared},
};
use super::eight_timers::{self, EightTimers};
use super::two_phase_commit::TwoPhaseCommit;
use quorate::adapter::Adapter;
use quorate::check::{Check, Context, Property, Search};
use quorate::engine::{Audit, Options, Store, search};
use quorate::judge::{Conclusion, Expect, Identity, Outcome, PropertyResult};
use quorate::registry::Registry;
use quorate::trace::Form;

const PROTOCOL: &str = "calibration";

const USES: &str = "use quorate_checks::calibration::two_phase_commit::TwoPhaseCommit;";

/// Adds the calibration models.
#[inline]
pub fn register(registry: &mut Registry) {
    registry.protocol(PROTOCOL, "models with known results, which test the harness itself");
    registry.add(two_phase_commit(5));
    registry.add(two_phase_commit(7));
    registry.add(
        Search::new(PROTOCOL, "two-phase-commit", TwoPhaseCommit::planted(7), Form::serde())
            .planted("commit-without-vote")
            .scope("7-managers", "the coordinator commits although one manager is not prepared")
            .bound("managers", 7)
            .only(&["2PC-1"])
            .violated("2PC-1", 15)
            .rust(USES, "TwoPhaseCommit::planted(7)"),
    );
    registry.add(
        Search::new(PROTOCOL, "eight-timers", EightTimers, Form::serde())
            .scope("8-timers", "which of eight timers are still armed: 256 states")
            .bound("timers", 8)
            .rust("use quorate_checks::calibration::eight_timers::EightTimers;", "EightTimers"),
    );
    registry.add(actor_model());
    for search in cached_register() {
        registry.add(search);
    }
    for search in clients() {
        registry.add(search);
    }
}

const REGISTER: &str = "use quorate_checks::calibration::cached_register::model::CachedRegister;";

/// The register's specification, and a variant that forgets which writes have taken effect.
#[inline]
fn cached_register() -> Vec<Search<CachedRegister>> {
    let model = |register, says| {
        Search::new(PROTOCOL, "cached-register", register, Form::serde())
            .scope("2-clients", says)
            .bound("clients", 2)
            .bound("writes of each", 2)
    };
    let whole =
        model(CachedRegister::new(2, 2), "clients cache what they read, and writes have one total order");
    let planted = CachedRegister { forgets_writes: true, ..CachedRegister::new(2, 2) };
    let planted = model(planted, "a write takes effect a second time");
    vec![
        whole.rust(REGISTER, "CachedRegister::new(2, 2)"),
        planted
            .planted("writes-forgotten")
            .only(&["CR-1", "CR-2"])
            .violated("CR-1", 2)
            .violated("CR-2", 4)
            .rust(REGISTER, "CachedRegister { forgets_writes: true, ..CachedRegister::new(2, 2) }"),
    ]
}

/// The searches in which servers and clients must refine the register. They include planted defects that show
/// only when a client moves to another server.
#[inline]
fn clients() -> Vec<Search<Refining>> {
    vec![
        code(moved(1), "a client writes twice, and its first request may arrive last", "moved(1)"),
        code(shared(1), "a client caches what it read while another client writes", "shared(1)"),
        code(
            renamed(moved(1)),
            "servers identify a write by its connection, so a resent write is a new one",
            "renamed(moved(1))",
        )
        .planted("renamed-writes")
        .only(&["CR-2"])
        .violated("CR-2", 8),
        code(
            renamed(moved(0)),
            "servers identify a write by its connection, but no connection is cut",
            "renamed(moved(0))",
        )
        .planted("renamed-writes")
        .only(&["CR-2"])
        .waive("planted", "the defect needs a cut connection"),
        code(
            hoarding(shared(1)),
            "a client keeps its cached value after losing its connection",
            "hoarding(shared(1))",
        )
        .planted("hoarding")
        .only(&["refines"])
        .violated("refines", 10),
        code(
            hoarding(shared(0)),
            "a client would keep its cached value, but no connection is cut",
            "hoarding(shared(0))",
        )
        .planted("hoarding")
        .only(&["refines"])
        .waive("planted", "the defect needs a cut connection"),
    ]
}

#[inline]
fn code(scope: scopes::InScope, says: &str, expression: &str) -> Search<Refining> {
    let uses = "use quorate_checks::calibration::cached_register::scopes::*;";
    Search::new(
        PROTOCOL,
        "cached-register-code",
        refining(scope.clone()),
        Form::serde().marked(diagram::marks),
    )
    .kind("refinement")
    .scope(&expression.replace(['(', ')'], "-").trim_matches('-').replace("--", "-"), says)
    .bound("clients", scope.replicas - scope.config.servers)
    .bound("cuts", scope.cuts)
    .bound("scope", scope.to_string())
    .rust(uses, &format!("refining({expression})"))
}

#[inline]
fn two_phase_commit(managers: usize) -> Search<TwoPhaseCommit> {
    let model = TwoPhaseCommit::new(managers);
    let expression = format!("TwoPhaseCommit::new({managers})");
    Search::new(PROTOCOL, "two-phase-commit", model, Form::serde())
        .scope(
            &format!("{managers}-managers"),
            "a coordinator and its resource managers, after Gray and Lamport",
        )
        .bound("managers", managers)
        .rust(USES, &expression)
}

/// Checks hashing in the eight-timer model that uses stateright's own types. The check must report that their
/// `Hash` is broken.
#[inline]
fn actor_model() -> Check {
    let identity = Identity {
        protocol: PROTOCOL.to_owned(),
        kind: "audit".to_owned(),
        model: "eight-timers-actor-model".to_owned(),
        scope: "8-timers".to_owned(),
        says: "the same timers in stateright's own types, whose Hash leaves out lengths".to_owned(),
        ..Identity::default()
    };
    let property = Property {
        id: "hash".to_owned(),
        text: "different states have different hashes, and equal states have equal hashes".to_owned(),
        expect: Expect::Violated { steps: None },
    };
    let listed = vec![property.clone()];
    Check::custom(identity.clone(), listed, move |context, _| audit(&identity, &property, context))
}

fn audit(identity: &Identity, property: &Property, context: &Context) -> Outcome {
    // `Adapter::actors` would replace the model's `Hash`.
    let model = Adapter::new(eight_timers::stateright_version());
    let options = Options { store: Store::Audit, ..context.options("eight-timers-actor-model") };
    let report = search(&model, &options);
    let failures = report.audit.as_ref().map(Audit::failures).unwrap_or_default();
    let result = PropertyResult {
        conclusion: if failures.is_empty() { Conclusion::Complete } else { Conclusion::Violated },
        sentence: (!failures.is_empty()).then(|| failures.join("; ")),
        triggers: report.unique_states,
        unique_states: report.unique_states,
        transitions: report.transitions,
        depth: report.depth,
        cpu_seconds: report.cpu_seconds,
        wall_seconds: report.wall_seconds,
        ..PropertyResult::new(identity, &property.id, &property.text, property.expect)
    };
    Outcome { results: vec![result.judge()], ..Outcome::default() }
}
