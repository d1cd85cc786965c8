//! Compares a configuration with the modules that it configures.

use crate::config::Setting;
use crate::error::Result;
use crate::scope::{Meaning, Sources};
use crate::value;
use tla_checker::ast::Value;

/// The standard operators that a configuration may replace, in order to make their sets finite.
const REPLACEABLE: [&str; 3] = ["Nat", "Int", "Seq"];

/// Fails unless each constant has a value, and each line has an effect or names a definition.
pub(crate) fn check(sources: &Sources) -> Result<()> {
    let Sources { modules, config } = sources;
    let extended = Vec::from_iter(modules.extended().into_iter().map(|name| &modules.by_name[name]));
    let constants = Vec::from_iter(extended.iter().flat_map(|units| &units.constants));

    let mut unconfigured = sources.clone();
    unconfigured.config.settings.clear();
    let is_unknown = |name: &str| matches!(unconfigured.resolve(name, &sources.root()), Meaning::Standard(_));

    for (name, setting) in &config.settings {
        let is_defined = extended
            .iter()
            .any(|units| units.definitions.get(name).is_some_and(|unit| !units.is_local(unit)));
        let is_model_value =
            matches!(setting, Setting::Value(Value::Model(own)) if **own == **name && is_unknown(name));
        if !(constants.contains(&name)
            || is_defined
            || is_model_value
            || REPLACEABLE.contains(&name.as_str()))
        {
            let root = &modules.root;
            return Err(config.error(&format!(
                "{name} is no constant or definition of {root} or a module that it extends"
            )));
        }
        if let Setting::Definition(other) = setting
            && let Some(Setting::Definition(_)) = config.settings.get(&**other)
        {
            return Err(config
                .error(&format!("`{name} <- {other}` is not supported, because {other} is replaced too")));
        }
    }
    if let Some(missing) = constants.iter().find(|name| !config.settings.contains_key(**name)) {
        return Err(config.error(&format!("the constant {missing} has no value")));
    }

    // A misspelt keyword after PROPERTY would turn the names that follow it into properties.
    let replacements = config.lines.substitutions.iter().map(|(_, other)| other);
    for name in config.lines.properties.iter().chain(replacements) {
        if is_unknown(name) && !config.settings.contains_key(&**name) && !REPLACEABLE.contains(&&**name) {
            return Err(config.error(&format!("{name} is not defined")));
        }
    }
    Ok(())
}

/// The constants in one line, such as `Client = {c1, c2}, Max = 3`.
pub(crate) fn describe(sources: &Sources) -> String {
    let mut parts = Vec::new();
    for (name, setting) in &sources.config.settings {
        parts.push(match (setting, sources.resolve(name, &sources.root())) {
            (Setting::Value(value), _) => format!("{name} = {}", value::text(value)),
            (_, Meaning::Definition(definition, _)) => format!("{name} <- {}", definition.excerpt()),
            (Setting::Definition(other), _) => format!("{name} <- {other}"),
        });
    }
    if parts.is_empty() { "no constants".to_owned() } else { parts.join(", ") }
}
