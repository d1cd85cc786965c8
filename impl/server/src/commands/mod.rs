//! What the command line starts. This layer wires the others together.

mod agent;
mod arguments;
mod import;
mod lock;
mod recover;
mod seeding;
mod serve;
mod usage;

use crate::config::{CommandLine, Config, Refused};
use anyhow::Result;
use arguments::{Arguments, Command};
use clap::FromArgMatches;
use quorate_net::log;
use std::ffi::OsString;
use std::process::ExitCode;
use tracing::{Level, info};

/// The exit code for an invalid configuration, as for an invalid command line.
const BAD_CONFIG: u8 = 2;

/// Runs `quorated` with the arguments of this process.
///
/// The exit code is 0 after SIGTERM or SIGINT, 2 for an invalid configuration, and 1 for any other failure.
pub fn main() -> ExitCode {
    main_with_version(env!("CARGO_PKG_VERSION"))
}

/// Like [`main`], with the text that `--version` prints after the program's name.
pub fn main_with_version(version: &'static str) -> ExitCode {
    let Arguments { command, check, server: command_line } =
        parse(Arguments::parser().version(version), std::env::args_os());
    tracing_subscriber::fmt()
        .with_max_level(command_line.log_level.parse().unwrap_or(Level::INFO))
        .with_target(false)
        // Another package of the same build may have enabled colours, which would end up in log files.
        .with_ansi(false)
        .with_writer(|| log::Stderr)
        .log_internal_errors(false)
        .init();

    // The other commands serve nobody, and mix log lines with output of their own.
    if matches!(command, None | Some(Command::Agent(_))) {
        log::start();
    }

    let exit_code = run(command, check, command_line);
    log::flush();
    exit_code
}

/// Runs `quorated` with these arguments, of which the first is the program's name. It installs no logger and no panic
/// hook, so one process can run several servers, as a simulation does.
#[doc(hidden)]
pub fn run_with_arguments(arguments: Vec<OsString>) -> ExitCode {
    let Arguments { command, check, server } = parse(Arguments::parser(), arguments);
    run(command, check, server)
}

fn parse(parser: clap::Command, arguments: impl IntoIterator<Item = OsString>) -> Arguments {
    Arguments::from_arg_matches(&parser.get_matches_from(arguments)).unwrap_or_else(|error| error.exit())
}

fn run(command: Option<Command>, check: bool, command_line: CommandLine) -> ExitCode {
    let result = match command {
        Some(command) => block_on(command.run()),
        None => match load(command_line, check) {
            Ok(_) if check => {
                info!("the configuration is valid");
                Ok(())
            }
            Ok(config) => block_on(serve::run(config)),
            Err(error) => {
                print_error(&error);
                return ExitCode::from(BAD_CONFIG);
            }
        },
    };

    if let Err(error) = result {
        print_error(&error);
        return if error.is::<Refused>() { ExitCode::from(BAD_CONFIG) } else { ExitCode::FAILURE };
    }
    ExitCode::SUCCESS
}

fn load(command_line: CommandLine, check: bool) -> Result<Config> {
    let config = Config::load(command_line)?;
    if check {
        serve::check(&config)?;
    }
    Ok(config)
}

fn print_error(error: &anyhow::Error) {
    log::write_line(&format!("error: {error:#}"));
}

fn block_on<T>(task: impl Future<Output = Result<T>>) -> Result<T> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let result = runtime.block_on(task);
    // A DNS lookup may hang, and must not delay the exit.
    runtime.shutdown_background();
    result
}
