//! Plants a violation of each rule in a small workspace, beside code that the rule must allow.

use super::{RULES, Rule, code, documents, findings, imports, packages, selections, units};
use crate::fixture::{Fixture, repository};
use std::process::Command;

/// Asserts that `rule` is listed in `RULES`, and that the violations it reports begin with the `expected`
/// texts.
#[track_caller]
fn expect(fixture: &Fixture, rule: Rule, expected: &[&str]) {
    assert!(RULES.iter().any(|other| std::ptr::fn_addr_eq(*other, rule)), "the rule is missing from RULES");
    let found = findings(&fixture.root, &[rule]).unwrap().into_lines();
    let matches = found.len() == expected.len()
        && found.iter().zip(expected).all(|(line, start)| line.starts_with(start));
    assert!(matches, "expected {expected:#?}, got {found:#?}");
}

/// A workspace with one package and these files in it.
fn package(directory: &str, name: &str, files: &[(&str, &str)]) -> Fixture {
    let mut fixture = Fixture::new();
    fixture.package(directory, name, "");
    for (path, text) in files {
        fixture.write(&format!("{directory}/{path}"), text);
    }
    fixture
}

/// Creates third-party crates in `vendor/`, and returns the lines that exclude them from the workspace.
fn vendor(fixture: &Fixture, crates: &[(&str, &str)]) -> &'static str {
    for (name, rest) in crates {
        fixture.write(
            &format!("vendor/{name}/Cargo.toml"),
            &format!("[package]\nname = '{name}'\nedition = '2024'\n{rest}"),
        );
        fixture.write(&format!("vendor/{name}/src/lib.rs"), "");
    }
    "exclude = ['vendor']\n"
}

#[test]
fn forbidden_dependencies_between_packages_are_reported() {
    let mut fixture = package("model", "quorate-model", &[]);
    let exclude = vendor(&fixture, &[("tokio", ""), ("timer", "[dependencies]\ntokio.path = '../tokio'")]);
    fixture
        .package("impl/core", "core", "[dependencies]\ntimer.path = 'ROOT/vendor/timer'\n[dev-dependencies]\nquorate-model.path = 'ROOT/model'")
        .package("impl/server", "server", "[dependencies]\ncore.path = '../core'\ntokio.path = 'ROOT/vendor/tokio'")
        .package("checks/paxos", "paxos", "[dependencies]\ncore.path = 'ROOT/impl/core'")
        .package("checks/lock", "lock", "[dependencies]\npaxos.path = '../paxos'")
        .package("checks/node", "node", "[dependencies]\nlock.path = '../lock'\nserver.path = 'ROOT/impl/server'")
        .package("checks/foreign", "quorate-foreign", "")
        .package("checks/registry", "registry", "[dependencies]\nquorate-foreign.path = '../foreign'")
        .package("checks/tour", "tour", "[dependencies]\nregistry.path = '../registry'")
        .manifest(exclude);
    let expected = [
        "checks/lock/Cargo.toml:1: depends on checks/paxos;",
        "checks/node/Cargo.toml:1: depends on impl/server;",
        "checks/tour/Cargo.toml:1: depends on registry -> quorate-foreign, but",
        "impl/core/Cargo.toml:1: depends on model;",
        "impl/core/Cargo.toml:1: depends on timer -> tokio, but",
        "impl/core/Cargo.toml:1: depends on timer; the allowed third-party",
    ];
    expect(&fixture, packages::directions, &expected);
}

#[test]
fn nested_packages_and_unused_dependencies_are_found() {
    let mut fixture = package("a", "a", &[]);
    fixture.package("a/src/b", "b", "").package(
        "c",
        "c",
        "[dependencies]\na.path = '../a'\nb.path = '../a/src/b'",
    );
    fixture.write("c/src/lib.rs", "use a as _; // b");
    expect(&fixture, packages::nesting, &["a/src/b/Cargo.toml:1: this package is inside"]);
    expect(&fixture, packages::unused_dependencies, &["c/Cargo.toml:1: the dependency b is unused"]);
}

