//! Finds the names that a module uses and nothing defines.
//!
//! The compiler sees only the definitions that a check needs. TLC's parser refuses a misspelt name anywhere, so this goes
//! through all of the text but the proofs.

use super::standard;
use crate::error::Result;
use crate::library;
use crate::source::{Modules, Node, Units};
use std::collections::HashMap;

/// Each name, with its definition unless it is a constant, a variable or a bound name.
type Visible<'m> = HashMap<String, Option<&'m Node>>;

struct Checker<'m> {
    modules: &'m Modules,
    of_module: Visible<'m>,
    /// The names of the binders and the `LET`s around the current place.
    bound: Vec<(String, Option<&'m Node>)>,
}

pub(crate) fn check_names(modules: &Modules) -> Result<()> {
    for units in modules.by_name.values().filter(|units| !units.is_built_in) {
        let mut of_module = exported(modules, &modules.by_name[library::STANDARD]);
        add_names(modules, units, true, &mut of_module);
        for module in modules.extended_by(&units.name).into_iter().map(|name| &modules.by_name[name]) {
            of_module.extend(parameters(module).map(|name| (name, None)));
        }

        let mut checker = Checker { modules, of_module, bound: Vec::new() };
        for unit in units.definitions.values().chain(&units.instances).chain(&units.assumptions) {
            checker.node(unit)?;
        }
        for statement in &units.theorems {
            checker.node(statement)?;
        }
    }
    Ok(())
}

/// The constants and the variables that a module itself declares.
fn parameters(units: &Units) -> impl Iterator<Item = String> {
    units.constants.iter().map(Node::name).chain(units.variables.iter().cloned())
}

fn exported<'m>(modules: &'m Modules, units: &'m Units) -> Visible<'m> {
    let mut names = Visible::new();
    add_names(modules, units, false, &mut names);
    names
}

fn add_names<'m>(modules: &'m Modules, units: &'m Units, is_inside: bool, names: &mut Visible<'m>) {
    let is_visible = |unit: &Node| is_inside || !units.is_local(unit);
    let instantiated =
        units.instances.iter().filter(|unit| is_visible(unit)).map(|unit| unit.children[0].text());
    for other in units.extends.iter().map(String::as_str).chain(instantiated) {
        add_names(modules, &modules.by_name[other], false, names);
    }

    let own = units.definitions.iter().filter(|(_, unit)| is_visible(unit));
    names.extend(own.map(|(name, unit)| (name.clone(), Some(unit))));
}

impl<'m> Checker<'m> {
    fn node(&mut self, node: &'m Node) -> Result<()> {
        match (node.kind, &node.children[..]) {
            ("identifier_ref" | "prefix_op_symbol" | "infix_op_symbol" | "postfix_op_symbol", _) => {
                self.require(node)
            }
            ("bound_infix_op", [_, symbol, _])
            | ("bound_prefix_op", [symbol, _])
            | ("bound_postfix_op", [_, symbol]) => {
                self.require(symbol)?;
                self.each(&node.children)
            }
            ("record_value", [record, _]) => self.node(record),
            ("record_literal" | "set_of_records", fields) => self.each(fields),
            ("label" | "assumption", _) => self.node(node.body()),
            ("except_update_record_field" | "theorem" | "assume_prove" | "recursive_declaration", _) => {
                Ok(())
            }
            ("prefixed_op" | "subexpression", [prefix, last]) => {
                self.path(prefix.children.iter().chain([last]))
            }
            ("instance", _) => self.instance(node),

            ("operator_definition" | "module_definition", _) => {
                let names = node.parameters().into_iter().map(|parameter| (parameter.name(), None));
                self.within(names.collect(), [node.body()])
            }
            ("let_in", [definitions @ .., _]) => {
                let definitions = definitions.iter().filter(|unit| unit.kind != "recursive_declaration");
                self.within(definitions.map(|unit| (unit.name(), Some(unit))).collect(), &node.children)
            }
            (_, children) => self.binder(children),
        }
    }

