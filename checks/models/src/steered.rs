//! Lets a property test choose its steps by weights. Not a stable interface.
//!
//! A `ProptestCheck` chooses evenly among the enabled events. A large world has hundreds of faults and requests for each
//! message, so such a run would spend its faults before a leader is elected.

use quorate::engine::fingerprint;
use quorate::simulate::Random;
use quorate::spec::hooks::Hooks;
use quorate::spec::{
    Actor, Claim, Claims, Counterpart, Diagram, DiagramMessage, Kind, OfState, OfStep, Reason, Remarks,
    Shape, Spec, Trigger, Violation,
};
use quorate::stateright::Model;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// Draws some of the enabled actions. A likely action occurs several times.
type Propose<M> =
    Box<dyn Fn(&M, &<M as Model>::State, &mut Random) -> Vec<<M as Model>::Action> + Send + Sync>;

/// Whether a case can draw this action in this state.
type Allows<M> = Box<dyn Fn(&M, &<M as Model>::State, &<M as Model>::Action) -> bool + Send + Sync>;

type Evaluation = Result<(), Option<Reason>>;

/// A model that offers only a drawn sample of its actions while a case runs. Replay, the shortening of a counterexample and
/// the explorer get all actions that the case [could have drawn](Steered::allowing).
pub struct Steered<M: Model> {
    model: M,
    claims: Vec<Claim<M>>,
    propose: Propose<M>,
    allows: Allows<M>,
    is_running: AtomicBool,
}

impl<M: Spec> Steered<M> {
    /// Steers `model` by `propose`. A run ends if none of the proposed actions is a step.
    pub fn new(
        model: M,
        propose: impl Fn(&M, &M::State, &mut Random) -> Vec<M::Action> + Send + Sync + 'static,
    ) -> Self {
        let mut claims = Claims::default();
        model.claims(&mut claims);

        let claims = claims.as_slice().to_vec();
        Steered {
            model,
            claims,
            propose: Box::new(propose),
            allows: Box::new(|_, _, _| true),
            is_running: AtomicBool::new(false),
        }
    }

    /// States the premises of the steering: `allows` must hold for exactly the actions that `propose` can draw.
    ///
    /// Without them, a shortened run may take a fault where the case never does. It then breaks the same claim for a
    /// cause that the claim does not cover, and the steps of the real cause are removed.
    #[must_use]
    pub fn allowing(
        self,
        allows: impl Fn(&M, &M::State, &M::Action) -> bool + Send + Sync + 'static,
    ) -> Self {
        Steered { allows: Box::new(allows), ..self }
    }
}

impl<M: Spec<State: Hash>> Steered<M> {
    fn holds_at(&self, state: &M::State, index: usize) -> Evaluation {
        let (Shape::Always(predicate) | Shape::AtEnd(predicate) | Shape::Sometimes(predicate)) =
            self.claims[index].shape()
        else {
            return Ok(());
        };
        if predicate.holds(&self.model, state) { Ok(()) } else { Err(predicate.why(&self.model, state)) }
    }

    fn is_triggered_at(&self, state: &M::State, index: usize) -> Evaluation {
        if self.claims[index].premise_at(&self.model, state) { Ok(()) } else { Err(None) }
    }

    fn holds_over(
        &self,
        before: &M::State,
        action: &M::Action,
        after: &M::State,
        index: usize,
    ) -> Evaluation {
        let Shape::AlwaysStep(predicate) = self.claims[index].shape() else { return Ok(()) };
        if predicate.holds(&self.model, before, action, after) {
            return Ok(());
        }
        Err(predicate.why(&self.model, before, action, after))
    }

    fn is_triggered_by(
        &self,
        before: &M::State,
        action: &M::Action,
        after: &M::State,
        index: usize,
    ) -> Evaluation {
        if self.claims[index].triggered_by(&self.model, before, action, after) { Ok(()) } else { Err(None) }
    }

    fn reason(run: &Violation<Self>, index: usize) -> Option<String> {
        let states = run.states();
        let action = run.step().map(|step| step.event);
        let own_run = run.in_model(&run.model.model, &states, action);
        Some(run.model.claims[index].reason(&own_run)?.text)
    }
}

impl<M: Spec<State: Hash>> Model for Steered<M> {
    type State = M::State;
    type Action = M::Action;

    fn init_states(&self) -> Vec<M::State> {
        self.model.init_states()
    }