#[test]
fn a_feature_that_only_tests_enable_is_found() {
    let mut fixture = Fixture::new();
    let exclude = vendor(&fixture, &[("json", "[features]\nraw = []")]);
    let with_feature = "json = { path = 'ROOT/vendor/json', features = ['raw'] }";
    let dependencies =
        format!("[dependencies]\njson.path = 'ROOT/vendor/json'\n[dev-dependencies]\n{with_feature}");
    fixture.package("checks", "checks", &dependencies).manifest(exclude);
    for program in ["tour", "quorate", "quorated", "quorate-ci"] {
        fixture.write(&format!("checks/src/bin/{program}.rs"), "");
    }
    fixture.write("checks/tests/slow/cli.rs", "");
    let in_run = "ci/features/Cargo.toml:1: `cargo run` builds json";
    expect(&fixture, units::shared_build, &[in_run]);
    fixture.package("ci/features", "features", &format!("[dependencies]\n{with_feature}")).manifest(exclude);
    expect(&fixture, units::shared_build, &[]);

    // Here only a package outside the default members enables the feature.
    fixture.package("checks", "checks", "[dependencies]\njson.path = 'ROOT/vendor/json'");
    fixture.manifest(&format!("{exclude}default-members = ['checks']"));
    expect(&fixture, units::shared_build, &[in_run, "ci/features/Cargo.toml:1: `cargo test` builds json"]);
}

#[test]
fn a_test_that_makes_plain_cargo_test_build_the_gate_is_found() {
    let mut fixture = package("gate", "quorate-gate", &[]);
    let manifest = "[lib]\ntest = false\ndoctest = false\n[dependencies]\nquorate-gate.path = '../gate'";
    fixture.package("ci", "ci", manifest).manifest("default-members = ['ci']");
    expect(&fixture, units::quick_tests, &[]);
    fixture.write("ci/tests/cli.rs", "");
    expect(&fixture, units::quick_tests, &["gate/Cargo.toml:1: plain `cargo test` builds"]);
}

#[test]
fn examples_of_plain_cargo_test_are_found() {
    let mut fixture = Fixture::new();
    fixture.package("a", "a", "[lib]\ndoctest = false");
    expect(&fixture, units::quick_tests, &[]);
    fixture.write("a/examples/demo.rs", "fn main() {}");
    expect(&fixture, units::quick_tests, &["a/Cargo.toml:1: plain `cargo test` builds these examples"]);
}

#[test]
fn doc_tests_of_plain_cargo_test_are_found() {
    let mut fixture = package("a", "a", &[]);
    expect(&fixture, units::quick_tests, &["a/Cargo.toml:1: plain `cargo test` runs these doc tests"]);
    fixture.package("b", "b", "[lib]\ndoctest = false").manifest("default-members = ['b']");
    expect(&fixture, units::quick_tests, &[]);
}

#[test]
fn an_unoptimised_dependency_of_the_harness_is_found() {
    let mut fixture = Fixture::new();
    let derive = "[lib]\nproc-macro = true\n[dependencies]\nparser.path = '../parser'";
    let exclude = vendor(&fixture, &[("hash", ""), ("parser", ""), ("derive", derive)]);
    fixture.package(
        "harness",
        "quorate",
        "[dependencies]\nhash.path = '../vendor/hash'\nderive.path = '../vendor/derive'",
    );
    fixture.manifest(&format!(
        "{exclude}[profile.dev]\nopt-level = 1\npackage.hash.opt-level = 0\npackage.parser.opt-level = 0"
    ));
    expect(&fixture, units::optimised_dependencies, &["Cargo.toml:1: hash has opt-level 0"]);
}

