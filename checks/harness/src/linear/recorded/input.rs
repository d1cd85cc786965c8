//! Reads the text of a history from a file, a pipe or a folder of Jepsen's store.
//!
//! The text may be UTF-8, or UTF-16 with a byte order mark.

use std::fs::File;
use std::io::{self, IsTerminal, Read};
use std::path::{Path, PathBuf};

/// The files in which a test run may have its history, the most precise first.
const HISTORY_FILES: [&str; 5] =
    ["history.edn", "history.jsonl", "history.json", "history.txt", "jepsen.log"];

/// The text of a history.
pub(crate) struct Input {
    /// The file that was read; `-` for standard input.
    pub(crate) path: PathBuf,
    pub(crate) text: String,
    /// Whether malformed bytes were replaced by U+FFFD.
    pub(crate) is_lossy: bool,
    /// Tells histories apart: a hash of a file's canonical path, or of a pipe's contents.
    pub(crate) id: String,
}

impl Input {
    /// Reads the history at `path`, unless it has more than `max_bytes`.
    pub(crate) fn read(path: &Path, max_bytes: u64) -> io::Result<Input> {
        let is_stdin = path == Path::new("-");
        let path = if !is_stdin && path.is_dir() { find_in_store(path)? } else { path.to_owned() };
        let source = if is_stdin { open_stdin()? } else { open(&path)? };

        let mut bytes = Vec::new();
        source.take(max_bytes.saturating_add(1)).read_to_end(&mut bytes)?;
        if bytes.len() as u64 > max_bytes {
            return Err(io::Error::other(
                "the history is larger than the memory budget; `--memory` raises it",
            ));
        }

        let hash = match path.canonicalize() {
            Ok(file) if !is_stdin && file.is_file() => blake3::hash(file.as_os_str().as_encoded_bytes()),
            _ => blake3::hash(&bytes),
        };

        // A log may quote any bytes. The parser refuses them where the verdict depends on them.
        let (text, _, is_lossy) = encoding_rs::UTF_8.decode(&bytes);
        Ok(Input { path, text: text.into_owned(), is_lossy, id: hash.to_hex()[..12].to_owned() })
    }
}

fn open_stdin() -> io::Result<Box<dyn Read>> {
    if io::stdin().is_terminal() {
        return Err(io::Error::other("expected a history on standard input, found a terminal"));
    }
    Ok(Box::new(io::stdin()))
}

fn open(path: &Path) -> io::Result<Box<dyn Read>> {
    #[cfg(unix)]
    if std::os::unix::fs::FileTypeExt::is_char_device(&path.metadata()?.file_type()) {
        return Err(io::Error::other("expected a file, a pipe or a folder, found a device"));
    }
    Ok(Box::new(File::open(path)?))
}

/// The history of the run in `folder`, or of the latest run below it. A store has the layout `store/TEST/TIME/`.
fn find_in_store(folder: &Path) -> io::Result<PathBuf> {
    if let Some(file) = history_in(folder).or_else(|| history_in(&folder.join("latest"))) {
        return Ok(file);
    }

    // A store that was copied may have lost its links.
    let mut runs = Vec::new();
    for child in subfolders(folder)? {
        if history_in(&child).is_none() {
            runs.extend(subfolders(&child)?);
        }
        runs.push(child);
    }

    let latest = runs.iter().filter(|run| is_timestamped(run)).max_by_key(|run| run.file_name());
    let run = latest.map_or(folder, PathBuf::as_path);
    history_in(run).ok_or_else(|| {
        io::Error::other(format!("expected one of {} in {}", HISTORY_FILES.join(", "), run.display()))
    })
}

fn history_in(run: &Path) -> Option<PathBuf> {
    HISTORY_FILES.iter().map(|name| run.join(name)).find(|file| file.is_file())
}

fn subfolders(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut folders = Vec::new();
    for entry in folder.read_dir()? {
        let path = entry?.path();
        if path.is_dir() {
            folders.push(path);
        }
    }
    Ok(folders)
}

/// Whether a folder has a name such as `20260105T100000.000Z`.
fn is_timestamped(folder: &Path) -> bool {
    let name = folder.file_name().unwrap_or_default().to_string_lossy();
    name.split_once('T').is_some_and(|(date, _)| date.len() == 8 && date.parse::<u32>().is_ok())
}
