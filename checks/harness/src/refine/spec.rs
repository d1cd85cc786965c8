//! Implements [`Spec`] for a refinement: its claims, and the remarks that it adds after searches and random
//! runs.
//!
//! The *concrete* model is the code. The *abstraction*, or *image*, of its state is the specification's state that it maps
//! to. A step is a *mismatch* if the specification *refuses* an action that it performs, or ends in a state that *differs*.
//! *Adequacy* is how often each action was performed. A *lane* is an
//! actor's line in a diagram.

use super::model::Refinement;
use super::{Mapping, Mismatch, explain::disabling_changes, lifted};
use crate::trace::{REFINES, from_debug};
use crate::user_code::guard::quietly;
use crate::user_code::source;
use quorate_spec::hooks::{Covering, Hooks};
use quorate_spec::temporal::Atoms;
use quorate_spec::{
    Actor, Claims, Counterpart, Diagram, DiagramMessage, Fairness, Kind, OfStep, Reason, Remarks, Shape, Spec,
};
use stateright::Model;
use std::fmt;

type State<R> = <<R as Mapping>::Concrete as Model>::State;
type Action<R> = <<R as Mapping>::Concrete as Model>::Action;
type MismatchOf<M> = Mismatch<<M as Model>::Action, <M as Model>::State>;

fn refines<R: Mapping>(
    refinement: &Refinement<R>,
    before: &State<R>,
    action: &Action<R>,
    after: &State<R>,
) -> bool {
    refinement.refines(before, action, after)
}

/// The reason why a step violates the claim `refines`.
fn why_not<R: Mapping>(
    refinement: &Refinement<R>,
    before: &State<R>,
    action: &Action<R>,
    after: &State<R>,
) -> Option<Reason> {
    let mismatch = refinement.explain(before, action, after)?;
    let text = specification_reason(refinement, before, &mismatch).unwrap_or_else(|| mismatch.to_string());
    Some(text.into())
}

/// The specification's own sentence for a mismatch of a step from `before`, if it has one.
fn specification_reason<R: Mapping>(
    refinement: &Refinement<R>,
    before: &State<R>,
    mismatch: &MismatchOf<R::Abstract>,
) -> Option<String> {
    let model = refinement.mapping().specification();
    let reason = match mismatch {
        Mismatch::Differs { expected, found, .. } => model.difference(expected, found),
        Mismatch::Refused { taken, action, .. } => {
            let mut state = refinement.abstraction(before);
            for earlier in taken {
                state = model.next_state(&state, earlier.clone())?;
            }

            // An action that passes its guard was refused by a step claim, whose reason the mismatch has.
            if model.is_guarded() && model.next_state(&state, action.clone()).is_some() {
                return None;
            }
            model.refusal(&state, action)
        }
    };
    Some(refinement.mapping().translate(reason?))
}

/// The specification's diagram of a step that stands for one of its actions.
fn abstract_diagram<R: Mapping>(
    refinement: &Refinement<R>,
    before: &State<R>,
    action: &Action<R>,
    after: &State<R>,
) -> Option<Diagram> {
    let mut actions = refinement.witness(before, action, after);
    if let Some(Mismatch::Refused { action: refused, .. }) = refinement.explain(before, action, after) {
        actions.push(refused);
    }
    let [only_action] = &actions[..] else { return None };

    // The model may panic on a step that it does not allow.
    let model = refinement.mapping().specification();
    quietly(|| model.picture(&refinement.abstraction(before), only_action, &refinement.abstraction(after)))
        .ok()
}

/// The specification's actions that a step performs, `stutter`, or why the specification does not allow it. `label` is
/// the step's own, which is not repeated.
fn describe_step<R: Mapping>(
    refinement: &Refinement<R>,
    (before, action, after): (&State<R>, &Action<R>, &State<R>),
    label: &str,
) -> String {
    let mapping = refinement.mapping();
    let model = mapping.specification();
    let walk = refinement.walk(before, action, after);
    match walk.refused() {
        Some((refused, why)) => return mapping.translate(format!("{} refused: {why}", model.kind(refused))),
        None if *walk.state() != refinement.image(after).state => return "leads elsewhere".to_owned(),
        None if walk.taken().is_empty() => return "stutter".to_owned(),
        None => {}
    }

    let mut state = refinement.abstraction(before);
    let mut actions = Vec::new();
    for taken in walk.taken() {
        let Some(next) = model.next_state(&state, taken.clone()) else { break };
        let sentence = quietly(|| model.picture(&state, taken, &next).label).unwrap_or_default();
        actions.push(with_kind(model.kind(taken), &sentence, label));
        state = next;
    }
    mapping.translate(actions.join("; "))
}

