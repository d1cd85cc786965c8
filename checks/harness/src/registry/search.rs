//! A check that searches a model: any [`Spec`], including refinements and worlds.

use super::identity::Identity;
use super::live_model::{ClaimInfo, claims_of};
use super::naming::{must_declare, naming_methods};
use super::result::{DEVIATIONS, Expect};
use super::untyped::{Action, State, Untyped};
use crate::engine::{Limits, Options, Report, Stop, Symmetry, search_symmetric_as};
use crate::refine::{OnWorld, Refinement, Refines};
use crate::trace::export::RustModel;
use crate::trace::{Form, MarksFn};
use crate::world::{Event, Scope, World};
pub use quorate_spec::Remarks;
use quorate_spec::{Claim, Spec, Tier};
use serde::Serialize;
use stateright::Model;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

pub(super) type AfterFn<M> = Box<dyn Fn(&M) -> Remarks + Send + Sync>;
pub(super) type SearchFn<M> = Box<dyn Fn(&M, &Options, &[Claim<Untyped>]) -> Report<Untyped> + Send + Sync>;

/// A search of a model, with the expected results. By default, a claim is expected to hold, and a `sometimes` claim to
/// be reached. With a planted defect, list every claim that it breaks with [`Search::violated`].
#[must_use = "a check runs only in a registry, or in `quorate::test::check`"]
pub struct Search<M: Spec> {
    pub(super) model: Arc<M>,
    pub(super) form: Form<M>,
    pub(super) terms: Terms,
    pub(super) stop: Stop,
    pub(super) limits: Limits,
    pub(super) after: Option<AfterFn<M>>,
    pub(super) rust: Option<RustModel>,
    /// The names of the fields that `Hash` and `Eq` omit on purpose.
    pub(super) uncompared: &'static [&'static str],
    /// The symmetry-reduced search. It is compiled only for models that declare a symmetry.
    pub(super) symmetric: Option<SearchFn<M>>,
}

/// The identity of a search and its expected results.
#[derive(Clone)]
pub(super) struct Terms {
    pub(super) identity: Identity,
    pub(super) expect: BTreeMap<String, Expect>,
    pub(super) only: Vec<String>,
    pub(super) tier: Tier,
    pub(super) waived: Vec<(&'static str, &'static str)>,
    /// The reason why a limit may cut the search.
    pub(super) may_be_cut: Option<&'static str>,
    pub(super) deviations: Option<u8>,
    survives: bool,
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
            after: None,
            rust: None,
            uncompared: &[],
            symmetric: None,
        }
    }

    naming_methods!(terms);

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
        self.terms.must_have(&claims_of(&*self.model), property);
    }

    /// Declares that the planted defect is expected to go undetected, because this scope is too small to expose
    /// it. Without this call, a search with a planted defect must expect a violation.
    pub fn survives(mut self) -> Self {
        self.terms.survives = true;
        self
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
        self.terms.keep_only(&claims_of(&*self.model), properties);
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

    /// Lets the check pass if its claims hold in the states that it has searched before a limit. The `reason` is printed
    /// with the results. An interrupted search stays undecided, and so does one with a bound on deviations.
    pub fn may_be_cut(mut self, reason: &'static str) -> Self {
        self.terms.may_be_cut = Some(reason);
        self
    }

    /// Searches only the runs that leave a default order at most `deviations` times. The order is
    /// [`Spec::default_order`], and every fault is a deviation. A property that holds in all of them
    /// is bounded, and meets its expectation. Any other limit leaves the check undecided.
    pub fn deviations(mut self, deviations: u8) -> Self {
        self.terms.set_deviations(deviations);
        self
    }

    /// Exempts `kind` from the rule that every kind of action must be taken. The `reason` is printed with the
    /// results.
    ///
    /// # Panics
    /// If the model has no such kind.
    pub fn waive(mut self, kind: &'static str, reason: &'static str) -> Self {
        must_declare(&*self.model, kind);
        self.terms.waived.push((kind, reason));
        self
    }

    /// Names the fields, at any depth of the state, that `Hash` and `Eq` omit on purpose, such as caches and
    /// statistics. An audit fails if two equal states are written differently in any other field.
    pub fn uncompared(mut self, fields: &'static [&'static str]) -> Self {
        self.uncompared = fields;
        self
    }

    /// Adds remarks after the search, in addition to the model's own ([`Spec::after_search`]). `after` is called before
    /// any trace is recorded.
    pub fn after(mut self, after: impl Fn(&M) -> Remarks + Send + Sync + 'static) -> Self {
        self.after = Some(Box::new(after));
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

impl Terms {
    fn new(identity: Identity) -> Terms {
        Terms {
            identity,
            expect: BTreeMap::new(),
            only: Vec::new(),
            tier: Tier::Quick,
            waived: Vec::new(),
            may_be_cut: None,
            deviations: None,
            survives: false,
        }
    }

    /// Whether a property may pass although a limit cut the search.
    pub(super) fn accepts_cut(&self) -> bool {
        self.may_be_cut.is_some() && self.deviations.is_none()
    }

    fn set_deviations(&mut self, deviations: u8) {
        self.deviations = Some(deviations);
        self.identity.bounds.insert(DEVIATIONS.to_owned(), deviations.into());
    }

    /// These terms with another bound on deviations, under which the shortest runs may have other lengths.
    pub(super) fn with_deviations(&self, deviations: u8) -> Terms {
        let mut terms = self.clone();
        terms.set_deviations(deviations);

        for expect in terms.expect.values_mut() {
            if let Expect::Violated { steps } | Expect::Reachable { steps } = expect {
                *steps = None;
            }
        }
        terms
    }

    fn must_have(&self, claims: &[ClaimInfo], property: &str) {
        let ids: Vec<&str> = claims.iter().map(|claim| claim.id.as_str()).collect();
        let (model, all) = (&self.identity.model, ids.join(", "));
        assert!(ids.contains(&property), "model {model} has no property {property}; it has {all}");
    }

    fn keep_only(&mut self, claims: &[ClaimInfo], properties: &[&str]) {
        properties.iter().for_each(|property| self.must_have(claims, property));
        self.only = properties.iter().map(|id| (*id).to_owned()).collect();
    }

    pub(super) fn expectation(&self, claim: &ClaimInfo) -> Expect {
        let plain = || match claim.kind {
            "sometimes" => Expect::Reachable { steps: None },
            _ => Expect::Holds,
        };
        self.expect.get(&claim.id).copied().unwrap_or_else(plain)
    }

    /// Whether the check has a planted defect but expects no violation, so that it could pass without finding
    /// the defect.
    pub(super) fn overlooks_its_defect(&self) -> bool {
        let is_refuted = self.expect.keys().any(|id| self.must_break(id));
        self.identity.defect.is_some() && !self.survives && !is_refuted
    }

    fn must_break(&self, id: &str) -> bool {
        matches!(self.expect.get(id), Some(Expect::Violated { .. }))
    }

    pub(super) fn reports(&self, id: &str) -> bool {
        self.only.is_empty() || self.only.iter().any(|only| only == id) || self.expect.contains_key(id)
    }
}
