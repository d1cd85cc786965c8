//! Searches for the unlogged steps that a mapping needs between its events.

use super::rules::{Objection, Rules, Taken};
use crate::engine::fingerprint;
use crate::steps;
use quorate_spec::{Kind, Spec};
use std::cmp::Reverse;
use std::collections::{BTreeMap, HashSet};
use std::fmt::Debug;
use std::hash::Hash;
use std::rc::Rc;

/// The steps that the model of the mapping `M` may take without an event: see
/// [`EventMapping::unlogged_steps`](super::EventMapping::unlogged_steps).
#[non_exhaustive]
pub struct UnloggedSteps<M> {
    copy: fn(&M) -> M,
    fingerprint: fn(&M) -> u128,
    offers: Box<Offers<M>>,
}

/// Lists the steps of these kinds that the model offers in a mapping's state.
type Offers<M> = dyn Fn(&mut M, &[Kind]) -> Vec<Unlogged<M>>;
type Take<M> = dyn Fn(&mut M, &mut Taken) -> Result<(), Objection>;

/// Lets a mapping observe the event with this index.
type Observe<'a, M> = dyn Fn(&mut M, usize) -> Result<(), Objection> + 'a;

pub(super) struct Unlogged<M> {
    pub(super) kind: Kind,
    pub(super) take: Box<Take<M>>,
}

/// The unlogged steps of the run that explains most events.
pub(super) struct Plan<M> {
    /// The steps in order, each with the index of the event that it precedes.
    pub(super) steps: Vec<(usize, Unlogged<M>)>,
    pub(super) states: u64,
    pub(super) is_cut: bool,
}

impl<M: Clone + Hash + 'static> UnloggedSteps<M> {
    /// The actions that `model` lists in the part `state` of the mapping.
    pub fn new<S>(model: S, state: fn(&mut M) -> &mut S::State) -> Self
    where
        S: Spec<State: Clone, Action: Clone + Debug> + 'static,
    {
        let rules = Rc::new(Rules::new(model));
        let offers = move |mapping: &mut M, kinds: &[Kind]| {
            let mut offers = Vec::new();
            for action in steps::offers(&rules.model, state(mapping)) {
                let kind = rules.model.kind(&action);
                if kinds.contains(&kind) {
                    let rules = Rc::clone(&rules);
                    let take = move |mapping: &mut M, taken: &mut Taken| {
                        rules.take(state(mapping), action.clone(), taken)
                    };
                    offers.push(Unlogged { kind, take: Box::new(take) });
                }
            }
            offers
        };
        UnloggedSteps { copy: M::clone, fingerprint: fingerprint::<M>, offers: Box::new(offers) }
    }
}

/// How a state of the mapping was reached.
struct Origin<M> {
    parent: usize,
    explained: usize,
    step: Option<Unlogged<M>>,
}

impl<M: Default> UnloggedSteps<M> {
    /// Always extends the run that explains most events, and among those the one that was found first.
    pub(super) fn plan(
        &self,
        kinds: &[Kind],
        events: usize,
        observe: &Observe<'_, M>,
        budget: u64,
    ) -> Plan<M> {
        let mut origins = vec![Origin { parent: 0, explained: 0, step: None }];
        let mut queue = BTreeMap::from([((Reverse(0), 0), (M::default(), false))]);
        let mut visited = HashSet::new();
        let mut furthest = 0;

        while origins[furthest].explained < events && (origins.len() as u64) < budget {
            let Some((key, (mut mapping, has_observed))) = queue.pop_first() else { break };
            let (Reverse(explained), parent) = key;

            let mut successors = Vec::new();
            if has_observed {
                for step in (self.offers)(&mut mapping, kinds) {
                    let mut next = (self.copy)(&mapping);
                    if (step.take)(&mut next, &mut Taken::default()).is_ok() {
                        successors.push((next, Origin { parent, explained, step: Some(step) }));
                    }
                }
            } else {
                let mut next = (self.copy)(&mapping);
                match observe(&mut next, explained) {
                    Ok(()) => {
                        successors.push((next, Origin { parent, explained: explained + 1, step: None }))
                    }
                    Err(Objection::Unexplained { .. }) => {}
                    Err(Objection::Invalid(_)) => return Plan::ending_at(parent, origins, false),
                }
                // Its unlogged steps are tried only if the search comes back to it.
                queue.insert(key, (mapping, true));
            }

            for (next, origin) in successors {
                if visited.insert((origin.explained, (self.fingerprint)(&next))) {
                    if origin.explained > origins[furthest].explained {
                        furthest = origins.len();
                    }
                    queue.insert((Reverse(origin.explained), origins.len()), (next, false));
                    origins.push(origin);
                }
            }
        }

        let is_cut = origins[furthest].explained < events && !queue.is_empty();
        Plan::ending_at(furthest, origins, is_cut)
    }
}

impl<M> Plan<M> {
    fn ending_at(mut index: usize, mut origins: Vec<Origin<M>>, is_cut: bool) -> Self {
        let mut steps = Vec::new();
        while index > 0 {
            let origin = &mut origins[index];
            steps.extend(origin.step.take().map(|step| (origin.explained, step)));
            index = origin.parent;
        }

        steps.reverse();
        Plan { steps, states: origins.len() as u64, is_cut }
    }

    /// The steps between the event with this index and the one before it.
    pub(super) fn before(&self, event: usize) -> impl Iterator<Item = &Unlogged<M>> {
        let start = self.steps.partition_point(|(index, _)| *index < event);
        self.steps[start..].iter().take_while(move |(index, _)| *index == event).map(|(_, step)| step)
    }
}
