//! Runs every command in the `sh` blocks of README.md and docs/.
//!
//! Each line is one bash command, and `\` continues a line. The commands run in the root directory in the order of their
//! page, each in a new shell, with the debug builds of `quorate` and `quorated` on `PATH`. They may write only to ignored
//! paths such as `target/`. A command must succeed, with these exceptions:
//!
//! | command | treatment |
//! |---|---|
//! | its comment contains `exits with N` | it must exit with that status |
//! | `explore`, or its comment contains `Ctrl-C` | it must print `http://127.0.0.1:PORT` and serve a page there; then it is killed |
//! | `quorated`, without `--help`, `--version` or `exits with` | it must print a client port on loopback and answer `ruok` there; then it is killed |
//! | `cargo bench …` | cargo only resolves the targets; the step `bench-smoke` runs them |
//! | a line of [`covering_step`] | another step of the deep gate runs it |
//! | `.ci/run`, and gate commands that run the gate, run all mutants or rewrite files | only their arguments are checked |

use super::install::PROGRAMS;
use crate::cli::Command;
use crate::job::{Job, Protocol, fail_on};
use crate::tree::{self, Files};
use anyhow::{Context, Result, ensure};
use pulldown_cmark::{CodeBlockKind, Event, Tag, TagEnd};
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;

#[derive(PartialEq, Debug)]
enum Treatment {
    Run {
        line: String,
        code: i32,
    },
    Serve(String, Protocol),
    /// The command is not run here, for this reason.
    Covered(&'static str),
}

/// The parser of the gate's own command line.
type Parse = fn(Vec<OsString>) -> Result<Command, clap::Error>;

/// The pages that have commands to run.
pub(super) fn pages(job: &mut Job<'_>) -> Result<Vec<String>> {
    Ok(commands_by_page(&tree::read(job.root)?)?.into_keys().collect())
}

/// Each distinct command, under the first page that has it.
fn commands_by_page(files: &Files) -> Result<BTreeMap<String, Vec<String>>> {
    let is_page = |path: &str| path == "README.md" || (path.starts_with("docs/") && path.ends_with(".md"));
    let mut seen = BTreeSet::new();
    let mut pages: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (page, text) in files.iter().filter(|(path, _)| is_page(path)) {
        for line in command_lines(text).with_context(|| page.clone())? {
            let (command, comment) = split_comment(&line);
            let comment_matters = comment.contains("exits with") || comment.contains("Ctrl-C");
            let key = if comment_matters { &line } else { command };
            if seen.insert(key.to_owned()) {
                pages.entry(page.clone()).or_default().push(line);
            }
        }
    }
    ensure!(!pages.is_empty(), "README.md and docs/ contain no command");
    Ok(pages)
}

/// Runs the commands of one page.
pub(super) fn run(job: &mut Job<'_>, page: &str, parse: Parse) -> Result<()> {
    job.run("cargo build --locked --bin quorate --bin quorated")?;
    job.programs = Some(tree::metadata(job.root)?.target_directory.join("debug").into());
    run_page(job, page, parse)
}

fn run_page(job: &mut Job<'_>, page: &str, parse: Parse) -> Result<()> {
    let files = tree::read(job.root)?;
    let lines = commands_by_page(&files)?.remove(page).with_context(|| format!("{page} has no command"))?;
    let mut problems = Vec::new();
    for line in lines {
        let result = treatment(&line, parse).and_then(|treatment| match treatment {
            Treatment::Run { line, code } => job.run_expecting(&line, code).map(drop),
            Treatment::Serve(line, protocol) => job.serve(&format!("exec env {line}"), protocol),
            Treatment::Covered(reason) => {
                job.notes.push(format!("{}: {reason}", split_comment(&line).0));
                Ok(())
            }
        });
        if let Err(error) = result {
            problems.push(format!("{page}: `{line}`: {error:#}"));
        }
    }

    let after = tree::read(job.root)?;
    let changed: BTreeSet<_> =
        files.keys().chain(after.keys()).filter(|path| files.get(*path) != after.get(*path)).collect();
    problems.extend(changed.iter().map(|path| format!("a documented command changed {path}")));
    fail_on(&problems)
}

/// The commands of a page. A shell block with another label than `sh` is an error, because it would never run.
fn command_lines(page: &str) -> Result<Vec<String>> {
    let (mut script, mut in_block) = (String::new(), false);
    for event in pulldown_cmark::Parser::new(page) {
        match event {
            Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(label))) => {
                let language = label.split([' ', ',']).next().unwrap_or_default();
                ensure!(
                    !["bash", "console", "shell", "zsh"].contains(&language),
                    "label the `{label}` block `sh`"
                );
                in_block = language == "sh";
            }
            Event::End(TagEnd::CodeBlock) => in_block = false,
            Event::Text(text) if in_block => script += &text,
            _ => {}
        }
    }
    let script = script.replace("\\\n", "");
    let lines = script.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
    Ok(lines.map(String::from).collect())
}

