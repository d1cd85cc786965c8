//! The operators that read something other than the variables: files, the environment, and figures of the search.
//!
//! None of them writes a file or runs a command.

use super::context::{Context, Variables};
use super::fault::{Fault, Outcome};
use super::frame::Frame;
use crate::expr::{Primitive, Ref};
use crate::intern::lock;
use crate::source;
use crate::value::Value;
use serde_json::Value as Json;
use std::path::Path;

impl Context<'_> {
    #[inline(never)]
    pub(super) fn outside(
        &self,
        primitive: Primitive,
        arguments: &[Ref],
        frame: &Frame<'_>,
    ) -> Outcome<Value> {
        let text = || {
            let argument = self.value(&arguments[0], frame)?;
            argument.as_str().map(str::to_owned).ok_or_else(|| Fault::expected("a string", &argument))
        };
        match primitive {
            Primitive::Level => self.level(),
            Primitive::Statistic => self.statistic(&text()?),
            Primitive::Environment => Ok(self.environment()),
            Primitive::ReadJson => self.read_json(&text()?),
            Primitive::ReadJsonLines => self.read_json_lines(&text()?),
            _ => unreachable!("expected an operator that reads from outside"),
        }
    }

    /// A search keeps the level behind the variables of a state. As in TLC, the initial predicate has the level 0.
    fn level(&self) -> Outcome<Value> {
        self.note_unstable_read();
        let level = match self.current {
            Variables::Whole(values) => values.get(self.evaluator.variables.len()).cloned(),
            _ if self.is_primed => return Err(Fault::new("is primed before the step is complete")),
            _ => Some(Value::Int(0)),
        };
        level.ok_or_else(|| Fault::new("has a value only in a search, and not beside code or a log"))
    }

    fn statistic(&self, name: &str) -> Outcome<Value> {
        let Some(all) = lock(&self.evaluator.statistics).clone() else {
            return Err(Fault::new("has a value only in a POSTCONDITION: it depends on more than the state"));
        };
        Ok(all.get(&self.evaluator.strings.string(name)).unwrap_or(&all).clone())
    }

    fn environment(&self) -> Value {
        let string = |text: std::ffi::OsString| self.evaluator.strings.string(&text.to_string_lossy());
        Value::function_of_pairs(
            std::env::vars_os().map(|(name, text)| (string(name), string(text))).collect(),
        )
    }

    fn read_json(&self, path: &str) -> Outcome<Value> {
        self.parse_json(&self.read_file(path)?, path)
    }

    fn read_json_lines(&self, path: &str) -> Outcome<Value> {
        let mut items = Vec::new();
        for (number, line) in (1..).zip(self.read_file(path)?.lines()) {
            if !line.trim().is_empty() {
                items.push(self.parse_json(line, &format!("{path}:{number}"))?);
            }
        }
        Ok(Value::sequence(items))
    }

    /// TLC looks only in the working directory. A test runs in that of its package, so this also looks beside the module.
    fn read_file(&self, path: &str) -> Outcome<String> {
        let beside = self.evaluator.folder.join(path);
        let path = Path::new(path);
        let found = if !path.exists() && beside.exists() { &beside } else { path };

        let text = source::read(found).map_err(|error| Fault::new(format!("fails: {error}")))?;
        source::require_text(found.display(), &text)
            .map_err(|_| Fault::new(format!("fails: expected text in UTF-8 in {}", found.display())))?;
        Ok(text)
    }

    fn parse_json(&self, text: &str, place: &str) -> Outcome<Value> {
        let json: Json = serde_json::from_str(text)
            .map_err(|error| Fault::new(format!("fails: expected JSON in {place}: {error}")))?;
        Value::of_json(&json, &self.evaluator.strings)
            .map_err(|part| Fault::new(format!("fails: {place} has {part}, for which TLA+ has no value")))
    }
}