/// An action's sentence after its kind, unless the sentence is `known` already or begins with the kind.
fn with_kind(kind: Kind, sentence: &str, known: &str) -> String {
    match sentence.split([' ', '(']).next() {
        _ if sentence.is_empty() || sentence == known => kind.to_string(),
        Some(word) if word.eq_ignore_ascii_case(kind.0) => sentence.to_owned(),
        _ => format!("{kind}: {sentence}"),
    }
}

impl<R: Mapping> Spec for Refinement<R> {
    fn hooks(&self) -> &dyn Hooks<Self::State, Self::Action> {
        self
    }

    fn runs_code(&self) -> bool {
        self.concrete.runs_code()
    }

    fn kinds(&self) -> Vec<Kind> {
        self.concrete.kinds()
    }

    fn kind(&self, action: &Self::Action) -> Kind {
        self.concrete.kind(action)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims
            .add(
                REFINES,
                "every step of the code is a step of the specification, or a stutter",
                Shape::AlwaysStep(OfStep::explained(refines, why_not)),
            )
            .stated_at(self.place);
        lifted::claims(self, claims);
    }

    fn bounds(&self) -> String {
        self.concrete.bounds()
    }

    fn again(&self, state: &Self::State, action: &Self::Action) -> Counterpart<Self::Action> {
        self.concrete.again(state, action)
    }

    fn before_search(&self) {
        self.reset();
        self.concrete.before_search();
    }

    /// Adds the coverage of the specification to the remarks. `remarks.again` means that the search
    /// will restart, so it is not judged yet.
    fn after_search(&self, complete: bool) -> Remarks {
        let mut remarks = self.concrete.after_search(complete);
        remarks.statistics.push(format!("adequacy: {}", self.adequacy()));
        if remarks.again {
            return remarks;
        }

        self.report_coverage(&mut remarks);
        if complete {
            remarks.failures.extend(self.unconsulted());
        }
        // Free the cache: replaying this search's traces needs only a small part of it.
        Hooks::forget(self);
        remarks
    }

    fn before_runs(&self) {
        self.reset();
        self.concrete.before_runs();
    }

    fn after_runs(&self) -> Remarks {
        let mut remarks = self.concrete.after_runs();
        self.report_coverage(&mut remarks);
        remarks.failures.extend(self.unconsulted());
        Hooks::forget(self);
        remarks
    }

    fn is_fault(&self, action: &Self::Action) -> bool {
        self.concrete.is_fault(action)
    }

    fn is_stutter(&self, before: &Self::State, after: &Self::State) -> bool {
        self.concrete.is_stutter(before, after)
    }

    fn default_order(&self) -> Vec<Kind> {
        self.concrete.default_order()
    }

    fn fairness(&self) -> Vec<Fairness> {
        self.concrete.fairness()
    }

    fn owner(&self, action: &Self::Action) -> Option<u64> {
        self.concrete.owner(action)
    }

    fn withheld(&self, state: &Self::State) -> Vec<Self::Action> {
        self.concrete.withheld(state)
    }

    fn postponed(&self, state: &Self::State, action: &Self::Action) -> Vec<Self::Action> {
        self.concrete.postponed(state, action)
    }

    fn waits(&self, state: &Self::State) -> Vec<String> {
        self.concrete.waits(state)
    }

    fn step_files(&self) -> Vec<[&'static str; 2]> {
        let mut files = self.concrete.step_files();
        files.extend(self.mapping().specification().step_files());
        files
    }

    fn is_same(&self, one: &Self::State, other: &Self::State) -> bool {
        one == other
    }

