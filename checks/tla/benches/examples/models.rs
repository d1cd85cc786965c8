//! The models of a checkout, with their published results.

use crate::process::Outcome;
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};

pub(crate) struct Published {
    pub module: PathBuf,
    pub config: PathBuf,
    /// Such as `success` or `safety failure`.
    result: String,
    states: Option<u64>,
}

pub(crate) fn find(source: &Path) -> Vec<Published> {
    if source.is_file() {
        let config = source.with_extension("cfg");
        return vec![Published {
            module: source.to_owned(),
            config,
            result: "unknown".to_owned(),
            states: None,
        }];
    }

    let folders =
        fs::read_dir(source.join("specifications")).expect("expected a checkout of tlaplus/Examples");
    let mut models = Vec::new();
    for manifest in folders.filter_map(|folder| fs::read(folder.ok()?.path().join("manifest.json")).ok()) {
        let manifest: Value = serde_json::from_slice(&manifest).unwrap();
        let path = |entry: &Value| source.join(entry["path"].as_str().unwrap());

        for module in manifest["modules"].as_array().unwrap() {
            for model in module["models"]
                .as_array()
                .unwrap()
                .iter()
                .filter(|model| model["mode"] == "exhaustive search")
            {
                let result = model["result"].as_str().unwrap().to_owned();
                let states = model["distinctStates"].as_u64();
                models.push(Published { module: path(module), config: path(model), result, states });
            }
        }
    }
    models.sort_by(|one, other| one.config.cmp(&other.config));
    models
}

impl Published {
    pub(crate) fn agreement(&self, outcome: &Outcome) -> &'static str {
        match (self.result.as_str(), outcome) {
            (_, Outcome::Error(_) | Outcome::NoBehaviour) => "fails with an error",
            (_, Outcome::Cut) => "is cut by the limit",
            (_, Outcome::Undecided(_)) => "is undecided",
            ("unknown", _) => "has no published result",
            ("success", Outcome::Passed(states))
                if self.states.is_none_or(|published| published == *states) =>
            {
                "agrees"
            }
            ("safety failure" | "deadlock failure" | "liveness failure", Outcome::Violated) => "agrees",
            _ => "DIFFERS",
        }
    }
}
