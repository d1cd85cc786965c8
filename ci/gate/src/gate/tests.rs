//! Runs small plans, whose steps log their names.

use super::plan::{Plan, Step, resolve, steps};
use super::record::{self, Record};
use super::runner::Runner;
use super::{DEEP, FAST, expand_groups, parse, tiers};
use crate::fixture::{Fixture, assert_fails, git, repository};
use crate::job::Job;
use anyhow::Result;
use std::path::Path;
use std::time::Duration;

fn resolved(plan: Plan, names: &[&str]) -> Vec<String> {
    names.iter().map(|name| resolve(plan, name).unwrap()).collect()
}

fn run(root: &Path, plan: Plan, names: &[&str]) -> Result<()> {
    Runner::new(root, &resolved(plan, names)).run(plan)
}

const PLAN: Plan = &[
    &[&[Step::shell("build", "echo build >> ran; test ! -e broken")]],
    &[&[
        Step::shell("test", "echo test >> ran; echo '# pass 2'").needs("build"),
        Step::shell("lint", "echo lint >> ran"),
        Step::shell("report", "echo report >> ran").needs("test").only_if_named(),
        Step::shell("slow", "echo slow >> ran").only_if_named(),
    ]],
];

fn steps_run(names: &[&str]) -> String {
    let fixture = Fixture::new();
    run(&fixture.root, PLAN, names).unwrap();
    fixture.read("ran")
}

#[test]
fn naming_a_step_runs_it_and_its_prerequisites() {
    assert_eq!(steps_run(&[]), "build\ntest\nlint\n");
    assert_eq!(steps_run(&["test"]), "build\ntest\n");
    assert_eq!(steps_run(&["report"]), "build\ntest\nreport\n");
    assert_eq!(steps_run(&["slow"]), "slow\n");
}

#[test]
fn a_background_step_has_a_lower_priority() {
    const PLAN: Plan =
        &[&[&[Step::shell("front", "nice > front"), Step::shell("back", "nice > back").in_background()]]];
    let fixture = Fixture::new();
    run(&fixture.root, PLAN, &["front", "back"]).unwrap();

    let [front, back] = ["front", "back"].map(|file| fixture.read(file).trim().parse::<i32>().unwrap());
    assert_eq!(back, (front + 10).min(19));
}

#[test]
fn a_failed_gate_step_blocks_only_its_dependent_steps() {
    let fixture = Fixture::new();
    fixture.write("broken", "");
    assert_fails(run(&fixture.root, PLAN, &[]), "FAILED: build, test");
    assert_eq!(fixture.read("ran"), "build\nlint\n");
}

#[test]
fn a_full_gate_run_fails_if_it_ran_no_tests() {
    const NO_TESTS: Plan = &[&[&[Step::shell("lint", "true")]]];
    assert_fails(run(&Fixture::new().root, NO_TESTS, &[]), "no test ran");
}

const RESUMABLE: Plan = &[&[&[
    Step::new("build", |job| logged(job, "build")),
    Step::in_parts("check", |_| Ok(vec!["a".to_owned(), "b".to_owned()]), logged).needs("build"),
]]];

/// Logs its name, and runs the script `target/NAME` if there is one. It is skipped if the script prints `skip`.
fn logged(job: &mut Job<'_>, name: &str) -> Result<()> {
    let script =
        format!("echo {name} >> target/ran; echo '# pass 1'; test ! -e target/{name} || . target/{name}");
    if job.run(&script)?.contains("skip") {
        job.skipped = Some("a tool is missing");
    }
    Ok(())
}

fn checkout() -> Fixture {
    let fixture = Fixture::new();
    fixture.write(".gitignore", "target\n");
    git(&fixture.root, &["init"]);
    commit(&fixture);
    fixture
}

fn commit(fixture: &Fixture) {
    git(&fixture.root, &["add", "."]);
    git(&fixture.root, &["commit", "--allow-empty", "--message", "Change"]);
}

