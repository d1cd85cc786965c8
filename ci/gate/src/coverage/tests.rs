use super::counts::{self, Counts, Coverage};
use super::{PAGE, report, tools};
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
/// Code that does not ship has counts too.
fn counts(lines: [u64; 5], [taken, not_taken]: [u64; 2]) -> Counts {
    let records: Vec<String> =
        [2, 3, 4, 6, 8].iter().zip(lines).map(|(line, count)| format!("DA:{line},{count}")).collect();
    let path = "/a/impl/core/src/lock/tree.rs";
    let others = "SF:/a/other.rs\nDA:1,1\nSF:/a/impl/core/src/lock/native/queue.rs\nDA:1,0\n";
    let lcov = format!("SF:{path}\n{}\nend_of_record\n{others}", records.join("\n"));
    let branches = [[3, 12, 3, 27, taken, not_taken, 0, 0, 4], [3, 12, 3, 27, 0, 0, 0, 0, 4]];
    let json = serde_json::json!({ "data": [{ "files": [{ "filename": path, "branches": branches }] }] });
    counts::parse(&lcov, &json.to_string()).unwrap()
}

/// Line 8 runs only while the scopes are built, and a panic has made two counts negative.
fn coverage() -> Coverage {
    let baseline = counts([0, 0, 0, 0, 1], [0, 0]);
    Coverage::new(&baseline, &counts([1, 1, u64::MAX, 1, 1], [u64::MAX, 1])).unwrap()
}

#[test]
fn only_shipped_code_counts_and_building_the_scopes_does_not() {
    let table = report::table(&coverage());
    assert!(table.contains("\n| lines, % | - | 60.0 | - | - | - |\n"), "{table}");
    assert!(table.contains("\n| branches, % | - | 50.0 | - | - | - |\n"), "{table}");
}

#[test]
fn a_run_that_checks_nothing_is_an_error() {
    let baseline = counts([0, 0, 0, 0, 1], [0, 0]);
    assert_fails(Coverage::new(&baseline, &baseline), "no line of impl/core/src/");
}

#[test]
fn gaps_are_listed_with_their_source() {
    let sources = Files::from([("impl/core/src/lock/tree.rs".into(), SOURCE.into())]);
    let expected = "\
## Lines that no check executes

    lock/tree.rs:4  unreachable!();
    lock/tree.rs:8  fn delete() {}

## Branches that no check takes

    lock/tree.rs:3:12 is true  if path.is_empty() {
";
    assert_eq!(report::gaps(&coverage(), &sources), expected);
}

#[test]
fn the_manual_may_not_claim_more_than_is_measured() {
    let table = report::table(&coverage()).replace(" - ", " 9.0 ");
    let losses = |from: &str, to: &str| report::losses(&table.replace(from, to), &table).join("\n");
    assert_eq!(losses("60.0", "61.0"), "");
    assert!(
        losses("60.0", "61.1")
            .contains("60 % of the lines of lock, but docs/assurance/checked.md says 61.1 %")
    );
    assert!(losses("50.0", "52.0").contains("50 % of the branches of lock"));
    assert!(
        report::losses("no table", &table)[0].contains("checked.md has no figure for the lines of Paxos")
    );
    assert!(report::losses(&table, &report::table(&coverage()))[0].contains("the measurement has no figure"));
}

#[test]
fn the_manual_has_every_figure_of_the_table() {
    let page = std::fs::read_to_string(repository().join(PAGE)).unwrap();
    assert_eq!(report::losses(&page, &page), [""; 0]);
}

#[test]
fn the_llvm_version_is_read_from_rustc_and_from_the_tools() {
    assert_eq!(tools::major_version("release: 1.95.0\nLLVM version: 22.1.2\n"), Some(22));
    assert_eq!(tools::major_version("Debian LLVM version 14.0.6\n  Optimized build.\n"), Some(14));
    assert_eq!(tools::major_version("llvm-profdata: Unknown command!"), None);
}
