//! The traces that a test has written. Its next run removes them, so that a fixed test leaves no failure behind.

use super::report::page_of;
use super::{folder, profile_folder};
use crate::escape::file_name;
use crate::registry::LastRun;
use std::collections::BTreeSet;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::{env, fs, thread};

/// The file that lists the traces of one test. I/O errors are ignored, because they only leave an old trace behind.
pub(crate) struct Written(Option<PathBuf>);

impl Written {
    /// The list of the running test. The first call in that test removes the traces of its last run.
    pub(crate) fn by_this_test() -> Written {
        static CLEARED: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());
        let Some(list) = list() else { return Written(None) };

        if CLEARED.lock().unwrap_or_else(PoisonError::into_inner).insert(list.clone()) {
            let names = fs::read_to_string(&list).unwrap_or_default();
            for name in names.lines().filter_map(|name| Path::new(name).file_name()) {
                let trace = folder().join(name);
                let _ = fs::remove_file(page_of(&trace));
                let _ = fs::remove_file(trace);
            }
            let _ = fs::remove_file(&list);
        }
        Written(Some(list))
    }

    pub(crate) fn add(&self, trace: &Path) {
        let Some((list, name)) = self.0.as_ref().zip(trace.file_name()) else { return };
        let _ = fs::create_dir_all(LastRun::folder(&folder()));
        if let Ok(mut list) = fs::File::options().create(true).append(true).open(list) {
            let _ = writeln!(list, "{}", name.display());
        }
    }
}

/// `None` for a thread without a name, and for doc tests, which all have the same name.
fn list() -> Option<PathBuf> {
    let test = thread::current().name()?.to_owned();
    profile_folder()?;

    let program = env::current_exe().ok()?;
    let program = program.file_stem()?.to_str()?;
    // The hash of a test program changes with its dependencies.
    let program =
        program.rsplit_once('-').filter(|(_, hash)| hash.len() == 16).map_or(program, |(name, _)| name);
    let package = env::var("CARGO_PKG_NAME").unwrap_or_default();
    Some(LastRun::folder(&folder()).join(file_name(&[&package, program, &test]) + ".written"))
}
