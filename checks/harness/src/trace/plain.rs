//! Interprets a trace that another tool wrote: its actions, processes, stuttering steps and loop.
//!
//! The terminal and Markdown print a [`PlainRun`]. The explorer's page also works without this program, so it applies the
//! same rules itself; `checks/harness/explorer/fixtures/readings.json` has the cases on which both are tested.

use super::diff::{Change, changes_in, is_shown};
use super::format::{ACTION_TAKEN, PICKS, Trace};
use super::notation::{Form, Notation, identity, same};
use super::tree::structure;
use super::{lasso, tlc};
use crate::trace::sorting::inserted;
use quorate_spec::words::plural;
use serde_json::Value;
use std::collections::BTreeSet;

/// A variable with more keys than this is data, not a table of processes.
const MAX_LANES: usize = 200;

/// The run in another tool's trace.
pub(crate) struct PlainRun {
    /// The names of the processes.
    pub(crate) lanes: Vec<String>,
    /// The initial state, and then each step.
    pub(crate) steps: Vec<PlainStep>,
    /// The lines after the steps.
    pub(crate) ending: Vec<String>,
}

pub(crate) struct PlainStep {
    pub(crate) label: String,
    /// The process that acts, as an index into [`PlainRun::lanes`].
    pub(crate) lane: Option<usize>,
    pub(crate) changes: Vec<String>,
}

impl Trace {
    /// The names of the variables in any state, without those for Quint's tools.
    pub(crate) fn variables(&self) -> BTreeSet<String> {
        let mut names = BTreeSet::new();
        for state in self.states.iter() {
            names.extend(state.as_object().into_iter().flatten().map(|(name, _)| name.clone()));
        }
        names.retain(|name: &String| !name.starts_with("mbt::"));
        names
    }

    fn notation(&self) -> Notation {
        // Apalache names no source. If it checks a specification in Quint, the variables have their modules' names.
        let is_of_apalache = self.source.is_empty()
            && self.description.starts_with("Created by Apalache")
            && self.variables().iter().all(|name| !name.contains("::"));
        match self.description.starts_with(tlc::DESCRIPTION) {
            true => Notation::Tlc,
            false if is_of_apalache || self.source.ends_with(".tla") => Notation::Tla,
            false => Notation::Itf,
        }
    }
}

impl PlainRun {
    /// Reads `trace`. The variables `hide` are not shown, and neither are constant ones, unless all are constant.
    pub(crate) fn of(trace: &Trace, hide: &[String]) -> PlainRun {
        let (notation, variables) = (trace.notation(), trace.variables());
        // A state with the variables `tag` and `value` is no variant.
        let record = |state| if let Value::Object(variables) = state { structure(variables) } else { state };
        let states: Vec<Value> = trace.states.iter().map(record).collect();
        let is_constant = |name: &&String| states.windows(2).all(|pair| same(&pair[0][name], &pair[1][name]));
        let (mut constant, mut shown): (Vec<&String>, Vec<&String>) = variables.iter().partition(is_constant);
        if shown.is_empty() {
            std::mem::swap(&mut constant, &mut shown);
        }
        shown.retain(|name| !hide.contains(name));
        let initial =
            |name: &&String| Some(format!("{name} = {}", notation.show(states.first()?.get(name)?)));
        let changes = shown.iter().filter_map(initial).collect();
        let mut steps = vec![PlainStep { label: "initial state".to_owned(), lane: None, changes }];
        let processes = Processes::find(notation, &variables, &states);
        for pair in states.windows(2) {
            let all = changes_in(notation, &pair[0], &pair[1]);
            let stutter = if all.iter().any(|change| is_shown(change, &[])) { "" } else { " (stuttering)" };
            steps.push(PlainStep {
                label: label(notation, &pair[1]) + stutter,
                lane: processes.as_ref().and_then(|processes| processes.acting(&pair[0], &pair[1])),
                changes: all.iter().filter(|change| is_shown(change, hide)).map(Change::to_string).collect(),
            });
        }
        let mut ending = match trace.loop_start {
            Some(last) if last + 1 == states.len() => {
                vec![format!("the run stutters in state {last} forever")]
            }
            _ => Vec::from_iter(lasso::forever(trace)),
        };
        if !constant.is_empty() {
            ending.push(format!("not shown: {}", plural(constant.len(), "constant variable")));
        }
        if let Some(module) = shared_module(&variables) {
            for change in steps.iter_mut().flat_map(|step| &mut step.changes) {
                *change = change.replacen(module, "", 1);
            }
            ending.push(format!("the name of each variable begins with {module}"));
        }
        let name = |key: String| if key.parse::<i64>().is_ok() { format!("process {key}") } else { key };
        let lanes = processes.into_iter().flat_map(|processes| processes.keys).map(name).collect();
        PlainRun { lanes, steps, ending }
    }

