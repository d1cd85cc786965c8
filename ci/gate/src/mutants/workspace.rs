//! A mirror of the workspace below `target/`, with a private copy of the core to which patches are applied.
//!
//! Everything else in the mirror is a symbolic link, and it builds into the same target directory. Cargo identifies a
//! package by its path relative to the workspace root, so it reuses the harness and the models that the tests built. The
//! patched packages get other profile settings, which keeps their artifacts apart from those of the real core.

use super::patch::Mutant;
use super::schema::VARIABLE;
use crate::job::Job;
use crate::tree::{self, Files};
use anyhow::{Context, Result, ensure};
use cargo_metadata::Metadata;
use serde::Deserialize;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;

const DIRECTORY: &str = "target/quorate/mutants";

/// The directories that are copied rather than linked. Patches change the first two. The last compiles their files by
/// a relative path, which would lead from a link to the unpatched source.
const COPIED: [&str; 3] = ["impl/core", "impl/runtime", "checks/tests/loom"];

/// The packages that are compiled again when a patch changes. With incremental builds in small units, only the functions that
/// the patch affects are optimised again.
const REBUILT: [&str; 4] = ["quorate-core", "quorate-core-loom", "quorate-mutants", "quorate-runtime"];

/// The line of JSON that a search program prints.
#[derive(Clone, Deserialize, Debug)]
pub(super) struct Report {
    pub bounds: String,
    pub ended: String,
    pub states: u64,
    pub violated: Vec<Violation>,
    /// The properties that were never triggered.
    #[serde(default)]
    pub vacuous: Vec<String>,
}

#[derive(Clone, Deserialize, Debug)]
pub(super) struct Violation {
    pub property: String,
    pub steps: u64,
}

pub(super) struct Workspace<'a> {
    pub job: &'a Job<'a>,
    metadata: Metadata,
    _lock: File,
}

