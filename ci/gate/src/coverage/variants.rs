//! Finds the request variants that no scope of a model sends, in the output of `quorate check --verbose`.

use super::runs::EXHAUSTIVE;
use std::collections::{BTreeMap, BTreeSet};

/// The beginning of the harness's remark.
const REMARK: &str = "      request variants that no run sends: ";

/// Variants, each with the variants around it, outermost first.
type Paths<'a> = BTreeSet<Vec<&'a str>>;

/// The section of the report.
pub(super) fn section(outputs: &[String]) -> String {
    let mut models: BTreeMap<String, Vec<Paths<'_>>> = BTreeMap::new();
    for (model, unsent) in outputs.iter().flat_map(|output| output.split("\n\n")).filter_map(world) {
        models.entry(model).or_default().push(unsent);
    }
    let mut section = "## Request variants that no scope sends\n\n".to_owned();
    for (model, scopes) in models {
        let is_unsent =
            |path: &[&str]| scopes.iter().all(|unsent| unsent.iter().any(|outer| path.starts_with(outer)));
        let unsent: BTreeSet<&Vec<&str>> = scopes.iter().flatten().filter(|path| is_unsent(path)).collect();
        let patterns: Vec<String> =
            unsent.iter().map(|path| format!("`{}{}`", path.join("("), ")".repeat(path.len() - 1))).collect();
        let patterns = if patterns.is_empty() { "none".to_owned() } else { patterns.join(", ") };
        section += &format!("* {model}: {patterns}\n");
    }
    section
}

/// The protocol and model of one check, and the variants that it does not send. `None` unless it is a complete
/// search or random runs of a world, since only those have the remark.
fn world(check: &str) -> Option<(String, Paths<'_>)> {
    let mut heading = check.trim_start().split(" · ");
    let (model, kind) = (heading.next()?, heading.next()?);
    let is_world = check.lines().any(|line| line.starts_with("  bounds: ") && line.contains(" replica"));
    let held = check.lines().find(|line| line.contains("holds (complete)") || line.contains("(sampled)"))?;
    let protocol = held.split(' ').nth(1)?;
    let unsent = check.lines().find_map(|line| line.strip_prefix(REMARK));
    let has_remark = unsent.is_some() || (is_world && (EXHAUSTIVE.contains(&kind) || kind == "random"));
    has_remark.then(|| (format!("{protocol} `{model}`"), paths(unsent.unwrap_or_default())))
}

/// Expands patterns such as `Read, Write(Delete | Rename)`.
fn paths(patterns: &str) -> Paths<'_> {
    let (mut paths, mut outer) = (Paths::new(), Vec::new());
    for piece in patterns.split_inclusive(['(', ')', '|', ',']) {
        let name = piece.trim_matches(['(', ')', '|', ',', ' ']);
        if piece.ends_with('(') {
            outer.push(name);
        } else if !name.is_empty() {
            paths.insert([&outer[..], &[name]].concat());
        }
        if piece.ends_with(')') {
            outer.pop();
        }
    }
    paths
}
