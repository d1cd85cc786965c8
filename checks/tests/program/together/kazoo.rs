//! Kazoo, the Python client of ZooKeeper, against our server: its recipes work, and it shares a lock with our
//! client.

mod server;
mod translate;

use quorate_core::lock::client::{Notice, Request};
use server::TestServer;
use std::{
    io::{BufRead, BufReader, Lines, Write},
    process::{Child, ChildStdout, Command, Stdio},
    time::Duration,
};

const RECIPES: [&str; 12] = [
    "lock",
    "read_write_lock",
    "semaphore",
    "election",
    "barrier",
    "double_barrier",
    "queue",
    "locking_queue",
    "counter",
    "party",
    "watches",
    "transaction",
];

/// The Python process that runs Kazoo's clients. It exits by itself after a minute.
struct Python {
    process: Child,
    lines: Lines<BufReader<ChildStdout>>,
}

impl Python {
    /// Starts the process. Prints the reason and returns `None` if Kazoo is not installed.
    ///
    /// # Panics
    /// If Kazoo is missing and `QUORATE_REQUIRE_ALL` is set.
    fn start(server: &TestServer, part: &str) -> Option<Python> {
        let has_kazoo = |python: &&str| {
            let import = Command::new(python).args(["-c", "import kazoo"]).stderr(Stdio::null()).status();
            import.is_ok_and(|status| status.success())
        };
        let Some(python) = ["python3", "/usr/bin/python3"].into_iter().find(has_kazoo) else {
            quorate_skip::skip("python3-kazoo");
            return None;
        };
        let mut process = Command::new(python)
            .args(["-c", include_str!("kazoo/recipes.py"), &server.address(), part])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("expected Python to start");
        let stdout = process.stdout.take().expect("expected stdout to be piped");
        Some(Python { process, lines: BufReader::new(stdout).lines() })
    }

    /// Waits for the next line of output, and asserts that it is `line`.
    fn expect_line(&mut self, line: &str) {
        let found = self.lines.next().map(|line| line.expect("expected the output to be UTF-8"));
        assert_eq!(found.as_deref(), Some(line), "unexpected output from Python; see its error above");
    }

    fn go_on(&mut self) {
        let stdin = self.process.stdin.as_mut().expect("expected stdin to be piped");
        stdin.write_all(b"\n").expect("expected Python to read its input");
    }

    fn ends(mut self) {
        assert!(self.process.wait().expect("expected the process to exit").success());
    }
}

/// Waits for the next notice of our client.
fn next(server: &TestServer) -> Notice {
    server
        .notices
        .recv_timeout(Duration::from_secs(30))
        .expect("expected our client to publish a notice within 30 s")
}

#[test]
fn every_recipe_of_kazoo_works() {
    let server = TestServer::open("/ours");
    let Some(mut python) = Python::start(&server, "recipes") else { return };
    RECIPES.iter().for_each(|recipe| python.expect_line(&format!("works: {recipe}")));
    python.ends();
}

#[test]
fn kazoo_and_our_client_hold_one_lock_in_turn() {
    let server = TestServer::open("/ours");
    let Some(mut python) = Python::start(&server, "ours") else { return };
    python.expect_line("ready");
    server.request(Request::Acquire);
    assert_eq!(next(&server), Notice::Connected);
    let Notice::Holds(first) = next(&server) else { panic!("expected to acquire the free lock") };
    python.go_on();
    python.expect_line("waits");
    server.request(Request::Release);
    assert_eq!(next(&server), Notice::Free);
    server.request(Request::Acquire);
    python.go_on();
    python.expect_line("holds");
    let Notice::Holds(second) = next(&server) else {
        panic!("expected to acquire the lock after Kazoo released it")
    };
    assert!(second > first, "a later holder has a greater token: {first:?}, {second:?}");
    python.ends();
}
