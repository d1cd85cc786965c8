//! Runs each test in a process of its own: once without a mutant, and then with the mutants that it reaches.

use super::build::Program;
use crate::job::print;
use anyhow::{Result, ensure};
use std::fmt;
use std::fs::{self, File};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

/// With a mutant, a test may take this long in addition to five times its usual time.
const GRACE: Duration = Duration::from_secs(10);

/// The limit for a test without a mutant.
const BASELINE_LIMIT: Duration = Duration::from_secs(900);

/// Runs its arguments with 4 GB of memory where the system can limit that, because a mutant may allocate in a loop.
const LIMITED: &str = "ulimit -c 0; ulimit -d 4000000; exec \"$0\" \"$@\"";

pub(super) struct Test {
    pub program: Program,
    /// Its time without a mutant.
    pub time: Duration,
    name: String,
    /// Random tests draw the same cases in each run, so they reach the same mutants.
    seed: u64,
    /// Its standard error without a mutant.
    errors: String,
}

/// Lists the tests, and runs them without a mutant. All must pass.
pub(super) fn baseline(programs: &[Program], seed: u64) -> Result<Vec<Test>> {
    let mut tests = Vec::new();
    for program in programs {
        let (list, started) = (Command::new(&program.path).arg("--list").output()?, Instant::now());
        ensure!(list.status.success(), "cannot list the tests of {}", program.name);
        for name in String::from_utf8(list.stdout)?.lines().filter_map(|line| line.strip_suffix(": test")) {
            let (name, errors) = (name.to_owned(), String::new());
            let test = Test { program: program.clone(), time: Duration::ZERO, name, seed, errors };
            let start = Instant::now();
            let passes = test.run(&program.path, usize::MAX, BASELINE_LIMIT)?;
            ensure!(passes == Some(true), "{test} fails without a mutant, with QUORATE_SEED={seed}");
            let errors = fs::read_to_string(program.path.with_extension("log"))?;
            tests.push(Test { time: start.elapsed(), errors, ..test });
        }
        print(&format!("{:>8.1} s  {} without a mutant", started.elapsed().as_secs_f64(), program.name));
    }
    Ok(tests)
}

impl Test {
    /// Whether the test calls the function of this mutant.
    pub(super) fn reaches(&self, mutant: usize) -> bool {
        self.errors.contains(&format!("<reached {mutant}>"))
    }

    /// Whether the test passes with this mutant switched on; `None` if it times out.
    pub(super) fn passes(&self, program: &Path, mutant: usize) -> Result<Option<bool>> {
        self.run(program, mutant, GRACE + 5 * self.time)
    }

    fn run(&self, program: &Path, mutant: usize, limit: Duration) -> Result<Option<bool>> {
        let mut command = Command::new("sh");
        command
            .args(["-c", LIMITED])
            .arg(program)
            .args(["--exact", &self.name])
            .current_dir(&self.program.package);
        command.envs(["QUORATE_SEED", "PROPTEST_RNG_SEED"].map(|name| (name, self.seed.to_string())));
        command.envs([
            ("PROPTEST_MAX_SHRINK_ITERS", "0"),
            ("PROPTEST_DISABLE_FAILURE_PERSISTENCE", "1"),
            ("RUST_BACKTRACE", "0"),
        ]);
        command.env("QUORATE_MUTANT", mutant.to_string());
        command.stdout(Stdio::null()).stderr(File::create(program.with_extension("log"))?);
        let (mut child, start) = (command.spawn()?, Instant::now());
        while start.elapsed() < limit {
            if let Some(status) = child.try_wait()? {
                return Ok(Some(status.success()));
            }
            std::thread::sleep(Duration::from_millis(1) + start.elapsed() / 50);
        }
        child.kill()?;
        child.wait()?;
        Ok(None)
    }
}

impl fmt::Display for Test {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.program.name, self.name)
    }
}
