//! A test program that fails names a command, and serves the explorer when it is run by that command.

use super::lock::{Act, Lock};
use super::steps::{Order, failure, shop};
use quorate::check::Check;
use quorate::foreign::caught;
use quorate::judge::Bound;
use quorate::judge::{Identity, Judgement, Outcome, PropertyResult};
use quorate::prelude::*;
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};
use std::time::SystemTime;

/// Tells a test that it runs in the child process.
const CHILD: &str = "QUORATE_TEST_CHILD";

/// This test program in a build folder of its own, so that it has its own traces.
struct Program(tempfile::TempDir);

impl Program {
    fn new() -> Program {
        let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
        std::fs::create_dir(folder.path().join("debug")).unwrap();
        std::fs::write(folder.path().join("debug/.cargo-lock"), "").unwrap();
        std::fs::hard_link(std::env::current_exe().unwrap(), folder.path().join("debug/test")).unwrap();
        Program(folder)
    }

    fn command(&self, filter: &str, explore: &str) -> Command {
        let mut command = Command::new(self.0.path().join("debug/test"));
        command.arg(filter).env(CHILD, "1").env("QUORATE_EXPLORE", explore).env_remove("QUORATE_RESULTS");
        command.env("RUST_TEST_NOCAPTURE", "1").env_remove("QUORATE_TIER");
        command
    }

    /// Runs the tests that match `filter`, and returns their output.
    fn run(&self, filter: &str, explore: &str) -> String {
        let output = self.command(filter, explore).output().unwrap();
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    }

    /// Runs them with `QUORATE_EXPLORE=1`, until they print the address of a trace.
    fn serve(&self, filter: &str) -> Served {
        self.serve_with(filter, "1")
    }

    fn serve_with(&self, filter: &str, explore: &str) -> Served {
        let child =
            self.command(filter, explore).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
        let mut served = Served { child, address: String::new(), trace: String::new() };

        let mut lines = BufReader::new(served.child.stderr.as_mut().unwrap()).lines().map(Result::unwrap);
        let line = lines.find(|line| line.starts_with("Open http://")).expect("expected an address");
        let (address, trace) = line.split(' ').nth(1).unwrap()["http://".len()..].split_once("/#/").unwrap();
        served.address = address.to_owned();
        served.trace = trace.trim_start_matches("t/").to_owned();
        served
    }
}

struct Served {
    child: Child,
    address: String,
    /// The id of the trace that the address opens, or else its page.
    trace: String,
}

impl Served {
    fn ask(&self, method: &str, path: &str, body: &str) -> Value {
        let mut socket = TcpStream::connect(&self.address).unwrap();
        let head =
            format!("{method} {path} HTTP/1.1\r\nHost: localhost:8888\r\nX-Board: 1\r\nConnection: close");
        write!(socket, "{head}\r\nContent-Length: {}\r\n\r\n{body}", body.len()).unwrap();

        let mut response = String::new();
        socket.read_to_string(&mut response).unwrap();
        serde_json::from_str(response.split_once("\r\n\r\n").unwrap().1).expect(&response)
    }

    /// Asserts that the trace replays, and that another step can be taken from its middle.
    fn assert_live(&self) {
        assert!(self.address.starts_with("127.0.0.1:"), "{}", self.address);
        assert_eq!(self.ask("GET", &format!("/api/verify/{}", self.trace), "")["verified"], true);

        let stored = self.ask("GET", &format!("/api/t/{}", self.trace), "")["harness"].take();
        assert!(stored["live_command"].as_str().unwrap().starts_with("QUORATE_EXPLORE=1 "));
        let name = ["protocol", "kind", "model", "scope"].map(|key| stored["check"][key].as_str().unwrap());
        assert_eq!(
            self.ask("GET", "/api/overview", "")["explorable"].as_array().unwrap().last().unwrap(),
            &name.join("/")
        );

        let other =
            stored["alternatives"][2].as_array().unwrap().iter().find(|it| it["taken"] == false).unwrap();
        let steps = &stored["steps"];
        let tokens = json!({ "tokens": [steps[1]["token"], steps[2]["token"], other["token"]] });
        let walked = self.ask("POST", &format!("/api/m/{}/path", name.join("%2F")), &tokens.to_string());
        assert_eq!(walked["harness"]["steps"][3]["label"], other["label"]);
        assert_ne!(other["label"], steps[3]["label"]);
    }
}