#[test]
fn only_refinement_mappings_may_import_both_the_model_and_the_core() {
    let both = "use quorate_model::lock;\nfn f() { quorate_core::lock::g() }";
    let files = [
        ("src/refine/tree.rs", both),
        ("src/tree.rs", both),
        ("src/docs.rs", "/// quorate_model\nuse quorate_core;"),
    ];
    expect(
        &package("checks/lock", "lock", &files),
        imports::model_meets_core,
        &["checks/lock/src/tree.rs:2: uses both"],
    );
}

#[test]
fn only_the_node_module_may_import_several_protocols() {
    let files = [
        ("src/lib.rs", "mod paxos; mod lock; mod node; mod pages;"),
        ("src/paxos.rs", "use crate::{pages, paxos::A};"),
        ("src/lock/mod.rs", "fn f() {\n assert!(super::paxos::g()) }"),
        ("src/pages.rs", "use crate::{lock::{self as l}};"),
        ("src/node/mod.rs", "use crate::{lock, paxos};"),
    ];
    let expected = [
        "impl/core/src/lock/mod.rs:2: uses the protocol paxos",
        "impl/core/src/pages.rs:1: uses the protocol lock",
    ];
    expect(&package("impl/core", "quorate-core", &files), imports::protocols, &expected);
    let text = "use quorate_core::{lock, paxos};";
    let files = [
        ("src/lib.rs", "mod tree; mod lock_on_paxos;"),
        ("src/tree.rs", text),
        ("src/lock_on_paxos.rs", text),
    ];
    expect(
        &package("checks/lock", "lock", &files),
        imports::protocols,
        &["checks/lock/src/tree.rs:1: uses the protocol paxos"],
    );
}

#[test]
fn mutual_imports_are_found_through_reexports() {
    let files = [
        ("src/lib.rs", "mod a; mod b; pub use b::B as Other; use a::A;"),
        ("src/a.rs", "use crate::Other;"),
        ("src/b.rs", "\nfn f() -> super::a::A {}"),
    ];
    expect(
        &package("x", "x", &files),
        imports::cycles,
        &["x/src/a.rs:1: import cycle a -> b -> a, continued at x/src/b.rs:2"],
    );
}

#[test]
fn a_long_cycle_through_a_folder_is_named_once() {
    let files = [
        ("src/lib.rs", "mod a; mod b; mod c; mod d; use a::A;"),
        ("src/a.rs", "use crate::{b::x::X, d::D};"),
        ("src/b/mod.rs", "mod x; mod y; use x::X;"),
        ("src/b/x.rs", "use super::B;"),
        ("src/b/y.rs", "use crate::c::C;"),
        ("src/c.rs", "use crate::d::D;"),
        ("src/d.rs", "mod tests;"),
        ("src/d/tests.rs", "use crate::a::A;"),
    ];
    let fixture = package("x", "x", &files);
    expect(&fixture, imports::cycles, &[]);

    fixture.write("x/src/c.rs", "\nuse super::A;");
    let cycle = "x/src/a.rs:1: import cycle a -> b -> c -> a, continued at x/src/b/y.rs:1, x/src/c.rs:2";
    expect(&fixture, imports::cycles, &[cycle]);
}

#[test]
fn every_form_of_typescript_import_can_close_a_cycle() {
    let files = [
        ("view/a.tsx", "import {\n b,\n} from \"./b.ts\";"),
        ("view/b.ts", "import { c } from './c.ts';"),
        ("view/c.ts", "import '../core/a.ts'; import 'a'; open('./a.tsx');\n// import './a.tsx';"),
        ("core/a.ts", ""),
    ];
    let fixture = package("x", "x", &files);
    expect(&fixture, imports::typescript_cycles, &[]);

    fixture.write("x/core/a.ts", "import '../view/other.ts';");
    expect(&fixture, imports::typescript_cycles, &["x/core/a.ts:1: import cycle core -> view -> core"]);

    for import in ["import type { A } from './a.tsx'", "export * from './a'", "await import('../view/a.tsx')"]
    {
        fixture.write("x/view/c.ts", import);
        expect(&fixture, imports::typescript_cycles, &["x/view/a.tsx:3: import cycle a -> b -> c -> a"]);
    }
}

