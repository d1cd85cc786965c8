//! The checks of a specification.

use crate::arguments::Arguments;
use crate::report;
use crate::simulate::Simulation;
use quorate::check::{Check, Context};
use quorate::engine::Stop;
use quorate::judge::Outcome;
use quorate::prelude::*;
use quorate_tla::Tla;
use std::sync::Arc;

/// `check` runs one of the two. The other commands need both, since a trace may come from either.
pub(crate) fn register(registry: &mut Registry, name: &str, spec: &Tla, arguments: &Arguments) {
    if !arguments.simulates || arguments.command() != "check" {
        registry.add(reported(search(name, spec, arguments).into(), spec, Check::run));
    }
    if arguments.simulates || arguments.command() != "check" {
        let simulation = Simulation::new(arguments);
        let sampling = Sampling::new("tla", name, spec.clone(), Form::debug()).steps(simulation.depth);
        registry.add(reported(sampling.into(), spec, move |check, context, stem| {
            simulation.run(check, context, stem)
        }));
    }
}

fn search(name: &str, spec: &Tla, arguments: &Arguments) -> Search<Tla> {
    let stop = if arguments.continues { Stop::Exhausted } else { Stop::FirstViolation };
    let mut search = Search::new("tla", name, spec.clone(), Form::debug()).stop(stop);
    if let Some(deviations) = arguments.deviations {
        search = search.deviations(deviations);
    }
    if arguments.is_safety_only { search.bound("liveness", "waived") } else { search }
}

/// The same check, with its outcome in the terms of TLA+.
fn reported(
    check: Check,
    spec: &Tla,
    run: impl Fn(&Check, &Context, &str) -> Outcome + Send + Sync + 'static,
) -> Check {
    let identity = check.identity().clone();
    let properties = check.properties().to_vec();
    let model = Arc::clone(check.live().expect("expected a check of a model"));

    let spec = spec.clone();
    let run = move |context: &Context, stem: &str| report::rewritten(run(&check, context, stem), &spec);
    Check::custom(identity, properties, run).replays_in(model)
}
