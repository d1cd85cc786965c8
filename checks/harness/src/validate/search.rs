//! Searches for a run of the model that explains all events, in some order that their causes allow.
//!
//! A *candidate* is a state of the model together with a position in each file. Missing fields, unlogged steps and
//! concurrent events each give a candidate several successors. The search always extends the candidate that explains
//! most events, so it accepts a correct run without trying every order. It rejects only when no candidate is left.

use super::nearest;
use super::outcome::{Outcome, SHOWN_STEPS, Shown, Stop};
use super::pattern::{Pattern, kind_named};
use super::recording::{EventId, InputError, Recording};
use super::rules::Rules;
use crate::engine::fingerprint;
use crate::steps;
use crate::trace::Form;
use quorate_spec::{Kind, Spec};
use std::cmp::Reverse;
use std::collections::{BTreeMap, HashSet};
use std::fmt::Debug;
use std::hash::Hash;

/// The nearest action is looked for in this many of the candidates that explain most events.
const MAX_FURTHEST: usize = 64;

struct Candidate<S> {
    state: S,
    /// The number of explained events of each process.
    positions: Vec<usize>,
    unlogged_steps: usize,
    /// The index of its [`Origin`].
    origin: usize,
}

impl<S> Candidate<S> {
    fn explained(&self) -> usize {
        self.positions.iter().sum()
    }
}

/// How a candidate was reached.
enum Origin<M: Spec> {
    Initial(Box<M::State>),
    Step { parent: usize, event: Option<EventId>, action: Option<M::Action> },
}

/// The least comes first: most explained events, then fewest unlogged steps, then the oldest.
type Priority = (Reverse<usize>, usize, usize);

struct Search<'a, M: Spec> {
    rules: &'a Rules<M>,
    form: &'a Form<M>,
    recording: &'a Recording,
    /// By process, the pattern of each event and its index in the recording's order.
    patterns: Vec<Vec<(Pattern, usize)>>,
    unlogged: Vec<Kind>,
    visited: HashSet<u128>,
    origins: Vec<Origin<M>>,
    queue: BTreeMap<Priority, Candidate<M::State>>,
    furthest: Vec<Candidate<M::State>>,
    /// For each process, the most events that any candidate has explained.
    reached: Vec<usize>,
}

pub(super) fn validate<M: Spec<State: Clone + Hash, Action: Clone + Debug>>(
    rules: &Rules<M>,
    form: &Form<M>,
    recording: &Recording,
    unlogged: &[String],
    budget: u64,
) -> Result<Outcome, InputError> {
    let kinds = rules.model.kinds();
    let start = vec![0; recording.processes.len()];
    let mut search = Search {
        rules,
        form,
        recording,
        patterns: patterns(recording, &kinds)?,
        unlogged: unlogged_kinds(unlogged, &kinds)?,
        visited: HashSet::new(),
        origins: Vec::new(),
        queue: BTreeMap::new(),
        furthest: Vec::new(),
        reached: start.clone(),
    };

    for state in rules.model.init_states() {
        if let Some(broken) = rules.broken_invariant(&state) {
            return Err(InputError(format!("an initial state of the model breaks {broken}")));
        }
        search.add(state.clone(), start.clone(), 0, Origin::Initial(Box::new(state)));
    }
    if search.queue.is_empty() {
        return Err(InputError("the model has no initial state".to_owned()));
    }

    Ok(search.run(budget))
}

fn patterns(recording: &Recording, kinds: &[Kind]) -> Result<Vec<Vec<(Pattern, usize)>>, InputError> {
    let mut patterns: Vec<_> = recording.processes.iter().map(|_| Vec::new()).collect();
    for (rank, id) in recording.order.iter().enumerate() {
        let pattern = Pattern::new(recording.event(*id).fields(), kinds);
        patterns[id.process].push((pattern.map_err(|cause| recording.error(*id, cause))?, rank));
    }
    Ok(patterns)
}

fn unlogged_kinds(names: &[String], kinds: &[Kind]) -> Result<Vec<Kind>, InputError> {
    let named: Result<_, _> = names.iter().map(|name| kind_named(name, kinds)).collect();
    named.map_err(|cause| InputError(format!("unlogged: {cause}")))
}

