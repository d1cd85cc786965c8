//! Searches for a run of the model that explains all events, in some order that their causes allow.
//!
//! A *candidate* is a state of the model together with a position in each file. Missing fields, unlogged steps and
//! concurrent events each give a candidate several successors. The search always extends the candidate that explains
//! most events, so it accepts a correct run without trying every order. It rejects only when no candidate is
//! left. If the orders are too many, it gives up early at an event to which they appear to make no difference.
//!
//! The search stops early, as unknown, if thousands of orders of concurrent events fail at one event, and the budget
//! may not cover the rest. The event must fail alike when each process in turn runs as early as it can. It may still
//! fit another order, so setting a `budget` turns this shortcut off. A TLA+ specification has no such shortcut.

use super::arguments::Arguments;
use super::independence::Independence;
use super::line::is_metadata;
use super::matcher::{Matcher, Successor};
use super::nearest;
use super::outcome::{Outcome, SHOWN_STEPS, Shown, Stop};
use super::reader::{EventReader, Gaps};
use super::recording::{EventId, InputError};
use crate::engine::fingerprint;
use crate::steps;
use crate::steps::{is_end_by, same_hash};
use quorate_spec::Spec;
use quorate_spec::{Gap, Truth};
use std::cmp::Reverse;
use std::collections::{BTreeMap, HashSet};
use std::fmt::Debug;
use std::hash::Hash;

/// The nearest action is looked for in this many of the candidates that explain most events.
const MAX_FURTHEST: usize = 64;

/// The search is stuck after it has extended this many candidates without progress, and at least one for each event.
const STUCK_AFTER: usize = 4_096;

/// With fewer candidates than this for each event that it goes back, the search will soon end by itself.
const STUCK_WIDTH: usize = 8;

/// The work since the search last explained a further event.
#[derive(Default)]
struct Backtracking {
    candidates: usize,
    /// The most events that it has gone back.
    depth: usize,
    is_stuck: bool,
}

impl Backtracking {
    /// Counts a candidate that is `depth` events behind. Returns `true` at most once.
    fn gets_stuck(&mut self, depth: usize, events: usize) -> bool {
        if self.is_stuck {
            return false;
        }

        self.candidates += 1;
        self.depth = self.depth.max(depth);
        self.is_stuck = self.candidates >= STUCK_AFTER.max(events).max(STUCK_WIDTH * self.depth);
        self.is_stuck
    }
}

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
    Step { parent: usize, event: Option<EventId>, actions: Vec<M::Action> },
}

/// The least comes first: most explained events, then fewest unlogged steps, then the oldest.
type Priority = (Reverse<usize>, usize, usize);

struct Search<'a, M: Spec> {
    matcher: &'a Matcher<'a, M>,
    visited: HashSet<u128>,
    origins: Vec<Origin<M>>,
    queue: BTreeMap<Priority, Candidate<M::State>>,
    furthest: Vec<Candidate<M::State>>,
    /// For each process, the most events that any candidate has explained.
    reached: Vec<usize>,
}

