//! Claims: invariants of states, invariants of steps, conditions on terminal states, and reachability goals.

use crate::predicate::{Answer, OfState, OfStep, StateFn, StepFn};
use crate::reason::Reason;
use crate::step::Step;
use crate::temporal::Conjunct;
use crate::violation::{Explainer, Violation};
use stateright::Model;
use std::panic::Location;

/// The form of a claim, with its predicate.
pub enum Shape<M: Model> {
    /// Holds in every reachable state. The goal of a liveness claim has this shape too: see [`Claim::liveness`].
    Always(OfState<M>),
    /// Holds for every step from a reachable state, including steps that lead to an already visited state.
    AlwaysStep(OfStep<M>),
    /// Holds in every reachable state that only a fault can change ([`Spec::is_fault`](crate::Spec::is_fault)).
    /// It states what a finished run must have achieved.
    AtEnd(OfState<M>),
    /// Holds in at least one reachable state.
    Sometimes(OfState<M>),
}

/// The form of a liveness claim. The claim's predicate is its *goal*, and its trigger is its *premise*.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Liveness {
    /// The goal holds in some state of the run: `<>goal` in TLA+.
    Eventually,
    /// Whenever the premise holds, the goal holds then or later: `premise ~> goal`.
    LeadsTo,
    /// Once the premise has held, the goal holds again and again: `[]<>goal`.
    AlwaysEventually,
    /// Once the premise has held, the goal holds from some point on: `<>[]goal`.
    EventuallyAlways,
    /// Each of these formulas is true. The goal is false everywhere, and there is no premise.
    #[doc(hidden)]
    Formula(&'static [Conjunct]),
}

impl Liveness {
    /// The name of the form in reports and traces, such as `leads to`.
    pub fn name(self) -> &'static str {
        match self {
            Liveness::Eventually => "eventually",
            Liveness::LeadsTo => "leads to",
            Liveness::AlwaysEventually => "always eventually",
            Liveness::EventuallyAlways => "eventually always",
            Liveness::Formula(_) => "temporal",
        }
    }
}

/// When a claim applies. A claim whose trigger never fires is vacuous, and fails its check.
pub enum Trigger<M: Model> {
    /// The claim always applies: to every state, every step or every terminal state, depending on its
    /// [`Shape`].
    Everywhere,
    /// The claim applies to states that satisfy the predicate. For a step claim, the predicate is evaluated on
    /// the state after the step.
    State(OfState<M>),
    /// The claim applies to steps that satisfy the predicate. Only for [`Shape::AlwaysStep`].
    Step(OfStep<M>),
}

crate::predicate::copied!(Shape, Trigger, Claim);

/// A claim: a named property of one model, with its predicate and its trigger.
pub struct Claim<M: Model> {
    id: &'static str,
    text: &'static str,
    shape: Shape<M>,
    trigger: Trigger<M>,
    liveness: Option<Liveness>,
    place: &'static Location<'static>,
    pub(crate) explainer: Option<Explainer<M>>,
}

impl<M: Model> Claim<M> {
    /// The source location that defines the claim.
    pub fn place(&self) -> &'static Location<'static> {
        self.place
    }

