//! Compares a configuration with the modules that it configures.

use crate::compile::{Meaning, Resolver};
use crate::error::Result;
use crate::expr::Primitive;
use crate::source::{Config, Literal, Replacement, Setting, Sources};
use std::collections::BTreeSet;

/// Standard operators that are no primitives, and that a configuration may replace.
const REPLACEABLE: [&str; 6] = ["Nat", "Int", "JavaTime", "RandomElement", "TLCGet", "TLCSet"];

/// Fails unless each constant has a value, and each replacement exists. Returns the sources without the values for
/// names that do not exist, and those names. TLC only warns of them.
pub(super) fn checked(sources: &Sources) -> Result<(Sources, Vec<String>)> {
    let Sources { modules, config } = sources;
    let mut unconfigured = sources.clone();
    unconfigured.config.settings.clear();
    let unconfigured = Resolver::new(unconfigured);

    let constants = modules.extended().into_iter().flat_map(|name| &modules.by_name[name].constants);
    let constants = BTreeSet::from_iter(constants.map(|constant| constant.name()));
    let exists = |module: &str, name: &str| match unconfigured.meaning_in(module, name) {
        Meaning::Standard(_) => {
            constants.contains(name) || REPLACEABLE.contains(&name) || Primitive::named(name).is_some()
        }
        meaning => !matches!(meaning, Meaning::Variable(_)),
    };

    let mut used = sources.clone();
    let mut unused = Vec::new();
    for setting in &config.settings {
        let module = setting.module.as_ref().unwrap_or(&modules.root);
        if !modules.by_name.contains_key(module) {
            return Err(config.error(&format!("{module} is no module of this specification")));
        }
        if exists(module, &setting.name) || declares_model_value(setting) {
            continue;
        }
        if setting.is_from_test || matches!(setting.replacement, Replacement::Definition(_)) {
            let name = &setting.name;
            return Err(config.error(&format!(
                "{name} is no constant or definition of {module} or a module that it extends"
            )));
        }
        unused.push(setting.name.clone());
        used.config.settings.retain(|other| other != setting);
    }

    check_replacements(config, |name| exists(&modules.root, name))?;
    if let Some(missing) = constants.iter().find(|name| config.setting(name).is_none()) {
        return Err(config.error(&format!("the constant {missing} has no value")));
    }
    Ok((used, unused))
}

fn declares_model_value(setting: &Setting) -> bool {
    matches!(&setting.replacement, Replacement::Value(Literal::Model(name)) if *name == setting.name)
}

fn is_replaced(config: &Config, name: &str) -> bool {
    let is_replacement = |setting: &Setting| matches!(setting.replacement, Replacement::Definition(_));
    config.settings.iter().any(|setting| setting.name == name && is_replacement(setting))
}

fn check_replacements(config: &Config, exists: impl Fn(&str) -> bool) -> Result<()> {
    // A misspelt keyword after PROPERTY would turn the names that follow it into properties.
    let mut names =
        Vec::from_iter(config.properties.iter().chain(&config.alias).filter(|name| !name.contains('!')));
    for Setting { name, replacement, .. } in &config.settings {
        let Replacement::Definition(other) = replacement else { continue };
        if is_replaced(config, other) {
            return Err(config
                .error(&format!("`{name} <- {other}` is not supported, because {other} is replaced too")));
        }
        names.push(other);
    }
    match names.into_iter().find(|name| !exists(name) && config.setting(name).is_none()) {
        Some(name) => Err(config.error(&format!("{name} is not defined"))),
        None => Ok(()),
    }
}

/// The constants in one line, such as `Client = {c1, c2}, Max = 3`.
pub(crate) fn describe(resolver: &Resolver) -> String {
    let Sources { modules, config } = &resolver.sources;
    let mut settings = Vec::from_iter(&config.settings);
    settings.sort_by_key(|setting| &setting.name);

    let mut parts = Vec::new();
    for setting in settings {
        let name = &setting.name;
        parts.push(match &setting.replacement {
            Replacement::Value(literal) => format!("{name} = {}", resolver.value_of(literal).shown()),
            // The configuration may not have been checked yet, and its replacements may form a cycle.
            Replacement::Definition(other) if is_replaced(config, other) => format!("{name} <- {other}"),
            Replacement::Definition(other) => match resolver.meaning_in(&modules.root, other) {
                Meaning::Definition(definition, _) => format!("{name} <- {}", definition.excerpt()),
                _ => format!("{name} <- {other}"),
            },
        });
    }
    if parts.is_empty() { "no constants".to_owned() } else { parts.join(", ") }
}
