//! `QUORATE_EXPLORE`: a test program serves the explorer with its models.

use super::folder;
use crate::explorer::{Server, Start};
use crate::registry::Registry;
use crate::trace::Trace;
use std::io::Write;
use std::path::Path;
use std::sync::OnceLock;
use std::{env, fs};

const VARIABLE: &str = "QUORATE_EXPLORE";

/// The port that `QUORATE_EXPLORE=1` tries first.
const USUAL_PORT: u16 = 7777;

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

/// Prints `message`, and serves the explorer until the process ends. The printed address opens `trace`.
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
    let page = trace.map_or_else(String::new, |trace| format!("t/{}", trace.id()));
    let text = format!("{message}\nOpen {}#/{page} in a browser. Press Ctrl-C to stop.\n", server.url());
    // libtest captures `eprintln!`, but not a write to the stream itself.
    let _ = std::io::stderr().write_all(text.as_bytes());
    server.run();
}

/// The command that serves the explorer from this program, after it has run `test`.
pub(super) fn command(test: Option<&str>) -> String {
    static SELECTION: OnceLock<String> = OnceLock::new();
    let selection = SELECTION.get_or_init(|| cargo_arguments().unwrap_or_default());

    let tier =
        env::var("QUORATE_TIER").map_or_else(|_| String::new(), |tier| format!(" QUORATE_TIER={tier}"));
    let filter = test.map_or_else(String::new, |test| format!(" -- --exact {}", quoted(test)));
    format!("{VARIABLE}=1{tier} cargo test{selection}{filter}")
}

/// The arguments with which `cargo test` runs only this program. Cargo tells a test neither the kind nor the exact name
/// of its target, but its record of the build has both: `.fingerprint/PACKAGE-HASH/test-KIND-NAME.json`.
fn cargo_arguments() -> Option<String> {
    let program = env::current_exe().ok()?;
    let (_, hash) = program.file_stem()?.to_str()?.rsplit_once('-')?;
    let profile = program.parent()?.parent()?;

    let names = |folder: &Path| {
        let entries = fs::read_dir(folder).into_iter().flatten().flatten();
        entries.filter_map(|entry| entry.file_name().into_string().ok())
    };
    let records = profile.join(".fingerprint");
    let record = names(&records).find(|name| name.ends_with(hash))?;
    let file =
        names(&records.join(&record)).find(|name| name.starts_with("test-") && name.ends_with(".json"))?;

    let (package, _) = record.rsplit_once('-')?;
    let target = match file.strip_prefix("test-")?.strip_suffix(".json")?.split_once('-')? {
        ("lib", _) => format!("-p {package} --lib"),
        // Selecting one package could resolve other features, and compile the dependencies again.
        ("integration", name) => format!("--workspace --test {}", name.strip_prefix("test-")?),
        (kind, name) => format!("-p {package} --{kind} {name}"),
    };
    Some(match profile.file_name()?.to_str()? {
        "debug" => format!(" {target}"),
        profile => format!(" --profile {profile} {target}"),
    })
}

/// A word for a POSIX shell.
fn quoted(word: &str) -> String {
    let is_plain = word.chars().all(|c| c.is_ascii_alphanumeric() || "-_:./+=".contains(c));
    if is_plain { word.to_owned() } else { format!("'{}'", word.replace('\'', r"'\''")) }
}
