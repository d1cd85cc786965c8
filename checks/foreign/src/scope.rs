//! Builds checks that test third-party crates by random runs.

use crate::PROTOCOL;
use quorate::check::{Check, Sampling};
use quorate::foreign::{Foreign, Replayed};
use quorate::judge::Expect;
use quorate::simulate::Random;
use quorate::stateright::Model;
use quorate::trace::Form;
use serde::Serialize;
use std::ops::Range;

/// The settings of random runs of one system.
pub(crate) struct Sampled {
    /// The name of the crate under test.
    pub(crate) name: &'static str,
    /// The name of the scope.
    pub(crate) scope: &'static str,
    /// The scope in one sentence.
    pub(crate) says: &'static str,
    /// The seeds, one for each run.
    pub(crate) seeds: Range<u64>,
    /// The number of events in a run.
    pub(crate) steps: usize,
    /// The id of the claim under which the check's result is reported.
    pub(crate) property: &'static str,
    /// Kinds of events that must occur.
    pub(crate) exercised: &'static [&'static str],

    /// The expected result.
    pub(crate) expect: Expect,
}

/// Names the next event of a run.
type Pick<F> = fn(&Replayed<F>, &<Replayed<F> as Model>::State, &mut Random) -> Option<<F as Foreign>::Event>;

/// Builds the check that runs `system` randomly with these settings.
pub(crate) fn sampled<F>(sampled: Sampled, system: F, pick: Pick<F>) -> Check
where
    F: Foreign + Send + 'static,
    F::Event: Serialize + 'static,
    F::Projection: 'static,
    F::Live: 'static,
{
    let Sampled { name, scope, says, seeds, steps, property, exercised, expect } = sampled;
    let model = Replayed::new(system);
    let mut faults = vec!["lose", "duplicate", "overtake", "cut", "restart"];
    faults.retain(|fault| quorate_spec::Spec::kinds(&model).iter().any(|kind| kind.0 == *fault));
    let sampling = Sampling::new(PROTOCOL, name, model, Form::serde())
        .scope(scope, says)
        .pick(pick)
        .seeds(seeds)
        .steps(steps)
        .property(property)
        .faults(faults.leak())
        .exercised(exercised);
    if expect == Expect::Holds { sampling.into() } else { sampling.violated(property).into() }
}
