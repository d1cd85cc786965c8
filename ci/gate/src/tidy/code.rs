//! Rules about Rust code.

use super::source::{Position, Source, is_test_file};
use super::workspace::{Findings, Workspace};
use anyhow::Result;
use std::collections::{BTreeMap, BTreeSet};

const ADVISED_SOURCE_LINES: usize = 400;
const ADVISED_TEST_LINES: usize = 600;

/// The packages that define checks.
const CHECK_SOURCES: [&str; 6] = [
    "checks/models/src/",
    "checks/paxos/src/",
    "checks/lock/src/",
    "checks/balance/src/",
    "checks/node/src/",
    "checks/server/src/",
];

/// The types of `quorate::registry` that instantiate a search.
const CHECK_TYPES: [&str; 7] =
    ["Check", "Demonstration", "Inductive", "LockstepTest", "ProptestCheck", "Sampling", "Search"];

/// This test compiles a file of the runtime a second time, against loom.
const SECOND_BUILD: &str = "checks/tests/loom/tests/refine/lock.rs";

fn is_below(path: &str, directories: &[&str]) -> bool {
    directories.iter().any(|directory| path.starts_with(directory))
}

/// No `#[ignore]`, no `#[path]` outside [`SECOND_BUILD`], and no `unsafe` without a stated reason.
pub(super) fn attributes(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    for (path, source) in &workspace.sources {
        for attribute in &source.attributes {
            let text = &attribute.text;
            // Check the attribute itself or, for `cfg_attr`, each attribute inside it.
            let names = text.split(',').take(if text.starts_with("cfg_attr(") { usize::MAX } else { 1 });
            let has = |name| names.clone().any(|part| part.split(['=', ')']).next() == Some(name));
            let allows_unsafe =
                text.contains("unsafe_code") && (text.starts_with("allow") || text.starts_with("expect"));
            let message = if has("ignore") {
                "#[ignore] disables a test"
            } else if has("path") && path != SECOND_BUILD {
                "#[path] hides where a module is; use a package or an ordinary module"
            } else if allows_unsafe && !text.contains("reason=") {
                "allows unsafe code without a `reason`"
            } else {
                continue;
            };
            findings.add(path, attribute.line, message);
        }
    }
    Ok(())
}

/// Checks that only `Driver` calls `Machine::handle`, because the driver enforces the machine's contract. A
/// machine that wraps another may also call it, from its own `handle` or `drive`. All of the core's module `node` is
/// one such machine.
pub(super) fn driver(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    let others = ["impl/core/src/", "impl/server/src/", "checks/harness/src/", "checks/src/"];
    let is_covered = |path: &str| {
        (is_below(path, &others) || is_below(path, &CHECK_SOURCES))
            && !path.starts_with("impl/core/src/node/")
    };
    for (path, source) in workspace.sources.iter().filter(|(path, _)| is_covered(path)) {
        for call in source.calls.iter().filter(|call| call.name == "handle" && !call.at.is_test(path)) {
            if !call
                .at
                .function
                .is_some_and(|index| ["handle", "drive"].contains(&source.functions[index].name.as_str()))
            {
                findings.add(
                    path,
                    call.at.line,
                    "calls `handle`, which only Driver and wrapping machines may do",
                );
            }
        }
    }
    Ok(())
}

/// Checks that each function that builds or registers checks is `#[inline]`, so that a program compiles only
/// the checks that it runs.
pub(super) fn inline_checks(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    for (path, source) in workspace.sources.iter().filter(|(path, _)| is_below(path, &CHECK_SOURCES)) {
        let with_registry = functions_using(source, &["Registry"]);
        let adds = source.calls.iter().filter(|call| call.name == "add" || call.name.starts_with("register"));
        let registering =
            adds.filter_map(|call| call.at.function).filter(|index| with_registry.contains(index));
        for function in
            registering.chain(functions_using(source, &CHECK_TYPES)).map(|index| &source.functions[index])
        {
            if !function.is_compiled_by_caller {
                findings.add(
                    path,
                    function.line,
                    format!("`{}` builds or registers checks, so it must be #[inline]", function.name),
                );
            }
        }
    }
    Ok(())
}

