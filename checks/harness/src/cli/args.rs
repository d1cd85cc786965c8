//! Command-line arguments and help text.

use crate::distributed::{ClusterArgs, WorkerArgs};
use crate::linear::recorded::Specification;
use clap::{Args, Parser, Subcommand, ValueEnum};
use quorate_spec::Tier;
use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;

/// The text below the list of commands in `--help`: examples and exit codes.
pub(super) fn after_help(program: &str) -> String {
    format!(
        "\
Examples:
  {program} list                  list the protocols and their checks
  {program} check --quick         run the fast checks
  {program} check PROTOCOL -v     check one protocol and print every result
  {program} explore               open the resulting traces in a browser

Exit codes:
  0  every result is as expected
  1  a result is not as expected, or a trace does not replay
  2  invalid usage, an unknown name, or a file that cannot be read or written
  3  undecided: the run was interrupted or out of time, a limit cut a search short, or --seeds gave too few seeds"
    )
}

#[derive(Parser, Debug)]
pub(super) struct Cli {
    #[command(subcommand)]
    pub(super) command: Command,
}

#[derive(Subcommand, Debug)]
pub(super) enum Command {
    /// Run checks and compare each result with the expected one
    Check(CheckArgs),
    /// List the protocols, their checks and the expected results
    List {
        /// List only these protocols or models [default: all]
        #[arg(value_name = "NAME")]
        protocols: Vec<String>,
        /// Describe one property: where it is defined and checked, and which production code it depends on.
        /// Takes the property's id or words from its description
        #[arg(long, value_name = "ID")]
        property: Option<String>,
    },
    /// Print a trace step by step, and replay it against its model
    Replay {
        /// A trace file, or the name or id of a trace in the traces folder
        trace: String,
        /// The folder in which to look up trace names and ids
        #[arg(long, value_name = "DIR", default_value = crate::check::TRACES)]
        traces: PathBuf,
        /// Do not print these variables
        #[arg(long, value_name = "VARIABLE", value_delimiter = ',')]
        hide: Vec<String>,
    },
    /// Verify, shorten or export traces
    #[command(subcommand)]
    Trace(TraceCommand),
    /// Show which check detects which known defect (runs those checks; may take minutes)
    Defects(DefectsArgs),
    /// Browse traces and step through models in a web browser
    Explore(ExploreArgs),
    /// Check whether a recorded run of a real system is a run of a model
    Validate(super::validate::ValidateArgs),
    /// Check whether a recorded history of client operations is linearizable
    #[command(visible_alias = "linearise", after_help = LINEARIZE_HELP)]
    Linearize(LinearizeArgs),
    /// Take part in one `check --hosts` that another machine runs, then exit
    Worker(WorkerArgs),
    /// Print a script that completes this program's arguments in a shell
    Completions {
        /// The shell
        shell: clap_complete::Shell,
    },
}

#[derive(Args, Debug)]
pub(super) struct CheckArgs {
    /// Check only these protocols or models [default: all]
    #[arg(value_name = "NAME")]
    pub(super) protocols: Vec<String>,
    /// Check only the property with this id; `list` shows the ids
    #[arg(long, value_name = "ID")]
    pub(super) property: Option<String>,
    /// Run only the checks of the scope with this name, in any tier; `list` shows the names
    #[arg(long, value_name = "NAME")]
    pub(super) scope: Option<String>,
    /// Run only the randomized checks, with these seeds (TO is exclusive)
    #[arg(long, value_name = "FROM..TO", value_parser = seeds)]
    pub(super) seeds: Option<Range<u64>>,
    /// Run only the searches, and examine only the runs that leave the default order of steps at most K times
    #[arg(long, value_name = "K", conflicts_with_all = ["seeds", "processes", "hosts"])]
    pub(super) deviations: Option<u8>,
    /// Print one line per property; by default, more than 20 checks are summarized by model
    #[arg(long, short)]
    pub(super) verbose: bool,
    /// Run only the quick tier: checks that take about a second or less
    #[arg(long, conflicts_with = "deep")]
    pub(super) quick: bool,
    /// Leave out the quick tier, for example because tests have run it
    #[arg(long, conflicts_with = "quick")]
    pub(super) skip_quick: bool,
    /// Also run the deep tier: the largest scopes
    #[arg(long)]
    pub(super) deep: bool,
    /// Memory limit for the process, in GB or with a unit such as 512MiB; a check that would exceed it is cut short
    #[arg(long, value_name = "SIZE", default_value_t = 8.0, value_parser = gigabytes)]
    pub(super) memory: f64,
    /// Stop after this time, in seconds or with a unit such as 10m or 2h, and print the summary so far
    #[arg(long, value_name = "DURATION", value_parser = duration)]
    pub(super) time: Option<Duration>,
    /// Total number of worker threads [default: all cores]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    pub(super) threads: Option<u16>,
    #[command(flatten)]
    pub(super) cluster: ClusterArgs,
    /// Compare whole states instead of their hashes: slow, but detects a faulty `Hash`
    #[arg(long)]
    pub(super) audit: bool,
    /// Write the results as JSON Lines, one object per property; `-` for standard output
    #[arg(long, value_name = "PATH")]
    pub(super) json: Option<PathBuf>,
    /// The folder to which traces are written
    #[arg(long, value_name = "DIR", default_value = crate::check::TRACES)]
    pub(super) traces: PathBuf,
    /// When to show search progress on standard error
    #[arg(long, value_enum, default_value_t = Progress::Auto)]
    pub(super) progress: Progress,
}

