//! Runs the selected steps of a plan, and prints their results.

use super::plan::{Action, ListParts, Plan, RunPart, Step, is_below};
use super::record::{Record, Verdict};
use crate::job::{Job, print};
use anyhow::{Result, bail, ensure};
use std::path::Path;
use std::time::{Duration, Instant};

pub(super) struct Runner<'a> {
    pub root: &'a Path,
    /// The steps and parts to run; the whole plan if there are none.
    pub names: &'a [String],
    /// The time limit of each step or part.
    pub limit: Option<Duration>,
    /// The record to resume from and to update. A recorded plan must have only one lane.
    pub record: Option<Record<'a>>,
    /// Whether steps run even if they are recorded as passed.
    pub again: bool,
}

#[derive(Default)]
struct Outcome {
    name: String,
    has_failed: bool,
    /// The numbers of tests that passed and that failed; `None` if the step passed in an earlier run.
    tests: Option<(u64, u64)>,
    test_programs: Vec<(f64, String)>,
    cpu_seconds: f64,
}

/// The number of test programs whose durations are printed.
const SLOWEST: usize = 10;

impl<'a> Runner<'a> {
    /// A runner without a time limit or a record.
    pub(super) fn new(root: &'a Path, names: &'a [String]) -> Runner<'a> {
        Runner { root, names, limit: None, record: None, again: false }
    }

    /// Runs the plan. A failure does not stop independent steps.
    pub(super) fn run(&self, plan: Plan) -> Result<()> {
        let start = Instant::now();
        let mut outcomes = Vec::new();
        for stage in plan {
            let finished: Vec<_> = std::thread::scope(|scope| {
                let lanes: Vec<_> =
                    stage.iter().map(|lane| scope.spawn(|| self.run_lane(plan, lane, &outcomes))).collect();
                lanes.into_iter().map(|lane| lane.join().expect("expected no step to panic")).collect()
            });
            for lane in finished {
                outcomes.extend(lane?);
            }
        }
        let cpu_seconds = outcomes.iter().map(|step| step.cpu_seconds).sum();
        print(&headline("", start.elapsed().as_secs_f64(), cpu_seconds, "in total"));
        print_slowest(&outcomes);

        let counts = || outcomes.iter().filter_map(|step| step.tests);
        let passed: u64 = counts().map(|(passed, _)| passed).sum();
        let failed: u64 = counts().map(|(_, failed)| failed).sum();
        if passed + failed > 0 {
            print(&format!("{passed} passed, {failed} failed"));
        }

        let broken: Vec<&str> =
            outcomes.iter().filter(|step| step.has_failed).map(|step| step.name.as_str()).collect();
        ensure!(broken.is_empty(), "FAILED: {}", broken.join(", "));
        let ran_everything = self.names.is_empty() && counts().count() == outcomes.len();
        ensure!(passed > 0 || !ran_everything, "FAILED: no test ran");
        Ok(())
    }

    fn run_lane(&self, plan: Plan, lane: &[Step], earlier: &[Outcome]) -> Result<Vec<Outcome>> {
        let mut outcomes = Vec::new();
        for step in lane {
            if step.is_selected(plan, self.names) {
                let has_failed = |name: &&str| {
                    earlier.iter().chain(&outcomes).any(|other| other.name == *name && other.has_failed)
                };
                let failed_prerequisite = step.needs.filter(has_failed);
                outcomes.extend(self.run_step(step, failed_prerequisite)?);
            }
        }
        Ok(outcomes)
    }

    fn run_step(&self, step: &Step, failed_prerequisite: Option<&str>) -> Result<Vec<Outcome>> {
        let outcome = match (failed_prerequisite, &step.action) {
            (Some(other), _) => {
                self.execute(step.name, |_| bail!("not run, because the step `{other}` failed"))
            }
            (None, Action::Shell(line)) => self.resume(step.name, |job| {
                job.is_background = step.is_background;
                job.run(line).map(drop)
            }),
            (None, Action::Function(function)) => self.resume(step.name, |job| {
                job.is_background = step.is_background;
                function(job)
            }),
            (None, Action::Parts(list, run)) => return self.run_parts(step.name, *list, *run),
        };
        Ok(vec![outcome?])
    }

    fn run_parts(&self, step: &str, list: ListParts, run: RunPart) -> Result<Vec<Outcome>> {
        let parts = match self.limited(&mut Job::new(self.root, step), list) {
            Ok(parts) if !parts.is_empty() => parts,
            Ok(_) => return Ok(vec![self.execute(step, |_| bail!("found nothing to run"))?]),
            Err(error) => return Ok(vec![self.execute(step, |_| Err(error))?]),
        };
        let names: Vec<String> = parts.iter().map(|part| format!("{step}/{part}")).collect();
        for wanted in self.names.iter().filter(|wanted| is_below(wanted, step)) {
            let exists = names.iter().any(|name| is_below(name, wanted));
            ensure!(exists, "unknown part {wanted}; expected one of {}", names.join(", "));
        }
        if let Some(record) = &self.record {
            record.set(step, Verdict::Pending, 0.0, None)?;
            record.set_parts(step, &names)?;
        }

        let mut outcomes = Vec::new();
        for (part, name) in parts.iter().zip(&names) {
            if self.names.is_empty() || self.names.iter().any(|wanted| is_below(name, wanted)) {
                outcomes.push(self.resume(name, |job| run(job, part))?);
            }
        }
        if let Some(record) = &self.record {
            record.sum_up(step, &names)?;
        }
        Ok(outcomes)
    }

    /// Runs a step or part, unless it has passed at this commit.
    fn resume(&self, name: &str, work: impl FnOnce(&mut Job<'a>) -> Result<()>) -> Result<Outcome> {
        if let Some(record) = &self.record
            && !self.again
        {
            let entry = record.get(name)?;
            if entry.verdict == Verdict::Passed {
                let line = headline(entry.verdict.label(), 0.0, 0.0, name);
                print(&format!("{line}: passed earlier at this commit, in {:.1} s", entry.seconds));
                return Ok(Outcome { name: name.to_owned(), ..Outcome::default() });
            }
        }
        self.execute(name, work)
    }

    /// Runs a step or part, and prints and records its result.
    fn execute(&self, name: &str, work: impl FnOnce(&mut Job<'a>) -> Result<()>) -> Result<Outcome> {
        let commit = self.record.as_ref().and_then(Record::commit);
        let record = |verdict, seconds| match &self.record {
            Some(record) => record.set(name, verdict, seconds, commit.as_deref()),
            None => Ok(()),
        };
        // An interrupted run may have replaced what an earlier one built, so the earlier result is withdrawn first.
        record(Verdict::Pending, 0.0)?;

        let start = Instant::now();
        let mut job = Job::new(self.root, name);
        let result = self.limited(&mut job, work);
        let seconds = start.elapsed().as_secs_f64();
        let cpu_seconds = job.cpu_seconds();
        let verdict = match (&result, job.skipped) {
            (Err(_), _) => Verdict::Failed,
            (Ok(()), Some(_)) => Verdict::Skipped,
            (Ok(()), None) => Verdict::Passed,
        };

        // A single write, so that the reports of concurrent lanes do not interleave.
        print(&(headline(verdict.label(), seconds, cpu_seconds, name) + &details(&job, &result)));
        record(verdict, seconds)?;
        Ok(Outcome {
            name: name.to_owned(),
            has_failed: result.is_err(),
            tests: Some(job.tests),
            test_programs: job.test_programs,
            cpu_seconds,
        })
    }

    fn limited<T>(&self, job: &mut Job<'a>, work: impl FnOnce(&mut Job<'a>) -> Result<T>) -> Result<T> {
        match self.limit {
            Some(limit) => job.within(limit, work),
            None => work(job),
        }
    }
}

fn headline(label: &str, seconds: f64, cpu_seconds: f64, name: &str) -> String {
    format!("{label:<8}{seconds:>7.1} s {cpu_seconds:>7.1} CPU s  {name}")
}

fn print_slowest(outcomes: &[Outcome]) {
    let mut programs = Vec::from_iter(outcomes.iter().flat_map(|step| &step.test_programs));
    programs.sort_by(|(one, _), (other, _)| other.total_cmp(one));
    if programs.len() > 1 {
        print("the slowest test programs:");
        for (seconds, name) in programs.iter().take(SLOWEST) {
            print(&format!("{seconds:>15.1} s  {name}"));
        }
    }
}

fn details(job: &Job<'_>, result: &Result<()>) -> String {
    let mut text = match (job.skipped, job.tests) {
        (Some(reason), _) => format!(": {reason}"),
        (None, (0, 0)) => String::new(),
        (None, (passed, failed)) => format!(": {passed} passed, {failed} failed"),
    };
    for note in &job.notes {
        text += &format!("\n    {note}");
    }
    if let Err(error) = result {
        for line in format!("{error:#}").lines() {
            text += &format!("\n    | {line}");
        }
    }
    text
}
