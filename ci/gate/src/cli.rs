//! The command line of the gate.

use clap::{Args, Parser};
use std::path::PathBuf;

/// The gate: runs everything that must pass, and prints one line for each step.
#[derive(Parser)]
#[command(name = "quorate-ci")]
pub(crate) enum Command {
    /// Run what must pass before a merge: format, rules, lints, docs, tests, and the full tier.
    Fast {
        /// Run only these steps.
        only: Vec<String>,
    },
    /// Run what takes hours: the deep tier, the tests at the full tier, all mutants, coverage, benches, packaging, installation, and the documented commands.
    ///
    /// It resumes: what has passed at this commit, with no uncommitted changes, does not run again.
    Deep {
        /// Run only these groups (`ship`, `strength`, `hunt`), steps, or parts of steps such as `check/paxos`.
        only: Vec<String>,
        /// Also run what has already passed at this commit.
        #[arg(long)]
        again: bool,
        /// Print the record and run nothing. Fails unless the steps have passed at this commit.
        #[arg(long, conflicts_with = "again")]
        status: bool,
    },
    /// Check the design rules that clippy cannot express: dependencies, imports, tests and documents.
    Tidy,
    /// Apply each mutant to a copy of the core, and check that the search named in its patch detects it.
    Mutants(Mutants),
    /// Check that each property and each complete search of production code is violated by its recorded mutant.
    Claims {
        /// Only the checks below these prefixes of protocol/kind/model/scope; all if none is named.
        checks: Vec<String>,
        /// Find only the missing mutants, and update checks/mutants/claims.tsv.
        #[arg(long)]
        write: bool,
    },
    /// Draw mutants uniformly from the shipped core, plant them in a scratch copy of the checkout, and list them.
    Draw(Draw),
    /// Run every bench once, without measuring.
    BenchSmoke,
    /// Rewrite every pinned file that needs no run of mutants: results, sentences, traces and the mutants' records.
    Pin {
        /// The results of the full tier, such as target/quorate/check.json from the step `check`. Without them, the checks run first.
        results: Option<PathBuf>,
    },
    /// Write the figures of the last measurement into docs/reference/performance.md.
    Performance {
        /// Measure first. Use an idle machine.
        #[arg(long)]
        measure: bool,
    },
    /// Measure which lines and branches of the core the checks of plain `cargo test` execute, and write the table into docs/assurance/checked.md.
    Coverage {
        /// Report the last measurement again, if the core has not changed since.
        #[arg(long)]
        resume: bool,
        /// Only print the table, and leave the manual as it is.
        #[arg(long)]
        plain: bool,
    },
}

#[derive(Args)]
pub(crate) struct Mutants {
    /// Only these mutants; all if none is named.
    pub ids: Vec<String>,
    /// Print the counterexamples.
    #[arg(long)]
    pub trace: bool,
    /// Record the results in checks/mutants.json, and the state counts in ci/expected-results.tsv.
    #[arg(long)]
    pub write: bool,
    /// Print a table of the mutants, and run no search.
    #[arg(long, conflicts_with_all = ["trace", "write", "refresh"])]
    pub list: bool,
    /// Update the fields of checks/mutants.json that come from the patches, and run no search.
    #[arg(long, conflicts_with_all = ["ids", "trace", "write"])]
    pub refresh: bool,
}

#[derive(Args)]
pub(crate) struct Draw {
    /// The scratch copy. Its core is replaced. There, QUORATE_MUTANT=N turns the mutant with the number N on.
    pub copy: PathBuf,
    /// The same seed draws the same mutants from the same source.
    #[arg(long)]
    pub seed: u64,
    /// The number of mutants.
    #[arg(long, default_value_t = 40)]
    pub count: usize,
    /// The numbers of mutants that do not compile. The next ones in the draw replace them.
    #[arg(long, value_delimiter = ',')]
    pub skip: Vec<usize>,
}
