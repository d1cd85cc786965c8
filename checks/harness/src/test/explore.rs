//! `QUORATE_EXPLORE`: a test program serves the explorer with its models.
//!
//! If the default port is taken, the program prints another one.

use super::{Written, folder, profile_folder};
use crate::check::Check;
use crate::explorer::{Server, Start};
use crate::registry::Registry;
use crate::trace::{Origin, Trace};
use std::borrow::Cow;
use std::cell::Cell;
use std::io::Write;
use std::path::Path;
use std::sync::LazyLock;
use std::{env, fs, thread};

const VARIABLE: &str = "QUORATE_EXPLORE";

/// The port that `QUORATE_EXPLORE=1` tries first.
const USUAL_PORT: u16 = 7777;

/// How many checks of a test may pass before one is served.
const SKIP: &str = "QUORATE_EXPLORE_SKIP";

thread_local! {
    /// The number of checks that the running test has begun.
    pub(super) static CHECKS: Cell<usize> = const { Cell::new(0) };
}

/// One check of the running test, or of `main`.
pub(super) struct Turn {
    /// The number of checks before this one.
    pub(super) earlier: usize,
    pub(super) written: Written,
}

impl Turn {
    pub(super) fn next() -> Turn {
        Turn { earlier: CHECKS.replace(CHECKS.get() + 1), written: Written::by_this_test() }
    }

    /// A doc test has no command, and a thread without a name belongs to no known test.
    pub(super) fn origin(&self) -> Origin {
        let thread = thread::current();
        let Some(test) = thread.name() else { return Origin::default() };

        let command = if test == "main" { main_command() } else { Some(command(Some(test))) };
        let skip = if self.earlier > 0 { format!("{SKIP}={} ", self.earlier) } else { String::new() };
        Origin {
            command: command.map(|command| skip + &command),
            test: test.rsplit("::").next().map(|function| (function.to_owned(), self.earlier)),
        }
    }

    /// Serves the explorer with the model of `check`, if that is asked for. Otherwise adds the command to `message`.
    pub(super) fn offer(&self, message: &mut String, check: Option<Check>, trace: Option<&Path>) {
        if let Some(ports) = ports() {
            let mut registry = Registry::new("cargo test", "The model of a test");
            registry.test_command = Some(test_command());
            if let Some(check) = check {
                registry.add(check);
            }
            serve(&registry, &ports, message, trace);
        } else if let Some(command) = self.origin().command {
            *message += &format!("\n  step through it: {command}");
        }
    }

    /// Whether the explorer is asked for even if this check passes.
    pub(super) fn serves_pass(&self) -> bool {
        let parse =
            |text: String| text.parse().unwrap_or_else(|_| panic!("{SKIP} must be a number, got {text:?}"));
        ports().is_some() && self.earlier >= env::var(SKIP).map_or(0, parse)
    }

    pub(super) fn serve_pass(&self, check: Option<Check>, trace: Option<&Path>) {
        let test = thread::current().name().unwrap_or("the test").to_owned();
        let number = self.earlier + 1;
        self.offer(
            &mut format!("Check {number} of {test} passes. {SKIP}={number} continues after it."),
            check,
            trace,
        );
    }
}

/// The ports to try, in order; `None` unless the explorer is asked for.
///
/// # Panics
/// If the variable is not a port.
pub(super) fn ports() -> Option<Vec<u16>> {
    let value = env::var_os(VARIABLE).filter(|value| !value.is_empty())?;
    match value.to_str().and_then(|value| value.parse().ok()) {
        Some(0) => None,
        Some(1) => Some(vec![USUAL_PORT, 0]),
        Some(port) => Some(vec![port]),
        None => panic!("{VARIABLE} must be 0, 1 or a port, got {value:?}"),
    }
}

