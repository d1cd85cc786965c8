//! [`Untyped`], a type-erased model. The code that replays, shortens, draws and exports runs is compiled once for
//! this type instead of once per model. Searches use the typed model, which is faster.

mod form;
mod model;

use crate::engine::fingerprint;
use crate::simulate::Allows;
use crate::steps::converted;
use crate::trace::{Expected, Form, Mark};
use crate::user_code::stated;
use crate::verdict::Run;
use quorate_spec::temporal::Atoms;
use quorate_spec::{
    Actor, Claim, Counterpart, Diagram, DiagramMessage, Fairness, Kind, Liveness, OfState, OfStep, Reason,
    Remarks, Shape, Spec, Trigger, Violation,
};
use serde_json::Value;
use stateright::Model;
use std::any::{Any, type_name};
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::ops::Deref;
use std::sync::{Arc, OnceLock};

/// A type-erased model.
#[derive(Clone)]
pub(crate) struct Untyped(Arc<dyn Object>);

/// A state of an [`Untyped`] model.
#[derive(Clone)]
pub(crate) struct State(Arc<dyn AnyState>);

/// An action of an [`Untyped`] model.
#[derive(Clone)]
pub(crate) struct Action(Arc<dyn AnyAction>);

trait AnyState: Any + Send + Sync {
    fn fingerprint(&self) -> u128;
}

impl<S: Hash + Any + Send + Sync> AnyState for S {
    fn fingerprint(&self) -> u128 {
        fingerprint(self)
    }
}

trait AnyAction: Any + Debug + Send + Sync {}

impl<A: Any + Debug + Send + Sync> AnyAction for A {}

impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.0.fingerprint().hash(hasher);
    }
}

impl Debug for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl State {
    pub(crate) fn of<S: Hash + Any + Send + Sync>(state: S) -> State {
        State(Arc::new(state))
    }

    pub(crate) fn typed<S: Any>(&self) -> &S {
        let any: &dyn Any = &*self.0;
        any.downcast_ref().expect("expected a state of this model")
    }
}

impl Action {
    pub(crate) fn of<A: Any + Debug + Send + Sync>(action: A) -> Action {
        Action(Arc::new(action))
    }

    pub(crate) fn typed<A: Any>(&self) -> &A {
        let any: &dyn Any = &*self.0;
        any.downcast_ref().expect("expected an action of this model")
    }
}

/// The result of a claim: `Ok` if it holds, otherwise `Err` with an optional reason.
type Says = Result<(), Option<Reason>>;

/// The source location that defines a claim.
type SourceLocation = &'static std::panic::Location<'static>;

/// A claim of the type-erased model: its id, description, predicate, trigger, liveness form and source location.
type Listed =
    (&'static str, &'static str, Shape<Untyped>, Trigger<Untyped>, Option<Liveness>, SourceLocation);

