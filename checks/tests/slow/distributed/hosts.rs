//! Workers that the user starts, the handshake, and invalid usage.

use crate::program::{FIXTURE, Worker, check, check_on};
use std::io::Write;
use std::net::{TcpListener, TcpStream};
use std::process::Command;

const PLANTED: &str = "models --scope planted";

#[test]
fn the_workers_of_a_hosts_file_give_the_results_of_one_process_and_exit() {
    let mut workers = [Worker::start(), Worker::start()];
    let named = workers[1].address.replace("127.0.0.1", "localhost");
    let split =
        check_on(&format!("# two workers\n{}\n\n  {named}  # by name\r\n", workers[0].address), PLANTED);
    split.assert(0, "3 processes");
    split.assert_equals(&check(PLANTED));
    assert_eq!(workers.each_mut().map(Worker::exit_code), [Some(0); 2]);
    let log = workers[1].log();
    assert!(
        log.starts_with("joined as process 2 of 3\nchecking models-") && log.ends_with("finished\n"),
        "{log}"
    );
}

#[test]
#[cfg(target_os = "linux")]
fn different_builds_refuse_each_other_and_a_copy_is_accepted() {
    let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    // A shell writes the files: a concurrent test could inherit an open file of this process, and keep it from running.
    let script = r#"cp "$0" same && cp "$0" other && echo >> other"#;
    assert!(
        Command::new("sh").args(["-c", script, FIXTURE]).current_dir(&folder).status().unwrap().success()
    );
    let start = |name| Worker::of(&mut Command::new(folder.path().join(name)), &["--listen", "127.0.0.1:0"]);
    let [same, mut other] = ["same", "other"].map(start);
    let refused = check_on(&format!("{}\n{}", same.address, other.address), PLANTED);
    refused.assert(2, &format!("process 2 ({}): it runs a different build", other.address));
    assert!(other.complaint().contains("it runs a different build"));
    check_on(&same.address, PLANTED).assert(0, "2 processes");
}

#[test]
fn a_worker_with_other_checks_is_refused() {
    let worker = Worker::of(Command::new(FIXTURE).env("FIXTURE_EXTRA", "1"), &["--listen", "127.0.0.1:0"]);
    check_on(&worker.address, PLANTED).assert(2, "has registered different checks");
}

#[test]
fn a_worker_listens_on_loopback_unless_told_otherwise() {
    let mut worker = Worker::of(&mut Command::new(FIXTURE), &[]);
    // If the port is taken, the error names the address.
    let address = if worker.address.is_empty() { worker.complaint() } else { worker.address.clone() };
    assert!(address.contains("127.0.0.1:7800"), "{address}");
    if cfg!(target_os = "linux") {
        let worker = Worker::of(&mut Command::new(FIXTURE), &["--listen", "127.0.0.2:0"]);
        assert!(worker.address.starts_with("127.0.0.2:"), "{}", worker.address);
        check_on(&worker.address, PLANTED).assert(0, "2 processes");
    }
}

#[test]
fn a_worker_keeps_waiting_after_a_caller_with_another_protocol() {
    let mut worker = Worker::start();
    let mut browser = TcpStream::connect(&worker.address).unwrap();
    browser.write_all(b"GET / HTTP/1.1\r\n\r\n").unwrap();
    assert!(worker.complaint().contains("it is not a Quorate process"));
    check_on(&worker.address, PLANTED).assert(0, "2 processes");
}

#[test]
fn an_address_that_does_not_answer_is_named() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    check_on(&address, "models --peer-timeout 1")
        .assert(2, &format!("process 1 ({address}): it did not answer"));
    let mut worker = Worker::of(&mut Command::new(FIXTURE), &["--listen", &address]);
    assert!(worker.complaint().contains(&format!("cannot listen on {address}")));
    assert_eq!(worker.exit_code(), Some(2));
}

#[test]
fn the_coordinator_says_that_it_waits_for_a_worker_that_is_not_started() {
    // The port of a connected socket is taken, but nothing listens on it.
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let socket = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
    let address = socket.local_addr().unwrap().to_string();
    let checked = check_on(&address, "models --peer-timeout 4");
    checked.assert(2, &format!(" s for a worker at {address}"));
    checked.assert(2, &format!("process 1 ({address}): nothing listens there"));
}

#[test]
#[cfg(target_os = "linux")]
fn a_coordinator_that_connects_to_itself_keeps_waiting_and_leaves_the_port_to_the_worker() {
    let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let library = folder.path().join("self_connect.so");
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/distributed/self_connect.c");
    assert!(
        Command::new("cc").args(["-shared", "-fPIC", source, "-o"]).arg(&library).status().unwrap().success()
    );

    // No other process uses this loopback address.
    let [_, high, middle, low] = std::process::id().to_be_bytes();
    let address = format!("127.{}.{middle}.{low}:17800", high + 1);
    std::fs::write(folder.path().join("hosts"), &address).unwrap();

    let output = Command::new(FIXTURE)
        .args(["check", "models", "--hosts", "hosts", "--peer-timeout", "1"])
        .env("LD_PRELOAD", &library)
        .current_dir(&folder)
        .output()
        .unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(errors.contains("connecting to itself") && errors.contains("nothing listens there"), "{errors}");

    let _worker = Worker::of(&mut Command::new(FIXTURE), &["--listen", &address]);
    check_on(&address, PLANTED).assert(0, "2 processes");
}

#[test]
fn invalid_usage_is_rejected_with_the_cause() {
    let worker = Worker::start();
    check_on(&format!("{0}\n{0}", worker.address), "models").assert(2, "is listed twice");
    check_on("# none", "models").assert(2, "expected at least one line");
    for line in ["localhost", ":0", "localhost:0", "localhost:99999"] {
        check_on(&format!("\n{line}"), "models").assert(2, "line 2: expected HOST:PORT");
    }
    for line in ["ADDRESS ADDRESS", "ADDRESS,ADDRESS", "ADDRESS;ADDRESS", "tcp://ADDRESS"] {
        check_on(&line.replace("ADDRESS", &worker.address), "models").assert(2, "line 1: expected HOST:PORT");
    }
    check("models --hosts missing").assert(2, "--hosts missing");
    check_on("", "models --processes 2").assert(2, "cannot be used with");
    check("models --processes 0").assert(2, "1..=256");
    let mut worker = Worker::of(&mut Command::new(FIXTURE), &["--listen", "7800"]);
    assert!(worker.complaint().contains("--listen: expected HOST:PORT, found \"7800\""));
}

#[test]
fn a_program_without_the_crate_says_how_to_add_it() {
    for arguments in [&["check", "--processes", "2"][..], &["worker"]] {
        let output = Command::new(FIXTURE).env("FIXTURE_ALONE", "1").args(arguments).output().unwrap();
        assert_eq!(output.status.code(), Some(2));
        assert!(String::from_utf8_lossy(&output.stderr).contains("quorate_distributed::enable"));
    }
}
