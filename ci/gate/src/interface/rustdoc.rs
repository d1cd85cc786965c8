//! Runs rustdoc on the libraries of a workspace and reads its JSON.

use anyhow::{Context, Result, ensure};
use cargo_metadata::{Metadata, Target};
use rustdoc_types::{Crate, FORMAT_VERSION};
use serde::Deserialize;
use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;
use std::{env, fs};

const FLAGS: &str = "-Zunstable-options --output-format json --document-hidden-items --cap-lints allow";

/// Only build scripts and procedural macros are compiled to machine code, so nothing needs to be optimised.
const PROFILE: [&str; 2] = ["profile.interface.inherits='release'", "profile.interface.opt-level=0"];

/// Documents every library of the workspace whose package is not `exempt`.
pub(crate) fn document(metadata: &Metadata, exempt: &BTreeSet<String>) -> Result<Vec<Crate>> {
    let is_library = |target: &&Target| target.is_lib() || target.is_rlib() || target.is_proc_macro();
    let libraries: Vec<(&str, &str)> = (metadata.workspace_packages().into_iter())
        .filter(|package| !exempt.contains(package.name.as_str()))
        .filter_map(|package| Some((package.name.as_str(), &*package.targets.iter().find(is_library)?.name)))
        .collect();
    ensure!(!libraries.is_empty(), "{} has no library to compare", metadata.workspace_root);

    // Use a separate target directory. Setting `RUSTC_BOOTSTRAP` reruns build scripts, which would rebuild
    // the whole workspace in the usual one.
    let target = metadata.target_directory.join("quorate/interface");
    let output = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()))
        .current_dir(&metadata.workspace_root)
        .args([
            "doc",
            "--quiet",
            "--no-deps",
            "--lib",
            "--profile",
            "interface",
            "--target-dir",
            target.as_str(),
        ])
        .args(PROFILE.iter().flat_map(|setting| ["--config", setting]))
        .args(libraries.iter().flat_map(|(package, _)| ["--package", package]))
        .env("CARGO_BUILD_BUILD_DIR", &target)
        .env("RUSTC_BOOTSTRAP", "1")
        .env("RUSTDOCFLAGS", FLAGS)
        .env_remove("CARGO_ENCODED_RUSTDOCFLAGS")
        .output()
        .context("cannot run cargo")?;
    ensure!(output.status.success(), "cargo doc failed:\n{}", String::from_utf8_lossy(&output.stderr));
    libraries.iter().map(|(_, name)| read(target.join(format!("doc/{name}.json")).as_ref())).collect()
}

fn read(file: &Path) -> Result<Crate> {
    #[derive(Deserialize)]
    struct Version {
        format_version: u32,
    }
    let json = fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))?;
    let parsed = serde_json::from_str::<Crate>(&json);
    let found = match &parsed {
        Ok(library) => library.format_version,
        Err(_) => serde_json::from_str::<Version>(&json)?.format_version,
    };
    ensure!(
        found == FORMAT_VERSION,
        "expected version {FORMAT_VERSION} of rustdoc's JSON, found {found}: \
         use the workspace's `rust-version`, or update rustdoc-types to 0.{found}"
    );
    parsed.with_context(|| format!("cannot parse {}", file.display()))
}
