//! The allowed dependencies between packages, checked on cargo's own data.

use super::{Finding, asleep, manifest::manifest_line, twin, unused};
use crate::tree::Tree;
use cargo_metadata::{DependencyKind, Metadata, MetadataCommand, Package, PackageId};
use std::{
    collections::{BTreeMap, VecDeque},
    io,
    path::Path,
};

const RULE: &str = "packages";
const ARROWS: &str = "the arrows between packages run one way: checks -> model -> spec, harness -> spec, machine, wire; core, wire -> machine; filter, tower -> core; machine, core, model, harness and checks -> flat";

/// The direct dependencies that each of our packages may have on others of ours, outside tests.
const OWN: [(&str, &[&str]); 18] = [
    ("quorate-allocator", &[]),
    ("quorate-spec", &[]),
    ("quorate-flat", &[]),
    ("quorate-machine", &["quorate-flat"]),
    ("quorate-wire", &["quorate-machine"]),
    ("quorate-ci", &[]),
    ("quorate-model", &["quorate-flat", "quorate-spec"]),
    ("quorate-core", &["quorate-flat", "quorate-machine"]),
    ("quorate-core-loom", &["quorate-flat", "quorate-machine"]),
    ("quorate-filter", &["quorate-core"]),
    ("quorate-tower", &["quorate-core", "quorate-machine"]),
    ("quorate", &["quorate-flat", "quorate-spec", "quorate-machine", "quorate-wire"]),
    ("quorate-foreign", &["quorate", "quorate-spec"]),
    (
        "quorate-model-checks",
        &["quorate", "quorate-flat", "quorate-machine", "quorate-model", "quorate-spec"],
    ),
    ("quorate-checks-balance", &A_PROTOCOL),
    ("quorate-checks-lock", &A_PROTOCOL),
    ("quorate-checks-paxos", &A_PROTOCOL),
    ("quorate-node", &["quorate-core", "quorate-filter", "quorate-machine", "quorate-wire"]),
];

/// The packages that the checks of one protocol may have. Those of another protocol are not among them.
const A_PROTOCOL: [&str; 7] = [
    "quorate",
    "quorate-core",
    "quorate-flat",
    "quorate-machine",
    "quorate-model",
    "quorate-model-checks",
    "quorate-spec",
];

/// Packages that may only have these direct dependencies.
const ONLY: [(&str, &[&str], &str); 3] = [
    ("quorate-machine", &["quorate-flat", "serde"], "what a user's production code depends on stays tiny"),
    (
        "quorate-core",
        &["foldhash", "quorate-flat", "quorate-machine", "serde", "smol_str", "thiserror"],
        "a core is plain data and needs no runtime",
    ),
    (
        "quorate-core-loom",
        &["foldhash", "loom", "quorate-flat", "quorate-machine", "serde", "smol_str", "thiserror"],
        "the twin is the core and loom",
    ),
];

/// Packages that must not be reached, not even indirectly.
const NEVER: [(&str, &[&str], &str); 3] = [
    (
        "quorate-core",
        &["tokio", "mio", "rand", "rand_core", "getrandom", "loom", "stateright"],
        "a core has no runtime, no randomness and no checker",
    ),
    (
        "quorate-machine",
        &["tokio", "mio", "rand", "rand_core", "getrandom", "loom", "stateright"],
        "the contract has no runtime, no randomness and no checker",
    ),
    (
        "quorate",
        &["loom", "tokio", "omnipaxos", "raft"],
        "the harness is published: users get no peer and no runtime with it",
    ),
];

/// The packages whose code runs in every search.
const SEARCHING: [&str; 3] = ["quorate", "quorate-core", "quorate-model"];

pub(super) fn check(tree: &Tree) -> Vec<Finding> {
    if tree.get("Cargo.toml").is_none() {
        return Vec::new();
    }
    let metadata = match metadata(&tree.root, true) {
        Ok(metadata) => metadata,
        Err(error) => {
            let what = format!("cargo metadata: {error}");
            let why = "without it no arrow between packages can be checked";
            return vec![Finding { file: "Cargo.toml".into(), line: 1, rule: RULE, what, why }];
        }
    };
    let mut findings = Vec::new();
    for package in metadata.workspace_packages() {
        direct(tree, package, &mut findings);
        reached(tree, &metadata, package, &mut findings);
    }
    unoptimised(tree, &metadata, &mut findings);
    twin::check(tree, &metadata, &mut findings);
    unused::check(tree, &metadata, &mut findings);
    asleep::check(tree, &metadata, &mut findings);
    findings
}