#[test]
fn the_layers_of_the_server_may_not_import_upwards() {
    let files = [
        ("src/lib.rs", "mod commands; mod dns; mod consul; mod storage; mod loose; pub use commands::main;"),
        ("src/commands.rs", "use crate::{dns, storage};"),
        ("src/dns.rs", "use crate::consul;"),
        ("src/consul.rs", ""),
        ("src/storage/mod.rs", "mod log; mod tests; pub use crate::consul::Key;"),
        ("src/storage/log.rs", "fn f() { crate::main() }"),
        ("src/storage/tests.rs", "use crate::commands;"),
        ("src/loose.rs", ""),
    ];
    let expected = [
        "impl/server/src/loose.rs:1: `loose` is in no layer",
        "impl/server/src/storage/log.rs:1: the layer `storage` imports the higher layer `commands`",
        "impl/server/src/storage/mod.rs:1: the layer `storage` imports the higher layer `consul`",
    ];
    expect(&package("impl/server", "server", &files), imports::server_layers, &expected);
    expect(&package("impl/proxy", "proxy", &files), imports::server_layers, &[]);
}

#[test]
fn a_lower_layer_may_not_import_a_higher_one() {
    let files = [
        ("src/lib.rs", "mod paxos { mod state; mod step; }"),
        ("src/paxos/state.rs", "use super::step::f;"),
        ("src/paxos/step.rs", "use super::state::S;"),
    ];
    for name in ["quorate-core", "quorate-model"] {
        expect(
            &package("x", name, &files),
            imports::layers,
            &["x/src/paxos/state.rs:1: the layer `state` imports the layer `step`"],
        );
    }
}

#[test]
fn synchronisation_primitives_that_bypass_loom_are_reported() {
    let text = "use std::sync::{Arc, Mutex};\n#[cfg(not(feature = \"loom\"))] fn f() {}";
    let fixture = package("impl/core", "quorate-core", &[("src/sync.rs", text), ("src/cell.rs", text)]);
    let expected =
        ["impl/core/src/cell.rs:1: uses std::sync::Mutex", "impl/core/src/cell.rs:2: depends on a feature"];
    expect(&fixture, imports::synchronisation, &expected);
}

#[test]
fn banned_attributes_are_found() {
    let text = "#![allow(unsafe_code)]\n#[path = \"a.rs\"] mod b;\nproptest! { #[ignore = \"slow\"] fn f(x in y) {} }\n\
                #[cfg_attr(unix, ignore)] fn g() {}\n#[allow(unsafe_code, reason = \"r\")] fn h() { \"#[ignore]\"; }";
    let expected = [
        "x/src/lib.rs:1: allows unsafe",
        "x/src/lib.rs:2: #[path]",
        "x/src/lib.rs:3: #[ignore]",
        "x/src/lib.rs:4: #[ignore]",
    ];
    expect(&package("x", "x", &[("src/lib.rs", text)]), code::attributes, &expected);
}

#[test]
fn only_wrapping_machines_and_tests_call_handle() {
    let text = "impl M for W { fn handle() { inner.handle() } }\nfn run() { node.handle() }\nfn go() { M::handle(node) }\n\
                mod tests { fn t() { node.handle() } }";
    let expected = ["impl/server/src/lib.rs:2: calls `handle`", "impl/server/src/lib.rs:3: calls `handle`"];
    expect(&package("impl/server", "server", &[("src/lib.rs", text)]), code::driver, &expected);
}