/// Splits a line at the first ` #` outside quotes.
fn split_comment(line: &str) -> (&str, &str) {
    let start = line.match_indices(" #").map(|(at, _)| at).find(|at| shlex::split(&line[..*at]).is_some());
    let (command, comment) = line.split_at(start.unwrap_or(line.len()));
    (command.trim_end(), comment)
}

fn treatment(line: &str, parse: Parse) -> Result<Treatment> {
    let (line, comment) = split_comment(line);
    let words = shlex::split(line).context("unbalanced quotes")?;
    let words: Vec<&str> = words.iter().map(String::as_str).skip_while(|word| word.contains('=')).collect();
    let (program, arguments) = invocation(&words);
    let server = served_protocol(program, arguments, comment);
    if line.contains(['|', ';', '&', '`']) || line.contains("$(") {
        let is_special = ["quorate-ci", ".ci/run", "cargo bench", "cargo install", " explore", "quorated "]
            .iter()
            .any(|text| line.contains(text));
        ensure!(
            !is_special && server.is_none(),
            "this command needs special treatment, so it must be alone on its line"
        );
    } else if let Some(protocol) = server {
        return Ok(Treatment::Serve(line.to_owned(), protocol));
    } else if let Some(reason) = covering_step(program, arguments, line, parse)? {
        return Ok(Treatment::Covered(reason));
    } else if words.starts_with(&["cargo", "bench"]) {
        let line = line.replacen("cargo bench", "cargo bench -Zunstable-options --unit-graph", 1);
        return Ok(Treatment::Run { line: format!("RUSTC_BOOTSTRAP=1 {line} >/dev/null"), code: 0 });
    }
    let code =
        comment.split_once("exits with ").map(|(_, rest)| rest.split(|c: char| !c.is_ascii_digit()).next());
    let code =
        code.flatten().map_or(Ok(0), str::parse).context("`exits with` must be followed by a number")?;
    Ok(Treatment::Run { line: line.to_owned(), code })
}

/// The protocol that a command serves until it is stopped; `None` if it ends by itself.
fn served_protocol(program: &str, arguments: &[&str], comment: &str) -> Option<Protocol> {
    let only_prints = arguments.iter().any(|word| ["--help", "--version"].contains(word));
    match (program, arguments) {
        _ if only_prints || comment.contains("exits with") => None,
        ("quorated", _) => Some(Protocol::ZooKeeper),
        ("quorate" | "tour", ["explore", ..]) => Some(Protocol::Http),
        _ => comment.contains("Ctrl-C").then_some(Protocol::Http),
    }
}

/// The program that a command runs, and its arguments. For `cargo run`, this is the program that cargo
/// starts.
fn invocation<'a>(words: &'a [&'a str]) -> (&'a str, &'a [&'a str]) {
    match words {
        ["cargo", "run", rest @ ..] => {
            let end = rest.iter().position(|word| *word == "--").unwrap_or(rest.len());
            let value = |flag| rest[..end].windows(2).find(|pair| pair[0] == flag).map(|pair| pair[1]);
            let program = value("--bin").or(value("--example")).or(value("-p")).or(value("--package"));
            (program.unwrap_or("tour"), rest.get(end + 1..).unwrap_or_default())
        }
        ["bash", ".ci/run", rest @ ..] => (".ci/run", rest),
        [program, rest @ ..] => (program, rest),
        [] => ("", &[]),
    }
}

/// If the gate covers this command in another way, returns the reason for not running it here.
fn covering_step(
    program: &str,
    arguments: &[&str],
    line: &str,
    parse: Parse,
) -> Result<Option<&'static str>> {
    let parse =
        |prefix: &[&str], rest: &[&str]| parse(prefix.iter().chain(rest).map(OsString::from).collect());
    Ok(match (program, arguments) {
        ("quorate", ["check", "--deep"]) => Some("the step `check` runs it"),
        ("cargo", ["test"]) if line.starts_with("QUORATE_TIER=full ") => Some("the step `test` runs it"),
        ("cargo", ["test"]) => Some("the step `plain-test` runs it"),
        ("cargo", ["test", "--workspace"]) => Some("the step `test` runs it"),
        ("cargo", ["install", rest @ ..]) => {
            let rest: Vec<&str> = rest.iter().copied().filter(|word| *word != "--locked").collect();
            let source = rest.strip_prefix(&["--profile", "dist"]).unwrap_or(&rest);
            let is_installed = PROGRAMS.iter().any(|program| match *source {
                ["--git", _, package] => package == program.package,
                ["--path", directory] => directory == program.directory,
                _ => false,
            });
            ensure!(
                is_installed,
                "expected `cargo install [--locked] [--profile dist]` with `--git URL PACKAGE` or `--path DIRECTORY`, for `quorate` or `quorated`"
            );
            Some("the step `install` installs this package")
        }
        (".ci/run", ["--deep", rest @ ..]) => {
            parse(&["quorate-ci", "deep"], rest).map(|_| Some("arguments checked only"))?
        }
        (".ci/run", _) => {
            parse(&["quorate-ci", "fast"], arguments).map(|_| Some("arguments checked only"))?
        }
        ("quorate-ci", _) if !arguments.contains(&"--help") => match parse(&["quorate-ci"], arguments)? {
            Command::Tidy => None,
            Command::Mutants(options) if options.list || !(options.ids.is_empty() || options.write) => None,
            _ => Some("arguments checked only"),
        },
        _ => None,
    })
}

