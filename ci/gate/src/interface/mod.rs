//! Detects breaking changes, by comparing the public interface of a workspace's libraries with the recorded
//! interface of earlier releases.
//!
//! ```text
//! rustdoc ─► index ─► names ─► describe ─► facts today ─┐
//!                       ▲                               ├─► compare
//! released/*.txt ───────┴────────────► recorded facts ──┘
//! ```
//!
//! An interface is a set of facts. The record only grows: `check` fails if a recorded fact no longer
//! holds or a new one is not recorded, and `update` adds facts but never drops one. A type keeps the name under which it
//! was first recorded, so renaming or moving it changes no fact as long as the old path still leads to it.
//!
//! The comparison does not see behaviour, the values of constants, the rules of a macro, the auto traits of a returned
//! `impl Trait`, items behind a feature that is off by default, or the version of a dependency whose types appear in a
//! signature. It errs on the strict side for a relaxed bound, a new defaulted parameter, a type that is replaced by a type
//! alias, and a re-exported module that is replaced by a copy.

mod compare;
mod describe;
mod history;
mod index;
mod names;
mod record;
mod rustdoc;
mod signature;
#[cfg(test)]
mod tests;

use crate::job::{Job, plain_command, print};
use crate::tree;
use anyhow::{Result, bail, ensure};
use cargo_metadata::{Metadata, MetadataCommand};
use clap::{Parser, ValueEnum};
use compare::Comparison;
use record::Facts;
use rustdoc::Warnings;
use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

/// Compares the public interface of the libraries with the record of what has been released.
#[derive(Parser)]
#[command(name = "quorate-interface")]
struct Arguments {
    action: Action,
    /// A directory within the workspace.
    #[arg(long, default_value = ".")]
    workspace: PathBuf,
    /// The directory of the record [default: ci/interface/released in the workspace].
    #[arg(long)]
    record: Option<PathBuf>,
}

#[derive(Clone, Copy, PartialEq, ValueEnum)]
enum Action {
    /// Fails on a breaking change, and on an addition that is not recorded. Writes nothing to the record.
    Check,
    /// Records additions. Fails on a breaking change, and then writes nothing.
    Update,
}

/// Runs the program `quorate-interface`.
pub fn main() -> ExitCode {
    match run(Arguments::parse()) {
        Ok(summary) => {
            print(&summary);
            ExitCode::SUCCESS
        }
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn run(Arguments { action, workspace, record }: Arguments) -> Result<String> {
    let metadata = MetadataCommand::new().current_dir(workspace).no_deps().exec()?;
    let workspaces = match record {
        Some(record) => vec![(metadata, record)],
        None => workspaces(metadata)?,
    };

    let mut summaries = Vec::new();
    for (metadata, record) in workspaces {
        summaries.push(perform(action, plain_command(cargo()), &metadata, &record, Warnings::Allow)?);
    }
    Ok(summaries.join("\n"))
}

fn cargo() -> OsString {
    env::var_os("CARGO").unwrap_or_else(|| "cargo".into())
}

/// The gate's step `docs`. One run of rustdoc both lints the documentation and describes the interface.
pub(crate) fn step(job: &mut Job<'_>) -> Result<()> {
    for (metadata, record) in workspaces(tree::metadata(job.root)?)? {
        let mut cargo = job.command(cargo())?;
        rustdoc::reuse_lint(&mut cargo);
        job.notes.push(perform(Action::Check, cargo, &metadata, &record, Warnings::Deny)?);
    }
    Ok(())
}

/// Records the additions to the interface, as `quorate-interface update` does.
pub(crate) fn update(job: &Job<'_>) -> Result<()> {
    for (metadata, record) in workspaces(tree::metadata(job.root)?)? {
        print(&perform(Action::Update, job.command(cargo())?, &metadata, &record, Warnings::Allow)?);
    }
    Ok(())
}

/// The main workspace and that of `quorate-tla`, each with the directory of its record.
fn workspaces(main: Metadata) -> Result<Vec<(Metadata, PathBuf)>> {
    let root = PathBuf::from(&main.workspace_root);
    let mut workspaces = vec![(main, root.join("ci/interface/released"))];
    if let Some(tla) = tree::tla_metadata(&root)? {
        workspaces.push((tla, root.join("ci/interface/tla")));
    }
    Ok(workspaces)
}

/// Compares the workspace with the record, and returns a line that sums up the result.
fn perform(
    action: Action,
    cargo: Command,
    metadata: &Metadata,
    directory: &Path,
    warnings: Warnings,
) -> Result<String> {
    let recorded = record::read(directory)?;
    history::ensure_nothing_dropped(directory, &recorded)?;
    let is_first = recorded.is_empty();
    ensure!(
        !is_first || action == Action::Update,
        "{} holds no record; `update` creates one",
        directory.display()
    );

    let index = index::Index::new(rustdoc::document(cargo, metadata, &record::exempt(directory)?, warnings)?);
    let current = describe::interface(&index, &names::Names::new(&index, &recorded));
    let current = names::undo_private_renames(&recorded, current);
    let comparison = Comparison::new(&recorded, &current);
    comparison.ensure_compatible()?;
    if !is_first {
        comparison.ensure_new_types_can_grow()?;
    }
    conclude(action, directory, &recorded, &comparison.added)
}

fn conclude(action: Action, directory: &Path, recorded: &Facts, added: &Facts) -> Result<String> {
    match action {
        Action::Check if added.is_empty() => {
            Ok(format!("the interface matches its {} recorded facts", recorded.len()))
        }
        Action::Check => bail!(
            "these additions are not recorded:\n{}\
             Make them private, or run `cargo run --bin quorate-interface -- update` and commit the result.",
            record::print(added)
        ),
        Action::Update => {
            record::write(directory, &(recorded | added))?;
            Ok(format!("recorded {} new facts in {}", added.len(), directory.display()))
        }
    }
}
