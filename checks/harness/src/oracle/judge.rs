//! Decides whether the model allows some order of the recorded steps.
//!
//! Each step is one operation for the linearizability checker, with the interval of its call. The interval of a relaxed
//! call extends to the joins before and after it. The order within one caller is kept by [`Ordered`].

use super::ends::Ends;
use super::goals;
use super::witness::{Allowed, IMPURE, Witness};
use crate::judge::Wait;
use crate::linear::{Found, History, Sequential, find_order};
use crate::refine::Specification;
use crate::trace::Form;
use crate::validate::{Rules, Taken};
use serde_json::{Map, Value};
use std::collections::BTreeSet;
use std::panic::Location;

/// The number of partial orders that are examined, besides one for each step.
const BUDGET: u64 = 1_000_000;

/// A trace has at most this many steps before the refused one.
const MAX_SHOWN: usize = 1_000;

/// The number of reasons that a failure gives for a step with many alternatives.
const MAX_REASONS: usize = 3;

#[derive(Clone, Copy)]
pub(super) enum Timing {
    RealTime,
    Relaxed,
}

/// One step of a call.
pub(super) struct Entry<S: Specification> {
    pub(super) caller: String,
    pub(super) witness: Witness<S>,
    pub(super) start: u64,
    /// `None` if the caller gave up.
    pub(super) end: Option<u64>,
    /// The index of the caller's entry that precedes this one.
    pub(super) after: Option<usize>,
    pub(super) timing: Timing,
    /// Where the test reports the step.
    pub(super) place: &'static Location<'static>,
}

pub(super) struct Log<S: Specification> {
    pub(super) entries: Vec<Entry<S>>,
    /// The times at which all threads have synchronised.
    pub(super) joins: Vec<u64>,
}

impl<S: Specification> Log<S> {
    fn overlapping(&self, entry: &Entry<S>) -> impl Iterator<Item = &Entry<S>> {
        let precedes = |one: &Entry<S>, other: &Entry<S>| one.end.is_some_and(|end| end < other.start);
        let others = self.entries.iter().filter(|other| other.caller != entry.caller);
        others.filter(move |other| !precedes(entry, other) && !precedes(other, entry))
    }

    /// The times between which an entry takes effect.
    fn interval(&self, entry: &Entry<S>) -> (u64, Option<u64>) {
        let Timing::Relaxed = entry.timing else { return (entry.start, entry.end) };

        let joins = || self.joins.iter().copied();
        let start = joins().rfind(|join| *join < entry.start).unwrap_or(0);
        let end = entry.end.map(|end| joins().find(|join| *join > end).unwrap_or(u64::MAX));
        (start, end)
    }
}

/// A step of a rejected run, with the model's state after it.
#[derive(Default)]
pub(super) struct Shown {
    pub(super) caller: String,
    pub(super) kind: &'static str,
    pub(super) label: String,
    pub(super) state: Map<String, Value>,
    pub(super) place: String,
    /// The other callers whose calls overlap this one in time.
    pub(super) overlaps: BTreeSet<String>,
}

pub(super) enum Failure {
    /// The steps begin with the initial state. They end with the step that the model refuses, or where an `at_end` claim
    /// is false.
    Refused {
        steps: Vec<Shown>,
        reason: String,
    },
    Other(String),
}

/// Judges `log`, and also its `ends` if it is finished. If it is accepted, this counts its actions and triggers in `taken`.
pub(super) fn judge<S: Specification>(
    rules: &Rules<S>,
    log: &Log<S>,
    ends: Option<&Ends<'_, S>>,
    taken: &mut Taken,
) -> Result<(), Failure> {
    let initial = rules.model.init_states();
    if initial.is_empty() {
        return Err(Failure::Other("the model has no initial state".to_owned()));
    }
    if let Some(broken) = initial.iter().find_map(|state| rules.broken_invariant(state)) {
        return Err(Failure::Other(format!("an initial state of the model breaks {broken}")));
    }

    let (order, is_whole) = longest_order(rules, log, None)?;
    let mut path = replay(rules, log, &order, None);
    if !is_whole {
        return Err(refusal(rules, log, &order, &path));
    }

    if let Some(ends) = ends {
        // The first order that was found need not be the one that the code has taken.
        if let Some(reason) = ends.objection(&path[order.len()].state, &ends.waits_along(&path)) {
            let (other, true) = longest_order(rules, log, Some(ends))? else {
                return Err(Failure::Refused { steps: shown_steps(rules, log, &order, &path), reason });
            };
            path = replay(rules, log, &other, Some(ends));
        }
        ends.note(&path[path.len() - 1].state, &ends.waits_along(&path), taken);
    }

    let earlier_steps = taken.count;
    rules.note_start(&path[0].state, taken);
    goals::note(rules, &path[0].state, taken);
    for pair in path.windows(2) {
        let Some((last, earlier)) = pair[1].actions.split_last() else { continue };
        let mut state = pair[0].state.clone();
        for action in earlier {
            rules.take(&mut state, action.clone(), taken).expect(IMPURE);
            goals::note(rules, &state, taken);
        }
        rules.note_step(&state, last, &pair[1].state, taken);
        goals::note(rules, &pair[1].state, taken);
    }
    taken.longest = taken.longest.max(taken.count - earlier_steps);
    Ok(())
}

