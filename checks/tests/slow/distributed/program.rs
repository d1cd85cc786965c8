//! Starts the fixture as a coordinator or as a worker.

use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

pub(crate) const FIXTURE: &str = env!("CARGO_BIN_EXE_distributed-fixture");

/// The results of one `check`.
pub(crate) struct Checked {
    pub(crate) code: Option<i32>,
    pub(crate) text: String,
    /// The JSON lines, without times.
    pub(crate) results: Vec<Value>,
    /// The most CPU time that a check reported.
    pub(crate) cpu_seconds: f64,
    /// The states of each trace, by file name.
    pub(crate) traces: BTreeMap<String, Value>,
}

pub(crate) fn check(arguments: &str) -> Checked {
    check_with_file(arguments, "")
}

pub(crate) fn check_on(hosts: &str, arguments: &str) -> Checked {
    check_with_file(&format!("{arguments} --hosts hosts"), hosts)
}

/// Local workers share the coordinator's standard error, so this returns only after they have exited too.
fn check_with_file(arguments: &str, hosts: &str) -> Checked {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("hosts"), hosts).unwrap();
    let arguments = format!("check -v --threads 1 --json results --traces traces {arguments}");
    let output = Command::new(FIXTURE)
        .args(arguments.split(' '))
        .env("RUST_BACKTRACE", "0")
        .current_dir(&folder)
        .output()
        .unwrap();
    let parse = |text: &str| serde_json::from_str::<Value>(text).unwrap();
    let mut results: Vec<_> =
        fs::read_to_string(folder.path().join("results")).unwrap_or_default().lines().map(parse).collect();
    let cpu_seconds =
        results.iter_mut().filter_map(|result| result["cpu_seconds"].take().as_f64()).fold(0.0, f64::max);
    let states = |file: &str| {
        (file.to_owned(), parse(&fs::read_to_string(folder.path().join(file)).unwrap())["states"].take())
    };
    let traces = results.iter().filter_map(|result| result["trace"].as_str()).map(states).collect();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    Checked { code: output.status.code(), text, results, cpu_seconds, traces }
}

impl Checked {
    #[track_caller]
    pub(crate) fn assert(&self, code: i32, words: &str) {
        assert!(
            self.code == Some(code) && self.text.contains(words),
            "exit code {:?}:\n{}",
            self.code,
            self.text
        );
    }

    #[track_caller]
    pub(crate) fn assert_equals(&self, alone: &Checked) {
        assert!(!alone.results.is_empty(), "{}", alone.text);
        for (own, other) in self.results.iter().zip(&alone.results) {
            assert!(own == other, "expected {other}\nfound    {own}");
        }
        assert_eq!((self.code, self.results.len()), (alone.code, alone.results.len()), "{}", self.text);
        for (file, states) in &alone.traces {
            assert!(states.is_array() && *states == self.traces[file], "{file} holds another run");
        }
    }

    /// For each check that was split, the states of each process.
    pub(crate) fn shares(&self) -> Vec<Vec<u64>> {
        let lines = self.text.lines().filter_map(|line| line.split_once(" processes: ")?.1.split(',').next());
        lines.map(|line| line.split(' ').filter_map(|word| word.parse().ok()).collect()).collect()
    }
}

pub(crate) struct Worker {
    child: Child,
    pub(crate) address: String,
}

impl Worker {
    pub(crate) fn start() -> Worker {
        Worker::of(&mut Command::new(FIXTURE), &["--listen", "127.0.0.1:0"])
    }

    /// The address is empty if the worker fails to start.
    pub(crate) fn of(program: &mut Command, flags: &[&str]) -> Worker {
        let mut child =
            program.arg("worker").args(flags).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let mut line = String::new();
        BufReader::new(child.stdout.as_mut().unwrap()).read_line(&mut line).unwrap();
        Worker { child, address: line.trim().trim_start_matches("worker listening on ").to_owned() }
    }

    /// Waits for a line on standard error.
    pub(crate) fn complaint(&mut self) -> String {
        BufReader::new(self.child.stderr.as_mut().unwrap()).lines().next().unwrap().unwrap()
    }

    /// Waits for the end of standard output, and returns what follows the address.
    pub(crate) fn log(&mut self) -> String {
        std::io::read_to_string(self.child.stdout.as_mut().unwrap()).unwrap()
    }

    pub(crate) fn exit_code(&mut self) -> Option<i32> {
        self.child.wait().unwrap().code()
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        drop(self.child.kill());
        drop(self.child.wait());
    }
}
