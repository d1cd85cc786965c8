//! Sorts the command line into what this program reads, and what the harness does.
//!
//! TLC's options have one dash and a whole word, and the command may stand anywhere or be missing. A parser such as
//! clap takes neither.

use crate::PROGRAM;
use std::ffi::OsString;
use std::iter::Peekable;
use std::path::{Path, PathBuf};
use std::str::FromStr;

const COMMANDS: [&str; 7] = ["check", "validate", "explore", "replay", "trace", "list", "help"];

/// The harness's options with a value, which must not be taken for a command or a module.
const WITH_VALUE: &str = "--budget --extra-fields --hide --json --output -o --port --progress --property --states \
    --threads --time --traces --unlogged";

/// TLC's options that change neither a verdict nor a file that the user has asked for.
const IGNORED: &str =
    "-cleanup -difftrace -gzip -modelcheck -noGenerateSpecTE -noTE -noTEBin -nowarning -terse";
const IGNORED_WITH_VALUE: &str = "-aril -checkpoint -fp -fpbits -fpmem -lncheck -maxSetSize -metadir";

#[derive(Default)]
pub(crate) struct Arguments {
    pub module: Option<PathBuf>,
    config: Option<String>,
    pub constants: Vec<String>,
    pub library: Vec<PathBuf>,
    pub memory: Option<String>,
    pub is_safety_only: bool,
    pub allows_deadlock: bool,
    pub continues: bool,
    pub deviations: Option<u8>,
    pub simulates: bool,
    pub runs: Option<u64>,
    pub depth: Option<usize>,
    pub seed: Option<u64>,
    /// Those for the harness, with the command first.
    pub passed: Vec<OsString>,
}

fn is_among(list: &str, flag: &str) -> bool {
    list.split_whitespace().any(|own| own.eq_ignore_ascii_case(flag))
}

fn number<T: FromStr>(flag: &str, text: &str) -> Result<T, String> {
    text.parse().map_err(|_| format!("{flag} expects an integer, got `{text}`"))
}

impl Arguments {
    pub(crate) fn parse(all: impl Iterator<Item = OsString>) -> Result<Arguments, String> {
        let mut arguments = Arguments::default();
        let mut command = None;
        let mut all = all.peekable();
        while let Some(argument) = all.next() {
            let text = argument.to_string_lossy();
            let is_search = command.as_ref().is_none_or(|command| command == "check");
            let module = PathBuf::from(format!("{text}.tla"));

            if text.starts_with('-') {
                arguments.add_option(&text, &mut all)?;
            } else if command.is_none() && COMMANDS.contains(&&*text) {
                command = Some(argument);
            } else if text.ends_with(".tla") {
                arguments.set_module(argument.into())?;
            } else if is_search && (module.exists() || (command.is_none() && arguments.module.is_none())) {
                arguments.set_module(module)?;
            } else {
                arguments.passed.push(argument);
            }
        }

        arguments.passed.insert(0, command.unwrap_or_else(|| "check".into()));
        Ok(arguments)
    }

    fn set_module(&mut self, module: PathBuf) -> Result<(), String> {
        if self.module.is_some() {
            return Err(format!("expected one specification, but got {} too", module.display()));
        }
        self.module = Some(module);
        Ok(())
    }

    fn add_option(
        &mut self,
        text: &str,
        rest: &mut Peekable<impl Iterator<Item = OsString>>,
    ) -> Result<(), String> {
        let (flag, attached) = text.split_once('=').map_or((text, None), |(flag, value)| (flag, Some(value)));
        let mut value = || {
            let value = attached.map(str::to_owned).or_else(|| rest.next()?.into_string().ok());
            value.ok_or_else(|| format!("{flag} expects a value"))
        };

        match flag {
            "--config" | "-config" => self.config = Some(value()?),
            "--constant" => self.constants.push(value()?),
            "--library" => self.library.push(value()?.into()),
            "-DTLA-Library" => self.library.extend(std::env::split_paths(&value()?)),
            "--memory" => self.memory = Some(value()?),
            "--deviations" => self.deviations = Some(number(flag, &value()?)?),
            "-depth" => self.depth = Some(number(flag, &value()?)?),
            // TLC's seeds have a sign.
            "-seed" => self.seed = Some(number::<i128>(flag, &value()?)? as u64),
            "--threads" | "-workers" => {
                let count = value()?;
                if count != "auto" {
                    self.passed.extend(["--threads".into(), count.into()]);
                }
            }
            "-coverage" => eprintln!(
                "note: `-coverage {}` is ignored, but an action that is never enabled is named",
                value()?
            ),
            _ if is_among(IGNORED_WITH_VALUE, flag) => drop(value()?),
            _ if is_among(WITH_VALUE, flag) => self.passed.extend([flag.into(), value()?.into()]),
            _ => return self.add_switch(text, rest),
        }
        Ok(())
    }

