//! TLC's configuration file, with the overrides of a test.

use crate::error::{Error, Result};
use crate::{module, syntax, value};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use tla_checker::ast::Value;
use tla_checker::config::{TlcConfig, parse_cfg, parse_constant_value};

/// The keywords of which the evaluator's reader would keep only the last.
const SINGLE: [&str; 6] = ["INIT", "NEXT", "SPECIFICATION", "SYMMETRY", "VIEW", "CHECK_DEADLOCK"];

/// What replaces a constant or a definition.
#[derive(Clone)]
pub(crate) enum Setting {
    /// `Name = value`
    Value(Value),
    /// `Name <- Definition`
    Definition(Arc<str>),
}

#[derive(Clone)]
pub(crate) struct Config {
    path: String,
    pub lines: Arc<TlcConfig>,
    pub settings: BTreeMap<String, Setting>,
}

impl Config {
    pub(crate) fn read(path: &Path) -> Result<Config> {
        let text = syntax::without_comments(&module::read(path)?);
        let path = path.display().to_string();
        let lines = Arc::new(parse_cfg(&text).map_err(|cause| Error(format!("{path}: {cause}")))?);
        let mut config = Config { path, lines: Arc::clone(&lines), settings: BTreeMap::new() };
        config.reject_misread(&text)?;

        let values = lines.constants.iter().map(|(name, value)| (name, Setting::Value(value.clone())));
        let replaced = lines.substitutions.iter().map(|(name, by)| (name, Setting::Definition(by.clone())));
        for (name, setting) in values.chain(replaced) {
            if config.settings.insert(name.to_string(), setting).is_some() {
                return Err(config.error(&format!("{name} is set twice")));
            }
        }
        Ok(config)
    }

    pub(crate) fn set(&mut self, name: &str, text: &str) -> Result<()> {
        let value = parse_constant_value(text).filter(|_| !text.contains('\\')).ok_or_else(|| {
            Error(format!("{name} expects a value such as `3`, `\"text\"` or `{{a, b}}`, got `{text}`"))
        })?;
        self.settings.insert(name.to_owned(), Setting::Value(value));
        Ok(())
    }

    pub(crate) fn error(&self, cause: &str) -> Error {
        Error(format!("{}: {cause}", self.path))
    }

    pub(crate) fn model_values(&self) -> BTreeSet<Value> {
        let mut found = BTreeSet::new();
        for setting in self.settings.values() {
            if let Setting::Value(value) = setting {
                value::add_model_values(value, &mut found);
            }
        }
        found
    }

    /// The lines by which TLC merges states.
    pub(crate) fn reductions(&self) -> Vec<String> {
        let symmetry = self.lines.symmetry.iter().map(|name| format!("SYMMETRY {name}"));
        symmetry.chain(self.lines.view.iter().map(|name| format!("VIEW {name}"))).collect()
    }

    /// Fails on text that the evaluator's reader accepts, but does not read as TLC does.
    fn reject_misread(&self, text: &str) -> Result<()> {
        if text.contains('\\') {
            return Err(self.error("an escape in a string is not supported: use `<-` and a definition"));
        }
        if self.lines.symbolic_integers.is_some() {
            return Err(self.error("SYMBOLIC_INTEGERS is no keyword of TLC"));
        }

        let unquoted = Vec::from_iter(text.split('"').step_by(2)).join(" ");
        for keyword in SINGLE {
            if unquoted.split_whitespace().filter(|word| *word == keyword).count() > 1 {
                return Err(self.error(&format!("{keyword} occurs twice")));
            }
        }

        // The reader gives a name without a value its own text. A misspelt keyword would pass as such a name.
        for (name, value) in &self.lines.constants {
            if *value == Value::Str(name.clone()) && !text.contains(&format!("\"{name}\"")) {
                return Err(self.error(&format!("expected `=` or `<-` after {name}")));
            }
        }
        Ok(())
    }
}
