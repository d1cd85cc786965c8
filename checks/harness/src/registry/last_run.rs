//! The results of each check's last run, which the explorer's overview shows.
//!
//! Each check has one JSON file in a folder beside the traces. The file also describes the check, so a program can
//! show the results of checks that it does not contain.

use crate::check::Check;
use crate::escape::file_name;
use crate::judge::Identity;
use crate::judge::Outcome;
use crate::judge::{Conclusion, Judgement, PropertyResult};
use crate::user_code::guard::quietly;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};
use std::{fs, io};

/// The extension of the folder and of its files. It is not `json`, so that nothing takes such a file for a trace.
const EXTENSION: &str = "results";

/// A check, with the results that it has so far.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct LastRun {
    /// The [full name](Identity::full_name) of the check.
    pub(crate) name: String,
    protocol: String,
    kind: String,
    model: String,
    scope: String,
    says: String,
    bounds: Map<String, Value>,
    defect: Option<String>,
    runs_code: bool,
    #[serde(default)]
    also_in: Option<String>,
    tier: String,
    /// What a pass leaves open, and the reductions that it relies on.
    caveats: Vec<String>,
    properties: Vec<StoredProperty>,
}

#[derive(Debug, Serialize, Deserialize)]
struct StoredProperty {
    id: String,
    text: String,
    expect: String,
    /// The file and line that define the property.
    place: Option<String>,
    /// `None` if the property has not been checked.
    result: Option<StoredResult>,
}

#[derive(Debug, Serialize, Deserialize)]
struct StoredResult {
    verdict: String,
    /// Why the result is not the expected one.
    unmet: Option<String>,
    states: u64,
    /// The number of random runs.
    runs: Option<u64>,
    /// The assumptions of a liveness claim.
    fairness: Option<Value>,
    /// The file name of the counterexample or witness.
    trace: Option<String>,
    steps: Option<usize>,
    /// When the check ended, in seconds since 1970.
    written: u64,
}

impl LastRun {
    /// The folder of results that belongs to a folder of traces: `traces.results` for `traces`.
    pub(crate) fn folder(traces: &Path) -> PathBuf {
        traces.components().as_path().with_added_extension(EXTENSION)
    }

    /// Every readable file of results that belongs to `traces`.
    pub(crate) fn load_all(traces: &Path) -> Vec<LastRun> {
        let entries = fs::read_dir(LastRun::folder(traces)).into_iter().flatten().flatten();
        entries
            .map(|entry| entry.path())
            .filter(|file| file.extension().is_some_and(|extension| extension == EXTENSION))
            .filter_map(|file| read(&file))
            .collect()
    }

    /// Whether these results of `traces` were stored after `time`.
    pub(super) fn is_stored_after(&self, time: SystemTime, traces: &Path) -> bool {
        let stored = fs::metadata(file(traces, &self.name)).and_then(|file| file.modified());
        stored.is_ok_and(|stored| stored > time)
    }

    /// The name by which a cell of the matrix selects the check.
    pub(super) fn test_name(&self) -> String {
        format!("{}::{}::{}::{}", self.protocol, self.model, self.kind, self.scope)
    }

    /// Whether every property has the expected result; `None` if the check has not finished.
    pub(super) fn has_passed(&self) -> Option<bool> {
        let results = || self.properties.iter().map(|property| property.result.as_ref());
        if results().flatten().any(|result| result.unmet.is_some()) {
            return Some(false);
        }
        results().all(|result| result.is_some()).then_some(true)
    }

    /// The number of runs, if the check is no search.
    pub(super) fn runs(&self) -> u64 {
        self.properties.iter().filter_map(|property| property.result.as_ref()?.runs).max().unwrap_or(0)
    }

    /// Loads the results of `check`. A missing or unreadable file counts as no run.
    pub(crate) fn load(check: &Check, traces: &Path) -> LastRun {
        LastRun::of(check, read(&file(traces, &check.identity.full_name())))
    }

    /// Describes `check`, with those results of `stored` whose bounds, wording and expectation are still its own.
    pub(crate) fn of(check: &Check, stored: Option<LastRun>) -> LastRun {
        let mut run = LastRun::without_results(check);
        let Some(stored) = stored.filter(|stored| stored.bounds == run.bounds && stored.says == run.says)
        else {
            return run;
        };

        run.caveats = stored.caveats;
        for earlier in stored.properties {
            match run.properties.iter_mut().find(|own| own.id == earlier.id) {
                Some(own) if own.text == earlier.text && own.expect == earlier.expect => {
                    own.result = earlier.result
                }
                // A failure need not be among the check's properties, as a panic is not.
                None if earlier.result.as_ref().is_some_and(|result| result.unmet.is_some()) => {
                    run.properties.push(earlier);
                }
                _ => {}
            }
        }
        run
    }

