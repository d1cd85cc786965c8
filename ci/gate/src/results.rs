//! The ledger of what each check finds and demands. The gate compares the full tier with it, so that a check cannot
//! disappear, shrink or gain an excuse unnoticed. No other file has state counts.

use crate::job::{fail_on, print};
use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

/// The results of the step `check` of the fast gate.
pub(crate) const CHECK_JSON: &str = "target/quorate/check.json";

/// The start of the rows for scopes that only mutants use. Those are not searched in the full tier.
pub(crate) const MUTANT_SCOPE: &str = "mutant/";

pub(crate) const FILE: &str = "ci/expected-results.tsv";
const HEADER: &str = "\
# The results of `quorate check`. After an intended change, rewrite this file with `quorate-ci pin`.
# protocol/kind/model/scope\tstates (0 for random runs)\tverdict=properties
# Property tests and random runs also list the claims and actions that they require, and those that they excuse.
# The rows mutant/program/scope have the states of the scopes that only `quorate-ci mutants` searches.
";

/// One line of `quorate check --json`.
#[derive(Deserialize)]
struct PropertyResult {
    protocol: String,
    check: String,
    model: String,
    scope: String,
    property: String,
    verdict: String,
    /// Present if the property holds in every run within this bound on deviations.
    deviations: Option<u8>,
    unique_states: u64,
    trace: Option<String>,
    #[serde(default)]
    bounds: Obligations,
}

/// What random runs must trigger and perform, and what they need not. Each map has the keys `claims` and `actions`.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Obligations {
    required: BTreeMap<String, Vec<String>>,
    excused: BTreeMap<String, Vec<String>>,
}

/// The rows of the ledger: the rest of each line, by its first field.
pub(crate) type Table = BTreeMap<String, String>;

/// Fails if the results in the file `json` differ from the pinned ones, or if a violation has no reason.
pub(crate) fn compare(root: &Path, json: &Path) -> Result<()> {
    let pinned = pinned(root)?;
    let mut problems = differences(&pinned, &updated(&pinned, &root.join(json))?);
    if !problems.is_empty() {
        problems.push(format!(
            "if this is intended, rewrite {FILE}: cargo run --bin quorate-ci -- pin {}",
            json.display()
        ));
    }
    for result in read(&root.join(json))?.into_iter().filter(|result| result.verdict == "violated") {
        let Some(trace) = &result.trace else { continue };
        if lacks_reason(&root.join(trace))? {
            problems.push(format!(
                "{trace}: {} gives no reason for its violation, so it is guessed",
                result.property
            ));
        }
    }
    fail_on(&problems)
}

/// Fails if a limit cut a search whose results are in the file `json`. `quorate check` itself accepts that if the search may be cut.
///
/// A search that examined every run within its bound on deviations is not cut.
pub(crate) fn require_uncut(json: &Path) -> Result<()> {
    let mut problems = Vec::new();
    for (check, results) in by_check(json)? {
        if results.iter().any(|result| result.verdict == "bounded" && result.deviations.is_none()) {
            problems.push(format!("{check}: a limit cut the search; make the scope smaller"));
        }
    }
    fail_on(&problems)
}

/// Whether the trace in `file` violates its property without a reason. A panic is its own reason.
fn lacks_reason(file: &Path) -> Result<bool> {
    let text = fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))?;
    let trace: serde_json::Value =
        serde_json::from_str(&text).with_context(|| format!("invalid trace {}", file.display()))?;
    let (check, rows) = (&trace["harness"]["check"], trace["harness"]["properties"].as_array());
    let row = rows.into_iter().flatten().find(|row| row["name"] == check["property"]);
    Ok(check["verdict"] != "panicked"
        && !row.is_some_and(|row| row["why"][check["at"].to_string()].is_string()))
}

/// Replaces the pinned results by those in the file `json`, and prints the differences.
pub(crate) fn pin(root: &Path, json: &Path) -> Result<()> {
    let pinned = pinned(root).unwrap_or_default();
    let found = updated(&pinned, &root.join(json))?;
    differences(&pinned, &found).iter().for_each(|line| print(line));
    write(root, &found)?;
    print(&format!("{FILE}: {} rows", found.len()));
    Ok(())
}

