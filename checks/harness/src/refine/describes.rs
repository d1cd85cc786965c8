//! [`Describes`], the short form of a mapping, and the order in which its methods see a step.

use super::walk::{Method, Treatment};
use super::{Waiver, Walk};
use crate::user_code::guard::quietly;
use crate::world::Observation;
use quorate_machine::{Input, Machine, NodeId};
use quorate_spec::Spec;
use serde::Serialize;
use std::borrow::Cow;
use std::fmt::{self, Debug};
use std::hash::Hash;
use std::panic::resume_unwind;
use std::time::Duration;

/// A model against which code can be checked. Every [`Spec`] whose states and actions have the usual derives is one.
pub trait Specification:
    Spec<State: Clone + Eq + Hash + Debug + Send + Sync, Action: Clone + Debug + Send + Sync>
    + Send
    + Sync
    + 'static
{
}

impl<S> Specification for S where
    S: Spec<State: Clone + Eq + Hash + Debug + Send + Sync, Action: Clone + Debug + Send + Sync>
        + Send
        + Sync
        + 'static
{
}

/// Ties a model to the machine `M`, by naming the action that each observation of the machine stands for.
///
/// ```
/// use quorate::prelude::*;
///
#[doc = include_str!("../../snippets/seats.rs")]
///
#[doc = include_str!("../../snippets/seats_model.rs")]
///
/// let scope = World::of::<BoxOffice>(1).config(2).requests([1, 1, 1]).slow_disk().crashes(1);
/// quorate::test::complete(scope.following(Seats { capacity: 2 }));
/// ```
///
/// The same mapping serves searches, random runs, proptest and the [oracle](crate::oracle). Implement the methods that
/// your model needs:
///
/// | an action depends on | method |
/// |---|---|
/// | one observation | [`action`](Describes::action) |
/// | the model's state, or there are several actions | [`map_observation`](Describes::map_observation) |
/// | a message that arrives, or a timer that fires | [`map_input`](Describes::map_input) |
/// | a reply and its request | [`map_reply`](Describes::map_reply) |
///
/// A step shows its input first, and then its observations in order. [`Spec::is_same_action`] compares the named actions
/// with those of the model. Implement [`Refines`](super::Refines) instead if the model's state must be computed from the
/// disks.
pub trait Describes<M: Machine>: Specification<State: Serialize> {
    /// Whether the start of the code stands for this initial state. A model with several, such as one for each choice of
    /// votes, must accept exactly one.
    fn starts_in(&self, _initial: &Self::State) -> bool {
        true
    }

    /// The action that the observation `seen` of node `at` stands for, or `None` for a stutter. Put the code's result
    /// into the action, so that the model can refuse a wrong one.
    fn action(&self, _at: NodeId, _seen: &Observation<M>) -> Option<Self::Action> {
        None
    }

    /// Replaces [`Describes::action`] by a general form: it may read [`Walk::state`], and [`Walk::take`] any number of
    /// actions.
    ///
    /// A mapping that has both methods must call `action` here. The check fails if `action` names a kind of action that
    /// this method always skips, or if this method takes another action of that kind instead.
    fn map_observation(&self, at: NodeId, seen: &Observation<M>, walk: &mut Walk<'_, Self>) {
        walk.met_default = Some(Method::Observation.of::<M>());
        if let Some(action) = self.action(at, seen) {
            walk.take_unlocated(action);
        }
    }

    /// Takes the actions that an input of node `at` stands for, such as the receipt of a message that causes no output.
    ///
    /// It sees every delivery, even one that the node ignores, so a search with this mapping drops no dead message. The
    /// default network repeats messages without end; use `.lossy` or `.fifo` if the model receives each only once. A
    /// node's messages to itself are not seen. Each start is an input, the first one too.
    fn map_input(&self, _at: NodeId, _input: &Input<M>, walk: &mut Walk<'_, Self>) {
        walk.met_default = Some(Method::Input.of::<M>());
    }

    /// Takes the actions that a reply of node `at` stands for, given its request.
    ///
    /// The unanswered requests become part of each state. A reply to any other request fails the check.
    fn map_reply(&self, _at: NodeId, _exchange: &Exchange<'_, M>, walk: &mut Walk<'_, Self>) {
        walk.met_default = Some(Method::Reply.of::<M>());
    }

    /// The action that a tick stands for, after which the clock of node `at` reads `now`. By default a tick has no action.
    fn tick_action(&self, _at: NodeId, _now: Duration) -> Option<Self::Action> {
        None
    }

    /// Whether the memory of a node fits the model's state. A world checks this for each node that is up, as the claim
    /// `agrees`. It cannot change the model's state, so it only makes the check stricter.
    fn agrees(&self, _at: NodeId, _node: &M, _state: &Self::State) -> bool {
        true
    }

    /// The kinds of action that the code need not perform, each with its reason.
    fn waived(&self) -> Vec<Waiver> {
        Vec::new()
    }

    /// The `at_end` and liveness claims of the model that do not apply to the code, each with its id and a reason. An
    /// oracle respects this in the runs that use the mapping.
    fn unevaluated(&self) -> Vec<(&'static str, &'static str)> {
        Vec::new()
    }
}

