//! Resolves names: through binders and `LET`, extended modules, instances, and the configuration.

use super::scope::{Instance, Level, Meaning, Names, Scope, Table};
use crate::library;
use crate::source::{Literal, Node, Replacement, Setting, Sources, Units};
use crate::value::{Set, Strings, Value};
use std::collections::{BTreeSet, HashMap};
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex};

/// The names of a specification, and the definitions that have been compiled so far.
pub(crate) struct Resolver {
    pub sources: Sources,
    pub strings: Arc<Strings>,
    pub variables: Vec<String>,
    /// Whether a formula with `TLCGet("level")` has been compiled.
    pub reads_level: AtomicBool,
    table: Arc<Table>,
    /// The fields of all records, so that records of one form share them. Whoever compiles holds this lock, since no
    /// other thread may see an unfinished definition.
    pub(super) fields: Mutex<BTreeSet<Value>>,
    /// The index of each [`Parameter`](crate::expr::Parameter), by the address of its `INSTANCE` and its name.
    pub(super) parameters: Mutex<HashMap<(usize, String), usize>>,
}

/// Which names of a module are visible.
#[derive(Clone, Copy, PartialEq)]
enum View {
    Inside,
    Extended,
    Instantiated,
}

impl Resolver {
    pub(crate) fn new(sources: Sources) -> Resolver {
        let Sources { modules, config } = &sources;
        let configured = config.names().into_iter().filter_map(|name| match name {
            Literal::String(text) | Literal::Model(text) => Some(text.as_str()),
            _ => None,
        });
        let words = Vec::from_iter(modules.words.iter().map(String::as_str));
        let strings = Arc::new(Strings::new(&Vec::from_iter(configured), &words));

        let variables = modules.extended().into_iter().flat_map(|name| &modules.by_name[name].variables);
        let variables = variables.cloned().collect();
        Resolver {
            sources,
            strings,
            variables,
            reads_level: AtomicBool::new(false),
            table: Arc::default(),
            fields: Mutex::default(),
            parameters: Mutex::default(),
        }
    }

    /// The scope of the root, or of a module that it extends.
    pub(super) fn module(&self, name: &str) -> Scope {
        let names = Names::Module(Arc::clone(&self.sources.modules.by_name[name]), None);
        Arc::new(Level { depth: 0, names, table: Arc::clone(&self.table) })
    }

    /// The module of an `INSTANCE` statement that stands in `scope`.
    pub(super) fn instantiate(&self, statement: &Node, scope: &Scope, prefix: &str) -> Scope {
        let prefix = format!("{}{prefix}", scope.prefix());
        let instance = Instance { statement: statement.clone(), scope: Arc::clone(scope), prefix };
        let units = Arc::clone(&self.sources.modules.by_name[statement.children[0].text()]);
        let table = scope.table.of_instance(statement);
        Arc::new(Level { depth: scope.depth, names: Names::Module(units, Some(instance)), table })
    }

    /// The meaning of a name in the root, or in another module as if it were the root.
    pub(crate) fn meaning_in(&self, module: &str, name: &str) -> Meaning {
        self.resolve(name, &self.module(module))
    }

    pub(super) fn resolve(&self, name: &str, scope: &Scope) -> Meaning {
        match &scope.names {
            Names::Bound(names, outer) => match names.iter().find(|(bound, _)| bound == name) {
                Some((_, meaning)) => meaning.clone(),
                None => self.resolve(name, outer),
            },
            Names::Let(units, outer) => match units.definitions.get(name) {
                Some(definition) => Meaning::Definition(definition.clone(), Arc::clone(scope)),
                None => self.resolve(name, outer),
            },
            Names::Module(units, _) => {
                self.in_module(name, scope, View::Inside).unwrap_or_else(|| self.standard(name, units))
            }
        }
    }

    /// The meaning of `Instance!name`.
    pub(super) fn exported(&self, name: &str, instance: &Scope) -> Meaning {
        self.in_module(name, instance, View::Instantiated).unwrap_or_else(|| self.unconfigured_standard(name))
    }

    /// As in TLC, a standard operator that is replaced for one module is replaced in all. The built-in modules stand
    /// for Java, which sees no replacement. A `LOCAL INSTANCE` makes a copy, which only `[Module]` can replace.
    fn standard(&self, name: &str, user: &Units) -> Meaning {
        match self.sources.config.settings.iter().find(|setting| setting.name == name) {
            Some(setting) if setting.module.is_none() && self.has_local_copy(user, name) => {
                self.unconfigured_standard(name)
            }
            Some(setting) if !user.is_built_in => self.replacement(setting),
            _ => self.unconfigured_standard(name),
        }
    }

    /// Whether a module other than the root has a standard set only through a `LOCAL INSTANCE`.
    fn has_local_copy(&self, user: &Units, name: &str) -> bool {
        let Sources { modules, .. } = &self.sources;
        let mut instantiated =
            user.instances.iter().map(|statement| &modules.by_name[statement.children[0].text()]);
        user.name != modules.root
            && !self.passes_on(user, name)
            && instantiated.any(|units| self.passes_on(units, name))
    }

    fn passes_on(&self, units: &Units, name: &str) -> bool {
        if units.is_built_in {
            return library::provides(&units.name, name);
        }
        let instances = units.instances.iter().filter(|statement| !units.is_local(statement));
        let instantiated = instances.map(|statement| statement.children[0].text());
        let mut imported = units.extends.iter().map(String::as_str).chain(instantiated);
        imported.any(|other| self.passes_on(&self.sources.modules.by_name[other], name))
    }

    fn unconfigured_standard(&self, name: &str) -> Meaning {
        self.built_in(library::STANDARD, name).unwrap_or_else(|| Meaning::Standard(name.to_owned()))
    }

