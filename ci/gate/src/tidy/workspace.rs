//! The parsed workspace that the tidy rules inspect, and the list of violations that they report.

use super::source::{Reference, Source};
use crate::tree::{self, Files};
use anyhow::{Result, anyhow, ensure};
use cargo_metadata::{Metadata, Package, Target};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

#[derive(Default)]
pub(super) struct Findings {
    violations: BTreeSet<(String, usize, String)>,
    /// Suggestions that fail nothing.
    pub advice: Vec<String>,
}

impl Findings {
    /// Reports a violation. Use line 1 for a violation that concerns the whole file.
    pub(super) fn add(&mut self, file: &str, line: usize, message: impl Into<String>) {
        self.violations.insert((file.to_owned(), line, message.into()));
    }

    pub(super) fn advise(&mut self, file: &str, message: &str) {
        self.advice.push(format!("advice: {file} {message}"));
    }

    /// One line for each violation.
    pub(super) fn into_lines(self) -> Vec<String> {
        self.violations.into_iter().map(|(file, line, message)| format!("{file}:{line}: {message}")).collect()
    }
}

pub(super) struct Workspace {
    pub root: PathBuf,
    pub files: Files,
    /// The Rust files by path.
    pub sources: BTreeMap<String, Source>,
    pub metadata: Metadata,
}

/// The files that cargo compiles for one target.
pub(super) struct Crate<'a> {
    pub package: &'a Package,
    pub target: &'a Target,
    /// The path and source of each file, by the path of its module.
    pub modules: BTreeMap<Vec<String>, (&'a str, &'a Source)>,
}

impl Workspace {
    pub(super) fn read(root: &Path) -> Result<Workspace> {
        let files = tree::read(root)?;
        let mut sources = BTreeMap::new();
        for (path, text) in files.iter().filter(|(path, _)| path.ends_with(".rs")) {
            let source = Source::parse(text)
                .map_err(|error| anyhow!("{path}:{}: {error}", error.span().start().line))?;
            sources.insert(path.clone(), source);
        }
        Ok(Workspace { root: root.to_owned(), files, sources, metadata: all_packages(root)? })
    }

    /// The path of a package's manifest.
    pub(super) fn manifest(&self, package: &Package) -> String {
        tree::relative(self.metadata.workspace_root.as_ref(), package.manifest_path.as_ref())
    }

    /// The targets of all workspace members.
    pub(super) fn crates(&self) -> Vec<Crate<'_>> {
        let mut crates = Vec::new();
        for package in self.metadata.workspace_packages() {
            for target in &package.targets {
                let root = tree::relative(self.metadata.workspace_root.as_ref(), target.src_path.as_ref());
                let directory = root.rsplit_once('/').map_or("", |(directory, _)| directory);
                let mut modules = BTreeMap::new();
                let mut pending = vec![(Vec::new(), [root.clone(), root.clone()])];
                while let Some((module, paths)) = pending.pop() {
                    let Some((path, source)) = paths.iter().find_map(|path| self.sources.get_key_value(path))
                    else {
                        continue;
                    };
                    for child in source.modules.iter().map(|child| [&module[..], child].concat()) {
                        let stem = format!("{directory}/{}", child.join("/"));
                        pending.push((child, [format!("{stem}.rs"), format!("{stem}/mod.rs")]));
                    }
                    modules.insert(module, (path.as_str(), source));
                }
                crates.push(Crate { package, target, modules });
            }
        }
        crates
    }
}

/// The main workspace, with `quorate-tla` as a further member, so that the same rules apply to it.
fn all_packages(root: &Path) -> Result<Metadata> {
    let mut metadata = tree::metadata(root)?;
    for package in tree::tla_metadata(root)?.iter().flat_map(Metadata::workspace_packages) {
        let shares_version =
            metadata.workspace_packages().iter().any(|member| member.version == package.version);
        ensure!(shares_version, "expected the workspace's version in {}", package.manifest_path);
        metadata.workspace_members.push(package.id.clone());
        metadata.packages.push(package.clone());
    }
    Ok(metadata)
}

impl Crate<'_> {
    /// Converts a reference in `module` to a path from the crate root. Returns `None` unless the reference
    /// begins with `crate`, `self`, `super` or a child of `module`.
    pub(super) fn absolute(&self, module: &[String], reference: &Reference) -> Option<Vec<String>> {
        let mut path = [module, &reference.at.modules].concat();
        let first = &reference.segments[0];
        let is_child = || self.modules.contains_key(&[&path[..], std::slice::from_ref(first)].concat());
        if !["crate", "self", "super"].contains(&first.as_str()) && !is_child() {
            return None;
        }
        for segment in &reference.segments {
            match segment.as_str() {
                "crate" => path.clear(),
                "super" => drop(path.pop()),
                "self" => {}
                _ => path.push(segment.clone()),
            }
        }
        Some(path)
    }

    /// The module that defines the item at an absolute path. Follows at most `hops` `use` declarations, and no
    /// glob imports.
    pub(super) fn definition(&self, path: &[String], hops: usize) -> Option<&[String]> {
        let (module, (_, source)) =
            (0..=path.len()).rev().find_map(|depth| self.modules.get_key_value(&path[..depth]))?;
        let reexported = path[module.len()..].split_first().filter(|_| hops > 0).and_then(|(name, rest)| {
            let reexport = source.references.iter().find(|reference| {
                reference.binding.as_ref() == Some(name)
                    && (reference.is_reexport || reference.at.is_top_level())
            })?;
            self.definition(&[&self.absolute(module, reexport)?, rest].concat(), hops - 1)
        });
        reexported.or(Some(module))
    }
}