/// The complete properties of each check.
pub(crate) fn complete(root: &Path) -> Result<BTreeMap<String, Vec<String>>> {
    let complete = |(check, row): (String, String)| {
        let (_states, verdicts) = row.split_once('\t')?;
        let ids = verdicts.split(' ').find_map(|verdict| verdict.strip_prefix("complete="))?;
        Some((check, ids.split(',').map(String::from).collect()))
    };
    Ok(pinned(root)?.into_iter().filter_map(complete).collect())
}

pub(crate) fn pinned(root: &Path) -> Result<Table> {
    let text = fs::read_to_string(root.join(FILE)).with_context(|| format!("cannot read {FILE}"))?;
    let rows = text.lines().filter(|line| !line.starts_with('#')).filter_map(|line| line.split_once('\t'));
    Ok(rows.map(|(name, rest)| (name.to_owned(), rest.to_owned())).collect())
}

pub(crate) fn write(root: &Path, table: &Table) -> Result<()> {
    let lines: String = table.iter().map(|(name, rest)| format!("{name}\t{rest}\n")).collect();
    Ok(fs::write(root.join(FILE), format!("{HEADER}{lines}"))?)
}

fn read(json: &Path) -> Result<Vec<PropertyResult>> {
    let text = fs::read_to_string(json).with_context(|| format!("cannot read {}", json.display()))?;
    text.lines()
        .map(|line| serde_json::from_str(line).with_context(|| format!("invalid result {line}")))
        .collect()
}

fn by_check(json: &Path) -> Result<BTreeMap<String, Vec<PropertyResult>>> {
    let mut checks: BTreeMap<String, Vec<PropertyResult>> = BTreeMap::new();
    for result in read(json)? {
        let identity = format!("{}/{}/{}/{}", result.protocol, result.check, result.model, result.scope);
        checks.entry(identity).or_default().push(result);
    }
    ensure!(!checks.is_empty(), "{} contains no result", json.display());
    Ok(checks)
}

/// The rows for the results in the file `json`, and the `pinned` rows of the mutants' scopes.
fn updated(pinned: &Table, json: &Path) -> Result<Table> {
    let mut table = pinned.clone();
    table.retain(|name, _| name.starts_with(MUTANT_SCOPE));

    for (check, results) in by_check(json)? {
        for Obligations { required, excused } in results.iter().map(|result| &result.bounds) {
            for (status, lists) in [("required", required), ("excused", excused)] {
                for (what, names) in lists.iter().filter(|(_, names)| !names.is_empty()) {
                    // The space sorts these rows directly below that of their check.
                    table.insert(format!("{check} ({status} {what})"), names.join(","));
                }
            }
        }
        table.insert(check, row(&results));
    }
    Ok(table)
}

fn row(results: &[PropertyResult]) -> String {
    let states: BTreeSet<String> = results.iter().map(|result| result.unique_states.to_string()).collect();
    let mut verdicts: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for result in results {
        verdicts.entry(&result.verdict).or_default().insert(&result.property);
    }
    let verdicts =
        verdicts.into_iter().map(|(verdict, ids)| format!("{verdict}={}", Vec::from_iter(ids).join(",")));
    format!("{}\t{}", Vec::from_iter(states).join(","), Vec::from_iter(verdicts).join(" "))
}

fn differences(pinned: &Table, found: &Table) -> Vec<String> {
    let checks: BTreeSet<&String> = pinned.keys().chain(found.keys()).collect();
    let difference = |check: &String| match (pinned.get(check), found.get(check)) {
        (Some(_), None) => Some(format!("{check}: is pinned, but is not among the results")),
        (None, Some(new)) => Some(format!("{check}: is new, with {new}").replace('\t', " states, ")),
        (Some(old), Some(new)) if old != new => {
            Some(format!("{check}: expected {old}, got {new}").replace('\t', " states, "))
        }
        _ => None,
    };
    checks.into_iter().filter_map(difference).collect()
}

#[cfg(test)]
mod tests {
    use super::{FILE, compare, pin, require_uncut};
    use crate::fixture::{Fixture, assert_fails};

    fn result(scope: &str, property: &str, verdict: &str) -> String {
        let line = serde_json::json!({
            "protocol": "lock", "check": "exhaustive", "model": "data tree", "scope": scope,
            "property": property, "verdict": verdict, "unique_states": 120,
        });
        format!("{line}\n")
    }

