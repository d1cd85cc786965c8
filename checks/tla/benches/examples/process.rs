//! Runs a process, and measures it.

use serde::{Deserialize, Serialize};
use std::io::{Read, Seek};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use wait4::Wait4;

/// The last line that a child prints.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Outcome {
    /// With the number of states or steps.
    Passed(u64),
    Violated,
    Cut,
    /// The search has ended, but has left a property open, for this reason.
    Undecided(String),
    NoBehaviour,
    Error(String),
}

pub(crate) struct Finished {
    pub output: String,
    pub cpu_seconds: f64,
    seconds: f64,
    peak_bytes: u64,
    is_killed: bool,
}

/// Kills the process after this wall-clock time.
pub(crate) fn run(mut command: Command, limit_seconds: f64) -> Finished {
    let mut file = tempfile::tempfile().unwrap();
    let start = Instant::now();
    let mut child = command.stdout(file.try_clone().unwrap()).stderr(Stdio::null()).spawn().unwrap();

    let mut is_killed = false;
    let usage = loop {
        if let Some(ended) = child.try_wait4().unwrap() {
            break ended.rusage;
        }
        if start.elapsed().as_secs_f64() > limit_seconds {
            child.kill().unwrap();
            is_killed = true;
        }
        std::thread::sleep(Duration::from_millis(10));
    };

    let mut output = String::new();
    file.rewind().and_then(|()| file.read_to_string(&mut output)).unwrap();
    let cpu_seconds = (usage.utime + usage.stime).as_secs_f64();
    Finished {
        output,
        cpu_seconds,
        seconds: start.elapsed().as_secs_f64(),
        peak_bytes: usage.maxrss,
        is_killed,
    }
}

impl Finished {
    pub(crate) fn usage(&self) -> String {
        format!("{:.2} CPU s, {:.2} s, {} MB", self.cpu_seconds, self.seconds, self.peak_bytes / 1_000_000)
    }
}

impl Outcome {
    pub(crate) fn of(child: &Finished) -> Outcome {
        match serde_json::from_str(child.output.lines().last().unwrap_or_default()) {
            Ok(outcome) => outcome,
            Err(_) if child.is_killed => Outcome::Cut,
            Err(_) => Outcome::Error("the process has crashed".to_owned()),
        }
    }
}