/// The longest order of the entries that the model allows, and whether it is whole. With `ends`, a whole order must also
/// lead to a state in which the run may be finished.
fn longest_order<S: Specification>(
    rules: &Rules<S>,
    log: &Log<S>,
    ends: Option<&Ends<'_, S>>,
) -> Result<(Vec<usize>, bool), Failure> {
    let mut intervals = Vec::from_iter(log.entries.iter().map(|entry| log.interval(entry)));
    // One more operation stands for the finish, after all that have returned.
    intervals.extend(ends.map(|_| (u64::MAX, Some(u64::MAX))));
    let history = history(intervals);

    let budget = BUDGET + log.entries.len() as u64;
    let (ids, is_whole) = match find_order(&Ordered::new(rules, log, ends), &history, budget) {
        Found::Order(order) => (order, true),
        Found::Nothing { longest } => (longest, false),
        Found::Cut { .. } => {
            return Err(Failure::Other(format!(
                "undecided after {budget} partial orders: use fewer concurrent calls"
            )));
        }
    };
    let indices = ids.into_iter().map(|id| history[id].asked);
    Ok((indices.take_while(|index| *index < log.entries.len()).collect(), is_whole))
}

/// A history whose operations are the indices of `intervals`.
fn history(intervals: Vec<(u64, Option<u64>)>) -> History<usize, ()> {
    // At a join, the ends sort before the starts.
    let mut events = Vec::new();
    for (index, (start, end)) in intervals.iter().enumerate() {
        events.push((*start, true, index));
        events.extend(end.map(|end| (end, false, index)));
    }
    events.sort_unstable();

    let mut history = History::default();
    let mut ids = vec![None; intervals.len()];
    for (_, _, index) in events {
        match ids[index] {
            None => ids[index] = Some(history.invoke(0, index)),
            Some(id) => history.complete(id, ()).expect("an interval ends once"),
        }
    }
    history
}

/// The model as a sequential object that takes an entry only after its predecessor.
struct Ordered<'a, S: Specification> {
    rules: &'a Rules<S>,
    entries: &'a [Entry<S>],
    successors: Vec<Vec<usize>>,
    /// Judges the operation after the last entry, which stands for the finish.
    ends: Option<&'a Ends<'a, S>>,
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct Progress<State> {
    /// `None` stands for every initial state.
    state: Option<(State, Vec<Wait>)>,
    /// The entries that are not taken yet, but whose predecessors are. The list is sorted.
    ready: Vec<usize>,
}

impl<'a, S: Specification> Ordered<'a, S> {
    fn new(rules: &'a Rules<S>, log: &'a Log<S>, ends: Option<&'a Ends<'a, S>>) -> Self {
        let mut successors = vec![Vec::new(); log.entries.len()];
        for (index, entry) in log.entries.iter().enumerate() {
            if let Some(predecessor) = entry.after {
                successors[predecessor].push(index);
            }
        }
        Ordered { rules, entries: &log.entries, successors, ends }
    }
}

impl<S: Specification> Sequential for Ordered<'_, S> {
    type State = Progress<S::State>;
    type Operation = usize;
    type Response = ();
    type Key = ();

    fn init(&self) -> Self::State {
        Progress { state: None, ready: Vec::new() }
    }

    fn step(
        &self,
        before: &Self::State,
        index: &usize,
        _: Option<&()>,
    ) -> impl IntoIterator<Item = Self::State> {
        let initial = if before.state.is_none() { initial(self.rules, self.ends) } else { Vec::new() };
        let mut states = before.state.iter().chain(&initial);
        let Some(entry) = self.entries.get(*index) else {
            let may_finish = self
                .ends
                .is_some_and(|ends| states.any(|(state, waits)| ends.objection(state, waits).is_none()));
            return Vec::from_iter(may_finish.then(|| before.clone()));
        };
        if entry.after.is_some() && !before.ready.contains(index) {
            return Vec::new();
        }

        let mut ready = [&before.ready[..], &self.successors[*index]].concat();
        ready.retain(|other| other != index);
        ready.sort_unstable();

        let mut after = Vec::new();
        for (state, waits) in states {
            for allowed in entry.witness.attempts(self.rules, state).flatten() {
                let waits = self.ends.map_or_default(|ends| ends.waits_after(waits, state, &allowed));
                after.push(Progress { state: Some((allowed.state, waits)), ready: ready.clone() });
            }
        }
        after
    }
}

