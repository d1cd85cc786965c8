//! The recorded results of the mutants, which `quorate defects` shows.

use super::patch::{DIRECTORY, Mutant};
use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

pub(super) const FILE: &str = "checks/mutants.json";

/// The records by the id of their mutant.
pub(super) type Records = BTreeMap<String, Record>;

/// The fields of a [`Mutant`], and the bounds of its last recorded search.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Record {
    id: String,
    what: String,
    scope: String,
    property: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    rule: Option<String>,
    steps: u64,
    file: String,
    line: String,
    patch: String,
    bounds: String,
}

impl Record {
    pub(super) fn new(mutant: &Mutant, bounds: String) -> Record {
        Record {
            id: mutant.id.clone(),
            what: mutant.what.clone(),
            scope: format!("{} {}", mutant.program, mutant.scope),
            property: mutant.property.clone(),
            rule: mutant.rule.clone(),
            steps: mutant.steps,
            file: mutant.files.keys().next().cloned().unwrap_or_default(),
            line: mutant.line.clone(),
            patch: format!("{DIRECTORY}/{}.patch", mutant.id),
            bounds,
        }
    }
}

pub(super) fn read(root: &Path) -> Result<Records> {
    let text = fs::read_to_string(root.join(FILE)).with_context(|| format!("cannot read {FILE}"))?;
    let records: Vec<Record> = serde_json::from_str(&text).with_context(|| format!("{FILE} is invalid"))?;
    Ok(records.into_iter().map(|record| (record.id.clone(), record)).collect())
}

/// Writes the record file. It lists each mutant that has a result in `records`, with the current metadata of
/// its patch.
pub(super) fn write(root: &Path, mutants: &[Mutant], records: &Records) -> Result<()> {
    let record = |mutant: &Mutant| Some(Record::new(mutant, records.get(&mutant.id)?.bounds.clone()));
    let records: Vec<Record> = mutants.iter().filter_map(record).collect();
    Ok(fs::write(root.join(FILE), serde_json::to_string_pretty(&records)? + "\n")?)
}

/// The differences between the records and the patches.
pub(super) fn differences(mutants: &[Mutant], records: &Records) -> Vec<String> {
    let mut problems = Vec::new();
    for mutant @ Mutant { id, .. } in mutants {
        match records.get(id) {
            None => {
                problems.push(format!("{id}: has no record in {FILE}; run `quorate-ci mutants --write {id}`"))
            }
            Some(record) if *record != Record::new(mutant, record.bounds.clone()) => {
                problems.push(format!(
                    "{id}: its record differs from its patch; run `quorate-ci mutants --refresh`"
                ));
            }
            Some(_) => {}
        }
    }
    let orphans = records.keys().filter(|id| mutants.iter().all(|mutant| mutant.id != **id));
    problems.extend(orphans.map(|id| format!("{id}: has a record in {FILE}, but no patch")));
    problems
}
