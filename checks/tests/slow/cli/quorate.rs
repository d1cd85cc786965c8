//! Runs the binary in a temporary folder.

use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::OnceLock;

/// Where traces are written.
const TRACES: &str = "target/quorate/traces";

/// The exit code and output of one run.
pub(crate) struct Ran {
    pub(crate) code: i32,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl Ran {
    fn of(output: Output) -> Ran {
        Ran {
            code: output.status.code().unwrap_or(-1),
            stdout: String::from_utf8(output.stdout).unwrap(),
            stderr: String::from_utf8(output.stderr).unwrap(),
        }
    }

    /// Asserts the exit code; the message shows everything that was printed.
    #[track_caller]
    pub(crate) fn exits(self, code: i32) -> Ran {
        assert_eq!(self.code, code, "stdout:\n{}\nstderr:\n{}", self.stdout, self.stderr);
        self
    }
}

/// A temporary folder in which the binary runs.
pub(crate) struct Folder(tempfile::TempDir);

impl Folder {
    pub(crate) fn new() -> Folder {
        Folder(tempfile::tempdir().unwrap())
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    pub(crate) fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_quorate-under-test"));
        command.args(arguments).current_dir(self.0.path()).env_remove("NO_COLOR");
        command
    }

    pub(crate) fn run(&self, arguments: &[&str]) -> Ran {
        Ran::of(self.command(arguments).output().unwrap())
    }

    /// The folder and the output of the calibration checks, which run once for all tests, on two threads. Their results
    /// are in `results.jsonl`.
    pub(crate) fn calibrated() -> &'static (Folder, Ran) {
        static MADE: OnceLock<(Folder, Ran)> = OnceLock::new();
        MADE.get_or_init(|| {
            // A static is never dropped, so its folder is never deleted. Keep it under `target`.
            let folder = Folder(tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap());
            let ran =
                folder.run(&["check", "calibration", "--threads", "2", "--json", "results.jsonl"]).exits(0);
            (folder, ran)
        })
    }

    /// A folder with a copy of the traces of the calibration checks.
    pub(crate) fn with_traces() -> Folder {
        let (made, _) = Folder::calibrated();
        let folder = Folder::new();
        std::fs::create_dir_all(folder.path(TRACES)).unwrap();
        for file in std::fs::read_dir(made.path(TRACES)).unwrap() {
            let file = file.unwrap();
            std::fs::copy(file.path(), folder.path(TRACES).join(file.file_name())).unwrap();
        }
        folder
    }

    /// The trace of the defect planted in two-phase commit, with 15 steps.
    pub(crate) fn planted(&self) -> PathBuf {
        self.path("target/quorate/traces/calibration-two-phase-commit-planted-2PC-1.itf.json")
    }
}

/// A path as an argument.
pub(crate) fn text(path: &Path) -> &str {
    path.to_str().unwrap()
}
