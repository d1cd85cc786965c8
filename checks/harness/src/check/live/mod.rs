//! A *live* model is one without its types, on which runs are recorded, shortened, replayed and explored.
//!
//! A search needs the model's concrete types for speed. This code does not, so it is compiled once for all models.

// `untyped` erases the types. `any_live` builds on that, and is the only implementation of `live_model`, with the help of
// `shorten`, `nearest`, `small_search`, `risk` and `falsify`. `lent` is an `AnyLive` for the model of a test.
mod any_live;
mod falsify;
mod lent;
mod live_model;
mod nearest;
mod risk;
mod shorten;
mod small_search;
mod untyped;

pub(crate) use any_live::{AnyLive, write};
pub(crate) use lent::{Lent, TEST};
pub(crate) use live_model::claims_of;
pub use live_model::{ClaimInfo, LiveModel, LiveRun};
pub use small_search::{Edge, Found, Goal, Graph, GraphNode};
pub(crate) use untyped::{Action, State, Untyped};

use super::Context;
use crate::judge::{Identity, Outcome};
use crate::simulate::Allows;
use crate::trace::export::RustModel;
use crate::trace::{CheckInfo, Form};
use crate::verdict::Run;
use quorate_spec::Spec;
use std::fmt::Debug;
use std::hash::Hash;

use std::sync::Arc;

/// A model of type `M`, with its identity and its trace format. Custom checks use it to write traces.
pub struct Live<M: Spec> {
    model: Arc<M>,
    pub(super) untyped: Arc<AnyLive>,
}

impl<M> Live<M>
where
    M: Spec + Send + Sync + 'static,
    M::State: Clone + Hash + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    /// A model with this `identity`.
    pub fn new(model: Arc<M>, form: Form<M>, identity: Identity) -> Self {
        Live::with(model, form, identity, None, None)
    }

    pub(super) fn with(
        model: Arc<M>,
        form: Form<M>,
        identity: Identity,
        rust: Option<RustModel>,
        allows: Option<Arc<Allows<M>>>,
    ) -> Self {
        let untyped = AnyLive::new(Untyped::new(Arc::clone(&model), form, allows), identity, rust);
        Live { model, untyped: Arc::new(untyped) }
    }

    /// The model.
    pub fn model(&self) -> &M {
        &self.model
    }

    /// The type-erased model, for [`Check::replays_in`](super::Check::replays_in).
    pub fn replays(&self) -> Arc<dyn LiveModel> {
        Arc::<AnyLive>::clone(&self.untyped)
    }

    /// Gives the result of `property` the trace of `run`, as the file `STEM-PROPERTY.itf.json`. `about` describes the
    /// check; start from [`Live::about`].
    pub fn attach(
        &self,
        outcome: &mut Outcome,
        property: &str,
        run: &Run<M>,
        about: CheckInfo,
        context: &Context,
        stem: &str,
    ) {
        let file = context.trace_file(stem, property);
        outcome
            .attach(property, about, |about| self.untyped.save(&|| Untyped::run(run), about, context, file));
    }

    /// The description of the check, as it is stored in this model's traces.
    pub fn about(&self) -> CheckInfo {
        self.untyped.about()
    }
}

impl<M: Spec> std::ops::Deref for Live<M> {
    type Target = dyn LiveModel;

    fn deref(&self) -> &Self::Target {
        &*self.untyped
    }
}