impl CheckArgs {
    /// Whether the checks of `tier` run.
    pub(super) fn includes(&self, tier: Tier) -> bool {
        match tier {
            Tier::Quick => !self.skip_quick,
            Tier::Full => !self.quick,
            _ => self.deep || (self.scope.is_some() && !self.quick),
        }
    }
}

/// Parses seconds, or a number with the unit `s`, `m` or `h`.
fn duration(text: &str) -> Result<Duration, String> {
    let units = [("s", 1.0), ("m", 60.0), ("h", 3_600.0)];
    let with_unit = units.into_iter().find_map(|(unit, seconds)| Some((text.strip_suffix(unit)?, seconds)));
    let (number, seconds) = with_unit.unwrap_or((text, 1.0));

    match number.parse().map(|number: f64| Duration::try_from_secs_f64(number * seconds)) {
        Ok(Ok(time)) if !time.is_zero() => Ok(time),
        _ => Err("expected a time above 0, such as 600, 90s, 10m or 1.5h".to_owned()),
    }
}

/// Parses `FROM..TO`.
fn seeds(text: &str) -> Result<Range<u64>, String> {
    let form = "expected FROM..TO, two integers with TO exclusive, such as 300..400";
    let (from, to) = text.split_once("..").ok_or(form)?;
    let number = |text: &str| text.parse().map_err(|error| format!("{text:?}: {error}; {form}"));
    let (from, to): (u64, u64) = (number(from)?, number(to)?);
    if from >= to {
        return Err(format!("the range {from}..{to} is empty; {form}"));
    }
    Ok(from..to)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Progress {
    /// Only if standard error is a terminal
    Auto,
    /// Never
    Never,
}

#[derive(Subcommand, Debug)]
pub(super) enum TraceCommand {
    /// Replay traces and check that everything in the files matches the model
    Verify {
        /// Trace files, or names or ids of traces in target/quorate/traces
        #[arg(required = true)]
        traces: Vec<PathBuf>,
    },
    /// Export a trace as a web page (.html), a Rust test (.rs), Markdown (.md) or ITF (.json)
    Export {
        /// A trace file, or the name or id of a trace in target/quorate/traces
        trace: PathBuf,
        /// The file to write; its extension selects the format
        #[arg(short, long, value_name = "FILE")]
        output: PathBuf,
        /// Leave these variables out of the Markdown
        #[arg(long, value_name = "VARIABLE", value_delimiter = ',')]
        hide: Vec<String>,
    },
    /// Shorten a trace by removing the steps that are not needed to reproduce it
    #[command(visible_alias = "shorten")]
    Minimise {
        /// A trace file, or the name or id of a trace in target/quorate/traces
        trace: PathBuf,
        /// The file to write
        #[arg(short, long, value_name = "FILE")]
        output: PathBuf,
        /// Also search up to this many states for a shorter run; 0 disables the search
        #[arg(long, value_name = "N", default_value_t = 100_000)]
        states: u64,
    },
}

#[derive(Args, Debug)]
pub(super) struct DefectsArgs {
    /// The folder to which traces are written; the table goes to `defects.json` next to it
    #[arg(long, value_name = "DIR", default_value = crate::check::TRACES)]
    pub(super) traces: PathBuf,
}

#[derive(Args, Debug)]
pub(super) struct ExploreArgs {
    /// A trace's file, name or id, a folder of traces, a protocol or a model [default: the traces folder]
    #[arg(value_name = "TARGET")]
    pub(super) what: Option<String>,
    /// The folder in which to look up trace names and ids
    #[arg(long, value_name = "DIR", default_value = crate::check::TRACES)]
    pub(super) traces: PathBuf,
    /// The port to listen on (loopback only); 0 picks a free port
    #[arg(long, default_value_t = 7777)]
    pub(super) port: u16,
}

/// The text below the options in `linearize --help`.
const LINEARIZE_HELP: &str = r#"A history in JSON Lines has one event on each line; `type` is invoke, ok, fail or info:
  {"process": 0, "type": "invoke", "f": "write", "value": 7, "time": 10}
  {"process": 0, "type": "ok", "f": "write", "value": 7, "time": 25}

Exit codes:
  0  linearizable
  1  not linearizable
  2  invalid usage, an invalid history, or a file that cannot be read or written
  3  undecided: the budget ran out, no operation succeeded, a field may be misnamed, or a line may be a damaged event"#;

#[derive(Args, Debug)]
pub(super) struct LinearizeArgs {
    /// The history: a file in JSON, EDN or Jepsen's log format, a folder of Jepsen's store, or `-` for standard input
    pub(super) file: PathBuf,
    /// The object that the clients used
    #[arg(long, value_enum, value_name = "NAME")]
    pub(super) spec: Specification,
    /// The value of a register or key before the first write, in JSON or EDN [default: nil]
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true)]
    pub(super) initial: Option<String>,
    /// The fields of the history that stand for neither `time`, `key` nor `value`
    #[arg(long, value_name = "FIELD", value_delimiter = ',')]
    pub(super) extra_fields: Vec<String>,
    /// The maximum number of search steps for each key; beyond it the result is "unknown"
    #[arg(long, value_name = "STEPS", default_value_t = 10_000_000, value_parser = clap::value_parser!(u64).range(1..))]
    pub(super) budget: u64,
    /// The search's memory, in GB or with a unit; beyond it the result is "unknown" [default: half of the available]
    #[arg(long, value_name = "SIZE", value_parser = gigabytes)]
    pub(super) memory: Option<f64>,
    /// The folder to which the trace is written
    #[arg(long, value_name = "DIR", default_value = crate::check::TRACES)]
    pub(super) traces: PathBuf,
}

