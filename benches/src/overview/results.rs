//! Reads criterion's results, and groups comparable benches into panels.

use super::groups::{GROUPS, PEERS};
use crate::rounding::rounded;
use serde_json::Value;
use std::collections::BTreeMap;
use std::error::Error;
use std::fmt;
use std::path::Path;
use std::time::Duration;

/// The result of one bench.
pub(super) struct Bar {
    pub(super) name: String,
    /// The median time of an iteration, and the commands, states or other units of work in it.
    ns: f64,
    elements: f64,
    pub(super) is_peer: bool,
}

/// The benches that share a criterion group and a parameter, the fastest first.
pub(super) struct Panel {
    pub(super) group: String,
    pub(super) title: String,
    /// What the bars count per second; `None` if they are times.
    unit: Option<&'static str>,
    pub(super) bars: Vec<Bar>,
}

impl Panel {
    /// The length of a bar: a rate per second, or else a time in nanoseconds.
    pub(super) fn value(&self, bar: &Bar) -> f64 {
        if self.unit.is_some() { bar.elements / bar.ns * 1e9 } else { bar.ns }
    }

    /// Formats the result of a bench, with its ratio to that of the fastest bench of another project.
    pub(super) fn figure(&self, bar: &Bar) -> String {
        let value = self.value(bar);
        let text = match self.unit {
            Some(unit) if value >= 1e6 => format!("{:>6} M {unit}/s", rounded(value / 1e6)),
            Some(unit) => format!("{:>6} k {unit}/s", rounded(value / 1e3)),
            None => format!("{:>8.1?}", Duration::from_secs_f64(value / 1e9)).replace(".0ns", "ns"),
        };

        match self.bars.iter().find(|bar| bar.is_peer) {
            Some(peer) => format!("{text}  ({:.2}×)", value / self.value(peer)),
            None => text,
        }
    }
}

impl fmt::Display for Panel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "  {}", self.title)?;
        self.bars.iter().try_for_each(|bar| writeln!(f, "    {:<40} {}", bar.name, self.figure(bar)))
    }
}

fn json(file: &Path) -> Result<Value, String> {
    let at = |error: &dyn Error| format!("{}: {error}", file.display());
    serde_json::from_str(&std::fs::read_to_string(file).map_err(|error| at(&error))?)
        .map_err(|error| at(&error))
}

/// The newest result of every bench below `folder`.
pub(super) fn read(folder: &Path) -> Result<Vec<Panel>, Box<dyn Error>> {
    let mut panels: BTreeMap<(String, Option<u64>), Vec<Bar>> = BTreeMap::new();
    for entry in walkdir::WalkDir::new(folder) {
        let file = entry?.into_path();
        if !file.ends_with("new/benchmark.json") {
            continue;
        }
        let (bench, estimates) = (json(&file)?, json(&file.with_file_name("estimates.json"))?);
        let text = |key: &str| bench[key].as_str().unwrap_or_default().to_owned();
        let ns = estimates["median"]["point_estimate"]
            .as_f64()
            .ok_or_else(|| format!("{}: estimates.json has no median", file.display()))?;
        let name = text("function_id");
        let is_peer = PEERS.iter().any(|peer| name.starts_with(peer));
        let elements = bench["throughput"]["Elements"].as_f64().unwrap_or(1.0);

        let bars = panels.entry((text("group_id"), text("value_str").parse().ok())).or_default();
        bars.push(Bar { name, ns, elements, is_peer });
    }
    let panels = panels.into_iter().map(|((group, parameter), mut bars)| {
        bars.sort_by(|one, other| one.ns.total_cmp(&other.ns));
        let title = parameter.map_or_else(|| group.clone(), |parameter| format!("{group}, {parameter}"));
        let unit = GROUPS.iter().find(|known| known.name == group).and_then(|known| known.unit);
        Panel { group, title, unit, bars }
    });
    Ok(panels.collect())
}
