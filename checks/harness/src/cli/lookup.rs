//! Finds the trace that a user names on the command line.

use super::names::suggestions;
use super::{Failure, fail};
use crate::check::Untraced;
use crate::trace::sorting::SharedSort;
use crate::trace::{Trace, TraceError};
use std::path::{Path, PathBuf};

/// Reads a trace, given by its path, by its name in `folder`, or by a prefix of its id.
pub(super) fn find(named: &Path, folder: &Path) -> Result<(PathBuf, Trace), Failure> {
    let path = locate(named, folder)?.ok_or_else(|| unknown(named, folder))?;
    match Trace::load(&path) {
        Ok(trace) => Ok((path, trace)),
        Err(error @ TraceError::Io { .. }) => Err(fail(error.to_string())),
        Err(error) => Err(fail(format!("{}: {error}", path.display()))),
    }
}

/// The file that `named` refers to, if there is one.
pub(super) fn locate(named: &Path, folder: &Path) -> Result<Option<PathBuf>, Failure> {
    if named.exists() {
        return Ok(Some(named.to_owned()));
    }
    let named = named.to_string_lossy();
    let by_name = ["", ".itf.json", ".json"].map(|ending| folder.join(format!("{named}{ending}")));
    let by_name = by_name.into_iter().find(|file| file.is_file());
    if by_name.is_some() || named.len() < 4 || !named.chars().all(|c| c.is_ascii_hexdigit()) {
        return Ok(by_name);
    }
    let identified = files(folder).into_iter().filter_map(|file| Some((Trace::load(&file).ok()?.id(), file)));
    let mut found: Vec<(String, PathBuf)> = identified.filter(|(id, _)| id.starts_with(&*named)).collect();
    found.dedup_by(|one, other| one.0 == other.0);
    if found.len() > 1 {
        let ids = suggestions(&named, found.iter().map(|(id, _)| id.as_str()));
        return Err(fail(format!("the id {named} matches several traces in {}; {ids}", folder.display())));
    }
    Ok(found.pop().map(|(_, file)| file))
}

/// The names of the traces in `folder`.
pub(super) fn names(folder: &Path) -> Vec<String> {
    let name = |file: &PathBuf| Some(file.file_stem()?.to_str()?.trim_end_matches(".itf").to_owned());
    files(folder).iter().filter_map(name).collect()
}

fn files(folder: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let mut files: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
    files.retain(|file| {
        file.to_str().is_some_and(|name| name.ends_with(".json") && !name.ends_with(Untraced::ENDING))
    });
    files.shared_sort();
    files
}

fn unknown(named: &Path, folder: &Path) -> Failure {
    if let (true, Err(error)) = (named.components().count() > 1, named.metadata()) {
        return fail(format!("{}: {error}", named.display()));
    }
    let (named, known) = (named.to_string_lossy(), names(folder));
    let known = suggestions(&named, known.iter().map(String::as_str));
    fail(format!("{named} is neither a file nor the id of a trace in {}; {known}", folder.display()))
}
