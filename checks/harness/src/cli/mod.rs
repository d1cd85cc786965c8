//! The command line for a [`Registry`]: `check`, `list`, `replay`, `trace`, `defects`, `explore`, `validate` and `linearize`.
//!
//! ```no_run
//! use quorate::prelude::*;
//!
#![doc = include_str!("../../snippets/count.rs")]
//!
//! fn main() -> std::process::ExitCode {
//!     let mut registry = Registry::new("my-checks", "The checks of my protocol");
//!     registry.add(Search::new("counting", "count", Count, Form::serde()));
//!     quorate::cli::main(registry) // `cargo run -- check`, `cargo run -- explore`
//! }
//! ```
//!
//! | exit code | meaning |
//! |---|---|
//! | 0 | every result is as expected |
//! | 1 | a result is not as expected, or a trace does not replay |
//! | 2 | invalid usage, an unknown name, or a file that cannot be read or written |
//! | 3 | undecided: the run was interrupted, a limit cut a search short, or `--seeds` gave too few seeds |
//!
//! `replay` also exits with 0 for a trace that [`crate::test::complete`] wrote. It prints such a trace without
//! replaying it, because only the test has the model.

mod args;
mod brief;
mod check;
mod defects;
mod distributed;
mod explore;
mod linearize;
mod list;
mod lookup;
mod names;
mod out;
mod paint;
mod property;
mod rerun;
mod schedule;
mod stop;
#[cfg(test)]
mod tests;
mod text;
mod trace;
mod validate;

pub use rerun::run_check;
pub(crate) use rerun::run_unregistered;

use crate::check::Check;
use crate::escape::visible;
use crate::registry::Registry;
use crate::trace::sorting::inserted;
use crate::user_code::guard::caught;
use crate::verdict::error_in;
use args::{Cli, Command, TraceCommand};
use clap::{CommandFactory, FromArgMatches};
use out::Out;
use paint::Paint;
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::io::Write;
use std::process::ExitCode;

/// An error that ends a command with exit code 2.
pub(crate) struct Failure(String);

fn fail(message: String) -> Failure {
    Failure(message)
}

/// Runs the command line with the arguments of this process. For `check`, it handles SIGTERM as it does Ctrl-C.
pub fn main(registry: Registry) -> ExitCode {
    main_or(registry, &[])
}

/// Like [`main`], but if the process has no arguments, uses `default`, such as `&["check", "--quick"]`.
pub fn main_or(mut registry: Registry, default: &[&str]) -> ExitCode {
    let mut arguments: Vec<OsString> = std::env::args_os().collect();
    if let Some(program) = arguments.first() {
        registry.started_as(program.as_ref());
    }
    if arguments.len() == 1 {
        arguments.extend(default.iter().map(OsString::from));
    }
    main_with(&registry, arguments)
}

/// Like [`main`], for a program that has read some of its arguments itself. `arguments` begin with the program's name.
#[doc(hidden)]
pub fn main_with(registry: &Registry, arguments: Vec<OsString>) -> ExitCode {
    std::panic::set_hook(Box::new(|panic| {
        crate::user_code::guard::note_place(panic);
        if !crate::user_code::guard::is_quiet() && panic.payload_as_str().and_then(error_in).is_none() {
            panic.to_string().lines().for_each(|line| eprintln!("{}", visible(line)));
            let trace = std::backtrace::Backtrace::capture();
            if trace.status() == std::backtrace::BacktraceStatus::Captured {
                eprintln!("{trace}");
            }
        }
    }));
    if arguments.get(1).is_some_and(|command| command == "check") {
        stop::handle_sigterm();
    }
    ExitCode::from(painted(registry, arguments, &mut std::io::stdout(), Paint::for_stdout()))
}

/// Runs a command in this process and returns its exit code. Use it to test your own program.
///
/// `arguments` begin with the program's name. Output goes to `stdout`, coloured if `colours` is set. Errors, help
/// and `--json -` go to the process's own streams. `check` and `defects` install a Ctrl-C handler.
///
/// ```
/// use quorate::prelude::*;
///
#[doc = include_str!("../../snippets/count.rs")]
///
/// let mut registry = Registry::new("my-checks", "The checks of my protocol");
/// registry.add(Search::new("counting", "count", Count, Form::serde()));
/// let mut text = Vec::new();
/// assert_eq!(quorate::cli::run(&registry, ["my-checks", "list"], &mut text, false), 0);
/// assert!(String::from_utf8_lossy(&text).contains("counting"));
/// ```
pub fn run(
    registry: &Registry,
    arguments: impl IntoIterator<Item: Into<OsString>>,
    stdout: &mut dyn Write,
    colours: bool,
) -> u8 {
    let paint = if colours { Paint::on() } else { Paint::off() };
    painted(registry, arguments.into_iter().map(Into::into).collect(), stdout, paint)
}