impl Drop for Served {
    fn drop(&mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }
}

fn is_child() -> bool {
    std::env::var_os(CHILD).is_some()
}

#[test]
fn a_failure_and_its_trace_name_the_command_that_runs_only_this_test() {
    let (message, trace) = failure(|| quorate::test::complete(Lock { careless: true }));
    let (_, command) = message.split_once("step through it: ").expect(&message);
    let test = "explorer::live::a_failure_and_its_trace_name_the_command_that_runs_only_this_test";
    assert!(command.starts_with("QUORATE_EXPLORE=1 "), "{command}");
    assert!(command.ends_with(&format!(" --workspace --test harness -- --exact {test}")), "{command}");
    assert_eq!(trace.harness.unwrap().extra["live_command"], command);
}

#[test]
fn a_failing_search_serves_its_model() {
    if is_child() {
        quorate::test::complete(Lock { careless: true });
    }

    let program = Program::new();
    program.serve("a_failing_search_serves").assert_live();
    assert!(program.run("a_failing_search_serves", "0").contains("step through it: "));
    assert!(program.run("a_failing_search_serves", "yes").contains("must be 0, 1 or a port, got \"yes\""));
}

#[test]
fn a_failing_check_serves_its_model() {
    if is_child() {
        quorate::test::check(Search::new("lock", "careless", Lock { careless: true }, Form::serde()));
    }
    Program::new().serve("a_failing_check_serves").assert_live();
}

#[test]
fn timed_checks_run_as_tests_and_are_served() {
    if is_child() {
        let mut registry = Registry::new("toy", "A server.");
        registry.add(crate::world::timed_verdicts::paused("timed_checks", 0..60));
        let _ = quorate::test::main(registry);
        std::process::exit(0);
    }

    let program = Program::new();
    let served = program.serve("timed_checks");
    let trace = served.ask("GET", &format!("/api/t/{}", served.trace), "");
    assert_eq!(trace["harness"]["check"]["property"], "answered");

    let overview = served.ask("GET", "/api/overview", "").to_string();
    assert!(
        overview.contains("timed_checks-paused-timed-answered") || overview.contains(&served.trace),
        "{overview}"
    );
}

/// A search that reaches the limit on states takes too long, so this check reports the limits that it gets.
#[test]
fn both_runners_have_the_limits_of_tests_and_main_follows_the_tier() {
    let reporting = |tier: Tier| {
        let identity = Identity::new("both_runners", "custom", tier.name());
        Check::custom(identity, Vec::new(), move |context, _| Outcome {
            advice: vec![format!("{tier:?} has {:?}", context.options("").limits)],
            ..Outcome::default()
        })
        .in_tier(tier)
    };
    if is_child() {
        let mut registry = Registry::new("toy", "Limits.");
        registry.add(reporting(Tier::Quick)).add(reporting(Tier::Full)).add(reporting(Tier::Deep));
        let _ = quorate::test::main(registry);
        std::process::exit(0);
    }

    let limited = |tier: Tier| format!("{tier:?} has {:?}", quorate::test::LIMITS);
    let message = caught(|| drop(quorate::test::check(reporting(Tier::Full)))).unwrap_err();
    assert!(message.contains(&limited(Tier::Full)), "{message}");

    let program = Program::new();
    for selected in [Tier::Quick, Tier::Full] {
        let output =
            program.command("both_runners", "").env("QUORATE_TIER", selected.name()).output().unwrap();
        let text = String::from_utf8(output.stdout).unwrap();
        for tier in [Tier::Quick, Tier::Full, Tier::Deep] {
            assert_eq!(text.contains(&limited(tier)), tier <= selected, "{text}");
        }
    }
}

