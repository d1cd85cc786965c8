//! Saves a long search to a file and resumes it.
//!
//! The file holds the whole search state between two levels: fingerprints, parent links, the frontier and the
//! counts. It is written to a temporary file and renamed, so that a crash leaves the previous checkpoint
//! intact. A checkpoint belongs to one model in one configuration; any other search rejects it.

use super::conclude::pursue;
use super::keep::Encoded;
use super::options::Options;
use super::purity::Purity;
use super::report::{Ended, IMPURE, Report};
use super::search::{Progress, Search};
use super::stored::{self, CheckpointError};
use super::subject::{ByPart, BySpec, Subject};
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

/// Searches like [`search_encoded`](super::search_encoded), and resumes from the checkpoint if there is one.
/// A search that stops at a limit leaves a checkpoint; a search that finishes removes it.
///
/// # Errors
/// [`CheckpointError`] if the file belongs to another search, is damaged, or cannot be read or written.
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
    let claims = BySpec.claims(model);
    let search = Search { model, keep: &keep, subject, claims, options, purity: Purity::new() };
    let identity = identity(model, &checkpoint.configuration);
    let (mut progress, earlier) = if subject.resumed {
        stored::read(path, &identity, &BySpec.kinds(model))?
    } else {
        let begun = search.begin();
        let panicked = |message| panic!("the model panicked while listing its initial states: {message}");
        (begun.unwrap_or_else(panicked), Vec::new())
    };

    let flaws = |own: Vec<String>| -> Vec<String> { earlier.iter().cloned().chain(own).collect() };
    let stopwatch = super::clock::Stopwatch::start();
    model.before_search();

    let (cpu, wall) = stopwatch.seconds();
    let mut failed = None;
    let mut written = Instant::now();
    let every = Duration::from_secs_f64(checkpoint.every_seconds.max(0.0));
    let mut save = |progress: &Progress<stored::Bytes>| {
        if failed.is_none() && written.elapsed() >= every {
            failed = stored::write(path, (&identity, &flaws(keep.failures())), progress).err();
            written = Instant::now();
        }
    };

    let mut report = pursue(&search, &mut progress, &mut save);
    report.cpu_seconds += cpu;
    report.wall_seconds += wall;

    let impure = report.impure.iter().map(|impurity| format!("{IMPURE}: {}", impurity.says));
    let flaws = flaws(
        report
            .sample
            .failures()
            .into_iter()
            .chain(impure)
            .chain(report.remarks.failures.iter().cloned())
            .collect(),
    );

    // A flaw found before the checkpoint may have hidden states from the resumed search too.
    let before = earlier.iter().map(|flaw| format!("{flaw} (before the search was resumed)"));
    report.asymmetries.extend(before);
    report.mark_unsound();
    if report.remarks.again {
        report.remarks.failures.push(
            "a reduction turned out to be unsound during the search: restart it from the beginning"
                .to_owned(),
        );
    }

    if let Some(error) = failed {
        return Err(error);
    }

    match report.ended {
        // States at the depth limit are neither expanded nor stored, so a search that stopped there cannot
        // resume.
        Ended::Bounded { .. } if progress.begun.is_some() && !report.is_deep() && !report.remarks.again => {
            stored::write(path, (&identity, &flaws), &progress)?;
        }
        _ => remove(path)?,
    }
    Ok(report)
}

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
    let program = std::env::current_exe().and_then(std::fs::read).map(|bytes| blake3::hash(&bytes));
    let program = program.map_or_else(|_| "unknown".to_owned(), |hash| hash.to_hex()[..16].to_owned());
    format!(
        "{configuration}; {}; claims {}; kinds {}; initial states {initial:032x}; version {}; program {program}",
        type_name::<M>(),
        claims.join(","),
        kinds.join(","),
        env!("CARGO_PKG_VERSION"),
    )
}
