//! Reads a module, and the modules that it extends and instantiates.

use crate::error::{Error, Result};
use crate::syntax::{self, Node};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

/// The modules that need no file. The operators of the first six are built in, and the others serve proofs.
const STANDARD: &str = "Bags FiniteSets Integers Naturals Sequences TLC \
    FiniteSetTheorems NaturalsInduction SequenceTheorems TLAPS WellFoundedInduction";

const REDEFINES: &str = "defines a name for the second time";

/// The units of a module, or the definitions of a `LET`.
#[derive(Default)]
pub(crate) struct Units {
    pub extends: Vec<String>,
    pub constants: Vec<String>,
    pub variables: Vec<String>,
    pub definitions: BTreeMap<String, Node>,
    pub recursive: BTreeSet<String>,
    pub assumptions: Vec<Node>,
    /// The instances without a name.
    pub instances: Vec<Node>,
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
        self.constants.iter().chain(&self.variables).any(|declared| declared == name)
    }

    fn add(&mut self, unit: &Node) -> Result<()> {
        let names = unit.children.iter().map(Node::name);
        match unit.kind {
            "extends" => self.extends.extend(names),
            "constant_declaration" => self.constants.extend(names),
            "variable_declaration" => self.variables.extend(names),
            "recursive_declaration" => self.recursive.extend(names),
            "instance" => self.instances.push(unit.clone()),
            "operator_definition" | "function_definition" | "module_definition" => self.define(unit)?,
            "local_definition" => {
                self.local.push(unit.body().clone());
                self.add(unit.body())?;
            }
            // TLC checks neither theorems nor axioms.
            "theorem" | "use_or_hide" => {}
            "assumption" if unit.text().starts_with("AXIOM") => {}
            "assumption" => {
                self.assumptions.push(unit.clone());
                if unit.children.len() > 1 {
                    self.define(unit)?;
                }
            }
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

/// All modules of a specification.
pub(crate) struct Modules {
    pub root: String,
    pub by_name: BTreeMap<String, Arc<Units>>,
}

impl Modules {
    pub(crate) fn read(path: &Path) -> Result<Modules> {
        let root = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let by_name = STANDARD.split(' ').map(|name| (name.to_owned(), Arc::default())).collect();
        let mut modules = Modules { root: root.clone(), by_name };
        modules.load(root, path, &[])?;
        Ok(modules)
    }

    /// The root and the modules that it extends, directly or not. Each comes after those that it extends.
    pub(crate) fn extended(&self) -> Vec<&str> {
        self.extended_by(&self.root)
    }

    fn extended_by<'a>(&'a self, module: &'a str) -> Vec<&'a str> {
        let mut names = Vec::new();
        self.add_extended(module, &mut names);
        names
    }

    fn add_extended<'a>(&'a self, name: &'a str, names: &mut Vec<&'a str>) {
        if !names.contains(&name) {
            for extended in &self.by_name[name].extends {
                self.add_extended(extended, names);
            }
            names.push(name);
        }
    }

    fn load(&mut self, name: String, path: &Path, importers: &[&str]) -> Result<()> {
        let module = syntax::module(&path.display().to_string(), &read(path)?)?;
        let units = Units::of(&module.children[1..])?;

        let importers = [importers, &[&name]].concat();
        for import in imports(&module) {
            if importers.contains(&import.text()) {
                return Err(import.error("imports itself"));
            }
            if self.by_name.contains_key(import.text()) {
                continue;
            }
            let file = path.with_file_name(format!("{}.tla", import.text()));
            if !file.exists() {
                return Err(import.error(&format!("is not built in, and {} is missing", file.display())));
            }
            self.load(import.name(), &file, &importers)?;
        }
        self.check_substitutions(&module)?;
        self.by_name.insert(name.clone(), Arc::new(units));
        self.check_redefinitions(&name)
    }

    /// A misspelt name after `WITH` would leave the intended one to its default.
    fn check_substitutions(&self, node: &Node) -> Result<()> {
        if let ("instance", [module, substitutions @ ..]) = (node.kind, &node.children[..]) {
            let extended = self.extended_by(module.text());
            for target in substitutions.iter().map(|substitution| &substitution.children[0]) {
                if !extended.iter().any(|name| self.by_name[*name].declares(&target.name())) {
                    return Err(target.error(&format!("is no constant or variable of {}", module.text())));
                }
            }
        }
        let mut children = node.children.iter().filter(|child| child.kind != "theorem");
        children.try_for_each(|child| self.check_substitutions(child))
    }

    /// TLC keeps the first of two definitions, but a look-up would find the second.
    fn check_redefinitions(&self, module: &str) -> Result<()> {
        let mut texts = BTreeMap::new();
        for units in self.extended_by(module).into_iter().map(|name| &self.by_name[name]) {
            for (name, unit) in units.definitions.iter().filter(|(_, unit)| !units.is_local(unit)) {
                if texts.insert(name, unit.excerpt()).is_some_and(|earlier| earlier != unit.excerpt()) {
                    return Err(unit.error(REDEFINES));
                }
            }
        }
        Ok(())
    }
}

fn imports(node: &Node) -> Vec<&Node> {
    let mut names = match node.kind {
        "theorem" => return Vec::new(),
        "extends" => Vec::from_iter(&node.children),
        "instance" => vec![&node.children[0]],
        _ => Vec::new(),
    };
    names.extend(node.children.iter().flat_map(imports));
    names
}

pub(crate) fn read(path: &Path) -> Result<String> {
    std::fs::read_to_string(path).map_err(|cause| Error(format!("cannot read {}: {cause}", path.display())))
}
