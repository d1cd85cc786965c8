//! Every public module of the harness begins with an example, and no example there hides a line.

use super::Finding;
use crate::tree::{File, Tree};

const RULE: &str = "examples";
const HARNESS: &str = "checks/harness/src/";

pub(super) fn check(tree: &Tree) -> Vec<Finding> {
    let mut findings = Vec::new();
    for file in tree.rust().filter(|file| file.path.starts_with(HARNESS)) {
        let folder = file.path.trim_end_matches(".rs").trim_end_matches("/mod").trim_end_matches("/lib");
        for name in file.code.lines().filter_map(|line| line.strip_prefix("pub mod ")?.strip_suffix(';')) {
            let module = tree
                .get(&format!("{folder}/{name}.rs"))
                .or_else(|| tree.get(&format!("{folder}/{name}/mod.rs")));
            if let Some(module) = module.filter(|module| examples(module).next().is_none()) {
                let (what, why) =
                    ("has no example".to_owned(), "a public module shows a use that can be pasted");
                findings.push(Finding { file: module.path.clone(), line: 1, rule: RULE, what, why });
            }
        }
        for (line, _) in examples(file).filter(|(_, text)| text.starts_with("# ")) {
            let (what, why) =
                ("hides a line of an example".to_owned(), "a reader would have to write that line");
            findings.push(Finding { file: file.path.clone(), line, rule: RULE, what, why });
        }
    }
    findings
}

/// The lines of the Rust examples in a file's documentation, with their numbers.
fn examples(file: &File) -> impl Iterator<Item = (usize, &str)> {
    let mut language = None;
    (1..).zip(file.text.lines().map(str::trim)).filter_map(move |(number, line)| {
        let text = line.strip_prefix("//!").or_else(|| line.strip_prefix("///"))?.trim();
        if let Some(name) = text.strip_prefix("```") {
            language = language.xor(Some(name));
            return None;
        }
        matches!(language?, "" | "rust" | "should_panic" | "no_run").then_some((number, text))
    })
}