pub(super) fn validate<M: Spec<State: Clone + Hash, Action: Clone + Debug>>(
    matcher: &Matcher<'_, M>,
    budget: u64,
    tries_every_order: bool,
) -> Result<Outcome, InputError> {
    let rules = &matcher.subject.rules;
    let start = vec![0; matcher.recording.processes.len()];
    let mut search = Search {
        matcher,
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

    // The shortcut compares wrong values, which a reader does not report.
    Ok(search.run(budget, !tries_every_order && start.len() > 1 && matcher.reader().is_none()))
}

/// Why a search ends without a run that explains all events.
#[derive(Clone, Copy, PartialEq)]
enum End {
    Exhausted,
    Cut,
    /// No other order is expected to explain this event.
    Reduced(EventId),
}

impl<M: Spec<State: Clone + Hash, Action: Clone + Debug>> Search<'_, M> {
    fn run(&mut self, budget: u64, may_reduce: bool) -> Outcome {
        let events = self.matcher.recording.order.len();
        let mut independence = Independence { matcher: self.matcher, budget };
        let mut backtracking = Backtracking::default();

        while let Some((_, candidate)) = self.queue.pop_first() {
            if candidate.explained() == events {
                return self.replay(&candidate, 0).0;
            }
            if self.origins.len() as u64 >= budget {
                self.note_furthest(candidate);
                return self.stop(End::Cut);
            }

            if candidate.explained() > self.most_explained() {
                backtracking = Backtracking::default();
            }
            let depth = self.most_explained().saturating_sub(candidate.explained());
            self.extend(&candidate);
            self.note_furthest(candidate);

            if may_reduce
                && backtracking.gets_stuck(depth, events)
                && let Some(event) = self.impossible_event(&mut independence)
                && self.max_positions() > budget
            {
                return self.stop(End::Reduced(event));
            }
        }
        self.stop(End::Exhausted)
    }

    /// An upper bound on the combinations of positions that the search must try before it can reject.
    fn max_positions(&self) -> u64 {
        self.reached.iter().fold(1, |product, reached| product.saturating_mul(*reached as u64 + 1))
    }

    /// A next event that no candidate has explained, and that appears not to depend on the order of the others.
    fn impossible_event(&self, independence: &mut Independence<'_, M>) -> Option<EventId> {
        let positions = &self.furthest.first()?.positions;
        let mut ready = self.matcher.ready(positions).into_iter();
        ready
            .find(|event| event.index >= self.reached[event.process] && independence.holds(positions, *event))
    }

    /// Adds the successors of a candidate.
    fn extend(&mut self, from: &Candidate<M::State>) {
        let matcher = self.matcher;
        let ready = matcher.ready(&from.positions);

        // An event that only sends or receives disables nothing, so no other order needs to be tried.
        if let Some(link) = ready.iter().find(|event| matcher.pattern(**event).is_link()) {
            return self.explain(from, *link, (Vec::new(), from.state.clone()));
        }

        let offers = steps::offers(matcher.model, &from.state);
        for event in ready {
            for successor in matcher.explanations(&from.state, &offers, event) {
                self.explain(from, event, successor);
            }
        }

        for (actions, next) in matcher.unlogged_steps(&from.state, offers) {
            let origin = Origin::Step { parent: from.origin, event: None, actions };
            self.add(next, from.positions.clone(), from.unlogged_steps + 1, origin);
        }
    }

    /// Adds the candidate that explains `event` by this step.
    fn explain(&mut self, from: &Candidate<M::State>, event: EventId, (actions, next): Successor<M>) {
        let mut positions = from.positions.clone();
        positions[event.process] += 1;
        self.reached[event.process] = self.reached[event.process].max(event.index + 1);

        let origin = Origin::Step { parent: from.origin, event: Some(event), actions };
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

    fn most_explained(&self) -> usize {
        self.furthest.first().map_or(0, Candidate::explained)
    }

    fn note_furthest(&mut self, candidate: Candidate<M::State>) {
        let most = self.most_explained();
        if candidate.explained() > most {
            self.furthest.clear();
        }
        if candidate.explained() >= most && self.furthest.len() < MAX_FURTHEST {
            self.furthest.push(candidate);
        }
    }

    /// Finds the event to report: one that no candidate has explained if possible, and the nearest to fitting.
    fn stop(&self, end: End) -> Outcome {
        let mut misfits = Vec::new();
        for candidate in &self.furthest {
            for event in self.matcher.ready(&candidate.positions) {
                let (distance, misfit) = nearest::find(self.matcher, &candidate.state, event);
                let is_explained_elsewhere = event.index < self.reached[event.process];
                misfits.push((
                    (end != End::Reduced(event), is_explained_elsewhere, distance),
                    candidate,
                    misfit,
                ));
            }
        }

        let best = misfits.into_iter().min_by_key(|(order, ..)| *order);
        let (_, candidate, misfit) = best.expect("an unfinished candidate has a next event");
        let mut concurrent = self.matcher.ready(&candidate.positions);
        concurrent.retain(|event| *event != misfit.event);

        let (outcome, mut steps) = self.replay(candidate, SHOWN_STEPS + 1);
        let state = self.matcher.subject.form.vars(self.matcher.model, &candidate.state);
        steps.push(Shown {
            event: Some(misfit.event),
            actions: Vec::new(),
            place: misfit.place.clone(),
            state,
        });

        let stop = Stop {
            is_cut: end != End::Exhausted,
            is_reduced: matches!(end, End::Reduced(_)),
            explained: candidate.explained(),
            misfit,
            concurrent,
            steps,
        };
        Outcome { stop: Some(stop), ..outcome }
    }

    /// The origins of a candidate and of its ancestors, the newest first.
    fn ancestry(&self, candidate: &Candidate<M::State>) -> impl Iterator<Item = &Origin<M>> {
        std::iter::successors(Some(&self.origins[candidate.origin]), |origin| match origin {
            Origin::Initial(_) => None,
            Origin::Step { parent, .. } => Some(&self.origins[*parent]),
        })
    }

    /// Follows a candidate's run. Returns what it has checked, and its `last` steps with their states.
    fn replay(&self, candidate: &Candidate<M::State>, last: usize) -> (Outcome, Vec<Shown>) {
        let Matcher { model, subject, .. } = *self.matcher;
        let ancestry: Vec<_> = self.ancestry(candidate).collect();
        let mut outcome =
            Outcome { kinds: model.kinds(), states: self.origins.len() as u64, ..Outcome::default() };
        if let Some(reader) = self.matcher.reader() {
            outcome.caveats = reader.caveats(model);
            outcome.failures = reader.doubts(model);
        }
        if !self.matcher.reader().is_some_and(EventReader::reads_every_line) {
            outcome.state = Some((subject.form.named_state)(model, &candidate.state));
        }

        let mut state = candidate.state.clone();
        let mut waits = Vec::new();
        let mut shown = Vec::new();

        for (steps_left, origin) in ancestry.into_iter().enumerate().rev() {
            let (event, actions) = match origin {
                Origin::Step { event, actions, .. } => (*event, &actions[..]),
                Origin::Initial(initial) => {
                    state = M::State::clone(initial);
                    subject.rules.note_start(&state, &mut outcome.taken);
                    waits = subject.rules.waits(&[], &state);
                    (None, &[][..])
                }
            };

            let place = actions
                .first()
                .filter(|_| steps_left < last)
                .and_then(|action| model.hooks().place(&state, action));
            for action in actions {
                let next = model.next_state(&state, action.clone());
                let next = next.expect("expected `next_state` to be a pure function");
                subject.rules.note_step(&state, action, &next, &mut outcome.taken);
                waits = subject.rules.waits(&waits, &next);
                state = next;
            }
            match (event, self.matcher.reader()) {
                (Some(event), Some(reader)) => self.note_gaps_of_reader(reader, event, actions, &mut outcome),
                _ => self.note_gaps(event, actions.first(), &mut outcome),
            }

            if steps_left < last {
                let actions = Vec::from_iter(actions.iter().map(|action| model.format_action(action)));
                shown.push(Shown { event, actions, place, state: subject.form.vars(model, &state) });
            }
        }

        for (claim, truth) in subject.rules.stopping(&waits, &state, same_hash) {
            outcome.taken.note(&claim, || truth);
            outcome.taken.gaps.extend((truth == Truth::Broken).then_some(Gap::Starved(claim.id())));
        }
        if !subject.rules.ends.is_empty() && is_end_by(model, &state, same_hash) {
            subject
                .rules
                .ends
                .iter()
                .for_each(|claim| outcome.taken.note(claim, || claim.at_end(model, &state)));
        }
        (outcome, shown)
    }

    /// Records what a step leaves unchecked.
    fn note_gaps(&self, event: Option<EventId>, action: Option<&M::Action>, outcome: &mut Outcome) {
        let matcher = self.matcher;
        match (event, action) {
            (None, None) => {}
            (None, Some(action)) => *outcome.assumed.entry(matcher.model.kind(action)).or_default() += 1,
            (Some(event), None) => {
                let uncompared =
                    matcher.pattern(event).uncompared(&Arguments::default()).map(str::to_owned).collect();
                outcome.note_fields(event, None, &Gaps { uncompared, missing: Vec::new() });
            }
            (Some(event), Some(action)) => {
                let value = matcher.value(event, action);
                let arguments = Arguments::of(&value);
                let pattern = matcher.pattern(event);
                let uncompared = pattern.uncompared(&arguments).map(str::to_owned).collect();
                let gaps = Gaps { uncompared, missing: pattern.missing(&arguments) };
                outcome.note_fields(event, Some(matcher.model.kind(action)), &gaps);
            }
        }
    }

    fn note_gaps_of_reader(
        &self,
        reader: &dyn EventReader<M>,
        event: EventId,
        actions: &[M::Action],
        outcome: &mut Outcome,
    ) {
        let model = self.matcher.model;
        let mut gaps = reader.gaps(model, &self.matcher.fields(event), actions);
        gaps.uncompared.retain(|field| !is_metadata(field));
        outcome.note_fields(event, actions.first().map(|action| model.kind(action)), &gaps);
    }
}
