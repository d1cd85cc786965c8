//! Verifies a trace: replays it in the model and compares all of its contents.
//!
//! The explorer's badge "replayed" adds "but described differently" if the states and the violation agree, and the
//! labels or the messages do not.

use super::diff::changes;
use super::form::{Form, model_hash, text_or_panic, variables_of_text};
use super::format::{CheckInfo, Harness, PropertyRow, Trace, TraceStep};
use super::record::Recorder;
use super::tokens::{init_index, ordinal};
use super::tree::{canonical, join_with_dots};
use crate::steps::{self, Attempt};
use crate::user_code::guard::quietly;
use crate::verdict::Run;
use quorate_spec::Spec;
use quorate_spec::words::plural;
use serde::Serialize;
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::hash::Hash;

/// The first difference between a trace and the model.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{at}: {what}")]
pub struct Divergence {
    /// The location: `step 5`, `harness.messages[2]`.
    pub at: String,
    /// The difference.
    pub what: String,
    /// The last step that replayed successfully.
    pub replayed: usize,
}

impl Divergence {
    /// Whether the divergence is only in labels, sentences and triggers, or in fields that a struct has gained or lost.
    ///
    /// [`verify`] compares steps, states and findings first, and reports those at `step N`. A divergence
    /// under `harness.` or `#meta.` therefore means that all of them agree.
    pub(crate) fn is_in_wording(&self) -> bool {
        self.at.starts_with("harness.") || self.at == "#meta.description"
    }
}

/// A verified trace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verified {
    /// The number of steps.
    pub steps: usize,
    /// The finding in one sentence.
    pub description: String,
    /// Notices that the model has changed in ways that do not affect the run.
    pub notices: Vec<String>,
}

/// Replays the steps of `trace` in `model`; every state must equal the one in the file. A struct within a variable may
/// have gained or lost fields, as code does between two releases; all other fields must still agree.
///
/// # Errors
/// [`Divergence`] at the first step that is not enabled or leads to another state.
pub fn replay<M>(model: &M, form: &Form<M>, trace: &Trace) -> Result<Run<M>, Divergence>
where
    M: Spec,
    M::State: Clone,
    M::Action: Clone + Debug,
{
    replay_noting_fields(model, form, trace, &mut None)
}

/// Like [`replay`]. `other_fields` gets the first difference that is only in which fields a struct has.
fn replay_noting_fields<M>(
    model: &M,
    form: &Form<M>,
    trace: &Trace,
    other_fields: &mut Option<Divergence>,
) -> Result<Run<M>, Divergence>
where
    M: Spec,
    M::State: Clone,
    M::Action: Clone + Debug,
{
    let harness = harness_of(trace)?;
    let mut recorded = trace.states.iter();
    let mut agree = |step: usize, state: &M::State| {
        // The trace may be older than the model's choice of this spelling.
        let mut recorded = recorded.next().unwrap_or_default();
        join_with_dots(&mut recorded, form.dotted);
        let mut actual = Value::Object(form.vars_or_panic(model, state).0);
        let Err(difference) = compare_states(step, &recorded, &actual) else { return Ok(()) };

        for (recorded, actual) in shared_parts(&mut recorded, &mut actual) {
            keep_shared_fields(recorded, actual);
        }
        other_fields.get_or_insert(difference);
        compare_states(step, &recorded, &actual)
    };
    let token = harness.steps.first().map(|step| step.token.as_str()).unwrap_or_default();
    let chosen = guarded(0, || init_index(token).and_then(|index| steps::initial_at(model, index)))?;
    let init = chosen.ok_or_else(|| diverges_at(0, format!("the model has no initial state {token:?}")))?;
    agree(0, &init)?;
    let mut run = Run { init, steps: Vec::with_capacity(harness.steps.len()) };
    for (index, step) in harness.steps.iter().enumerate().skip(1) {
        let wanted = Named { event: step.event.as_ref(), text: &step.action, ordinal: ordinal(&step.token) };
        let action = guarded(index, || offered(model, form, run.last(), &wanted))?
            .ok_or_else(|| diverges_at(index, format!("the model does not offer {}", step.action)))?;
        let next = match guarded(index, || steps::attempt(model, run.last(), action.clone()))? {
            Attempt::To(next) => next,
            Attempt::Ignored => {
                return Err(diverges_at(index, format!("the model ignores {}", step.action)));
            }
            Attempt::Outside(_) => {
                let what = format!("{} leaves the boundary of the model, so it cannot be taken", step.action);
                return Err(diverges_at(index, what));
            }
        };
        agree(index, &next)?;
        run.steps.push((action, next));
    }
    Ok(run)
}

