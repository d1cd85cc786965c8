//! One step of a model as one value, so that the signature of a step claim fits on a line.

use stateright::Model;

/// The argument of the predicates of [`Claims::every_step`](crate::Claims::every_step) and
/// [`Claims::on`](crate::Claims::on).
pub struct Step<'a, M: Model> {
    /// The model.
    pub model: &'a M,
    /// The state before the step.
    pub before: &'a M::State,
    /// The action.
    pub event: &'a M::Action,
    /// The state after the step.
    pub after: &'a M::State,
}

/// A model whose steps have outputs, such as a world of machines.
pub trait Observable: Model {
    /// One output.
    type Observation;

    /// The outputs of `event` in the state `before`, in order.
    fn seen(&self, before: &Self::State, event: &Self::Action) -> Vec<Self::Observation>;
}

impl<M: Observable> Step<'_, M> {
    /// The outputs of the step, in order. They are computed on demand, so claims that do not use them pay nothing.
    pub fn seen(&self) -> Vec<M::Observation> {
        self.model.seen(self.before, self.event)
    }
}