/// The program's name without its folder.
fn program_name(registry: &Registry) -> &'static str {
    let program = registry.program();
    std::path::Path::new(program).file_stem().and_then(|stem| stem.to_str()).unwrap_or(program)
}

fn parser(registry: &Registry) -> clap::Command {
    Cli::command()
        .name(program_name(registry))
        .bin_name(registry.program())
        .about(registry.about())
        .version(registry.version)
        .after_help(args::after_help(registry.program()))
}

fn painted(registry: &Registry, arguments: Vec<OsString>, stdout: &mut dyn Write, paint: Paint) -> u8 {
    let matches = parser(registry).try_get_matches_from(arguments);
    let parsed = matches.and_then(|matches| Cli::from_arg_matches(&matches));
    let cli = match parsed {
        Ok(cli) => cli,
        Err(error) => {
            // clap reports `--help` as an error too. If the message cannot be printed, that failure is ignored.
            drop(error.print());
            return u8::try_from(error.exit_code()).unwrap_or(2);
        }
    };
    // Checks catch their own panics. This guard is for a model that panics while one of its traces is shown.
    match caught(|| execute(registry, &cli.command, stdout, paint)) {
        Ok(Ok(code)) => code,
        Ok(Err(Failure(message))) => {
            eprintln!("error: {}", visible(&message));
            2
        }
        Err(message) => {
            match error_in(&message) {
                Some(error) => eprintln!("error: {}", visible(error)),
                None => eprintln!("error: the model panicked: {}", visible(&message)),
            }
            1
        }
    }
}

fn execute(
    registry: &Registry,
    command: &Command,
    stdout: &mut dyn Write,
    paint: Paint,
) -> Result<u8, Failure> {
    let _silence = crate::logs::silence();
    let out = &mut Out::new(stdout, paint);
    match command {
        Command::Check(args) => check::check(registry, args, out, paint),
        Command::List { protocols, property: None } => list::list(registry, protocols, out, paint),
        Command::List { protocols, property: Some(property) } => {
            property::list_property(registry, protocols, property, out, paint)
        }
        Command::Replay { trace, traces, hide } => trace::replay(registry, trace, traces, hide, out, paint),
        Command::Trace(TraceCommand::Verify { traces }) => trace::verify(registry, traces, out, paint),
        Command::Trace(TraceCommand::Export { trace, output, hide }) => {
            trace::export(registry, trace, output, hide)
        }
        Command::Trace(TraceCommand::Minimise { trace, output, states }) => {
            trace::minimise(registry, trace, output, *states, out)
        }
        Command::Defects(args) => defects::defects(registry, args, crate::engine::on_ctrl_c(), out, paint),
        Command::Completions { shell } => {
            let mut script = Vec::new();
            clap_complete::generate(*shell, &mut parser(registry), program_name(registry), &mut script);
            for line in String::from_utf8_lossy(&script).lines() {
                out.line(line);
            }
            Ok(0)
        }
        Command::Explore(args) => explore::explore(registry, args, out),
        Command::Validate(args) => validate::validate(registry, args, out, paint),
        Command::Worker(args) => distributed::worker(registry, args),
        Command::Linearize(args) => linearize::linearize(registry.program(), args, out, paint),
    }
}

/// The error for a property `id` that none of the `checks` has.
fn unknown_property<'c>(checks: impl IntoIterator<Item = &'c Check>, id: &str) -> Failure {
    let properties = checks.into_iter().flat_map(Check::selectable);
    let known: BTreeSet<&str> = inserted(properties.map(|property| property.id.as_str()));
    fail(match known.is_empty() {
        true => "no checks are registered".to_owned(),
        false => {
            format!("unknown property {id}; {}. `list` describes them", names::suggestions(id, known))
        }
    })
}

/// Whether one of `names` is a protocol that the check is evidence for, or its model. The name of a protocol is never taken
/// for that of a model, and an empty list selects every check.
fn is_named(registry: &Registry, check: &Check, names: &[String]) -> bool {
    let identity = check.identity();
    let selects = |name: &String| {
        let is_protocol = registry.protocols().iter().any(|protocol| protocol.name == *name);
        if is_protocol { registry.is_about(check, name) } else { identity.model == *name }
    };
    names.is_empty() || names.iter().any(selects)
}

/// Fails unless each name is that of a protocol or a model.
fn known_names(registry: &Registry, names: &[String]) -> Result<(), Failure> {
    let protocols: Vec<&str> = registry.protocols().iter().map(|protocol| protocol.name.as_str()).collect();
    let checks = registry.checks().iter();
    let models: Vec<&str> = checks.map(|check| check.identity().model.as_str()).collect();

    for name in names.iter().map(String::as_str) {
        if !protocols.contains(&name) && !models.contains(&name) {
            let protocols = names::suggestions(name, protocols);
            let models = names::suggestions(name, models);
            return Err(fail(format!("unknown protocol {name}; {protocols}. As a model: {models}")));
        }
    }
    Ok(())
}
