//! The program `quorate-tla`: the harness's command line, for one specification.
//!
//! It takes the arguments that name the specification, registers that, and passes the others on.

use quorate::engine::Stop;
use quorate::prelude::*;
use quorate::validate::Validator;
use quorate_tla::Tla;
use std::ffi::OsString;
use std::panic::{self, AssertUnwindSafe};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

const PROGRAM: &str = "quorate-tla";

const ABOUT: &str = "Checks a TLA+ specification, and validates logs against it";

const USAGE: &str = "\
Usage:
  quorate-tla check SPEC.tla [OPTIONS]              search all states, as TLC does
  quorate-tla validate SPEC.tla LOG... [OPTIONS]    check that the logs describe a run of the specification
  quorate-tla explore [SPEC.tla] [TRACE]            open counterexamples in a browser
  quorate-tla replay SPEC.tla TRACE                 print a counterexample step by step
  quorate-tla trace export TRACE -o PAGE.html       write a counterexample as a page

Options for the specification:
  --config FILE             its configuration [default: SPEC.cfg]
  --constant NAME=VALUE     overrides a constant; may be repeated
  --safety-only             lets `check` pass without judging the liveness of the properties

`quorate-tla COMMAND --help` lists the other options of a command.

Exit codes:
  0  no violation, or the logs are accepted
  1  a violation, the logs are rejected, or a formula cannot be evaluated in some state
  2  invalid usage, or a file that cannot be read
  3  undecided: the run was interrupted, has reached a limit, or has left out a PROPERTY or a POSTCONDITION";

#[derive(Default)]
struct Arguments {
    module: Option<PathBuf>,
    config: Option<String>,
    constants: Vec<String>,
    is_safety_only: bool,
    /// Those for the harness, from the command on.
    others: Vec<OsString>,
}

fn main() -> ExitCode {
    run().unwrap_or_else(|message| {
        eprintln!("error: {message}");
        ExitCode::from(2)
    })
}

fn run() -> Result<ExitCode, String> {
    let mut arguments = Arguments::parse(std::env::args_os().skip(1))?;
    let command = arguments.others.first().map(|command| command.to_string_lossy().into_owned());
    let asks_for_help = arguments.others.iter().any(|argument| argument == "--help" || argument == "-h");

    // The harness prints commands for the next step, which must name the specification too.
    let mut registry = Registry::new(arguments.command_prefix().leak(), ABOUT);
    match (command.as_deref(), &arguments.module) {
        (None, _) => return Err(format!("expected a command\n\n{USAGE}")),
        (Some("help" | "--help" | "-h"), _) => {
            println!("{ABOUT}\n\n{USAGE}");
            return Ok(ExitCode::SUCCESS);
        }
        (Some(command @ ("check" | "validate")), _) if asks_for_help => {
            println!(
                "`{command}` takes SPEC.tla, --config FILE and --constant NAME=VALUE in place of a model's name.\n"
            );
            if command == "check" {
                println!("With --safety-only, it may pass without judging the liveness of the properties.\n");
            }
        }
        (Some(command @ ("check" | "validate")), None) => {
            return Err(format!("`{command}` expects a file that ends with .tla\n\n{USAGE}"));
        }
        (Some("validate"), _) if arguments.others.len() == 1 => {
            return Err(format!("`validate` expects a log after the specification\n\n{USAGE}"));
        }
        (Some("validate"), _) if arguments.is_safety_only => {
            return Err("`validate` never judges liveness, and takes no --safety-only".to_owned());
        }
        (_, None)
            if arguments.config.is_some() || !arguments.constants.is_empty() || arguments.is_safety_only =>
        {
            return Err("the options for a specification expect a file that ends with .tla".to_owned());
        }
        (_, None) => {}
        (Some(command), Some(module)) => {
            let name = module.file_stem().unwrap_or_default().to_string_lossy().into_owned();
            let spec = arguments.open(module)?;
            if command == "validate" {
                registry.validator(&name, stopping(|| Validator::new(spec))?);
                arguments.others.splice(1..1, ["--model".into(), name.into()]);
            } else {
                stopping(|| spec.init_states())?;
                let search = Search::new("tla", &name, spec, Form::debug()).stop(Stop::FirstViolation);
                registry.add(if arguments.is_safety_only {
                    search.bound("liveness", "waived")
                } else {
                    search
                });
            }
        }
    }

    arguments.others.insert(0, PROGRAM.into());
    Ok(quorate::cli::main_with(&registry, arguments.others))
}

impl Arguments {
    fn parse(mut all: impl Iterator<Item = OsString>) -> Result<Arguments, String> {
        let mut arguments = Arguments::default();
        while let Some(argument) = all.next() {
            let text = argument.to_string_lossy();
            let (flag, attached) =
                text.split_once('=').map_or((&*text, None), |(flag, value)| (flag, Some(value)));
            let mut value = || {
                let value = attached.map(str::to_owned).or_else(|| all.next()?.into_string().ok());
                value.ok_or_else(|| format!("{flag} expects a value"))
            };

            match flag {
                "--config" => arguments.config = Some(value()?),
                "--constant" => arguments.constants.push(value()?),
                "--safety-only" if attached.is_none() => arguments.is_safety_only = true,
                _ if !text.ends_with(".tla") => arguments.others.push(argument),
                _ if arguments.module.is_none() => arguments.module = Some(argument.into()),
                _ => return Err(format!("expected one specification, but got {text} too")),
            }
        }
        Ok(arguments)
    }

    fn command_prefix(&self) -> String {
        let mut words = vec![PROGRAM.to_owned()];
        words.extend(self.module.iter().map(|module| quoted(&module.to_string_lossy())));
        words.extend(self.config.iter().map(|config| format!("--config {}", quoted(config))));
        words.extend(self.constants.iter().map(|constant| format!("--constant {}", quoted(constant))));
        words.extend(self.is_safety_only.then(|| "--safety-only".to_owned()));
        words.join(" ")
    }

    fn open(&self, module: &Path) -> Result<Tla, String> {
        let config = self.config.as_ref().map_or_else(|| module.with_extension("cfg"), PathBuf::from);
        let mut spec = Tla::open_with(module, config).map_err(|error| error.to_string())?;
        for constant in &self.constants {
            let malformed = || format!("--constant expects NAME=VALUE, got `{constant}`");
            let (name, value) = constant.split_once('=').ok_or_else(malformed)?;
            spec = stopping(|| spec.constant(name.trim(), value))?;
        }
        Ok(if self.is_safety_only { spec.safety_only() } else { spec })
    }
}

/// A word as a shell would need it.
fn quoted(word: &str) -> String {
    shlex::try_quote(word).expect("expected no NUL in an argument").into_owned()
}

/// The library reports an unusable specification by a panic, so that a test fails. Here that is an error of usage.
fn stopping<T>(work: impl FnOnce() -> T) -> Result<T, String> {
    let hook = panic::take_hook();
    panic::set_hook(Box::new(|_| {}));
    let result = panic::catch_unwind(AssertUnwindSafe(work));
    panic::set_hook(hook);
    result.map_err(|payload| *payload.downcast::<String>().unwrap_or_default())
}
