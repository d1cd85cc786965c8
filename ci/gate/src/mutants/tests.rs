use super::claims::{self, ledger};
use super::{deployment, patch, record, refresh, run, schema::Schema, with_searches};
use crate::fixture::{Fixture, assert_fails, repository};
use crate::job::Job;

const CORE: &str = "pub fn limit() -> u32 {\n    1\n}\n";
const PATCH_FILE: &str = "checks/mutants/patches/wrong-limit.patch";
const PATCH: &str = "\
what: the limit is wrong
scope: limit small
property: S1
steps: 2
--- a/impl/core/src/lib.rs
+++ b/impl/core/src/lib.rs
@@ -1,3 +1,3 @@
 pub fn limit() -> u32 {
-    1
+    2
 }
";

/// A fake search program, which reports a violation unless the core's `limit()` returns 1.
const PROGRAM: &str = r##"fn main() {
    let steps = quorate_core::limit();
    let violated = if steps == 1 { String::new() } else { format!(r#"{{"property":"S1","steps":{steps}}}"#) };
    println!(r#"{{"bounds":"small","ended":"complete","states":9,"violated":[{violated}]}}"#);
}"##;

fn fixture() -> Fixture {
    let mut fixture = Fixture::new();
    let dependency = "[dependencies]\nquorate-core.path = 'ROOT/impl/core'";
    fixture.package("impl/core", "quorate-core", "").package("checks/mutants", "quorate-mutants", dependency);
    fixture.write("impl/core/src/lib.rs", CORE).write("checks/mutants/src/bin/mutant-limit.rs", PROGRAM);
    fixture.write(PATCH_FILE, PATCH).write(record::FILE, "[]");
    fixture
}

#[test]
fn every_patch_of_this_repository_applies_and_matches_its_record() {
    let mutants = with_searches(repository()).unwrap();
    assert_eq!(record::differences(&mutants, &record::read(repository()).unwrap()), [""; 0]);
    assert!(mutants.len() >= 160, "a mutant was deleted: {} are left", mutants.len());
}

#[test]
fn a_mutant_run_fails_if_its_result_differs_from_the_patch_header_or_the_record() {
    let fixture = fixture();
    let run = |write| run(&Job::new(&fixture.root, "run"), &[], false, write);
    assert_fails(run(false), "wrong-limit: has no record");
    let mut job = Job::new(&fixture.root, "step");
    assert_fails(super::step(&mut job), "wrong-limit: has no record");
    run(true).unwrap();
    super::step(&mut job).unwrap();
    assert_eq!(super::programs(&mut job).unwrap(), ["limit"]);
    super::run_program(&mut job, "limit").unwrap();
    let real = Job::new(&fixture.root, "real").run("cargo run --quiet --bin mutant-limit").unwrap();
    assert!(real.contains(r#""violated":[]"#), "the patch leaked into the build of the real core: {real}");

    fixture.write(record::FILE, &fixture.read(record::FILE).replace("\"states\": 9", "\"states\": 8"));
    assert_fails(run(false), "expected 8 states, got 9");
    fixture.write(PATCH_FILE, &PATCH.replace("+    2", "+    3"));
    assert_fails(run(true), "expected limit small to violate S1 in 2 steps");
    fixture.write(PATCH_FILE, &PATCH.replace("+    2", "+    2 - 1"));
    assert_fails(run(true), "violated: []");
    fixture
        .write(PATCH_FILE, PATCH)
        .write("checks/mutants/src/bin/mutant-limit.rs", &PROGRAM.replace("complete", "cut"));
    assert_fails(run(true), "the unmodified core does not pass");
}

#[test]
fn invalid_patches_are_rejected() {
    let fixture = fixture();
    let read = |text: &str| patch::read_all(&fixture.write(PATCH_FILE, text).root);
    assert_fails(read(&PATCH.replace("-    1", "-    7")), "wrong-limit.patch: the patch no longer applies");
    assert_fails(read(&PATCH.replace("steps: 2\n", "")), "no line `steps: …`");
    assert_fails(read(&PATCH.replace("impl/core", "checks")), "is not in impl/core/src");
    assert_fails(read(&PATCH.replace("+    2", "+    1")), "does not change");
    assert_fails(read(PATCH.split("---").next().unwrap()), "has no diff");
}

#[test]
fn refresh_updates_a_records_patch_metadata_and_keeps_its_search_results() {
    let fixture = fixture();
    let stale = r#"[{"id":"wrong-limit","what":"","scope":"","property":"","steps":0,"file":"","line":"","patch":"",
        "bounds":"as searched","states":5}]"#;
    fixture.write(record::FILE, stale);
    let mutants = patch::read_all(&fixture.root).unwrap();
    assert!(
        record::differences(&mutants, &record::read(&fixture.root).unwrap())[0]
            .contains("differs from its patch")
    );
    refresh(&fixture.root).unwrap();
    let text = fixture.read(record::FILE);
    for field in [r#""scope": "limit small""#, r#""line": "1""#, r#""states": 5"#] {
        assert!(text.contains(field), "expected {field} in {text}");
    }
}

#[test]
fn a_mutant_that_changes_a_signature_is_built_alone() {
    let fixture = fixture();
    let other = PATCH.replace(
        " pub fn limit() -> u32 {\n-    1\n",
        "-pub fn limit() -> u32 {\n-    1\n+pub fn limit() -> u8 {\n",
    );
    fixture.write("checks/mutants/patches/narrow.patch", &other);
    let schema = Schema::new(&fixture.root, &patch::read_all(&fixture.root).unwrap()).unwrap();
    assert_eq!(Vec::from_iter(&schema.ids), ["wrong-limit"]);
    assert_eq!(schema.files["impl/core/src/lib.rs"].lines().count(), CORE.lines().count());
    run(&Job::new(&fixture.root, "run"), &[], false, true).unwrap();
}

#[test]
fn every_mutant_of_the_deployment_applies() {
    let mutants = patch::read_deployment(repository()).unwrap();
    assert!(mutants.len() >= 28, "a mutant was deleted: {} are left", mutants.len());
}

/// A fake deployment, in which only seed 7 violates a property: `AV-<n>`, if the core's `limit()` returns n.
const DEPLOYMENT: &str = r#"fn main() {
    let has = |argument: &str| std::env::args().any(|given| given == argument);
    assert!(has("--from=7") && has(&format!("AV-{}", quorate_core::limit())));
}"#;

#[test]
fn a_mutant_of_the_deployment_must_violate_its_own_property() {
    let fixture = fixture();
    fixture.write("checks/mutants/src/bin/quorate-deployment.rs", DEPLOYMENT);
    for (id, limit) in [("found", "+    2"), ("missed", "+    3")] {
        let diff = PATCH.split_once("steps: 2\n").unwrap().1.replace("+    2", limit);
        let patch = format!("what: another limit\nbreaks: AV-2\nfrom: 7\n{diff}");
        fixture.write(&format!("checks/deployment/mutants/{id}.patch"), &patch);
    }

    let mut job = Job::new(&fixture.root, "step");
    assert_eq!(deployment::ids(&mut job).unwrap(), ["found", "missed"]);
    deployment::run(&mut job, "found").unwrap();
    assert_fails(deployment::run(&mut job, "missed"), "missed: expected a run that violates AV-2");
}

/// A fake program of checks, in which the property `S<n>` is violated if the core's `limit()` returns n.
const CHECKS: &str = r#"fn main() {
    let broken = format!("=S{}", quorate_core::limit());
    std::env::args().filter(|claim| claim.ends_with(&broken)).for_each(|claim| println!("{claim}"));
}"#;

