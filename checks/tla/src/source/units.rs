//! [`Units`]: what a module or a `LET` declares and defines.

use super::node::Node;
use crate::error::Result;
use std::collections::{BTreeMap, BTreeSet};

pub(super) const REDEFINES: &str = "defines a name for the second time";

/// The units of a module, or the definitions of a `LET`.
#[derive(Default)]
pub(crate) struct Units {
    /// Empty for a `LET`.
    pub name: String,
    pub extends: Vec<String>,
    pub constants: Vec<Node>,
    pub variables: Vec<String>,
    pub definitions: BTreeMap<String, Node>,
    pub recursive: BTreeSet<String>,
    pub assumptions: Vec<Node>,
    /// The statements of the theorems.
    pub theorems: Vec<Node>,
    /// The instances without a name.
    pub instances: Vec<Node>,
    /// The definitions for which TLC runs Java, so that those of the built-in module take their place.
    pub replaced: BTreeSet<String>,
    pub is_built_in: bool,
    /// The definitions and instances that other modules do not see.
    local: Vec<Node>,
}

impl Units {
    pub(crate) fn of(nodes: &[Node]) -> Result<Units> {
        let mut units = Units::default();
        for node in nodes {
            units.add(node)?;
        }
        Ok(units)
    }

    pub(crate) fn is_local(&self, unit: &Node) -> bool {
        self.local.iter().any(|local| local.is(unit))
    }

    pub(crate) fn declares(&self, name: &str) -> bool {
        self.constants.iter().any(|constant| constant.name() == name)
            || self.variables.iter().any(|variable| variable == name)
    }

    fn add(&mut self, unit: &Node) -> Result<()> {
        let names = unit.children.iter().map(Node::name);
        match unit.kind {
            "extends" => self.extends.extend(names),
            "constant_declaration" => self.constants.extend(unit.children.iter().cloned()),
            "variable_declaration" => self.variables.extend(names),
            "recursive_declaration" => self.recursive.extend(names),
            "instance" => self.instances.push(unit.clone()),
            "operator_definition" | "function_definition" | "module_definition" => self.define(unit)?,
            "local_definition" => {
                self.local.push(unit.body().clone());
                self.add(unit.body())?;
            }
            // TLC checks neither theorems nor axioms, but their names can be used.
            "theorem" | "assumption" => {
                if unit.kind == "assumption" && !unit.text().starts_with("AXIOM") {
                    self.assumptions.push(unit.clone());
                }
                let is_named = unit.children[0].kind == "identifier";
                if unit.kind == "theorem" {
                    self.theorems.push(unit.children[usize::from(is_named)].clone());
                }
                if is_named {
                    self.define(unit)?;
                }
            }
            "use_or_hide" => {}
            "module" => return Err(unit.children[0].error("is a nested module, which is not supported")),
            _ => return Err(unit.error("is not supported")),
        }
        Ok(())
    }

    fn define(&mut self, unit: &Node) -> Result<()> {
        let name = unit.name();
        if self.declares(&name) || self.definitions.insert(name, unit.clone()).is_some() {
            return Err(unit.error(REDEFINES));
        }
        Ok(())
    }
}
