//! [`Event`]: what a line of a log says about a step, and how a step differs from that.

use super::model::{Logged, Move};
use crate::program::Program;
use crate::value::Value;
use quorate::prelude::Kind;
use quorate::validate::{Fields, Gaps, is_logged_as};
use serde_json::Value as Json;

/// What the event leaves out may have any value.
#[derive(Default)]
pub(super) struct Event<'e> {
    /// Empty if the event is no step.
    pub kinds: Vec<Kind>,
    /// The whole label of the step, such as `Add(2)`, if the event has that.
    pub label: Option<&'e str>,
    /// The other fields, which may be arguments.
    fields: Vec<(String, &'e Json)>,
    /// The parts of the state after the step: the index of a variable, the whole path, and the value.
    state: Vec<(usize, String, &'e Json)>,
}

/// The first name of a dotted path.
fn root(path: &str) -> &str {
    path.split('.').next().unwrap_or(path)
}

impl<'e> Event<'e> {
    pub(super) fn parse(model: &Logged, line: &'e Fields) -> Result<Event<'e>, String> {
        let mut event = Event::default();
        match line.get("action") {
            Some(Json::String(text)) => {
                let name = text.split(['(', '#']).next().unwrap_or(text).trim();
                event.kinds = kinds(model, name)?;
                event.label = (name != text).then_some(text);
            }
            Some(Json::Object(variant)) => {
                for (name, contents) in variant {
                    event.kinds = kinds(model, name)?;
                    event.add_contents(contents, model.program.parameters(event.kinds[0]).len());
                }
            }
            _ => {}
        }

        // A field that is known to be the action's hides a plain one of the same name.
        event.fields.extend(
            line.iter().filter_map(|(path, json)| Some((path.strip_prefix("action.")?.to_owned(), json))),
        );
        for (path, json) in line {
            match root(path) {
                "state" => event.add_state(&model.program, path.clone(), json)?,
                "action" | "send" | "receive" => {}
                _ if event.fields.iter().any(|(known, _)| known == path) => {}
                _ => event.fields.push((path.clone(), json)),
            }
        }
        Ok(event)
    }

    /// The arguments of an action that serde has written as a variant.
    fn add_contents(&mut self, contents: &'e Json, arity: usize) {
        match contents {
            Json::Object(fields) => {
                self.fields.extend(fields.iter().map(|(name, json)| (name.clone(), json)))
            }
            Json::Array(items) if arity != 1 => {
                self.fields
                    .extend(items.iter().enumerate().map(|(index, json)| (format!("arg{index}"), json)));
            }
            _ => self.fields.push(("arg0".to_owned(), contents)),
        }
    }

    fn add_state(&mut self, program: &Program, path: String, json: &'e Json) -> Result<(), String> {
        let variables = &program.evaluator.variables;
        let Some(name) = path.split('.').nth(1) else {
            let parts = json.as_object().ok_or("expected an object with variables as `state`")?;
            return parts
                .iter()
                .try_for_each(|(name, part)| self.add_state(program, format!("state.{name}"), part));
        };

        let unknown =
            || format!("the specification has no variable {name:?}; it has {}", variables.join(", "));
        let variable = variables.iter().position(|known| *known == name).ok_or_else(unknown)?;
        self.state.push((variable, path, json));
        Ok(())
    }

    /// A number among the arguments and the state that is not written as an integer.
    pub(super) fn fraction(&self, program: &Program) -> Option<String> {
        let is_argument = |path: &str| {
            let parameters = self.kinds.iter().flat_map(|kind| program.parameters(*kind).iter().enumerate());
            parameters.into_iter().any(|(position, name)| is_parameter(root(path), position, name))
        };
        let arguments =
            self.fields.iter().filter(|(path, _)| is_argument(path)).map(|(path, json)| (path, *json));
        let mut logged = arguments.chain(self.state.iter().map(|(_, path, json)| (path, *json)));
        logged.find_map(|(path, json)| {
            Some(format!("`{path}` has {}, but the numbers of TLA+ are integers", fraction_in(json)?))
        })
    }

    pub(super) fn says_anything(&self) -> bool {
        !self.kinds.is_empty() || !self.state.is_empty()
    }

    /// The logged fields that belong to the parameter at `position`.
    fn of_parameter<'s>(
        &'s self,
        position: usize,
        name: &'s str,
    ) -> impl Iterator<Item = &'s (String, &'e Json)> {
        self.fields.iter().filter(move |(path, _)| is_parameter(root(path), position, name))
    }

    /// For each argument of an action, the values that it can have, if the event shows them without a search.
    pub(super) fn candidates(&self, program: &Program, kind: Kind) -> Vec<Option<Vec<Value>>> {
        if let Some(arguments) = self.label.and_then(|label| arguments_in(program, label)) {
            return arguments.into_iter().map(|value| Some(vec![value])).collect();
        }
        let of_parameter = |(position, name): (usize, &String)| {
            let (_, json) = self.of_parameter(position, name).find(|(path, _)| !path.contains('.'))?;
            meanings(program, json)
        };
        program.parameters(kind).iter().enumerate().map(of_parameter).collect()
    }

    pub(super) fn argument_differences(&self, program: &Program, step: &Move) -> Vec<String> {
        let mut differences = Vec::new();
        for (position, name) in program.parameters(step.kind).iter().enumerate() {
            if let Some(Some(value)) = step.arguments.get(position) {
                differences.extend(
                    self.of_parameter(position, name)
                        .filter_map(|(path, json)| difference(path, 1, json, value)),
                );
            }
        }
        differences
    }

    pub(super) fn state_differences(&self, state: &[Value]) -> Vec<String> {
        self.state
            .iter()
            .filter_map(|(variable, path, json)| difference(path, 2, json, &state[*variable]))
            .collect()
    }

    pub(super) fn gaps(&self, program: &Program, step: Option<&Move>) -> Gaps {
        let parameters = step.map_or(&[][..], |step| program.parameters(step.kind));
        let has_value =
            |position: usize| step.is_some_and(|step| matches!(step.arguments.get(position), Some(Some(_))));
        let comparable =
            Vec::from_iter(parameters.iter().enumerate().filter(|(position, _)| has_value(*position)));

        let mut gaps = Gaps::default();
        for (path, _) in &self.fields {
            if !comparable.iter().any(|(position, name)| is_parameter(root(path), *position, name)) {
                gaps.uncompared.push(path.clone());
            }
        }
        for (position, name) in comparable.into_iter().filter(|_| self.label.is_none()) {
            let logged = Vec::from_iter(self.of_parameter(position, name));
            if logged.iter().all(|(path, _)| path.contains('.')) {
                gaps.missing.push(if logged.is_empty() { name.clone() } else { format!("{name} (in part)") });
            }
        }
        gaps
    }
}

