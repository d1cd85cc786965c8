//! One command of the gate, and its result line.

use super::output;
use std::{
    env, fs, io,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    time::Instant,
};

/// Prints one line. A closed pipe is ignored: the exit code still gives the result.
pub fn say(line: &str) {
    use io::Write;
    drop(writeln!(io::stdout(), "{line}"));
}

/// The most lines shown of a failure.
pub(super) const SHOWN: usize = 60;

/// A command, given as one line of words separated by spaces.
pub(super) struct Step {
    pub name: &'static str,
    line: String,
    folder: &'static str,
    environment: Vec<(&'static str, &'static str)>,
    most_lines: usize,
}

impl Step {
    pub(super) fn new(name: &'static str, line: &str) -> Step {
        Step { name, line: line.into(), folder: "", environment: Vec::new(), most_lines: usize::MAX }
    }

    /// Runs the command in this folder, relative to the root.
    pub(super) fn folder(mut self, folder: &'static str) -> Step {
        self.folder = folder;
        self
    }

    pub(super) fn env(mut self, name: &'static str, value: &'static str) -> Step {
        self.environment.push((name, value));
        self
    }

    /// Fails the step if the command succeeds and prints more lines than this.
    pub(super) fn most_lines(mut self, lines: usize) -> Step {
        self.most_lines = lines;
        self
    }

    /// The command line that reproduces the step, from the root.
    fn reproduce(&self) -> String {
        let variables: String =
            self.environment.iter().map(|(name, value)| format!("{name}='{value}' ")).collect();
        match self.folder {
            "" => format!("{variables}{}", self.line),
            folder => format!("(cd {folder} && {variables}{})", self.line),
        }
    }
}

/// The result of a step.
#[derive(Default)]
pub(super) struct Done {
    pub name: &'static str,
    pub ok: bool,
    pub seconds: f64,
    /// The reason why it was skipped, if it was.
    pub skipped: Option<String>,
    pub passed: u64,
    pub failed: u64,
    /// A limit of the result, for the end of its line.
    pub remark: String,
    /// The output to show if it failed.
    pub complaints: Vec<String>,
    /// Commands that reproduce the failure.
    pub reproduce: Vec<String>,
}

impl Done {
    pub(super) fn new(name: &'static str) -> Done {
        Done { name, ..Done::default() }
    }
}

/// Runs steps, prints a line for each, and counts tests.
pub(super) struct Gate<'a> {
    pub root: &'a Path,
    /// The selected steps; all if empty.
    only: &'a [String],
    passed: u64,
    failed: u64,
    broken: Vec<&'static str>,
}

