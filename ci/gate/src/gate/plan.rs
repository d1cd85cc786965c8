//! Selects and schedules steps, and prints their results.

use crate::job::{Job, print};
use anyhow::{Result, anyhow, ensure};
use clap::builder::{PossibleValue, PossibleValuesParser};
use std::path::Path;
use std::time::Instant;

/// A schedule of steps. Its stages run one after another. Each stage has lanes that run concurrently, and
/// each lane is a sequence of steps.
pub(crate) type Plan = &'static [&'static [&'static [Step]]];

pub(crate) struct Step {
    name: &'static str,
    action: Action,
    alias: Option<&'static str>,
    /// The name of a step in an earlier stage that must have passed. Selecting this step also selects that
    /// prerequisite.
    needs: Option<&'static str>,
    runs_by_default: bool,
}

enum Action {
    Shell(&'static str),
    Function(fn(&mut Job<'_>) -> Result<()>),
}

impl Step {
    pub(super) const fn shell(name: &'static str, line: &'static str) -> Step {
        Step { name, action: Action::Shell(line), alias: None, needs: None, runs_by_default: true }
    }

    pub(super) const fn new(name: &'static str, function: fn(&mut Job<'_>) -> Result<()>) -> Step {
        Step { action: Action::Function(function), ..Step::shell(name, "") }
    }

    pub(super) const fn alias(self, alias: &'static str) -> Step {
        Step { alias: Some(alias), ..self }
    }

    pub(super) const fn needs(self, step: &'static str) -> Step {
        Step { needs: Some(step), ..self }
    }

    pub(super) const fn only_if_named(self) -> Step {
        Step { runs_by_default: false, ..self }
    }

    fn is_selected(&self, names: &[String]) -> bool {
        let is_named = names.iter().any(|name| name == self.name || Some(name.as_str()) == self.alias);
        is_named || (names.is_empty() && self.runs_by_default)
    }
}

struct Outcome {
    name: &'static str,
    ok: bool,
    /// The numbers of tests that passed and that failed.
    tests: (u64, u64),
}

fn steps(plan: Plan) -> impl Iterator<Item = &'static Step> {
    plan.iter().copied().flatten().copied().flatten()
}

/// The names that select a step on the command line.
pub(crate) fn step_names(plan: Plan) -> PossibleValuesParser {
    PossibleValuesParser::new(steps(plan).map(|step| PossibleValue::new(step.name).aliases(step.alias)))
}

/// Runs the named steps, or the whole plan if there are no names. A failure does not stop independent steps.
pub(crate) fn run(root: &Path, plan: Plan, names: &[String]) -> Result<()> {
    let is_needed = |name| steps(plan).any(|step| step.needs == Some(name) && step.is_selected(names));
    let is_wanted = |step: &&Step| step.is_selected(names) || is_needed(step.name);
    let (start, mut outcomes) = (Instant::now(), Vec::new());
    for stage in plan {
        let run_lane = |lane: &[Step]| -> Vec<Outcome> {
            lane.iter().filter(is_wanted).map(|step| run_step(root, step, &outcomes)).collect()
        };
        let finished: Vec<Outcome> = std::thread::scope(|scope| {
            let lanes: Vec<_> = stage.iter().map(|lane| scope.spawn(|| run_lane(lane))).collect();
            lanes
                .into_iter()
                .flat_map(|lane| lane.join().expect("expected a step to have panicked"))
                .collect()
        });
        outcomes.extend(finished);
    }
    let (passed, failed) =
        outcomes.iter().fold((0, 0), |sum, step| (sum.0 + step.tests.0, sum.1 + step.tests.1));
    print(&format!("{:>15.1} s  in total", start.elapsed().as_secs_f64()));
    if passed + failed > 0 {
        print(&format!("{passed} passed, {failed} failed"));
    }
    let broken: Vec<&str> = outcomes.iter().filter(|step| !step.ok).map(|step| step.name).collect();
    ensure!(broken.is_empty(), "FAILED: {}", broken.join(", "));
    ensure!(passed > 0 || !names.is_empty(), "FAILED: no test ran");
    Ok(())
}

fn run_step(root: &Path, step: &Step, earlier: &[Outcome]) -> Outcome {
    let (start, mut job) = (Instant::now(), Job::new(root, step.name));
    let failed_prerequisite = earlier.iter().find(|other| Some(other.name) == step.needs && !other.ok);
    let result = match (failed_prerequisite, &step.action) {
        (Some(other), _) => Err(anyhow!("not run, because the step `{}` failed", other.name)),
        (None, Action::Shell(line)) => job.run(line).map(drop),
        (None, Action::Function(function)) => function(&mut job),
    };
    let (verdict, detail) = match (&result, job.skipped, job.tests) {
        (Ok(()), Some(reason), _) => ("skipped", format!(": {reason}")),
        (_, _, (passed, failed)) => (
            if result.is_ok() { "ok" } else { "FAILED" },
            if passed + failed > 0 { format!(": {passed} passed, {failed} failed") } else { String::new() },
        ),
    };
    let mut report =
        vec![format!("{verdict:<8}{:>7.1} s  {}{detail}", start.elapsed().as_secs_f64(), step.name)];
    report.extend(job.notes.iter().map(|note| format!("    {note}")));
    if let Err(error) = &result {
        report.extend(format!("{error:#}").lines().map(|line| format!("    | {line}")));
    }
    // A single write, so that the reports of concurrent lanes do not interleave.
    print(&report.join("\n"));
    Outcome { name: step.name, ok: result.is_ok(), tests: job.tests }
}

#[cfg(all(test, unix))]
mod tests {
    use super::{Plan, Step, run};
    use crate::fixture::{Fixture, assert_fails};

    const PLAN: Plan = &[
        &[&[Step::shell("build", "echo build >> ran; test ! -e broken")]],
        &[&[
            Step::shell("test", "echo test >> ran; echo '# pass 2'").needs("build").alias("tests"),
            Step::shell("lint", "echo lint >> ran"),
            Step::shell("slow", "echo slow >> ran").only_if_named(),
        ]],
    ];

    fn steps_run(names: &[&str]) -> String {
        let fixture = Fixture::new();
        run(&fixture.root, PLAN, &names.iter().map(ToString::to_string).collect::<Vec<_>>()).unwrap();
        fixture.read("ran")
    }

    #[test]
    fn naming_a_step_runs_it_and_its_prerequisites() {
        assert_eq!(steps_run(&[]), "build\ntest\nlint\n");
        assert_eq!(steps_run(&["tests"]), "build\ntest\n");
        assert_eq!(steps_run(&["slow"]), "slow\n");
    }

    #[test]
    fn a_failed_gate_step_blocks_only_its_dependent_steps() {
        let fixture = Fixture::new();
        fixture.write("broken", "");
        assert_fails(run(&fixture.root, PLAN, &[]), "FAILED: build, test");
        assert_eq!(fixture.read("ran"), "build\nlint\n");
    }

    #[test]
    fn a_full_gate_run_fails_if_it_ran_no_tests() {
        const NO_TESTS: Plan = &[&[&[Step::shell("lint", "true")]]];
        assert_fails(run(&Fixture::new().root, NO_TESTS, &[]), "no test ran");
    }
}
