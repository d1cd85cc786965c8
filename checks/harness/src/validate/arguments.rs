//! The arguments of an action, by the names under which an event may log them.

use super::line::root;
use super::value::{as_record, as_variant, layers};
use serde_json::Value;

#[derive(Default)]
pub(super) struct Arguments<'v> {
    /// Unnamed arguments are `arg0`, `arg1` and so on.
    own: Vec<(String, &'v Value)>,
    /// The fields of the structs among the unnamed arguments, each with the index of its argument.
    nested: Vec<(&'v str, &'v Value, usize)>,
}

impl<'v> Arguments<'v> {
    pub(super) fn of(action: &'v Value) -> Self {
        let contents = as_variant(action).map_or(action, |(_, contents)| contents);
        let mut arguments = Arguments::default();
        if let Some(fields) = as_record(contents) {
            arguments.own.extend(fields.map(|(name, value)| (name.clone(), value)));
            return arguments;
        }

        let items = contents["#tup"].as_array().map_or(std::slice::from_ref(contents), Vec::as_slice);
        for (index, item) in items.iter().enumerate() {
            arguments.own.push((format!("arg{index}"), item));
            for (name, value) in layers(item).filter_map(as_record).flatten() {
                arguments.nested.push((name, value, index));
            }
        }
        arguments
    }

    pub(super) fn get(&self, name: &str) -> Option<&'v Value> {
        match self.own.iter().find(|(own, _)| own == name) {
            Some((_, value)) => Some(value),
            None => self.only_nested(name).map(|(value, _)| value),
        }
    }

    /// A name that two arguments share stands for neither.
    fn only_nested(&self, name: &str) -> Option<(&'v Value, usize)> {
        let mut found = self.nested.iter().filter(|(nested, ..)| *nested == name);
        let &(_, value, index) = found.next()?;
        found.next().is_none().then_some((value, index))
    }

    /// The paths of the arguments, and of the parts of them, that the `logged` fields leave open.
    pub(super) fn missing<'p>(&self, logged: impl Iterator<Item = (&'p str, &'p Value)>) -> Vec<String> {
        let mut paths = Vec::new();
        for (path, value) in logged {
            let argument = self.only_nested(root(path)).map(|(_, index)| self.own[index].0.as_str());
            push_leaves(argument.into_iter().chain(path.split('.')).collect(), value, &mut paths);
        }

        let paths: Vec<&[&str]> = paths.iter().map(Vec::as_slice).collect();
        let mut missing = Vec::new();
        for (name, value) in &self.own {
            push_missing(name.clone(), value, &below(&paths, name), &mut missing);
        }
        missing
    }
}

/// Adds the path of each value within nested objects.
fn push_leaves<'p>(path: Vec<&'p str>, value: &'p Value, paths: &mut Vec<Vec<&'p str>>) {
    match value.as_object().filter(|fields| !fields.is_empty()) {
        None => paths.push(path),
        Some(fields) => {
            for (name, part) in fields {
                push_leaves([&path[..], &[name.as_str()]].concat(), part, paths);
            }
        }
    }
}

/// The rest of each path that begins with `name`.
fn below<'p>(paths: &[&'p [&'p str]], name: &str) -> Vec<&'p [&'p str]> {
    paths.iter().filter(|path| path.first() == Some(&name)).map(|path| &path[1..]).collect()
}

/// Adds the parts of `value` that none of the `logged` paths within it reaches.
fn push_missing(path: String, value: &Value, logged: &[&[&str]], missing: &mut Vec<String>) {
    if logged.is_empty() {
        return missing.push(path);
    }
    if logged.iter().any(|path| path.is_empty()) {
        return;
    }

    if let Some((tag, contents)) = as_variant(value) {
        push_missing(path, contents, &[logged, &below(logged, tag)].concat(), missing);
    } else if let Some(fields) = as_record(value) {
        for (name, part) in fields {
            push_missing(format!("{path}.{name}"), part, &below(logged, name), missing);
        }
    } else if let Some(items) = value["#tup"].as_array() {
        for (index, item) in items.iter().enumerate() {
            push_missing(format!("{path}.{index}"), item, &below(logged, &index.to_string()), missing);
        }
    }
}