/// Runs [`RESUMABLE`], and returns the names of the steps that ran.
fn recorded_run(fixture: &Fixture, names: &[&str], again: bool) -> Result<String> {
    fixture.write("target/ran", "");
    let names = resolved(RESUMABLE, names);
    let record = Some(Record::open(&fixture.root)?);
    Runner { record, again, ..Runner::new(&fixture.root, &names) }.run(RESUMABLE)?;
    Ok(fixture.read("target/ran").trim().replace('\n', " "))
}

fn resume(fixture: &Fixture) -> String {
    recorded_run(fixture, &[], false).unwrap()
}

fn status(fixture: &Fixture) -> Result<()> {
    record::show(&fixture.root, &resolved(RESUMABLE, &["build", "check"]))
}

#[test]
fn a_resumed_run_repeats_only_what_failed_or_was_skipped() {
    let fixture = checkout();
    assert_fails(status(&fixture), "this commit: build, check");
    assert_fails(recorded_run(fixture.write("target/a", "false"), &[], false), "FAILED: check/a");
    assert_eq!(resume(fixture.write("target/a", "echo skip")), "a");
    assert_fails(status(&fixture), "this commit: check");
    assert_eq!(resume(fixture.write("target/a", "true")), "a");
    assert_eq!(resume(&fixture), "");
    status(&fixture).unwrap();
}

#[test]
fn a_pass_counts_only_at_its_commit_and_in_a_clean_checkout() {
    let fixture = checkout();
    resume(&fixture);
    commit(&fixture);
    assert_fails(status(&fixture), "this commit: build, check");
    assert_eq!(resume(&fixture), "build a b");

    fixture.write("untracked", "");
    assert_fails(status(&fixture), "not a clean git checkout");
    assert_eq!(resume(&fixture), "build a b");
    assert_eq!(resume(&fixture), "build a b");
    git(&fixture.root, &["clean", "--force"]);
    assert_eq!(resume(&fixture), "build a b");
}

#[test]
fn a_step_that_starts_or_ends_in_a_changed_checkout_does_not_count() {
    let fixture = checkout();
    resume(fixture.write("target/a", "touch edit").write("target/b", "rm edit"));
    assert_eq!(resume(&fixture), "a b");
}

#[test]
fn a_failed_repetition_withdraws_the_earlier_pass() {
    let fixture = checkout();
    resume(&fixture);
    assert_fails(recorded_run(fixture.write("target/b", "false"), &[], true), "FAILED: check/b");
    assert_fails(status(&fixture), "this commit: check");
}

#[test]
fn a_step_has_passed_only_when_all_its_parts_have() {
    let fixture = checkout();
    assert_eq!(recorded_run(&fixture, &["check/b"], false).unwrap(), "build b");
    assert_fails(status(&fixture), "this commit: check");
    assert_fails(recorded_run(&fixture, &["check/c"], false), "expected one of check/a, check/b");
    assert_eq!(recorded_run(&fixture, &["check"], false).unwrap(), "a");
    status(&fixture).unwrap();
}

#[test]
fn a_damaged_record_is_an_error() {
    assert_fails(recorded_run(checkout().write(record::FILE, "{"), &[], false), "deep.json is invalid");
}

#[test]
fn a_step_fails_if_it_exceeds_the_limit_or_has_no_parts() {
    const PLAN: Plan =
        &[&[&[Step::shell("slow", "sleep 60"), Step::in_parts("empty", |_| Ok(Vec::new()), logged)]]];
    let fixture = Fixture::new();
    let runner = Runner { limit: Some(Duration::from_secs(1)), ..Runner::new(&fixture.root, &[]) };
    assert_fails(runner.run(PLAN), "FAILED: slow, empty");
}

#[test]
fn every_prerequisite_is_an_earlier_step() {
    for plan in [FAST, DEEP] {
        let mut earlier = Vec::new();
        for step in steps(plan) {
            assert!(step.needs.is_none_or(|name| earlier.contains(&name)), "{}", step.name);
            earlier.push(step.name);
        }
    }
}

