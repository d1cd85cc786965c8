//! [`Scope`]: the names that are visible at a place.

use crate::expr::{Definition, Local};
use crate::intern::lock;
use crate::source::{Node, Units};
use crate::value::Value;
use std::collections::HashMap;
use std::sync::{Arc, Mutex};

/// What a name stands for.
#[derive(Clone)]
pub(crate) enum Meaning {
    Value(Value),
    Variable(usize),
    /// A bound name or a parameter, with the number of its own arguments.
    Local(Local, usize),
    /// A name in a tuple of bound names, with its position from 1.
    Item(Local, usize),
    /// The expression after `<-` in an `INSTANCE`, or a part of a definition, with the scope in which it stands.
    Substitute(Node, Scope),
    /// See [`Parameter`](crate::expr::Parameter).
    Parameter {
        substitute: Box<Meaning>,
        level: u8,
        index: usize,
    },
    Definition(Node, Scope),
    /// No module defines the name. It may be that of a standard operator.
    Standard(String),
}

pub(crate) type Scope = Arc<Level>;

pub(crate) struct Level {
    /// The depth of the innermost frame at run time.
    pub(super) depth: u32,
    pub(super) names: Names,
    pub(super) table: Arc<Table>,
}

pub(super) enum Names {
    Module(Arc<Units>, Option<Instance>),
    Let(Box<Units>, Scope),
    Bound(Vec<(String, Meaning)>, Scope),
}

/// The `INSTANCE` statement through which a module is seen.
#[derive(Clone)]
pub(super) struct Instance {
    pub statement: Node,
    pub scope: Scope,
    /// Such as `Left!`. It keeps the actions of two instances apart.
    pub prefix: String,
}

/// What has been compiled of the root module, of an instance or of a `LET`, by the address of its text.
#[derive(Default)]
pub(super) struct Table {
    pub definitions: Mutex<HashMap<usize, Arc<Definition>>>,
    instances: Mutex<HashMap<usize, Arc<Table>>>,
}

impl Table {
    pub(super) fn of_instance(&self, statement: &Node) -> Arc<Table> {
        Arc::clone(lock(&self.instances).entry(statement.address()).or_default())
    }

    pub(super) fn all_definitions(&self) -> Vec<Arc<Definition>> {
        let mut all = Vec::from_iter(lock(&self.definitions).values().cloned());
        all.extend(lock(&self.instances).values().flat_map(|table| table.all_definitions()));
        all
    }
}

impl Level {
    /// The scope of a frame that has these names.
    pub(super) fn bind(self: &Scope, names: Vec<(String, Meaning)>) -> Scope {
        let names = Names::Bound(names, Arc::clone(self));
        Arc::new(Level { depth: self.depth + 1, names, table: Arc::clone(&self.table) })
    }

    /// The slot with this index in the next frame.
    pub(super) fn next_local(&self, slot: usize) -> Local {
        Local { depth: self.depth + 1, slot }
    }

    /// The scope of the body of an operator, a `LAMBDA` or a named instance.
    pub(super) fn with_parameters(self: &Scope, definition: &Node) -> Scope {
        let parameters = definition.parameters();
        if parameters.is_empty() {
            return Arc::clone(self);
        }
        let meaning =
            |(slot, node): (usize, &Node)| (node.name(), Meaning::Local(self.next_local(slot), node.arity()));
        self.bind(parameters.into_iter().enumerate().map(meaning).collect())
    }

    pub(super) fn with_let(self: &Scope, units: Units) -> Scope {
        let depth = self.depth + u32::from(kept(&units).next().is_some());
        Arc::new(Level { depth, names: Names::Let(units.into(), Arc::clone(self)), table: Arc::default() })
    }

    /// The definitions whose values the frame of this `LET` keeps, in the order of their slots.
    pub(super) fn kept(&self) -> Vec<&Node> {
        match &self.names {
            Names::Let(units, _) => kept(units).collect(),
            _ => Vec::new(),
        }
    }

    pub(super) fn declares_recursive(&self, name: &str) -> bool {
        match &self.names {
            Names::Module(units, _) => units.recursive.contains(name),
            Names::Let(units, _) => units.recursive.contains(name),
            Names::Bound(..) => false,
        }
    }

    /// The number of instances through which this place is seen.
    pub(super) fn instance_level(&self) -> u8 {
        match &self.names {
            Names::Module(_, instance) => instance.as_ref().map_or(0, |own| own.scope.instance_level() + 1),
            Names::Let(_, outer) | Names::Bound(_, outer) => outer.instance_level(),
        }
    }

    pub(super) fn prefix(&self) -> &str {
        match &self.names {
            Names::Module(_, instance) => instance.as_ref().map_or("", |instance| &instance.prefix),
            Names::Let(_, outer) | Names::Bound(_, outer) => outer.prefix(),
        }
    }
}

fn kept(units: &Units) -> impl Iterator<Item = &Node> {
    units.definitions.values().filter(|unit| unit.kind != "module_definition" && unit.parameters().is_empty())
}
