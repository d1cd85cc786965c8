//! A check that searches a model: any [`Spec`], including refinements and worlds.

// `running` runs the search, of which `typed` is compiled for each model, and `omitted` is a part of an audit. After a cut
// follow the searches `with_atomic_writes` and those of `after_cut`, whose findings `further` adds.
mod after_cut;
mod further;
mod omitted;
mod running;
mod typed;
mod with_atomic_writes;

pub(crate) use after_cut::Beginning;
pub(crate) use running::Running;
pub(crate) use with_atomic_writes::search_after_cut;

use super::builder::check_methods;
use super::live::{Action, State, Untyped, claims_of};
use crate::engine::{Limits, Options, Report, Stop, Symmetry, search_symmetric_as};
use crate::judge::{DEVIATIONS, Expect, Identity, Terms};
use crate::refine::{OnWorld, Refinement, Refines};
use crate::trace::export::RustModel;
use crate::trace::{Form, MarksFn};
use crate::world::{Event, Scope, World};
use quorate_spec::{Claim, Gap, Spec};
use serde::Serialize;
use stateright::Model;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

type SearchFn<M> = Box<dyn Fn(&M, &Options, &[Claim<Untyped>]) -> Report<Untyped> + Send + Sync>;

/// A search of a model, with the expected results. By default, a claim is expected to hold, and a `sometimes` claim to
/// be reached. With a planted defect, list every claim that it breaks with [`Search::violated`].
#[must_use = "a check runs only in a registry, or in `quorate::test::check`"]
pub struct Search<M: Spec> {
    model: Arc<M>,
    form: Form<M>,
    terms: Terms,
    stop: Stop,
    limits: Limits,

    rust: Option<RustModel>,
    /// The names of the fields that `Hash` and `Eq` omit on purpose.
    uncompared: &'static [&'static str],
    /// The symmetry-reduced search. It is compiled only for models that declare a symmetry.
    symmetric: Option<SearchFn<M>>,
}