/// A reply with the request that it answers, for [`Describes::map_reply`].
#[non_exhaustive]
pub struct Exchange<'a, M: Machine> {
    /// `None` only in the trial call of [`Sight::of`].
    parts: Option<(&'a M::Request, &'a M::Response)>,
}

impl<'a, M: Machine> Exchange<'a, M> {
    /// The request.
    pub fn request(&self) -> &'a M::Request {
        self.parts().0
    }

    /// The response.
    pub fn response(&self) -> &'a M::Response {
        self.parts().1
    }

    /// A trial call ends here, since it has shown that the mapping reads replies.
    fn parts(&self) -> (&'a M::Request, &'a M::Response) {
        self.parts.unwrap_or_else(|| resume_unwind(Box::new(())))
    }
}

impl<M: Machine> Debug for Exchange<'_, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Exchange").field(&self.parts).finish()
    }
}

/// The methods of [`Describes`] that a mapping overrides. Each has a cost that other mappings must not pay.
#[derive(Clone, Copy)]
pub(crate) struct Sight {
    pub(crate) inputs: bool,
    pub(crate) requests: bool,
    pub(crate) state: bool,
}

impl Sight {
    /// Calls each method once, and sees whether the default has marked the walk. A declaration by the user could be
    /// forgotten, and the method would then be ignored in silence.
    pub(crate) fn of<M: Machine, S: Describes<M>>(model: &S) -> Sight {
        let initial = starts_of::<M, S>(model);
        let overrides = |method: Method, call: &dyn Fn(&mut Walk<'_, S>)| {
            let Some(state) = initial.first() else { return false };
            let mut walk = Walk::new(model, &[], Cow::Borrowed(state));
            quietly(|| call(&mut walk)).is_err() || walk.met_default != Some(method.of::<M>())
        };

        let at = NodeId(0);
        Sight {
            inputs: overrides(Method::Input, &|walk| model.map_input(at, &Input::Start, walk)),
            requests: overrides(Method::Reply, &|walk| model.map_reply(at, &Exchange { parts: None }, walk)),
            state: overrides(Method::Observation, &|walk| {
                model.map_observation(at, &Observation::Restarted, walk)
            }),
        }
    }

    /// Whether [`Describes::action`] alone names the actions of `seen`, so that they depend on no state of the model.
    pub(crate) fn needs_only_action<M: Machine>(self, seen: &Observation<M>) -> bool {
        !self.state
            && match seen {
                Observation::Restarted | Observation::Requested { .. } => !self.inputs,
                Observation::Replied { .. } => !self.requests,
                _ => true,
            }
    }
}

/// The initial states of `model` for which the start of the code may stand.
pub(crate) fn starts_of<M: Machine, S: Describes<M>>(model: &S) -> Vec<S::State> {
    let mut initial = model.init_states();
    initial.retain(|state| model.starts_in(state));
    initial
}

/// Takes the actions that the mapping names for `seen`. `request` is the request of a reply, if the mapping reads that.
pub(crate) fn observe<M: Machine, S: Describes<M>>(
    at: NodeId,
    seen: &Observation<M>,
    request: Option<&M::Request>,
    walk: &mut Walk<'_, S>,
) {
    let model = walk.model();
    match (seen, request) {
        (Observation::Restarted, _) => model.map_input(at, &Input::Start, walk),
        (Observation::Requested { id, request }, _) => {
            model.map_input(at, &Input::Request { id: *id, request: request.clone() }, walk);
        }
        (Observation::Replied { response, .. }, Some(request)) => {
            model.map_reply(at, &Exchange { parts: Some((request, response)) }, walk);
        }
        _ => {}
    }

    let first = walk.taken().len();
    model.map_observation(at, seen, walk);
    if walk.met_default != Some(Method::Observation.of::<M>()) && walk.refused().is_none() {
        compare_with_action(at, seen, first, walk);
    }
}

/// Adds to `walk` how `map_observation` has treated the action of `seen`. It has taken the actions from the index `first` on.
fn compare_with_action<M: Machine, S: Describes<M>>(
    at: NodeId,
    seen: &Observation<M>,
    first: usize,
    walk: &mut Walk<'_, S>,
) {
    let model = walk.model();
    // `action` may rely on its caller to pass only some observations.
    let Ok(Some(named)) = quietly(|| model.action(at, seen)) else { return };

    let kind = model.kind(&named);
    let taken = &walk.taken()[first..];
    let treatment = if taken.iter().any(|action| model.is_same_action(action, &named)) {
        Treatment::Taken
    } else if taken.iter().any(|action| model.kind(action) == kind) {
        Treatment::Replaced
    } else {
        Treatment::Skipped
    };
    walk.treatments.push((kind, treatment));
}

/// Takes the actions of the first start of node `at`. A mapping may take every [`Observation::Restarted`] for a restart,
/// so its actions count only if the model allows them. Those of `map_input` always count.
pub(crate) fn first_start<M: Machine, S: Describes<M>>(at: NodeId, walk: &mut Walk<'_, S>) {
    let mut trial = Walk::new(walk.model(), &[], Cow::Borrowed(walk.state()));
    observe::<M, S>(at, &Observation::Restarted, None, &mut trial);
    let is_refused = trial.refused().is_some();
    drop(trial);

    if is_refused {
        walk.model().map_input(at, &Input::Start, walk);
    } else {
        observe::<M, S>(at, &Observation::Restarted, None, walk);
    }
}
