use super::counts::{self, Counts, Coverage};
use super::runs::{kinds, scopes};
use super::{Evidence, reasons, report, tools, variants};
use crate::fixture::{assert_fails, repository};
use crate::tree::Files;

const SOURCE: &str = "\
impl Tree {
    fn create(&self, path: &str) {
        if path.is_empty() {
            unreachable!();
        }
    }
}
fn delete() {}
";

/// The counts of the lines 2, 3, 4, 6 and 8 of [`SOURCE`], and of its condition in two instances of the function.
fn counts(lines: [u64; 5], [taken, not_taken]: [u64; 2]) -> Counts {
    let records: Vec<String> =
        [2, 3, 4, 6, 8].iter().zip(lines).map(|(line, count)| format!("DA:{line},{count}")).collect();
    let path = "/a/impl/core/src/lock/tree.rs";
    let lcov = format!("SF:{path}\n{}\nend_of_record\nSF:/a/other.rs\nDA:1,1\n", records.join("\n"));
    let branches = [[3, 12, 3, 27, taken, not_taken, 0, 0, 4], [3, 12, 3, 27, 0, 0, 0, 0, 4]];
    let json = serde_json::json!({ "data": [{ "files": [{ "filename": path, "branches": branches }] }] });
    counts::parse(&lcov, &json.to_string()).unwrap()
}

