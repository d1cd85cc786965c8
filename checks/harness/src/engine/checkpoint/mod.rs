//! Saves a long search to a file and resumes it.
//!
//! The file holds the whole search state between two levels: fingerprints, parent links, the frontier and the
//! counts. It is written to a temporary file and renamed, so that a crash leaves the previous checkpoint
//! intact. A checkpoint belongs to one model in one configuration; any other search rejects it.
//!
//! * `keep` is the strategy that fingerprints states and converts them to their stored form (`expand/representation.rs`).
//! * `subject` supplies what `Model` lacks: claims, kinds of action, faults and fairness (`subject`).
//! * *Flaws* are messages about unsoundness, such as a faulty `Hash`. They are saved with the search.

pub(super) mod format;

use super::expand::representation::Encoded;
use super::options::Options;
use super::report::{Ended, IMPURE, Report};
use super::search::conclude::continue_search;
use super::search::{Progress, Search};
use super::subject::{ByPart, BySpec, Subject};
use format::CheckpointError;
use quorate_spec::Spec;
use serde::{Serialize, de::DeserializeOwned};
use std::any::type_name;
use std::hash::Hash;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// Where and how often a search is saved.
#[derive(Clone, Debug)]
pub struct Checkpoint {
    /// The checkpoint file. If it exists, the search resumes from it.
    pub path: PathBuf,
    /// The minimum number of seconds between two checkpoints. The file is written between levels, and when a
    /// limit stops the search.
    pub every_seconds: f64,
    /// A description of the model's configuration: bounds, budgets, variants. Two searches that explore different
    /// states must use different descriptions. (The program, and the model's type, claims, kinds and initial states are compared,
    /// too.)
    pub configuration: String,
}

/// Searches like [`search`](super::search()), and resumes from the checkpoint if there is one. The states of the
/// frontier are stored as bytes (postcard).
///
/// A search that stops at a limit leaves a checkpoint; a search that finishes removes it.
///
/// # Errors
/// [`CheckpointError`] if the file belongs to another search, is damaged, or cannot be read or written.
///
/// # Panics
/// If a state is not the same after encoding and decoding.
pub fn search_resumable<M>(
    model: &M,
    options: &Options,
    checkpoint: &Checkpoint,
) -> Result<Report<M>, CheckpointError>
where
    M: Spec + Sync,
    M::State: Clone + Hash + Eq + Send + Sync + Serialize + DeserializeOwned,
    M::Action: Clone + Send + Sync,
{
    let keep = Encoded::new();
    let path = checkpoint.path.as_path();
    let subject = ByPart { resumed: path.exists() };
    let search = Search::new(model, &keep, subject, options);
    let identity = identity(model, &checkpoint.configuration);

    let (mut progress, earlier_flaws) = if subject.resumed {
        format::read(path, &identity, &BySpec.kinds(model))?
    } else {
        match search.begin() {
            Ok(progress) => (progress, Vec::new()),
            Err(message) => panic!("the model panicked while listing its initial states: {message}"),
        }
    };

    let stopwatch = super::search::resources::Stopwatch::start();
    model.before_search();
    let preparation = stopwatch.elapsed();

    // The callback cannot return an error, so the first one is kept until the search ends.
    let mut write_error = None;
    let mut last_write = Instant::now();
    let interval = Duration::from_secs_f64(checkpoint.every_seconds.max(0.0));
    let mut save_if_due = |progress: &Progress<format::Bytes>| {
        if write_error.is_none() && last_write.elapsed() >= interval {
            let mut flaws = earlier_flaws.clone();
            flaws.extend(keep.failures());
            write_error = format::write(path, &identity, &flaws, progress).err();
            last_write = Instant::now();
        }
    };

    let mut report = continue_search(&search, &mut progress, &mut save_if_due);
    report.cpu_seconds += preparation.cpu_seconds;
    report.wall_seconds += preparation.wall_seconds;

    let mut flaws = earlier_flaws.clone();
    flaws.extend(report.sample.failures());
    flaws.extend(report.impure.iter().map(|impurity| format!("{IMPURE}: {}", impurity.says)));
    flaws.extend_from_slice(&report.remarks.failures);

    // A flaw found before the checkpoint may have hidden states from the resumed search too.
    let before = earlier_flaws.iter().map(|flaw| format!("{flaw} (before the search was resumed)"));
    report.asymmetries.extend(before);
    report.mark_unsound();
    if report.remarks.again {
        report.remarks.failures.push(
            "a reduction turned out to be unsound during the search: restart it from the beginning"
                .to_owned(),
        );
    }

    if let Some(error) = write_error {
        return Err(error);
    }

    // States at the depth limit are neither expanded nor stored, so a search that stopped there cannot resume.
    let can_resume = matches!(report.ended, Ended::Bounded { .. })
        && progress.begun.is_some()
        && !report.hit_depth_limit()
        && !report.remarks.again;
    if can_resume {
        format::write(path, &identity, &flaws, &progress)?;
    } else {
        remove(path)?;
    }
    Ok(report)
}

/// Deletes the checkpoint file, if there is one.
fn remove(path: &Path) -> Result<(), CheckpointError> {
    match std::fs::remove_file(path) {
        Err(source) if source.kind() != std::io::ErrorKind::NotFound => {
            Err(CheckpointError::File { path: path.to_owned(), source })
        }
        _ => Ok(()),
    }
}

/// A readable description of a search. It is stored in the checkpoint, so that a different search rejects the
/// file.
fn identity<M: Spec>(model: &M, configuration: &str) -> String
where
    M::State: Hash,
{
    let claims: Vec<&str> = BySpec.claims(model).iter().map(|claim| claim.id()).collect();
    let kinds: Vec<&str> = model.kinds().iter().map(|kind| kind.0).collect();
    let initial = super::fingerprint(&model.init_states());

    // Claims and transitions are code, so a hash of the executable stands in for them.
    let program = match std::env::current_exe().and_then(std::fs::read) {
        Ok(bytes) => blake3::hash(&bytes).to_hex()[..16].to_owned(),
        Err(_) => "unknown".to_owned(),
    };

    format!(
        "{configuration}; {}; claims {}; kinds {}; initial states {initial:032x}; version {}; program {program}",
        type_name::<M>(),
        claims.join(","),
        kinds.join(","),
        env!("CARGO_PKG_VERSION"),
    )
}
