//! Rules about which file may import what.

use super::cycles::Siblings;
use super::workspace::{Crate, Findings, Workspace};
use anyhow::Result;
use std::collections::BTreeMap;

const PROTOCOLS: [&str; 3] = ["paxos", "lock", "balance"];

/// The crates with a top-level module for each protocol.
const BY_PROTOCOL: [&str; 5] =
    ["quorate_model", "quorate_core", "quorate_core_loom", "quorate_checks", "quorate_model_checks"];

/// The top-level modules of the server, from the highest layer to the lowest.
const SERVER_LAYERS: &[&[&str]] = &[
    &["commands"],
    &["config"],
    &["console"],
    &["zookeeper", "consul", "dns", "admin"],
    &["access", "http"],
    &["engine"],
    &["cluster"],
    &["storage"],
    &["system"],
];

/// Parts of the paths of the mappings. The system that refines `choose` is built from that model's scopes.
const MAPPINGS: [&str; 5] =
    ["/mapping.rs", "/mapping/", "/refine.rs", "/refine/", "checks/balance/src/choose/"];

/// Checks that, within `checks/`, only the [`MAPPINGS`] use both the model crate and the core crate.
pub(super) fn model_meets_core(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    let is_mapping = |path: &str| MAPPINGS.iter().any(|part| path.contains(part));
    for (path, source) in
        workspace.sources.iter().filter(|(path, _)| path.starts_with("checks/") && !is_mapping(path))
    {
        let core =
            ["quorate_core", "quorate_core_loom"].iter().find_map(|name| source.identifiers.get(*name));
        if let Some(line) = core.filter(|_| source.identifiers.contains_key("quorate_model")) {
            findings.add(path, *line, "uses both the core and the model, which only a mapping may do");
        }
    }
    Ok(())
}

/// Whether the file `path` may import the code of `protocol`.
fn may_use(path: &str, protocol: &str) -> bool {
    let directories = ["model/src/", "impl/core/src/", "checks/models/src/", "checks/tests/slow/", "checks/"];
    let Some((directory, rest)) =
        directories.iter().find_map(|directory| Some((directory, path.strip_prefix(directory)?)))
    else {
        return true;
    };
    match rest.split(['/', '.']).next().unwrap_or_default() {
        // Files named `*_on_paxos.rs` check another service on top of Paxos, so they may import Paxos.
        _ if protocol == "paxos" && path.starts_with("checks/") && path.ends_with("_on_paxos.rs") => true,
        // The lock is checked on the node, whose log is Paxos.
        _ if protocol == "paxos" && path.starts_with("checks/lock/src/recipe/") => true,
        own if PROTOCOLS.contains(&own) => own == protocol,
        "catalog" if *directory == "impl/core/src/" => protocol == "balance",
        // The module `node` combines the protocols. The other shared modules of the model and the core may
        // not import any protocol.
        module => directory.starts_with("checks/") || ["lib", "node"].contains(&module),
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

/// Maps each pair (importing module, imported module) in a crate to the line of the first such import.
/// Re-exports, and imports between a module and its descendants, do not count.
fn edges<'a>(krate: &'a Crate<'_>) -> BTreeMap<(&'a [String], &'a [String]), usize> {
    let mut edges = BTreeMap::new();
    for (from, (_, source)) in &krate.modules {
        for reference in source.references.iter().filter(|reference| !reference.is_reexport) {
            let to = krate.absolute(from, reference).and_then(|path| krate.definition(&path, 8));
            if let Some(to) = to.filter(|to| !to.starts_with(from) && !from.starts_with(to)) {
                edges.entry((&from[..], to)).or_insert(reference.at.line);
            }
        }
    }
    edges
}

/// Whether this is a `tests.rs` file, or a part of one. Nothing imports it, so it may use higher modules.
fn is_unit_test(module: &[String]) -> bool {
    module.iter().any(|name| name == "tests")
}

/// Checks that sibling modules form no import cycle, so that a reader can understand one after the other.
pub(super) fn cycles(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    for krate in workspace.crates() {
        let mut siblings = Siblings::default();
        for ((from, to), line) in edges(&krate) {
            if !is_unit_test(from) || is_unit_test(to) {
                siblings.add(from, to, krate.modules[from].0, line);
            }
        }
        siblings.report_cycles(findings);
    }
    Ok(())
}

/// Like [`cycles`], for the files and folders of TypeScript. Imports of types and re-exports count too.
pub(super) fn typescript_cycles(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    let mut siblings = Siblings::default();
    for (path, text) in &workspace.files {
        let Some(stem) = typescript_stem(path) else { continue };
        let from: Vec<String> = stem.split('/').map(String::from).collect();

        for (index, line) in text.lines().enumerate() {
            for specifier in relative_imports(line) {
                siblings.add(&from, &resolve(&from, specifier), path, index + 1);
            }
        }
    }
    siblings.report_cycles(findings);
    Ok(())
}

fn typescript_stem(path: &str) -> Option<&str> {
    path.strip_suffix(".ts").or_else(|| path.strip_suffix(".tsx"))
}

/// The relative paths that follow `from` or `import` in a line of TypeScript.
fn relative_imports(line: &str) -> Vec<&str> {
    if line.trim_start().starts_with(['/', '*']) {
        return Vec::new();
    }

    let is_import = |before: &str| {
        let before = before.trim_end_matches([' ', '(']);
        before.ends_with("from") || before.ends_with("import")
    };
    let pieces: Vec<&str> = line.split(['"', '\'']).collect();
    pieces
        .windows(2)
        .filter(|pair| is_import(pair[0]) && pair[1].starts_with('.'))
        .map(|pair| pair[1])
        .collect()
}

/// The module that a relative path names in the TypeScript module `from`.
fn resolve(from: &[String], specifier: &str) -> Vec<String> {
    let mut module = from[..from.len() - 1].to_vec();
    for segment in typescript_stem(specifier).unwrap_or(specifier).split('/') {
        match segment {
            "." => {}
            ".." => drop(module.pop()),
            _ => module.push(segment.to_owned()),
        }
    }
    module
}

/// Checks that every module of the server has a layer, and neither imports nor re-exports a higher one.
pub(super) fn server_layers(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    let layer_of = |name: &str| SERVER_LAYERS.iter().position(|layer| layer.contains(&name));

    for krate in workspace.crates() {
        for (module, (path, source)) in &krate.modules {
            if !path.starts_with("impl/server/src/") || is_unit_test(module) {
                continue;
            }
            let Some(own) = module.first() else { continue };
            let Some(layer) = layer_of(own) else {
                findings.add(path, 1, format!("`{own}` is in no layer; see SERVER_LAYERS in {}", file!()));
                continue;
            };

            for reference in &source.references {
                let used = krate.absolute(module, reference).and_then(|item| krate.definition(&item, 8));
                if let Some([other, ..]) = used
                    && layer_of(other).is_some_and(|imported| imported < layer)
                {
                    findings.add(
                        path,
                        reference.at.line,
                        format!("the layer `{own}` imports the higher layer `{other}`"),
                    );
                }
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
            // Only this file may test a feature. It excludes the modules that share nothing between threads
            // from the loom build.
            if path != "impl/core/src/lib.rs" {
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
