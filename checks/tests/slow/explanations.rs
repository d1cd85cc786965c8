//! The counterexamples of the README's matrix explain themselves: a label names the cause, and a link leads to the source.

use quorate::check::Context;
use quorate::explorer::{HttpRequest, Library, Site};
use quorate::judge::Identity;
use quorate::registry::Registry;
use quorate::trace::{Harness, Trace};
use serde_json::Value;

/// A planted defect, a property that it violates, and the words with which a step of that run names the cause.
const CAUSES: &[(&str, &str, &str)] = &[
    ("paxos/planted/log/P01", "PX-S10", "reports a vote for"),
    ("paxos/planted/log/P05-early", "PX-S19", "although it has not synced its promise of ballot"),
    ("paxos/planted/log/P07", "PX-S7", "which lowers its promise from ballot 2"),
    ("paxos/planted/log/P09", "PX-S10", "with promises only from acceptor"),
    ("paxos/planted/log/P09-observer", "PX-S12", "and observer 0 (of 3 acceptors)"),
    ("paxos/planted/log/P15", "PX-S3", "at ballot 1 and acceptor"),
    ("paxos/planted/log/P17", "PX-L2", "and has proposed nothing in slot 0"),
    ("paxos/planted/log/P17-skip", "PX-S13", "although it has not executed slot 0"),
    ("paxos/planted/log/P19", "PX-S14", "a second time, although its client table has the command"),
    ("paxos/planted/log/P19-table", "PX-S15", "takes a snapshot, which lacks its client table"),
    ("paxos/planted/log/P21", "PX-S10", "has forgotten its votes in that slot"),
    ("paxos/planted/log/P21-label", "PX-S15", "claims to cover 0 slots, but has the effects of 1"),
    ("paxos/planted/log/P21-unsaved", "PX-S16", "although it has no snapshot"),
    ("paxos/planted/log/P23", "PX-S17", "although 0 of 3 acceptors have confirmed"),
    ("paxos/planted/log/P27", "PX-S3", "besides votes from acceptor"),
    ("paxos/planted/core/p03-duel", "refines", "in slot 0 at the same ballot"),
    ("lock/planted/recipe/L01", "LK-S1", "without listing the queue, it holds the lock"),
    ("lock/planted/recipe/L03", "LK-S7", "creates node 1, although its node 0 is in the queue"),
    ("lock/planted/recipe/L03-sync", "LK-S7", "server 1 has applied 0 of 1 entry"),
    ("lock/planted/recipe/L05", "LK-S7", "but its node 0 stays in the queue"),
    ("lock/planted/recipe/L09", "LK-S4", "although its node 0 is deleted"),
    ("lock/planted/recipe/L11", "LK-S3", "although token 0 was granted before"),
    ("lock/planted/recipe/L17", "LK-S12", "is not told that its session has ended"),
    ("lock/planted/recipe/L19", "LK-L1", "loses its watch on node 0"),
    ("lock/planted/recipe/L19-behind", "LK-S17", "has applied 0 entries, although the client has seen 1"),
    ("lock/planted/recipe/unfenced", "LK-S2", "with token 0, which the resource accepts after token 2"),
    ("balance/planted/choose/B03", "RB-S1", "although a newer one is announced"),
    ("balance/planted/choose/B05-panic", "RB-S6", "although h1 has weight 0; panic mode is on"),
    ("balance/planted/choose/B09", "RB-S4", "panic mode is on, with 0 of 1 host up and a threshold of 0%"),
    ("balance/planted/choose/B11", "RB-S9", "is cancelled on h0, whose in-flight counter stays at 1"),
    ("balance/planted/choose/B19", "RB-L2", "h0 is ejected for 1 failure"),
    ("balance/planted/choose/B19", "RB-L2", "h0 stays ejected"),
    ("balance/planted/choose/B19-again", "RB-L2", "is readmitted, and at once ejected again"),
    ("balance/planted/choose/B25", "RB-S11", "with 2/2 of its weight"),
    ("balance/planted/choose/C01", "RB-S18", "it sees the contents of the previous snapshot"),
    ("balance/planted/choose/ejection-rounded", "RB-S5", "1 of 2 hosts is out, with a limit of 40%"),
    ("balance/planted/choose/one-host", "RB-S3", "1 available host for the policy “two choices”"),
    ("balance/planted/choose/torn", "RB-S18", "the weight 2 of the previous snapshot, not 1"),
    ("balance/planted/choose/unweighted", "RB-S8", "h1 (1 in flight, weight 2)"),
    ("balance/planted/picks/C05", "refines", "whose in-flight counter goes from 1 to -1"),
];

/// Runs the check with this name, and returns its run that violates `property`.
fn counterexample(registry: &Registry, name: &str, property: &str) -> Harness {
    let identity = registry.model_named(name).unwrap().identity();
    let check = registry.checks().iter().find(|check| check.identity() == identity).unwrap();
    let folder = tempfile::tempdir().unwrap();
    // One thread always finds the same run.
    let context = Context { threads: 1, traces: Some(folder.path().into()), ..Context::default() };

    let stem = registry.stem(check);
    check.run(&context, &stem);
    Trace::load(&context.trace_file(&stem, property).unwrap()).unwrap().harness.unwrap()
}

