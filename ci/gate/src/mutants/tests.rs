use super::claims::{self, ledger};
use super::{deployment, patch, record, refresh, run, schema::Schema, unrecorded, with_searches};
use crate::fixture::{Fixture, assert_fails, repository};
use crate::job::Job;
use crate::results;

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
    fixture.write(PATCH_FILE, PATCH).write(record::FILE, "[]").write(results::FILE, "");
    fixture
}

#[test]
fn every_patch_of_this_repository_applies_and_matches_its_record() {
    let mutants = with_searches(repository()).unwrap();
    assert_eq!(unrecorded(repository(), &mutants).unwrap(), [""; 0]);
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

    assert!(fixture.read(results::FILE).ends_with("\nmutant/limit/small\t9\n"));
    fixture.write(results::FILE, "mutant/limit/large\t9\n");
    assert_fails(super::step(&mut job), "wrong-limit: its scope has no state count");
    assert_fails(super::step(&mut job), "mutant/limit/large: is pinned, but no mutant has this scope");
    fixture.write(results::FILE, "mutant/limit/small\t8\n");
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
fn a_registered_scope_has_its_state_count_only_in_the_row_of_its_check() {
    let fixture = fixture();
    fixture.write("checks/mutants/src/bin/mutant-checks-lock.rs", PROGRAM);
    fixture.write(PATCH_FILE, &PATCH.replace("limit small", "checks-lock exhaustive/m/a"));
    let run = || run(&Job::new(&fixture.root, "run"), &[], false, true);

    fixture.write(results::FILE, "lock/exhaustive/m/a\t8\tcomplete=S1\n");
    assert_fails(run(), "m/a: expected 8 states, got 9; if intended, run `quorate-ci pin`");

    fixture.write(results::FILE, "lock/exhaustive/m/a\t9\tcomplete=S1\n");
    run().unwrap();
    assert_eq!(results::pinned(&fixture.root).unwrap().len(), 1);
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
        "bounds":"as searched"}]"#;
    fixture.write(record::FILE, stale).write(results::FILE, "mutant/limit/small\t5\nmutant/gone/small\t6\n");
    let mutants = patch::read_all(&fixture.root).unwrap();
    assert!(
        record::differences(&mutants, &record::read(&fixture.root).unwrap())[0]
            .contains("differs from its patch")
    );
    refresh(&fixture.root).unwrap();
    let text = fixture.read(record::FILE);
    for field in [r#""scope": "limit small""#, r#""line": "1""#, r#""bounds": "as searched""#] {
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
        fixture.write(&format!("checks/server/deployment/mutants/{id}.patch"), &patch);
    }

    let mut job = Job::new(&fixture.root, "step");
    assert_eq!(deployment::ids(&mut job).unwrap(), ["found", "missed"]);
    deployment::run(&mut job, "found").unwrap();
    assert_fails(deployment::run(&mut job, "missed"), "missed: expected a run that violates AV-2");

    let found = "checks/server/deployment/mutants/found.patch";
    let patch = std::fs::read_to_string(fixture.root.join(found)).unwrap();
    fixture.write(found, &patch.replace("breaks: AV-2", "breaks: AV-2 AV-3"));
    assert_fails(deployment::run(&mut job, "found"), "found: expected a run that violates AV-3");
}

/// A fake program of checks, in which the property `S<n>` is violated if the core's `limit()` returns n.
const CHECKS: &str = r#"fn main() {
    let broken = format!("=S{}", quorate_core::limit());
    std::env::args().filter(|claim| claim.ends_with(&broken)).for_each(|claim| println!("{claim}"));
}"#;

/// A mutant without a search, with which the core's `limit()` returns `value`.
fn add_third(fixture: &Fixture, value: &str) {
    let diff = PATCH.split_once("steps: 2\n").unwrap().1.replace("+    2", &format!("+    {value}"));
    fixture.write("checks/mutants/patches/third.patch", &format!("what: another limit\nbreaks: S3\n{diff}"));
}

#[test]
fn every_property_of_a_model_and_every_check_needs_a_mutant_or_a_reason() {
    let fixture = fixture();
    let step = |record: &str, exempt: &str| {
        fixture.write(ledger::RECORD, record).write(ledger::EXEMPT, exempt);
        claims::step(&mut Job::new(&fixture.root, "claims"))
    };
    let rows = ["m/a", "m/b", "n/a"].map(|check| format!("lock/exhaustive/{check}\t9\tcomplete=S2,S3\n"));
    fixture.write(results::FILE, &rows.concat());
    let a = "lock/exhaustive/m/a\tS2=wrong-limit\n";
    let b = "lock/exhaustive/m/b\tS3=wrong-limit\n";
    let other = "lock/exhaustive/n/a\tS2=wrong-limit\n";
    let all = format!("{a}{b}{other}");
    let exempt = "lock/exhaustive/n\tS3\ta reason\n";

    step(&all, exempt).unwrap();
    assert_fails(step(&all, ""), "lock n: no recorded mutant breaks S3");
    assert_fails(step(&format!("{a}{other}"), exempt), "m/b: no recorded mutant breaks a property");
    assert_fails(step(&all.replace("S3", "S2"), exempt), "lock m: no recorded mutant breaks S3");
    assert_fails(step(&all, "lock/exhaustive/n\tS3\t\n"), "expected 3 fields");
    assert_fails(step(&all, &exempt.replace("S3", "S4")), "has no complete property S4");

    assert_fails(step(&format!("{all}lock/exhaustive/m/c\tS2=wrong-limit\n"), exempt), "m/c=S2: is recorded");
    claims::drop_stale(&fixture.root).unwrap();
    assert!(fixture.read(ledger::RECORD).ends_with(&all));

    add_third(&fixture, "3");
    assert_fails(step(&all, exempt), "third: is not recorded to break S3");
}

#[test]
fn claims_finds_only_the_missing_mutants_and_runs_the_recorded_ones() {
    let fixture = fixture();
    let pin = |verdicts: &str| {
        let rows = ["a", "b"].map(|scope| format!("lock/exhaustive/m/{scope}\t9\t{verdicts}\n"));
        fixture.write(results::FILE, &rows.concat());
    };
    let run = |write| claims::run(&Job::new(&fixture.root, "run"), &[], write);
    fixture.write("checks/mutants/src/bin/mutant-checks-lock.rs", CHECKS);
    fixture.write(ledger::RECORD, "").write(ledger::EXEMPT, "");

    pin("complete=S2,S3 reached=R1");
    assert_fails(run(true), "lock m: no recorded mutant breaks S3");
    add_third(&fixture, "3");
    run(true).and_then(|()| run(false)).unwrap();
    let expected = "m/a\tS2=wrong-limit S3=third\nlock/exhaustive/m/b\tS2=wrong-limit\n";
    assert!(fixture.read(ledger::RECORD).ends_with(expected), "{}", fixture.read(ledger::RECORD));
    assert_fails(
        claims::run(&Job::new(&fixture.root, "run"), &["lock/ex".to_owned()], false),
        "no check of production code",
    );

    add_third(&fixture, "2 - 1");
    let mut job = Job::new(&fixture.root, "step");
    assert_eq!(claims::models(&mut job).unwrap(), ["lock/exhaustive/m"]);
    assert_fails(claims::run_model(&mut job, "lock/exhaustive/m"), "m/a=S3: third no longer breaks it");
    pin("complete=S1");
    assert_fails(run(true), "m/a=S1: is violated without a mutant");
}
