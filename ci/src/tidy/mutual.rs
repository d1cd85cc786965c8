//! No two files may import each other, so that one of them can be read first.
//!
//! A module and the modules below it count as one, and may name each other. A name re-exported by `pub use` counts for
//! the file that defines it; a name imported by a glob counts for the module that re-exports it.

use super::{Finding, arrows::module_of};
use crate::{
    scan::{Named, named_paths, tokens},
    tree::{File, Tree},
};
use std::collections::BTreeMap;

const RULE: &str = "mutual";
const WHY: &str = "no two files import each other";

/// The files of one crate, by module.
struct Crate<'t> {
    files: BTreeMap<Vec<String>, (&'t File, Vec<Named>)>,
}

pub(super) fn check(tree: &Tree) -> Vec<Finding> {
    let mut crates: BTreeMap<&str, Crate<'_>> = BTreeMap::new();
    for file in tree.rust() {
        let Some(root) = root_of(&file.path) else { continue };
        let module = module_of(&file.path);
        let named = named_paths(&tokens(&file.code), &module);
        let of = crates.entry(root).or_insert_with(|| Crate { files: BTreeMap::new() });
        of.files.insert(module, (file, named));
    }
    crates.values().flat_map(Crate::mutual).collect()
}

/// The folder of a crate: sources, or one target of tests.
fn root_of(path: &str) -> Option<&str> {
    if let Some(at) = path.rfind("/src/") {
        return Some(&path[..at + 5]);
    }
    let at = path.rfind("/tests/")? + 7;
    path[at..].find('/').map(|end| &path[..at + end])
}

/// Whether `file` is the module of `door`, or below it.
fn is_below(file: &str, door: &str) -> bool {
    let folder = door.trim_end_matches("/mod.rs").trim_end_matches(".rs");
    let folder = folder.trim_end_matches("/lib").trim_end_matches("/main");
    file == door || file.strip_prefix(folder).is_some_and(|rest| rest.starts_with('/'))
}

impl Crate<'_> {
    fn mutual(&self) -> Vec<Finding> {
        let mut imports: BTreeMap<(&str, &str), usize> = BTreeMap::new();
        for (module, (file, named)) in &self.files {
            for path in named.iter().filter(|path| !path.is_passed_on) {
                let Some(other) = self.target(module, path) else { continue };
                let (one, other) = (&file.path, other);
                if !is_below(one, other) && !is_below(other, one) {
                    imports.entry((one, other)).or_insert(path.line);
                }
            }
        }
        let both =
            imports.iter().filter(|((one, other), _)| one < other && imports.contains_key(&(*other, *one)));
        let finding = |((one, other), line): (&(&str, &str), &usize)| {
            let what = format!("imports {other}, which imports it on line {}", imports[&(*other, *one)]);
            Finding { file: (*one).to_owned(), line: *line, rule: RULE, what, why: WHY }
        };
        both.map(finding).collect()
    }

    /// The file that defines a name, if it belongs to this crate.
    fn target(&self, module: &[String], path: &Named) -> Option<&str> {
        let absolute = |segments: &[String]| self.stands(segments, 8);
        if path.in_crate {
            return absolute(&path.segments);
        }
        // A path that begins with a child of the module.
        let inside: Vec<String> = module.iter().chain(&path.segments).cloned().collect();
        let child = &inside[..=module.len()];
        if self.files.contains_key(child) { absolute(&inside) } else { None }
    }

    /// The file of `segments`, from the crate's root, resolved through at most `hops` re-exports.
    fn stands(&self, segments: &[String], hops: usize) -> Option<&str> {
        let depth = (0..=segments.len()).rev().find(|depth| self.files.contains_key(&segments[..*depth]))?;
        let (module, rest) = segments.split_at(depth);
        let (file, named) = &self.files[module];
        let passed = rest.first().filter(|_| hops > 0).and_then(|name| {
            let is_it = |path: &&Named| {
                path.is_passed_on && path.alias.as_ref().or(path.segments.last()) == Some(name)
            };
            let path = named.iter().find(is_it)?;
            let mut on = if path.in_crate { Vec::new() } else { module.to_vec() };
            on.extend(path.segments.iter().chain(&rest[1..]).cloned());
            self.stands(&on, hops - 1)
        });
        passed.or(Some(&file.path))
    }
}