/// The last reason that the run gives for the violation of `property`.
fn reason(run: &Harness, property: &str) -> String {
    let row = run.properties.iter().find(|row| row.name == property).unwrap();
    row.why.values().last().unwrap().clone()
}

#[test]
fn a_label_names_the_cause_of_a_planted_defect() {
    let registry = quorate_tour::registry();
    let mut hidden = Vec::new();

    for (name, property, cause) in CAUSES {
        let labels = Vec::from_iter(
            counterexample(&registry, name, property).steps.into_iter().map(|step| step.label),
        );
        if !labels.iter().any(|label| label.contains(cause)) {
            hidden.push(format!("{name}: expected {cause:?} in {labels:#?}"));
        }
    }
    assert!(hidden.is_empty(), "{}", hidden.join("\n"));
}

#[test]
fn the_lock_client_that_skips_a_listing_holds_the_lock_beside_another() {
    let run = counterexample(&quorate_tour::registry(), "node/planted/locks/lock-skipped-listing", "LK-S1");

    let last = &run.steps.last().unwrap().label;
    assert!(
        last.starts_with("client 3 ") && last.contains("is deleted” from server 0; holds the lock"),
        "{last}"
    );

    let holders = reason(&run, "LK-S1");
    assert!(holders.contains("of client 1 "), "{holders}");
    assert!(holders.contains("of client 3 (granted at step 11)"), "{holders}");
    assert!(reason(&run, "refines").contains("which was waiting for node 1, takes the lock"));
}

#[test]
fn the_lock_client_that_repeats_a_create_has_two_nodes() {
    let run = counterexample(&quorate_tour::registry(), "node/planted/locks/lock-repeated-create", "LK-S7");

    let creates = run.steps.iter().filter(|step| step.label.contains("tells client 1 “created /lock/"));
    assert_eq!(creates.count(), 2);
    assert!(reason(&run, "refines").ends_with("which got no reply to its create, creates a second node"));
}

#[test]
fn a_read_that_the_core_answers_early_is_explained_in_words() {
    let run = counterexample(&quorate_tour::registry(), "paxos/planted/core/p23-reads", "PX-S17");
    let reason = reason(&run, "refines");
    assert!(reason.starts_with("read 1 is answered too early: only replica"), "{reason}");
}

fn respond(site: &Site<'_>, url: &str, body: Option<String>) -> Value {
    let request = HttpRequest {
        post: body.is_some(),
        board: true,
        url: url.to_owned(),
        host: "localhost:1".to_owned(),
        body: body.unwrap_or_default(),
        ..HttpRequest::default()
    };

    let response = site.answer(&request, 1);
    assert_eq!(response.status, 200, "{url}: {}", response.body);
    serde_json::from_str(&response.body).unwrap()
}

/// The run without steps stands for all runs of a check, because the files depend only on the model.
#[test]
fn a_run_of_each_check_in_the_matrix_links_the_files_of_its_steps() {
    let registry = quorate_tour::registry();
    let folder = tempfile::tempdir().unwrap();
    let site = Site { registry: &registry, library: Library::new(folder.path()).into(), defects: None };

    let choose = "model/src/balance/choose/step.rs";
    let subjects: [(&str, &[&str]); 7] = [
        ("log", &["model/src/paxos/log/step.rs"]),
        ("core", &["model/src/paxos/log/step.rs"]),
        ("recipe", &["model/src/lock/recipe/step.rs"]),
        ("locks", &["model/src/lock/recipe/step.rs"]),
        ("choose", &[choose]),
        ("picks", &["checks/balance/src/choose/system.rs", choose]),
        ("picker", &["checks/balance/src/choose/picker.rs", choose]),
    ];

    // The scopes of `picks` that call the `Picker` have steps of their own.
    let subject_of = |Identity { model, scope, .. }: &Identity| {
        if scope.starts_with("picker-") { "picker".to_owned() } else { model.to_string() }
    };

    for (subject, files) in subjects {
        let models = Vec::from_iter(registry.models().filter(|live| subject_of(live.identity()) == subject));
        assert!(!models.is_empty(), "{subject}");

        for live in &models {
            let Identity { kind, scope, .. } = live.identity();
            let trace = live.walk(&[]).trace;
            let links = trace.harness.as_ref().unwrap().extra.get("step_files").and_then(Value::as_array);
            let places =
                Vec::from_iter(links.into_iter().flatten().map(|link| link["place"].as_str().unwrap()));
            assert_eq!(
                places,
                Vec::from_iter(files.iter().map(|file| format!("{file}:1"))),
                "{subject} {kind} {scope}"
            );
        }

        let opened = respond(&site, "/api/open", Some(models[0].walk(&[]).trace.to_json()));
        for file in files {
            let url =
                format!("/api/t/{}/source/{}:1", opened["id"].as_str().unwrap(), file.replace('/', "%2F"));
            assert!(respond(&site, &url, None)["text"].as_str().unwrap().starts_with("//! "), "{url}");
        }
    }
}