/// Calls into the model. If it panics, the run cannot be replayed beyond the previous step.
fn guarded<T>(step: usize, call: impl FnOnce() -> T) -> Result<T, Divergence> {
    quietly(call).map_err(|message| diverges_at(step, format!("the model panics: {message}")))
}

/// The data by which a trace file identifies an action.
pub(crate) struct Named<'a> {
    /// Its serde value, if it has one.
    pub(crate) event: Option<&'a Value>,
    /// Its text.
    pub(crate) text: &'a str,
    /// How many enabled actions with the same text come before it.
    pub(crate) ordinal: usize,
}

/// The action enabled in `state` that matches `wanted`.
pub(crate) fn offered<M>(model: &M, form: &Form<M>, state: &M::State, wanted: &Named<'_>) -> Option<M::Action>
where
    M: Spec,
    M::Action: Debug,
{
    let mut actions = steps::offers(model, state);
    let index = index_of(model, form, &actions, wanted)?;
    Some(actions.swap_remove(index))
}

/// The index of the action `wanted` in `actions`. Actions are matched by text first. If no text matches, they
/// are matched by serde value, because the text may have changed since the trace was written.
fn index_of<M>(model: &M, form: &Form<M>, actions: &[M::Action], wanted: &Named<'_>) -> Option<usize>
where
    M: Spec,
    M::Action: Debug,
{
    // If the trace format stores no serde values, only the texts can be compared.
    let event = |index: usize| (form.event)(model, &actions[index]);
    let fits = |index: &usize| {
        let pair = wanted.event.zip(event(*index));
        pair.is_none_or(|(wanted, event)| *wanted == event)
    };
    let reads = |index: &usize| text_or_panic(model, &actions[*index]).0 == wanted.text;
    let by_text = (0..actions.len()).filter(reads).nth(wanted.ordinal).filter(fits);
    let by_event =
        || (0..actions.len()).find(|index| wanted.event.is_some() && event(*index).as_ref() == wanted.event);
    by_text.or_else(by_event)
}

/// Replays `trace` and compares all of its contents: states, steps, messages, properties, alternatives, verdict.
///
/// # Errors
/// [`Divergence`] at the first difference.
pub fn verify<M>(model: &M, form: &Form<M>, trace: &Trace) -> Result<Verified, Divergence>
where
    M: Spec,
    M::State: Clone + Hash,
    M::Action: Clone + Debug,
{
    let recorded = harness_of(trace)?;
    let hash = model_hash(model, form);
    let changed = recorded.check.model_hash != hash;
    let mut other_fields = None;
    let run = replay_noting_fields(model, form, trace, &mut other_fields).map_err(|mut divergence| {
        if changed {
            divergence.what.push_str(&format!(
                "; the model has changed since the trace was written (its hash is now {hash})"
            ));
        }
        divergence
    })?;
    let about = CheckInfo { model_hash: hash, ..recorded.check.clone() };
    let fresh = Recorder::new(model, *form).trace(&run.init, &run.steps, about);
    let last = run.len();
    compare_truth(recorded, harness_of(&fresh)?)?;
    same("loop", &trace.loop_start, &fresh.loop_start, last)?;
    same("#meta.status", &trace.status, &fresh.status, last)?;
    compare_verdict(&recorded.check, &harness_of(&fresh)?.check, last)?;
    if let Some(Divergence { at, what, .. }) = other_fields {
        let what =
            format!("{at}: {what}; every step replays, but the state has other fields: rerun its check");
        return Err(differs("harness.steps", what, last));
    }
    compare_enabled(recorded, harness_of(&fresh)?, last)?;
    compare_harness(recorded, harness_of(&fresh)?, last).map_err(|mut divergence| {
        let cause =
            if changed { "the model has changed" } else { "the file or the model's wording has changed" };
        divergence.what.push_str(&format!("; every step replays, but {cause}: rerun its check"));
        divergence
    })?;
    let mut notices = Vec::new();
    if changed {
        notices.push("the model has changed since the trace was written, but the run is the same".to_owned());
    }
    same("vars", &trace.vars, &fresh.vars, last)?;
    same("#meta.description", &trace.description, &fresh.description, last)?;
    Ok(Verified { steps: last, description: fresh.description, notices })
}

fn harness_of(trace: &Trace) -> Result<&Harness, Divergence> {
    trace.harness.as_ref().ok_or_else(|| Divergence {
        at: "harness".to_owned(),
        what: "the file has no steps to replay: it is a plain trace of another tool".to_owned(),
        replayed: 0,
    })
}

fn diverges_at(step: usize, what: String) -> Divergence {
    Divergence { at: format!("step {step}"), what, replayed: step.saturating_sub(1) }
}

/// Compares the recorded variables with the actual ones.
fn compare_states(step: usize, recorded: &Value, actual: &Value) -> Result<(), Divergence> {
    let mut own: Map<String, Value> = recorded.as_object().cloned().unwrap_or_default();
    own.retain(|name, _| !name.starts_with("mbt::"));
    let recorded = Value::Object(own);
    // The canonical texts ignore the mark of a struct, which traces of earlier releases lack.
    if recorded == *actual
        || canonical(&recorded) == canonical(actual)
        || variables_of_text(&recorded).as_ref() == Some(actual)
        || is_wrapped(&recorded, actual)
    {
        return Ok(());
    }
    let found = changes(actual, &recorded);
    let first = found.first().map_or_else(
        || "its structure".to_owned(),
        |change| match (&change.before, &change.after) {
            (Some(actual), Some(recorded)) => {
                format!("{} is {actual}, the trace says {recorded}", change.path)
            }
            (Some(actual), None) => format!("{} has {actual}, which the trace lacks", change.path),
            (None, Some(recorded)) => format!("{} lacks {recorded}, which the trace has", change.path),
            (None, None) => change.path.clone(),
        },
    );
    let more = match found.len() {
        0 | 1 => String::new(),
        count => format!(" (and {} more)", count - 1),
    };
    Err(diverges_at(step, format!("the state differs: {first}{more}")))
}

/// The items or fields that both values have, in pairs.
fn shared_parts<'v>(one: &'v mut Value, other: &'v mut Value) -> Vec<(&'v mut Value, &'v mut Value)> {
    match (one, other) {
        (Value::Array(one), Value::Array(other)) => one.iter_mut().zip(other).collect(),
        (Value::Object(one), Value::Object(other)) => {
            let mut others = BTreeMap::from_iter(other);
            one.iter_mut().filter_map(|(name, part)| Some((part, others.remove(name)?))).collect()
        }
        _ => Vec::new(),
    }
}

/// Removes from each struct the fields that its counterpart lacks. Structs without a field in common stay different.
fn keep_shared_fields(one: &mut Value, other: &mut Value) {
    if let (Value::Object(one), Value::Object(other)) = (&mut *one, &mut *other)
        && one.keys().any(|name| other.contains_key(name))
    {
        one.retain(|name, _| other.contains_key(name));
        other.retain(|name, _| one.contains_key(name));
    }
    for (one, other) in shared_parts(one, other) {
        keep_shared_fields(one, other);
    }
}

/// Earlier releases took a state with the two fields `tag` and `value` for a variant, and stored it as one variable.
fn is_wrapped(recorded: &Value, actual: &Value) -> bool {
    actual.as_object().is_some_and(|fields| fields.keys().eq(["tag", "value"]))
        && canonical(recorded) == canonical(&serde_json::json!({ "state": actual }))
}

/// Compares the verdict and its step, which are findings and not wording.
fn compare_verdict(recorded: &CheckInfo, actual: &CheckInfo, last: usize) -> Result<(), Divergence> {
    let finding = |check: &CheckInfo| serde_json::json!({ "verdict": check.verdict, "at": check.at });
    same(&format!("step {last}"), &finding(recorded), &finding(actual), last)
}

/// Detects that the model has gained or lost an action, which need not change its hash.
fn compare_enabled(recorded: &Harness, actual: &Harness, last: usize) -> Result<(), Divergence> {
    for (index, (old, new)) in recorded.alternatives.iter().zip(&actual.alternatives).enumerate() {
        let (more, fewer, when) =
            if new.len() > old.len() { (new, old, "now") } else { (old, new, "no longer") };
        if more.len() > fewer.len()
            && let Some(action) = more.iter().find(|one| fewer.iter().all(|other| other.token != one.token))
        {
            let change = format!("in state {index} it {when} offers \"{}\"", action.label);
            let what =
                format!("the model has changed since the trace was written: {change}; rerun its check");
            return Err(differs(&format!("harness.alternatives[{index}]"), what, last));
        }
    }
    Ok(())
}

/// Compares everything in the file that can be derived from the run.
fn compare_harness(recorded: &Harness, actual: &Harness, last: usize) -> Result<(), Divergence> {
    // Destructure every field, so that adding one is a compile error until it is compared here.
    let Harness {
        schema: _,
        check,
        actors,
        messages,
        steps,
        properties,
        alternatives,
        annotations,
        ops,
        spans,
        expected,
        evidence,
        extra: _,
    } = recorded;
    each("harness.actors", actors, &actual.actors, last)?;
    // Compare `necessary` only if both traces have it. Long runs compute it only on request, and older files
    // lack it.
    let is_marked = |steps: &[TraceStep]| steps.iter().any(|step| step.necessary.is_some());
    let are_marked = is_marked(steps) && is_marked(&actual.steps);
    for (index, (recorded, actual)) in steps.iter().zip(&actual.steps).enumerate() {
        let (mut recorded, mut actual) = (recorded.clone(), actual.clone());
        recorded.extra.clear();
        actual.extra.clear();
        if !are_marked {
            (recorded.necessary, actual.necessary) = (None, None);
        }
        same(&format!("harness.steps[{index}]"), &recorded, &actual, last)?;
    }
    if are_marked {
        each("harness.evidence", evidence, &actual.evidence, last)?;
    }
    each("harness.messages", messages, &actual.messages, last)?;
    for row in properties {
        let missing =
            || differs("harness.properties", format!("the model has no property {}", row.name), last);
        let truth = row_of(actual, &row.name).ok_or_else(missing)?;
        same(&format!("harness.properties.{}", row.name), row, truth, last)?;
    }
    if properties.len() != actual.properties.len() {
        let what =
            format!("{}, the model has {}", plural(properties.len(), "property"), actual.properties.len());
        return Err(differs("harness.properties", what, last));
    }
    each("harness.alternatives", alternatives, &actual.alternatives, last)?;
    each("harness.annotations", annotations, &actual.annotations, last)?;
    each("harness.ops", ops, &actual.ops, last)?;
    each("harness.spans", spans, &actual.spans, last)?;
    each("harness.expected", expected, &actual.expected, last)?;
    let mut check = check.clone();
    check.model_hash.clone_from(&actual.check.model_hash);
    same("harness.check", &check, &actual.check, last)
}

/// Compares the value of each recorded property at each step with the actual one.
///
/// Another release may have given a property another trigger, or claimed it in other scopes. [`compare_harness`] reports
/// that, unless the property fails in the run or is the subject of a trace without a failure.
fn compare_truth(recorded: &Harness, actual: &Harness) -> Result<(), Divergence> {
    for row in &recorded.properties {
        let fails = row.values.contains('F');
        let is_witnessed = row.name == recorded.check.property && !fails;
        let may_differ = !is_witnessed;
        let Some(truth) = row_of(actual, &row.name) else {
            if may_differ && !fails {
                continue;
            }
            return Err(diverges_at(0, format!("the model has no property {}", row.name)));
        };
        let values = row.values.chars().zip(truth.values.chars()).enumerate();
        let agree =
            |pair: (char, char)| pair.0 == pair.1 || (may_differ && matches!(pair, ('T', '.') | ('.', 'T')));
        if let Some((step, (recorded, actual))) = values.into_iter().find(|(_, pair)| !agree(*pair)) {
            let what =
                format!("{} {} here, the trace says it {}", row.name, meaning(actual), meaning(recorded));
            return Err(diverges_at(step, what));
        }
    }
    Ok(())
}

fn row_of<'h>(harness: &'h Harness, property: &str) -> Option<&'h PropertyRow> {
    harness.properties.iter().find(|row| row.name == property)
}