/// The object-safe interface of a model and its [`Form`].
trait Object: Send + Sync {
    fn names(&self) -> [&'static str; 3];
    fn init_states(&self) -> Vec<State>;
    fn actions(&self, state: &State) -> Vec<Action>;
    fn next_state(&self, state: &State, action: &Action) -> Option<State>;
    fn within_boundary(&self, state: &State) -> bool;
    fn format_action(&self, action: &Action) -> String;
    fn kinds(&self) -> Vec<Kind>;
    fn kind(&self, action: &Action) -> Kind;
    fn is_fault(&self, action: &Action) -> bool;
    fn is_stutter(&self, before: &State, after: &State) -> bool;
    fn again(&self, state: &State, action: &Action) -> Counterpart<Action>;
    fn fairness(&self) -> Vec<Fairness>;
    fn owner(&self, action: &Action) -> Option<u64>;
    fn withheld(&self, state: &State) -> Vec<Action>;
    fn deferred(&self, state: &State) -> Vec<Action>;
    fn postponed(&self, state: &State, action: &Action) -> Vec<Action>;
    fn atoms(&self, before: &State, after: &State) -> Atoms;
    fn waits(&self, state: &State) -> Vec<String>;
    fn place(&self, state: &State, action: &Action) -> Option<String>;
    fn listed(&self) -> Vec<Listed>;
    fn says(&self, at: usize, state: &State) -> Says;
    fn says_step(&self, at: usize, before: &State, action: &Action, after: &State) -> Says;
    fn gives_reason(&self, at: usize) -> bool;
    fn reason(&self, at: usize, run: &Violation<Untyped>) -> Option<String>;
    fn is_triggered(&self, at: usize, state: &State) -> bool;
    fn is_triggered_by(&self, at: usize, before: &State, action: &Action, after: &State) -> bool;
    fn stalled_clients(&self, state: &State) -> Option<String>;
    fn has_default_slow_disk(&self) -> bool;
    fn before_search(&self);
    fn after_search(&self, complete: bool) -> Remarks;
    fn forget(&self);
    fn refusal(&self, state: &State, action: &Action) -> Option<String>;
    fn hindsight(&self, claim: &str, states: &[&State], action: &Action) -> Option<String>;
    fn sources(&self, claim: &str, step: (&State, &Action, &State)) -> Vec<[String; 2]>;
    fn step_files(&self) -> Vec<[&'static str; 2]>;
    fn actors(&self, init: &State) -> Vec<Actor>;
    fn initial_messages(&self, init: &State) -> Vec<DiagramMessage>;
    fn picture(&self, before: &State, action: &Action, after: &State) -> Diagram;
    fn state_value(&self, state: &State) -> Value;
    fn named_state_value(&self, state: &State) -> Value;
    fn action_value(&self, action: &Action) -> Value;
    fn event(&self, action: &Action) -> Option<Value>;
    fn marks(&self, before: &State, action: &Action, after: &State) -> Vec<Mark>;
    fn beside(&self, step: Option<(&State, &Action)>, state: &State) -> Option<Expected>;
}

/// A model with its concrete types, behind the pointer `P`.
struct Typed<M: Spec, P> {
    model: P,
    form: Form<M>,
    /// The premises of a steering.
    allows: Option<Arc<Allows<M>>>,
    claims: OnceLock<Vec<Claim<M>>>,
}

impl<M: Spec<State: 'static>, P: Deref<Target = M>> Typed<M, P> {
    fn is_allowed(&self, state: &State, action: &M::Action) -> bool {
        self.allows.as_ref().is_none_or(|allows| allows(&self.model, state.typed(), action))
    }

    fn claims(&self) -> &[Claim<M>] {
        self.claims.get_or_init(|| stated::claims(&*self.model).as_slice().to_vec())
    }
}

impl<M, P> Object for Typed<M, P>
where
    M: Spec,
    P: Deref<Target = M> + Send + Sync,
    M::State: Clone + Hash + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    fn names(&self) -> [&'static str; 3] {
        [type_name::<M>(), type_name::<M::State>(), type_name::<M::Action>()]
    }

    fn init_states(&self) -> Vec<State> {
        converted(self.model.init_states(), State::of)
    }

    fn actions(&self, state: &State) -> Vec<Action> {
        let mut actions = Vec::new();
        self.model.actions(state.typed(), &mut actions);
        actions.retain(|action| self.is_allowed(state, action));
        converted(actions, Action::of)
    }

    fn next_state(&self, state: &State, action: &Action) -> Option<State> {
        self.model.next_state(state.typed(), action.typed::<M::Action>().clone()).map(State::of)
    }

    fn within_boundary(&self, state: &State) -> bool {
        self.model.within_boundary(state.typed())
    }

    fn format_action(&self, action: &Action) -> String {
        self.model.format_action(action.typed())
    }

    fn kinds(&self) -> Vec<Kind> {
        self.model.kinds()
    }

    fn kind(&self, action: &Action) -> Kind {
        self.model.kind(action.typed())
    }

    fn is_fault(&self, action: &Action) -> bool {
        self.model.is_fault(action.typed())
    }

    fn is_stutter(&self, before: &State, after: &State) -> bool {
        self.model.is_stutter(before.typed(), after.typed())
    }

    fn again(&self, state: &State, action: &Action) -> Counterpart<Action> {
        match self.model.again(state.typed(), action.typed()) {
            Counterpart::Look => Counterpart::Look,
            Counterpart::Here(action) if self.is_allowed(state, &action) => {
                Counterpart::Here(Action::of(action))
            }
            Counterpart::Here(_) | Counterpart::Gone => Counterpart::Gone,
        }
    }

    fn fairness(&self) -> Vec<Fairness> {
        self.model.fairness()
    }

    fn owner(&self, action: &Action) -> Option<u64> {
        self.model.owner(action.typed())
    }

    fn withheld(&self, state: &State) -> Vec<Action> {
        converted(self.model.withheld(state.typed()), Action::of)
    }

    fn deferred(&self, state: &State) -> Vec<Action> {
        converted(self.model.hooks().deferred(state.typed()), Action::of)
    }

    fn postponed(&self, state: &State, action: &Action) -> Vec<Action> {
        converted(self.model.postponed(state.typed(), action.typed()), Action::of)
    }

