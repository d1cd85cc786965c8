//! One model of a product, with its claims. Its states and actions are erased.

use crate::erased::{Data, Erased};
use quorate::stateright::Model;
use quorate_spec::{Claim, Claims, Diagram, Kind, Liveness, Reason, Shape, Spec, Truth, Violation};
use std::panic::Location;

/// The value of a predicate; an error may have a reason.
pub(super) type Evaluation = Result<(), Option<Reason>>;

/// Where a claim must hold.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Where {
    Always,
    AlwaysStep,
    AtEnd,
    Sometimes,
}

/// A claim without its predicates.
#[derive(Clone, Copy)]
pub(super) struct Heading {
    pub(super) id: &'static str,
    pub(super) text: &'static str,
    pub(super) holds: Where,
    pub(super) liveness: Option<Liveness>,
    pub(super) place: &'static Location<'static>,
}

/// Stands for any factor as the model of a [`Violation`].
pub(super) struct AnyFactor;

impl Model for AnyFactor {
    type State = Erased;
    type Action = Erased;

    fn init_states(&self) -> Vec<Erased> {
        Vec::new()
    }

    fn actions(&self, _: &Erased, _: &mut Vec<Erased>) {}

    fn next_state(&self, _: &Erased, _: Erased) -> Option<Erased> {
        None
    }
}

/// The methods of [`Spec`] that a refinement needs. A claim is named by its index in [`Factor::headings`].
pub(super) trait Factor: Send + Sync {
    fn kinds(&self) -> Vec<Kind>;

    fn kind(&self, action: &Erased) -> Kind;

    /// `None` unless the model allows the action.
    fn next_state(&self, state: &Erased, action: &Erased) -> Option<Erased>;

    fn refusal(&self, state: &Erased, action: &Erased) -> Option<String>;

    fn difference(&self, expected: &Erased, found: &Erased) -> Option<String>;

    fn picture(&self, before: &Erased, action: &Erased, after: &Erased) -> Diagram;

    fn step_files(&self) -> Vec<[&'static str; 2]>;

    fn headings(&self) -> Vec<Heading>;

    fn is_triggered(&self, claim: usize, state: &Erased) -> bool;

    fn at_state(&self, claim: usize, state: &Erased) -> Evaluation;

    fn over_step(&self, claim: usize, before: &Erased, action: &Erased, after: &Erased) -> Evaluation;

    /// The reason of a state claim that `run` violates.
    fn reason(&self, claim: usize, run: &Violation<AnyFactor>) -> Option<Reason>;
}

pub(super) struct Typed<S: Spec> {
    model: S,
    claims: Vec<Claim<S>>,
}

impl<S: Spec> Typed<S> {
    pub(super) fn new(model: S) -> Typed<S> {
        let mut claims = Claims::default();
        model.claims(&mut claims);
        Typed { model, claims: claims.as_slice().to_vec() }
    }
}

impl<S: Spec<State: Data, Action: Data> + Send + Sync> Factor for Typed<S> {
    fn kinds(&self) -> Vec<Kind> {
        self.model.kinds()
    }

    fn kind(&self, action: &Erased) -> Kind {
        self.model.kind(action.get())
    }

    fn next_state(&self, state: &Erased, action: &Erased) -> Option<Erased> {
        let action: &S::Action = action.get();

        if !self.model.is_guarded() {
            let mut offered = Vec::new();
            self.model.actions(state.get(), &mut offered);
            if !offered.contains(action) {
                return None;
            }
        }
        self.model.next_state(state.get(), action.clone()).map(Erased::new)
    }

    fn refusal(&self, state: &Erased, action: &Erased) -> Option<String> {
        self.model.refusal(state.get(), action.get())
    }

    fn difference(&self, expected: &Erased, found: &Erased) -> Option<String> {
        self.model.difference(expected.get(), found.get())
    }

    fn picture(&self, before: &Erased, action: &Erased, after: &Erased) -> Diagram {
        self.model.picture(before.get(), action.get(), after.get())
    }

    fn step_files(&self) -> Vec<[&'static str; 2]> {
        self.model.step_files()
    }

    fn headings(&self) -> Vec<Heading> {
        let heading = |claim: &Claim<S>| Heading {
            id: claim.id(),
            text: claim.text(),
            holds: match claim.shape() {
                Shape::Always(_) => Where::Always,
                Shape::AlwaysStep(_) => Where::AlwaysStep,
                Shape::AtEnd(_) => Where::AtEnd,
                Shape::Sometimes(_) => Where::Sometimes,
            },
            liveness: claim.liveness(),
            place: claim.place(),
        };
        self.claims.iter().map(heading).collect()
    }

    fn is_triggered(&self, claim: usize, state: &Erased) -> bool {
        self.claims[claim].premise_at(&self.model, state.get())
    }

    fn at_state(&self, claim: usize, state: &Erased) -> Evaluation {
        let claim = &self.claims[claim];
        let (Shape::Always(predicate) | Shape::AtEnd(predicate) | Shape::Sometimes(predicate)) =
            claim.shape()
        else {
            return Ok(());
        };

        if predicate.holds(&self.model, state.get()) {
            return Ok(());
        }
        // A claim's reason may assume its trigger.
        let is_triggered = claim.triggered_at(&self.model, state.get());
        Err(if is_triggered { claim.why(&self.model, state.get()) } else { None })
    }

    fn over_step(&self, claim: usize, before: &Erased, action: &Erased, after: &Erased) -> Evaluation {
        let claim = &self.claims[claim];
        match claim.over_step(&self.model, before.get(), action.get(), after.get()) {
            Truth::Broken => Err(claim.why_step(&self.model, before.get(), action.get(), after.get())),
            _ => Ok(()),
        }
    }

    fn reason(&self, claim: usize, run: &Violation<AnyFactor>) -> Option<Reason> {
        let states: Vec<&S::State> = run.states().into_iter().map(Erased::get).collect();
        self.claims[claim].reason(&run.in_model(&self.model, &states, None))
    }
}
