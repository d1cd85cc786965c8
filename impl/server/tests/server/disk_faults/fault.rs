//! What can happen to the data directory of a stopped server.

use fastrand::Rng;
use quorate_server_fixtures::log::batches;
use quorate_server_fixtures::operator::files;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Fault {
    FlippedBit,
    Emptied,
    Truncation,
    OldCopy,
}

impl Fault {
    pub(super) const ALL: [Fault; 4] = [Fault::FlippedBit, Fault::Emptied, Fault::Truncation, Fault::OldCopy];

    /// Whether the directory may still look intact, although it has lost an acknowledged write.
    pub(super) fn may_be_silent(self) -> bool {
        matches!(self, Fault::Truncation | Fault::OldCopy)
    }

    pub(super) fn inflict(self, dir: &Path, old_copy: &BTreeMap<PathBuf, Vec<u8>>, rng: &mut Rng) {
        let mut contents = files(dir);
        let (path, offset) = draw_position(&contents, rng);
        match self {
            Fault::FlippedBit => contents.get_mut(&path).unwrap()[offset] ^= 1 << rng.u8(..8),
            Fault::Truncation => contents.get_mut(&path).unwrap().truncate(offset),
            Fault::Emptied => contents.clear(),
            Fault::OldCopy => contents.clone_from(old_copy),
        }

        fs::remove_dir_all(dir).unwrap();
        fs::create_dir(dir).unwrap();
        for (path, bytes) in contents {
            fs::write(path, bytes).unwrap();
        }
    }
}

/// Any byte of any file, but mostly one of the newest segment, and often of its last batch.
fn draw_position(contents: &BTreeMap<PathBuf, Vec<u8>>, rng: &mut Rng) -> (PathBuf, usize) {
    let is_segment = |path: &Path| path.file_name().unwrap().to_str().unwrap().starts_with("segment-");
    let (newest, log) = contents.iter().rfind(|(path, _)| is_segment(path)).unwrap();
    let last_batch = batches(log).pop().unwrap();

    match rng.u8(..3) {
        0 => (newest.clone(), rng.usize(last_batch)),
        1 => (newest.clone(), rng.usize(..last_batch.end)),
        _ => {
            let candidates = Vec::from_iter(contents.iter().filter(|(_, bytes)| !bytes.is_empty()));
            let (path, bytes) = rng.choice(candidates).unwrap();
            (path.clone(), rng.usize(..bytes.len()))
        }
    }
}