#[test]
fn functions_that_instantiate_checks_must_be_inline() {
    let text = "use quorate::registry::{Registry, Search}; use model::Check;\n\
                fn build() -> Search<M> {}\n\
                fn all(registry: &mut Registry) { tree::register(registry) }\n\
                #[inline] fn good(registry: &mut Registry) { registry.add(Search::new()) }\n\
                fn generic<M>() -> Search<M> {} fn describe(registry: &mut Registry) {} fn model() -> Check {}";
    let expected = ["checks/lock/src/lib.rs:2: `build` builds", "checks/lock/src/lib.rs:3: `all` builds"];
    expect(&package("checks/lock", "lock", &[("src/lib.rs", text)]), code::inline_checks, &expected);
}

#[test]
fn two_descriptions_of_one_property_id_in_a_protocol_are_reported() {
    let model = "fn f() { claims.always(\"S1\", \"agreement: on values\", g);\nI { property: (\"S1\", \"inductive\") } }";
    let files = [
        ("src/paxos/property.rs", model),
        ("src/lock/property.rs", "fn f() { claims.always(\"S1\", \"other\", g) }"),
    ];
    let fixture = package("model", "model", &files);
    fixture.write("checks/paxos/src/log.rs", "fn f() { claims.at_end(\"S1\", \"agreement: on slots\", g) }");
    expect(&fixture, code::wordings, &["model/src/paxos/property.rs:2: S1 is worded \"inductive\" here"]);
}

#[test]
fn tests_that_never_run_are_found() {
    let test = "#[tokio::test(start_paused = true)] async fn t() {}";
    let files = [("tests/a/main.rs", "mod b;"), ("tests/a/b.rs", test), ("tests/a/c.rs", test)];
    let mut fixture = package("x", "x", &files);
    fixture.package("y", "y", "[lib]\ntest = false");
    fixture.write("y/src/lib.rs", "fn f() {}\nmod tests { #[test] fn t() {} }");
    expect(
        &fixture,
        code::tests_that_never_run,
        &["x/tests/a/c.rs:1: this test never runs", "y/src/lib.rs:2: this test never runs"],
    );
}

#[test]
fn long_files_and_pages_get_advice_and_fail_nothing() {
    let (short, long) = ("\n".repeat(400), "\n".repeat(401));
    let fixture = package(
        "x",
        "x",
        &[("src/a.rs", &short), ("src/b.ts", &long), ("tests/c.rs", &long), ("tests/d.rs", &long.repeat(2))],
    );
    expect(&fixture, code::file_sizes, &[]);
    fixture.write("docs/a.md", &"a".repeat(24_000)).write("docs/b.md", &"b".repeat(24_001));
    expect(&fixture, documents::page_sizes, &[]);

    let advice = findings(&fixture.root, &[code::file_sizes, documents::page_sizes]).unwrap().advice;
    let files: Vec<_> = advice.iter().filter_map(|line| line.split(' ').nth(1)).collect();
    assert_eq!(files, ["x/src/b.ts", "x/tests/d.rs", "docs/b.md"]);
}

#[test]
fn dead_links_and_anchors_are_found() {
    let fixture = package("x", "x", &[("README.md", "# What `check` says, and why")]);
    let page = "[a](../x/README.md#what-check-says-and-why) [b](../x/src) [c](https://example.org/#x) `[d](gone)`\n\
                ![e](gone.png)\n[f](../x/README.md#gone)\n[g](#gone)";
    let expected = [
        "docs/a.md:2: the link to gone.png",
        "docs/a.md:3: the link to ../x/README.md#gone",
        "docs/a.md:4: the link to #gone",
    ];
    expect(fixture.write("docs/a.md", page), documents::links, &expected);
}

#[test]
fn machine_paths_and_registry_hosts_are_found() {
    let text = format!("target/{0}/a\ncd /{0}/a\nhttps://crates.{1}", "tmp", "io");
    expect(
        &package("x", "x", &[("notes", &text)]),
        documents::machine_paths,
        &["x/notes:2: names /tmp", "x/notes:3: names crates"],
    );
}

