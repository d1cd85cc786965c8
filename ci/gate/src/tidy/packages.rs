//! Rules about packages and the dependencies between them.

use super::workspace::{Findings, Workspace};
use anyhow::Result;
use cargo_metadata::{DependencyKind, Metadata, Package};
use std::collections::BTreeSet;

const PROTOCOL_CHECKS: &str =
    "checks/harness checks/models checks/harness/spec impl/core impl/flat impl/machine model";

/// Each row has a package, and the workspace members that it and its tests may depend on. Packages are named
/// by their directory; a trailing `/` matches all packages in and below that directory. The first matching
/// row applies.
const ALLOWED: &[(&str, &str)] = &[
    ("impl/flat", ""),
    ("impl/machine", "impl/flat"),
    ("impl/wire", "impl/machine"),
    ("impl/core", "impl/flat impl/machine"),
    ("impl/internal/net", "impl/core"),
    ("impl/tower", "impl/core impl/flat impl/machine impl/internal/net"),
    ("impl/runtime", "impl/core impl/flat impl/internal/auth impl/internal/net impl/machine impl/wire"),
    ("impl/internal/allocator", ""),
    ("impl/internal/skip", ""),
    ("impl/internal/memory", ""),
    ("impl/internal/version", ""),
    ("impl/proxy", "impl/core impl/internal/net impl/tower impl/internal/version"),
    ("impl/core/tests/shipped", "impl/core impl/filter impl/flat impl/machine impl/wire"),
    ("impl/core/tests/library", "impl/core impl/core/tests/shipped impl/machine"),
    ("impl/server", "impl/"),
    ("impl/server/tests/fixtures", "impl/wire"),
    ("impl/server/tests", "impl/"),
    ("impl/", "impl/core impl/flat impl/machine"),
    ("model", "checks/harness/spec impl/flat"),
    ("checks/harness/spec", ""),
    ("checks/tests/loom", "impl/flat impl/machine"),
    ("checks/harness", "checks/harness/spec impl/flat impl/machine impl/internal/memory impl/wire"),
    (
        "checks/harness/tests",
        "checks/harness checks/harness/spec impl/flat impl/machine impl/internal/memory impl/wire",
    ),
    ("checks/harness/distributed", "checks/harness"),
    ("checks/tla", "checks/harness"),
    ("checks/tokio", "checks/harness"),
    ("checks/foreign", "checks/harness checks/harness/spec"),
    ("checks/models", "checks/harness checks/harness/spec impl/flat impl/machine model"),
    ("checks/server/recorded", "checks/harness model"),
    ("checks/paxos", PROTOCOL_CHECKS),
    (
        "checks/lock",
        "checks/harness checks/harness/spec checks/models checks/node impl/core impl/flat impl/machine model",
    ),
    ("checks/balance", PROTOCOL_CHECKS),
    (
        "checks/",
        "checks/ impl/core impl/filter impl/flat impl/machine impl/runtime impl/tower impl/wire model \
         impl/internal/allocator impl/internal/memory impl/internal/version impl/internal/skip",
    ),
    // The benches of the protocols build without the checker.
    ("benches", "impl/"),
    ("benches/network", "benches benches/traffic impl/"),
    ("benches/traffic", "impl/tower"),
    ("benches/engine", "benches checks/ impl/ model"),
    ("docs", "checks/ impl/ model"),
    ("ci", "ci/gate"),
    ("ci/gate", ""),
    ("ci/", "checks/ ci/ impl/ model"),
];

/// Each row has a package, and a further workspace member that only its tests may depend on.
const ALLOWED_IN_TESTS: &[(&str, &str)] = &[
    // The fault test gives the histories of real processes to the harness's linearizability checker.
    ("impl/server/tests", "checks/harness"),
    ("impl/server/tests", "checks/server/recorded"),
    ("impl/server/tests", "checks/tokio"),
    ("checks/harness/tests", "impl/internal/skip"),
    ("checks/tla", "checks/tokio"),
    ("checks/tla", "impl/internal/skip"),
    ("checks/tests/loom", "checks/harness"),
    ("checks/tests/loom", "impl/core"),
    ("checks/tests/loom", "model"),
    ("ci/gate", "impl/internal/skip"),
    ("impl/runtime", "impl/internal/skip"),
    ("impl/runtime", "impl/server/tests/fixtures"),
    ("impl/tower", "impl/tower"),
    ("impl/proxy", "benches/traffic"),
];

/// Each row has a package, and the only third-party crates that it may depend on outside tests.
const ONLY: &[(&str, &str)] = &[
    ("model", "serde stateright"),
    ("impl/wire", "crc32fast postcard serde thiserror"),
    ("impl/machine", "serde"),
    ("impl/core", "crc32fast foldhash postcard serde smol_str thiserror"),
];

/// Each row has a package, the crates that it must not depend on outside tests (even indirectly), and the
/// reason.
const NEVER: &[(&str, &str, &str)] = &[
    ("impl/", "loom stateright", "production code does not depend on a checker"),
    ("impl/core", "getrandom mio rand rand_core tokio", "a core has no runtime and no randomness"),
    ("impl/machine", "getrandom mio rand rand_core tokio", "a core has no runtime and no randomness"),
    (
        "checks/harness",
        "loom omnipaxos raft timely tokio",
        "users of the harness get no runtime and no third-party core with it",
    ),
    (
        "checks/tour",
        "foca omnipaxos quorate-benches quorate-foreign quorate-gate raft timely",
        "the first build must stay small",
    ),
];