    fn without_results(check: &Check) -> LastRun {
        let claims = check.live().and_then(|live| quietly(|| live.claims()).ok()).unwrap_or_default();
        let claim = |id: &str| claims.iter().find(|claim| claim.id == id);

        let properties = check.properties.iter().chain(check.also_sampled()).map(|property| StoredProperty {
            id: property.id.clone(),
            text: property.text.clone(),
            expect: property.expect.word().to_owned(),
            place: claim(&property.id).map(|claim| claim.place.clone()),
            result: None,
        });

        let Identity { protocol, kind, model, scope, says, bounds, defect, runs_code, .. } =
            check.identity.clone();
        LastRun {
            name: check.identity.full_name(),
            protocol,
            kind,
            model,
            scope,
            says,
            bounds,
            defect,
            runs_code,
            also_in: check.also_in.map(str::to_owned),
            tier: check.tier().name().to_owned(),
            caveats: Vec::new(),
            properties: properties.collect(),
        }
    }

    /// The file and line that define `property`.
    pub(crate) fn place(&self, property: &str) -> Option<&str> {
        self.properties.iter().find(|own| own.id == property)?.place.as_deref()
    }

    /// Sets the file and line of every property, for a check that has no model to tell them.
    pub(crate) fn set_place(&mut self, place: &str) {
        for property in &mut self.properties {
            property.place = Some(place.to_owned());
        }
    }

    /// Adds the results of a run of `check`.
    pub(crate) fn add(&mut self, check: &Check, outcome: &Outcome) {
        self.caveats = outcome.caveats();
        self.caveats.extend(outcome.reductions.iter().map(|reduction| format!("reduced: {reduction}")));

        for result in &outcome.results {
            if matches!(result.conclusion, Conclusion::Sampled { .. }) && result.judgement == Judgement::Met {
                let is_covered = |id: &str| check.covered.iter().any(|covered| covered.id == id);
                for property in self.properties.iter_mut().filter(|own| is_covered(&own.id)) {
                    property.result.get_or_insert_with(|| StoredResult::of(result));
                }
            }

            let stored = Some(StoredResult::of(result));
            match self.properties.iter_mut().find(|own| own.id == result.property) {
                Some(own) => own.result = stored,
                None if result.judgement == Judgement::Met => {}
                None => self.properties.push(StoredProperty {
                    id: result.property.clone(),
                    text: result.text.clone(),
                    expect: result.expect.word().to_owned(),
                    place: None,
                    result: stored,
                }),
            }
        }
    }

    /// Replaces the check's file atomically.
    pub(crate) fn save(&self, traces: &Path) -> io::Result<()> {
        let file = file(traces, &self.name);
        let draft = file.with_added_extension(std::process::id().to_string());

        fs::create_dir_all(LastRun::folder(traces))?;
        fs::write(&draft, serde_json::to_string(self)?)?;
        fs::rename(draft, file)
    }
}

impl StoredResult {
    fn of(result: &PropertyResult) -> StoredResult {
        let unmet = result.judgement.reason().map(str::to_owned);
        let runs = match result.conclusion {
            Conclusion::Sampled { seeds, .. } => Some(seeds),
            _ => None,
        };
        let trace = result.trace.as_deref().and_then(Path::file_name);

        StoredResult {
            verdict: result.conclusion.word().to_owned(),
            unmet,
            states: result.unique_states,
            runs,
            fairness: result.bounds.get("fairness").cloned(),
            trace: trace.map(|name| name.to_string_lossy().into_owned()),
            steps: result.trace_steps,
            written: UNIX_EPOCH.elapsed().map_or(0, |since| since.as_secs()),
        }
    }
}

fn file(traces: &Path, check: &str) -> PathBuf {
    LastRun::folder(traces).join(file_name(&[check])).with_added_extension(EXTENSION)
}

fn read(file: &Path) -> Option<LastRun> {
    serde_json::from_str(&fs::read_to_string(file).ok()?).ok()
}
