//! The explorer's index of traces. It covers either one file or a folder that may change at any time, plus
//! traces that exist only in memory. It also holds the folder's lists of failures that have no trace.

use super::listed::{ListedRun, listed, unreadable};
use crate::check::Untraced;
use crate::registry::LastRun;
use crate::trace::{Trace, digest};
use std::collections::{BTreeMap, HashSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime};

/// The modification time and the size of a file, to detect that it has changed.
type FileVersion = (Option<SystemTime>, u64);

/// A file that is new, or has changed since it was read.
pub(super) struct Unread {
    pub(super) path: PathBuf,
    file_version: FileVersion,
}

impl Unread {
    pub(super) fn read(&self) -> Known {
        let mut content = read(&self.path);
        if let Content::Run(run) = &mut content {
            let since = self.file_version.0.and_then(|time| time.duration_since(SystemTime::UNIX_EPOCH).ok());
            run.written = since.map_or(0, |since| since.as_secs());
        }
        Known { file_version: self.file_version, content }
    }
}

/// What the index keeps of a file.
pub(super) struct Known {
    file_version: FileVersion,
    content: Content,
}

enum Content {
    /// A trace.
    Run(Box<ListedRun>),
    /// The failures of a check that have no trace.
    Untraced(Vec<Untraced>),
    /// A JSON file that is not named as a trace and is not one: its name, and the reason.
    Skipped(String),
}

/// The traces of a folder and its direct subfolders. Each file is read once, and again when it changes.
pub struct Library {
    place: PathBuf,
    files: BTreeMap<PathBuf, Known>,
    made: BTreeMap<String, String>,
    version: u64,
    last_scan: Option<Instant>,
    /// When a check last stored its results.
    results_changed: Option<SystemTime>,
    /// Whether the contents have changed since `version` was last raised.
    has_changed: bool,
}

impl Library {
    /// Creates an index of the traces at `place`, which is a single file or a folder. The folder need not exist
    /// yet.
    pub fn new(place: impl Into<PathBuf>) -> Self {
        let mut library = Library::unread(place.into());
        library.refresh();
        library
    }

    /// An index that stays empty until it is refreshed.
    pub(super) fn unread(place: PathBuf) -> Self {
        Library {
            place,
            files: BTreeMap::new(),
            made: BTreeMap::new(),
            version: 0,
            last_scan: None,
            results_changed: None,
            has_changed: true,
        }
    }

    /// The folder or file that this library indexes.
    pub fn place(&self) -> &Path {
        &self.place
    }

    /// The folder that holds the traces.
    pub(super) fn folder(&self) -> &Path {
        self.place.parent().filter(|_| self.place.is_file()).unwrap_or(&self.place)
    }

    /// A number that grows with every change.
    pub fn version(&self) -> u64 {
        self.version
    }

    /// Rescans the folder, unless the last scan is younger than `age`. Every open page polls, so scans are throttled.
    pub(super) fn refresh_after(&mut self, age: Duration) {
        if self.last_scan.is_none_or(|last_scan| last_scan.elapsed() >= age) {
            self.refresh();
        }
    }

    /// Looks for new, changed and removed files.
    pub fn refresh(&mut self) {
        for file in self.scan() {
            let known = file.read();
            self.insert(file, known);
        }
        if std::mem::take(&mut self.has_changed) {
            self.version += 1;
        }
    }

    /// Forgets the files that are gone, and lists those that must be read.
    pub(super) fn scan(&mut self) -> Vec<Unread> {
        self.last_scan = Some(Instant::now());
        let now = found(&self.place);
        let before = self.files.len();
        let there: HashSet<&Path> = now.iter().map(|(path, _)| path.as_path()).collect();
        self.files.retain(|path, _| there.contains(path.as_path()));

        let results_changed =
            fs::metadata(LastRun::folder(self.folder())).and_then(|data| data.modified()).ok();
        self.has_changed |= self.files.len() != before || self.results_changed != results_changed;
        self.results_changed = results_changed;

        let files = now.into_iter().map(|(path, file_version)| Unread { path, file_version });
        files.filter(|file| !self.has(file)).collect()
    }

    /// Whether this version of the file is in the index.
    pub(super) fn has(&self, file: &Unread) -> bool {
        self.files.get(&file.path).is_some_and(|known| known.file_version == file.file_version)
    }

    pub(super) fn insert(&mut self, file: Unread, mut known: Known) {
        // The id of a trace ignores its logs and its source, so another file may have the same one.
        if let Content::Run(run) = &mut known.content
            && self.file_of(&run.id).is_some_and(|other| other != file.path)
        {
            run.id = id_of(&file.path.to_string_lossy());
        }

        self.files.insert(file.path, known);
        self.has_changed = true;
    }

    /// The runs, in the order of the files' names.
    pub(super) fn runs(&self) -> Vec<&ListedRun> {
        let runs = self.files.values().filter_map(|known| match &known.content {
            Content::Run(run) => Some(&**run),
            _ => None,
        });
        runs.collect()
    }

    /// The failures that have no trace, in the order of the files' names.
    pub(super) fn untraced(&self) -> Vec<&Untraced> {
        let failures = self.files.values().filter_map(|known| match &known.content {
            Content::Untraced(failures) => Some(failures),
            _ => None,
        });
        failures.flatten().collect()
    }

    /// The JSON files that are not traces, each with the reason.
    pub(super) fn skipped(&self) -> Vec<&str> {
        let reasons = self.files.values().filter_map(|known| match &known.content {
            Content::Skipped(reason) => Some(reason.as_str()),
            _ => None,
        });
        reasons.collect()
    }