    fn add_switch(
        &mut self,
        flag: &str,
        rest: &mut Peekable<impl Iterator<Item = OsString>>,
    ) -> Result<(), String> {
        match flag {
            "--safety-only" => self.is_safety_only = true,
            "-deadlock" => self.allows_deadlock = true,
            "-continue" => self.continues = true,
            "-tool" => eprintln!("note: -tool is ignored; `--json PATH` writes the results for a program"),
            "-help" => self.passed.push("--help".into()),
            "-simulate" => {
                self.simulates = true;
                let is_settings = |next: &OsString| {
                    next.to_str().is_some_and(|next| next.contains('=') && !next.starts_with('-'))
                };
                if let Some(settings) = rest.next_if(is_settings) {
                    self.add_simulation_settings(&settings.to_string_lossy())?;
                }
            }
            _ if is_among(IGNORED, flag) => {}
            _ if flag.starts_with("--") || flag.len() == 2 => self.passed.push(flag.into()),
            _ => {
                return Err(format!(
                    "the option {flag} is not supported; `{PROGRAM} --help` lists those that are"
                ));
            }
        }
        Ok(())
    }

    fn add_simulation_settings(&mut self, settings: &str) -> Result<(), String> {
        for setting in settings.split(',') {
            let Some(count) = setting.strip_prefix("num=") else {
                return Err(format!("-simulate takes only num=N, got `{setting}`"));
            };
            self.runs = Some(number("num", count)?);
        }
        Ok(())
    }

    pub(crate) fn command(&self) -> &str {
        self.passed[0].to_str().unwrap_or_default()
    }

    /// The harness's help for `check` and `validate` is about models in Rust.
    pub(crate) fn wants_help(&self) -> bool {
        let has_flag = self.passed.iter().any(|argument| argument == "--help" || argument == "-h");
        self.command() == "help" || (has_flag && matches!(self.command(), "check" | "validate"))
    }

    pub(crate) fn check_usage(&self) -> Result<(), String> {
        let command = self.command();
        let has_options = self.command_prefix() != PROGRAM;
        Err(match command {
            "check" | "validate" if self.module.is_none() => {
                format!("`{command}` expects a file that ends with .tla")
            }
            _ if self.module.is_none() && has_options => {
                "the options for a specification expect a file that ends with .tla".to_owned()
            }
            "validate" if self.passed.len() == 1 => {
                "`validate` expects a log after the specification".to_owned()
            }
            "validate" if self.is_safety_only => {
                "`validate` never judges liveness, and takes no --safety-only".to_owned()
            }
            "validate" if self.simulates => "`validate` takes no -simulate".to_owned(),
            _ if self.simulates && self.deviations.is_some() => "-simulate takes no --deviations".to_owned(),
            _ if self.runs == Some(0) || self.depth == Some(0) => {
                "num and -depth must be at least 1".to_owned()
            }
            _ => return Ok(()),
        })
    }

    /// As in TLC, the name needs no `.cfg`, and the file may be beside the module.
    pub(crate) fn config_of(&self, module: &Path) -> PathBuf {
        let Some(given) = &self.config else { return module.with_extension("cfg") };
        let names = [given.clone(), format!("{given}.cfg")];
        let folders = [Path::new(""), module.parent().unwrap_or(module)];

        let mut files = folders.iter().flat_map(|folder| names.iter().map(|name| folder.join(name)));
        files.find(|file| file.is_file()).unwrap_or_else(|| given.into())
    }

    /// The program with all arguments that decide what the model is.
    pub(crate) fn command_prefix(&self) -> String {
        let mut words = vec![PROGRAM.to_owned()];
        words.extend(self.module.iter().map(|module| quoted(&module.to_string_lossy())));
        words.extend(self.config.iter().map(|config| format!("--config {}", quoted(config))));
        words.extend(self.constants.iter().map(|constant| format!("--constant {}", quoted(constant))));
        words.extend(
            self.library.iter().map(|folder| format!("--library {}", quoted(&folder.to_string_lossy()))),
        );
        words.extend(self.allows_deadlock.then(|| "-deadlock".to_owned()));
        words.extend(self.is_safety_only.then(|| "--safety-only".to_owned()));
        words.extend(self.simulates.then(|| "-simulate".to_owned()));
        words.join(" ")
    }
}

/// A word as a shell would need it.
fn quoted(word: &str) -> String {
    shlex::try_quote(word).expect("expected no NUL in an argument").into_owned()
}