    fn built_in(&self, module: &str, name: &str) -> Option<Meaning> {
        let definition = self.sources.modules.by_name[module].definitions.get(name)?;
        Some(Meaning::Definition(definition.clone(), self.module(module)))
    }

    fn in_module(&self, name: &str, scope: &Scope, view: View) -> Option<Meaning> {
        let Names::Module(units, instance) = &scope.names else { return None };
        let is_visible = |unit: &&Node| view == View::Inside || !units.is_local(unit);

        if let Some(definition) = units.definitions.get(name).filter(is_visible) {
            return Some(self.defined(name, definition, scope, view));
        }
        if view != View::Instantiated && units.declares(name) {
            return match (instance, self.variables.iter().position(|variable| variable == name)) {
                (Some(instance), _) if units.variables.iter().any(|variable| variable == name) => {
                    Some(self.instance_variable(name, self.substituted(name, instance), instance))
                }
                (Some(instance), _) => Some(self.substituted(name, instance)),
                (None, Some(index)) => Some(Meaning::Variable(index)),
                (None, None) => self.configured(name),
            };
        }

        // A definition of the user hides one of a built-in module.
        let mut extended =
            Vec::from_iter(units.extends.iter().map(|other| &self.sources.modules.by_name[other]));
        extended.sort_by_key(|units| units.is_built_in);
        let inherited = extended.into_iter().find_map(|units| {
            let names = Names::Module(Arc::clone(units), instance.clone());
            let module = Arc::new(Level { depth: scope.depth, names, table: Arc::clone(&scope.table) });
            self.in_module(name, &module, if view == View::Inside { View::Extended } else { view })
        });

        inherited.or_else(|| {
            let mut modules =
                units.instances.iter().filter(is_visible).map(|each| self.instantiate(each, scope, ""));
            let meaning = modules.find_map(|module| self.in_module(name, &module, View::Instantiated))?;
            // The root has a definition of its own for each name of an unnamed instance, and TLC replaces only that.
            Some(
                self.configured(name).filter(|_| instance.is_none() && !units.is_built_in).unwrap_or(meaning),
            )
        })
    }

    /// The meaning of a definition of the module `scope`, which the configuration may replace.
    fn defined(&self, name: &str, definition: &Node, scope: &Scope, view: View) -> Meaning {
        let Sources { modules, config } = &self.sources;
        let Names::Module(units, _) = &scope.names else { unreachable!("expected the scope of a module") };
        let is_extended_by = |module: &str| modules.extended_by(module).contains(&units.name.as_str());

        let applies = |setting: &&Setting| match &setting.module {
            Some(module) => is_extended_by(module),
            // As in TLC, a replacement applies to the uses within an instance, but not to `Instance!Name` itself.
            None => {
                view != View::Instantiated && !units.is_local(definition) && is_extended_by(&modules.root)
            }
        };
        if let Some(setting) = config.settings.iter().filter(|setting| setting.name == name).find(applies) {
            return self.replacement(setting);
        }

        let twin = units.replaced.contains(name).then(|| self.built_in(&library::twin(&units.name), name));
        twin.flatten().unwrap_or_else(|| Meaning::Definition(definition.clone(), Arc::clone(scope)))
    }

    /// A parameter that `WITH` leaves out stands for the same name at the place of the statement.
    fn substituted(&self, name: &str, instance: &Instance) -> Meaning {
        let mut substitutions = instance.statement.children[1..].iter();
        let Some(substitution) = substitutions.find(|substitution| substitution.children[0].name() == name)
        else {
            return self.resolve(name, &instance.scope);
        };

        let substitute = substitution.body();
        match substitute.kind {
            "identifier_ref" | "prefix_op_symbol" | "infix_op_symbol" | "postfix_op_symbol" => {
                self.resolve(&substitute.name(), &instance.scope)
            }
            "lambda" => Meaning::Definition(substitute.clone(), Arc::clone(&instance.scope)),
            _ => Meaning::Substitute(substitute.clone(), Arc::clone(&instance.scope)),
        }
    }

    fn configured(&self, name: &str) -> Option<Meaning> {
        self.sources.config.setting(name).map(|setting| self.replacement(setting))
    }

    /// What a setting puts in the place of its name.
    fn replacement(&self, setting: &Setting) -> Meaning {
        match &setting.replacement {
            Replacement::Value(literal) => Meaning::Value(self.value_of(literal)),
            Replacement::Definition(other) => self.meaning_in(&self.sources.modules.root, other),
        }
    }

    pub(crate) fn value_of(&self, literal: &Literal) -> Value {
        let each = |parts: &[Literal]| Vec::from_iter(parts.iter().map(|part| self.value_of(part)));
        match literal {
            Literal::Bool(truth) => Value::Bool(*truth),
            Literal::Int(number) => Value::Int(*number),
            Literal::String(text) => self.strings.string(text),
            Literal::Model(name) => self.strings.model_value(name),
            Literal::Set(elements) => Value::Set(Set::new(each(elements))),
            Literal::Tuple(items) => Value::sequence(each(items)),
            Literal::Function(parts) => {
                let pairs =
                    parts.as_chunks().0.iter().map(|[key, value]| (self.value_of(key), self.value_of(value)));
                Value::function_of_pairs(pairs.collect())
            }
        }
    }

    /// The model value with this name, if the configuration has one.
    pub(crate) fn model_value(&self, name: &str) -> Option<Value> {
        let is_named = |literal: &&Literal| matches!(literal, Literal::Model(own) if own == name);
        self.sources.config.names().iter().any(is_named).then(|| self.strings.model_value(name))
    }
}