impl<'a> Workspace<'a> {
    /// Opens the mirror of the workspace, after waiting until no other process uses it.
    pub(super) fn open(job: &'a Job<'a>) -> Result<Workspace<'a>> {
        let root = job.root;
        fs::create_dir_all(root.join(DIRECTORY))?;
        let lock = File::create(root.join(DIRECTORY).with_extension("lock"))?;
        lock.lock()?;
        Ok(Workspace { job, metadata: tree::metadata(root)?, _lock: lock })
    }

    pub(super) fn target_directory(&self) -> &Path {
        self.metadata.target_directory.as_ref()
    }

    /// Compiles a search program against the core with these files replaced, and returns its path.
    pub(super) fn build(&self, program: &str, patched: &Files) -> Result<PathBuf> {
        self.build_named(&format!("mutant-{program}"), patched)
    }

    /// Like [`Workspace::build`], for any program of the workspace.
    pub(super) fn build_named(&self, name: &str, patched: &Files) -> Result<PathBuf> {
        let packages = self.metadata.workspace_packages();
        let mut targets =
            packages.iter().flat_map(|package| package.targets.iter().map(move |target| (package, target)));
        let (package, target) = targets
            .find(|(_, target)| target.name == name)
            .with_context(|| format!("there is no program {name}"))?;
        let (flag, directory) =
            if target.is_example() { ("--example", "debug/examples") } else { ("--bin", "debug") };
        let mut cargo = self.cargo("build", patched, &target.required_features)?;
        cargo.args([flag, name]);
        cargo.args(
            target.required_features.iter().map(|feature| format!("--features={}/{feature}", package.name)),
        );
        let output = cargo.output().context("cannot run cargo")?;
        ensure!(
            output.status.success(),
            "{name} does not compile:\n{}",
            String::from_utf8_lossy(&output.stderr)
        );
        Ok(self.metadata.target_directory.join(directory).join(name).into())
    }

    /// A cargo command for the core with these files replaced. The checks of `protocols` are built incrementally too.
    pub(super) fn cargo(&self, command: &str, patched: &Files, protocols: &[String]) -> Result<Command> {
        self.mirror("", patched)?;
        let mut cargo = self.job.command("cargo")?;
        // `--workspace` gives dependencies the features that they have in `cargo test`.
        cargo.args([command, "--quiet", "--locked", "--workspace", "--message-format", "short"]);
        cargo
            .arg("--target-dir")
            .arg(&self.metadata.target_directory)
            .current_dir(self.job.root.join(DIRECTORY));

        let members = self.metadata.workspace_packages();
        let checks = protocols.iter().map(|protocol| format!("quorate-checks-{protocol}"));
        for package in REBUILT.map(String::from).into_iter().chain(checks) {
            if members.iter().any(|member| member.name == package) {
                // These must differ from the settings of `cargo retest`, or it would use the patched core.
                let settings = ["incremental=true", "codegen-units=128"];
                cargo.args(
                    settings.map(|setting| format!("--config=profile.dev.package.{package}.{setting}")),
                );
            }
        }
        Ok(cargo)
    }

    /// Searches a scope with this mutant selected, or with none. With `trace`, prints the counterexample.
    pub(super) fn search(
        &self,
        program: &Path,
        mutant: Option<&Mutant>,
        scope: &str,
        trace: bool,
    ) -> Result<Report> {
        let id = mutant.map_or("", |mutant| &mutant.id);
        let mut command = self.job.command(program)?;
        // Disable backtraces, because a mutant may panic thousands of times in one search.
        command.arg(scope).args(trace.then_some("--trace")).env("RUST_BACKTRACE", "0").env(VARIABLE, id);
        command.args(mutant.map(|mutant| format!("--depth={}", mutant.steps + 1)));

        let output = command.output().with_context(|| format!("cannot run {}", program.display()))?;
        let errors = String::from_utf8_lossy(&output.stderr);
        if trace {
            crate::job::print(errors.trim_end());
        }
        serde_json::from_slice(&output.stdout)
            .with_context(|| format!("the search printed no result ({}): {errors}", output.status))
    }

    /// Brings one directory of the mirror up to date. `prefix` is its path with a final `/`, or empty for the root.
    fn mirror(&self, prefix: &str, patched: &Files) -> Result<()> {
        let (from, to) = (self.job.root.join(prefix), self.job.root.join(DIRECTORY).join(prefix));
        fs::create_dir_all(&to)?;
        for entry in fs::read_dir(&to)? {
            let entry = entry?;
            if !from.join(entry.file_name()).exists() {
                if entry.file_type()?.is_dir() {
                    fs::remove_dir_all(entry.path())
                } else {
                    fs::remove_file(entry.path())
                }?;
            }
        }
        for entry in fs::read_dir(&from)? {
            let name = entry?.file_name();
            let (path, source, copy) =
                (format!("{prefix}{}", name.display()), from.join(&name), to.join(&name));
            let is_copied = COPIED.iter().any(|directory| Path::new(&path).starts_with(directory));
            let contains_copy = COPIED.iter().any(|directory| Path::new(directory).starts_with(&path));
            if source.is_dir() && (is_copied || contains_copy) {
                // An older mirror may have a link here, through which a patch would reach the real source.
                if copy.is_symlink() {
                    fs::remove_file(&copy)?;
                }
                self.mirror(&format!("{path}/"), patched)?;
            } else if is_copied {
                let bytes = patched
                    .get(&path)
                    .map_or_else(|| fs::read(&source), |text| Ok(text.clone().into_bytes()))?;
                // Write the file only if it changed, because a new modification time would make cargo compile
                // it again.
                if !fs::read(&copy).is_ok_and(|old| old == bytes) {
                    fs::write(&copy, bytes)?;
                }
            } else if !["target", ".git", ".cargo"].contains(&path.as_str())
                && !fs::read_link(&copy).is_ok_and(|link| link == source)
            {
                drop(fs::remove_file(&copy));
                symlink(&source, &copy)?;
            }
        }
        Ok(())
    }
}

#[cfg(unix)]
use std::os::unix::fs::symlink;

#[cfg(not(unix))]
fn symlink(_: &Path, _: &Path) -> Result<()> {
    anyhow::bail!("the mutants run only on Unix")
}

#[cfg(test)]
mod tests {
    use super::COPIED;
    use crate::fixture::repository;
    use crate::tree;
    use std::path::Path;

    #[test]
    fn every_package_that_compiles_a_copied_file_is_copied_too() {
        let root = repository().canonicalize().unwrap();
        let is_copied = |file: &Path| {
            let file = file.canonicalize().unwrap();
            COPIED.iter().any(|directory| file.starts_with(root.join(directory)))
        };

        for package in tree::metadata(&root).unwrap().workspace_packages() {
            if package.targets.iter().any(|target| is_copied(target.src_path.as_ref())) {
                assert!(is_copied(package.manifest_path.as_ref()), "no mutant reaches {}", package.name);
            }
        }
    }
}