impl<M> Search<M>
where
    M: Spec + Send + Sync + 'static,
    M::State: Clone + Hash + Eq + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    /// Searches every state of `model`, which belongs to `protocol` and is registered as `name`. `form` defines the
    /// format of its traces.
    pub fn new(protocol: &str, name: &str, model: M, form: Form<M>) -> Self {
        let identity = Identity::of(protocol, "exhaustive", name, &model);
        Search {
            model: Arc::new(model),
            form,
            terms: Terms::new(identity),
            stop: Stop::Exhausted,
            limits: Limits::default(),

            rust: None,
            uncompared: &[],
            symmetric: None,
        }
    }

    check_methods!();

    /// Adds intervals, such as leader terms and pending requests, to the traces. `marks` returns the intervals
    /// that start or end in a step.
    pub fn marked(mut self, marks: MarksFn<M>) -> Self {
        self.form = self.form.marked(marks);
        self
    }

    /// Sets the expected result of one property.
    ///
    /// # Panics
    /// If the model has no such property.
    pub fn expect(mut self, property: &str, expect: Expect) -> Self {
        self.must_have(property);
        self.terms.expect.insert(property.to_owned(), expect);
        self
    }

    fn must_have(&self, property: &str) {
        let ids = Vec::from_iter(claims_of(&*self.model).into_iter().map(|claim| claim.id));
        let model = &self.terms.identity.model;
        assert!(
            ids.iter().any(|id| id == property),
            "model {model} has no property {property}; it has {}",
            ids.join(", ")
        );
    }

    /// Expects the property to be violated, in `steps` steps if given. For a `sometimes` claim, pass `None`: such a
    /// claim is violated if a complete search never reaches it.
    pub fn violated(self, property: &str, steps: impl Into<Option<u32>>) -> Self {
        self.expect(property, Expect::Violated { steps: steps.into() })
    }

    /// The property is expected to be reached, in `steps` steps if given.
    pub fn reached(self, property: &str, steps: impl Into<Option<u32>>) -> Self {
        self.expect(property, Expect::Reachable { steps: steps.into() })
    }

    /// Reports only these properties, and does not require every kind of action to be taken. An unlisted
    /// property is still reported if it has an expectation, or if it is violated and no known defect
    /// explains that.
    ///
    /// # Panics
    /// If the model lacks one of them.
    pub fn only(mut self, properties: &[&str]) -> Self {
        for property in properties {
            self.must_have(property);
        }
        self.terms.only = properties.iter().map(|id| (*id).to_owned()).collect();
        self
    }

    /// Searches one state of each symmetry class. The reported runs are still runs of the unreduced
    /// model. For a world, pass [`Symmetry::of_roles`]. The check fails if the model or a claim distinguishes
    /// two states of one class. A model with a liveness claim is searched without the reduction.
    pub fn symmetric<C: Hash + 'static>(self, symmetry: Symmetry<M, C>) -> Self {
        self.symmetric_with(symmetry, false)
    }

    /// Like [`Search::symmetric`]. `has_ties` says that permutations of one state may have different canonical forms.
    pub(crate) fn symmetric_with<C: Hash + 'static>(
        mut self,
        symmetry: Symmetry<M, C>,
        has_ties: bool,
    ) -> Self {
        self.symmetric = Some(Box::new(move |model, options, claims| {
            search_symmetric_as((model, &symmetry, has_ties), options, (State::of, Action::of), claims)
        }));
        self
    }

    /// Sets the condition under which the search ends early.
    pub fn stop(mut self, stop: Stop) -> Self {
        self.stop = stop;
        self
    }

    /// Sets limits on states, depth, time or memory that stop the search early. The check is then undecided, unless it
    /// [may be cut](Search::may_be_cut).
    pub fn limits(mut self, limits: Limits) -> Self {
        self.limits = limits;
        self
    }

    /// [Waives](Search::waive) `limit`: the check passes if its claims hold in the states that it has searched before a
    /// limit. An interrupted search stays undecided, and so does one with a bound on deviations.
    pub fn may_be_cut(self, reason: &str) -> Self {
        self.waive(Gap::LIMIT, reason)
    }

    /// Searches only the runs that leave a default order at most `deviations` times. The order is
    /// [`Spec::default_order`], and every fault is a deviation. A property that holds in all of them
    /// is bounded, and meets its expectation. Any other limit leaves the check undecided.
    pub fn deviations(mut self, deviations: u8) -> Self {
        self.terms.identity.bounds.insert(DEVIATIONS.to_owned(), deviations.into());
        self
    }

    /// Names the fields, at any depth of the state, that `Hash` and `Eq` omit on purpose, such as caches and
    /// statistics. An audit fails if two equal states are written differently in any other field.
    pub fn uncompared(mut self, fields: &'static [&'static str]) -> Self {
        self.uncompared = fields;
        self
    }

    /// Sets the Rust source that builds the model in exported tests: the `use` lines and an expression.
    pub fn rust(mut self, uses: &str, expression: &str) -> Self {
        self.rust = Some(RustModel { uses: uses.to_owned(), expression: expression.to_owned() });
        self
    }
}

impl<R> Search<Refinement<OnWorld<R>>>
where
    R: Refines + Send + 'static,
    World<R::Machine, R::Ghost>: Serialize,
    Event<R::Machine>: Serialize,
    <R::Abstract as Model>::State: Serialize,
{
    /// Searches every state of `world`, and checks that its machines refine the specification of `mapping`. The
    /// check takes its scope from the world.
    #[track_caller]
    pub fn refinement(protocol: &str, name: &str, world: Scope<R::Machine, R::Ghost>, mapping: R) -> Self {
        let scope = world.name;
        let bounds = world.to_string();
        let form = Form::serde().beside_specification();
        Search::new(protocol, name, Refinement::new(world, OnWorld(mapping)), form)
            .kind("refinement")
            .scope(scope, "")
            .bound("scope", bounds)
    }
}

/// These terms with another bound on deviations, under which the shortest runs may have other lengths.
fn with_deviations(terms: &Terms, deviations: u8) -> Terms {
    let mut terms = terms.clone();
    terms.identity.bounds.insert(DEVIATIONS.to_owned(), deviations.into());
    for expect in terms.expect.values_mut() {
        if let Expect::Violated { steps } | Expect::Reachable { steps } = expect {
            *steps = None;
        }
    }
    terms
}
