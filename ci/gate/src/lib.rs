//! The CI gate of this repository: the checks that a change must pass.
//!
//! | module | job |
//! |---|---|
//! | `gate` | the steps of `fast` and `deep`, and their scheduling |
//! | `tidy` | the design rules that clippy cannot express |
//! | `results` | the pinned verdicts, state counts and excuses of the full tier |
//! | `sentences` | the pinned sentences of the properties |
//! | `mutants` | defects patched into a copy of the core, each of which a search must detect |
//! | `coverage` | the lines and branches of the core that the checks of plain `cargo test` execute |
//! | `docs` | the generated parts of the manual |

mod cli;
mod coverage;
mod docs;
#[cfg(test)]
mod fixture;
mod gate;
mod job;
mod listing;
mod mutants;
mod results;
mod sentences;
mod tidy;
mod tree;

use anyhow::Result;
use cli::Command;
use job::Job;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// Runs the program `quorate-ci`.
pub fn main() -> ExitCode {
    let command = gate::parse(std::env::args_os().collect()).unwrap_or_else(|error| error.exit());
    match run(&root(), command) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error:#}");
            ExitCode::FAILURE
        }
    }
}

/// The checkout that contains the current directory, or else the one in which this program was built.
fn root() -> PathBuf {
    let current = std::env::current_dir().unwrap_or_default();
    let built_in = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut candidates = current.ancestors().chain(built_in.ancestors());
    candidates.find(|directory| directory.join(".ci/run").exists()).unwrap_or(&current).to_owned()
}

fn run(root: &Path, command: Command) -> Result<()> {
    match command {
        Command::Fast { only } => gate::fast(root, &only),
        Command::Deep { only, status: true, .. } => gate::deep_status(root, &only),
        Command::Deep { only, again, .. } => gate::deep(root, &only, again),
        Command::BenchSmoke => gate::fast(root, &["bench-smoke".to_owned()]),
        Command::Tidy => {
            for advice in tidy::run(root)? {
                job::print(&advice);
            }
            job::print("tidy: no findings");
            Ok(())
        }
        Command::Mutants(options) if options.list => mutants::list(root, &options.ids),
        Command::Mutants(options) if options.refresh => mutants::refresh(root),
        Command::Mutants(options) => {
            mutants::run(&Job::new(root, "mutants"), &options.ids, options.trace, options.write)
        }
        Command::Draw(draw) => mutants::drawn::run(root, &draw),
        Command::Claims { checks, write } => mutants::claims::run(&Job::new(root, "claims"), &checks, write),
        Command::Pin { results } => gate::pin(root, results.as_deref()),
        Command::Performance { measure } => docs::performance::write(root, measure),
        Command::Coverage { resume, plain } => coverage::command(root, resume, !plain),
    }
}
