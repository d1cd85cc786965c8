//! Runs each scope and each test program in a process of its own, and keeps its profile and its output.

use super::programs::{Program, Programs};
use super::tools::Tools;
use super::{Evidence, RUNS};
use crate::job::{Job, fail_on, print, quote};
use crate::listing::{self, Check};
use anyhow::{Result, bail, ensure};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Mutex;
use std::time::Instant;
use std::{fs, thread};

/// The protocols whose checks run no code of the core.
const WITHOUT_CORE: [&str; 2] = ["calibration", "foreign"];

/// The kinds of check that visit every state of their scope. Any other kind counts as sampled.
pub(super) const EXHAUSTIVE: [&str; 3] = ["exhaustive", "refinement", "inductive"];

/// The simulated hour that `cargo test` runs too.
const TIMED_RUNS: &str = "--from 24 --hours 1";

/// One process.
pub(super) struct Run {
    name: String,
    pub evidence: Evidence,
    pub program: String,
    directory: String,
    arguments: String,
}

/// The runs of a measurement.
pub(super) struct Plan {
    /// `quorate list`. It builds every scope, as each run of `quorate` does, and checks none.
    pub baseline: Run,
    /// The same for each other program that builds scopes which it does not check.
    pub other_baselines: Vec<Run>,
    pub runs: Vec<Run>,
    /// The scopes that count for less than some of their checks deserve, one sentence each.
    pub notes: Vec<String>,
}

/// The checks of one protocol that have the same scope name. `quorate check` can only run them together.
#[derive(PartialEq, Debug)]
pub(super) struct Scope {
    pub protocol: String,
    pub name: String,
    pub evidence: Evidence,
    /// Whether the scope also has checks of the full tier that must not run.
    pub needs_quick: bool,
}

impl Plan {
    pub(super) fn new(job: &Job<'_>, tools: &Tools, programs: &Programs, is_quick: bool) -> Result<Plan> {
        let quorate = |name: String, evidence, arguments| {
            let (program, directory) = (programs.quorate.path.clone(), ".".to_owned());
            Run { name, evidence, program, directory, arguments }
        };
        let baseline = quorate("list".to_owned(), Evidence::Nothing, "list".to_owned());
        baseline.run(job, tools)?;
        let (scopes, notes) = scopes(&fs::read_to_string(job.root.join(baseline.output()))?, is_quick)?;
        ensure!(!scopes.is_empty(), "found no check in {}", baseline.output());
        let mut runs: Vec<Run> = programs.tests.iter().flat_map(Run::of_test).collect();
        runs.push(Run {
            name: "deployment".to_owned(),
            evidence: Evidence::Sampled,
            program: programs.deployment.path.clone(),
            directory: ".".to_owned(),
            arguments: TIMED_RUNS.to_owned(),
        });

        let quick_baseline = Run::new(&programs.quick, "list-quick", Evidence::Nothing, "--list");
        quick_baseline.run(job, tools)?;
        runs.extend(Run::of_replica(programs));

        for Scope { protocol, name, evidence, needs_quick } in scopes {
            let tier = if needs_quick { "--quick" } else { "" };
            // The counters are atomic, so the threads of one process would contend for them.
            let arguments = format!(
                "check {protocol} --scope {} {tier} --verbose --threads 1 --traces {RUNS}/traces",
                quote(&name)?
            );
            runs.push(quorate(format!("{protocol}-{name}{tier}"), evidence, arguments));
        }
        Ok(Plan { baseline, other_baselines: vec![quick_baseline], runs, notes })
    }

    /// The runs of the test program `quick`: one for each kind of check. Earlier profiles of that program are deleted.
    pub(super) fn plain(job: &Job<'_>, tools: &Tools, quick: &Program) -> Result<Plan> {
        job.child("coverage/plain").run(&format!("rm -f {RUNS}/plain-*"))?;

        let baseline = Run::new(quick, "plain-list", Evidence::Nothing, "--list");
        baseline.run(job, tools)?;

        let list = fs::read_to_string(job.root.join(baseline.output()))?;
        let of_kind =
            |kind| Run::new(quick, &format!("plain-{kind}"), evidence_of(kind), &format!("::{kind}::"));
        let runs = kinds(&list)?.into_iter().map(of_kind).collect();
        Ok(Plan { baseline, other_baselines: Vec::new(), runs, notes: Vec::new() })
    }

    /// Performs the runs that have no profile yet, one on each core. A failed test or check is an error.
    pub(super) fn run(&self, job: &Job<'_>, tools: &Tools) -> Result<()> {
        let (queue, problems) = (Mutex::new(self.runs.iter()), Mutex::new(Vec::new()));
        let next = || queue.lock().ok()?.next();
        let work = || {
            for run in std::iter::from_fn(next) {
                if let (Err(error), Ok(mut problems)) = (run.run(job, tools), problems.lock()) {
                    problems.push(format!("{}: {error:#}", run.name));
                }
            }
        };
        let workers = thread::available_parallelism()?.get();
        thread::scope(|scope| (0..workers).for_each(|_| drop(scope.spawn(work))));
        fail_on(&problems.into_inner()?)
    }

    /// The output of each run of `quorate check`.
    pub(super) fn outputs(&self, root: &Path) -> Result<Vec<String>> {
        let checks = self.runs.iter().filter(|run| run.program == self.baseline.program);
        checks.map(|run| Ok(fs::read_to_string(root.join(run.output()))?)).collect()
    }
}

