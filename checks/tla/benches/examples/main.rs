//! Runs every exhaustive model of a checkout of tlaplus/Examples, unchanged, and compares the results with the
//! published ones.
//!
//! ```sh
//! cargo bench --bench examples -- CHECKOUT [--seconds 10] [--only TEXT] [--threads 1] [--tlc CLASSPATH]
//! ```
//!
//! In place of a checkout it takes one `.tla` file, with its `.cfg` beside it. Each model runs in a process of its own,
//! so that its CPU time and its memory can be measured, and so that a limit can end it.

mod child;
mod models;
mod process;

use clap::Parser;
use models::Published;
use process::{Finished, Outcome};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

/// That of the program.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// A model *serves* if its search ends, or it takes 20 mapped steps, within this CPU time.
const SERVING_SECONDS: f64 = 2.0;

#[derive(Parser)]
struct Arguments {
    /// A checkout of tlaplus/Examples, or a .tla file
    source: Option<PathBuf>,
    /// The limit for each search
    #[arg(long, default_value_t = 10.0)]
    seconds: f64,
    /// Only the models whose paths contain this text
    #[arg(long, default_value = "")]
    only: String,
    #[arg(long, default_value_t = 1)]
    threads: usize,
    /// Also runs the TLC of this Java class path, with one worker. Give absolute paths
    #[arg(long, value_name = "CLASSPATH")]
    tlc: Option<String>,
    /// Cargo passes this
    #[arg(long, hide = true)]
    bench: bool,
}

fn main() -> ExitCode {
    if child::run_if_asked() {
        return ExitCode::SUCCESS;
    }
    let arguments = Arguments::parse();
    let Some(source) = &arguments.source else {
        println!("skipped: this bench needs the path of a checkout of tlaplus/Examples");
        return ExitCode::SUCCESS;
    };

    let source = fs::canonicalize(source).expect("expected the path of a checkout or of a .tla file");
    if source.is_dir() {
        // A model may read a file by its path from the root of the checkout.
        std::env::set_current_dir(&source).unwrap();
    }

    let mut counts = BTreeMap::<&str, usize>::new();
    for model in models::find(&source) {
        if model.config.to_string_lossy().contains(&arguments.only) {
            for label in measure(&model, &source, &arguments) {
                *counts.entry(label).or_default() += 1;
            }
        }
    }

    println!("\n{counts:#?}");
    if counts.is_empty() || counts.contains_key("DIFFERS") { ExitCode::FAILURE } else { ExitCode::SUCCESS }
}

/// Prints the line of a model, and returns the labels under which it is counted.
fn measure(model: &Published, source: &Path, arguments: &Arguments) -> Vec<&'static str> {
    let search =
        process::run(child::search(model, arguments.seconds, arguments.threads), arguments.seconds + 5.0);
    let outcome = Outcome::of(&search);
    if outcome == Outcome::NoBehaviour {
        return vec!["without a behaviour"];
    }

    let agreement = model.agreement(&outcome);
    let serves = match outcome {
        Outcome::Error(_) | Outcome::NoBehaviour => false,
        Outcome::Passed(_) | Outcome::Violated if search.cpu_seconds <= SERVING_SECONDS => true,
        _ => {
            let mapped = process::run(child::mapped(model), 5.0 * SERVING_SECONDS);
            matches!(Outcome::of(&mapped), Outcome::Passed(_)) && mapped.cpu_seconds <= SERVING_SECONDS
        }
    };
    let serving = if serves { "serves" } else { "does not serve" };

    let name = model.config.strip_prefix(source).unwrap_or(&model.config);
    println!("{}: {serving}, {agreement}: {outcome:?}, {}", name.display(), search.usage());
    if let (Some(class_path), Outcome::Passed(states)) = (&arguments.tlc, &outcome) {
        compare(model, class_path, *states, &search, 20.0 * arguments.seconds);
    }
    vec!["with a behaviour", serving, agreement]
}

fn compare(model: &Published, class_path: &str, states: u64, ours: &Finished, seconds: f64) {
    let scratch = tempfile::tempdir().unwrap();
    // Without this file in its home, TLC may report its usage.
    let settings = scratch.path().join(".tlaplus");
    fs::create_dir(&settings).and_then(|()| fs::write(settings.join("esc.txt"), "NO_STATISTICS")).unwrap();

    let mut tlc = Command::new("java");
    tlc.arg(format!("-Duser.home={}", scratch.path().display()));
    tlc.args([
        "-XX:+UseParallelGC",
        "-cp",
        class_path,
        "tlc2.TLC",
        "-workers",
        "1",
        "-noGenerateSpecTE",
        "-metadir",
    ]);
    tlc.arg(scratch.path().join("states")).arg("-config").arg(&model.config).arg(&model.module);

    let theirs = process::run(tlc, seconds);
    if theirs.output.contains(&format!(" {states} distinct states found, 0 states left")) {
        println!(
            "    TLC: {}; we are {:.1} times as fast",
            theirs.usage(),
            theirs.cpu_seconds / ours.cpu_seconds
        );
    } else {
        println!("    TLC has not ended with that count");
    }
}