/// Cargo's data about the workspace at `root`; with `resolved`, also about all dependencies.
///
/// # Errors
/// If cargo fails; the error has its message.
pub(crate) fn metadata(root: &Path, resolved: bool) -> io::Result<Metadata> {
    let mut command = MetadataCommand::new();
    command.current_dir(root);
    if !resolved {
        command.no_deps();
    } else if root.join("Cargo.lock").exists() {
        command.other_options(["--locked".to_string()]);
    }
    command.exec().map_err(io::Error::other)
}

fn direct(tree: &Tree, package: &Package, findings: &mut Vec<Finding>) {
    let normal = package.dependencies.iter().filter(|d| d.kind != DependencyKind::Development);
    for dependency in normal {
        let name = dependency.name.as_str();
        let allowed = OWN.iter().find(|(owner, _)| package.name == *owner);
        if allowed.is_some_and(|(_, allowed)| name.starts_with("quorate") && !allowed.contains(&name)) {
            findings.push(finding(
                tree,
                package,
                name,
                format!("{} depends on {name}", package.name),
                ARROWS,
            ));
        }
        let only = ONLY.iter().find(|(owner, ..)| package.name == *owner);
        if let Some((_, allowed, why)) = only.filter(|(_, allowed, _)| !allowed.contains(&name)) {
            let what = format!("{} depends on {name}, not one of {}", package.name, allowed.join(", "));
            findings.push(finding(tree, package, name, what, why));
        }
    }
}

fn reached(tree: &Tree, metadata: &Metadata, package: &Package, findings: &mut Vec<Finding>) {
    for (_, banned, why) in NEVER.iter().filter(|(owner, ..)| package.name == *owner) {
        let chains = chains(metadata, &package.id);
        for (name, chain) in chains.iter().filter(|(name, _)| banned.contains(&name.as_str())) {
            let first = chain.get(1).unwrap_or(name);
            findings.push(finding(
                tree,
                package,
                first,
                format!("reaches {name}: {}", chain.join(" -> ")),
                why,
            ));
        }
    }
}

/// Finds the dependencies of the searches that the profile of the tests leaves without optimisation.
fn unoptimised(tree: &Tree, metadata: &Metadata, findings: &mut Vec<Finding>) {
    let why = "the searches would use its unoptimised instances of generic functions, and run several times as long";
    let searching =
        metadata.workspace_packages().into_iter().filter(|p| SEARCHING.contains(&p.name.as_str()));
    let reached: BTreeMap<_, _> = searching.flat_map(|package| chains(metadata, &package.id)).collect();
    for (line, text) in (1..).zip(tree.get("Cargo.toml").map_or("", |file| &file.text).lines()) {
        let name = text.split_once(" = {").filter(|(_, rest)| rest.contains("opt-level = 0"));
        if let Some(chain) = name.and_then(|(name, _)| reached.get(name)) {
            let what = format!("opt-level = 0 in {}", chain.join(" -> "));
            findings.push(Finding { file: "Cargo.toml".into(), line, rule: RULE, what, why });
        }
    }
}

/// Every package reached from `from` outside tests, with the shortest chain of names that leads to it.
fn chains(metadata: &Metadata, from: &PackageId) -> BTreeMap<String, Vec<String>> {
    let Some(resolve) = &metadata.resolve else { return BTreeMap::new() };
    let mut seen: BTreeMap<&PackageId, Vec<String>> = BTreeMap::new();
    let mut queue = VecDeque::from([(from, vec![metadata[from].name.to_string()])]);
    while let Some((id, chain)) = queue.pop_front() {
        if seen.contains_key(id) {
            continue;
        }
        let node = resolve.nodes.iter().find(|n| n.id == *id);
        for dependency in node.map_or(&[][..], |n| &n.deps) {
            if dependency.dep_kinds.iter().any(|k| k.kind != DependencyKind::Development) {
                let mut longer = chain.clone();
                longer.push(metadata[&dependency.pkg].name.to_string());
                queue.push_back((&dependency.pkg, longer));
            }
        }
        seen.insert(id, chain);
    }
    seen.into_values().map(|chain| (chain.last().cloned().unwrap_or_default(), chain)).collect()
}

fn finding(tree: &Tree, package: &Package, name: &str, what: String, why: &'static str) -> Finding {
    let (file, line) = manifest_line(tree, package, name);
    Finding { file, line, rule: RULE, what, why }
}