/// The filter `summed` selects this test, and then the checks of the protocol with that name.
#[test]
fn the_checks_of_a_registry_are_summed_up_and_served() {
    if is_child() {
        let search =
            |name, careless| Search::new("summed", name, Lock { careless }, Form::serde()).scope("two", "");
        let mut registry = Registry::new("toy", "Locks.");
        registry.add(search("larger", false).in_tier(Tier::Full));
        registry.add(search("careful", false));
        registry.add(search("bounded", false).deviations(1));
        registry.add(search("also-bounded", false).deviations(1));
        registry.add(search("known", true).planted("careless").violated("L1", 6));
        registry.add(search("careless", true));
        let _ = quorate::test::main(registry);
        std::process::exit(0);
    }

    let program = Program::new();
    let text = program.run("summed", "");
    for part in [
        "test summed::careful::exhaustive::two",
        "-- --exact summed::careless::exhaustive::two",
        "summed   5 checks  1 FAILED (L1); 1 planted defect found",
        "1 check with larger bounds",
        "step through the runs: QUORATE_EXPLORE=1 ",
    ] {
        assert!(text.contains(part), "expected {part:?} in {text}");
    }
    assert_eq!(text.matches("runs with more than").count(), 1, "{text}");

    let served = program.serve("summed");
    served.assert_live();
    assert_eq!(served.ask("GET", "/api/overview", "")["test_command"], "cargo test");
}

/// A registry with a matrix, and with a check that leaves out several things.
fn with_matrix(protocol: &str) -> Registry {
    let search = |name, careless| {
        Search::new(protocol, name, Lock { careless }, Form::serde()).scope("two", "two clients")
    };
    let identity = Identity::new(protocol, "custom", "partial");
    let partial = Check::custom(identity.clone(), Vec::new(), move |_, _| {
        let mut result = PropertyResult::new(&identity, "done", "it ends", quorate::judge::Expect::Holds);
        result.judgement = Judgement::Met;
        let bounds = [
            Some(Bound::Waived { names: vec!["L2".to_owned()], reason: "a search reaches it".to_owned() }),
            Bound::unevaluated(["L1"], "too slow here"),
            Bound::unevaluated(["L9"], "nobody checks it"),
            Some(Bound::Untried("wipe (no run took such a step)".to_owned())),
        ];
        Outcome {
            results: vec![result],
            bounds: bounds.into_iter().flatten().collect(),
            ..Outcome::default()
        }
    });

    let mut registry = Registry::new("toy", "Locks.");
    registry.add(search("careful", false)).add(partial);
    registry.add(search("known", true).planted("careless").violated("L1", 6));
    registry.add(search("larger", false).in_tier(Tier::Full));
    registry.matrix_cell(protocol, "code", "`src/lock.rs`", None);
    registry.matrix_cell(protocol, "model", "`cargo test model`", Some("careful::|known::"));
    registry.matrix_cell(protocol, "large", "`cargo test large`", Some("larger::"));
    registry.matrix_cell(protocol, "loom", "`cargo test loom`", Some("::loom"));
    registry
}

#[test]
fn unfolded_summary_is_the_matrix_and_lists_all_that_is_left_out() {
    if is_child() {
        let _ = quorate::test::main(with_matrix("unfolded_summary"));
        std::process::exit(0);
    }

    let text = Program::new().run("unfolded_summary", "");
    let words = Vec::from_iter(text.split_whitespace()).join(" ");
    for part in [
        "unfolded_summary code `src/lock.rs` model 2 checks 1 property holds in every state; 1 planted defect found",
        "large not run here: `cargo test large` loom another program runs it: `cargo test loom`",
        "more models 1 check of partial",
        "unfolded_summary/custom/partial",
        "L2: a search reaches it",
        "L1: too slow here",
        "1 check with larger bounds",
    ] {
        assert!(words.contains(part), "expected {part:?} in {text}");
    }
}

