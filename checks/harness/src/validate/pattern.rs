//! What an event says about a step, and how an action or a state differs from that.

use super::arguments::Arguments;
use super::line::{is_metadata, root, shortened};
use super::value::{as_variant, matches, member, parsed};
use crate::trace::{changes, show};
use quorate_spec::Kind;
use quorate_spec::words::list;
use serde_json::{Map, Value};
use std::fmt;

/// A field that the event lacks may have any value.
#[derive(Default)]
pub(super) struct Pattern {
    /// Whether a reader finds steps for the event. The other fields are empty then.
    is_for_reader: bool,
    /// `None` if the event is not a step.
    pub(super) name: Option<Name>,
    /// The whole action, if the event has it as one value.
    whole: Option<Value>,
    /// The logged values, by their dotted paths in the action.
    fields: Vec<(String, Value)>,
    /// Those of the state after the step. Their paths begin with `state`.
    state: Vec<(String, Value)>,
}

/// How an event names its action.
pub(super) enum Name {
    Kind(Kind),
    /// The name with which the action's `Debug` text begins; empty if there is none.
    Variant(String),
}

impl Name {
    /// A kind, or a variant that differs from a kind only in its style.
    fn new(name: &str, kinds: &[Kind]) -> Result<Name, String> {
        match kind_named(name, kinds) {
            Err(_) if kinds.iter().any(|kind| is_restyled(name, *kind)) => Ok(Name::Variant(name.to_owned())),
            kind => kind.map(Name::Kind),
        }
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Name::Kind(kind) => kind.fmt(f),
            Name::Variant(name) if name.is_empty() => f.write_str("such action"),
            Name::Variant(name) => name.fmt(f),
        }
    }
}

/// Whether `name` is a kind in the style of a variant, as `TimeOut` is `time-out`.
pub(super) fn is_restyled(name: &str, kind: Kind) -> bool {
    name.starts_with(char::is_uppercase) && kind.0.replace(['-', '_', ' '], "").eq_ignore_ascii_case(name)
}

pub(super) fn variant_name(action: &Value) -> &str {
    as_variant(action).map_or("", |(tag, _)| tag)
}

/// The kind of action with this name.
fn kind_named(name: &str, kinds: &[Kind]) -> Result<Kind, String> {
    let kind = kinds.iter().copied().find(|kind| kind.0 == name);
    kind.ok_or_else(|| format!("the model has no action {:?}; it has {}", shortened(name, 60), list(kinds)))
}

pub(super) fn unlogged_kinds(names: &[String], kinds: &[Kind]) -> Result<Vec<Kind>, String> {
    let named: Result<_, _> = names.iter().map(|name| kind_named(name, kinds)).collect();
    named.map_err(|cause| format!("unlogged: {cause}"))
}

impl Pattern {
    pub(super) fn of_reader(is_step: bool) -> Pattern {
        Pattern { is_for_reader: is_step, ..Pattern::default() }
    }

    pub(super) fn new(mut event: Map<String, Value>, kinds: &[Kind]) -> Result<Pattern, String> {
        let mut pattern = Pattern::default();
        match event.remove("action") {
            Some(Value::String(text)) => pattern.read_text(text, kinds)?,
            Some(Value::Object(variant)) => pattern.read_variant(variant, kinds)?,
            _ => {}
        }

        // A field that is known to be the action's hides a plain one of the same name.
        for (path, value) in &event {
            if let Some(path) = path.strip_prefix("action.") {
                pattern.fields.push((path.to_owned(), value.clone()));
            }
        }
        for (path, value) in event {
            let is_hidden = pattern.has_field(&path) || (pattern.whole.is_some() && is_metadata(&path));
            match root(&path) {
                "state" => pattern.state.push((path, value)),
                name if name == "action" || is_hidden => {}
                _ => pattern.fields.push((path, value)),
            }
        }
        Ok(pattern)
    }

    /// Reads an `action` that is a name, or the `Debug` text of an action.
    fn read_text(&mut self, text: String, kinds: &[Kind]) -> Result<(), String> {
        if let Some(kind) = kinds.iter().find(|kind| kind.0 == text) {
            self.name = Some(Name::Kind(*kind));
            return Ok(());
        }

        self.name = Some(match parsed(&text) {
            Value::String(name) => Name::new(&name, kinds)?,
            action if variant_name(&action) == text => Name::new(&text, kinds)?,
            action => {
                self.whole = Some(text.into());
                Name::Variant(variant_name(&action).to_owned())
            }
        });
        Ok(())
    }

