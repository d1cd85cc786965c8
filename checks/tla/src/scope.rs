//! Resolves names: through binders and `LET`, extended modules, instances, and the configuration.

use crate::config::{Config, Setting};
use crate::module::{Modules, Units};
use crate::syntax::Node;
use std::sync::Arc;
use tla_checker::ast::Expr;

/// What a name stands for.
#[derive(Clone)]
pub(crate) enum Meaning {
    /// A constant or a bound variable, which a prime does not change.
    Rigid(Expr),
    Variable(Arc<str>),
    /// A name that the evaluator binds to the value of an expression, which can then no longer be primed.
    Evaluated {
        name: Arc<str>,
        is_primed: bool,
    },
    /// An argument or a substitution, with the scope in which it was written.
    Argument(Node, Scope),
    Definition(Node, Scope),
    /// No module defines the name. It may be that of a standard operator.
    Standard(String),
}

pub(crate) type Scope = Arc<Frame>;

pub(crate) enum Frame {
    Module(Arc<Units>, Option<Instance>),
    Let(Box<Units>, Scope),
    Bound(String, Meaning, Scope),
}

/// The `INSTANCE` statement through which a module is seen.
#[derive(Clone)]
pub(crate) struct Instance {
    statement: Node,
    scope: Scope,
    /// Such as `Left!`. It keeps the actions of two instances apart.
    prefix: String,
}

impl Frame {
    pub(crate) fn bind(self: &Scope, name: String, meaning: Meaning) -> Scope {
        Arc::new(Frame::Bound(name, meaning, Arc::clone(self)))
    }

    pub(crate) fn declares_recursive(&self, name: &str) -> bool {
        match self {
            Frame::Module(units, _) => units.recursive.contains(name),
            Frame::Let(units, _) => units.recursive.contains(name),
            Frame::Bound(..) => false,
        }
    }

    pub(crate) fn prefix(&self) -> &str {
        match self {
            Frame::Module(_, instance) => instance.as_ref().map_or("", |instance| &instance.prefix),
            Frame::Let(_, outer) | Frame::Bound(_, _, outer) => outer.prefix(),
        }
    }
}

/// Which names of a module are visible.
#[derive(Clone, Copy, PartialEq)]
enum View {
    Inside,
    Extended,
    Instantiated,
}

/// A specification with its configuration.
#[derive(Clone)]
pub(crate) struct Sources {
    pub modules: Arc<Modules>,
    pub config: Config,
}

impl Sources {
    pub(crate) fn root(&self) -> Scope {
        self.module(&self.modules.root, None)
    }

    pub(crate) fn module(&self, name: &str, instance: Option<Instance>) -> Scope {
        Arc::new(Frame::Module(Arc::clone(&self.modules.by_name[name]), instance))
    }

    /// The module of an `INSTANCE` statement that stands in `scope`.
    pub(crate) fn instantiate(&self, statement: &Node, scope: &Scope, prefix: &str) -> Scope {
        let prefix = format!("{}{prefix}", scope.prefix());
        let instance = Instance { statement: statement.clone(), scope: Arc::clone(scope), prefix };
        self.module(statement.children[0].text(), Some(instance))
    }

    pub(crate) fn resolve(&self, name: &str, scope: &Scope) -> Meaning {
        match &**scope {
            Frame::Bound(bound, meaning, _) if bound == name => meaning.clone(),
            Frame::Let(units, _) if units.definitions.contains_key(name) => {
                Meaning::Definition(units.definitions[name].clone(), Arc::clone(scope))
            }
            Frame::Bound(_, _, outer) | Frame::Let(_, outer) => self.resolve(name, outer),
            Frame::Module(..) => self
                .in_module(name, scope, View::Inside)
                .or_else(|| self.configured(name))
                .unwrap_or_else(|| Meaning::Standard(name.to_owned())),
        }
    }

    /// The meaning of `Instance!name`.
    pub(crate) fn exported(&self, name: &str, instance: &Scope) -> Meaning {
        self.in_module(name, instance, View::Instantiated)
            .unwrap_or_else(|| Meaning::Standard(name.to_owned()))
    }

    fn is_extended(&self, units: &Arc<Units>) -> bool {
        self.modules.extended().iter().any(|name| Arc::ptr_eq(&self.modules.by_name[*name], units))
    }

    fn in_module(&self, name: &str, scope: &Scope, view: View) -> Option<Meaning> {
        let Frame::Module(units, instance) = &**scope else { return None };
        let is_visible = |unit: &&Node| view == View::Inside || !units.is_local(unit);

        if let Some(definition) = units.definitions.get(name).filter(is_visible) {
            // As in TLC, a replacement applies to the uses within an instance, but not to `Instance!Name` itself.
            let is_configurable = view != View::Instantiated
                && !units.is_local(definition)
                && (instance.is_none() || self.is_extended(units));
            let configured = if is_configurable { self.configured(name) } else { None };
            return configured.or_else(|| Some(Meaning::Definition(definition.clone(), Arc::clone(scope))));
        }
        if view != View::Instantiated && units.declares(name) {
            return match instance {
                Some(instance) => Some(self.substituted(name, instance)),
                None if units.variables.iter().any(|known| known == name) => {
                    Some(Meaning::Variable(name.into()))
                }
                None => self.configured(name),
            };
        }

        let inherited = if view == View::Inside { View::Extended } else { view };
        let extended = units.extends.iter().map(|other| (self.module(other, instance.clone()), inherited));
        let statements = units.instances.iter().filter(is_visible);
        let instantiated =
            statements.map(|statement| (self.instantiate(statement, scope, ""), View::Instantiated));
        extended.chain(instantiated).find_map(|(module, view)| self.in_module(name, &module, view))
    }

    /// A parameter that `WITH` leaves out stands for the same name at the place of the statement.
    fn substituted(&self, name: &str, instance: &Instance) -> Meaning {
        let mut substitutions = instance.statement.children[1..].iter();
        match substitutions.find(|substitution| substitution.children[0].name() == name) {
            Some(substitution) => Meaning::Argument(substitution.body().clone(), Arc::clone(&instance.scope)),
            None => self.resolve(name, &instance.scope),
        }
    }

    fn configured(&self, name: &str) -> Option<Meaning> {
        Some(match self.config.settings.get(name)? {
            Setting::Value(value) => Meaning::Rigid(Expr::Lit(value.clone())),
            Setting::Definition(other) => self.resolve(other, &self.root()),
        })
    }
}