/// The initial states. With `ends`, each has what the liveness claims wait for.
fn initial<S: Specification>(rules: &Rules<S>, ends: Option<&Ends<'_, S>>) -> Vec<(S::State, Vec<Wait>)> {
    let with_waits = |state| {
        let waits = ends.map_or_default(|_| rules.waits(&[], &state));
        (state, waits)
    };
    rules.model.init_states().into_iter().map(with_waits).collect()
}

/// A run of the model that takes the entries in `order`. Its first item is the initial state. With `ends`, the run may
/// be finished in its last state.
fn replay<S: Specification>(
    rules: &Rules<S>,
    log: &Log<S>,
    order: &[usize],
    ends: Option<&Ends<'_, S>>,
) -> Vec<Allowed<S>> {
    // Each level has the states after one more entry, each with the index of its parent in the level before.
    let initial = initial(rules, ends)
        .into_iter()
        .map(|(state, waits)| (0, Allowed::<S> { actions: Vec::new(), state }, waits));
    let mut levels = vec![Vec::from_iter(initial)];
    for (depth, index) in order.iter().enumerate() {
        let mut level: Vec<(usize, Allowed<S>, Vec<Wait>)> = Vec::new();
        for (parent, (_, before, waits)) in levels[depth].iter().enumerate() {
            for allowed in log.entries[*index].witness.attempts(rules, &before.state).flatten() {
                let waits = ends.map_or_default(|ends| ends.waits_after(waits, &before.state, &allowed));
                if level
                    .iter()
                    .all(|(_, known, of_known)| (&known.state, of_known) != (&allowed.state, &waits))
                {
                    level.push((parent, allowed, waits));
                }
            }
        }
        assert!(!level.is_empty(), "{IMPURE}");
        levels.push(level);
    }

    let mut path = Vec::new();
    let may_finish = |state, waits| ends.is_none_or(|ends| ends.objection(state, waits).is_none());
    let mut position =
        levels[order.len()].iter().position(|(_, last, waits)| may_finish(&last.state, waits)).expect(IMPURE);
    for mut level in levels.into_iter().rev() {
        let (parent, step, _) = level.swap_remove(position);
        path.push(step);
        position = parent;
    }
    path.reverse();
    path
}

/// Explains why the longest `order` cannot continue.
fn refusal<S: Specification>(
    rules: &Rules<S>,
    log: &Log<S>,
    order: &[usize],
    path: &[Allowed<S>],
) -> Failure {
    let mut is_taken = vec![false; log.entries.len()];
    for index in order {
        is_taken[*index] = true;
    }

    // Entries are in the order of their returns, so nothing has to precede the first one that is left.
    let left = log.entries.iter().zip(is_taken).find(|(entry, is_taken)| entry.end.is_some() && !is_taken);
    let (refused, _) = left.expect("a partial order leaves out a step");
    let last = &path[order.len()].state;

    let mut reasons = Vec::new();
    for reason in refused.witness.attempts(rules, last).filter_map(Result::err) {
        if !reasons.contains(&reason) && reasons.len() < MAX_REASONS {
            reasons.push(reason);
        }
    }

    let mut steps = shown_steps(rules, log, order, path);
    let actions = refused.witness.first_actions(rules, last);
    steps.push(show(rules, log, refused, &actions, last));

    let label = refused.witness.label(&actions);
    let reason = format!("the model refuses `{label}` of {}: {}", refused.caller, reasons.join("; or "));
    Failure::Refused { steps, reason }
}

/// The last steps of `path`, which takes the entries in `order`. The first one only gives the state before the others.
fn shown_steps<S: Specification>(
    rules: &Rules<S>,
    log: &Log<S>,
    order: &[usize],
    path: &[Allowed<S>],
) -> Vec<Shown> {
    let first = order.len().saturating_sub(MAX_SHOWN);
    let state = Form::<S>::debug().vars(&rules.model, &path[first].state);
    let mut steps = vec![Shown { kind: "init", state, ..Shown::default() }];
    for (index, step) in order.iter().zip(&path[1..]).skip(first) {
        let entry = &log.entries[*index];
        if !step.actions.is_empty() || entry.witness.has_results() {
            steps.push(show(rules, log, entry, &step.actions, &step.state));
        }
    }
    steps
}

fn show<S: Specification>(
    rules: &Rules<S>,
    log: &Log<S>,
    entry: &Entry<S>,
    actions: &[S::Action],
    state: &S::State,
) -> Shown {
    Shown {
        caller: entry.caller.clone(),
        kind: actions.last().map_or("read", |action| rules.model.kind(action).0),
        label: entry.witness.label(actions),
        state: Form::<S>::debug().vars(&rules.model, state),
        place: crate::user_code::source::place(entry.place.file(), entry.place.line()),
        overlaps: log.overlapping(entry).map(|other| other.caller.clone()).collect(),
    }
}