impl Run {
    /// A run of a test program, on one thread.
    fn new(test: &Program, name: &str, evidence: Evidence, arguments: &str) -> Run {
        Run {
            name: name.to_owned(),
            evidence,
            program: test.path.clone(),
            directory: test.package.clone(),
            arguments: format!("--test-threads 1 {arguments}"),
        }
    }

    /// The checks of the runtime's replica, which `quorate` lacks. Those of a replacement insert faults into a single
    /// schedule, so they count as sampled.
    fn of_replica(Programs { quick, replacement, .. }: &Programs) -> [Run; 3] {
        [
            Run::new(quick, "replica-refinement", Evidence::Exhaustive, "paxos::replica::refinement::"),
            Run::new(quick, "replica-proptest", Evidence::Sampled, "paxos::replica::proptest::"),
            Run::new(replacement, "replica-replacement", Evidence::Sampled, "--skip snapshots::"),
        ]
    }

    /// One run for the program's property tests, which follow no model, and one for its other tests.
    fn of_test(test: &Program) -> [Run; 2] {
        let run = |part: &str, evidence, filter| {
            Run::new(test, &format!("test-{}-{}-{part}", test.package, test.name), evidence, filter)
        };
        [
            run("properties", Evidence::PropertyTest, "_properties::"),
            run("others", Evidence::OtherTest, "--skip _properties::"),
        ]
    }

    /// The part of the step `coverage` that has this run: its protocol, `deployment`, `replica` or `test`.
    pub(super) fn part(&self) -> &str {
        self.name.split('-').next().unwrap_or_default()
    }

    /// The name as a file name that needs no quotes.
    fn stem(&self) -> String {
        let escape = |c: char| match c.is_ascii_alphanumeric() || "-_".contains(c) {
            true => c.to_string(),
            false => format!("+{:x}", u32::from(c)),
        };
        self.name.chars().map(escape).collect()
    }

    pub(super) fn profile(&self) -> String {
        format!("{RUNS}/{}.profdata", self.stem())
    }

    /// This file is written last, so it marks the run as finished.
    fn output(&self) -> String {
        format!("{RUNS}/{}.txt", self.stem())
    }

    fn run(&self, job: &Job<'_>, tools: &Tools) -> Result<()> {
        if job.root.join(self.output()).exists() {
            return Ok(());
        }
        let (start, raw) = (Instant::now(), format!("{RUNS}/{}.profraw", self.stem()));
        let mut job = job.child(&format!("coverage/{}", self.stem()));
        let output = job.run(&format!(
            "root=$PWD && cd {} && LLVM_PROFILE_FILE=\"$root\"/{raw} \"$root\"/{} {}",
            quote(&self.directory)?,
            quote(&self.program)?,
            self.arguments
        ))?;
        job.run(&format!("{} merge -sparse {raw} -o {} && rm {raw}", tools.profdata, self.profile()))?;
        fs::write(job.root.join(self.output()), output)?;
        print(&format!("{:>15.1} s  {}", start.elapsed().as_secs_f64(), self.name));
        Ok(())
    }
}

fn evidence_of(kind: &str) -> Evidence {
    match kind {
        "planted" => Evidence::Nothing,
        kind if EXHAUSTIVE.contains(&kind) => Evidence::Exhaustive,
        _ => Evidence::Sampled,
    }
}

/// The kinds of check in a test program's `--list`, except planted defects.
pub(super) fn kinds(list: &str) -> Result<BTreeSet<&str>> {
    let mut kinds = BTreeSet::new();
    for name in list.lines().filter_map(|line| line.strip_suffix(": test")) {
        let parts = Vec::from_iter(name.split("::"));
        let [_, _, kind, _] = parts[..] else { bail!("expected protocol::model::kind::scope, got {name:?}") };
        if evidence_of(kind) != Evidence::Nothing {
            kinds.insert(kind);
        }
    }
    ensure!(!kinds.is_empty(), "the test program lists no check");
    Ok(kinds)
}

/// The scopes to run, from the output of `quorate list`, and notes on them. A scope counts as the weakest of its
/// checks, and not at all if one has a planted defect.
pub(super) fn scopes(list: &str, is_quick: bool) -> Result<(Vec<Scope>, Vec<String>)> {
    let mut checks: BTreeMap<(&str, String), Vec<(Evidence, bool)>> = BTreeMap::new();
    for Check { protocol, kind, scope, tier } in listing::checks(list)? {
        let evidence = evidence_of(kind);
        if tier != "deep" && !WITHOUT_CORE.contains(&protocol) {
            // `--scope` ignores case.
            let is_wanted = tier == "quick" || !is_quick;
            checks.entry((protocol, scope.to_ascii_lowercase())).or_default().push((evidence, is_wanted));
        }
    }
    let (mut scopes, mut notes) = (Vec::new(), Vec::new());
    for ((protocol, name), checks) in checks {
        let wanted = || checks.iter().filter(|(_, is_wanted)| *is_wanted).map(|(evidence, _)| *evidence);
        let Some(evidence) = wanted().max() else { continue };
        if wanted().min() != Some(evidence) {
            let (how, kind) = if evidence == Evidence::Nothing {
                ("is left out", "planted")
            } else {
                ("counts as sampled", "sampled")
            };
            notes.push(format!("The scope `{name}` of {protocol} {how}: a {kind} check has the same name."));
        }
        if evidence != Evidence::Nothing {
            let needs_quick = wanted().count() < checks.len();
            scopes.push(Scope { protocol: protocol.to_owned(), name, evidence, needs_quick });
        }
    }
    Ok((scopes, notes))
}
