//! Reads from a page of the manual what its reader would paste into a package.

use anyhow::{Context, Result};
use pulldown_cmark::{CodeBlockKind, Event, Parser, Tag, TagEnd};
use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;

/// The first line of a `toml` block begins with this if the block is not a part of the manifest.
const CONFIG_COMMENT: &str = "# .cargo/config.toml";

/// The code blocks of a page, in their order.
#[derive(Default)]
pub(super) struct Page {
    /// The `toml` blocks for `Cargo.toml`.
    pub manifest: Vec<String>,
    /// The `toml` blocks for `.cargo/config.toml`.
    pub config: Vec<String>,
    /// The `rust` blocks that have a function `main`.
    pub programs: Vec<String>,
    /// The other blocks whose first line is a comment with a path, joined by that path.
    pub files: BTreeMap<String, String>,
}

impl Page {
    pub(super) fn read(root: &Path, path: &str) -> Result<Page> {
        let text = std::fs::read_to_string(root.join(path)).with_context(|| format!("cannot read {path}"))?;
        let mut page = Page::default();
        let mut language = String::new();
        let mut code = String::new();
        for event in Parser::new(&text) {
            match event {
                Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(label))) => {
                    language = label.split(',').next().unwrap_or_default().to_owned();
                    code.clear();
                }
                Event::Text(text) => code += &text,
                Event::End(TagEnd::CodeBlock) => page.add(&std::mem::take(&mut language), code.clone()),
                _ => {}
            }
        }
        Ok(page)
    }

    fn add(&mut self, language: &str, code: String) {
        match language {
            "toml" if code.starts_with(CONFIG_COMMENT) => self.config.push(code),
            "toml" => self.manifest.push(code),
            "rust" if code.contains("fn main(") => self.programs.push(code),
            _ => {
                if let Some(path) = named_file(&code) {
                    *self.files.entry(path.to_owned()).or_default() += &code;
                }
            }
        }
    }
}

/// The path in a first line such as `// src/lib.rs, continued`, or in the same comment of TLA+.
fn named_file(code: &str) -> Option<&str> {
    let comment = code.strip_prefix("// ").or_else(|| code.strip_prefix("\\* "))?;
    comment.split([',', '\n']).next().filter(|path| path.starts_with("src/") || path.starts_with("tests/"))
}

/// A TOML file to which a reader adds block after block. A setting replaces an earlier one with the same
/// key. It takes one line, or is an array whose further lines are indented up to the closing bracket.
#[derive(Default)]
pub(super) struct Settings {
    /// The lines of each table, by their keys.
    tables: BTreeMap<String, BTreeMap<String, String>>,
}

impl Settings {
    pub(super) fn add(&mut self, block: &str) -> Result<()> {
        let mut table = None;
        let mut lines = block.lines().filter(|line| !line.is_empty() && !line.starts_with('#')).peekable();
        while let Some(line) = lines.next() {
            if line.starts_with('[') {
                let header = line.split('#').next().unwrap_or(line).trim();
                table = Some(self.tables.entry(header.to_owned()).or_default());
                continue;
            }
            let table = table.as_mut().with_context(|| format!("expected a table header before {line:?}"))?;
            let (key, _) =
                line.split_once('=').with_context(|| format!("expected a setting, got {line:?}"))?;

            let mut setting = line.to_owned();
            while let Some(further) = lines.next_if(|line| line.starts_with([' ', ']'])) {
                setting = format!("{setting}\n{further}");
            }
            table.insert(key.trim().to_owned(), setting);
        }
        Ok(())
    }
}

impl fmt::Display for Settings {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (header, lines) in &self.tables {
            writeln!(formatter, "{header}")?;
            for line in lines.values() {
                writeln!(formatter, "{line}")?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::Settings;
    use crate::fixture::assert_fails;

    #[test]
    fn a_later_block_extends_the_tables_and_replaces_equal_keys() {
        let mut settings = Settings::default();
        settings.add("# Cargo.toml\n[one]\na = 1\nb = 1\n\n[two]\na = 1\n").unwrap();
        settings.add("[one] # again\nb = 2 # newer\nc = 2\n").unwrap();
        assert_eq!(settings.to_string(), "[one]\na = 1\nb = 2 # newer\nc = 2\n[two]\na = 1\n");
        assert_fails(settings.add("a = 1"), "expected a table header");
        assert_fails(settings.add("[one]\na = [\n1,\n]"), "expected a setting");
    }

    #[test]
    fn an_array_of_several_lines_is_one_setting() {
        let mut settings = Settings::default();
        settings.add("[one]\na = [\n  1,\n]\nb = [\n  1,\n]\n").unwrap();
        settings.add("[one]\na = [\n  \"x=y\", # why\n]\n").unwrap();
        assert_eq!(settings.to_string(), "[one]\na = [\n  \"x=y\", # why\n]\nb = [\n  1,\n]\n");
    }
}
