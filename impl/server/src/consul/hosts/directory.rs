//! Reads Consul's configuration directories, which hold definitions and the agent's settings.

use super::hcl::{self, Block, into_items};
use crate::system::text;
use anyhow::{Context, Result};
use serde_json::{Map, Value};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The top-level values of all files, in order.
#[derive(Default)]
pub(crate) struct Directory {
    pub(super) definitions: Vec<Item>,
    pub(crate) settings: Vec<Item>,
}

/// A value, or one item of a list.
pub(crate) struct Item {
    pub(crate) location: String,
    /// In lower case.
    pub(crate) key: String,
    pub(crate) value: Value,
}

impl Directory {
    pub(crate) fn read(directories: &[PathBuf]) -> Result<Directory> {
        let mut all = Directory::default();
        for directory in directories {
            for path in list(directory).with_context(|| format!("cannot read {}", directory.display()))? {
                all.add_file(&path).with_context(|| path.display().to_string())?;
            }
        }
        Ok(all)
    }

    fn add_file(&mut self, path: &Path) -> Result<()> {
        for Block { key, value, line } in read_file(path)? {
            let line = line.map(|line| format!(": line {line}")).unwrap_or_default();
            let item =
                Item { location: format!("{}{line}", path.display()), key: key.to_ascii_lowercase(), value };
            match item.key.as_str() {
                "service" | "services" | "check" | "checks" => self.definitions.push(item),
                _ => self.settings.push(item),
            }
        }
        Ok(())
    }
}

fn has_extension(path: &Path, wanted: &str) -> bool {
    path.extension().is_some_and(|extension| extension == wanted)
}

fn list(directory: &Path) -> Result<BTreeSet<PathBuf>> {
    let mut paths = BTreeSet::new();
    for entry in directory.read_dir()? {
        let path = entry?.path();
        if (has_extension(&path, "json") || has_extension(&path, "hcl")) && path.is_file() {
            paths.insert(path);
        } else if !path.is_dir() {
            tracing::info!("skipping {}: only files named *.json or *.hcl are read", path.display());
        }
    }
    Ok(paths)
}

fn read_file(path: &Path) -> Result<Vec<Block>> {
    let text = text::read(path)?;
    let is_json = has_extension(path, "json") || text.trim_start().starts_with('{');
    if !is_json || text.trim().is_empty() {
        return hcl::parse(&text);
    }

    let mut blocks = Vec::new();
    for (key, items) in serde_json::from_str::<Map<String, Value>>(&text)? {
        for value in into_items(items) {
            blocks.push(Block { key: key.clone(), value, line: None });
        }
    }
    Ok(blocks)
}