    /// The property's id, as in code, tests and reports: `PX-S1`.
    pub fn id(&self) -> &'static str {
        self.id
    }

    /// The property in one short sentence.
    pub fn text(&self) -> &'static str {
        self.text
    }

    /// The claim's form and predicate.
    pub fn shape(&self) -> Shape<M> {
        self.shape
    }

    /// The form of a liveness claim; `None` for any other claim.
    ///
    /// A liveness claim is about whole runs, so it is never triggered by a single state or step. Code that evaluates
    /// it through [`Claim::at_state`] therefore finds it vacuous. Code that takes the predicate from [`Claim::shape`]
    /// must call this method, or it would mistake the goal for an invariant.
    pub fn liveness(&self) -> Option<Liveness> {
        self.liveness
    }

    /// Whether the claim is a temporal formula, which needs [`Hooks::atoms`](crate::hooks::Hooks::atoms).
    #[doc(hidden)]
    pub fn is_formula(&self) -> bool {
        matches!(self.liveness, Some(Liveness::Formula(_)))
    }

    /// Whether the claim is restricted to certain steps.
    #[doc(hidden)]
    pub fn has_step_trigger(&self) -> bool {
        matches!(self.trigger, Trigger::Step(_))
    }

    /// Whether the claim applies to this state.
    pub fn triggered_at(&self, model: &M, state: &M::State) -> bool {
        self.liveness.is_none() && self.premise_at(model, state)
    }

    /// Whether the claim's trigger holds in this state. Unlike [`Claim::triggered_at`], this can be true of a liveness
    /// claim.
    pub fn premise_at(&self, model: &M, state: &M::State) -> bool {
        match self.trigger {
            Trigger::Everywhere => true,
            Trigger::State(when) => when.holds(model, state),
            Trigger::Step(_) => false,
        }
    }

    /// Whether the claim applies to this step.
    pub fn triggered_by(&self, model: &M, before: &M::State, action: &M::Action, after: &M::State) -> bool {
        match self.trigger {
            _ if self.liveness.is_some() => false,
            Trigger::Everywhere => true,
            Trigger::State(when) => when.holds(model, after),
            Trigger::Step(when) => when.holds(model, before, action, after),
        }
    }
}

/// The result of evaluating a claim at one point of a run. Searches, random runs, lockstep and refinement all evaluate
/// claims through the methods below, so a trigger means the same in each of them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Truth {
    /// The claim does not apply here. Either its trigger does not hold, or it has a different [`Shape`] than
    /// the one being evaluated, or it is a `sometimes` claim that this state does not satisfy.
    Silent,
    /// The claim applies and holds. For [`Shape::Sometimes`], this state satisfies the claim.
    Holds,
    /// The claim applies and is violated. A [`Shape::Sometimes`] claim never has this value.
    Broken,
}

impl Truth {
    fn of(triggered: bool, holds: impl FnOnce() -> bool) -> Truth {
        match triggered.then(holds) {
            None => Truth::Silent,
            Some(true) => Truth::Holds,
            Some(false) => Truth::Broken,
        }
    }
}

impl<M: Model> Claim<M> {
    /// Evaluates an [`Shape::Always`] or [`Shape::Sometimes`] claim in a state.
    #[inline]
    pub fn at_state(&self, model: &M, state: &M::State) -> Truth {
        match self.shape {
            Shape::Always(holds) => Truth::of(self.triggered_at(model, state), || holds.holds(model, state)),
            Shape::Sometimes(reached) if self.triggered_at(model, state) && reached.holds(model, state) => {
                Truth::Holds
            }
            Shape::Sometimes(_) | Shape::AlwaysStep(_) | Shape::AtEnd(_) => Truth::Silent,
        }
    }

    /// Evaluates an [`Shape::AlwaysStep`] claim over a step.
    #[inline]
    pub fn over_step(&self, model: &M, before: &M::State, action: &M::Action, after: &M::State) -> Truth {
        let Shape::AlwaysStep(holds) = self.shape else { return Truth::Silent };
        let triggered = self.triggered_by(model, before, action, after);
        Truth::of(triggered, || holds.holds(model, before, action, after))
    }

    /// The reason why the claim is broken in a state, if it gives one. For a step claim use
    /// [`Claim::why_step`].
    pub fn why(&self, model: &M, state: &M::State) -> Option<Reason> {
        self.reason(&Violation::end(model, &[state], None))
    }

    /// The reason why the claim is broken by a step, if it gives one.
    pub fn why_step(
        &self,
        model: &M,
        before: &M::State,
        action: &M::Action,
        after: &M::State,
    ) -> Option<Reason> {
        self.reason(&Violation::end(model, &[before, after], Some(action)))
    }

    /// Evaluates an [`Shape::AtEnd`] claim in a state that only a fault can change.
    #[inline]
    pub fn at_end(&self, model: &M, state: &M::State) -> Truth {
        let Shape::AtEnd(holds) = self.shape else { return Truth::Silent };
        Truth::of(self.triggered_at(model, state), || holds.holds(model, state))
    }
}

