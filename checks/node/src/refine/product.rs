//! The product of several models: each action belongs to one of them, and leaves the others as they are.
//!
//! Code refines the product exactly if it refines each model.

use super::factor::{AnyFactor, Evaluation, Factor, Heading, Where};
use crate::erased::Erased;
use quorate::stateright::Model;
use quorate_spec::{Claims, Diagram, Kind, OfState, OfStep, Shape, Spec, Trigger, Violation};
use serde::{Serialize, Serializer};
use std::fmt;

/// The state of each model, with the name of its mapping. A single state prints as itself.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub struct States(pub(super) Vec<(&'static str, Erased)>);

impl States {
    fn of(&self, factor: usize) -> &Erased {
        &self.0[factor].1
    }
}

impl fmt::Debug for States {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0[..] {
            [(_, only)] => only.fmt(f),
            all => f.debug_map().entries(all.iter().cloned()).finish(),
        }
    }
}

impl Serialize for States {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.0[..] {
            [(_, only)] => only.serialize(serializer),
            all => serializer.collect_map(all.iter().cloned()),
        }
    }
}

/// An action of one model.
#[derive(Clone, PartialEq)]
pub struct Step {
    pub(super) factor: usize,
    pub(super) action: Erased,
}

impl fmt::Debug for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.action.fmt(f)
    }
}

/// A claim of one model.
struct Lifted {
    factor: usize,
    claim: usize,
    heading: Heading,
}

/// A kind of action of one model, and its name in the product.
struct Renamed {
    factor: usize,
    own: Kind,
    lifted: Kind,
}

#[derive(Default)]
pub struct Product {
    factors: Vec<Box<dyn Factor>>,
    start: States,
    claims: Vec<Lifted>,
    kinds: Vec<Renamed>,
}

impl Product {
    /// Adds a model with the claims that `keeps` selects. A claim id or a kind that is taken gets `name` as a suffix.
    pub(super) fn add(
        &mut self,
        name: &'static str,
        model: Box<dyn Factor>,
        start: Erased,
        keeps: &dyn Fn(&Heading) -> bool,
    ) {
        let factor = self.factors.len();
        let qualified = |taken: &str| -> &'static str { format!("{taken}-{name}").leak() };

        for (claim, mut heading) in model.headings().into_iter().enumerate() {
            if !keeps(&heading) {
                continue;
            }
            if self.claims.iter().any(|other| other.heading.id == heading.id) {
                heading.id = qualified(heading.id);
            }
            self.claims.push(Lifted { factor, claim, heading });
        }

        for own in model.kinds() {
            let is_taken = self.kinds.iter().any(|other| other.lifted == own);
            let lifted = if is_taken { Kind(qualified(own.0)) } else { own };
            self.kinds.push(Renamed { factor, own, lifted });
        }

        self.factors.push(model);
        self.start.0.push((name, start));
    }

    /// The names of the mappings, in the order of the factors.
    pub(super) fn names(&self) -> impl Iterator<Item = &'static str> {
        self.start.0.iter().map(|(name, _)| *name)
    }

    pub(super) fn lifted_kind(&self, factor: usize, own: Kind) -> Kind {
        let renamed = self.kinds.iter().find(|kind| kind.factor == factor && kind.own == own);
        renamed.map_or(own, |kind| kind.lifted)
    }

    fn at_state(&self, states: &States, index: usize) -> Evaluation {
        let Lifted { factor, claim, .. } = self.claims[index];
        self.factors[factor].at_state(claim, states.of(factor))
    }

    fn is_triggered(&self, states: &States, index: usize) -> Evaluation {
        let Lifted { factor, claim, .. } = self.claims[index];
        if self.factors[factor].is_triggered(claim, states.of(factor)) { Ok(()) } else { Err(None) }
    }

    fn over_step(&self, before: &States, step: &Step, after: &States, index: usize) -> Evaluation {
        let Lifted { factor, claim, .. } = self.claims[index];
        if factor != step.factor {
            return Ok(());
        }
        self.factors[factor].over_step(claim, before.of(factor), &step.action, after.of(factor))
    }
}

/// The reason of the state claim with this index. It rests on the whole run, so that it can name steps.
fn reason(run: &Violation<Product>, index: usize) -> Option<String> {
    let Lifted { factor, claim, .. } = run.model.claims[index];
    let model = &run.model.factors[factor];

    // The claim may hold in the last state, or have no reason there.
    model.at_state(claim, run.last.of(factor)).err()??;

    let states: Vec<_> = run.states().into_iter().map(|states| states.of(factor)).collect();
    Some(model.reason(claim, &run.in_model(&AnyFactor, &states, None))?.text)
}

impl Model for Product {
    type State = States;
    type Action = Step;

    fn init_states(&self) -> Vec<States> {
        vec![self.start.clone()]
    }

    /// The product is not searched: it only judges the actions that the code takes.
    fn actions(&self, _: &States, _: &mut Vec<Step>) {}

    fn next_state(&self, states: &States, Step { factor, action }: Step) -> Option<States> {
        let mut next = states.clone();
        next.0[factor].1 = self.factors[factor].next_state(states.of(factor), &action)?;
        Some(next)
    }
}

impl Spec for Product {
    fn kinds(&self) -> Vec<Kind> {
        self.kinds.iter().map(|kind| kind.lifted).collect()
    }

    fn kind(&self, step: &Step) -> Kind {
        self.lifted_kind(step.factor, self.factors[step.factor].kind(&step.action))
    }

    fn claims(&self, claims: &mut Claims<Product>) {
        for (index, Lifted { heading, .. }) in self.claims.iter().enumerate() {
            let predicate = OfState::at(index, Product::at_state);
            let shape = match heading.holds {
                Where::Always => Shape::Always(predicate),
                Where::AlwaysStep => Shape::AlwaysStep(OfStep::at(index, Product::over_step)),
                Where::AtEnd => Shape::AtEnd(predicate),
                Where::Sometimes => Shape::Sometimes(predicate),
            };
            claims.add(heading.id, heading.text, shape).stated_at(heading.place);

            if heading.holds != Where::AlwaysStep {
                claims.triggered(Trigger::State(OfState::at(index, Product::is_triggered)));
                claims.with_liveness(heading.liveness);
                claims.because_at(index, reason);
            }
        }
    }

    fn is_guarded(&self) -> bool {
        true
    }

    fn refusal(&self, states: &States, step: &Step) -> Option<String> {
        let (name, state) = &states.0[step.factor];
        let reason = self.factors[step.factor].refusal(state, &step.action);
        Some(reason.unwrap_or_else(|| format!("{name} does not allow {step:?}")))
    }

    fn picture(&self, before: &States, Step { factor, action }: &Step, after: &States) -> Diagram {
        self.factors[*factor].picture(before.of(*factor), action, after.of(*factor))
    }

    fn step_files(&self) -> Vec<[&'static str; 2]> {
        self.factors.iter().flat_map(|factor| factor.step_files()).collect()
    }

    fn difference(&self, expected: &States, found: &States) -> Option<String> {
        let factor = (0..self.factors.len()).find(|factor| expected.of(*factor) != found.of(*factor))?;
        self.factors[factor].difference(expected.of(factor), found.of(factor))
    }
}
