//! A model that a test lends to the code for registered models, which is compiled once.

use super::any_live::AnyLive;
use super::live_model::LiveModel;
use super::untyped::Untyped;
use crate::check::{Check, Property};
use crate::judge::{Identity, Outcome, Terms};
use crate::trace::Form;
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

    pub(crate) fn live(&self) -> &AnyLive {
        &self.live
    }

    /// A check that offers the model to the explorer. The test has searched it already, so it is never run.
    pub(crate) fn check(&self) -> Check {
        let properties = Property::all(self.live.claims(), &Terms::new(self.live.identity().clone()));
        let check = Check::custom(self.live.identity().clone(), properties, |_, _| Outcome::default());
        check.replays_in(Arc::<AnyLive>::clone(&self.live))
    }
}