    fn each(&mut self, nodes: impl IntoIterator<Item = &'m Node>) -> Result<()> {
        nodes.into_iter().try_for_each(|node| self.node(node))
    }

    fn within(
        &mut self,
        names: Vec<(String, Option<&'m Node>)>,
        nodes: impl IntoIterator<Item = &'m Node>,
    ) -> Result<()> {
        let outer = self.bound.len();
        self.bound.extend(names);
        self.each(nodes)?;
        self.bound.truncate(outer);
        Ok(())
    }

    /// The parts of any other form. The grammar calls a name that the form introduces an `identifier`.
    fn binder(&mut self, children: &'m [Node]) -> Result<()> {
        let mut names = Vec::new();
        for child in children {
            let patterns = match child.kind {
                "quantifier_bound" => &child.children[..child.children.len() - 1],
                "identifier" | "tuple_of_identifiers" => std::slice::from_ref(child),
                _ => &[],
            };
            let parts = patterns.iter().flat_map(|pattern| pattern.children.iter().chain([pattern]));
            names.extend(parts.filter(|part| part.kind == "identifier").map(|name| (name.name(), None)));
        }
        self.within(names, children)
    }

    fn look_up(&self, name: &str) -> Option<Option<&'m Node>> {
        let bound = self.bound.iter().rfind(|(own, _)| own == name).map(|(_, unit)| *unit);
        bound.or_else(|| self.of_module.get(name).copied()).or_else(|| standard::exists(name).then_some(None))
    }

    fn require(&self, name: &Node) -> Result<()> {
        self.look_up(&name.name()).map(drop).ok_or_else(|| name.error("is not defined"))
    }

    /// `Outer(1)!Inner!Step(2)`. Behind a name that is no instance come selectors, which are no names.
    fn path(&mut self, components: impl Iterator<Item = &'m Node>) -> Result<()> {
        let mut instance: Option<&Node> = None;
        for (index, component) in components.enumerate() {
            let applied = if component.kind == "subexpr_component" { component.body() } else { component };
            let (name, arguments) = match (applied.kind, &applied.children[..]) {
                ("bound_op" | "bound_nonfix_op", [name, arguments @ ..]) => (name, arguments),
                ("identifier_ref", _) => (applied, &[][..]),
                _ => return Ok(()),
            };
            self.each(arguments)?;

            let found = match instance.and_then(|statement| self.module_of(statement)) {
                Some(units) => {
                    let standard = exported(self.modules, &self.modules.by_name[library::STANDARD]);
                    let text = name.name();
                    let is_standard = standard.contains_key(&text) || standard::exists(&text);
                    exported(self.modules, units).get(&text).copied().or(is_standard.then_some(None))
                }
                None if index == 0 => self.look_up(&name.name()),
                None => continue,
            };
            let definition = found.ok_or_else(|| name.error("is not defined"))?;
            instance = definition.filter(|unit| unit.kind == "module_definition").map(Node::body);
        }
        Ok(())
    }

    /// A module that only a theorem instantiates is not read.
    fn module_of(&self, statement: &Node) -> Option<&'m Units> {
        self.modules.by_name.get(statement.children[0].text()).map(|units| &**units)
    }

    /// A parameter that `WITH` leaves out stands for the same name at the place of the statement.
    fn instance(&mut self, statement: &'m Node) -> Result<()> {
        let substitutions = &statement.children[1..];
        self.each(substitutions.iter().map(Node::body))?;
        let Some(units) = self.module_of(statement) else { return Ok(()) };

        for module in self.modules.extended_by(&units.name) {
            for name in parameters(&self.modules.by_name[module]) {
                let is_substituted = substitutions.iter().any(|each| each.children[0].name() == name);
                if !is_substituted && self.look_up(&name).is_none() {
                    return Err(
                        statement.error(&format!("needs `WITH {name} <- …`: {name} is not defined here"))
                    );
                }
            }
        }
        Ok(())
    }
}
