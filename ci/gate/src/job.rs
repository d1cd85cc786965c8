//! Runs the shell commands of one step, keeps their log, and reports a failure with the command that reproduces it.

mod cpu;
mod limit;
mod output;
mod server;

pub(crate) use server::Protocol;

use anyhow::{Context, Result, bail};
use limit::Limit;
use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

/// Prints a line. A closed pipe is ignored, because the exit code still gives the result.
pub(crate) fn print(line: &str) {
    // In tests use `println!`, because the test runner does not capture direct writes to stdout.
    if cfg!(test) { println!("{line}") } else { drop(writeln!(std::io::stdout(), "{line}")) }
}

/// A command without the variables in which `cargo run` describes this package. The build script of `ring` depends on
/// them, so a cargo that inherited them would rebuild the server and its tests, and so would the user's next build.
pub(crate) fn plain_command(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    for (name, _) in std::env::vars_os() {
        let text = name.to_string_lossy();
        if text.starts_with("CARGO_PKG_") || text.starts_with("CARGO_MANIFEST_") {
            command.env_remove(name);
        }
    }
    command
}

/// Fails with one line for each problem, if there is any.
pub(crate) fn fail_on(problems: &[String]) -> Result<()> {
    if problems.is_empty() { Ok(()) } else { bail!("{}", problems.join("\n")) }
}

/// Quotes a path for use as one word of a shell command.
pub(crate) fn quote(path: impl AsRef<Path>) -> Result<String> {
    Ok(shlex::try_quote(&path.as_ref().to_string_lossy())?.into_owned())
}

/// The state of a running step.
pub(crate) struct Job<'a> {
    pub root: &'a Path,
    /// The numbers of tests that passed and that failed in this step's commands.
    pub tests: (u64, u64),
    /// The seconds that each test program has run, with its name.
    pub test_programs: Vec<(f64, String)>,
    /// Whether the commands run at a low priority.
    pub is_background: bool,
    /// Lines to print below the result of the step.
    pub notes: Vec<String>,
    /// The name of the missing tool, if the step was skipped for lack of one.
    pub skipped: Option<&'static str>,
    /// A directory in which commands are looked up before `PATH`.
    pub programs: Option<PathBuf>,
    log: String,
    /// The file that collects the CPU time of the commands.
    cpu_times: PathBuf,
    /// The CPU time of this thread when the job began.
    thread_seconds: f64,
    limit: Option<Arc<Limit>>,
}

/// A running command. Dropping it kills the process.
struct Process {
    child: Child,
    /// The offset in the job's log at which this process's output begins.
    offset: usize,
}

impl Drop for Process {
    fn drop(&mut self) {
        drop(self.child.kill());
        drop(self.child.wait());
    }
}

impl<'a> Job<'a> {
    /// A job with an empty log.
    pub(crate) fn new(root: &'a Path, name: &str) -> Job<'a> {
        let log = format!("target/quorate/gate/{name}.log");
        let cpu_times = root.join(format!("target/quorate/gate/{name}.cpu"));
        drop(fs::remove_file(root.join(&log)));
        drop(fs::remove_file(&cpu_times));
        Job {
            root,
            tests: (0, 0),
            test_programs: Vec::new(),
            is_background: false,
            notes: Vec::new(),
            skipped: None,
            programs: None,
            log,
            cpu_times,
            thread_seconds: cpu::thread_seconds(),
            limit: None,
        }
    }

    /// The CPU time of the finished commands, and of this thread since the job began.
    pub(crate) fn cpu_seconds(&self) -> f64 {
        cpu::recorded_seconds(&self.cpu_times) + cpu::thread_seconds() - self.thread_seconds
    }

    /// Runs `work`. If it takes longer than `duration`, its processes are killed and it fails.
    pub(crate) fn within<T>(
        &mut self,
        duration: Duration,
        work: impl FnOnce(&mut Self) -> Result<T>,
    ) -> Result<T> {
        let limit = Arc::new(Limit::start(duration)?);
        self.limit = Some(Arc::clone(&limit));
        let result = work(self);
        self.limit = None;
        limit.check().with_context(|| format!("stopped (output in {})", self.log))?;
        result
    }

    /// A command under this job's time limit and priority, whose CPU time is counted.
    pub(crate) fn command(&self, program: impl AsRef<OsStr>) -> Result<Command> {
        self.cpu_times.parent().map_or(Ok(()), fs::create_dir_all)?;
        let mut command = self.direct_command("bash")?;
        command.args(["-c", cpu::MEASURE, "bash"]).arg(&self.cpu_times);
        if self.is_background {
            command.args(["nice", "-n", "10"]);
        }
        command.arg(program);
        Ok(command)
    }

    /// A command under this job's time limit. No shell stands between the gate and its process, so it can be killed.
    fn direct_command(&self, program: &str) -> Result<Command> {
        let mut command = plain_command(program);
        if let Some(limit) = &self.limit {
            limit.apply(&mut command)?;
        }
        Ok(command)
    }

    /// Runs a line of bash in the root directory, and returns its output. It must succeed.
    pub(crate) fn run(&mut self, line: &str) -> Result<String> {
        self.run_expecting(line, 0)
    }

    /// Like [`Job::run`], for a command that must exit with `code`.
    pub(crate) fn run_expecting(&mut self, line: &str, code: i32) -> Result<String> {
        let mut process = self.spawn(self.command("bash")?, line)?;
        let status = process.child.wait()?;
        let text = self.output(&process)?;
        let (passed, failed) = output::count_tests(&text);
        self.tests = (self.tests.0 + passed, self.tests.1 + failed);
        self.test_programs.extend(output::test_programs(&text));
        self.notes.extend(output::skips(&text));
        if status.code() != Some(code) {
            return Err(self.failure(&format!("expected exit status {code}, got {status}"), line, &text));
        }
        Ok(text)
    }

    fn spawn(&self, mut command: Command, line: &str) -> Result<Process> {
        let path = self.root.join(&self.log);
        path.parent().map_or(Ok(()), fs::create_dir_all)?;
        let mut log = File::options().create(true).append(true).open(path)?;
        writeln!(log, "$ {line}")?;
        let offset = usize::try_from(log.metadata()?.len())?;
        command.args(["-e", "-o", "pipefail", "-c", line]).current_dir(self.root);
        // None of these variables makes cargo rebuild anything, so all steps share one build.
        command.envs([
            ("CARGO_TERM_COLOR", "never"),
            ("CARGO_TERM_PROGRESS_WHEN", "never"),
            ("NO_COLOR", "1"),
        ]);
        if let Some(programs) = &self.programs {
            let path = std::env::var_os("PATH").unwrap_or_default();
            let directories = [programs.clone()].into_iter().chain(std::env::split_paths(&path));
            command.env("PATH", std::env::join_paths(directories)?);
        }
        command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log);
        Ok(Process { child: command.spawn().context("cannot run bash")?, offset })
    }