/// The claims of one model, in the order in which they are reported.
///
/// ```
/// use quorate_spec::{Claims, Kind, Spec}; // `quorate::prelude` exports all four names
/// use stateright::Model;
///
/// /// A countdown from 3 to 0.
/// struct Countdown;
///
/// impl Model for Countdown {
///     type State = u8;
///     type Action = ();
///
///     fn init_states(&self) -> Vec<u8> { vec![3] }
///     fn actions(&self, _: &u8, actions: &mut Vec<()>) { actions.push(()) }
///     fn next_state(&self, left: &u8, (): ()) -> Option<u8> { left.checked_sub(1) }
/// }
///
/// impl Spec for Countdown {
///     fn kinds(&self) -> Vec<Kind> { vec![Kind("Tick")] }
///     fn kind(&self, (): &()) -> Kind { Kind("Tick") }
///
///     fn claims(&self, claims: &mut Claims<Self>) {
///         // Each claim has an id, a sentence for reports, and a predicate. Its first argument is the model.
///         claims.always("bounded", "the count is at most 3", |_, left| *left <= 3);
///         claims.always_step("falls", "each step lowers the count", |_, before, _, after| after < before);
///         claims.sometimes("one", "the count is 1", |_, left| *left == 1);
///         claims.at_end("stops", "the count stops at 0", |_, left| *left == 0);
///         claims.eventually("arrives", "the count reaches 0", |_, left| *left == 0);
///     }
/// }
/// ```
///
/// Each id is unique. Adding a claim with a blank id, or with an id already in use, panics and names the model and the
/// claims.
pub struct Claims<M: Model> {
    list: Vec<Claim<M>>,
}

impl<M: Model> Default for Claims<M> {
    fn default() -> Self {
        Claims { list: Vec::new() }
    }
}

impl<M: Model> Claims<M> {
    /// Adds an invariant: `holds` must be true in every reachable state.
    #[track_caller]
    pub fn always<T: Answer>(
        &mut self,
        id: &'static str,
        text: &'static str,
        holds: fn(&M, &M::State) -> T,
    ) -> &mut Self {
        self.add(id, text, Shape::Always(T::of_state(holds)))
    }

    /// Adds a step claim: `holds` must be true for every step from a reachable state.
    #[track_caller]
    pub fn always_step<T: Answer>(
        &mut self,
        id: &'static str,
        text: &'static str,
        holds: fn(&M, &M::State, &M::Action, &M::State) -> T,
    ) -> &mut Self {
        self.add(id, text, Shape::AlwaysStep(T::of_step(holds)))
    }

    /// Like [`Claims::always_step`], for a predicate that takes the step as one value.
    #[track_caller]
    pub fn every_step<T: Answer>(
        &mut self,
        id: &'static str,
        text: &'static str,
        holds: fn(&Step<M>) -> T,
    ) -> &mut Self {
        self.add(id, text, Shape::AlwaysStep(T::of_whole_step(holds)))
    }

    /// Adds a claim on final states: `holds` must be true in every reachable state that only a fault can change.
    #[track_caller]
    pub fn at_end<T: Answer>(
        &mut self,
        id: &'static str,
        text: &'static str,
        holds: fn(&M, &M::State) -> T,
    ) -> &mut Self {
        self.add(id, text, Shape::AtEnd(T::of_state(holds)))
    }

    /// Adds a reachability claim: `holds` must be true in some reachable state.
    #[track_caller]
    pub fn sometimes<T: Answer>(
        &mut self,
        id: &'static str,
        text: &'static str,
        holds: fn(&M, &M::State) -> T,
    ) -> &mut Self {
        self.add(id, text, Shape::Sometimes(T::of_state(holds)))
    }

    /// Restricts the last added claim to states for which `trigger` holds (for a step claim: to steps that lead to such
    /// a state).
    ///
    /// # Panics
    /// If no claim was added yet, or if it has a trigger already.
    pub fn when(&mut self, trigger: StateFn<M>) -> &mut Self {
        self.triggered(Trigger::State(bool::of_state(trigger)))
    }