    /// Reads an `action` that is an object with one entry, as serde writes a variant.
    fn read_variant(&mut self, variant: Map<String, Value>, kinds: &[Kind]) -> Result<(), String> {
        for (name, contents) in variant {
            self.name = Some(Name::new(&name, kinds)?);
            match contents {
                Value::Object(fields) => self.fields.extend(fields),
                other => self.whole = Some(Map::from_iter([(name, other)]).into()),
            }
        }
        Ok(())
    }

    fn has_field(&self, wanted: &str) -> bool {
        self.fields.iter().any(|(path, _)| path == wanted)
    }

    /// Whether the event only sends or receives.
    pub(super) fn is_link(&self) -> bool {
        self.name.is_none() && self.state.is_empty() && !self.is_for_reader
    }

    /// Whether a path that begins with `state` means the action's own field of that name.
    fn is_argument(&self, path: &str, arguments: &Arguments<'_>) -> bool {
        path == "state" && self.whole.is_none() && !self.has_field(path) && arguments.get(path).is_some()
    }

    /// The logged fields, except those of the model's state.
    fn logged<'p>(&'p self, arguments: &Arguments<'_>) -> impl Iterator<Item = (&'p str, &'p Value)> {
        let clashing = self.state.iter().filter(|(path, _)| self.is_argument(path, arguments));
        self.fields.iter().chain(clashing).map(|(path, value)| (path.as_str(), value))
    }

    /// The logged fields that an action with these arguments does not have.
    pub(super) fn uncompared(&self, arguments: &Arguments<'_>) -> impl Iterator<Item = &str> {
        let paths = self.fields.iter().map(|(path, _)| path.as_str());
        paths.filter(|path| arguments.get(root(path)).is_none() && !is_metadata(path))
    }

    /// The arguments that the event leaves open.
    pub(super) fn missing(&self, arguments: &Arguments<'_>) -> Vec<String> {
        if self.whole.is_some() { Vec::new() } else { arguments.missing(self.logged(arguments)) }
    }

    pub(super) fn action_differences(&self, action: &Value) -> Vec<Difference<'_>> {
        let arguments = Arguments::of(action);
        let mut differences = Vec::new();
        if let Some(whole) = &self.whole {
            differences.extend(difference("action", whole, action));
        }
        for (path, logged) in self.logged(&arguments) {
            differences
                .extend(arguments.get(root(path)).and_then(|argument| difference(path, logged, argument)));
        }
        differences
    }

    /// The differences from the state after `action`. The state is converted only if the event observes it.
    pub(super) fn state_differences(
        &self,
        action: Option<&Value>,
        state: &dyn Fn() -> Value,
    ) -> Vec<Difference<'_>> {
        if self.state.is_empty() {
            return Vec::new();
        }

        let arguments = action.map(Arguments::of).unwrap_or_default();
        let state = state();
        let observed = self.state.iter().filter(|(path, _)| !self.is_argument(path, &arguments));
        observed.filter_map(|(path, logged)| difference(path, logged, &state)).collect()
    }
}

/// A field in which the event and the model disagree.
pub(super) struct Difference<'p> {
    path: &'p str,
    logged: &'p Value,
    modelled: Option<Value>,
}

impl Difference<'_> {
    /// The number of fields that differ. The `Debug` text of a whole action has several.
    pub(super) fn size(&self) -> usize {
        match (self.path, self.logged, &self.modelled) {
            ("action", Value::String(text), Some(action)) => changes(&parsed(text), action).len().max(1),
            _ => 1,
        }
    }
}

impl fmt::Display for Difference<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let logged = shortened(&self.logged.to_string(), 120);
        let modelled =
            self.modelled.as_ref().map_or("absent".to_owned(), |value| shortened(&show(value), 120));
        write!(f, "`{}` is {logged} in the event, but {modelled} in the model", self.path)
    }
}

/// Equal for differences in the same field, with the same value in the model.
impl std::hash::Hash for Difference<'_> {
    fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
        (self.path, &self.modelled).hash(state);
    }
}

/// Compares a logged field with the part of `whole` that its path names. `whole` is the value of the path's root.
fn difference<'p>(path: &'p str, logged: &'p Value, whole: &Value) -> Option<Difference<'p>> {
    let modelled = path.split('.').skip(1).try_fold(whole, member);
    if modelled.is_some_and(|modelled| matches(logged, modelled)) {
        return None;
    }
    Some(Difference { path, logged, modelled: modelled.cloned() })
}