#[test]
fn other_program_has_its_result_in_the_summary_until_the_code_changes() {
    const ROLE: &str = "QUORATE_TEST_ROLE";
    if is_child() {
        let mut registry = with_matrix("other_program");
        if let Ok(role) = std::env::var(ROLE) {
            let search =
                Search::new("other_program", "threads", Lock { careless: role == "fails" }, Form::serde());
            registry = Registry::new("toy", "Threads.");
            registry.add(search.kind("loom"));
        }
        let _ = quorate::test::main(registry);
        std::process::exit(0);
    }

    let program = Program::new();
    let workspace = tempfile::tempdir().unwrap();
    let change = |file: &str, time: SystemTime| {
        std::fs::File::create(workspace.path().join(file)).unwrap().set_modified(time).unwrap();
    };
    let run = |role: Option<&str>| {
        let mut command = program.command("other_program", "");
        let output = command.current_dir(&workspace).envs(role.map(|role| (ROLE, role))).output().unwrap();
        Vec::from_iter(String::from_utf8(output.stderr).unwrap().split_whitespace()).join(" ")
    };
    let expect = |row: &str| assert!(run(None).contains(row), "expected {row:?} in {}", run(None));

    change("Cargo.lock", SystemTime::UNIX_EPOCH);
    expect("loom another program runs it: `cargo test loom`");
    run(Some("fails"));
    expect("loom 1 check 1 FAILED: `cargo test loom`");
    run(Some("passes"));
    change("notes.md", SystemTime::now());
    expect("loom 1 check passed: `cargo test loom`");

    change("lock.rs", SystemTime::now());
    expect("loom another program runs it: `cargo test loom`");
}

#[test]
fn counted_once_although_a_check_belongs_to_two_protocols() {
    if is_child() {
        let search = |name| {
            Search::new("whole", name, Lock { careless: false }, Form::serde()).scope("counted_once", "")
        };
        let mut registry = with_matrix("counted_once");
        registry.add(search("careful")).add(search("alone"));
        registry.add(Check::from(search("shared")).also_in("counted_once"));
        let _ = quorate::test::main(registry);
        std::process::exit(0);
    }

    let text = Program::new().run("counted_once", "");
    let words = Vec::from_iter(text.split_whitespace()).join(" ");
    for part in ["model 3 checks", "more models 2 checks", "of partial, whole shared", "whole 1 check"] {
        assert!(words.contains(part), "expected {part:?} in {text}");
    }
}

#[test]
fn delegated_claims_are_counted_and_listed_on_request_and_other_caveats_stay() {
    if is_child() {
        let mut registry = with_matrix("delegated_claims");
        registry.fold_delegated();
        let _ = quorate::test::main(registry);
        std::process::exit(0);
    }

    let program = Program::new();
    let brief = program.run("delegated_claims", "");
    let listed = program.command("delegated_claims", "").arg("--show-output").output().unwrap();
    let listed = String::from_utf8(listed.stderr).unwrap();

    for text in [&brief, &listed] {
        assert!(
            text.contains("leave 2 claims and kinds of step to other checks, and 1 check to higher tiers"),
            "{text}"
        );
        assert!(text.contains("L9: nobody checks it") && text.contains("not tried: wipe"), "{text}");
    }
    assert!(brief.contains("-- --show-output` lists them") && !brief.contains("too slow here"), "{brief}");
    assert!(listed.contains("too slow here:\n    L1: at most one client holds the lock"), "{listed}");
    assert!(listed.contains("full tier: delegated_claims larger two: two clients"), "{listed}");
}

#[test]
fn a_listed_oracle_stores_its_runs_its_bound_and_the_line_of_its_test() {
    if is_child() {
        let identity = Identity::new("lock", "loom", "client").bound("preemptions", 2);
        let oracle = Oracle::new(Lock { careless: false }).listed_as(identity);
        for client in 0..2 {
            oracle.start().take(Act::Ask(client));
        }
        return;
    }

    let program = Program::new();
    program.run("a_listed_oracle", "");
    let registry = Registry::new("other", "No checks.");
    let site = super::lock::site(&registry, &program.0.path().join("quorate/traces"));

    let check = &super::stored::get(&site, "/api/overview")["checks"][0];
    assert_eq!(check["bounds"]["preemptions"], 2);
    assert_eq!(check["properties"][0]["result"]["runs"], 2);

    let source = super::stored::get(&site, "/api/source/lock%2Floom%2Fclient%2F/refines");
    let line = source["text"].as_str().unwrap().lines().nth(source["line"].as_u64().unwrap() as usize - 1);
    assert!(line.unwrap().contains(".listed_as(identity)"), "{line:?}");
}

