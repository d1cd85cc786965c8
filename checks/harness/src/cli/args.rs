//! The command line's arguments.

use clap::{Args, Parser, Subcommand, ValueEnum};
use quorate_spec::Tier;
use std::ops::Range;
use std::path::PathBuf;

/// Exit codes, as `--help` lists them.
pub(super) const EXIT_CODES: &str = "\
Exit codes:
  0  every expectation is met; `replay` only shows the trace of `test::complete`
  1  an expectation is not met, or a trace does not replay
  2  bad usage, an unknown name, or a file that cannot be used
  3  interrupted, or cut where complete was meant";

#[derive(Parser, Debug)]
#[command(version, after_help = EXIT_CODES, disable_help_subcommand = true)]
pub(super) struct Cli {
    #[command(subcommand)]
    pub(super) command: Command,
}

#[derive(Subcommand, Debug)]
pub(super) enum Command {
    /// Run the checks of all protocols, or of those named
    Check(CheckArgs),
    /// List the protocols, their checks, and the expected results
    List {
        /// Only these protocols
        protocols: Vec<String>,
        /// Only this property, by its id or by words of its sentence: what it says, where it is checked, and the
        /// lines of production code on which it rests
        #[arg(long, value_name = "ID")]
        property: Option<String>,
    },
    /// Show a trace step by step, replaying it in its model
    Replay {
        /// A trace file, or the id of one in the traces folder
        trace: String,
        /// The folder in which traces are looked up by id
        #[arg(long, value_name = "DIR", default_value = crate::registry::TRACES)]
        traces: PathBuf,
    },
    /// Verify, shorten or export traces
    #[command(subcommand)]
    Trace(TraceCommand),
    /// Run the checks of known defects, which takes minutes, and show which check detects which defect
    #[command(alias = "report")]
    Defects(DefectsArgs),
    /// Start the explorer: look at traces, and step through models, in the browser
    Explore(ExploreArgs),
}

#[derive(Args, Debug)]
pub(super) struct CheckArgs {
    /// Only these protocols
    pub(super) protocols: Vec<String>,
    /// Only this property, by its id
    #[arg(long, value_name = "ID")]
    pub(super) property: Option<String>,
    /// Only the checks of this scope, by its whole name; that of a planted defect is `p01-duel`
    #[arg(long, value_name = "NAME")]
    pub(super) scope: Option<String>,
    /// Only the checks that make random runs, with these seeds instead of their own
    #[arg(long, value_name = "FROM..TO", value_parser = seeds)]
    pub(super) seeds: Option<Range<u64>>,
    /// Print a line for each property. Without this, the results of more than 20 checks are summed up by model
    #[arg(long, short)]
    pub(super) verbose: bool,
    /// Run only the quick tier: the checks that take about a second or less
    #[arg(long, conflicts_with = "deep")]
    pub(super) quick: bool,
    /// Also run the deep tier: larger scopes, whose searches may be cut, which is reported
    #[arg(long)]
    pub(super) deep: bool,
    /// Cut searches and random runs before this process uses this many gigabytes
    #[arg(long, value_name = "GB", default_value_t = 8.0, value_parser = gigabytes)]
    pub(super) memory: f64,
    /// Threads for all checks together [default: all cores]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    pub(super) threads: Option<u16>,
    /// Store whole states and compare them: slow, but detects a broken `Hash`
    #[arg(long)]
    pub(super) audit: bool,
    /// Write one JSON object per property and line; `-` for standard output
    #[arg(long, value_name = "PATH")]
    pub(super) json: Option<PathBuf>,
    /// The folder for traces
    #[arg(long, value_name = "DIR", default_value = crate::registry::TRACES)]
    pub(super) traces: PathBuf,
    /// Show progress on standard error, if it is a terminal
    #[arg(long, value_enum, default_value_t = Progress::Auto)]
    pub(super) progress: Progress,
}

impl CheckArgs {
    /// The last tier that runs.
    pub(super) fn tier(&self) -> Tier {
        match (self.quick, self.deep) {
            (true, _) => Tier::Quick,
            (_, true) => Tier::Deep,
            _ => Tier::Full,
        }
    }
}

/// Parses `FROM..TO`.
fn seeds(text: &str) -> Result<Range<u64>, String> {
    let form = "seeds are FROM..TO, two whole numbers, TO not among them: 300..400";
    let (from, to) = text.split_once("..").ok_or(form)?;
    let number = |text: &str| text.parse().map_err(|error| format!("{text:?}: {error}; {form}"));
    let (from, to): (u64, u64) = (number(from)?, number(to)?);
    if from >= to {
        return Err(format!("there is no seed from {from} to below {to}; {form}"));
    }
    Ok(from..to)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Progress {
    /// On a terminal
    Auto,
    /// Not at all
    Never,
}

#[derive(Subcommand, Debug)]
pub(super) enum TraceCommand {
    /// Replay traces and compare all of their contents
    Verify {
        /// Trace files
        #[arg(required = true)]
        traces: Vec<PathBuf>,
    },
    /// Write a trace as a page (.html), a Rust test (.rs) or Markdown (.md)
    Export {
        /// A trace file
        trace: PathBuf,
        /// The file to write; its extension selects the format
        #[arg(short, long, value_name = "FILE")]
        output: PathBuf,
    },
    /// Drop the steps that the finding does not need
    #[command(visible_alias = "shorten")]
    Minimise {
        /// A trace file
        trace: PathBuf,
        /// The file to write
        #[arg(short, long, value_name = "FILE")]
        output: PathBuf,
        /// Also search this many states for a shorter run
        #[arg(long, default_value_t = 100_000)]
        states: u64,
    },
}

#[derive(Args, Debug)]
pub(super) struct DefectsArgs {
    /// The folder for traces; the table is written next to it, to `defects.json`
    #[arg(long, value_name = "DIR", default_value = crate::registry::TRACES)]
    pub(super) traces: PathBuf,
}

#[derive(Args, Debug)]
pub(super) struct ExploreArgs {
    /// A trace, a folder of traces, a protocol or a model [default: target/quorate/traces]
    pub(super) what: Option<String>,
    /// The port on the loopback interface; 0 takes a free one
    #[arg(long, default_value_t = 7777)]
    pub(super) port: u16,
    /// Serve stateright's own Explorer over the model, or that of a trace, instead
    #[arg(long)]
    pub(super) stateright: bool,
}

fn gigabytes(text: &str) -> Result<f64, String> {
    let number = text.parse().ok().filter(|number: &f64| number.is_finite() && *number > 0.0);
    number.ok_or_else(|| "expected a number above 0, such as 8 or 0.5".to_owned())
}

#[cfg(test)]
mod tests {
    use super::seeds;

    #[test]
    fn a_range_of_seeds_that_is_refused_says_why() {
        let problem = |range: &str| seeds(range).unwrap_err();
        assert!(problem("9..5").contains("there is no seed from 9 to below 5"), "{}", problem("9..5"));
        assert!(problem("a..5").contains("\"a\""), "{}", problem("a..5"));
        assert!(problem("5").contains("FROM..TO"), "{}", problem("5"));
        assert_eq!(seeds("3592..3593"), Ok(3592..3593));
    }
}
