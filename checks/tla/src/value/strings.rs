//! [`Strings`]: the order of the strings and model values of one specification.

use super::kinds::Value;
use super::name::Name;
use std::collections::HashMap;
use std::sync::Arc;

/// The words of the modules are ranked from here on, so that their ranks do not change with the constants.
const FIRST_MODULE_RANK: u32 = 1 << 24;

/// TLC orders strings by when it has first read them, be it as a string, a field or any other identifier.
pub(crate) struct Strings(HashMap<&'static str, Name>);

impl Strings {
    /// Both lists are in the order in which TLC reads them.
    pub(crate) fn new(configuration: &[&str], modules: &[&str]) -> Strings {
        let mut names = HashMap::new();
        for (rank, word) in (0..).zip(configuration).chain((FIRST_MODULE_RANK..).zip(modules)) {
            if !names.contains_key(word) {
                let name = Name::new(word, rank);
                names.insert(name.text(), name);
            }
        }
        Strings(names)
    }

    pub(crate) fn string(&self, text: &str) -> Value {
        match self.0.get(text) {
            Some(name) => Value::String(*name),
            None => Value::Computed(Arc::new(text.to_owned())),
        }
    }

    /// The model value with this name, which must be a word of the configuration.
    pub(crate) fn model_value(&self, name: &str) -> Value {
        Value::Model(self.0[name])
    }
}
