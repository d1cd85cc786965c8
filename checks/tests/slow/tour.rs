//! The README's first command. Its checks are among those of `cargo test`, so they are not searched again here.

use quorate::check::Check;
use quorate::explorer::{HttpRequest, Library, Site};
use quorate::judge::{Expect, Identity};
use quorate::registry::Registry;
use quorate::spec::Tier;
use std::collections::{BTreeMap, BTreeSet};

fn quick_checks(registry: &Registry) -> impl Iterator<Item = &Check> {
    registry.checks().iter().filter(|check| check.tier() == Tier::Quick)
}

fn tour(arguments: &[&str]) -> String {
    let mut output = Vec::new();
    let arguments = ["tour"].iter().chain(arguments).copied();
    let code = quorate::cli::run(&quorate_tour::registry(), arguments, &mut output, false);

    let text = String::from_utf8(output).unwrap();
    assert_eq!(code, 0, "{text}");
    text
}

fn overview(registry: &Registry) -> serde_json::Value {
    let folder = tempfile::tempdir().unwrap();
    let site = Site { registry, library: Library::new(folder.path()).into(), defects: None };
    let request = HttpRequest {
        url: "/api/overview".to_owned(),
        host: "localhost:1".to_owned(),
        ..HttpRequest::default()
    };
    serde_json::from_str(&site.answer(&request, 1).body).unwrap()
}

#[test]
fn each_check_is_of_shipped_code_or_its_model_and_has_a_description() {
    let tour = quorate_tour::registry();
    let shipped = quorate_workspace_checks::registry();

    for identity in quick_checks(&tour).map(Check::identity) {
        assert!(quick_checks(&shipped).any(|other| other.identity() == identity), "{identity:?}");
        let row = if identity.model.starts_with("naive-") { "naive Paxos" } else { &identity.model };
        assert!(tour.description(&identity.protocol, row).is_some(), "{identity:?}");
    }
}

#[test]
fn each_protocol_has_a_model_and_code_with_and_without_defects() {
    let tour = quorate_tour::registry();
    let is_refuted = |check: &Check| {
        check.properties().iter().any(|property| matches!(property.expect, Expect::Violated { .. }))
    };

    for protocol in ["paxos", "lock", "balance"] {
        let kinds: Vec<_> = quick_checks(&tour)
            .filter(|check| check.identity().protocol == protocol)
            .map(|check| (check.identity().runs_code, is_refuted(check)))
            .collect();
        for kind in [(false, false), (false, true), (true, false), (true, true)] {
            assert!(kinds.contains(&kind), "{protocol} lacks (runs code, is refuted) = {kind:?}");
        }
    }
}

#[test]
fn the_liveness_counterexample_replays_and_the_other_checks_are_named() {
    let folder = tempfile::tempdir().unwrap();
    let text = tour(&["check", "--quick", "--scope", "P29", "--traces", folder.path().to_str().unwrap()]);
    assert!(text.contains("Not run:") && text.contains("`cargo run --bin quorate -- check`"), "{text}");

    let trace = folder.path().join("paxos-duel-planted-PX-L4.itf.json");
    let replayed = tour(&["replay", trace.to_str().unwrap()]);
    assert!(replayed.contains("forever") && replayed.contains("Replays"), "{replayed}");
}

#[test]
fn the_overview_has_a_summary_of_every_model_and_recommends_traces_that_the_tour_writes() {
    let tour = quorate_tour::registry();
    let overview = overview(&tour);
    let summaries = overview["summaries"].as_array().unwrap();

    let describes = |summary: &serde_json::Value, check: &Check| {
        let own = check.identity();
        summary["protocol"] == own.protocol
            && summary["model"] == own.model
            && summary["runs_code"] == own.runs_code
    };
    for check in quorate_checks::registry().checks() {
        assert!(summaries.iter().any(|summary| describes(summary, check)), "{:?}", check.identity());
    }

    for summary in summaries.iter().filter(|summary| !summary["start"].is_null()) {
        let is_refuted = quick_checks(&tour)
            .filter(|check| describes(summary, check) && summary["start"][0] == check.identity().scope)
            .flat_map(Check::properties)
            .any(|property| summary["start"][1] == property.id && property.expect != Expect::Holds);
        assert!(is_refuted, "{summary}");
    }
}