    /// Restricts the last added claim, a step claim, to steps for which `trigger` holds.
    ///
    /// # Panics
    /// If no claim was added yet, if it has a trigger already, or if it is not [`Shape::AlwaysStep`].
    pub fn when_step(&mut self, trigger: StepFn<M>) -> &mut Self {
        self.triggered(Trigger::Step(bool::of_step(trigger)))
    }

    /// Like [`Claims::when_step`], for a trigger that takes the step as one value.
    ///
    /// # Panics
    /// In the same cases as [`Claims::when_step`].
    pub fn on(&mut self, trigger: fn(&Step<M>) -> bool) -> &mut Self {
        self.triggered(Trigger::Step(bool::of_whole_step(trigger)))
    }

    /// Like [`Claims::when`] and [`Claims::when_step`], for any trigger.
    ///
    /// # Panics
    /// If no claim was added yet, if it has a trigger already, or if a step trigger is given and it is not
    /// [`Shape::AlwaysStep`].
    pub fn triggered(&mut self, trigger: Trigger<M>) -> &mut Self {
        let claim = self.last("trigger");
        let fits = !matches!(trigger, Trigger::Step(_)) || matches!(claim.shape, Shape::AlwaysStep(_));
        assert!(fits, "{}: a step trigger needs a step claim, but this is a state claim", claim.id);
        // A second trigger would replace the first instead of restricting the claim further.
        let is_free = matches!(claim.trigger, Trigger::Everywhere);
        assert!(
            is_free,
            "{}: the claim already has a trigger; combine both conditions in one function",
            claim.id
        );
        claim.trigger = trigger;
        if claim.liveness == Some(Liveness::Eventually) && !matches!(trigger, Trigger::Everywhere) {
            claim.liveness = Some(Liveness::LeadsTo);
        }
        self
    }

    /// Sets the [`Claim::liveness`] of the last added claim. Use it when forwarding another model's claim, after
    /// forwarding its [`Claim::premise_at`] as the trigger.
    ///
    /// # Panics
    /// If no claim was added yet, or if a form is given and the claim is not [`Shape::Always`].
    pub fn with_liveness(&mut self, form: Option<Liveness>) -> &mut Self {
        let claim = self.last("form");
        let fits = form.is_none() || matches!(claim.shape, Shape::Always(_));
        assert!(fits, "{}: the goal of a liveness claim must have the shape `Always`", claim.id);
        claim.liveness = form;
        self
    }

    /// Overrides the source location of the last added claim. Use it when forwarding another model's claim.
    ///
    /// # Panics
    /// If no claim was added yet.
    pub fn stated_at(&mut self, place: &'static Location<'static>) -> &mut Self {
        self.last("location").place = place;
        self
    }

    /// The last added claim, which is about to get `part`.
    pub(crate) fn last(&mut self, part: &str) -> &mut Claim<M> {
        self.list
            .last_mut()
            .unwrap_or_else(|| panic!("expected a claim for this {part}; add the claim first"))
    }

    /// The claims so far.
    pub fn as_slice(&self) -> &[Claim<M>] {
        &self.list
    }

    /// Adds a claim of any form.
    ///
    /// # Panics
    /// If its id is blank, or another claim has it.
    #[track_caller]
    pub fn add(&mut self, id: &'static str, text: &'static str, shape: Shape<M>) -> &mut Self {
        let model = std::any::type_name::<M>();
        assert!(!id.trim().is_empty(), "{model}: the claim {text:?} has a blank id");
        if let Some(other) = self.list.iter().find(|claim| claim.id == id) {
            panic!("{model}: two claims have the id {id:?}: {:?} and {text:?}", other.text);
        }
        let place = Location::caller();
        self.list.push(Claim {
            id,
            text,
            shape,
            trigger: Trigger::Everywhere,
            liveness: None,
            place,
            explainer: None,
        });
        self
    }
}
