//! Compares the sentence of every property with a committed file, so that a property cannot be narrowed unnoticed.

use crate::job::{Job, fail_on, print};
use crate::results::CHECK_JSON;
use anyhow::{Context, Result, ensure};
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

const FILE: &str = "ci/expected-properties.tsv";
const HEADER: &str = "\
# The properties that `quorate` checks. After an intended change, rewrite this file with `quorate-ci pin`, and name each
# narrowed property in the changelog.
# id\tsentence
";

/// Only the second program has the checks of the runtime's replica.
const LISTS: [&str; 2] = [
    "cargo run --locked --bin quorate -- list",
    "QUORATE_COMMAND_LINE=1 cargo test --workspace --locked --test quick -- list",
];

const CHECKS: &str = "target/quorate/listed-checks.txt";
const PROPERTIES: &str = "target/quorate/listed-properties.txt";

/// Each id with its sentence. An id that models word differently occurs once for each wording.
pub(crate) type Sentences = BTreeSet<(String, String)>;

/// The sentences of all checks, in all tiers.
pub(crate) fn current(job: &mut Job<'_>) -> Result<Sentences> {
    let mut sentences = Sentences::new();
    for list in LISTS {
        // The list of checks has every wording, but names only one property of a random run. A query without words
        // matches every property, but prints only one wording of each.
        job.run(&format!(
            "mkdir -p target/quorate && {list} > {CHECKS} && {list} --property ' ' > {PROPERTIES}"
        ))?;
        let read = |file: &str| fs::read_to_string(job.root.join(file));
        sentences.extend(parse_lists(&read(CHECKS)?, &read(PROPERTIES)?)?);
    }
    Ok(sentences)
}

fn parse_lists(checks: &str, properties: &str) -> Result<Sentences> {
    let of_checks = Vec::from_iter(checks.lines().filter_map(|line| line.strip_prefix("      ")));
    let of_query = Vec::from_iter(properties.lines().take_while(|line| !line.starts_with('`')));
    ensure!(!of_checks.is_empty() && !of_query.is_empty(), "`quorate list` prints no property");

    let parse = |line: &str| {
        let (id, rest) =
            line.split_once(' ').with_context(|| format!("expected a property, got {line:?}"))?;
        let sentence = rest.rsplit_once(" (expected to be ").map_or(rest, |(sentence, _)| sentence);
        Ok((id.to_owned(), sentence.trim().to_owned()))
    };
    of_checks.into_iter().chain(of_query).map(parse).collect()
}

/// Fails if `found` differs from the pinned sentences.
pub(crate) fn compare(root: &Path, found: &Sentences) -> Result<()> {
    let mut problems = differences(&pinned(root), found);
    if !problems.is_empty() {
        problems.push(format!(
            "if this is intended, rewrite {FILE} (cargo run --bin quorate-ci -- pin {CHECK_JSON}), and name each narrowed \
             property in the changelog"
        ));
    }
    fail_on(&problems)
}

/// Replaces the pinned sentences, and prints the differences.
pub(crate) fn pin(root: &Path, found: &Sentences) -> Result<()> {
    for line in differences(&pinned(root), found) {
        print(&line);
    }

    let rows: String = found.iter().map(|(id, sentence)| format!("{id}\t{sentence}\n")).collect();
    fs::write(root.join(FILE), format!("{HEADER}{rows}"))?;
    print(&format!("{FILE}: {} sentences", found.len()));
    Ok(())
}

/// Without the file, every property is new.
fn pinned(root: &Path) -> Sentences {
    let text = fs::read_to_string(root.join(FILE)).unwrap_or_default();
    let rows = text.lines().filter(|line| !line.starts_with('#')).filter_map(|line| line.split_once('\t'));
    rows.map(|(id, sentence)| (id.to_owned(), sentence.to_owned())).collect()
}

fn differences(pinned: &Sentences, found: &Sentences) -> Vec<String> {
    let describe = |row: &(String, String)| {
        let change = if pinned.contains(row) { "no longer says" } else { "now says" };
        format!("{}: {change} {:?}", row.0, row.1)
    };
    pinned.symmetric_difference(found).map(describe).collect()
}

#[cfg(test)]
mod tests {
    use super::{FILE, compare, parse_lists, pin};
    use crate::fixture::{Fixture, assert_fails};

    const CHECKS: &str = "\
balance  load balancing
  overload · exhaustive · bad-url (quick): one URL fails
      RB-S47   equal hosts are never ejected
      RB-S42-fault nobody is blamed (by default)
  overload · planted · B40 (quick): a defect
      RB-S47   equal hosts are never ejected (expected to be refuted in 3 steps)
      RB-R3    a host returns (expected to be reached)
  health · random · wild (full): faults
      RB-R3    an instance returns

Run checks:           quorate check
";

    const PROPERTIES: &str = "\
RB-L4    removal is requested
RB-R3    an instance returns
`quorate list --property ID` describes one of these 2.
";

    #[test]
    fn each_wording_is_pinned_once_without_its_expected_result() {
        let fixture = Fixture::new();
        pin(&fixture.write(FILE, "").root, &parse_lists(CHECKS, PROPERTIES).unwrap()).unwrap();

        let text = fixture.read(FILE);
        let expected = [
            "RB-L4\tremoval is requested",
            "RB-R3\ta host returns",
            "RB-R3\tan instance returns",
            "RB-S42-fault\tnobody is blamed (by default)",
            "RB-S47\tequal hosts are never ejected",
        ];
        assert_eq!(Vec::from_iter(text.lines().filter(|line| !line.starts_with('#'))), expected);
    }

    #[test]
    fn a_property_that_changes_appears_or_disappears_fails() {
        let fixture = Fixture::new();
        let check =
            |checks: &str, properties: &str| compare(&fixture.root, &parse_lists(checks, properties)?);
        assert_fails(check(CHECKS, PROPERTIES), "RB-L4: now says");

        pin(&fixture.write(FILE, "").root, &parse_lists(CHECKS, PROPERTIES).unwrap()).unwrap();
        check(CHECKS, PROPERTIES).unwrap();
        check(&CHECKS.replace("3 steps", "4 steps"), PROPERTIES).unwrap();

        let narrowed = CHECKS.replace("never", "seldom");
        assert_fails(
            check(&narrowed, PROPERTIES),
            r#"RB-S47: no longer says "equal hosts are never ejected""#,
        );
        assert_fails(check(&narrowed, PROPERTIES), r#"RB-S47: now says "equal hosts are seldom ejected""#);
        assert_fails(
            check(CHECKS, &PROPERTIES.replace("RB-L4    removal is requested\n", "")),
            "RB-L4: no longer",
        );
        assert_fails(check("", PROPERTIES), "prints no property");
        assert_fails(check(CHECKS, ""), "prints no property");
    }
}