/// Parses a number of gigabytes, or a size with a unit.
fn gigabytes(text: &str) -> Result<f64, String> {
    let with_unit = parse_size::parse_size(text).map(|bytes| bytes as f64 / 1e9);
    match text.parse().or(with_unit) {
        Ok(number) if number.is_finite() && number > 0.0 => Ok(number),
        _ => Err("expected a number above 0, such as 8, 0.5 or 512MiB".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::{duration, gigabytes, seeds};

    #[test]
    fn a_time_is_positive_and_may_have_a_unit() {
        assert_eq!(
            ["600", "90s", "10m", "1.5h"].map(|text| duration(text).unwrap().as_secs()),
            [600, 90, 600, 5_400]
        );
        for text in ["", "0", "-1", "m", "10ms", "nan", "inf", "1e30h"] {
            assert!(duration(text).is_err(), "{text}");
        }
    }

    #[test]
    fn memory_is_in_gigabytes_unless_it_has_a_unit() {
        assert_eq!(gigabytes("8"), Ok(8.0));
        assert_eq!(gigabytes("500MB"), Ok(0.5));
        assert!(gigabytes("0MiB").is_err());
    }

    #[test]
    fn an_invalid_seed_range_is_rejected_with_the_reason() {
        let problem = |range: &str| seeds(range).unwrap_err();
        assert!(problem("9..5").contains("the range 9..5 is empty"), "{}", problem("9..5"));
        assert!(problem("a..5").contains("\"a\""), "{}", problem("a..5"));
        assert!(problem("5").contains("FROM..TO"), "{}", problem("5"));
        assert_eq!(seeds("3592..3593"), Ok(3592..3593));
    }
}