    fn atoms(&self, before: &State, after: &State) -> Atoms {
        self.model.hooks().atoms(before.typed(), after.typed())
    }

    fn waits(&self, state: &State) -> Vec<String> {
        self.model.waits(state.typed())
    }

    fn place(&self, state: &State, action: &Action) -> Option<String> {
        self.model.hooks().place(state.typed(), action.typed())
    }

    fn listed(&self) -> Vec<Listed> {
        let mut listed = Vec::new();
        for claim in self.claims() {
            let (of_state, of_step) = predicates(listed.len());
            let shape = match claim.shape() {
                Shape::Always(_) => Shape::Always(of_state),
                Shape::AtEnd(_) => Shape::AtEnd(of_state),
                Shape::Sometimes(_) => Shape::Sometimes(of_state),
                Shape::AlwaysStep(_) => Shape::AlwaysStep(of_step),
            };
            let trigger = trigger(listed.len(), shape);
            listed.push((claim.id(), claim.text(), shape, trigger, claim.liveness(), claim.place()));
        }
        listed
    }

    fn says(&self, at: usize, state: &State) -> Says {
        let claim = &self.claims()[at];
        match claim.shape() {
            Shape::Always(says) | Shape::AtEnd(says) | Shape::Sometimes(says) => {
                or_else(says.holds(&self.model, state.typed()), || says.why(&self.model, state.typed()))
            }
            Shape::AlwaysStep(_) => Ok(()),
        }
    }

    fn says_step(&self, at: usize, before: &State, action: &Action, after: &State) -> Says {
        let Shape::AlwaysStep(says) = self.claims()[at].shape() else { return Ok(()) };
        let (model, before, action, after) = (&*self.model, before.typed(), action.typed(), after.typed());
        or_else(says.holds(model, before, action, after), || says.why(model, before, action, after))
    }

    fn gives_reason(&self, at: usize) -> bool {
        self.claims()[at].gives_reason()
    }

    fn reason(&self, at: usize, run: &Violation<Untyped>) -> Option<String> {
        let (states, action) =
            (converted(run.states(), State::typed), run.step().map(|step| step.event.typed()));
        Some(self.claims()[at].reason(&run.in_model(&*self.model, &states, action))?.text)
    }

    fn is_triggered(&self, at: usize, state: &State) -> bool {
        self.claims()[at].premise_at(&self.model, state.typed())
    }

    fn is_triggered_by(&self, at: usize, before: &State, action: &Action, after: &State) -> bool {
        self.claims()[at].triggered_by(&self.model, before.typed(), action.typed(), after.typed())
    }

    fn stalled_clients(&self, state: &State) -> Option<String> {
        self.model.hooks().stalled_clients(state.typed())
    }

    fn has_default_slow_disk(&self) -> bool {
        self.model.hooks().has_default_slow_disk()
    }

    fn before_search(&self) {
        self.model.before_search();
    }

    fn after_search(&self, complete: bool) -> Remarks {
        self.model.after_search(complete)
    }

    fn forget(&self) {
        self.model.hooks().forget();
    }

    fn refusal(&self, state: &State, action: &Action) -> Option<String> {
        self.model.refusal(state.typed(), action.typed())
    }

    fn actors(&self, init: &State) -> Vec<Actor> {
        self.model.actors(init.typed())
    }

    fn initial_messages(&self, init: &State) -> Vec<DiagramMessage> {
        self.model.initial_messages(init.typed())
    }

    fn hindsight(&self, claim: &str, states: &[&State], action: &Action) -> Option<String> {
        let mut typed = Vec::new();
        for state in states {
            typed.push(state.typed());
        }
        self.model.hooks().hindsight(claim, &typed, action.typed())
    }

    fn sources(&self, claim: &str, (before, action, after): (&State, &Action, &State)) -> Vec<[String; 2]> {
        self.model.hooks().sources(claim, (before.typed(), action.typed(), after.typed()))
    }

    fn step_files(&self) -> Vec<[&'static str; 2]> {
        self.model.step_files()
    }

    fn picture(&self, before: &State, action: &Action, after: &State) -> Diagram {
        self.model.picture(before.typed(), action.typed(), after.typed())
    }

    fn state_value(&self, state: &State) -> Value {
        (self.form.state)(&self.model, state.typed())
    }

    fn named_state_value(&self, state: &State) -> Value {
        (self.form.named_state)(&self.model, state.typed())
    }

    fn action_value(&self, action: &Action) -> Value {
        (self.form.action)(&self.model, action.typed())
    }

    fn event(&self, action: &Action) -> Option<Value> {
        (self.form.event)(&self.model, action.typed())
    }