    fn actions(&self, state: &M::State, actions: &mut Vec<M::Action>) {
        if self.is_running.load(Relaxed) {
            // The sample depends only on the state, so that a case can be repeated.
            let mut random = Random::new(fingerprint(state) as u64);
            actions.extend((self.propose)(&self.model, state, &mut random));
        } else {
            self.model.actions(state, actions);
            actions.retain(|action| (self.allows)(&self.model, state, action));
        }
    }

    /// # Panics
    /// If the case has drawn an action that its premises forbid, since no shortened run could take it.
    fn next_state(&self, state: &M::State, action: M::Action) -> Option<M::State> {
        if self.is_running.load(Relaxed) {
            let is_allowed = (self.allows)(&self.model, state, &action);
            assert!(is_allowed, "the steering draws a {} that it does not allow", self.model.kind(&action).0);
        }
        self.model.next_state(state, action)
    }

    fn within_boundary(&self, state: &M::State) -> bool {
        self.model.within_boundary(state)
    }
}

impl<M: Spec<State: Hash>> Spec for Steered<M> {
    fn claims(&self, claims: &mut Claims<Self>) {
        for (index, claim) in self.claims.iter().enumerate() {
            let predicate = OfState::at(index, Self::holds_at);
            let trigger = Trigger::State(OfState::at(index, Self::is_triggered_at));
            let (shape, trigger) = match claim.shape() {
                Shape::Always(_) => (Shape::Always(predicate), trigger),
                Shape::Sometimes(_) => (Shape::Sometimes(predicate), trigger),
                Shape::AtEnd(_) => (Shape::AtEnd(predicate), trigger),
                Shape::AlwaysStep(_) => (
                    Shape::AlwaysStep(OfStep::at(index, Self::holds_over)),
                    Trigger::Step(OfStep::at(index, Self::is_triggered_by)),
                ),
            };

            claims.add(claim.id(), claim.text(), shape).triggered(trigger).stated_at(claim.place());
            claims.with_liveness(claim.liveness());
            if claim.gives_reason() {
                claims.because_at(index, Self::reason);
            }
        }
    }

    fn before_runs(&self) {
        self.is_running.store(true, Relaxed);
        self.model.before_runs();
    }

    fn after_runs(&self) -> Remarks {
        self.is_running.store(false, Relaxed);
        self.model.after_runs()
    }

    fn kinds(&self) -> Vec<Kind> {
        self.model.kinds()
    }

    fn kind(&self, action: &M::Action) -> Kind {
        self.model.kind(action)
    }

    fn again(&self, state: &M::State, action: &M::Action) -> Counterpart<M::Action> {
        match self.model.again(state, action) {
            Counterpart::Here(action) if !(self.allows)(&self.model, state, &action) => Counterpart::Gone,
            counterpart => counterpart,
        }
    }

    fn bounds(&self) -> String {
        self.model.bounds()
    }

    fn hooks(&self) -> &dyn Hooks<M::State, M::Action> {
        self
    }

    fn runs_code(&self) -> bool {
        self.model.runs_code()
    }

    fn is_fault(&self, action: &M::Action) -> bool {
        self.model.is_fault(action)
    }

    fn is_stutter(&self, before: &M::State, after: &M::State) -> bool {
        self.model.is_stutter(before, after)
    }

    fn is_same(&self, one: &M::State, other: &M::State) -> bool {
        self.model.is_same(one, other)
    }

    fn step_files(&self) -> Vec<[&'static str; 2]> {
        self.model.step_files()
    }

    fn actors(&self, init: &M::State) -> Vec<Actor> {
        self.model.actors(init)
    }

    fn initial_messages(&self, init: &M::State) -> Vec<DiagramMessage> {
        self.model.initial_messages(init)
    }

    fn picture(&self, before: &M::State, action: &M::Action, after: &M::State) -> Diagram
    where
        M::Action: Debug,
    {
        self.model.picture(before, action, after)
    }
}

/// The reductions of the model are not passed on, since they would take steps that the steering forbids.
impl<M: Spec> Hooks<M::State, M::Action> for Steered<M> {
    fn forget(&self) {
        self.model.hooks().forget();
    }

    fn hindsight(&self, claim: &str, states: &[&M::State], action: &M::Action) -> Option<String> {
        self.model.hooks().hindsight(claim, states, action)
    }

    fn sources(&self, claim: &str, step: (&M::State, &M::Action, &M::State)) -> Vec<[String; 2]> {
        self.model.hooks().sources(claim, step)
    }
}