/// The cell of the matrix that has the check with this name.
fn cell_of<'a>(overview: &'a serde_json::Value, name: &str) -> Option<(&'a str, &'a str)> {
    let selects = |cell: &&serde_json::Value| {
        cell["selects"].as_str().is_some_and(|filters| filters.split('|').any(|filter| name.contains(filter)))
    };
    let cell = overview["matrix"].as_array().unwrap().iter().find(selects)?;
    Some((cell["protocol"].as_str()?, cell["stage"].as_str()?))
}

#[test]
fn the_tour_fills_the_rows_of_models_and_refinement_with_all_their_quick_checks() {
    let cells = |registry: &Registry| {
        let overview = overview(registry);
        let mut cells = BTreeMap::new();
        for Identity { protocol, model, kind, scope, .. } in quick_checks(registry).map(Check::identity) {
            if let Some((column, stage)) =
                cell_of(&overview, &format!("{protocol}::{model}::{kind}::{scope}"))
            {
                *cells.entry(format!("{column} {stage}")).or_insert(0) += 1;
            }
        }
        cells
    };

    let mut expected = cells(&quorate_workspace_checks::registry());
    expected.retain(|cell, _| !cell.ends_with("proptest"));
    assert_eq!(expected.len(), 6);
    assert_eq!(cells(&quorate_tour::registry()), expected);
}

#[test]
fn each_cell_of_refinement_refutes_two_defects_in_the_tour() {
    let tour = quorate_tour::registry();
    let overview = overview(&tour);
    let is_in = |column: &str, check: &Check| {
        let Identity { protocol, model, kind, scope, .. } = check.identity();
        cell_of(&overview, &format!("{protocol}::{model}::{kind}::{scope}")) == Some((column, "refinement"))
    };

    for column in ["paxos", "lock", "balance"] {
        let checks = quick_checks(&tour).filter(|check| is_in(column, check));
        let defects = BTreeSet::from_iter(checks.filter_map(|check| check.identity().defect.as_ref()));
        assert!(defects.len() >= 2, "{column}: {defects:?}");
    }
}

#[test]
fn the_row_of_refinement_counts_only_checks_of_refinement() {
    let registry = quorate_workspace_checks::registry();
    let overview = overview(&registry);

    for check in quick_checks(&registry).filter(|check| check.identity().defect.is_some()) {
        let Identity { protocol, model, kind, scope, .. } = check.identity();
        let name = format!("{protocol}::{model}::{kind}::{scope}");
        if let Some((_, "refinement")) = cell_of(&overview, &name) {
            assert!(check.properties().iter().any(|property| property.id == "refines"), "{name}");
        }
    }
}

#[test]
fn each_subject_of_the_loom_tests_has_a_summary_and_a_cell() {
    let overview = overview(&quorate_tour::registry());
    let sources = [
        include_str!("../loom/tests/refine/paxos.rs"),
        include_str!("../loom/tests/refine/lock_native.rs"),
        include_str!("../loom/tests/refine/lock.rs"),
        include_str!("../loom/tests/refine/balance.rs"),
    ];

    for source in sources {
        let (_, arguments) = source.split_once("Identity::new(").unwrap();
        let names = Vec::from_iter(arguments.split('"').skip(1).step_by(2).take(3));
        let [protocol, kind, model] = names[..] else { panic!("{names:?}") };
        assert_eq!(cell_of(&overview, &format!("{protocol}::{model}::{kind}::")), Some((protocol, "loom")));

        // Without a summary, it would be listed under a second heading for code.
        let mut summaries = overview["summaries"].as_array().unwrap().iter();
        assert!(summaries.any(|own| own["protocol"] == protocol && own["model"] == model), "{names:?}");
    }
}

#[test]
fn the_protocols_come_first_and_the_naive_versions_of_paxos_share_the_last_row() {
    let folder = tempfile::tempdir().unwrap();
    let traces = folder.path().to_str().unwrap();
    let text = tour(&["check", "--quick", "naive-n1", "naive-n2", "duel", "choose", "--traces", traces]);

    let rows = Vec::from_iter(text.lines().filter_map(|line| line.strip_prefix("✓ ")?.split("  ").next()));
    assert_eq!(rows, ["duel", "choose", "naive Paxos"], "{text}");

    let after_table = text.lines().skip_while(|line| !line.starts_with("  total")).skip(1);
    assert!((1..=12).contains(&after_table.count()), "{text}");
}

