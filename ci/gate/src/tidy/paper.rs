//! Checks that each `paper` test module lists exactly its own tests. Such a module has a table that maps
//! statements from a published paper to the tests that verify them.
//!
//! A test module `paper`, and any module below it, may have a table `OBLIGATIONS` whose rows end in the name of a test. It
//! must list each test of its module and of the submodules that have no table, exactly once. The rows of a table
//! `ELSEWHERE` end in a sentence that explains why a statement has no test there.

use super::source::{Source, string};
use super::workspace::{Findings, Workspace};
use anyhow::Result;
use std::collections::BTreeMap;
use syn::{Expr, Item};

pub(super) fn obligations(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    for krate in workspace.crates().iter().filter(|krate| krate.target.is_test()) {
        let modules = || krate.modules.iter().filter(|(module, _)| module.iter().any(|name| name == "paper"));
        let mut unmatched: BTreeMap<&[String], _> = modules()
            .filter_map(|(module, (_, source))| Some((&module[..], rows(source, "OBLIGATIONS")?)))
            .collect();
        for (module, (path, source)) in modules() {
            let owner = (1..=module.len())
                .rev()
                .map(|depth| &module[..depth])
                .find(|owner| unmatched.contains_key(owner));
            for test in source.attributes.iter().filter(|attribute| attribute.is_test()) {
                let rows = owner.and_then(|owner| unmatched.get_mut(owner));
                let row = rows.and_then(|rows| {
                    rows.iter().position(|(name, _)| *name == test.function).map(|index| rows.remove(index))
                });
                if row.is_none() {
                    findings.add(
                        path,
                        test.line,
                        format!("OBLIGATIONS does not list the test {}", test.function),
                    );
                }
            }
            for (reason, line) in rows(source, "ELSEWHERE").unwrap_or_default() {
                if !reason.contains(' ') || !reason.ends_with('.') {
                    findings.add(path, line, format!("expected a sentence with the reason, got {reason:?}"));
                }
            }
        }
        for (module, rows) in unmatched {
            for (name, line) in rows {
                findings.add(
                    krate.modules[module].0,
                    line,
                    format!("{name} is not a test of this paper, or is listed twice"),
                );
            }
        }
    }
    Ok(())
}

/// Reads the constant table `name`, if the file has one. Returns the last string and the line number of each
/// row.
fn rows(source: &Source, name: &str) -> Option<Vec<(String, usize)>> {
    let table = source.items.iter().find_map(|item| match item {
        Item::Const(constant) if constant.ident == name => Some(&*constant.expr),
        _ => None,
    })?;
    let table = if let Expr::Reference(reference) = table { &reference.expr } else { table };
    let Expr::Array(array) = table else { return None };
    let row = |row: &Expr| match row {
        Expr::Tuple(tuple) => (
            tuple.elems.last().and_then(string).unwrap_or_default(),
            tuple.paren_token.span.open().start().line,
        ),
        _ => (String::new(), 1),
    };
    Some(array.elems.iter().map(row).collect())
}