    /// If the library holds exactly one run, the id of that run.
    pub fn only(&self) -> Option<&str> {
        match self.runs().as_slice() {
            [one] => Some(&one.id),
            _ => None,
        }
    }

    /// The JSON text of the trace with this id or file name.
    pub fn text(&self, id: &str) -> Option<String> {
        if let Some(text) = self.made.get(id) {
            return Some(text.clone());
        }
        if let Some(path) = self.file_of(id) {
            return Trace::text(path).ok();
        }

        let is_named =
            |path: &Path| id.ends_with(".itf.json") && path.file_name().is_some_and(|name| name == id);
        let (path, _) = found(self.folder()).into_iter().find(|(path, _)| is_named(path))?;
        Trace::text(&path).ok()
    }

    fn file_of(&self, id: &str) -> Option<&Path> {
        let is_it = |known: &Known| matches!(&known.content, Content::Run(run) if run.id == id);
        self.files.iter().find(|(_, known)| is_it(known)).map(|(path, _)| path.as_path())
    }

    /// An error message if the folder exists but cannot be read.
    pub(super) fn problem(&self) -> Option<String> {
        let is_there = self.place.is_dir();
        let error = fs::read_dir(&self.place).err().filter(|_| is_there)?;
        Some(format!("{} cannot be read: {error}", self.place.display()))
    }

    /// Stores a run in memory, and returns its id.
    pub fn keep(&mut self, trace: &Trace) -> String {
        self.keep_text(trace.id(), trace.to_json())
    }

    /// Stores the text of the trace `id` in memory. Returns that id if its file has the same text, and otherwise a new
    /// one, so that a copy without its source or its logs never hides the original.
    pub(super) fn keep_text(&mut self, id: String, text: String) -> String {
        let is_stored = self.text(&id).is_some_and(|stored| stored == text);
        let id = if is_stored { id } else { id_of(&text) };
        self.made.insert(id.clone(), text);
        id
    }
}

/// An id of the same form as a trace's own.
fn id_of(text: &str) -> String {
    digest(text)[..12].to_owned()
}

fn has_ending(path: &Path, ending: &str) -> bool {
    path.file_name().and_then(|name| name.to_str()).is_some_and(|name| name.ends_with(ending))
}

fn found(place: &Path) -> Vec<(PathBuf, FileVersion)> {
    let file_version = |path: &Path| {
        let data = fs::metadata(path).ok()?;
        Some((data.modified().ok(), data.len()))
    };
    if place.is_file() {
        return file_version(place)
            .map(|file_version| (place.to_owned(), file_version))
            .into_iter()
            .collect();
    }
    let entries = |folder: &Path| -> Vec<PathBuf> {
        fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()).collect()
    };
    let mut all = Vec::new();
    for path in entries(place) {
        if path.is_dir() {
            all.extend(entries(&path));
        } else {
            all.push(path);
        }
    }
    all.retain(|path| has_ending(path, ".json") || has_ending(path, Untraced::ENDING));
    all.into_iter().filter_map(|path| file_version(&path).map(|file_version| (path, file_version))).collect()
}

fn read(path: &Path) -> Content {
    let file = path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
    if has_ending(path, Untraced::ENDING) {
        return Content::Untraced(Untraced::load(path).unwrap_or_else(|error| {
            vec![Untraced {
                model: file,
                reason: format!("this list cannot be read: {error}"),
                ..Untraced::default()
            }]
        }));
    }
    let run = match Trace::load(path) {
        Ok(trace) => listed(trace.id(), file, &trace),
        Err(error) if !has_ending(path, ".itf.json") => return Content::Skipped(format!("{file}: {error}")),
        Err(error) => unreadable(id_of(&path.to_string_lossy()), file, error.to_string()),
    };
    Content::Run(Box::new(run))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refresh_tracks_added_and_removed_files() {
        let folder = tempfile::tempdir().unwrap();
        let place = folder.path().join("traces");
        let mut library = Library::new(&place);
        assert_eq!((library.version(), library.runs().len()), (1, 0), "the folder does not exist yet");
        fs::create_dir_all(place.join("inner")).unwrap();
        fs::write(place.join("inner/a.itf.json"), r#"{"states":[{"x":1},{"x":2}]}"#).unwrap();
        fs::write(place.join("broken.itf.json"), "{").unwrap();
        fs::write(place.join("notes.txt"), "not a trace").unwrap();
        library.refresh();
        assert_eq!((library.version(), library.runs().len()), (2, 2));
        library.refresh();
        assert_eq!(library.version(), 2, "nothing changed");
        let id = library.runs().into_iter().find(|run| run.file == "a.itf.json").unwrap().id.clone();
        assert!(library.text(&id).unwrap().contains("states"));
        fs::remove_file(place.join("inner/a.itf.json")).unwrap();
        library.refresh();
        assert_eq!((library.version(), library.text(&id)), (3, None));
    }

    #[test]
    fn a_failure_without_a_trace_is_listed_until_its_file_is_gone() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join(format!("paxos-core{}", Untraced::ENDING));
        let failure = Untraced { property: "coverage".to_owned(), ..Untraced::default() };
        Untraced::save(&file, std::slice::from_ref(&failure)).unwrap();
        let mut library = Library::new(folder.path());
        assert_eq!((library.untraced(), library.runs().len(), library.only()), (vec![&failure], 0, None));
        fs::write(&file, "{").unwrap();
        library.refresh();
        assert!(library.untraced()[0].reason.contains("cannot be read"), "{:?}", library.untraced());
        Untraced::save(&file, &[]).unwrap();
        library.refresh();
        assert!(library.untraced().is_empty() && !file.exists());
    }
}