#[test]
fn the_balancers_first_trace_is_about_health() {
    let overview = overview(&quorate_tour::registry());
    let mut summaries = overview["summaries"].as_array().unwrap().iter();
    let first = summaries.find(|own| own["protocol"] == "balance" && !own["start"].is_null()).unwrap();
    assert_eq!(first["start"], serde_json::json!(["down-and-used", "RB-S2"]));
}

#[test]
fn the_description_of_a_scope_names_the_cause_of_its_counterexamples() {
    let registry = quorate_workspace_checks::registry();
    let causes = [
        ("paxos/naive-n1/two-proposers", "one agreement is enough for a learner"),
        ("paxos/naive-n7/one-crash", "waits for all three"),
        ("paxos/single-decree/p09-four-acceptors", "two halves of four acceptors"),
    ];

    for (scope, cause) in causes {
        let says = &registry.model_named(scope).unwrap().identity().says;
        assert!(says.contains(cause), "{scope}: {says}");
    }
}

/// The loom tests list what their own commands select.
#[test]
fn the_readme_shows_the_matrix_and_each_command_selects_checks_of_its_kind() {
    let registry = quorate_workspace_checks::registry();
    let whole_readme = include_str!("../../../README.md");
    let readme = Vec::from_iter(whole_readme.lines().take(30)).join("\n");
    let overview = overview(&registry);
    let cells = overview["matrix"].as_array().unwrap();
    assert_eq!(cells.len(), 18);

    for cell in cells {
        let text = cell["text"].as_str().unwrap();
        if cell["stage"] == "code" {
            let link = format!("]: {}\n", text.trim_matches('`'));
            assert!(whole_readme.contains(&link), "the README has no link to {text}");
            continue;
        }
        assert!(readme.contains(text), "the README's first 30 lines lack {text}");

        let command = text.split('`').nth(1).unwrap();
        if let Some(filter) = command.strip_prefix("cargo test --test quick ") {
            let kind = if cell["stage"] == "model" { "exhaustive" } else { cell["stage"].as_str().unwrap() };
            let is_selected = |own: &Identity| {
                own.kind == kind
                    && format!("{}::{}::{kind}::{}", own.protocol, own.model, own.scope).contains(filter)
            };
            assert!(
                quick_checks(&registry).map(Check::identity).any(is_selected),
                "{command} selects nothing"
            );
        } else if let Some(bench) = command.strip_prefix("cargo bench --bench ") {
            let target = format!("[[bench]]\nname = \"{bench}\"");
            assert!(
                include_str!("../../../benches/Cargo.toml").contains(&target),
                "{command} selects nothing"
            );
        } else {
            assert!(command.starts_with("cargo test --test loom "), "{command}");
        }
    }
}

#[test]
fn a_protocol_includes_the_nodes_checks_and_lists_shipped_code_before_libraries() {
    let registry = quorate_checks::registry();
    let parts = [
        ("paxos", ["node agreed", "node members", "node disks"]),
        ("lock", ["node locks", "node watches", "node cluster · exhaustive · silent"]),
        ("balance", ["node health", "node watchers", "node cluster · exhaustive · agent-ttl"]),
    ];

    for (protocol, of_node) in parts {
        let mut output = Vec::new();
        assert_eq!(quorate::cli::run(&registry, ["quorate", "list", protocol], &mut output, false), 0);
        let text = String::from_utf8(output).unwrap();
        assert!(of_node.iter().all(|name| text.contains(name)), "{text}");

        let rank = |line: &str| ["[shipped ", "[library "].iter().position(|label| line.contains(label));
        let ranks = Vec::from_iter(text.lines().filter_map(rank));
        assert!(ranks.is_sorted() && ranks.first() == Some(&0), "{text}");
        // All of the balancer's code is shipped.
        assert_eq!(ranks.last() == Some(&1), protocol != "balance", "{text}");
    }
}
