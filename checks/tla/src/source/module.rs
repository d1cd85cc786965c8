//! Reads a module, and the modules that it extends and instantiates.

use super::node::{Node, Origin};
use super::syntax;
use super::units::{REDEFINES, Units};
use super::words::{self, Vocabulary};
use crate::error::{Error, Result};
use crate::library;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};

/// All modules of a specification.
pub(crate) struct Modules {
    pub root: String,
    pub by_name: BTreeMap<String, Arc<Units>>,
    /// The identifiers and strings of all modules, in the order in which TLC reads them.
    pub words: Vec<String>,
    /// The definitions that are evaluated as they are written, although TLC would run Java for their names.
    pub unreplaced: Vec<String>,
    /// The folder of the root.
    pub folder: PathBuf,
}

struct Reader {
    path: PathBuf,
    /// The root's file, which may hold further modules.
    text: String,
    /// Where else modules may be.
    folders: Vec<PathBuf>,
    modules: Modules,
    vocabularies: BTreeMap<String, Vocabulary>,
}

impl Modules {
    pub(crate) fn read(path: &Path, folders: &[PathBuf]) -> Result<Modules> {
        let root = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let modules = Modules {
            root: root.clone(),
            by_name: BTreeMap::new(),
            words: Vec::new(),
            unreplaced: Vec::new(),
            folder: path.parent().unwrap_or(path).to_owned(),
        };
        let mut reader = Reader {
            path: path.to_owned(),
            text: read(path)?,
            folders: folders.to_vec(),
            modules,
            vocabularies: BTreeMap::new(),
        };

        // A property test may open thousands of specifications.
        static STANDARD: LazyLock<Result<Node>> = LazyLock::new(|| built_in(library::STANDARD));
        reader.add(library::STANDARD, &STANDARD.clone()?, &[])?;
        reader.add(&root, &parse(path, &reader.text)?, &[])?;
        Ok(Modules { words: words::in_order(&root, &reader.vocabularies), ..reader.modules })
    }

    /// The root and the modules that it extends, directly or not. Each comes after those that it extends.
    pub(crate) fn extended(&self) -> Vec<&str> {
        self.extended_by(&self.root)
    }

    pub(crate) fn extended_by<'a>(&'a self, module: &'a str) -> Vec<&'a str> {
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
            // A specification may be older than an operator of a library, and define that name itself.
            if units.is_built_in {
                continue;
            }
            for (name, unit) in units.definitions.iter().filter(|(_, unit)| !units.is_local(unit)) {
                if texts.insert(name, unit.excerpt()).is_some_and(|earlier| earlier != unit.excerpt()) {
                    return Err(unit.error(REDEFINES));
                }
            }
        }
        Ok(())
    }
}

impl Reader {
    fn add(&mut self, name: &str, module: &Node, importers: &[&str]) -> Result<()> {
        let mut units = Units::of(&module.children[1..])?;
        let importers = [importers, &[name]].concat();
        for import in words::imports(module) {
            if importers.contains(&import.text()) {
                return Err(import.error("imports itself"));
            }
            if !self.modules.by_name.contains_key(import.text()) {
                self.add(import.text(), &self.find(import)?, &importers)?;
            }
        }
        self.modules.check_substitutions(module)?;

        units.name = name.to_owned();
        units.is_built_in = module.is_built_in();
        if !units.is_built_in {
            self.vocabularies.insert(name.to_owned(), Vocabulary::of(module));
            self.replace_definitions(&mut units)?;
        }
        self.modules.by_name.insert(name.to_owned(), Arc::new(units));
        self.modules.check_redefinitions(name)
    }

    /// As in TLC, a file beside the specification comes before a library module.
    fn find(&self, import: &Node) -> Result<Node> {
        let name = import.text();
        let file = self.path.with_file_name(format!("{name}.tla"));
        let mut elsewhere = self.folders.iter().map(|folder| folder.join(format!("{name}.tla")));
        if library::is_fixed(name) {
            built_in(name)
        } else if file.exists() {
            parse(&file, &read(&file)?)
        } else if syntax::header_line(&self.text, Some(name)).is_some() {
            syntax::module(&self.path.display().to_string(), &self.text, Some(name), Origin::File)
        } else if let Some(file) = elsewhere.find(|file| file.exists()) {
            parse(&file, &read(&file)?)
        } else if library::text(name).is_some() {
            built_in(name)
        } else {
            let advice = "`--library DIR` names a further folder";
            Err(import.error(&format!("is not built in, and {} is missing; {advice}", file.display())))
        }
    }

    /// Makes a copy of a library module behave as it does in TLC.
    fn replace_definitions(&mut self, units: &mut Units) -> Result<()> {
        for (name, definition) in &units.definitions {
            match library::is_published(&units.name, name, definition.text()) {
                Some(true) => drop(units.replaced.insert(name.clone())),
                Some(false) => self.modules.unreplaced.push(format!("{}!{name}", units.name)),
                None => {}
            }
        }

        if !units.replaced.is_empty() {
            let mut twin = Units::of(&built_in(&units.name)?.children[1..])?;
            twin.extends.clear();
            twin.is_built_in = true;
            self.modules.by_name.insert(library::twin(&units.name), Arc::new(twin));
        }
        Ok(())
    }
}

/// The first module of a file.
fn parse(path: &Path, text: &str) -> Result<Node> {
    let module = syntax::module(&path.display().to_string(), text, None, Origin::File)?;

    // A translation declares variables. A module that has some of its own may only quote an algorithm in a comment.
    let has_variables = module.children.iter().any(|unit| unit.kind == "variable_declaration");
    match algorithm_line(text) {
        Some(line) if !has_variables => Err(Error(format!(
            "{0}:{line}: this PlusCal algorithm is not translated: run `java -cp tla2tools.jar pcal.trans {0}` first",
            path.display()
        ))),
        _ => Ok(module),
    }
}

/// The number of the line in which PlusCal begins.
fn algorithm_line(text: &str) -> Option<usize> {
    let mut lines = text.lines().take_while(|line| !line.starts_with("===="));
    let index = lines.position(|line| {
        let rest = line.trim_start_matches(['(', '*', ' ', '\t']);
        rest.starts_with("--algorithm") || rest.starts_with("--fair")
    })?;
    Some(index + 1)
}

fn built_in(name: &str) -> Result<Node> {
    syntax::module(&format!("{name}.tla"), &library::text(name).unwrap_or_default(), None, Origin::BuiltIn)
}

pub(crate) fn read(path: &Path) -> Result<String> {
    let bytes =
        std::fs::read(path).map_err(|cause| Error(format!("cannot read {}: {cause}", path.display())))?;
    // The comments of older specifications are often in another encoding. Elsewhere, `require_text` refuses such bytes.
    let (text, ..) = encoding_rs::UTF_8.decode(&bytes);
    Ok(text.into_owned())
}