/// Prints `message`, and serves the explorer until the process ends. The printed address opens `trace`, or
/// else the only model.
///
/// # Panics
/// If none of the ports is free.
pub(super) fn serve(registry: &Registry, ports: &[u16], message: &str, trace: Option<&Path>) {
    let listen = |port: &u16| Server::lazy(registry, &Start { place: folder(), port: *port, defects: None });
    let mut attempts = ports.iter().map(listen);
    let first = attempts.next().expect("expected a port");
    let server = first.or_else(|error| attempts.next().unwrap_or(Err(error))).unwrap_or_else(|error| {
        panic!("cannot listen on port {}: {error}; {VARIABLE}=1 picks a free port", ports[0])
    });

    let trace = trace.and_then(|file| Trace::load(file).ok());
    let page = match (trace, registry.checks()) {
        (Some(trace), _) => format!("t/{}", trace.id()),
        (None, [only]) if only.live().is_some() => {
            format!("m/{}/", only.identity().full_name().replace('/', "%2F").replace(' ', "%20"))
        }
        (None, _) => String::new(),
    };
    let text = format!("{message}\nOpen {}#/{page} in a browser. Press Ctrl-C to stop.\n", server.url());
    // libtest captures `eprintln!`, but not a write to the stream itself.
    let _ = std::io::stderr().write_all(text.as_bytes());
    server.run();
}

/// The command that serves the explorer from this program, after it has run `test`.
pub(super) fn command(test: Option<&str>) -> String {
    let setting = |name| env::var(name).map_or_else(|_| String::new(), |value| format!(" {name}={value}"));
    let settings = ["QUORATE_TIER", "QUORATE_SEED"].map(setting).concat();
    let filter = test.map_or_else(String::new, |test| format!(" -- --exact {}", quoted(test)));
    format!("{VARIABLE}=1{settings} {}{filter}", test_command())
}

/// The command that runs this test program.
pub(super) fn test_command() -> String {
    static SELECTION: LazyLock<String> = LazyLock::new(|| cargo_arguments().unwrap_or_default());
    format!("cargo test{}", *SELECTION)
}

/// Like [`command`], for a check in `main`: that of a binary, an example, or a test without libtest.
fn main_command() -> Option<String> {
    let profile = profile_folder()?;
    let program = env::current_exe().ok()?;
    // Cargo copies binaries and examples to these places, and runs a test where it has built it.
    let kind = match program.parent()?.strip_prefix(&profile).ok()?.to_str()? {
        "" => "bin",
        "examples" => "example",
        _ => return Some(command(None)),
    };

    let mut command = format!("{VARIABLE}=1 cargo run{}", profile_flag(&profile)?);
    command.extend(env::var("CARGO_PKG_NAME").map(|package| format!(" -p {package}")));
    command += &format!(" --{kind} {}", program.file_stem()?.to_str()?);
    for (index, argument) in env::args_os().skip(1).enumerate() {
        command += &format!("{} {}", if index == 0 { " --" } else { "" }, quoted(argument.to_str()?));
    }
    Some(command)
}

fn profile_flag(folder: &Path) -> Option<String> {
    Some(match folder.file_name()?.to_str()? {
        "debug" => String::new(),
        profile => format!(" --profile {profile}"),
    })
}

/// The arguments with which `cargo test` runs only this program. Cargo tells a test neither the kind nor the exact name
/// of its target, but its record of the build has both. For the program `build/PACKAGE/HASH/out/NAME-HASH`, that
/// record is `build/PACKAGE/HASH/fingerprint/test-KIND-NAME.json`.
fn cargo_arguments() -> Option<String> {
    let program = env::current_exe().ok()?;
    let unit = program.parent()?.parent()?;
    let package = unit.parent()?.file_name()?.to_str()?;

    let records = fs::read_dir(unit.join("fingerprint")).ok()?.flatten();
    let file = records
        .filter_map(|entry| entry.file_name().into_string().ok())
        .find(|name| name.starts_with("test-") && name.ends_with(".json"))?;

    let target = match file.strip_prefix("test-")?.strip_suffix(".json")?.split_once('-')? {
        ("lib", _) => format!("-p {package} --lib"),
        // Selecting one package could resolve other features, and compile the dependencies again.
        ("integration", name) => format!("--workspace --test {}", name.strip_prefix("test-")?),
        (kind, name) => format!("-p {package} --{kind} {name}"),
    };
    Some(format!("{} {target}", profile_flag(&profile_folder()?)?))
}

/// A word for a POSIX shell.
fn quoted(word: &str) -> Cow<'_, str> {
    shlex::try_quote(word).expect("expected no NUL in an argument or in a test's name")
}
