//! Runs the benches that print Markdown tables, and copies their output into the manual.

use crate::job::{Job, print};
use anyhow::{Context, Result};
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

const PAGE: &str = "docs/reference/performance.md";

/// The file that stores each bench's output, by section name. It is written only after all benches have
/// succeeded, so all figures of the page are from one run.
const SAVED: &str = "target/quorate/performance.json";

/// The name of each generated section, and the command that prints it.
const BENCHES: &[(&str, &str)] = &[
    ("shipped", "cargo bench --bench paxos --bench lock --bench balance -- --brief"),
    ("paxos", "cargo bench --bench paxos -- --summary"),
    ("balance", "cargo bench --bench balance -- --summary"),
    ("server", "cargo bench --bench peers -- --summary"),
    ("data", "cargo bench --bench peers -- --summary data"),
    ("large", "cargo bench --bench peers -- --summary large"),
    ("memory", "cargo bench --bench peers -- memory"),
    ("consul", "cargo bench --bench peers -- consul"),
    ("proxy", "cargo bench --bench proxy -- --summary"),
    ("engine", "cargo run --release --bin engine_peers"),
    ("unreduced", "cargo run --release --bin engine_peers -- unreduced"),
    ("liveness", "cargo run --release --bin engine_peers -- liveness"),
];

/// The sections that show only one table of their bench, with the beginnings of the rows that they keep.
const EXCERPTS: &[(&str, &[&str])] = &[
    ("shipped", &["paxos: ", "lock: ", "balance: "]),
    ("data", &["small tree: writes/s, 3 ", "contended lock", "large tree"]),
    ("paxos", &["quorate |", "omnipaxos |", "raft-rs |"]),
    ("balance", &["adaptive", "least requests |", "two choices |", "hash with", "`tower`", "publishing"]),
];

/// Writes the figures of the last measurement into the manual. If `measure` is set, runs the benches
/// first.
pub(crate) fn write(root: &Path, measure: bool) -> Result<()> {
    if measure {
        run_benches(root, BENCHES)?;
    }
    let saved = fs::read_to_string(root.join(SAVED));
    let parts: BTreeMap<String, String> =
        serde_json::from_str(&saved.context("there is no measurement: use --measure")?)?;
    super::replace(root, PAGE, parts.iter().map(|(name, part)| (name.as_str(), part.as_str())))
}

fn run_benches(root: &Path, benches: &[(&str, &str)]) -> Result<()> {
    let mut job = Job::new(root, "performance");
    let mut parts = BTreeMap::from([("setup", setup(&mut job)?)]);
    for (name, command) in benches {
        print(command);
        let file = format!("target/quorate/gate/performance-{name}.md");
        job.run(&format!("{command} > {file}"))?;
        let output = fs::read_to_string(root.join(file))?;
        // Drop the lines in which a bench prints the absolute paths of its plots.
        let lines: Vec<&str> =
            output.lines().filter(|line| !line.contains(&*root.to_string_lossy())).collect();
        let tables = match EXCERPTS.iter().find(|(section, _)| section == name) {
            Some((_, rows)) => excerpt(&lines, rows),
            None => lines.join("\n").replace("\n\n\n", "\n"),
        };
        parts.insert(name, format!("From `{command}`:\n\n{}", tables.trim()));
    }
    Ok(fs::write(root.join(SAVED), serde_json::to_string_pretty(&parts)?)?)
}

/// The header of the first table in `lines`, and the rows under that header that begin with one of `wanted`. The header
/// may stand more than once. A row that begins with `…` belongs to the row above it.
fn excerpt(lines: &[&str], wanted: &[&str]) -> String {
    let tables = Vec::from_iter(lines.split(|line| !line.starts_with('|')).filter(|table| !table.is_empty()));
    let Some(first) = tables.first() else { return String::new() };
    let header = &first[..first.len().min(2)];

    let mut kept = header.to_vec();
    let mut is_wanted = false;
    for row in tables.iter().filter_map(|table| table.strip_prefix(header)).flatten() {
        let cells = row.trim_start_matches(['|', ' ']);
        if !cells.starts_with('…') {
            is_wanted = wanted.iter().any(|beginning| cells.starts_with(beginning));
        }
        if is_wanted {
            kept.push(row);
        }
    }
    kept.join("\n")
}

/// The sentence that names the command, the processor and the compiler.
fn setup(job: &mut Job<'_>) -> Result<String> {
    let cpuinfo = fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
    let model = cpuinfo.lines().find_map(|line| line.strip_prefix("model name")?.split_once(':'));
    let processor = model.map_or(std::env::consts::ARCH, |(_, name)| name.trim());
    let (cores, compiler) = (std::thread::available_parallelism()?, job.run("rustc --version")?);
    Ok(format!(
        "Processor: {processor}, {cores} cores. Compiler: {}.\n\
         `cargo run --bin quorate-ci -- performance --measure` measures again each table that begins with \"From\".",
        compiler.trim()
    ))
}

#[cfg(all(test, unix))]
mod tests {
    use super::{BENCHES, PAGE, excerpt, run_benches, write};
    use crate::fixture::{Fixture, assert_fails, repository};

    #[test]
    fn an_excerpt_has_the_wanted_rows_of_the_first_table() {
        let lines = ["text", "| x |", "|---|", "| a |", "| … 1 |", "| b |", "| … 2 |", "", "| b |"];
        assert_eq!(excerpt(&lines, &["b"]), "| x |\n|---|\n| b |\n| … 2 |");
    }

    #[test]
    fn an_excerpt_joins_the_tables_that_have_the_first_header() {
        let lines =
            ["| x |", "|---|", "| b 1 |", "", "| y |", "|---|", "| b 2 |", "", "| x |", "|---|", "| b 3 |"];
        assert_eq!(excerpt(&lines, &["b"]), "| x |\n|---|\n| b 1 |\n| b 3 |");
    }

    #[test]
    fn the_page_gets_the_figures_of_the_last_complete_run() {
        let fixture = Fixture::new();
        fixture.write(PAGE, &std::fs::read_to_string(repository().join(PAGE)).unwrap());
        assert_fails(write(&fixture.root, false), "there is no measurement");

        let command = "(echo Compiling >&2; echo \"| p50 | $((6 * 7)) ns |\"; echo \"$PWD/plot.svg\")";
        let benches = Vec::from_iter(BENCHES.iter().map(|(name, _)| (*name, command)));
        run_benches(&fixture.root, &benches).unwrap();
        assert_fails(
            run_benches(&fixture.root, &[("engine", "echo partial"), ("paxos", "false")]),
            "reproduce: false",
        );

        write(&fixture.root, false).unwrap();
        let page = fixture.read(PAGE);
        assert_eq!(page.matches(":\n\n| p50 | 42 ns |\n<!--").count(), BENCHES.len(), "{page}");
        assert!(page.contains("Compiler: rustc 1."), "{page}");
    }
}
