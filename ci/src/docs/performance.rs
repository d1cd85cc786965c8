//! Runs the benches that print Markdown tables, and copies their output into docs/performance.md.

use crate::job::{Job, print};
use anyhow::{Context, Result};
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

const PAGE: &str = "docs/performance.md";

/// The file that stores each bench's output, by section name. It is written only after all benches have
/// succeeded, so all figures are from one run.
const SAVED: &str = "target/quorate/performance.json";

/// The name of each generated section of docs/performance.md, and the command that prints it.
const BENCHES: [(&str, &str); 6] = [
    ("server", "cargo bench --bench peers -- --summary"),
    ("engine", "cargo run --profile bench --bin engine_peers"),
    ("paxos", "cargo bench --bench paxos -- --summary"),
    ("lock", "cargo bench --bench lock -- --summary"),
    ("balance", "cargo bench --bench balance -- --summary"),
    ("proxy", "cargo bench -p quorate-proxy -- --summary"),
];

/// Writes the figures of the last measurement into docs/performance.md. If `measure` is set, runs the benches
/// first.
pub(crate) fn write(root: &Path, measure: bool) -> Result<()> {
    if measure {
        run_benches(root, &BENCHES)?;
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
        let tables = lines.join("\n").replace("\n\n\n", "\n");
        parts.insert(name, format!("Output of `{command}`:\n\n{}", tables.trim()));
    }
    Ok(fs::write(root.join(SAVED), serde_json::to_string_pretty(&parts)?)?)
}

/// The sentence that names the command, the processor and the compiler.
fn setup(job: &mut Job<'_>) -> Result<String> {
    let cpuinfo = fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
    let model = cpuinfo.lines().find_map(|line| line.strip_prefix("model name")?.split_once(':'));
    let processor = model.map_or(std::env::consts::ARCH, |(_, name)| name.trim());
    let (cores, compiler) = (std::thread::available_parallelism()?, job.run("rustc --version")?);
    Ok(format!(
        "All figures are from one run of `cargo run --bin quorate-ci -- performance --measure`.\n\
         Processor: {processor}, {cores} cores. Compiler: {}.",
        compiler.trim()
    ))
}

#[cfg(all(test, unix))]
mod tests {
    use super::{BENCHES, PAGE, run_benches, write};
    use crate::fixture::{Fixture, assert_fails, repository};

    #[test]
    fn the_page_gets_the_figures_of_the_last_complete_run() {
        let fixture = Fixture::new();
        fixture.write(PAGE, &std::fs::read_to_string(repository().join(PAGE)).unwrap());
        assert_fails(write(&fixture.root, false), "there is no measurement");
        let command = "(echo Compiling >&2; echo \"| p50 | $((6 * 7)) ns |\"; echo \"$PWD/plot.svg\")";
        run_benches(&fixture.root, &BENCHES.map(|(name, _)| (name, command))).unwrap();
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