#[test]
fn the_counts_of_the_unit_tests_are_added_to_those_of_the_same_file() {
    let lcov = "SF:/a/impl/core/src/batch.rs\nDA:1,2\nDA:2,0\nend_of_record\n\
                SF:/a/impl/tests/core/../../core/src/batch.rs\nDA:1,0\nDA:2,3\nend_of_record\n";

    let counts = counts::parse(lcov, r#"{"data": []}"#).unwrap();

    assert_eq!(Vec::from_iter(counts.lines.into_values()), [2, 3]);
}

/// Two runs of `quorate`, each of which executes line 8 once while it builds the scopes, and some tests.
fn coverage() -> Coverage {
    let baseline = counts([0, 0, 0, 0, 1], [0, 0]);
    let mut coverage = Coverage::new(&baseline);
    coverage.add(Evidence::Exhaustive, &counts([1, 0, 0, 0, 2], [0, 0]), &baseline, 2);
    coverage.add(Evidence::Sampled, &counts([1, 1, 0, 0, 2], [0, 1]), &baseline, 2);
    coverage.add(Evidence::PropertyTest, &counts([1, 1, 0, 1, 0], [0, 1]), &baseline, 0);
    let mut tests = counts([1, 1, u64::MAX, 1, 1], [u64::MAX, 1]);
    tests.lines.insert(("lock/tree.rs".to_owned(), 20), 1);
    coverage.add(Evidence::OtherTest, &tests, &baseline, 0);
    coverage
}

#[test]
fn a_line_counts_for_its_strongest_evidence_and_building_the_scopes_is_none() {
    use Evidence::{Exhaustive, Nothing, OtherTest, PropertyTest, Sampled};
    let coverage = coverage();
    let expected = [Exhaustive, Sampled, Nothing, PropertyTest, OtherTest];
    assert_eq!(Vec::from_iter(coverage.lines.values().copied()), expected);
    let row = "| lock | 5 / 2 | 20.0 / 0.0 | 20.0 / 50.0 | 20.0 / 0.0 | **60.0 / 50.0** | 20.0 / 0.0 | 20.0 / 50.0 |\n";
    assert!(report::summary(&coverage, false).ends_with(row), "{}", report::summary(&coverage, false));
    assert!(report::modules(&coverage).contains("| lock/tree | 5 / 2 |"));
}

#[test]
fn the_table_of_plain_cargo_test_counts_only_checks_and_shipped_files() {
    let mut coverage = coverage();
    coverage.lines.insert(("lock/native/queue.rs".to_owned(), 1), Evidence::Nothing);
    coverage.remove("lock/native");

    let table = report::of_checks(&coverage);
    assert!(table.ends_with("| lock | 5 / 2 | 20.0 / 0.0 | 20.0 / 50.0 | **40.0 / 50.0** |\n"), "{table}");
}

#[test]
fn plain_cargo_test_is_measured_by_kind_without_planted_defects() {
    let list = "\
paxos::core::refinement::duel: test
paxos::core::planted::p09: test
balance::handles::exhaustive::random: test
lock::data-tree::proptest::lock-tree: test
node::locks::refinement::lock-two: test
";
    assert_eq!(Vec::from_iter(kinds(list).unwrap()), ["exhaustive", "proptest", "refinement"]);
    assert_fails(kinds("paxos::core::random: test\n"), "expected protocol::model::kind::scope");
    assert_fails(kinds("paxos::core::planted::p09: test\n"), "lists no check");
}

#[test]
fn the_table_in_the_manual_has_the_columns_of_the_report() {
    let page = std::fs::read_to_string(repository().join(super::PAGE)).unwrap();
    let summary = report::summary(&coverage(), false);
    assert_eq!(report::losses(&page, &summary.replace("60.0 / 50.0", "100.0 / 100.0")), [""; 0]);
}

#[test]
fn gaps_are_listed_by_function_and_a_reason_covers_only_its_lines() {
    let (coverage, sources) =
        (coverage(), Files::from([("impl/core/src/lock/tree.rs".into(), SOURCE.into())]));
    let rows =
        "# comment\nlock/\tcreate\tunreachable!\tpaths are validated\npaxos/\t*\t*\tno\n*\tete\t*\tno\n";
    let reasons = reasons::parse(rows).unwrap();
    let lines = report::lines(&coverage, &sources, &reasons).unwrap();
    let gaps = report::gaps(&lines, &coverage);
    let expected = "
lock/tree.rs `delete`

       8 tests  fn delete() {}

## Lines with a reason

lock/tree.rs `Tree::create`: paths are validated

       4        unreachable!();

## Branches

lock/tree.rs `Tree::create`

       3        column 12 is true:  if path.is_empty() {
";
    assert!(gaps.ends_with(&format!("executes.\n{expected}")), "{gaps}");
    let stale = [3, 4].map(|row| format!("{}:{row}: matches no line of the core", reasons::FILE));
    assert_eq!(reasons::stale(&reasons, &lines), stale);
    assert_fails(reasons::parse("lock/\t*\t*\t\n"), ":1: expected a path, a function, a text and a reason");
}

#[test]
fn the_manual_may_not_claim_more_than_is_measured() {
    let summary = report::summary(&coverage(), false);
    let losses =
        |figures: &str| report::losses(&summary.replace("60.0 / 50.0", figures), &summary).join("\n");
    assert_eq!(losses("61.0 / 20.0"), "");
    assert!(
        losses("61.1 / 50.0")
            .contains("60 % of the lines of lock, but docs/assurance/overview.md says 61.1 %")
    );
    assert!(losses("60.0 / 52.0").contains("50 % of the branches of lock"));
    assert!(report::losses("no table", &summary)[0].contains("has no figure for the branches of lock"));
}

#[test]
fn the_committed_reasons_are_well_formed() {
    let file = std::fs::read_to_string(repository().join(reasons::FILE)).unwrap();
    assert!(!reasons::parse(&file).unwrap().is_empty());
}

#[test]
fn planted_defects_never_count_and_a_shared_scope_counts_as_its_weakest_check() {
    let list = "\
paxos  consensus
  core · refinement · duel (quick): two leaders (at most): no more
      PX-S1    a · b · c (quick): a property's text
  log · exhaustive · duel (full): two leaders
  core · refinement · holes (quick): holes
  core · lockstep · holes (quick): holes
  core · planted · P09 (quick): a defect
  core · exhaustive · p09 (quick): no defect
  core · planted · p21 (quick): a defect
  core · random · wild (full): faults
  core · refinement · large (deep): large
foreign  other crates
  raft · exhaustive · small (quick): small
";
    let selected = |is_quick| {
        let scopes = scopes(list, is_quick).unwrap().0.into_iter();
        Vec::from_iter(
            scopes.map(|own| format!("{} {} {:?} {}", own.protocol, own.name, own.evidence, own.needs_quick)),
        )
    };
    assert_eq!(
        selected(false),
        ["paxos duel Exhaustive false", "paxos holes Sampled false", "paxos wild Sampled false"]
    );
    assert_eq!(selected(true), ["paxos duel Exhaustive true", "paxos holes Sampled false"]);
    let notes = [
        "The scope `holes` of paxos counts as sampled: a sampled check has the same name.",
        "The scope `p09` of paxos is left out: a planted check has the same name.",
    ];
    assert_eq!(scopes(list, false).unwrap().1, notes);
}

#[test]
fn a_variant_is_reported_only_if_every_scope_of_the_model_lacks_it() {
    let check = |model: &str, verdict: &str, unsent: &str| {
        let remark = if unsent.is_empty() { "" } else { "      request variants that no run sends: " };
        format!(
            "\n{model} · exhaustive · text\n  bounds: scope 2 replicas\n✓ lock {model}  S1  {verdict}\n{remark}{unsent}\n"
        )
    };
    let outputs = [
        check("tree", "holds (complete)", "Close, Read, Write"),
        check("tree", "holds (complete)", "Close, Write(Create(Ephemeral | Timed) | Delete), Zap"),
        check("tree", "refuted in 3 steps", ""),
        check("clock", "holds (complete)", "Touch") + &check("clock", "holds (complete)", ""),
    ];
    let expected = "* lock `clock`: none\n\
                    * lock `tree`: `Close`, `Write(Create(Ephemeral))`, `Write(Create(Timed))`, `Write(Delete)`\n";
    assert_eq!(variants::section(&outputs).split_once("\n\n").unwrap().1, expected);
}

#[test]
fn the_llvm_version_is_read_from_rustc_and_from_the_tools() {
    assert_eq!(tools::major_version("release: 1.95.0\nLLVM version: 22.1.2\n"), Some(22));
    assert_eq!(tools::major_version("Debian LLVM version 14.0.6\n  Optimized build.\n"), Some(14));
    assert_eq!(tools::major_version("llvm-profdata: Unknown command!"), None);
}
