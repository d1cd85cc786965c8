//! Runs rustdoc on the libraries of a workspace and reads its JSON.

use anyhow::{Context, Result, ensure};
use cargo_metadata::{Metadata, Target};
use rustdoc_types::{Crate, FORMAT_VERSION};
use serde::Deserialize;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;

const FLAGS: &str = "-Zunstable-options --output-format json --document-hidden-items";

/// What becomes of rustdoc's warnings.
#[derive(Clone, Copy)]
pub(super) enum Warnings {
    Allow,
    Deny,
}

/// Gives `cargo` the variables that `cargo clippy -- -D warnings` sets. They are a part of each library's fingerprint, so
/// without them `cargo doc` would check the libraries of the workspace again after the step `lint`.
pub(super) fn reuse_lint(cargo: &mut Command) {
    let Ok(sysroot) = Command::new("rustc").args(["--print", "sysroot"]).output() else { return };
    let driver = Path::new(String::from_utf8_lossy(&sysroot.stdout).trim()).join("bin/clippy-driver");
    if driver.exists() {
        cargo.env("RUSTC_WORKSPACE_WRAPPER", driver);
        cargo.env("CLIPPY_ARGS", "-D__CLIPPY_HACKERY__warnings__CLIPPY_HACKERY__");
    }
}

/// Documents the workspace, and returns every library whose package is not `exempt`.
///
/// It uses the usual profile and target directory, so cargo reuses the dependencies that clippy has checked.
pub(super) fn document(
    mut cargo: Command,
    metadata: &Metadata,
    exempt: &BTreeSet<String>,
    warnings: Warnings,
) -> Result<Vec<Crate>> {
    let target = metadata.target_directory.as_std_path();
    let is_library = |target: &&Target| target.is_lib() || target.is_rlib() || target.is_proc_macro();
    let mut files = Vec::new();
    for package in metadata.workspace_packages() {
        if let Some(library) = package.targets.iter().find(is_library)
            && !exempt.contains(package.name.as_str())
        {
            ensure!(library.doc, "{} has `doc = false`, so its interface cannot be compared", package.name);
            files.push(target.join(format!("doc/{}.json", library.name)));
        }
    }
    ensure!(!files.is_empty(), "{} has no library to compare", metadata.workspace_root);

    let lints = match warnings {
        Warnings::Allow => "--cap-lints allow",
        Warnings::Deny => "-D warnings",
    };
    cargo
        .current_dir(&metadata.workspace_root)
        .args(["doc", "--quiet", "--workspace", "--no-deps", "--keep-going", "--target-dir"])
        .arg(target)
        .env("RUSTDOCFLAGS", format!("{FLAGS} {lints}"))
        .env_remove("CARGO_ENCODED_RUSTDOCFLAGS");
    allow_unstable_options(&mut cargo, &target.join("quorate/interface"))?;
    let output = cargo.output().context("cannot run cargo")?;
    ensure!(output.status.success(), "cargo doc failed:\n{}", String::from_utf8_lossy(&output.stderr));
    files.iter().map(|file| read(file)).collect()
}

/// Sets `RUSTC_BOOTSTRAP` for rustdoc alone. If cargo saw it, it would rerun build scripts and rebuild the workspace.
#[cfg(unix)]
fn allow_unstable_options(cargo: &mut Command, scratch: &Path) -> Result<()> {
    use std::os::unix::fs::PermissionsExt;
    let wrapper = scratch.join("rustdoc");
    fs::create_dir_all(scratch)?;
    fs::write(&wrapper, "#!/bin/sh\nRUSTC_BOOTSTRAP=1 exec rustdoc \"$@\"\n")?;
    fs::set_permissions(&wrapper, fs::Permissions::from_mode(0o755))?;
    cargo.env("RUSTDOC", wrapper);
    Ok(())
}

/// Without a shell for a wrapper, cargo sees `RUSTC_BOOTSTRAP`, and so needs a build directory of its own.
#[cfg(not(unix))]
fn allow_unstable_options(cargo: &mut Command, scratch: &Path) -> Result<()> {
    cargo.env("RUSTC_BOOTSTRAP", "1").env("CARGO_BUILD_BUILD_DIR", scratch);
    Ok(())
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
