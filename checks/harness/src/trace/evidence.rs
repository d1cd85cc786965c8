//! Evidence: the state values that cause a finding, each with the step that last wrote it.

use super::diff::{Change, elements, show, value_at};
use super::format::{Evidence, Expected, Trace};
use crate::escape::shortened;
use crate::trace::sorting::SharedSort;
use serde_json::Value;

/// The maximum number of values in the evidence.
pub(super) const MAX_VALUES: usize = 4;

/// Values longer than this many characters are truncated.
const WIDTH: usize = 60;

/// The prefix of paths into the specification's state.
const SPECIFICATION: &str = "specification.";

/// A location in a state: a path, and optionally one element of the set at that path.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Location {
    path: String,
    /// The element as text, if the value at the path is a set.
    element: Option<String>,
}

impl Location {
    /// The value at `path`.
    pub(super) fn at(path: &str) -> Location {
        Location { path: path.to_owned(), element: None }
    }

    /// The location that `change` wrote; `state` is the state after the change.
    pub(super) fn written(change: &Change, state: &Value) -> Location {
        let is_set = value_at(state, &change.path).is_some_and(|value| elements(value).is_some());
        Location { path: change.path.clone(), element: change.after.clone().filter(|_| is_set) }
    }

    /// The top-level variable that contains this location.
    pub(super) fn variable(&self) -> &str {
        self.path.split('.').next().unwrap_or_default()
    }

    /// Whether this location is strictly inside `whole`.
    pub(super) fn is_within(&self, whole: &Location) -> bool {
        self.path.strip_prefix(&whole.path).is_some_and(|rest| rest.starts_with('.'))
    }

    /// Whether the value at this location looks like a hash: at least 16 hex digits.
    pub(super) fn is_digest(&self, state: &Value) -> bool {
        self.read(state)
            .is_some_and(|text| text.len() >= 16 && text.bytes().all(|byte| byte.is_ascii_hexdigit()))
    }

    /// Whether the value at this location is a step counter: a number that increases with every step.
    pub(super) fn counts_steps(&self, states: &[Value]) -> bool {
        let numbers: Option<Vec<i64>> =
            states.iter().map(|state| self.read(state).and_then(|text| text.parse().ok())).collect();
        numbers.is_some_and(|numbers| numbers.windows(2).all(|pair| pair[0] < pair[1]))
    }

    /// Rewords the clock of a restarted node, because "since step" follows the value.
    fn reworded(&self, value: String) -> String {
        match value.trim_matches('"').split_once(" since tick ") {
            Some((now, tick)) if self.path.ends_with(".clock") => format!("{now} (reset at tick {tick})"),
            _ => value,
        }
    }

    fn read(&self, state: &Value) -> Option<String> {
        let value = value_at(state, &self.path)?;
        match &self.element {
            None => Some(show(value)),
            Some(element) => elements(value)?.iter().map(show).find(|other| other == element),
        }
    }
}

/// The values at `locations` in state `at` of `trace`, in the order in which they were written.
pub(super) fn in_states(locations: &[Location], trace: &Trace, at: usize) -> Vec<Evidence> {
    if locations.is_empty() { Vec::new() } else { read(locations, trace.states.iter().take(at + 1)) }
}

/// The values that differ, at step `at`, between the abstraction of the code's state and the specification's
/// expected state.
pub(super) fn in_specification(trace: &Trace, at: usize) -> Vec<Evidence> {
    let expected = trace.harness.as_ref().map_or(&[][..], |harness| &harness.expected);
    let Some(Some(last)) = expected.get(at) else { return Vec::new() };
    let locations: Vec<Location> =
        last.mismatch.iter().take(MAX_VALUES).map(|path| Location::at(path)).collect();
    let stands_for = |one: &Expected| one.found.clone().or_else(|| one.state.clone());
    let states = expected.iter().take(at + 1);
    let states = states.map(|one| one.as_ref().and_then(stands_for).unwrap_or_default());
    let mut evidence = read(&locations, states);
    evidence.retain(|one| one.value.is_some());
    evidence.iter_mut().for_each(|one| one.path.insert_str(0, SPECIFICATION));
    evidence
}

/// The values at `locations` in the last of `states`.
fn read(locations: &[Location], states: impl Iterator<Item = Value>) -> Vec<Evidence> {
    let mut values: Vec<(Option<String>, usize)> = vec![(None, 0); locations.len()];
    for (index, state) in states.enumerate() {
        for (location, (value, since)) in locations.iter().zip(&mut values) {
            let now = location.read(&state);
            if now != *value {
                (*value, *since) = (now, index);
            }
        }
    }
    let evidence = locations.iter().zip(values).map(|(location, (value, since))| Evidence {
        path: location.path.clone(),
        value: value.map(|value| cut(location.reworded(value))),
        is_element: location.element.is_some(),
        since,
    });
    // Keep absent values as evidence, but drop absent set elements.
    let mut evidence: Vec<Evidence> = evidence.filter(|one| one.value.is_some() || !one.is_element).collect();
    evidence.shared_sort_by_key(|one| one.since);
    evidence
}

fn cut(text: String) -> String {
    shortened(&text, WIDTH).into_owned()
}

/// Formats the evidence for text output: `learned.0 is 1 since step 5, and learned.1 is 2 since step 6`. The
/// explorer formats it separately, in `header.tsx`.
pub(super) fn in_words(evidence: &[Evidence]) -> String {
    let one = |Evidence { path, value, is_element, since }: &Evidence| {
        let verb = if *is_element { "has" } else { "is" };
        let value = value.as_deref().unwrap_or("absent");
        match since {
            0 => format!("{path} {verb} {value} from the start"),
            since => format!("{path} {verb} {value} since step {since}"),
        }
    };
    let words: Vec<String> = evidence.iter().map(one).collect();
    match words.as_slice() {
        [first @ .., last] if !first.is_empty() => format!("{}, and {last}", first.join(", ")),
        _ => words.concat(),
    }
}
