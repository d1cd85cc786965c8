//! Checks that an invariant is inductive. A counterexample to induction is a run of one step, from a state that
//! satisfies the invariant to one that does not. It is saved as a trace like any other.

use super::builder::check_methods;
use super::live::{Live, claims_of};
use super::{Check, Context, Property};
use crate::engine::{Induction, ThreadBudget, inductive};
use crate::judge::{
    ClaimKind, Conclusion, Effort, Evidence, Expect, Extent, Identity, Method, Outcome, Terms, Tested, decide,
};
use crate::trace::{CheckInfo, Form};
use crate::verdict::{Limit, Run};
use quorate_spec::{Actor, Claim, Claims, Diagram, DiagramMessage, Kind, Spec, StateFn, Truth, Violation};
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
    terms: Terms,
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
        let terms = Terms::new(Identity::of(protocol, "inductive", name, &model));
        let property = ("inductive", "the invariant holds initially, and is preserved by every step");
        Inductive { terms, model, property, invariant, states, typed: |_, _| true }
    }

    check_methods!();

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
struct FromAnywhere<M: Spec>(Inductive<M>);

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
        let (id, text) = inductive.property;
        let mut terms = inductive.terms.clone();
        if terms.identity.defect.is_some() {
            terms.expect.insert(id.to_owned(), Expect::Violated { steps: Some(1) });
        }
        terms.list_under(id);

        let expect = terms.expectation(id, ClaimKind::Invariant);
        let properties = vec![Property { id: id.to_owned(), text: text.to_owned(), expect }];
        let identity = terms.identity.clone();
        let tier = terms.tier;
        let live = Live::new(Arc::new(FromAnywhere(inductive)), Form::serde(), identity.clone());
        let replays = live.replays();

        let run = move |context: &Context, stem: &str| judged(&live, &terms, context, stem);
        Check { tier, ..Check::custom(identity, properties, run).replays_in(replays) }
    }
}

fn judged<M>(live: &Live<FromAnywhere<M>>, terms: &Terms, context: &Context, stem: &str) -> Outcome
where
    M: Spec + Send + Sync + 'static,
    M::State: Clone + Hash + Debug + Serialize + Send + Sync + 'static,
    M::Action: Clone + Debug + Serialize + Send + Sync + 'static,
{
    let start = Instant::now();
    let Inductive { model, invariant, states, typed, property: (id, text), .. } = &live.model().0;
    let others = ThreadBudget::lend(context.crew.as_deref(), context.threads.max(1) - 1);
    let states = states().take_while(|_| !context.is_interrupted());
    let found = inductive(model, *invariant, *typed, states, 1 + others.threads);
    drop(others);

    let mut own = Tested::new(id, text, ClaimKind::Invariant);
    let mut extent = Extent::Complete;
    let mut effort = Effort::since(start, 0);
    let mut counterexample = None;
    match found {
        Induction::NotPreserved { before, action, after } => {
            counterexample = Some(Run { init: before, steps: vec![(action, after)] });
        }
        Induction::NotInitially(init) => counterexample = Some(Run { init, steps: Vec::new() }),
        _ if context.is_interrupted() => extent = Extent::cut(Limit::Interrupted),
        Induction::Inductive { states, satisfying, steps } => {
            own.triggers = satisfying;
            effort.unique_states = states;
            effort.transitions = steps;
        }
        Induction::NotClosed(_) | Induction::Vacuous => {
            let why = "inconclusive: the enumerated states are too few, or not closed under the steps";
            own.finding = Some(Conclusion::Unsound { why: why.to_owned() });
        }
    }

    let Some(run) = counterexample else {
        let others = claims_of(model).into_iter().filter(|claim| claim.id != *id);
        let others = others.map(|claim| Tested::new(&claim.id, &claim.text, claim.class));
        let evidence = Evidence::new(Method::Induction, extent, others.chain([own]).collect());
        return decide(terms, Evidence { effort, ..evidence });
    };

    let mut outcome =
        decide(terms, Evidence { effort, ..Evidence::of_violation(Method::Induction, own, Some(run.len())) });
    let about =
        CheckInfo { property: (*id).to_owned(), engine: "quorate induction".to_owned(), ..live.about() };
    live.attach(&mut outcome, id, &run, about, context, stem);
    outcome
}

/// The reason of an invariant of the model that the last step breaks too.
fn newly_broken<M: Spec>(run: &Violation<FromAnywhere<M>>) -> Option<String> {
    let (inner, states) = (&run.model.0.model, run.states());
    let claims = crate::user_code::stated::claims(inner);
    let is_broken = |claim: &Claim<M>, it| claim.at_state(inner, it) == Truth::Broken;
    let is_new = |claim: &&Claim<M>| {
        is_broken(claim, run.last) && run.step().is_none_or(|it| !is_broken(claim, it.before))
    };
    let run = run.in_model(inner, &states, None);
    Some(claims.as_slice().iter().filter(is_new).find_map(|claim| claim.reason(&run))?.text)
}