    fn marks(&self, before: &State, action: &Action, after: &State) -> Vec<Mark> {
        let marks = |marks: crate::trace::MarksFn<M>| {
            marks(&self.model, before.typed(), action.typed(), after.typed())
        };
        self.form.marks.map_or_else(Vec::new, marks)
    }

    fn beside(&self, step: Option<(&State, &Action)>, state: &State) -> Option<Expected> {
        let step = step.map(|(before, action)| (before.typed(), action.typed()));
        self.form.beside.and_then(|beside| beside(&self.model, step, state.typed()))
    }
}

fn or_else(holds: bool, why: impl FnOnce() -> Option<Reason>) -> Says {
    if holds { Ok(()) } else { Err(why()) }
}

fn or_silent(holds: bool) -> Says {
    or_else(holds, || None)
}

/// The state predicate and the step predicate that evaluate the claim at index `at` through the erased model.
fn predicates(at: usize) -> (OfState<Untyped>, OfStep<Untyped>) {
    let of_state = OfState::at(at, |model: &Untyped, state, at| model.0.says(at, state));
    (
        of_state,
        OfStep::at(at, |model: &Untyped, before, action, after, at| {
            model.0.says_step(at, before, action, after)
        }),
    )
}

fn trigger(at: usize, shape: Shape<Untyped>) -> Trigger<Untyped> {
    match shape {
        Shape::AlwaysStep(_) => {
            Trigger::Step(OfStep::at(at, |model: &Untyped, before, action, after, at| {
                or_silent(model.0.is_triggered_by(at, before, action, after))
            }))
        }
        Shape::Always(_) | Shape::AtEnd(_) | Shape::Sometimes(_) => {
            Trigger::State(OfState::at(at, |model: &Untyped, state, at| {
                or_silent(model.0.is_triggered(at, state))
            }))
        }
    }
}

impl Untyped {
    /// Erases the types of `model` and of its trace format. The result offers only the actions that `allows` accepts.
    pub(super) fn new<M>(
        model: Arc<M>,
        form: Form<M>,
        allows: Option<Arc<Allows<M>>>,
    ) -> (Untyped, Form<Untyped>)
    where
        M: Spec + Send + Sync + 'static,
        M::State: Clone + Hash + Send + Sync + 'static,
        M::Action: Clone + Debug + Send + Sync + 'static,
    {
        let untyped =
            form::untyped_form(form.marks.is_some(), form.beside.is_some(), form.fidelity, form.dotted);
        (Untyped(Arc::new(Typed { model, form, allows, claims: OnceLock::new() })), untyped)
    }

    /// Like [`Untyped::new`], for a borrowed model. The process aborts if `borrower` keeps the model.
    pub(super) fn lend<M>(model: &M, form: Form<M>, borrower: &mut dyn FnMut((Untyped, Form<Untyped>)))
    where
        M: Spec + Sync,
        M::State: Clone + Hash + Send + Sync + 'static,
        M::Action: Clone + Debug + Send + Sync + 'static,
    {
        let untyped =
            form::untyped_form(form.marks.is_some(), form.beside.is_some(), form.fidelity, form.dotted);
        lend_object(Arc::new(Typed { model, form, allows: None, claims: OnceLock::new() }), &mut |model| {
            borrower((model, untyped))
        });
    }

    /// Erases the types of `run`.
    pub(crate) fn run<M>(run: &Run<M>) -> Run<Untyped>
    where
        M: Model,
        M::State: Clone + Hash + Send + Sync + 'static,
        M::Action: Clone + Debug + Send + Sync + 'static,
    {
        let mut steps = Vec::new();
        for (action, next) in &run.steps {
            steps.push((Action::of(action.clone()), State::of(next.clone())));
        }
        Run { init: State::of(run.init.clone()), steps }
    }
}

#[expect(
    unsafe_code,
    reason = "a registry holds only `'static` models, and `test::complete` accepts any model"
)]
fn lend_object<'m>(object: Arc<dyn Object + 'm>, borrower: &mut dyn FnMut(Untyped)) {
    struct Loan(Arc<dyn Object>);

    impl Drop for Loan {
        fn drop(&mut self) {
            if Arc::get_mut(&mut self.0).is_none() {
                std::process::abort();
            }
        }
    }

    // SAFETY: the types differ only in a lifetime. `Loan` ensures that no pointer to the object outlasts this call,
    // even if `borrower` panics.
    let loan = Loan(unsafe { std::mem::transmute::<Arc<dyn Object + 'm>, Arc<dyn Object>>(object) });
    borrower(Untyped(Arc::clone(&loan.0)));
}
