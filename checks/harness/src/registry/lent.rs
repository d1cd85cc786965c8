//! A model that a test lends to the code for registered models, which is compiled once.

use super::any_live::AnyLive;
use super::check::{Check, Outcome, Property};
use super::identity::Identity;
use super::live_model::LiveModel;
use super::result::Expect;
use super::untyped::Untyped;
use crate::trace::{CheckInfo, Form, Trace, explain_growth};
use crate::verdict::Run;
use quorate_spec::Spec;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

/// The protocol and the kind of check in a trace that a test wrote without a [`Check`].
pub(crate) const TEST: &str = "test";

/// A borrowed model.
pub(crate) struct Lent {
    live: Arc<AnyLive>,
}

impl Lent {
    /// Lends `model` to `borrower`, which must keep nothing that refers to it. `name` and `scope` identify it.
    pub(crate) fn during<M>(
        (model, form): (&M, Form<M>),
        [name, scope]: [&str; 2],
        borrower: &mut dyn FnMut(&Lent),
    ) where
        M: Spec + Sync,
        M::State: Clone + Hash + Send + Sync + 'static,
        M::Action: Clone + Debug + Send + Sync + 'static,
    {
        let identity = Identity::of(TEST, TEST, name, model).scope(scope, "");
        Untyped::lend(model, form, &mut |untyped| borrower(&Lent::new(untyped, &identity)));
    }

    fn new(untyped: (Untyped, Form<Untyped>), identity: &Identity) -> Lent {
        Lent { live: Arc::new(AnyLive::new(untyped, identity.clone(), None)) }
    }

    pub(crate) fn model(&self) -> &Untyped {
        &self.live.model
    }

    pub(crate) fn form(&self) -> Form<Untyped> {
        self.live.form
    }

    /// The trace of `run`, and the problems that recording it has met.
    pub(crate) fn trace(
        &self,
        run: &Run<Untyped>,
        property: &str,
        panic: Option<String>,
    ) -> (Trace, Vec<String>) {
        let about = CheckInfo {
            property: property.to_owned(),
            expect: "holds".to_owned(),
            panic,
            ..self.live.about()
        };
        (self.live.record(run, about), self.live.take_panics())
    }

    /// Why the state space may be infinite.
    pub(crate) fn growth(&self, advice: &dyn Fn() -> Option<String>) -> Option<String> {
        explain_growth(&self.live.model, self.live.form, advice)
    }

    /// A check that offers the model to the explorer. The test has searched it already, so it is never run.
    pub(crate) fn check(&self) -> Check {
        let mut properties = Vec::new();
        for claim in self.live.claims() {
            let is_goal = claim.kind == "sometimes";
            let expect = if is_goal { Expect::Reachable { steps: None } } else { Expect::Holds };
            properties.push(Property { id: claim.id, text: claim.text, expect });
        }

        let check = Check::custom(self.live.identity().clone(), properties, |_, _| Outcome::default());
        check.replays_in(Arc::<AnyLive>::clone(&self.live))
    }
}
