//! Checks that an invariant is inductive. A counterexample to induction is a run of one step, from a state that
//! satisfies the invariant to one that does not. It is saved as a trace like any other.

use super::check::{Check, Outcome, Property};
use super::context::Context;
use super::identity::Identity;
use super::live::Live;
use super::live_model::others_than;
use super::naming::naming_methods;
use super::result::{Conclusion, Expect, PropertyResult};
use crate::engine::{Induction, ThreadBudget, inductive};
use crate::trace::{CheckInfo, Form};
use crate::verdict::Run;
use quorate_spec::{
    Actor, Claim, Claims, Diagram, DiagramMessage, Kind, Spec, StateFn, Tier, Truth, Violation,
};
use serde::Serialize;
use stateright::Model;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;
use std::time::Instant;

/// An invariant that should be inductive, with its model and the states to enumerate.
///
/// The model's own claims are not evaluated, and the result says so.
/// With a planted defect, one step is expected to break the invariant.
#[must_use = "a check runs only in a registry, or in `quorate::test::check`"]
pub struct Inductive<M: Spec> {
    identity: Identity,
    tier: Tier,
    model: M,
    property: (&'static str, &'static str),
    invariant: StateFn<M>,
    states: StatesFn<M>,
    typed: StateFn<M>,
}

type StatesFn<M> = fn() -> Box<dyn Iterator<Item = <M as Model>::State> + Send>;

impl<M: Spec> Inductive<M> {
    /// Checks that `invariant` is inductive in `model`, which belongs to `protocol` and is registered as `name`.
    ///
    /// `states` lists every type-correct state, reachable or not. Traces name their initial state by its index
    /// in this order.
    pub fn new(protocol: &str, name: &str, model: M, invariant: StateFn<M>, states: StatesFn<M>) -> Self {
        let identity = Identity::of(protocol, "inductive", name, &model);
        let property = ("inductive", "the invariant holds initially, and is preserved by every step");
        Inductive { identity, tier: Tier::Quick, model, property, invariant, states, typed: |_, _| true }
    }

    naming_methods!();

    /// Sets the id and the one-sentence description of the property under which the result is reported.
    pub fn property(mut self, id: &'static str, text: &'static str) -> Self {
        self.property = (id, text);
        self
    }

    /// Sets the type invariant, which every state satisfies by default. The check fails on a state that
    /// violates it.
    pub fn typed(mut self, typed: StateFn<M>) -> Self {
        self.typed = typed;
        self
    }
}

/// A model whose initial states are all states that satisfy the invariant.
pub struct FromAnywhere<M: Spec>(Inductive<M>);

impl<M: Spec> Model for FromAnywhere<M> {
    type State = M::State;
    type Action = M::Action;

    fn init_states(&self) -> Vec<M::State> {
        let Inductive { model, invariant, states, .. } = &self.0;
        states().filter(|state| invariant(model, state)).collect()
    }

    fn within_boundary(&self, state: &M::State) -> bool {
        self.0.model.within_boundary(state)
    }

    fn actions(&self, state: &M::State, actions: &mut Vec<M::Action>) {
        self.0.model.actions(state, actions);
    }

    fn next_state(&self, state: &M::State, action: M::Action) -> Option<M::State> {
        self.0.model.next_state(state, action)
    }

    fn format_action(&self, action: &M::Action) -> String
    where
        M::Action: Debug,
    {
        self.0.model.format_action(action)
    }
}

impl<M: Spec> Spec for FromAnywhere<M> {
    fn runs_code(&self) -> bool {
        self.0.model.runs_code()
    }

    fn kinds(&self) -> Vec<Kind> {
        self.0.model.kinds()
    }

    fn kind(&self, action: &M::Action) -> Kind {
        self.0.model.kind(action)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        let (id, text) = self.0.property;
        claims
            .always(id, text, |induced, state| (induced.0.invariant)(&induced.0.model, state))
            .because(newly_broken);
    }

    fn actors(&self, init: &M::State) -> Vec<Actor> {
        self.0.model.actors(init)
    }

    fn initial_messages(&self, init: &M::State) -> Vec<DiagramMessage> {
        self.0.model.initial_messages(init)
    }