#[test]
fn public_modules_of_the_harness_need_complete_examples() {
    let files = [
        ("src/lib.rs", "pub mod a; pub mod b; mod c;"),
        ("src/a.rs", "//! ```\n//! # let hidden = 1;\n//! ```\n//! # Errors"),
        ("src/b.rs", "//! ```text\n//! a diagram\n//! ```"),
        ("src/c.rs", ""),
    ];
    let expected = ["x/src/a.rs:2: an example hides", "x/src/b.rs:1: this public module has no example"];
    expect(&package("x", "quorate", &files), documents::harness_examples, &expected);
}

/// Runs clippy with the lints and the configuration files of this repository.
#[test]
fn clippy_enforces_the_rules_that_tidy_does_not_check() {
    if !Command::new("cargo")
        .args(["clippy", "--version"])
        .output()
        .is_ok_and(|output| output.status.success())
    {
        quorate_skip::skip("clippy");
        return;
    }
    let read = |path: &str| std::fs::read_to_string(repository().join(path)).unwrap();
    let everywhere = ["`todo`", "`unsafe` block"];
    let in_models = ["disallowed type `std::collections::HashMap`", "disallowed type `std::time::Instant`"];
    let in_cores = [
        "disallowed method `std::thread::spawn`",
        "disallowed type `std::net::TcpStream`",
        "disallowed method `std::fs::read`",
    ];
    let planted = "pub fn f(_: std::collections::HashMap<u8, u8>, _: std::net::TcpStream) {\n\
         let _ = (std::time::Instant::now(), std::thread::spawn(|| ()), std::fs::read(\"a\"));\nunsafe { todo!() }\n}";
    let (mut fixture, directories) =
        (Fixture::new(), ["impl/server", "model", "impl/core", "impl/machine", "impl/wire"]);
    for directory in directories {
        fixture.package(directory, &directory.replace('/', "-"), "[lints]\nworkspace = true");
        fixture.write(&format!("{directory}/src/lib.rs"), planted);
    }
    for config in ["model/", "impl/core/", "impl/machine/", "impl/wire/"]
        .map(|directory| format!("{directory}clippy.toml"))
    {
        fixture.write(&config, &read(&config));
    }
    let manifest = read("Cargo.toml");
    fixture
        .manifest(&manifest[manifest.find("[workspace.lints").unwrap()..manifest.find("[profile").unwrap()]);
    let arguments = ["clippy", "--keep-going", "--message-format=short", "--target-dir=target"];
    let output = Command::new("cargo").args(arguments).current_dir(&fixture.root).output().unwrap();
    let output = String::from_utf8_lossy(&output.stderr).replace('\\', "/");
    for (messages, first_banned) in [(&everywhere[..], 0), (&in_models, 1), (&in_cores, 2)] {
        for (message, (index, directory)) in messages
            .iter()
            .flat_map(|message| directories.iter().enumerate().map(move |pair| (message, pair)))
        {
            let is_reported =
                output.lines().any(|line| line.starts_with(directory) && line.contains(message));
            assert_eq!(is_reported, index >= first_banned, "{message} in {directory}:\n{output}");
        }
    }
}

#[test]
fn a_rule_that_selects_no_file_is_reported() {
    let rule = r#"const KEPT: [&str; 4] = ["ci/gate ci/gate/src/", "ci/gate/src/lib.rs", "quorate_gate", "/tests/"];
        const MOVED: &str = "ci/gate ci/ga";
        fn selects(name: &str) -> bool { matches!(name, "quorate_renamed") }"#;
    let fixture = package("ci/gate", "quorate-gate", &[("src/tidy/rule.rs", rule), ("src/other.rs", rule)]);
    let expected = [
        "ci/gate/src/tidy/rule.rs:2: this rule names ci/ga,",
        "ci/gate/src/tidy/rule.rs:3: this rule names quorate_renamed,",
    ];
    expect(&fixture, selections::not_empty, &expected);
}