fn meaning(value: char) -> &'static str {
    match value {
        'T' => "holds",
        'F' => "fails",
        '.' => "does not apply",
        _ => "is not evaluated",
    }
}

fn each<T: Serialize + PartialEq>(
    at: &str,
    recorded: &[T],
    actual: &[T],
    last: usize,
) -> Result<(), Divergence> {
    let pairs = recorded.iter().zip(actual).enumerate();
    for (index, (recorded, actual)) in pairs {
        same(&format!("{at}[{index}]"), recorded, actual, last)?;
    }
    match (recorded.len(), actual.len()) {
        (a, b) if a == b => Ok(()),
        (recorded, actual) => {
            Err(differs(at, format!("the run has {actual}, the trace lists {recorded}"), last))
        }
    }
}

fn same<T: Serialize + PartialEq>(at: &str, recorded: &T, actual: &T, last: usize) -> Result<(), Divergence> {
    if recorded == actual {
        return Ok(());
    }
    let tree = |value: &T| serde_json::to_value(value).unwrap_or_default();
    let first = changes(&tree(actual), &tree(recorded)).into_iter().next();
    let what = first.map_or_else(
        || "differs".to_owned(),
        |change| {
            let word = |text: Option<String>| text.unwrap_or_else(|| "nothing".to_owned());
            let path = if change.path.is_empty() { String::new() } else { format!("{} ", change.path) };
            format!("{path}is {}, the trace says {}", word(change.before), word(change.after))
        },
    );
    Err(differs(at, what, last))
}

fn differs(at: &str, what: String, replayed: usize) -> Divergence {
    Divergence { at: at.to_owned(), what, replayed }
}
