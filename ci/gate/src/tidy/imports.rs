//! Rules about which file may import what.

use super::workspace::{Crate, Findings, Workspace};
use anyhow::Result;
use std::collections::BTreeMap;

const PROTOCOLS: [&str; 3] = ["paxos", "lock", "balance"];

/// The file with the earlier paths of the core's items.
const CORE_ALIASES: &str = "impl/core/src/renamed.rs";

/// The crates with a top-level module for each protocol.
const BY_PROTOCOL: [&str; 5] =
    ["quorate_model", "quorate_core", "quorate_core_loom", "quorate_checks", "quorate_model_checks"];

/// Checks that, within `checks/`, only the `refine` modules use both the model crate and the core crate.
pub(super) fn model_meets_core(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    let is_mapping = |path: &str| ["/refine/", "/refine.rs"].iter().any(|part| path.contains(part));
    for (path, source) in
        workspace.sources.iter().filter(|(path, _)| path.starts_with("checks/") && !is_mapping(path))
    {
        let core =
            ["quorate_core", "quorate_core_loom"].iter().find_map(|name| source.identifiers.get(*name));
        if let Some(line) = core.filter(|_| source.identifiers.contains_key("quorate_model")) {
            findings.add(
                path,
                *line,
                "uses both the core and the model, which only a `refine` module may do",
            );
        }
    }
    Ok(())
}

/// Whether the file `path` may import the code of `protocol`.
fn may_use(path: &str, protocol: &str) -> bool {
    let directories =
        ["model/src/", "impl/core/src/", "checks/models/src/", "checks/tests/program/", "checks/"];
    let Some((directory, rest)) =
        directories.iter().find_map(|directory| Some((directory, path.strip_prefix(directory)?)))
    else {
        return true;
    };
    match rest.split(['/', '.']).next().unwrap_or_default() {
        // Files named `*_on_paxos.rs` check another service on top of Paxos, so they may import Paxos.
        _ if protocol == "paxos" && path.starts_with("checks/") && path.ends_with("_on_paxos.rs") => true,
        own if PROTOCOLS.contains(&own) => own == protocol,
        "catalog" if *directory == "impl/core/src/" => protocol == "balance",
        "legacy" if *directory == "impl/core/src/" => protocol != "paxos",
        // The module `node` combines the protocols. The other shared modules of the model and the core may
        // not import any protocol.
        module => directory.starts_with("checks/") || ["lib", "node", "renamed"].contains(&module),
    }
}

/// No protocol imports another.
pub(super) fn protocols(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    for krate in workspace.crates() {
        for (module, (path, source)) in &krate.modules {
            for reference in &source.references {
                let used = match (krate.absolute(module, reference), &reference.segments[..]) {
                    (Some(absolute), _) => absolute.into_iter().next(),
                    (None, [name, second, ..]) if BY_PROTOCOL.contains(&name.as_str()) => {
                        Some(second.clone())
                    }
                    (None, segments) => segments[0].strip_prefix("quorate_checks_").map(String::from),
                };
                // The core's catalog is a part of the protocol `balance`.
                let used = used.map(|used| if used == "catalog" { "balance".to_owned() } else { used });
                if let Some(used) =
                    used.filter(|used| PROTOCOLS.contains(&used.as_str()) && !may_use(path, used))
                {
                    findings.add(
                        path,
                        reference.at.line,
                        format!("uses the protocol {used}, to which it does not belong"),
                    );
                }
            }
        }
    }
    Ok(())
}

/// Checks that no library or program in `impl/` imports a superseded module of the core, by any of its paths.
pub(super) fn legacy(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    let forbidden = legacy_paths(workspace);

    for krate in workspace.crates() {
        for (module, (path, source)) in krate.modules.iter().filter(|(_, (path, _))| is_shipped(path)) {
            for reference in source.references.iter().filter(|reference| !reference.at.is_test(path)) {
                let in_core = match &reference.segments[..] {
                    [first, rest @ ..] if first == "quorate_core" => Some(rest.to_vec()),
                    _ if path.starts_with("impl/core/") => krate.absolute(module, reference),
                    _ => None,
                };
                let Some(used) = in_core else { continue };

                if forbidden.iter().any(|prefix| used.starts_with(prefix)) {
                    findings.add(
                        path,
                        reference.at.line,
                        format!("uses {}, which is superseded", used.join("::")),
                    );
                }
            }
        }
    }
    Ok(())
}