    #[test]
    fn a_cut_search_fails() {
        let fixture = Fixture::new();
        let check = |json: &str| require_uncut(&fixture.write("run.json", json).root.join("run.json"));
        let complete = result("a", "S1", "complete");

        check(&complete).unwrap();
        assert_fails(check(&(complete + &result("b", "S1", "bounded"))), "tree/b: a limit cut the search");
        assert_fails(check(""), "contains no result");
    }

    #[test]
    fn a_bound_on_deviations_passes_only_if_every_run_within_it_was_searched() {
        let fixture = Fixture::new();
        let check = |json: &str| require_uncut(&fixture.write("run.json", json).root.join("run.json"));
        let finished = result("a", "S1", "bounded").replace('{', r#"{"deviations":2,"#);
        let cut = result("a", "S2", "bounded").replace('{', r#"{"bounds":{"deviations":2},"#);

        check(&finished).unwrap();
        assert_fails(check(&(finished + &cut)), "tree/a: a limit cut the search");
    }

    #[test]
    fn a_violation_without_a_reason_fails() {
        let (fixture, line) =
            (Fixture::new(), result("a", "S1", "violated").replace('{', r#"{"trace":"t.json","#));
        pin(&fixture.write(FILE, "").write("run.json", &line).root, "run.json".as_ref()).unwrap();
        let check = |name: &str, step: &str| {
            let check = serde_json::json!({ "verdict": "violated", "property": "S1", "at": 2 });
            let row = serde_json::json!({ "name": name, "why": { step: "1 is not 2" } });
            let trace = serde_json::json!({ "harness": { "check": check, "properties": [row] } });
            compare(&fixture.write("t.json", &trace.to_string()).root, "run.json".as_ref())
        };
        check("S1", "2").unwrap();
        assert_fails(check("S1", "1"), "t.json: S1 gives no reason");
        assert_fails(check("S2", "2"), "t.json: S1 gives no reason");
    }

    #[test]
    fn a_new_excuse_fails_until_it_is_pinned() {
        let sampled = |required: &[&str], excused: &[&str]| {
            let bounds = serde_json::json!({
                "seed": 0,
                "required": { "claims": ["S1"], "actions": required },
                "excused": { "claims": [], "actions": excused },
            });
            result("a", "S1", "sampled").replace('{', &format!(r#"{{"bounds":{bounds},"#))
        };
        let fixture = Fixture::new();
        fixture.write(FILE, "mutant/core/duel\t7\n").write("run.json", &sampled(&["Grant", "Wait"], &[]));
        pin(&fixture.root, "run.json".as_ref()).unwrap();
        compare(&fixture.root, "run.json".as_ref()).unwrap();

        fixture.write("run.json", &sampled(&["Grant"], &["Wait"]));
        assert_fails(compare(&fixture.root, "run.json".as_ref()), "a (excused actions): is new, with Wait");

        pin(&fixture.root, "run.json".as_ref()).unwrap();
        let expected = "
lock/exhaustive/data tree/a\t120\tsampled=S1
lock/exhaustive/data tree/a (excused actions)\tWait
lock/exhaustive/data tree/a (required actions)\tGrant
lock/exhaustive/data tree/a (required claims)\tS1
mutant/core/duel\t7
";
        assert!(fixture.read(FILE).ends_with(expected), "{}", fixture.read(FILE));
    }

    #[test]
    fn every_difference_from_the_pinned_results_fails() {
        let (first, second, other) =
            (result("a", "S1", "complete"), result("a", "R1", "reached"), result("b", "S1", "violated"));
        let all = format!("{first}{second}{other}");
        let fixture = Fixture::new();
        pin(&fixture.write(FILE, "").write("run.json", &all).root, "run.json".as_ref()).unwrap();
        assert!(fixture.read(FILE).contains("\nlock/exhaustive/data tree/a\t120\tcomplete=S1 reached=R1\n"));
        let check = |json: &str| compare(&fixture.write("run.json", json).root, "run.json".as_ref());
        check(&format!("{other}{second}{first}")).unwrap();
        assert_fails(check(&format!("{first}{second}")), "tree/b: is pinned, but is not among");
        assert_fails(check(&format!("{first}{other}")), "got 120 states, complete=S1\n");
        assert_fails(check(&all.replace("120", "119")), "expected 120 states, violated=S1, got 119 states");
        assert_fails(check(&all.replace("complete", "bounded")), "got 120 states, bounded=S1");
        assert_fails(check(&(all + &result("c", "S1", "complete"))), "tree/c: is new");
        assert_fails(check(""), "contains no result");
    }
}
