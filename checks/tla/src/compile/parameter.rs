//! Finds the variables of an instance that `ENABLED` has to treat as variables of their own.

use super::resolve::Resolver;
use super::scope::{Instance, Meaning};
use crate::intern::lock;

impl Resolver {
    /// The meaning of the variable `name` of an instance, for which `substitute` stands.
    ///
    /// A plain variable can stand in for it even under `ENABLED`, unless it does so for an earlier one already.
    pub(super) fn instance_variable(&self, name: &str, substitute: Meaning, instance: &Instance) -> Meaning {
        let modules = &self.sources.modules;
        let extended = modules.extended_by(instance.statement.children[0].text());
        let variables = extended.into_iter().flat_map(|module| &modules.by_name[module].variables);
        let mut earlier = variables.take_while(|other| *other != name);
        let is_shared = earlier.any(|other| instance.text_for(other) == instance.text_for(name));
        if !is_shared && matches!(substitute, Meaning::Variable(_) | Meaning::Parameter { .. }) {
            return substitute;
        }

        let mut indices = lock(&self.parameters);
        let next = self.variables.len() + indices.len();
        let index = *indices.entry((instance.statement.address(), name.to_owned())).or_insert(next);
        Meaning::Parameter {
            substitute: Box::new(substitute),
            level: instance.scope.instance_level() + 1,
            index,
        }
    }
}

impl Instance {
    /// What the statement substitutes for `name`, as it is written.
    fn text_for<'a>(&'a self, name: &'a str) -> &'a str {
        let substitution = self.statement.children[1..].iter().find(|own| own.children[0].text() == name);
        substitution.map_or(name, |own| own.body().text())
    }
}