#[test]
fn a_panic_under_the_runner_has_its_place() {
    if is_child() {
        let mut registry = Registry::new("toy", "A shop.");
        registry.add(Search::new("under_the_runner", "shop", shop(1, vec![Order::Unwrap]), Form::debug()));
        let _ = quorate::test::main(registry);
        std::process::exit(0);
    }
    let text = Program::new().run("under_the_runner", "");
    assert!(text.contains("Unwrap: panics at checks/harness/tests/explorer/steps.rs:"), "{text}");
}

#[test]
fn a_rerun_replaces_the_traces_of_its_own_test() {
    if is_child() {
        // Both values turn the explorer off. The first stands for the run before the fix.
        let is_fixed = std::env::var("QUORATE_EXPLORE").unwrap().is_empty();
        quorate::test::complete(Lock { careless: !is_fixed });
        return;
    }

    let program = Program::new();
    let files = || std::fs::read_dir(program.0.path().join("quorate/traces")).unwrap().count();
    program.run("a_failing_search_serves", "0");
    let others = files();

    program.run("a_rerun_replaces", "0");
    assert_eq!(files(), 2 * others);
    program.run("a_rerun_replaces", "");
    assert_eq!(files(), others);
}

#[test]
fn a_passing_search_serves_its_model() {
    if is_child() {
        quorate::test::complete(Lock { careless: false });
        return;
    }
    let served = Program::new().serve("a_passing_search_serves");
    let start = served.ask("POST", &format!("/api/{}path", served.trace), "{}");
    assert!(start["harness"]["alternatives"][0][0].is_object(), "{start}");
}

#[test]
fn a_check_in_main_has_a_command_and_a_regression_test() {
    fn main<const IS_CARELESS: bool>() {
        quorate::test::complete(Lock { careless: false });
        quorate::test::complete(Lock { careless: IS_CARELESS });
    }
    let thread = std::thread::Builder::new().name("main".to_owned());
    let (message, trace) = thread.spawn(|| failure(main::<true>)).unwrap().join().unwrap();
    assert!(message.contains("step through it: QUORATE_EXPLORE_SKIP=1 QUORATE_EXPLORE=1 "), "{message}");

    let test = quorate::trace::export::to_rust(&trace, None).unwrap();
    assert!(test.ends_with("quorate::test::replay_in(main, 1, \"L1\", &steps);\n}\n"), "{test}");
    let steps =
        Vec::from_iter(test.lines().filter_map(|line| line.trim().strip_prefix('"')?.split('"').next()));

    quorate::test::replay_in(main::<false>, 1, "L1", &steps);
    let message = caught(|| quorate::test::replay_in(main::<true>, 1, "L1", &steps)).unwrap_err();
    assert!(message.contains("L1 is broken at step 6"), "{message}");
}

#[test]
fn the_trace_of_a_check_is_served_with_the_others() {
    if is_child() {
        let search =
            |name| Search::new("lock", name, Lock { careless: true }, Form::serde()).violated("L1", 6);
        quorate::test::check(search("first"));
        let file = quorate::test::check(search("second")).results.remove(0).trace.unwrap();
        let arguments = ["toy", "explore", "--port", "0", file.to_str().unwrap()];
        quorate::cli::run(&Registry::new("toy", ""), arguments, &mut std::io::stderr(), false);
    }

    let program = Program::new();
    let runs = program.serve_with("is_served_with_the_others", "").ask("GET", "/api/runs", "").to_string();
    assert!(runs.contains("lock-first") && runs.contains("lock-second"), "{runs}");
}