#[test]
fn every_complete_claim_needs_a_mutant_that_breaks_it_or_a_reason() {
    let fixture = fixture();
    let pin = |row: &str| fixture.write("ci/expected-results.tsv", &format!("lock/exhaustive/m/a\t{row}\n"));
    let step = || claims::step(&mut Job::new(&fixture.root, "claims"));
    let run = |write| claims::run(&Job::new(&fixture.root, "run"), &[], write);
    let third = |value: &str| {
        let diff = PATCH.split_once("steps: 2\n").unwrap().1.replace("+    2", value);
        fixture
            .write("checks/mutants/patches/third.patch", &format!("what: another limit\nbreaks: S3\n{diff}"));
    };
    fixture.write("checks/mutants/src/bin/mutant-checks-lock.rs", CHECKS).write(ledger::RECORD, "");
    pin("9\tcomplete=S2,S3 reached=R1").write(ledger::EXEMPT, "");
    assert_fails(step(), "m/a=S2: no recorded mutant");
    assert_fails(run(true), "m/a=S3: no recorded mutant");
    fixture.write(ledger::EXEMPT, "lock/exhaustive/m\tS3\t\n");
    assert_fails(step(), "expected three fields");
    fixture.write(ledger::EXEMPT, "lock/exhaustive/m\tS4\ta reason\n");
    assert_fails(step(), "has no complete property S4");
    fixture.write(ledger::EXEMPT, "lock/exhaustive/m\tS3\ta reason\n");
    step().unwrap();

    third("+    3");
    assert_fails(step(), "third: is not recorded to break S3");
    fixture.write(ledger::EXEMPT, "");
    run(true).unwrap();
    assert!(fixture.read(ledger::RECORD).ends_with("m/a\t9\tS2=wrong-limit S3=third\n"));
    pin("8\tcomplete=S2,S3");
    assert_fails(step(), "m/a: its record is out of date");
    run(true).and_then(|()| run(false)).unwrap();
    assert_fails(
        claims::run(&Job::new(&fixture.root, "run"), &["lock/ex".to_owned()], false),
        "no check of production code",
    );

    third("+    2 - 1");
    let mut job = Job::new(&fixture.root, "step");
    assert_eq!(claims::models(&mut job).unwrap(), ["lock/exhaustive/m"]);
    assert_fails(claims::run_model(&mut job, "lock/exhaustive/m"), "m/a=S3: third no longer breaks it");
    pin("8\tcomplete=S1");
    assert_fails(run(true), "m/a=S1: is violated without a mutant");
}