fn kinds(model: &Logged, name: &str) -> Result<Vec<Kind>, String> {
    model.kinds_named(name).ok_or_else(|| {
        let known = Vec::from_iter(model.program.kinds().iter().map(|kind| kind.0)).join(", ");
        format!("the specification has no action {name:?}; it has {known}")
    })
}

fn fraction_in(json: &Json) -> Option<&Json> {
    match json {
        Json::Array(items) => items.iter().find_map(fraction_in),
        Json::Object(fields) => fields.values().find_map(fraction_in),
        _ => json.is_f64().then_some(json),
    }
}

fn is_parameter(field: &str, position: usize, name: &str) -> bool {
    field == name || field.strip_prefix("arg").is_some_and(|number| number.parse() == Ok(position))
}

/// The arguments in a label such as `Add(2)`.
fn arguments_in(program: &Program, label: &str) -> Option<Vec<Value>> {
    let (_, rest) = label.split_once('(')?;
    let tuple = format!("<<{}>>", rest.rsplit_once(')')?.0);
    let formula = program.formula(&tuple).ok().filter(|formula| formula.is_constant())?;
    program.value(&tuple, &formula, &[]).ok()?.values().map(<[Value]>::to_vec)
}

/// All values that a plain JSON value equals. A list or an object may stand for too many.
fn meanings(program: &Program, json: &Json) -> Option<Vec<Value>> {
    match json {
        Json::Bool(truth) => Some(vec![Value::Bool(*truth)]),
        // The step with 2 is the nearest to an event with 2.0, although it does not explain it.
        Json::Number(number) => {
            Some(Vec::from_iter(number.as_i64().or_else(|| Some(number.as_f64()? as i64)).map(Value::Int)))
        }
        Json::String(text) if !text.contains(['"', '(', '[', '{']) => {
            let others = [text.parse().ok().map(Value::Int), text.parse().ok().map(Value::Bool)];
            let names = [program.resolver.model_value(text), Some(program.evaluator.strings.string(text))];
            Some(others.into_iter().chain(names).flatten().collect())
        }
        _ => None,
    }
}

/// Compares a logged value with the part of `whole` that its path names, after the `skipped` names that lead to
/// `whole`.
fn difference(path: &str, skipped: usize, logged: &Json, whole: &Value) -> Option<String> {
    let modelled = path.split('.').skip(skipped).try_fold(whole, part);
    if modelled.is_some_and(|value| is_logged(value, logged)) {
        return None;
    }
    let modelled = modelled.map_or("absent".to_owned(), Value::brief);
    let logged = String::from_iter(logged.to_string().chars().take(160));
    Some(format!("`{path}` is {logged} in the event, but {modelled} in the specification"))
}

/// As in JSON, the items of a sequence count from 0.
fn part<'v>(value: &'v Value, name: &str) -> Option<&'v Value> {
    match value {
        Value::Sequence(items) => items.get(name.parse::<usize>().ok()?),
        Value::Function(function) => {
            let name = Json::from(name);
            function
                .domain()
                .iter()
                .position(|key| is_logged(key, &name))
                .map(|position| &function.values()[position])
        }
        _ => None,
    }
}

/// The first arms only save the time of the general comparison.
fn is_logged(value: &Value, json: &Json) -> bool {
    match (value, json) {
        (Value::Int(number), Json::Number(logged)) => logged.as_i64() == Some(*number),
        (Value::Model(name) | Value::String(name), Json::String(logged)) if name.text() == logged => true,
        _ => is_logged_as(&value.shown(), json),
    }
}
