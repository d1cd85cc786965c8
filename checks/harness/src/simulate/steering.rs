//! What a check can tell its random runs about which steps to take.

use super::Random;
use stateright::Model;
use std::sync::Arc;

type Propose<M> = dyn Fn(&M, &<M as Model>::State, &mut Random) -> Vec<<M as Model>::Action> + Send + Sync;

/// Whether a run may take an action in a state.
pub(crate) type Allows<M> = dyn Fn(&M, &<M as Model>::State, &<M as Model>::Action) -> bool + Send + Sync;

/// Offers random runs a drawn sample of the enabled actions, in place of all.
///
/// A large world has hundreds of faults and requests for each message, so an even choice would spend the faults before a
/// leader is elected.
///
/// ```
/// use quorate::prelude::*;
/// use quorate::simulate::Steering;
///
#[doc = include_str!("../../snippets/count.rs")]
///
/// // Runs stop at 6, and so never violate the claim.
/// let steering = Steering::new(|_: &Count, count, _| if *count < 6 { vec![1] } else { Vec::new() });
/// quorate::test::check(Sampling::new("counting", "count", Count, Form::serde()).steering(steering));
/// ```
#[must_use]
pub struct Steering<M: Model> {
    pub(crate) propose: Arc<Propose<M>>,
    pub(crate) allows: Option<Arc<Allows<M>>>,
}

impl<M: Model> Steering<M> {
    /// Lets `propose` draw some of the enabled actions, among which the run chooses. A likely action may occur several
    /// times. The run ends if none of them is a step.
    ///
    /// The random numbers depend only on the state, so that the sample stays the same while a case shrinks.
    pub fn new(
        propose: impl Fn(&M, &M::State, &mut Random) -> Vec<M::Action> + Send + Sync + 'static,
    ) -> Self {
        Steering { propose: Arc::new(propose), allows: None }
    }

    /// States the premises of the steering: `allows` must hold for exactly the actions that it can propose. Shortening,
    /// replays and the explorer then take no others.
    ///
    /// Without them, a shortened run may take a fault where no drawn run does. It then breaks the same claim for a cause
    /// that the claim does not cover, and the steps of the real cause are removed.
    pub fn allowing(
        self,
        allows: impl Fn(&M, &M::State, &M::Action) -> bool + Send + Sync + 'static,
    ) -> Self {
        Steering { allows: Some(Arc::new(allows)), ..self }
    }
}

impl<M: Model> Clone for Steering<M> {
    fn clone(&self) -> Self {
        Steering { propose: Arc::clone(&self.propose), allows: self.allows.clone() }
    }
}