impl<M: Spec<State: Clone + Hash, Action: Clone + Debug>> Search<'_, M> {
    fn run(&mut self, budget: u64) -> Outcome {
        while let Some((_, candidate)) = self.queue.pop_first() {
            if candidate.explained() == self.recording.order.len() {
                return self.outcome(&candidate, None);
            }

            if self.origins.len() as u64 >= budget {
                self.note_furthest(candidate);
                return self.stop(true);
            }
            self.extend(&candidate);
            self.note_furthest(candidate);
        }
        self.stop(false)
    }

    fn pattern(&self, id: EventId) -> &Pattern {
        &self.patterns[id.process][id.index].0
    }

    fn ready(&self, candidate: &Candidate<M::State>) -> Vec<EventId> {
        let mut ready = self.recording.ready(&candidate.positions);
        ready.sort_unstable_by_key(|id| self.patterns[id.process][id.index].1);
        ready
    }

    /// Adds the successors of a candidate.
    fn extend(&mut self, from: &Candidate<M::State>) {
        let model = &self.rules.model;
        let ready = self.ready(from);

        // An event that only sends or receives disables nothing, so no other order needs to be tried.
        let is_link =
            |id: &&EventId| self.pattern(**id).kind.is_none() && !self.pattern(**id).observes_state();
        if let Some(link) = ready.iter().find(is_link) {
            return self.explain(from, *link, None, from.state.clone());
        }

        let offers = steps::offers(model, &from.state);
        for event in ready {
            let Some(kind) = self.pattern(event).kind else {
                self.explain(from, event, None, from.state.clone());
                continue;
            };

            for action in offers.iter().filter(|action| model.kind(action) == kind) {
                if self.pattern(event).action_differences(&self.form.picks(model, action)).is_empty()
                    && let Ok(next) = self.rules.after(&from.state, action)
                {
                    self.explain(from, event, Some(action.clone()), next);
                }
            }
        }

        for action in offers {
            if self.unlogged.contains(&model.kind(&action))
                && let Ok(next) = self.rules.after(&from.state, &action)
            {
                let origin = Origin::Step { parent: from.origin, event: None, action: Some(action) };
                self.add(next, from.positions.clone(), from.unlogged_steps + 1, origin);
            }
        }
    }

    /// Adds the candidate that explains `event` by `action`, unless the event has observed another state than `next`.
    fn explain(
        &mut self,
        from: &Candidate<M::State>,
        event: EventId,
        action: Option<M::Action>,
        next: M::State,
    ) {
        let pattern = self.pattern(event);
        if pattern.observes_state()
            && !pattern.state_differences(&(self.form.state)(&self.rules.model, &next)).is_empty()
        {
            return;
        }

        let mut positions = from.positions.clone();
        positions[event.process] += 1;
        self.reached[event.process] = self.reached[event.process].max(event.index + 1);

        let origin = Origin::Step { parent: from.origin, event: Some(event), action };
        self.add(next, positions, from.unlogged_steps, origin);
    }

    fn add(&mut self, state: M::State, positions: Vec<usize>, unlogged_steps: usize, origin: Origin<M>) {
        if !self.visited.insert(fingerprint(&(&positions, &state))) {
            return;
        }

        let candidate = Candidate { state, positions, unlogged_steps, origin: self.origins.len() };
        self.origins.push(origin);
        self.queue.insert((Reverse(candidate.explained()), unlogged_steps, candidate.origin), candidate);
    }

    fn note_furthest(&mut self, candidate: Candidate<M::State>) {
        let most = self.furthest.first().map_or(0, Candidate::explained);
        if candidate.explained() > most {
            self.furthest.clear();
        }
        if candidate.explained() >= most && self.furthest.len() < MAX_FURTHEST {
            self.furthest.push(candidate);
        }
    }

    /// Finds the event to report: one that no candidate has explained if possible, and the nearest to fitting.
    fn stop(&self, is_cut: bool) -> Outcome {
        let mut misfits = Vec::new();
        for candidate in &self.furthest {
            for event in self.ready(candidate) {
                let (distance, misfit) =
                    nearest::find(self.rules, self.form, &candidate.state, event, self.pattern(event));
                let is_explained_elsewhere = event.index < self.reached[event.process];
                misfits.push(((is_explained_elsewhere, distance), candidate, misfit));
            }
        }

        let best = misfits.into_iter().min_by_key(|(order, ..)| *order);
        let (_, candidate, misfit) = best.expect("an unfinished candidate has a next event");
        let mut concurrent = self.ready(candidate);
        concurrent.retain(|event| *event != misfit.event);

        let mut steps = self.replay(candidate);
        let state = self.form.vars(&self.rules.model, &candidate.state);
        steps.push(Shown { event: Some(misfit.event), actions: Vec::new(), state });

        let stop = Stop { is_cut, explained: candidate.explained(), misfit, concurrent, steps };
        self.outcome(candidate, Some(stop))
    }

    /// The origins of a candidate and of its ancestors, the newest first.
    fn ancestry(&self, candidate: &Candidate<M::State>) -> impl Iterator<Item = &Origin<M>> {
        std::iter::successors(Some(&self.origins[candidate.origin]), |origin| match origin {
            Origin::Initial(_) => None,
            Origin::Step { parent, .. } => Some(&self.origins[*parent]),
        })
    }

    fn outcome(&self, candidate: &Candidate<M::State>, stop: Option<Stop>) -> Outcome {
        let model = &self.rules.model;
        let mut outcome =
            Outcome { kinds: model.kinds(), states: self.origins.len() as u64, stop, ..Outcome::default() };
        outcome.taken.unevaluated.extend(&self.rules.unevaluated);

        for origin in self.ancestry(candidate) {
            let Origin::Step { event, action: Some(action), .. } = origin else { continue };
            let kind = model.kind(action);
            outcome.taken.kinds.insert(kind);

            if let Some(event) = event {
                for field in self.pattern(*event).uncompared(&self.form.picks(model, action)) {
                    outcome.uncompared.insert(format!("{kind}.{field}"));
                }
            }
        }
        outcome
    }

    /// The last steps of a candidate's run, with their states.
    fn replay(&self, candidate: &Candidate<M::State>) -> Vec<Shown> {
        let model = &self.rules.model;
        let ancestry: Vec<_> = self.ancestry(candidate).collect();
        let mut state = candidate.state.clone();
        let mut shown = Vec::new();

        for (steps_left, origin) in ancestry.into_iter().enumerate().rev() {
            let (event, action) = match origin {
                Origin::Step { event, action, .. } => (*event, action.as_ref()),
                Origin::Initial(initial) => {
                    state = M::State::clone(initial);
                    (None, None)
                }
            };
            if let Some(action) = action {
                state = model
                    .next_state(&state, action.clone())
                    .expect("expected `next_state` to be a pure function");
            }

            if steps_left <= SHOWN_STEPS {
                let actions = Vec::from_iter(action.map(|action| model.format_action(action)));
                shown.push(Shown { event, actions, state: self.form.vars(model, &state) });
            }
        }
        shown
    }
}