    /// The label of a step, after the name of its process.
    pub(crate) fn title(&self, step: &PlainStep) -> String {
        step.lane.map_or_else(|| step.label.clone(), |lane| format!("{}: {}", self.lanes[lane], step.label))
    }
}

/// The longest prefix up to a `::` that all variables have.
fn shared_module(variables: &BTreeSet<String>) -> Option<&str> {
    let first = variables.first()?;
    let mut prefixes = first.rmatch_indices("::").map(|(at, _)| &first[..at + 2]);
    prefixes.find(|prefix| variables.iter().all(|name| name.starts_with(prefix)))
}

/// A variable that has an entry for each process.
struct Processes<'a> {
    notation: Notation,
    variable: &'a str,
    keys: Vec<String>,
}

impl<'a> Processes<'a> {
    /// The variable `pc`, or else the first whose keys include every `self` of an action. Its keys must not change, and
    /// no two may look the same.
    fn find(notation: Notation, variables: &'a BTreeSet<String>, states: &[Value]) -> Option<Self> {
        let selves: Vec<String> = states.iter().filter_map(|state| own_process(notation, state)).collect();
        let others = variables.iter().map(String::as_str).filter(|_| !selves.is_empty());
        std::iter::once("pc").chain(others).find_map(|variable| {
            let keys_in = |state: &Value| -> Vec<String> {
                entries(notation, &state[variable]).into_iter().map(|(key, _)| key).collect()
            };
            let keys = keys_in(states.first()?);
            let set: BTreeSet<String> = inserted(keys.clone());
            let has_these = |keys: Vec<String>| keys.len() == set.len() && set == inserted(keys);
            let fits = (2..=MAX_LANES).contains(&keys.len())
                && (variable == "pc" || selves.iter().all(|own| set.contains(own)))
                && states.iter().all(|state| has_these(keys_in(state)));
            fits.then_some(Processes { notation, variable, keys })
        })
    }

    /// The process that takes a step: its `self`, or else the only one whose entry changes, or else the only one
    /// among its arguments.
    fn acting(&self, before: &Value, after: &Value) -> Option<usize> {
        let [old, new] =
            [before, after].map(|state| BTreeSet::from_iter(entries(self.notation, &state[self.variable])));
        let changed = new.difference(&old).map(|(key, _)| key.clone()).collect();
        let arguments = picks(self.notation, after).map(|(_, value)| value).collect();
        [Vec::from_iter(own_process(self.notation, after)), changed, arguments].iter().find_map(|named| {
            let mut lanes = (0..self.keys.len()).filter(|lane| named.contains(&self.keys[*lane]));
            lanes.next().filter(|_| lanes.next().is_none())
        })
    }
}

/// The keys of a function, each with the [`identity`] of its value. TLC writes a function as a record or a sequence.
fn entries(notation: Notation, value: &Value) -> Vec<(String, String)> {
    match notation.form(value) {
        Form::Record(fields) => fields.iter().map(|(key, value)| (key.clone(), identity(value))).collect(),
        Form::Map(pairs) => pairs.iter().map(|pair| (notation.show(&pair[0]), identity(&pair[1]))).collect(),
        Form::List(items) => {
            (notation.first_index()..).map(|key| key.to_string()).zip(items.iter().map(identity)).collect()
        }
        _ => Vec::new(),
    }
}

/// The arguments of the action that led to `state`. Quint also lists those of other actions, as `None`.
fn picks(notation: Notation, state: &Value) -> impl Iterator<Item = (&String, String)> {
    let all = state[PICKS].as_object().into_iter().flatten();
    all.filter(|(_, value)| value["tag"] != "None").map(move |(name, value)| (name, notation.show(value)))
}

fn own_process(notation: Notation, state: &Value) -> Option<String> {
    picks(notation, state).find(|(name, _)| *name == "self").map(|(_, value)| value)
}

/// The action's name, followed by its arguments.
fn label(notation: Notation, state: &Value) -> String {
    let name =
        [ACTION_TAKEN, "action_taken", "action"].iter().find_map(|key| state[key].as_str()).unwrap_or("step");
    let picks: Vec<String> = picks(notation, state).map(|(name, value)| format!("{name} {value}")).collect();
    if picks.is_empty() { name.to_owned() } else { format!("{name} {}", picks.join(", ")) }
}