    /// The output of a process so far.
    fn output(&self, process: &Process) -> Result<String> {
        let log = fs::read(self.root.join(&self.log))?;
        Ok(String::from_utf8_lossy(log.get(process.offset..).unwrap_or_default()).into_owned())
    }

    fn failure(&self, problem: &str, line: &str, text: &str) -> anyhow::Error {
        let excerpt = output::excerpt(text, 60).join("\n");
        anyhow::anyhow!("{problem}\n{excerpt}\nfull output: {}\nreproduce: {line}", self.log)
    }
}

#[cfg(all(test, unix))]
mod tests {
    use super::Job;
    use crate::fixture::{Fixture, assert_fails};
    use std::process::{Command, Stdio};
    use std::time::Duration;

    #[test]
    fn skipped_tests_are_noted() {
        let fixture = Fixture::new();
        let mut job = Job::new(&fixture.root, "step");
        job.run("echo 'test page ... SKIPPED page: chromium is missing' >&2; echo ok").unwrap();
        assert_eq!(job.notes, ["SKIPPED page: chromium is missing"]);
    }

    #[test]
    fn a_command_does_not_inherit_the_variables_that_describe_the_gates_package() {
        let fixture = Fixture::new();
        let output =
            Job::new(&fixture.root, "step").run("echo ${!CARGO_PKG_*} ${!CARGO_MANIFEST_*}").unwrap();
        assert_eq!(output, "\n");
    }

    #[test]
    fn cpu_time_counts_for_the_job_that_has_spent_it() {
        let fixture = Fixture::new();
        let mut busy = Job::new(&fixture.root, "busy");
        let idle = Job::new(&fixture.root, "idle");

        // The loop reads its own CPU time. `ulimit -t` counts sampled ticks, and strikes early on a busy machine.
        let spin = "for i in {1..10000}; do :; done";
        busy.run(&format!("until times > spent && ! grep -q '^0m0' <(head -1 spent); do {spin}; done"))
            .unwrap();

        assert!((1.0..3.0).contains(&busy.cpu_seconds()), "{}", busy.cpu_seconds());
        assert!(idle.cpu_seconds() < 0.5, "{}", idle.cpu_seconds());
    }

    #[test]
    fn a_failure_names_the_status_the_output_and_the_command() {
        let fixture = Fixture::new();
        let mut job = Job::new(&fixture.root, "step");
        assert_eq!(job.run("echo first").unwrap(), "first\n");
        assert_fails(
            job.run("echo second; exit 3"),
            "got exit status: 3\nsecond\nfull output: target/quorate/gate/step.log\nreproduce: echo second; exit 3",
        );
        assert_fails(job.run("false | cat"), "got exit status: 1");
        assert_fails(job.run("false; true"), "got exit status: 1");
        assert_fails(job.run_expecting("true", 1), "expected exit status 1");
    }

    #[test]
    fn the_time_limit_ends_the_processes_of_its_own_job_only() {
        let fixture = Fixture::new();
        let mut bystander = Command::new("cat").stdin(Stdio::piped()).spawn().unwrap();
        let mut job = Job::new(&fixture.root, "step");
        let result = job.within(Duration::from_secs(2), |job| {
            // `output` returns only when the subshell has closed its standard output too.
            let output = job.command("bash")?.args(["-c", "(sleep 60; echo survived) & wait"]).output()?;
            assert_eq!(output.stdout, b"");
            assert_fails(job.run("true"), "timed out");
            Ok(())
        });
        assert_fails(result, "timed out after 2 s");
        assert!(bystander.wait().unwrap().success());
    }

    #[test]
    fn a_background_process_ends_with_its_step() {
        let fixture = Fixture::new();
        let mut job = Job::new(&fixture.root, "step");
        let started =
            job.within(Duration::from_secs(600), |job| Ok(job.command("sleep")?.arg("60").spawn()?));
        assert!(!started.unwrap().wait().unwrap().success());
    }
}
