//! `explore`: starts the explorer over stored traces and registered models.

use super::args::ExploreArgs;
use super::lookup;
use super::names::suggestions;
use super::out::Out;
use super::{Failure, fail};
use crate::explorer::{MAX_PAGE_BYTES, Server, Start, with_test};
use crate::registry::{LastRun, Registry};
use crate::trace::Trace;
use std::path::{Path, PathBuf};

/// The page to open first.
pub(super) enum Subject {
    /// A folder of traces.
    Folder(PathBuf),
    /// One trace file, and its id.
    File(PathBuf, String),
    /// The name by which the user selected a registered model.
    Model(String),
}

/// Serves the explorer until the process is interrupted.
pub(super) fn explore(registry: &Registry, args: &ExploreArgs, out: &mut Out<'_>) -> Result<u8, Failure> {
    let subject = subject(registry, args.what.as_deref(), &args.traces)?;
    let (place, page) = match &subject {
        Subject::Folder(folder) => (folder.clone(), "#/".to_owned()),
        Subject::File(file, id) => (file.clone(), format!("#/t/{id}")),
        Subject::Model(name) => (args.traces.clone(), format!("#/m/{}/", name.replace('/', "%2F"))),
    };
    let folder = if place.is_file() { place.parent().unwrap_or(Path::new("")) } else { &place };
    let defects = Some(super::defects::file(folder));
    // A check's trace is listed with the others. Any other file may lie in a folder of unrelated JSON.
    let is_of_check = place.is_file() && (folder == args.traces || LastRun::folder(folder).is_dir());
    let start =
        Start { place: if is_of_check { folder } else { &place }.to_owned(), port: args.port, defects };

    let server = Server::lazy(registry, &start).map_err(|error| cannot_listen(args.port, &error))?;
    if is_of_check {
        server.read_first(&place);
    }
    out.line(format!("Open {}{page} in a browser. Press Ctrl-C to stop.", server.url()));
    server.run();
    Ok(0)
}

fn cannot_listen(port: u16, error: &std::io::Error) -> Failure {
    fail(format!("cannot listen on port {port}: {error}; `--port 0` picks a free port"))
}

/// Renders the trace as a self-contained page that works offline.
pub(super) fn page(registry: &Registry, trace: &Trace) -> String {
    crate::explorer::page(&with_test(registry, trace), MAX_PAGE_BYTES)
}

/// Resolves the argument of `explore`. Names and ids of traces are looked up in the folder `traces`.
pub(super) fn subject(registry: &Registry, what: Option<&str>, traces: &Path) -> Result<Subject, Failure> {
    let Some(what) = what else { return Ok(Subject::Folder(traces.to_owned())) };
    let path = Path::new(what);
    if path.is_dir() {
        return Ok(Subject::Folder(path.to_owned()));
    }
    if registry.model_named(what).is_some() && !path.is_file() {
        return Ok(Subject::Model(what.to_owned()));
    }
    if let Some(file) = lookup::locate(path, traces)? {
        let (file, trace) = lookup::find(&file, traces)?;
        return Ok(Subject::File(file, trace.id()));
    }
    let stored = lookup::names(traces);
    let models = registry.models().flat_map(|live| [&live.identity().protocol, &live.identity().model]);
    let known = suggestions(what, models.chain(&stored).map(String::as_str));
    Err(fail(format!("{what} is not a file, folder, trace, protocol or model; {known}")))
}
