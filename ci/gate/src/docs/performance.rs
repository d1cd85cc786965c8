//! Runs the benches that print Markdown tables, and copies their output into the manual.

use crate::job::{Job, print};
use anyhow::{Context, Result};
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

/// A page whose figures are all from one run.
pub(crate) struct Page {
    name: &'static str,
    /// The flags of the command that measures it.
    flags: &'static str,
    /// The name of each generated section, and the command that prints it.
    benches: &'static [(&'static str, &'static str)],
}

pub(crate) const MAIN: Page = Page {
    name: "performance",
    flags: "--measure",
    benches: &[
        ("shipped", "cargo bench --bench paxos --bench lock --bench balance -- --brief"),
        ("server", "cargo bench --bench peers -- --summary"),
        ("data", "cargo bench --bench peers -- --summary data"),
        ("large", "cargo bench --bench peers -- --summary large"),
        ("memory", "cargo bench --bench peers -- memory"),
        ("engine", "cargo run --release --bin engine_peers"),
        ("unreduced", "cargo run --release --bin engine_peers -- unreduced"),
        ("liveness", "cargo run --release --bin engine_peers -- liveness"),
        ("paxos", "cargo bench --bench paxos -- --summary"),
        ("lock", "cargo bench --bench lock -- --summary"),
    ],
};

pub(crate) const HTTP: Page = Page {
    name: "performance-http",
    flags: "--measure --http",
    benches: &[
        ("consul", "cargo bench --bench peers -- consul"),
        ("proxy", "cargo bench --bench proxy -- --summary"),
        ("balance", "cargo bench --bench balance -- --summary"),
    ],
};

/// The sections that show only one table of their bench, with the beginnings of the rows that they keep.
const EXCERPTS: &[(&str, &[&str])] = &[
    ("shipped", &["paxos: ", "lock: ", "balance: "]),
    ("data", &["small tree: writes/s, 3 ", "contended lock", "large tree"]),
    ("paxos", &["quorate |", "omnipaxos |", "raft-rs |"]),
    ("lock", &["1000 |", "1000000 |"]),
    ("balance", &["adaptive", "least requests |", "two choices |", "hash with", "`tower`", "publishing"]),
];

impl Page {
    fn path(&self) -> String {
        format!("docs/reference/{}.md", self.name)
    }

    /// The file that stores each bench's output, by section name. It is written only after all benches have succeeded.
    fn saved(&self) -> String {
        format!("target/quorate/{}.json", self.name)
    }
}

/// Writes the figures of the last measurement into the manual. If `measure` is set, runs the benches
/// first.
pub(crate) fn write(root: &Path, page: &Page, measure: bool) -> Result<()> {
    if measure {
        run_benches(root, page, page.benches)?;
    }
    let saved = fs::read_to_string(root.join(page.saved()));
    let parts: BTreeMap<String, String> =
        serde_json::from_str(&saved.context("there is no measurement: use --measure")?)?;
    super::replace(root, &page.path(), parts.iter().map(|(name, part)| (name.as_str(), part.as_str())))
}

fn run_benches(root: &Path, page: &Page, benches: &[(&str, &str)]) -> Result<()> {
    let mut job = Job::new(root, "performance");
    let mut parts = BTreeMap::from([("setup", setup(&mut job, page.flags)?)]);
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
    Ok(fs::write(root.join(page.saved()), serde_json::to_string_pretty(&parts)?)?)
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
fn setup(job: &mut Job<'_>, flags: &str) -> Result<String> {
    let cpuinfo = fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
    let model = cpuinfo.lines().find_map(|line| line.strip_prefix("model name")?.split_once(':'));
    let processor = model.map_or(std::env::consts::ARCH, |(_, name)| name.trim());
    let (cores, compiler) = (std::thread::available_parallelism()?, job.run("rustc --version")?);
    Ok(format!(
        "Processor: {processor}, {cores} cores. Compiler: {}.\n\
         `cargo run --bin quorate-ci -- performance {flags}` measures again each table that begins with \"From\".",
        compiler.trim()
    ))
}

#[cfg(all(test, unix))]
mod tests {
    use super::{HTTP, MAIN, Page, excerpt, run_benches, write};
    use crate::fixture::{Fixture, assert_fails, repository};

    #[test]
    fn the_page_gets_the_figures_of_the_last_complete_run() {
        [MAIN, HTTP].iter().for_each(measure_twice);
    }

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

    fn measure_twice(target: &Page) {
        let fixture = Fixture::new();
        fixture.write(&target.path(), &std::fs::read_to_string(repository().join(target.path())).unwrap());
        assert_fails(write(&fixture.root, target, false), "there is no measurement");
        let command = "(echo Compiling >&2; echo \"| p50 | $((6 * 7)) ns |\"; echo \"$PWD/plot.svg\")";
        run_benches(
            &fixture.root,
            target,
            &target.benches.iter().map(|(name, _)| (*name, command)).collect::<Vec<_>>(),
        )
        .unwrap();
        assert_fails(
            run_benches(&fixture.root, target, &[("engine", "echo partial"), ("paxos", "false")]),
            "reproduce: false",
        );
        write(&fixture.root, target, false).unwrap();
        let page = fixture.read(&target.path());
        assert_eq!(page.matches(":\n\n| p50 | 42 ns |\n<!--").count(), target.benches.len(), "{page}");
        assert!(page.contains("Compiler: rustc 1."), "{page}");
    }
}