impl<'a> Gate<'a> {
    pub(super) fn new(root: &'a Path, only: &'a [String]) -> Gate<'a> {
        Gate { root, only, passed: 0, failed: 0, broken: Vec::new() }
    }

    /// Whether this step is selected.
    pub(super) fn wants(&self, name: &str) -> bool {
        self.only.is_empty() || self.only.iter().any(|wanted| wanted == name)
    }

    /// Runs a command that the step needs, if the step is selected, and prints a line only if it fails. Returns whether
    /// the step can run.
    pub(super) fn prepare(&mut self, step: &Step) -> bool {
        let is_ready = !self.wants(step.name) || self.execute(step).is_ok_and(|(ok, _)| ok);
        is_ready || self.run(step)
    }

    /// Runs the step, if it is selected, and prints its result. Returns whether it passed.
    pub(super) fn run(&mut self, step: &Step) -> bool {
        !self.wants(step.name) || self.record(self.result(step))
    }

    /// Runs the step, and prints nothing.
    pub(super) fn result(&self, step: &Step) -> Done {
        let clock = Instant::now();
        let mut done = Done::new(step.name);
        done.reproduce = vec![step.reproduce()];
        match self.execute(step) {
            Ok((true, text)) if text.lines().count() > step.most_lines => {
                let (lines, most) = (text.lines().count(), step.most_lines);
                done.complaints.push(format!("it prints {lines} lines, and only {most} fit on a screen"));
            }
            Ok((ok, text)) => {
                done.ok = ok;
                (done.passed, done.failed) = output::count_tests(&text);
                if !ok {
                    done.complaints = output::complaints(&text, SHOWN);
                    done.complaints.push(format!("(all of it: {})", log_path(step.name)));
                    let narrower = output::narrower(&text);
                    done.reproduce = if narrower.is_empty() { done.reproduce } else { narrower };
                }
            }
            Err(error) => done.complaints.push(error.to_string()),
        }
        done.seconds = clock.elapsed().as_secs_f64();
        done
    }

    fn execute(&self, step: &Step) -> io::Result<(bool, String)> {
        let log = self.root.join(log_path(step.name));
        fs::create_dir_all(log.parent().expect("the log lies in a folder"))?;
        let file = fs::File::create(&log)?;
        let mut words = step.line.split(' ');
        let program = words.next().unwrap_or_default();
        let status = Command::new(program)
            .args(words)
            .current_dir(self.root.join(step.folder))
            .envs(step.environment.iter().copied())
            .env("CARGO_TERM_COLOR", "never")
            .env("CARGO_TERM_PROGRESS_WHEN", "never")
            .env("NO_COLOR", "1")
            .stdin(Stdio::null())
            .stdout(file.try_clone()?)
            .stderr(file)
            .status()
            .map_err(|error| io::Error::new(error.kind(), format!("{program}: {error}")))?;
        let bytes = fs::read(&log)?;
        // Files are named relative to the root, so that the output does not depend on its location.
        let text = String::from_utf8_lossy(&bytes).replace(&format!("{}/", self.root.display()), "");
        Ok((status.success(), text))
    }

    /// Prints the result of a step that ran elsewhere. Returns whether it passed or was skipped.
    pub(super) fn record(&mut self, done: Done) -> bool {
        let verdict = match (&done.skipped, done.ok) {
            (Some(_), _) => "skipped",
            (None, true) => "ok",
            (None, false) => "FAILED",
        };
        let mut line = format!("{verdict:<8}{:>7.1} s  {}", done.seconds, done.name);
        if done.passed + done.failed > 0 {
            line += &format!(": {} passed, {} failed", done.passed, done.failed);
        }
        if !done.remark.is_empty() {
            line += &format!("; {}", done.remark);
        }
        line += &done.skipped.as_ref().map_or_else(String::new, |why| format!(": {why}"));
        say(&line);
        self.passed += done.passed;
        self.failed += done.failed;
        if done.skipped.is_some() || done.ok {
            return true;
        }
        for complaint in done.complaints.iter() {
            say(&format!("    | {complaint}"));
        }
        for line in &done.reproduce {
            say(&format!("    reproduce: {line}"));
        }
        self.broken.push(done.name);
        false
    }

    /// Skips a step, or fails it if missing tools are an error.
    pub(super) fn lacking(&mut self, name: &'static str, why: &str) {
        if !self.wants(name) {
            return;
        }
        let mut done = Done::new(name);
        if env::var(super::REQUIRE_ALL).is_ok_and(|value| value == "1") {
            done.complaints.push(format!("{why}, and {} is set", super::REQUIRE_ALL));
        } else {
            done.skipped = Some(why.to_string());
        }
        self.record(done);
    }

    /// Prints the closing lines. Returns whether all steps passed and at least one test ran.
    pub(super) fn finish(self) -> bool {
        let none_ran = self.only.is_empty() && self.passed + self.failed == 0;
        if none_ran {
            say("FAILED: no test ran");
        }
        let counts = format!("{} passed, {} failed", self.passed, self.failed);
        let ok = self.finish_without_tests() && !none_ran;
        say(&counts);
        ok
    }

    /// Prints the closing line of a gate that runs no tests.
    pub(super) fn finish_without_tests(self) -> bool {
        if !self.broken.is_empty() {
            say(&format!("FAILED: {}", self.broken.join(", ")));
        }
        self.broken.is_empty()
    }
}

/// The log of a step, below the root.
pub(super) fn log_path(name: &str) -> String {
    let path: PathBuf = ["target", "quorate", "gate", &format!("{name}.log")].iter().collect();
    path.to_string_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use super::{Done, Gate, Step};

    #[test]
    fn a_step_that_passes_is_counted_and_one_that_fails_breaks_the_gate() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let mut gate = Gate::new(folder.path(), &[]);
        assert!(gate.run(&Step::new("good", "cargo --version")));
        let mut tests = Done::new("tests");
        (tests.ok, tests.passed) = (true, 3);
        assert!(gate.record(tests));
        assert!(!gate.run(&Step::new("bad", "cargo no-such-command")));
        assert!(!gate.run(&Step::new("absent", "no-such-program-here")));
        assert_eq!((gate.passed, gate.failed), (3, 0));
        assert_eq!(gate.broken, ["bad", "absent"]);
        assert!(!gate.finish());
        let log = folder.path().join("target/quorate/gate/bad.log");
        assert!(std::fs::read_to_string(log).expect("the log is kept").contains("no-such-command"));
    }

    #[test]
    fn a_step_that_prints_too_much_fails() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let mut gate = Gate::new(folder.path(), &[]);
        assert!(gate.run(&Step::new("short", "cargo --version").most_lines(1)));
        assert!(!gate.run(&Step::new("long", "cargo --help").most_lines(1)));
    }

    #[test]
    fn a_step_that_is_not_selected_does_not_run() {
        let only = ["good".to_string()];
        let mut gate = Gate::new(std::path::Path::new("."), &only);
        assert!(gate.run(&Step::new("bad", "no-such-program-here")));
        assert!(gate.broken.is_empty());
    }

    #[test]
    fn a_gate_in_which_no_test_ran_fails() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let mut gate = Gate::new(folder.path(), &[]);
        assert!(gate.run(&Step::new("good", "cargo --version")));
        assert!(!gate.finish());
    }

    #[test]
    fn the_line_that_reproduces_a_step_says_where_and_with_what() {
        let step = Step::new("x", "npm test").folder("page").env("A", "b c");
        assert_eq!(step.reproduce(), "(cd page && A='b c' npm test)");
    }
}