fn matches(pattern: &str, directory: &str) -> bool {
    pattern == directory || (pattern.ends_with('/') && format!("{directory}/").starts_with(pattern))
}

fn directory(workspace: &Workspace, package: &Package) -> String {
    workspace.manifest(package).trim_end_matches("/Cargo.toml").to_owned()
}

/// Dependencies follow [`ALLOWED`], [`ALLOWED_IN_TESTS`], [`ONLY`] and [`NEVER`].
pub(super) fn directions(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    let members = workspace.metadata.workspace_packages();
    for package in &members {
        let (own, manifest) = (directory(workspace, package), workspace.manifest(package));
        let allowed = ALLOWED.iter().find(|(pattern, _)| matches(pattern, &own)).map_or("", |row| row.1);
        let only = ONLY.iter().find(|(pattern, _)| matches(pattern, &own)).map(|row| row.1);
        for dependency in &package.dependencies {
            let name = dependency.name.as_str();
            if let Some(member) = members.iter().find(|member| member.name == name) {
                let other = directory(workspace, member);
                let is_exempt = dependency.kind == DependencyKind::Development
                    && ALLOWED_IN_TESTS.contains(&(own.as_str(), other.as_str()));
                if !is_exempt && !allowed.split(' ').any(|pattern| matches(pattern, &other)) {
                    findings.add(
                        &manifest,
                        1,
                        format!("depends on {other}; the allowed members are [{allowed}]"),
                    );
                }
            } else if let Some(only) = only.filter(|only| !only.split(' ').any(|allowed| allowed == name))
                && dependency.kind != DependencyKind::Development
            {
                findings.add(
                    &manifest,
                    1,
                    format!("depends on {name}; the allowed third-party crates are [{only}]"),
                );
            }
        }
        for (_, banned, reason) in NEVER.iter().filter(|(pattern, ..)| matches(pattern, &own)) {
            for chain in chains(&workspace.metadata, package) {
                if banned.split(' ').any(|name| chain.last() == Some(&name)) {
                    findings.add(&manifest, 1, format!("depends on {}, but {reason}", chain.join(" -> ")));
                }
            }
        }
    }
    Ok(())
}

/// For each direct or indirect non-test dependency of `from`, the package names on a shortest dependency
/// chain to it.
fn chains<'a>(metadata: &'a Metadata, from: &'a Package) -> Vec<Vec<&'a str>> {
    let (mut found, mut seen, mut next) = (vec![(&from.id, Vec::new())], BTreeSet::new(), 0);
    while let Some((id, chain)) = found.get(next).cloned() {
        let nodes = metadata.resolve.iter().flat_map(|resolve| &resolve.nodes);
        for edge in nodes.filter(|node| node.id == *id).flat_map(|node| &node.deps) {
            if edge.dep_kinds.iter().any(|info| info.kind != DependencyKind::Development)
                && seen.insert(&edge.pkg)
            {
                found.push((&edge.pkg, [&chain[..], &[metadata[&edge.pkg].name.as_str()]].concat()));
            }
        }
        next += 1;
    }
    found.into_iter().map(|(_, chain)| chain).collect()
}

/// No package lies inside the `src/` of another.
pub(super) fn nesting(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    for manifest in
        workspace.files.keys().filter(|path| path.ends_with("/Cargo.toml") && path.contains("/src/"))
    {
        findings.add(manifest, 1, "this package is inside the `src/` of another");
    }
    Ok(())
}

/// Checks that each package uses all its dependencies, in code or in doc examples. `ci/features` is exempt,
/// because it exists only to list dependencies. So is a dependency for no target, which only limits a version.
pub(super) fn unused_dependencies(workspace: &Workspace, findings: &mut Findings) -> Result<()> {
    let crates = workspace.crates();
    for package in workspace
        .metadata
        .workspace_packages()
        .into_iter()
        .filter(|package| package.name != "quorate-features")
    {
        let own = crates.iter().filter(|krate| krate.package.id == package.id);
        let files: Vec<_> = own.flat_map(|krate| krate.modules.values()).collect();
        let mut texts: Vec<&String> = files.iter().map(|(path, _)| &workspace.files[*path]).collect();
        // A package may run the examples of the manual as doc tests.
        if texts.iter().any(|text| text.contains(".md\")]")) {
            let is_example = |path: &str| path.ends_with(".md") || path.contains("/snippets/");
            texts.extend(workspace.files.iter().filter(|(path, _)| is_example(path)).map(|(_, text)| text));
        }
        for dependency in &package.dependencies {
            if dependency.target.as_ref().is_some_and(|target| target.to_string() == "cfg(any())") {
                continue;
            }

            let name = dependency.rename.as_ref().unwrap_or(&dependency.name).replace('-', "_");
            let in_code = files.iter().any(|(_, source)| source.identifiers.contains_key(&name));
            if !in_code && !texts.iter().any(|text| text.contains(&format!("{name}::"))) {
                findings.add(
                    &workspace.manifest(package),
                    1,
                    format!("the dependency {} is unused", dependency.name),
                );
            }
        }
    }
    Ok(())
}
