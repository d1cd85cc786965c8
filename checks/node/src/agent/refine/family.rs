//! Independent instances of one model, which begin and end at any time. The models `watchers` and `health` are small, and a node has any
//! number of watches and checks.

use crate::erased::Data;
use quorate::stateright::Model;
use quorate_core::catalog::Name;
use quorate_spec::{Claims, Diagram, Kind, Spec};
use serde::Serialize;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::hash::Hash;

/// A model of which a family consists.
pub(crate) trait Part: Spec<State: Data, Action: Data> + Clone + Eq + Hash + Debug {
    /// The kinds of action of all its configurations.
    const KINDS: &[&str];

    fn kind_of(action: &Self::Action) -> Kind;

    /// Why the model refuses the action, with the property at stake.
    fn why_refused(&self, state: &Self::State, action: &Self::Action) -> Option<String>;

    /// How the code's state differs, with the property at stake.
    fn why_different(&self, expected: &Self::State, found: &Self::State) -> Option<String>;
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
#[serde(bound = "")]
pub(crate) struct Instance<M: Part> {
    #[serde(skip)]
    pub(super) model: M,
    pub(super) state: M::State,
}

pub(crate) type Instances<M> = BTreeMap<Name, Instance<M>>;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
#[serde(bound = "")]
pub(crate) enum Move<M: Part> {
    /// An instance begins, or with `None` ends.
    Replace(Name, Option<Instance<M>>),
    Take(Name, M::Action),
}

impl<M: Part> Move<M> {
    /// `None`, without a change, if the instance refuses the action.
    fn apply(self, instances: &mut Instances<M>) -> Option<()> {
        match self {
            Move::Replace(name, Some(instance)) => drop(instances.insert(name, instance)),
            Move::Replace(name, None) => drop(instances.remove(&name)),
            Move::Take(name, action) => {
                let Instance { model, state } = instances.get_mut(&name)?;
                *state = model.next_state(state, action)?;
            }
        }
        Some(())
    }
}

/// An observer's instances, and its moves for the present observation.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Recorder<M: Part> {
    pub(super) instances: Instances<M>,
    pub(super) moves: Vec<Move<M>>,
}

impl<M: Part> Default for Recorder<M> {
    fn default() -> Self {
        Recorder { instances: Instances::new(), moves: Vec::new() }
    }
}

impl<M: Part> Recorder<M> {
    pub(super) fn begin(&mut self, name: &Name, model: M, state: M::State) {
        self.record(Move::Replace(name.clone(), Some(Instance { model, state })));
    }

    pub(super) fn take(&mut self, name: &Name, action: M::Action) {
        self.record(Move::Take(name.clone(), action));
    }

    pub(super) fn end(&mut self, name: &Name, last: M::Action) {
        self.take(name, last);
        self.record(Move::Replace(name.clone(), None));
    }

    /// An instance's state. The observer writes into it what the code has, so that a wrong value is a mismatch.
    pub(super) fn state(&mut self, name: &Name) -> &mut M::State {
        &mut self.instances.get_mut(name).expect("the instance has begun").state
    }

    fn record(&mut self, next: Move<M>) {
        // The refinement reports a refusal.
        next.clone().apply(&mut self.instances);
        self.moves.push(next);
    }
}

pub(crate) struct Family<M: Part>(Instances<M>);

impl<M: Part> Family<M> {
    pub(super) fn starting_at(instances: &Instances<M>) -> Family<M> {
        Family(instances.clone())
    }
}

impl<M: Part> Model for Family<M> {
    type State = Instances<M>;
    type Action = Move<M>;

    fn init_states(&self) -> Vec<Instances<M>> {
        vec![self.0.clone()]
    }

    /// A family is not searched: it only judges the actions that the code takes.
    fn actions(&self, _: &Instances<M>, _: &mut Vec<Move<M>>) {}

    fn next_state(&self, instances: &Instances<M>, action: Move<M>) -> Option<Instances<M>> {
        let mut next = instances.clone();
        action.apply(&mut next)?;
        Some(next)
    }
}

impl<M: Part> Spec for Family<M> {
    fn is_guarded(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        M::KINDS.iter().copied().chain(["Replace"]).map(Kind).collect()
    }

    fn kind(&self, action: &Move<M>) -> Kind {
        let Move::Take(_, action) = action else { return Kind("Replace") };
        M::kind_of(action)
    }

    /// The model's own searches establish its claims.
    fn claims(&self, _: &mut Claims<Self>) {}

    fn refusal(&self, instances: &Instances<M>, action: &Move<M>) -> Option<String> {
        let Move::Take(name, action) = action else { return None };
        let Some(Instance { model, state }) = instances.get(name) else {
            return Some(format!("{name} does not exist, but takes the action {action:?}"));
        };
        Some(format!("{name}: {}", model.why_refused(state, action)?))
    }

    fn picture(&self, before: &Instances<M>, action: &Move<M>, after: &Instances<M>) -> Diagram {
        let label = match action {
            Move::Replace(name, Some(_)) => format!("{name} begins"),
            Move::Replace(name, None) => format!("{name} ends"),
            Move::Take(name, action) => {
                let Instance { model, state } = &before[name];
                format!("{name}: {}", model.picture(state, action, &after[name].state).label)
            }
        };
        Diagram { kind: self.kind(action).to_string(), label, ..Diagram::default() }
    }

    fn difference(&self, expected: &Instances<M>, found: &Instances<M>) -> Option<String> {
        expected.iter().find_map(|(name, Instance { model, state })| {
            Some(format!("{name}: {}", model.why_different(state, &found.get(name)?.state)?))
        })
    }
}