#[cfg(all(test, unix))]
mod tests {
    use super::{Treatment, run_page, treatment};
    use crate::fixture::{Fixture, assert_fails};
    use crate::gate::parse;
    use crate::job::{Job, Protocol};

    fn run_block(block: &str) -> anyhow::Result<()> {
        let mut fixture = Fixture::new();
        fixture
            .package("benches", "benches", "")
            .write("benches/benches/lock.rs", "compile_error!(\"not built\");");
        crate::tree::metadata(&fixture.root)?;
        fixture.write("docs/page.md", &format!("```text\nfalse\n```\n\n```{block}\n```\n"));
        run_page(&mut Job::new(&fixture.root, "commands"), "docs/page.md", parse)
    }

    #[test]
    fn commands_run_in_order_with_their_expected_status() {
        run_block("sh\n# A comment.\necho 'a # b' \\\n  > target/out  # c\ngrep 'a # b' target/out\nfalse # exits with 1").unwrap();
        assert_fails(run_block("sh\nfalse"), "docs/page.md: `false`: expected exit status 0");
        assert_fails(run_block("sh\ntrue # exits with 2: bad usage"), "expected exit status 2");
    }

    #[test]
    fn no_command_is_skipped_silently() {
        assert_fails(run_block("sh\nno-such-program"), "command not found");
        assert_fails(run_block("console\n$ true"), "label the `console` block `sh`");
        assert_fails(run_block("text\ntrue"), "contain no command");
        assert_fails(
            run_block("sh\ncargo run -p quorate-ci -- fast no-such-step"),
            "invalid value 'no-such-step'",
        );
        assert_fails(run_block("sh\n.ci/run test && false"), "must be alone on its line");
        assert_fails(run_block("sh\ntrue && quorated --id 1"), "must be alone on its line");
        assert_fails(run_block("sh\ncargo install ripgrep"), "expected `cargo install");
        assert_fails(
            run_block("sh\ncargo install --profile fast --path impl/server"),
            "expected `cargo install",
        );
        assert_fails(run_block("sh\ntrue # until Ctrl-C"), "expected a running server");
    }

    #[test]
    fn a_documented_cargo_bench_command_has_its_target_checked_but_is_not_run() {
        run_block("sh\ncargo bench --bench lock -- --summary").unwrap();
        assert_fails(run_block("sh\ncargo bench --bench missing"), "no bench target named `missing`");
    }

    #[test]
    fn a_command_may_not_change_the_checkout() {
        assert_fails(run_block("sh\necho > page.html"), "a documented command changed page.html");
    }

    #[test]
    fn a_documented_command_runs_normally_unless_it_starts_a_server_or_the_gate_covers_it() {
        let is = |line| treatment(line, parse).unwrap();
        for line in ["cargo run -- explore", "quorate explore paxos --port 0"] {
            assert_eq!(is(line), Treatment::Serve(line.to_owned(), Protocol::Http));
        }
        for line in ["cargo run --bin quorated", "quorated --id 1"] {
            assert_eq!(is(line), Treatment::Serve(line.to_owned(), Protocol::ZooKeeper));
        }
        assert!(matches!(is("quorated --id x # exits with 2"), Treatment::Run { code: 2, .. }));
        for line in [
            "quorate check --deep",
            "cargo test",
            ".ci/run lint",
            ".ci/run --deep --again check/paxos",
            "cargo install --path impl/server",
            "cargo install --locked --profile dist --path impl/server",
            "cargo run --bin quorate-ci -- mutants a --write",
        ] {
            assert!(matches!(is(line), Treatment::Covered(_)), "{line}");
        }
        for line in [
            "cargo test --test quick",
            "quorate check lock --deep",
            "quorate explore --help",
            "quorated --help",
            "cargo run -p quorate-ci -- mutants a",
        ] {
            assert_eq!(is(line), Treatment::Run { line: line.to_owned(), code: 0 });
        }
    }
}