/// The indices of the functions that use one of `types` from the crate `quorate`. Types of the same name from
/// other crates do not count.
fn functions_using(source: &Source, types: &[&str]) -> BTreeSet<usize> {
    let is_type = |segments: &[String]| {
        segments[0] == "quorate" && segments.iter().any(|name| types.contains(&name.as_str()))
    };
    let imports = source.references.iter().filter(|reference| is_type(&reference.segments));
    let bindings: Vec<&String> = imports.filter_map(|reference| reference.binding.as_ref()).collect();
    let uses = source
        .references
        .iter()
        .filter(|reference| is_type(&reference.segments) || bindings.contains(&&reference.segments[0]));
    uses.filter_map(|reference| reference.at.function).collect()
}

/// Checks that each property id has the same description throughout a protocol. Descriptions may differ after
/// their first colon.
pub(super) fn wordings(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    let mut first: BTreeMap<(&str, &str), (&str, &str, &Position)> = BTreeMap::new();
    for (path, source) in &workspace.sources {
        let directories = ["model/src/", "checks/models/src/", "checks/foreign/src/", "checks/"];
        let Some((protocol, _)) =
            directories.iter().find_map(|directory| path.strip_prefix(directory)?.split_once('/'))
        else {
            continue;
        };
        if !is_below(path, &directories[..3]) && !is_below(path, &CHECK_SOURCES) {
            continue;
        }
        for call in source.calls.iter().filter(|call| !call.at.is_test(path)) {
            let (
                "always" | "always_step" | "at_end" | "sometimes" | "property" | "eventually" | "leads_to"
                | "always_eventually" | "eventually_always",
                [id, wording, ..],
            ) = (call.name.as_str(), &call.strings[..])
            else {
                continue;
            };
            let (known, file, at) = *first.entry((protocol, id)).or_insert((wording, path, &call.at));
            if known.split(':').next() != wording.split(':').next() {
                findings.add(
                    path,
                    call.at.line,
                    format!("{id} is worded {wording:?} here, but {known:?} in {file}:{}", at.line),
                );
            }
        }
    }
    Ok(())
}

/// Checks that every `#[test]` is in a module of a target that `cargo test` runs.
pub(super) fn tests_that_never_run(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    let crates = workspace.crates();
    let tested = crates.iter().filter(|krate| krate.target.test).flat_map(|krate| krate.modules.values());
    let tested: BTreeSet<&str> = tested.map(|(path, _)| *path).collect();
    for (path, source) in &workspace.sources {
        // `checks/tla/tests/tla/guide.rs` includes these listings.
        let is_included = path.starts_with("checks/tla/snippets/");
        if tested.contains(path.as_str()) || is_included || is_async_crate_test(path) {
            continue;
        }
        if let Some(test) = source.attributes.iter().find(|attribute| attribute.is_test()) {
            findings.add(
                path,
                test.line,
                "this test never runs: no `mod` declares its file, or its target has `test = false`",
            );
        }
    }
    Ok(())
}

/// Whether `path` is a test program of the separate workspace that the deep gate's step `async-crates` tests.
fn is_async_crate_test(path: &str) -> bool {
    matches!(Vec::from_iter(path.split('/'))[..], ["checks", "tokio", "crates", _, "tests", _])
}

/// Points out long source files, which may have more than one job.
pub(super) fn file_sizes(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    let is_source = |path: &str| {
        [".rs", ".ts", ".tsx", ".mjs", ".js", ".css"].iter().any(|extension| path.ends_with(extension))
    };
    for (path, text) in workspace.files.iter().filter(|(path, _)| is_source(path)) {
        let lines = text.lines().count();
        let advised = if is_test_file(path) { ADVISED_TEST_LINES } else { ADVISED_SOURCE_LINES };
        if lines > advised {
            findings.advise(path, &format!("has {lines} lines; split it if it has several jobs"));
        }
    }
    Ok(())
}