fn is_shipped(path: &str) -> bool {
    let is_exempt =
        ["impl/core/src/legacy/", CORE_ALIASES, "impl/tests/core/"].iter().any(|it| path.starts_with(it));
    path.starts_with("impl/") && path.contains("/src/") && !is_exempt
}

/// The paths within the core that lead to superseded code: `legacy` itself, and its re-exports.
fn legacy_paths(workspace: &Workspace) -> Vec<Vec<String>> {
    let mut paths = vec![vec!["legacy".to_owned()]];
    let Some(aliases) = workspace.sources.get(CORE_ALIASES) else { return paths };

    for reference in &aliases.references {
        if reference.segments.get(1).is_some_and(|module| module == "legacy") {
            paths.push(reference.at.modules.iter().chain(&reference.binding).cloned().collect());
        }
    }
    paths
}

/// Maps each pair (importing module, imported module) in a crate to the line of the first such import.
/// Re-exports, and imports between a module and its descendants, do not count.
fn edges<'a>(krate: &'a Crate<'_>) -> BTreeMap<(&'a [String], &'a [String]), usize> {
    let mut edges = BTreeMap::new();
    for (from, (_, source)) in krate.modules.iter().filter(|(module, _)| **module != ["renamed"]) {
        for reference in source.references.iter().filter(|reference| !reference.is_reexport) {
            let to = krate.absolute(from, reference).and_then(|path| krate.definition(&path, 8));
            if let Some(to) = to.filter(|to| !to.starts_with(from) && !from.starts_with(to)) {
                edges.entry((&from[..], to)).or_insert(reference.at.line);
            }
        }
    }
    edges
}

/// Checks that no two files import each other, so that a reader can understand one before the other.
pub(super) fn mutual(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    for krate in workspace.crates() {
        let edges = edges(&krate);
        for (&(from, to), line) in edges.iter().filter(|((from, to), _)| from < to) {
            if let Some(back) = edges.get(&(to, from)) {
                let message =
                    format!("imports {}, which imports this file on line {back}", krate.modules[to].0);
                findings.add(krate.modules[from].0, *line, message);
            }
        }
    }
    Ok(())
}

/// Checks the layering of modules. In a core, imports may only go down the order `step`, role modules,
/// `state`, `message`. In a model, `state` and `action` import neither `step` nor `property`, and `step` and
/// `property` do not import each other.
pub(super) fn layers(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    let height = |module: &str| match module {
        "message" | "error" | "log" | "quorum" => 0,
        "state" => 1,
        "step" => 3,
        _ => 2,
    };
    for krate in workspace.crates() {
        for ((from, to), line) in edges(&krate) {
            let depth = from.iter().zip(to).take_while(|(one, other)| one == other).count();
            let (own, other) = (from[depth].as_str(), to[depth].as_str());
            let is_upward = match krate.target.name.as_str() {
                "quorate_core" => {
                    depth == 1 && PROTOCOLS.contains(&from[0].as_str()) && height(other) > height(own)
                }
                "quorate_model" => {
                    ["state", "action", "step", "property"].contains(&own)
                        && ["step", "property"].contains(&other)
                }
                _ => false,
            };
            if is_upward {
                findings.add(
                    krate.modules[from].0,
                    line,
                    format!("the layer `{own}` imports the layer `{other}`"),
                );
            }
        }
    }
    Ok(())
}

/// Checks that the core takes its synchronisation primitives from `sync.rs`, which switches between `std` and
/// loom. Loom could not test primitives from anywhere else. `Arc` is exempt, because it is the same type in
/// both builds.
pub(super) fn synchronisation(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    let is_restricted = |path: &str| path.starts_with("impl/core/src/") && path != "impl/core/src/sync.rs";
    for (path, source) in workspace.sources.iter().filter(|(path, _)| is_restricted(path)) {
        for reference in &source.references {
            let segments: Vec<&str> = reference.segments.iter().map(String::as_str).collect();
            if matches!(segments[..], ["std" | "core", "sync", ..] | ["loom", _, ..])
                && segments.get(2) != Some(&"Arc")
            {
                findings.add(
                    path,
                    reference.at.line,
                    format!("uses {} instead of crate::sync", segments.join("::")),
                );
            }
        }
        for attribute in source.attributes.iter().filter(|attribute| attribute.text.contains("feature=")) {
            // These two files may test a feature. They use it to exclude the modules that share
            // nothing between threads from the loom build.
            if !["impl/core/src/lib.rs", CORE_ALIASES].contains(&path.as_str()) {
                findings.add(
                    path,
                    attribute.line,
                    "depends on a feature, so loom would not check the code that ships",
                );
            }
        }
    }
    Ok(())
}
