//! `docs/counterexamples.html` opens one counterexample of each protocol without a build or a server. Each of its links
//! leads to the explorer's committed page, with a compressed trace in the query.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use quorate::check::Context;
use quorate::registry::Registry;
use quorate::trace::{Harness, Trace};
use std::io::{Read, Write};

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../docs/counterexamples.html");

const REWRITE: &str = "QUORATE_PIN=1 cargo test --workspace --test checks counterexamples::";

/// The check and the property of each link, in the order of the page.
const LINKS: [(&str, &str); 3] = [
    ("lock/planted/recipe/L01", "LK-S1"),
    ("balance/planted/choose/down-and-used", "RB-S2"),
    ("paxos/planted/core/p01-duel", "refines"),
];

/// What precedes the trace in a link.
const QUERY: &str = "board.html?trace=";

fn counterexample(registry: &Registry, name: &str, property: &str) -> String {
    let identity = registry.model_named(name).unwrap().identity();
    let check = registry.checks().iter().find(|check| check.identity() == identity).unwrap();
    let folder = tempfile::tempdir().unwrap();
    // One thread always finds the same run, and without a program the trace does not name the temporary folder.
    let context = Context {
        threads: 1,
        traces: Some(folder.path().into()),
        program: String::new(),
        ..Context::default()
    };

    let stem = registry.stem(check);
    check.run(&context, &stem);
    let mut trace = Trace::load(&context.trace_file(&stem, property).unwrap()).unwrap();

    let command = format!("cargo run && cargo run -- explore {stem}-{property}");
    let harness = trace.harness.as_mut().unwrap();
    harness.extra.insert("live_command".to_owned(), command.into());
    remove_callers(harness);
    trace.to_json()
}

/// The callers of an effect depend on what the compiler inlines, and their source on debug information.
fn remove_callers(harness: &mut Harness) {
    let lists = harness.steps.iter_mut().filter_map(|step| step.extra.get_mut("effects")?.as_array_mut());
    for effect in lists.flatten() {
        effect.as_object_mut().unwrap().remove("callers");
    }

    let shown = serde_json::to_string(&(&harness.steps, harness.extra.get("defect"))).unwrap();
    if let Some(excerpts) = harness.extra.get_mut("excerpts") {
        excerpts.as_object_mut().unwrap().retain(|place, _| shown.contains(&format!("{place:?}")));
    }
}

fn encode(json: &str) -> String {
    let mut writer = GzEncoder::new(Vec::new(), Compression::best());
    writer.write_all(json.as_bytes()).unwrap();
    STANDARD.encode(writer.finish().unwrap())
}

fn decode(text: &str) -> Option<String> {
    let mut json = String::new();
    GzDecoder::new(&STANDARD.decode(text).ok()?[..]).read_to_string(&mut json).ok()?;
    Some(json)
}

#[test]
fn the_page_has_the_counterexamples_that_the_checks_find() {
    let registry = quorate_tour::registry();
    let page = std::fs::read_to_string(PAGE).unwrap();
    let parts = Vec::from_iter(page.split(QUERY));
    assert_eq!(parts.len(), 1 + LINKS.len());

    let mut is_current = true;
    let mut rewritten = parts[0].to_owned();
    for (part, (check, property)) in parts[1..].iter().zip(LINKS) {
        let (stored, rest) = part.split_once('"').unwrap();
        let found = counterexample(&registry, check, property);
        is_current &= decode(stored).as_ref() == Some(&found);
        rewritten += &format!("{QUERY}{}\"{rest}", encode(&found));
    }

    if std::env::var_os("QUORATE_PIN").is_some() {
        std::fs::write(PAGE, rewritten).unwrap();
    } else {
        assert!(is_current, "docs/counterexamples.html is stale; rewrite it with `{REWRITE}`");
    }
}
