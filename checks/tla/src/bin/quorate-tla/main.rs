//! The program `quorate-tla`: the harness's command line, for one specification.
//!
//! `arguments` takes those that name the specification, and translates TLC's. `check` and `simulate` make the checks,
//! whose results `report` puts in the terms of TLA+. The harness runs the command. `memory` guards its limit.

mod arguments;
mod check;
mod memory;
mod report;
mod simulate;

use arguments::Arguments;
use quorate::prelude::*;
use quorate::validate::Validator;
use quorate::verdict::error_in;
use quorate_tla::Tla;
use std::panic::{self, AssertUnwindSafe};
use std::path::Path;
use std::process::ExitCode;

/// A search spends much of its time on building and dropping small values.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const PROGRAM: &str = "quorate-tla";

const ABOUT: &str = "Checks a TLA+ specification, and validates logs against it";

const HELP: &str = include_str!("help.txt");

fn main() -> ExitCode {
    run().unwrap_or_else(|message| {
        eprintln!("error: {message}");
        ExitCode::from(2)
    })
}

fn run() -> Result<ExitCode, String> {
    let arguments = Arguments::parse(std::env::args_os().skip(1))?;
    if arguments.wants_help() {
        print!("{ABOUT}\n\n{HELP}");
        return Ok(ExitCode::SUCCESS);
    }
    arguments.check_usage().map_err(|problem| format!("{problem}\nSee `{PROGRAM} --help`."))?;

    // The harness prints commands for the next step, which must name the specification too.
    let mut registry = Registry::new(arguments.command_prefix().leak(), ABOUT);
    let mut passed = arguments.passed.clone();
    if let Some(module) = &arguments.module {
        memory::guard(arguments.memory.as_deref())?;
        let name = module.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let spec = open(&arguments, module)?;

        if arguments.command() == "validate" {
            registry.validator(&name, stopping(|| Validator::new(spec))?);
            passed.splice(1..1, ["--model".into(), name.into()]);
        } else {
            stopping(|| spec.init_states())?;
            check::register(&mut registry, &name, &spec, &arguments);
        }
    }

    if let Some(size) = arguments.memory.as_ref().filter(|_| arguments.command() == "check") {
        passed.extend(["--memory".into(), size.into()]);
    }
    // As in TLC, each property has its own line, and the statistics are shown.
    if arguments.command() == "check" && !passed.iter().any(|word| word == "-v" || word == "--verbose") {
        passed.push("--verbose".into());
    }
    passed.insert(0, PROGRAM.into());
    Ok(quorate::cli::main_with(&registry, passed))
}

fn open(arguments: &Arguments, module: &Path) -> Result<Tla, String> {
    // As in TLC, a module may also be in the working directory.
    let folders = [&arguments.library[..], &[".".into()]].concat();
    let mut spec =
        Tla::open_in(module, arguments.config_of(module), &folders).map_err(|error| error.to_string())?;

    for constant in &arguments.constants {
        let malformed = || format!("--constant expects NAME=VALUE, got `{constant}`");
        let (name, value) = constant.split_once('=').ok_or_else(malformed)?;
        spec = stopping(|| spec.constant(name.trim(), value))?;
    }
    if arguments.allows_deadlock {
        spec = spec.allow_deadlock();
    }
    if arguments.simulates {
        spec = spec.simulated();
    }
    Ok(if arguments.is_safety_only { spec.safety_only() } else { spec })
}

/// The library reports an unusable specification by a panic, so that a test fails. Here that is an error of usage.
fn stopping<T>(work: impl FnOnce() -> T) -> Result<T, String> {
    let hook = panic::take_hook();
    panic::set_hook(Box::new(|_| {}));
    let result = panic::catch_unwind(AssertUnwindSafe(work));
    panic::set_hook(hook);

    result.map_err(|payload| {
        let message = payload.downcast::<String>().unwrap_or_default();
        error_in(&message).unwrap_or(&message).to_owned()
    })
}