    fn picture(&self, before: &M::State, action: &M::Action, after: &M::State) -> Diagram
    where
        M::Action: Debug,
    {
        self.0.model.picture(before, action, after)
    }
}

impl<M> From<Inductive<M>> for Check
where
    M: Spec + Send + Sync + 'static,
    M::State: Clone + Hash + Debug + Serialize + Send + Sync + 'static,
    M::Action: Clone + Debug + Serialize + Send + Sync + 'static,
{
    fn from(inductive: Inductive<M>) -> Check {
        let (identity, tier, (id, text)) = (inductive.identity.clone(), inductive.tier, inductive.property);
        let expect =
            if identity.defect.is_some() { Expect::Violated { steps: Some(1) } } else { Expect::Holds };
        let listed = Property { id: id.to_owned(), text: text.to_owned(), expect };
        let live = Live::new(Arc::new(FromAnywhere(inductive)), Form::serde(), identity.clone());
        let replays = live.replays();
        let run = move |context: &Context, stem: &str| {
            let result = judged(&live, PropertyResult::new(live.identity(), id, text, expect), context, stem);
            let others = others_than(&live.model().0.model, None, "induction checks only its invariant");
            Outcome { results: vec![result], lines: Vec::from_iter(others), ..Outcome::default() }
        };
        Check { tier, ..Check::custom(identity, vec![listed], run).replays_in(replays) }
    }
}

fn judged<M>(
    live: &Live<FromAnywhere<M>>,
    mut result: PropertyResult,
    context: &Context,
    stem: &str,
) -> PropertyResult
where
    M: Spec + Send + Sync + 'static,
    M::State: Clone + Hash + Debug + Serialize + Send + Sync + 'static,
    M::Action: Clone + Debug + Serialize + Send + Sync + 'static,
{
    let start = Instant::now();
    let Inductive { model, invariant, states, typed, .. } = &live.model().0;
    let others = ThreadBudget::lend(context.crew.as_deref(), context.threads.max(1) - 1);
    let states = states().take_while(|_| !context.is_interrupted());
    let found = inductive(model, *invariant, *typed, states, 1 + others.threads);
    drop(others);
    result.wall_seconds = start.elapsed().as_secs_f64();
    let run = match found {
        Induction::Inductive { .. } | Induction::NotClosed(_) | Induction::Vacuous
            if context.is_interrupted() =>
        {
            return result.interrupted();
        }
        Induction::Inductive { states, satisfying, steps } => {
            (result.unique_states, result.triggers, result.transitions) = (states, satisfying, steps);
            result.conclusion = Conclusion::Complete;
            return result.judge(false);
        }
        Induction::NotPreserved { before, action, after } => {
            Run { init: before, steps: vec![(action, after)] }
        }
        Induction::NotInitially(init) => Run { init, steps: Vec::new() },
        Induction::NotClosed(_) | Induction::Vacuous => {
            result.conclusion = Conclusion::Unreached;
            result.sentence = Some(
                "inconclusive: the enumerated states are too few, or not closed under the steps".to_owned(),
            );
            return result.judge(false);
        }
    };
    result.conclusion = Conclusion::Violated;
    result.trace_steps = Some(run.len());
    let about = CheckInfo {
        property: result.property.clone(),
        expect: result.expect.word().to_owned(),
        unmet: result.unmet(false),
        engine: "quorate induction".to_owned(),
        ..live.about()
    };
    let id = result.property.clone();
    let (file, sentence) = live.save(&run, about, context, stem, &id);
    (result.trace, result.sentence) = (file, Some(sentence));
    result.judge(false)
}

/// The reason of an invariant of the model that the last step breaks too.
fn newly_broken<M: Spec>(run: &Violation<FromAnywhere<M>>) -> Option<String> {
    let (inner, states) = (&run.model.0.model, run.states());
    let claims = crate::stated::claims(inner);
    let is_broken = |claim: &Claim<M>, it| claim.at_state(inner, it) == Truth::Broken;
    let is_new = |claim: &&Claim<M>| {
        is_broken(claim, run.last) && run.step().is_none_or(|it| !is_broken(claim, it.before))
    };
    let run = run.in_model(inner, &states, None);
    Some(claims.as_slice().iter().filter(is_new).find_map(|claim| claim.reason(&run))?.text)
}
