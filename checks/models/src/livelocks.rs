//! The searches of a model with liveness claims: one of the correct model, and one for each planted livelock.

use quorate::{check::Search, engine::Stop, registry::Registry, trace::Form};
use quorate_spec::{Spec, Tier};
use serde::Serialize;
use std::{fmt::Debug, hash::Hash};

/// A planted defect, with its id, its description, the violated claim and the number of steps in its lasso.
pub(crate) type Livelock<D> = (D, &'static str, &'static str, (&'static str, u32));

/// A model with liveness claims, whose defects have the type `D`.
pub(crate) struct Endless<M, D: 'static> {
    /// The model's name on the command line.
    pub(crate) name: &'static str,
    /// The name and the description of the scope without a defect.
    pub(crate) scope: (&'static str, &'static str),
    /// The tier of that scope.
    pub(crate) tier: Tier,
    /// The model's module below `quorate_model::PROTOCOL::liveness`, and its type. Exported tests use them.
    pub(crate) rust: (&'static str, &'static str),
    pub(crate) new: fn(Option<D>) -> M,
    pub(crate) livelocks: &'static [Livelock<D>],
}

impl<M, D: Copy + Debug> Endless<M, D>
where
    M: Spec + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + Eq + Serialize + Send + Sync + 'static,
    M::Action: Clone + Debug + Serialize + Send + Sync + 'static,
{
    #[inline]
    pub(crate) fn register(&self, registry: &mut Registry, protocol: &str) {
        registry.add(self.search(protocol, None).scope(self.scope.0, self.scope.1).in_tier(self.tier));
        for (defect, id, says, (claim, steps)) in self.livelocks {
            let search = self.search(protocol, Some(*defect)).scope(id, says).planted(id);
            registry.add(search.only(&[claim]).stop(Stop::FirstViolation).violated(claim, *steps));
        }
    }

    #[inline]
    fn search(&self, protocol: &str, defect: Option<D>) -> Search<M> {
        let (module, model) = self.rust;
        let uses = format!("use quorate_model::{protocol}::liveness::{module}::*;");
        let planted = defect.as_ref().map_or("None".to_owned(), |defect| format!("Some(Defect::{defect:?})"));
        Search::new(protocol, self.name, (self.new)(defect), Form::serde())
            .rust(&uses, &format!("{model}::new({planted})"))
    }
}