    fn actors(&self, init: &Self::State) -> Vec<Actor> {
        let actors = self.concrete.actors(init);
        if actors.is_empty() {
            self.mapping().specification().actors(&self.abstraction(init))
        } else {
            actors
        }
    }

    fn initial_messages(&self, init: &Self::State) -> Vec<DiagramMessage> {
        self.concrete.initial_messages(init)
    }

    /// The code's diagram of a step, annotated with the specification's actions that it performs.
    fn picture(&self, before: &Self::State, action: &Self::Action, after: &Self::State) -> Diagram
    where
        Self::Action: fmt::Debug,
    {
        let mut picture = self.concrete.picture(before, action, after);

        // Code without lanes of its own is drawn on those of the specification.
        if picture.actor.is_none()
            && self.concrete.actors(before).is_empty()
            && let Some(Diagram { actor: Some(actor), label, .. }) =
                abstract_diagram(self, before, action, after)
        {
            picture.actor = Some(actor);
            picture.label = label;
        }

        picture.refines = Some(describe_step(self, (before, action, after), &picture.label));
        picture
    }
}

impl<R: Mapping> Hooks<State<R>, Action<R>> for Refinement<R> {
    fn wrapped(&self) -> Option<&dyn Hooks<State<R>, Action<R>>> {
        Some(self.concrete.hooks())
    }

    fn covering(&self) -> Option<Covering<'_, State<R>, Action<R>>> {
        if self.mapping().sees_events() {
            return None;
        }
        let of_world = self.concrete.hooks().covering()?;
        Some(Covering {
            claim_on_outputs: Some(REFINES),
            reads_disks: self.mapping().reads_disks(),
            ..of_world
        })
    }

    fn forget(&self) {
        Refinement::forget(self);
        self.concrete.hooks().forget();
    }

    /// The world has its own exclusions, among them a ghost that sees deliveries. It does not know the liveness claims of
    /// the specification.
    fn try_reduction(&self, transitions: u64) -> bool {
        !self.mapping().sees_events()
            && !self.has_liveness
            && self.concrete.hooks().try_reduction(transitions)
    }

    fn atoms(&self, before: &State<R>, after: &State<R>) -> Atoms {
        lifted::atoms(self, before, after)
    }

    /// For a violation of `refines` by a refused action, names the earlier step that disabled the
    /// action.
    fn hindsight(&self, claim: &str, states: &[&State<R>], action: &Action<R>) -> Option<String> {
        let [.., before, after] = states else { return None };
        let mismatch = self.explain(before, action, after)?;
        // The specification's own explanation needs no addition.
        if specification_reason(self, before, &mismatch).is_some() {
            return None;
        }

        let (step, images) = self.allowed_until(states, action)?;
        if claim != REFINES {
            return None;
        }
        Some(disabling_changes(step, images.map(|image| from_debug(&image))))
    }

    /// The function of the code, if the mapping names it. Otherwise the line of the specification for the action that
    /// it has refused, or else for the first one of the step.
    fn place(&self, before: &State<R>, action: &Action<R>) -> Option<String> {
        if let Some((file, signature)) = self.mapping().function(&self.concrete, action) {
            return source::locate(file, signature);
        }

        let specification =
            Some(self.mapping().specification().hooks()).filter(|hooks| hooks.has_places())?;
        let walk = self.walk(before, action, &self.next_state(before, action.clone())?);
        match walk.refused() {
            Some((refused, _)) => specification.place(walk.state(), refused),
            None => specification.place(&self.abstraction(before), walk.taken().first()?),
        }
    }

    /// For a violation of `refines`: the line of the mapping that takes the specification's action.
    fn sources(
        &self,
        claim: &str,
        (before, action, after): (&State<R>, &Action<R>, &State<R>),
    ) -> Vec<[String; 2]> {
        if claim != REFINES {
            return Vec::new();
        }

        // A mapping that only names its actions runs no line that could be recorded.
        let place = self.walk(before, action, after).place;
        Vec::from_iter(place.map(|at| ["the mapping".to_owned(), source::place(at.file(), at.line())]))
    }
}