fn expanded(names: &str) -> Vec<String> {
    expand_groups(&Vec::from_iter(names.split(' ').map(String::from)))
}

#[test]
fn the_three_groups_have_every_deep_step_once() {
    assert_eq!(expanded("ship strength hunt"), Vec::from_iter(steps(DEEP).map(|step| step.name)));
    assert_eq!(expanded("hunt/fuzzers check/full"), ["fuzz", "check/full"]);
}

#[test]
fn the_script_installs_the_tools_of_a_step_for_its_group() {
    let script = std::fs::read_to_string(repository().join(".ci/run")).unwrap();
    let calls = Vec::from_iter(script.split("if runs_deep ").skip(1));
    assert!(!calls.is_empty());

    for call in calls {
        let mut words = call.split([' ', ';']);
        let step = words.next().unwrap();
        let group = words.next().unwrap();
        assert!(expanded(group).iter().any(|name| name == step), "{step} is not in {group}");
    }
}

#[test]
fn the_command_line_accepts_steps_groups_and_parts_but_no_other_names() {
    let parse_line = |line: &str| parse(format!("quorate-ci {line}").split(' ').map(Into::into).collect());
    for line in [
        "fast format tidy build test check lint docs claims mutants bench-smoke package",
        "deep check test patroni prometheus traefik fuzz claims mutants coverage check/paxos",
        "deep bench-smoke package install commands",
        "deep ship strength hunt ship/packages",
        "coverage --resume",
        "coverage --plain",
        "pin target/quorate/check.json",
    ] {
        parse_line(line).unwrap();
    }
    for line in ["fast nothing", "fast ship", "deep nothing", "deep package/part"] {
        assert_fails(parse_line(line).map(drop).map_err(Into::into), "expected one of");
    }
}

#[test]
fn the_parts_of_the_step_test_run_every_test_once_at_the_full_tier() {
    let test = r#"#[test] fn t() { assert_eq!(std::env::var("QUORATE_TIER").unwrap(), "full") }"#;
    let mut fixture = Fixture::new();
    fixture.package("a", "a", "").package("b", "b", "[lib]\ntest = false");
    fixture.package("c", "c", "[lib]\ntest = false");
    fixture.package("harness", "quorate-harness-tests", "");
    fixture.manifest("default-members = ['a']");
    // The step `check` covers these two.
    fixture.write("b/tests/other-quick.rs", test).write("c/tests/quick.rs", test);
    fixture.write("a/src/lib.rs", test).write("a/tests/t.rs", test).write("b/tests/t.rs", test);
    fixture.write("b/src/lib.rs", "//! ```\n//! std::fs::write(\"ran\", \"yes\").unwrap();\n//! ```");
    fixture.write("harness/tests/harness.rs", "#[test] fn one() {}");
    fixture.write("harness/tests/reference.rs", "#[test] fn one() {} #[test] fn two() {}");

    let mut counts = Vec::new();
    for part in tiers::test_parts(&mut Job::new(&fixture.root, "test")).unwrap() {
        let mut job = Job::new(&fixture.root, "test");
        tiers::test(&mut job, &part).unwrap();
        counts.push(format!("{part} {}", job.tests.0));
    }
    assert_eq!(counts, ["a 2", "b 1", "quorate-harness-tests 1", "reference 2", "doc 1"]);
    assert_eq!(fixture.read("b/ran"), "yes");
}

#[test]
fn every_listed_check_is_in_a_part_of_the_step_check() {
    let list = "\
paxos  consensus
  core · exhaustive · duel (quick): two leaders
      S1       agreement
  core · exhaustive · large (deep): five replicas
  log · refinement · large (deep): five replicas
lock  locks
  tree · random · long (deep): many runs
";
    assert_eq!(tiers::parts_of_list(list).unwrap(), ["full", "lock/deep/long", "paxos/deep/large"]);
    assert_fails(tiers::parts_of_list(&list.replace("(quick)", "[quick]")), "expected a check");
}
